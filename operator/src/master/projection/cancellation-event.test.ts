import { expect, test } from 'vitest';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { cancellationEvent } from './cancellation-event.ts';

test('T4: without a chain, the event of a deleted Task names no fee', () => {
  const world = World.ready();
  const uid = world.submit(aTask());
  world.block({ type: 'task.cancel', uid });
  expect(cancellationEvent({ ...world.task(uid), chainless: true })?.note).toBe('The task was deleted before its end.');
});
