import { expect, test } from 'vitest';
import { API_VERSION, type Task, type TaskStatus } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { chargeOf, microRhoOf } from './runs.ts';

const taskWith = (status: TaskStatus): Task => ({
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name: 'a' },
  spec: aTask().epsilon('0.1').spec(),
  status,
});

test.each<[TaskStatus, bigint, number]>([
  [{}, 0n, 5000],
  [{ state: 'resolving' }, 6000n, 6000],
  [{ state: 'rejected' }, 6000n, 0],
  [{ state: 'timed_out', envelopeDigest: '00' }, 0n, 5000],
])('a Task with %j, under a least charge of %s, counts as %i', (status, least, microRho) => {
  expect(chargeOf(taskWith(status), [], least)).toBe(microRho);
});

test('a Vault pays for the Tasks of all, and for its own', () => {
  const ofSites = [
    { site: 'a', microRho: 1 },
    { site: 'b', microRho: 1 },
    { site: 'b', microRho: 2 },
  ];
  expect([microRhoOf([]), microRhoOf([{ microRho: 10 }, ...ofSites])]).toEqual([0, 13]);
});
