/** A group of any frozen version steps up to version 11 by one vote, and loses no work on the way (X4). */
import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { TableDefinition } from '../../catalogue/tables/definition.ts';
import { parseSym } from '../../core/amounts.ts';
import { Genesis } from '../../governance/genesis.ts';
import { aGenesis } from '../../testing/genesis.ts';
import { accept, aProposal, aVote, closeEpoch } from '../../testing/governance/proposals.ts';
import { announceVersion, stepUp } from '../../testing/governance/version-change.ts';
import { aCatalogueOfItems, aRecommendationTask, aWorldForTraining, roundCommand } from '../../testing/rounds.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { apply, simulateProposal } from '../apply.ts';

const STEP_UP = { kind: 'protocol', version: 11 } as const;
const FROZEN_VERSIONS = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];

const versionOf = (world: World): number => world.state.must('meta').protocolVersion;
const escrowOf = (world: World) => world.state.must('escrow', world.address('roastery'));
const simulated = (world: World) => {
  const { state, genesis, genesisDigest, time, height } = world;
  return simulateProposal(state, aProposal(STEP_UP), { genesis, genesisDigest, time, height });
};
const expectPaidOnce = (world: World, uids: readonly string[]): void => {
  const tasks = uids.map((uid) => world.task(uid));
  expect(tasks.map(({ state }) => state)).toEqual(uids.map(() => 'completed'));
  expect(tasks.filter(({ charge }) => !charge)).toEqual([]);
  const charged = tasks.reduce((sum, { charge }) => sum + charge!, 0n);
  expect(escrowOf(world)).toMatchObject({ locked: 0n, balance: parseSym('100') - charged });
};

test('X4: the module is the one that protocol/scripts/freeze-rules.ts builds', () => {
  const bundle = readFileSync(new URL('gen/release-10-rules.js', import.meta.url));
  expect(hash('sha256', bundle)).toBe('2b3f81966818143a6385c34e79bb2a4b2d7fa5a8d05b8c9daa13e47ad7cebdfe');
});

describe.each(FROZEN_VERSIONS)('X4: a group of version %i', (protocolVersion) => {
  test('may step up only once all three masters have announced version 11', () => {
    const world = new World(aGenesis({ protocolVersion }));
    announceVersion(world, 10);
    announceVersion(world, 11, [0, 1]);
    expect(simulated(world)).toBe('master 2 has not announced version 11');
    announceVersion(world, 11, [2]);
    expect(simulated(world)).toEqual([`protocol version: ${protocolVersion} -> 11`]);
  });

  test('finishes and settles the Tasks of every stage after the vote, and answers a new one', () => {
    const world = World.ready(aGenesis({ protocolVersion }));
    const submit = (name: string): string => world.submit(aTask().asking().named(name).epsilon('0.2'));
    const batched = submit('batched');
    world.runTo(batched, 'awaiting_settlement');
    world.advance(20_000);
    expect(world.task(batched)).toMatchObject({ state: 'awaiting_settlement', batch: 1n });
    const [verified, dispatched, asked] = [submit('verified'), submit('dispatched'), submit('asked')];
    world.runTo(verified, 'awaiting_settlement');
    world.runTo(dispatched, 'dispatched');

    stepUp(world);
    const uids = [asked, dispatched, submit('new'), verified, batched];
    for (const uid of uids) world.runTo(uid, 'awaiting_settlement');
    world.settle();
    expectPaidOnce(world, uids);
  });
});

test.each(FROZEN_VERSIONS.filter((version) => version >= 3))(
  'X4, I1: a training of version %i that is in its first round at the vote runs to its end',
  (protocolVersion) => {
    const world = aWorldForTraining(aGenesis({ protocolVersion, catalogue: aCatalogueOfItems() }));
    const parent = world.submit(aRecommendationTask());
    const runRound = (state: 'dispatched' | 'awaiting_settlement'): string =>
      world.runTo(world.submit(roundCommand(world, parent)), state).uid;
    const first = runRound('dispatched');

    stepUp(world);
    world.runTo(first, 'awaiting_settlement');
    const second = runRound('awaiting_settlement');
    world.settle();
    expect(world.task(parent)).toMatchObject({ state: 'completed', training: { stoppedBy: 'Rounds' } });
    expectPaidOnce(world, [first, second]);
  },
);

const AMOUNT = { name: 'amount', derivation: { kind: 'number', from: 'amount' } } as const;

test.each<[string, Partial<TableDefinition>]>([
  ['heaviest', { heaviest: 8 }],
  ['heaviest', { columns: [{ ...AMOUNT, heaviest: 8 }] }],
  ['identifier: hash', { identifiers: [{ name: 'token', form: { kind: 'hash' } }] }],
])('X4: a table with %s waits for version 11, since release 10 could not decode its block', (setting, more) => {
  const world = World.ready(aGenesis({ protocolVersion: 10 }));
  const table = { name: 'sale', columns: [AMOUNT], ...more };
  const proposal = aProposal({ kind: 'catalogue', changes: [{ kind: 'setTable', table }] });
  const outcomes = () => {
    const { state, genesis, genesisDigest, time, height } = world;
    const ctx = { genesis, genesisDigest, time, height };
    return [apply(state, aVote(world, proposal, 0), ctx), simulateProposal(state, proposal, ctx)];
  };
  const refusal = expect.stringContaining(`${setting} comes with version 11`);
  expect(outcomes()).toMatchObject([{ fault: { code: 'ProtocolVersionOld', message: refusal } }, refusal]);
  stepUp(world);
  expect(outcomes()).toMatchObject([{ ok: true }, expect.arrayContaining([expect.stringContaining('adds the table')])]);
});

test.each([
  [10, false],
  [11, true],
])('X4: a genesis of version %i takes heaviest: %s', (protocolVersion, isValid) => {
  const { catalogue, ...genesis } = aGenesis({ protocolVersion });
  const domains = catalogue.domains.map((domain) => ({ ...domain, heaviest: 8 }));
  expect(Genesis.safeParse({ ...genesis, catalogue: { ...catalogue, domains } }).success).toBe(isValid);
});

test('X4: a master that goes back to release 10 after the vote puts the step off', () => {
  const world = World.ready(aGenesis({ protocolVersion: 10 }));
  announceVersion(world, 11);
  const name = accept(world, STEP_UP);
  announceVersion(world, 10, [1]);
  closeEpoch(world);
  expect([versionOf(world), world.state.must('proposal', name).state]).toEqual([10, 'refused']);
});
