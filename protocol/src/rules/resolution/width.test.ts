import { expect, test } from 'vitest';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { MAX_COMMAND_BYTES } from '../../log/commands.ts';
import { SealedModel } from '../../task/rounds.ts';
import { challenge, replay } from '../../testing/challenges.ts';
import { aTrainTask, FOR_TRAINING, roundCommand } from '../../testing/rounds.ts';
import { forfeitedShares } from '../settlement/fee-split.ts';
import { aWideTask, aWorldOfEnterprises, releaseAll } from '../../testing/many-vaults.ts';
import { aggregateCommand, evidenceAt, releaseCommand, sliceEvidence } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { attestTdx } from '../../testing/enclaves/tdx.ts';
import { World } from '../../testing/world.ts';
import { widthRejection } from './width.ts';

test.each([
  [61, 'sev-snp'],
  [21, 'tdx'],
] as const)('A5: a task over %i Vaults on %s completes', (count, kind) => {
  const world = aWorldOfEnterprises(count, { kind });
  const uid = world.submit(aWideTask());
  releaseAll(world, uid);
  expect(world.runTo(uid, 'completed').survivors).toHaveLength(count);
});

test('I1: each round of a training over many Vaults is wide', () => {
  const world = aWorldOfEnterprises(9, { domains: FOR_TRAINING });
  const parent = world.submit(aTrainTask().epsilon('0.1').maxFee('100'));
  const rounds = [1, 2, 3, 4].map(() => world.runTo(world.submit(roundCommand(world, parent)), 'awaiting_settlement'));
  world.settle();
  expect([...rounds.map(({ wide }) => wide), world.task(parent).state]).toEqual([true, true, true, true, 'completed']);
});

test('H5: each enterprise of a wide task that misses its review loses its own share', () => {
  const world = aWorldOfEnterprises(9);
  const { uid, charge, survivors } = world.runTo(world.submit(aWideTask()), 'awaiting_settlement');
  challenge(world, uid);
  for (const vault of survivors!.slice(2)) replay(world, uid, vault, 'ReplayMatches');
  world.advance(2 * world.genesis.policy.windows.executionMs);
  const task = world.runTo(uid, 'completed');
  const lost = forfeitedShares(task);
  expect(lost.map(({ account }) => account)).toEqual([world.address('shop-0000'), world.address('shop-0001')]);
  expect(task.charge).toBe(charge! - lost[0]!.amount - lost[1]!.amount);
});

test('A5: a task takes a thousand Vaults and no more', () => {
  const world = World.ready();
  const vaults = (length: number) => Array.from({ length }, () => world.state.must('vault', 'alder/shoppers'));
  expect(widthRejection(vaults(1000))).toBeUndefined();
  expect(widthRejection(vaults(1001))).toMatchObject({
    problem: expect.stringContaining('1001 Vaults') as unknown,
  });
});

test('A5: the aggregate of a round over a thousand Vaults with the longest names fits into a command', () => {
  const world = aWorldOfEnterprises(9);
  const uid = world.submit(aWideTask());
  releaseAll(world, uid);
  world.aggregatorReady(uid);
  const { aggregate, ...command } = aggregateCommand(world, world.task(uid), world.aggregator(uid).address);
  const { inputs, sum } = aggregate.evidence;
  const vault = `${'n'.repeat(63)}/${'v'.repeat(63)}`;
  const thousand = <T>(item: T): T[] => Array.from({ length: 1000 }, () => item);
  const evidence = {
    ...aggregate.evidence,
    attestation: attestTdx('00'.repeat(64)),
    inputs: thousand({ ...inputs[0], vault }),
    sum: { ...sum, members: thousand(sum!.members[0]) },
    next: { model: 'A'.repeat(SealedModel.shape.model.maxLength!), keys: thousand({ vault, key: 'A'.repeat(80) }) },
  };
  expect(encodeCanonical({ ...command, aggregate: { ...aggregate, evidence } }).length).toBeLessThan(MAX_COMMAND_BYTES);
});

test("A5: in a wide task each release brings its slice's evidence, and the aggregate has none", () => {
  const world = aWorldOfEnterprises(9);
  const { uid, parts } = world.runTo(world.submit(aWideTask()), 'dispatched');
  world.ready(uid);
  const first = parts[0]!.vault;
  const second = parts[1]!.vault;
  const { evidence: _, ...bare } = releaseCommand(world, world.task(uid), first, 9n);
  expect(world.faultOf(bare)).toBe('EvidenceInvalid');
  expect(world.faultOf({ ...bare, evidence: sliceEvidence(world, world.task(uid), second) })).toBe('EvidenceInvalid');
  expect(world.faultOf({ ...bare, evidence: evidenceAt(world, world.task(uid), first, 1) })).toBe('EvidenceInvalid');
  world.release(uid);
  world.aggregatorReady(uid);
  const aggregate = aggregateCommand(world, world.task(uid), world.aggregator(uid).address);
  const slices = parts.map(({ vault }) => sliceEvidence(world, world.task(uid), vault));
  expect([world.faultOf({ ...aggregate, slices }), world.faultOf(aggregate)]).toEqual(['EvidenceInvalid', undefined]);
});

test('X4: the release of a narrow task takes no evidence, which an earlier release could not read', () => {
  const world = World.ready();
  const { uid } = world.runTo(world.submit(aTask()), 'dispatched');
  world.ready(uid);
  const task = world.task(uid);
  const vault = 'alder/shoppers';
  const release = { ...releaseCommand(world, task, vault, 9n), evidence: sliceEvidence(world, task, vault) };
  expect(world.faultOf(release)).toBe('EvidenceInvalid');
});

test('T6: the rejection of a wide task names its first Vaults, and counts the others', () => {
  const world = aWorldOfEnterprises(12);
  const uid = world.submit(aWideTask().quorum(1));
  for (const vault of world.vaultsIn(uid, 'asked')) world.refuse(uid, vault);
  expect(world.task(uid).rejection).toMatchObject({ why: expect.stringMatching(/0007.* and 4 more$/) as unknown });
});
