import { expect, test } from 'vitest';
import { parseVaultChoice } from '@scs/protocol/resources';
import type { PublishedSlot } from '../kube/objects.ts';
import { availabilityOf } from './vault-availability.ts';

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
