import { expect, test } from 'vitest';
import { decodeGenesis, encodeGenesis, Genesis } from '../../governance/genesis.ts';
import type { Command } from '../../log/commands.ts';
import { draftOf } from '../../testing/draft.ts';
import { aGenesis } from '../../testing/genesis.ts';
import { accept } from '../../testing/governance/proposals.ts';
import { aChainlessGenesis, withoutChain } from '../../testing/pilot.ts';
import { aTrainTask, aWorldForTraining, roundCommand } from '../../testing/rounds.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { policyInForce } from '../common/context.ts';
import { nextRound } from '../execution/training.ts';
import { isFinished } from '../retention/finished.ts';
import { certifiedLeaf } from '../../testing/log.ts';
import { recoveredAt } from '../../testing/governance/recovery.ts';
import { encodeTaskProof, useChecker } from '../uses/use-proof.ts';
import { certifiedUse } from '../uses/vault-use.ts';
import { chainlessFault } from './chainless.ts';

const genesis = aChainlessGenesis();

test.each<[string, Genesis]>([
  ['only a pilot', withoutChain(aGenesis())],
  ['leave out every allocation', { ...genesis, actors: aGenesis().actors }],
])('A4: a genesis without a chain is refused: %s', (problem, unfit) => {
  expect(decodeGenesis(encodeGenesis(genesis))).toEqual(genesis);
  expect(() => Genesis.parse(unfit)).toThrow(problem);
});

test('T2: a task passes through every state, and is completed by the block that hands over its result', () => {
  const world = World.ready(genesis);
  const task = world.runTo(world.submit(aTask().epsilon('0.1')), 'completed');
  const states = task.history.map(({ state }) => state);
  expect(states).toEqual(['accepted', 'resolving', 'dispatched', 'verifying', 'awaiting_settlement', 'completed']);
  expect(task.history.at(-1)?.height).toBe(task.history.at(-2)?.height);
  expect(isFinished(task)).toBe(true);
});

test('I1: a training is completed with its last round', () => {
  const world = aWorldForTraining(genesis);
  const uid = world.submit(aTrainTask().epsilon('0.2'));
  while (nextRound(world.task(uid))) world.runTo(world.submit(roundCommand(world, uid)), 'completed');
  expect(world.task(uid)).toMatchObject({ state: 'completed', training: { stoppedBy: 'Rounds', unsettled: 0 } });
});

test('G2: epochs close and votes take effect, and nothing is left waiting for a chain', () => {
  const world = World.ready(genesis);
  world.runTo(world.submit(aTask().epsilon('0.1')), 'completed');
  accept(world, { kind: 'policy', set: { 'privacy.yearlyLimit.epsilon': '4' } });
  world.advance(genesis.policy.epoch.lengthMs);
  expect(policyInForce(world).version).toBe(genesis.policy.version + 1);
  expect([...world.state.map.keys()].filter((key) => /^(settlement|batch|pot|economy)\//.test(key))).toEqual([]);
});

test('N1: no master can make up a reading of a chain', () => {
  const world = World.ready(genesis);
  const made = world.try({ type: 'chain.observed', ledgerVersion: 1n, time: world.time, escrows: [], settled: [] });
  expect(made).toMatchObject({ fault: { code: 'NoChain' } });
});

test.each(['settlement.batch', 'vault.dividends', 'offence.report'])(
  'A4: only a group with a chain takes %s',
  (type) => {
    const faultIn = (group: Genesis) => chainlessFault({ type } as Command, draftOf(new World(group)).ctx)?.code;
    expect([genesis, aGenesis()].map(faultIn)).toEqual(['NoChain', undefined]);
  },
);

test("N9: a line of a Vault's log still verifies after a recovery has given up its block", () => {
  const vault = 'alder/shoppers';
  const world = World.ready(genesis);
  const backup = certifiedLeaf(world, 'meta/').certificate.head;
  const task = world.runTo(world.submit(aTask().epsilon('0.1')), 'completed');
  const use = certifiedUse(task, vault, genesis, genesis.policy.fees.shares)!;
  const check = useChecker(vault, recoveredAt(genesis, backup), [genesis.policy]);
  expect(check(use, encodeTaskProof(certifiedLeaf(world, `task/${task.uid}`)))).toBeUndefined();
});
