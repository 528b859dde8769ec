import { describe, expect, test } from 'vitest';
import type { Command } from '../../log/commands.ts';
import { aGenesis, aPolicy } from '../../testing/genesis.ts';
import { closeEpoch, enact } from '../../testing/governance/proposals.ts';
import { aTrainTask, aWorldForTraining, roundCommand } from '../../testing/rounds.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { entriesOfItem, itemOf } from './finished.ts';
import { archiveBatchRoot, forgottenIn, nextArchiveBatch } from './forget.ts';

const HOUR = 3_600_000;
const DAY = 86_400_000;
const RETENTION = 2 * HOUR;
const policy = { ...aPolicy(), epoch: { lengthMs: DAY, retentionMs: RETENTION } };
const forgetting = (...items: string[]): Command => ({ type: 'records.forget', items });
const retain = (world: World): void => {
  closeEpoch(world);
  world.advance(RETENTION);
  world.observe();
};
const withCompletedTask = (task = aTask()) => {
  const world = World.ready(aGenesis({ policy }));
  const { uid } = world.runTo(world.submit(task), 'completed');
  return { world, uid, item: `task/${uid}` };
};

describe('T9: an item is forgotten', () => {
  test('only once the retention time has passed since the end of its epoch', () => {
    const { world, item } = withCompletedTask();
    world.advance(RETENTION);
    expect(world.faultOf(forgetting(item))).toBe('NotDue');
    closeEpoch(world);
    world.advance(RETENTION - 1);
    expect(world.faultOf(forgetting(item))).toBe('NotDue');
    world.advance(1);
    expect(world.faultOf(forgetting(item))).toBeUndefined();
  });

  test('with its entries, which leave one root', () => {
    const { world, uid, item } = withCompletedTask();
    retain(world);
    const before = world.state;
    const items = [item, 'settlement/1', 'settlement/governance-1'];
    const keys = [item, `envelope/${uid}`, 'settlement/1', 'batch/1', 'settlement/governance-1', 'governance/1'];
    expect(items.flatMap((one) => entriesOfItem(before, one))).toEqual(keys);
    expect(keys.map(itemOf)).toEqual(items.flatMap((one) => [one, one]));
    world.block(forgetting(...items));
    expect(new Set(world.state.map.changedSince(before.map))).toEqual(new Set([...keys, 'forgotten/', 'meta/']));
    expect(keys.filter((key) => world.state.map.has(key))).toEqual([]);
    const entries = keys.map((key) => [key, before.map.digestOf(key)!] as const);
    expect(forgottenIn(world.state)).toMatchObject({
      folds: 1,
      tasks: 1,
      root: archiveBatchRoot(forgottenIn(before).root, entries),
    });
  });

  test('only if it is finished, and after the tasks that need it', () => {
    const { world, item } = withCompletedTask();
    const unpaid = world.runTo(world.submit(aTask()), 'awaiting_settlement');
    closeEpoch(world);
    world.advance(2 * RETENTION);
    for (const items of [
      [`task/${unpaid.uid}`],
      ['settlement/2'],
      ['settlement/1', item],
      ['pot/0/alder/shoppers'],
      ['task/0123'],
      [item, item],
      ['meta/'],
    ])
      expect([items, world.faultOf(forgetting(...items))]).toEqual([items, 'NotDue']);
    expect(nextArchiveBatch(['settlement/2', item, 'meta/', 'settlement/1'], world)).toEqual(
      forgetting(item, 'settlement/1'),
    );
  });

  test('with its training: the parent after its last round is paid, and the rounds after it', () => {
    const world = aWorldForTraining(aGenesis({ policy }));
    const uid = world.submit(aTrainTask());
    const first = world.runTo(world.submit(roundCommand(world, uid)), 'awaiting_settlement');
    const parent = `task/${uid}`;
    const round = `task/${first.uid}`;
    world.block({ type: 'task.cancel', uid });
    closeEpoch(world);
    world.advance(2 * RETENTION);
    expect(nextArchiveBatch([parent, round], world)).toBeUndefined();
    world.observe();
    world.advance(RETENTION);
    expect(world.faultOf(forgetting(round))).toBe('NotDue');
    expect(world.faultOf(forgetting(parent, round))).toBeUndefined();
  });

  test('only by the first command of a block, so that the last certificate proves it', () => {
    const { world, item } = withCompletedTask();
    retain(world);
    expect(() => world.block(aTask().signed(world.genesis), forgetting(item))).toThrow('first command');
  });

  test('after seven days, or the time that a vote sets', () => {
    const world = World.ready(aGenesis({ policy: { ...aPolicy(), epoch: { lengthMs: DAY } } }));
    const item = `task/${world.runTo(world.submit(aTask()), 'completed').uid}`;
    closeEpoch(world);
    world.advance(7 * DAY - 1);
    expect(world.faultOf(forgetting(item))).toBe('NotDue');
    world.advance(1);
    expect(world.faultOf(forgetting(item))).toBeUndefined();
    enact(world, { kind: 'policy', set: { 'epoch.retention': '400d' } });
    expect(world.faultOf(forgetting(item))).toBe('NotDue');
  });
});

describe('T9, N5: a forgotten task is never accepted again', () => {
  test.each([
    [0, 'NonceReused'],
    [30 * DAY, 'AuthorizationExpired'],
  ])('presented %d ms later, it is %s', (laterMs, code) => {
    const task = aTask();
    const { world, uid, item } = withCompletedTask(task);
    retain(world);
    world.block(forgetting(item));
    world.advance(laterMs);
    world.observe();
    const escrow = world.state.get('escrow', world.address('roastery'));
    expect(world.task(world.submit(task))).toMatchObject({ uid, charge: 0n, rejection: { code } });
    expect(world.state.get('escrow', world.address('roastery'))).toEqual(escrow);
  });

  test('a task that was rejected at admission stays until its signature has expired', () => {
    const world = World.ready(aGenesis({ policy }));
    const item = `task/${world.submit(aTask().maxFee('500'))}`;
    retain(world);
    expect(world.faultOf(forgetting(item))).toBe('NotDue');
    world.advance(30 * DAY);
    expect(world.faultOf(forgetting(item))).toBeUndefined();
  });
});

test('T9, T5: a deadline that outlives its task passes without effect', () => {
  const world = World.ready(aGenesis({ policy: { ...policy, epoch: { lengthMs: DAY, retentionMs: 100 } } }));
  const uid = world.submit(aTask());
  world.block({ type: 'task.cancel', uid });
  closeEpoch(world);
  world.advance(100);
  world.block(forgetting(`task/${uid}`));
  world.advance(HOUR);
  expect(world.state.get('task', uid)).toBeUndefined();
});
