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

test('a fit counts the rounds that ran, and once more those that an outage spent', () => {
  const columns = ['x', 'y'].map((name) => ({ name, values: ['false', 'true'] }));
  const fit = { kind: 'logistic', method: 'weighted', label: 'y', columns } as const;
  const rounds = ['one', 'two'].map((task) => ({ task, outcome: 'verified' as const }));
  const charge = (
    state: TaskStatus['state'],
    training: Partial<TaskStatus['training']>,
    others: Task[] = [],
  ): number => {
    const task = taskWith({ state, training: { round: '2/7', ...training } });
    return chargeOf({ ...task, spec: { ...task.spec, fit } }, others, 0n);
  };
  const outage = (spentBudget: boolean) => ({
    rounds,
    interrupted: rounds.map(({ task }, i) => ({ task, round: i + 1, spentBudget })),
  });
  const refused = { ...taskWith({ state: 'rejected' }), metadata: { name: 'one' } };
  expect(charge('dispatched', { rounds })).toBeCloseTo(5000, -1);
  // The first two rounds take 7 % of a fit.
  expect([charge('rejected', outage(false)), charge('rejected', outage(true))]).toEqual([350, 700]);
  expect(charge('rejected', { rounds: rounds.slice(0, 1) }, [refused])).toBe(0);
});

test('a Vault pays for the Tasks of all, and for its own', () => {
  const ofSites = [
    { site: 'a', microRho: 1 },
    { site: 'b', microRho: 1 },
    { site: 'b', microRho: 2 },
  ];
  expect([microRhoOf([]), microRhoOf([{ microRho: 10 }, ...ofSites])]).toEqual([0, 13]);
});
