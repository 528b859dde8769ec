import { expect, test } from 'vitest';
import { hex } from '@scs/protocol/core';
import { piecesToSend } from '@scs/protocol/log';
import { feeSplitOf, settlementLeafOf } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import { challenge, replay } from '@scs/protocol/testing/challenges.ts';
import { aWideTask, aWorldOfEnterprises } from '@scs/protocol/testing/many-vaults.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import { readPaidTask } from './earnings.ts';

const failsAfterOneRelease = (world: World, uid: string): void => {
  world.runTo(uid, 'dispatched');
  world.ready(uid);
  world.release(uid, ['shop-0000/shoppers']);
};
const missesOneReview = (world: World, uid: string): void => {
  const { survivors } = world.runTo(uid, 'awaiting_settlement');
  challenge(world, uid);
  for (const vault of survivors!.slice(1)) replay(world, uid, vault, 'ReplayMatches');
};

test.each([
  ['fails after one release', failsAfterOneRelease],
  ['refunds a share after a challenge', missesOneReview],
])('K3: a wide task that %s is read with all that its payment depends on', async (_, happen) => {
  const world = aWorldOfEnterprises(9);
  const uid = world.submit(aWideTask());
  happen(world, uid);
  world.advance(2 * world.genesis.policy.windows.executionMs);
  const { state, genesis } = world;
  const read = await readPaidTask(uid, async (key, reading = {}) => ({
    value: hex(state.map.get(key)!),
    pieces: piecesToSend(state, uid, reading),
  }));
  const payment = (task: TaskRecord) => [settlementLeafOf(task), feeSplitOf(task, genesis.policy.fees.shares, genesis)];
  expect(payment(read!)).toEqual(payment(world.task(uid)));
});
