import { expect, test } from 'vitest';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { isCounting } from './helper-pods.ts';
import { sliceObject } from './slice-objects.ts';

const owner = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'scs-agent', uid: 'deployment' };

test('M1: a slice needs its helpers from the dispatch until its release', () => {
  const world = World.ready();
  const uid = world.submit(aTask());
  world.answer(uid);
  const slice = sliceObject('alder', world.task(uid), 'slice', 'shoppers', owner);
  expect(isCounting(slice, world.task(uid))).toBe(true);
  world.ready(uid);
  expect(isCounting(slice, world.task(uid))).toBe(true);
  world.release(uid, ['alder/shoppers']);
  expect(isCounting(slice, world.task(uid))).toBe(false);
});
