import { expect, test } from 'vitest';
import type { TaskRecord } from '@scs/protocol/task';
import { challenge, replay } from '@scs/protocol/testing/challenges.ts';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { decodeBundle } from './bundle.ts';
import { settledTask } from '../testing/settled-task.ts';
import { failedChecks } from './check.ts';
import { verifyContextOf } from './context.ts';
import { feeCheck } from './settlement.ts';

test("H5: a refund must be the enterprise's share, even if charge and refund add up to the price", async () => {
  const { task, genesis, files, chain, result } = await settledTask();
  const context = verifyContextOf({
    task,
    genesis,
    chain,
    bundle: decodeBundle(files),
    opening: { kind: 'opened', result },
  });
  const failuresOf = (record: TaskRecord) => failedChecks([feeCheck({ ...context, record: () => record })]);

  const world = World.ready(genesis);
  const { uid } = world.runTo(world.submit(aTask()), 'awaiting_settlement');
  challenge(world, uid, { target: 'slice', vault: 'alder/shoppers' });
  replay(world, uid, 'alder/shoppers', 'InputsWithheld');
  world.advance(2 * aPolicy().windows.executionMs);
  const honest = world.task(uid);
  expect(failuresOf(honest)).toEqual([]);

  const review = honest.reviews![0]!;
  const reviews = [{ ...review, forfeitedShare: review.forfeitedShare! - 1n }];
  expect(failuresOf({ ...honest, charge: honest.charge! + 1n, reviews })).toMatchObject([
    { problem: 'a refunded share differs' },
  ]);
});
