import { expect, test } from 'vitest';
import type { Plan } from '@scs/protocol/plan';
import { parseVaultChoice } from '@scs/protocol/resources';
import type { PublishedSlot } from '../kube/objects.ts';
import { availabilityOf, availabilityWarnings, checkQuorum, type VaultRequirements } from './vault-availability.ts';

const slot = (name: string, sizeBand: number, region: string, actors = ['us']): PublishedSlot => ({
  vault: `${name}/shoppers`,
  state: 'Serving',
  classes: ['query'],
  sizeBand,
  labels: [`region=${region}`],
  actors,
});
const slots = [slot('alder', 1, 'north'), slot('birch', 2, 'south'), slot('cedar', 3, 'north', [])];
const chosen = (text: string) => {
  const asking = { class: 'query', usage: 'analytics', submitter: 'us', vault: undefined, program: undefined } as const;
  const { able, unable } = availabilityOf({ ...asking, choice: parseVaultChoice(text) }, [slots])!;
  return [able, unable].map((vaults) => vaults.map(({ vault }) => vault.split('/')[0]).join());
};

test.each([
  ['all', 'alder,birch', 'cedar'],
  ['region=north', 'alder', 'cedar'],
  ['largest 1', 'birch', ''],
])('C1: "%s" asks %s and lacks "%s"', (text, ...expected) => expect(chosen(text)).toEqual(expected));

test.each([
  ['alder/shopers', 'has the name alder/shopers. The nearest is alder/shoppers.'],
  ['region=north, kind=baker', 'has the label kind=baker. They have region=north, region=south.'],
  ['alder/shoppers, region=south', "No Vault fits all of 'alder/shoppers, region=south'."],
])('"%s" is refused before anything is paid', (text, problem) => expect(() => chosen(text)).toThrow(problem));

const ASKING: VaultRequirements = {
  class: 'query',
  usage: 'analytics',
  submitter: 'us',
  vault: undefined,
  program: undefined,
};

test.each<[Partial<PublishedSlot>, Partial<VaultRequirements>, string, string]>([
  [{ classes: [] }, {}, 'QuorumUnreachable', 'NotOffered'],
  [{ usages: ['training'] }, {}, 'QuorumUnreachable', 'NotOffered'],
  [{ actors: [] }, {}, 'QuorumUnreachable', 'ActorNotPermitted'],
  [{ active: false }, {}, 'QuorumUnreachable', 'EnterpriseNotActive'],
  [{ programs: ['q'] }, { program: 'p' }, 'ProgramNotAllowed', 'program'],
])('a Vault with %j refuses %j as %s', (offer, asking, code, reason) => {
  const availability = availabilityOf({ ...ASKING, ...asking }, [[{ ...slots[0]!, ...offer }]])!;
  expect(availability.unable[0]!.reason).toContain(reason);
  expect(() => checkQuorum(availability, 1, {} as Plan)).toThrow(expect.objectContaining({ code }));
});

test.each<[Partial<PublishedSlot>, Partial<VaultRequirements>, string[]]>([
  [{ actors: [], programs: [] }, { submitter: undefined }, []],
  [{ programs: ['all'] }, { program: 'p' }, []],
  [{ programs: ['p'] }, { program: 'p' }, []],
  [{}, { program: 'p' }, ['program-unknown']],
  [{ state: 'Away' }, {}, ['vaults-away']],
])('a Vault with %j takes %j, with the warnings %j', (offer, asking, codes) =>
  expect(
    availabilityWarnings(availabilityOf({ ...ASKING, ...asking }, [[{ ...slots[0]!, ...offer }]])!, 1).map(
      ({ code }) => code,
    ),
  ).toEqual(codes),
);

test.each([
  [1, ['vaults-lacking cedar/shoppers,birch/shoppers']],
  [2, ['rejection-expected birch/shoppers', 'vaults-lacking cedar/shoppers']],
  [3, ['rejection-expected']],
])('a quorum of %d, while birch has no budget', (quorum, notes) => {
  const availability = {
    ...availabilityOf(ASKING, [slots])!,
    hindered: [{ vault: 'birch/shoppers', reason: 'BudgetExhausted' }],
  };
  expect(
    availabilityWarnings(availability, quorum).map(({ code, about }) => `${code} ${about.sites?.join() ?? ''}`.trim()),
  ).toEqual(notes);
});
