import { expect, test } from 'vitest';
import { aPilot } from '../testing/pilot.ts';
import { explainPolicy } from './explain-policy.ts';
import { answerSecrecy, pilotSentences } from './pilot.ts';
import { firstPolicy } from './proposal.ts';

test.each([
  ['pilot', 'simulated', "the aggregator's host or two masters could read it"],
  [undefined, 'simulated', 'could read or falsify the answer'],
  [undefined, 'hardware', 'enclaves hide it'],
] as const)('A4: the profile %s with %s enclaves says who can read an answer', (profile, kind, text) => {
  expect(answerSecrecy({ profile, enclave: { kind } })).toContain(text);
});

test("A4: a pilot's subjects read the limit of the genesis, and no promise that a pilot lacks", () => {
  const genesis = aPilot();
  const first = firstPolicy(genesis);
  const subjectLimitMicroRho = { personal: 1n, marketing: 1n, analytics: 1n, training: 1n };
  const policy = { ...first.policy, privacy: { ...first.policy.privacy, subjectLimitMicroRho } };
  const text = explainPolicy({ ...first, policy }, genesis)[0]!.sentences.join(' ');
  expect(text).toContain('all tasks together may cost a person at most epsilon 5 at');
  expect(pilotSentences(genesis).join()).toContain('in up to 3 Vaults loses at most epsilon 5 at');
  expect(text).toContain('could still see its totals');
  expect(text).not.toMatch(/fee|message|Three operators/);
});
