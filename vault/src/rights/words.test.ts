import { expect, test } from 'vitest';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aPolicyWith } from '@scs/protocol/testing/privacy/shared-noise.ts';
import { manifestOf } from '../testing/a-group.ts';
import type { RightsContext } from './shapes.ts';
import { wordsAnswer } from './words.ts';

const sharing = { vaultsPerPerson: 3, colludingEnterprises: 1 };

const wordsUnder = (privacy: Parameters<typeof aPolicyWith>[0], manifest = manifestOf({}), years = 0) => {
  const genesis = aGenesis({ policy: aPolicyWith(privacy) });
  const now = () => genesis.time + years * 365 * 86_400_000;
  return wordsAnswer({
    genesis,
    manifest,
    now,
    store: { vault: 'alder/shoppers', storedColumns: new Map(), catalogue: genesis.catalogue },
  } as unknown as RightsContext);
};

test('C4: the page gets the odds of a guess, and a total that grows with time', () => {
  const subjectLimitMicroRho = { personal: 0n, marketing: 30_000n, analytics: 0n, training: 0n };
  const { odds, limit } = wordsUnder({ subjectLimitMicroRho, replenishEpochs: 365 * 24 }, undefined, 4.5);
  expect(odds).toContain('at most 57 of 100 cases');
  expect(limit.join(' ')).toMatch(/In a year, .* epsilon 1\.12 .* have allowed epsilon 2\.68 /);
});

test('C4: a section that a person opens defines each term of the protocol that it uses', () => {
  const { limit, policy } = wordsUnder(sharing);
  expect(limit.join(' ')).not.toMatch(/Vault|master/);
  for (const { heading, sentences } of policy) {
    const text = [heading, ...sentences].join(' ');
    expect(text).not.toMatch(/epoch|submitter/);
    for (const term of ['Vault', 'master', 'epsilon'].filter((one) => text.includes(one)))
      expect(text).toMatch(new RegExp(`(called|written as) (a )?${term}`));
  }
});

test.each([
  [sharing, { minimumColluding: 1 }, 'adds only a share'],
  [sharing, { minimumColluding: 2 }, 'always adds its whole noise'],
  [sharing, undefined, 'always adds its whole noise'],
  [{}, { minimumColluding: 0 }, 'Nobody voted'],
])('C4, B9: under %j, a Vault with sharedNoise %j ends its rules with "%s"', (privacy, sharedNoise, words) => {
  const { policy } = wordsUnder(privacy, manifestOf({ sharedNoise }));
  expect(policy.at(-1)!.sentences.join()).toContain(words);
});

test('K4: only a Vault that reads receipts tells the page their vocabulary', () => {
  expect(wordsUnder({})).not.toHaveProperty('vocabulary');
  const { vocabulary = {} } = wordsUnder({}, manifestOf({ receipts: {} }));
  expect(Object.keys(vocabulary)).toEqual(['merchant', 'city', 'item']);
});
