import { expect, test } from 'vitest';
import { sharedDatabase, type PastTask } from '../../testing/budget/shared-store.ts';
import { shareProblem } from './submitter-share.ts';

const databaseWith = sharedDatabase();
const asking = (ask: bigint) => ({ addresses: ['roastery', 'former'], usage: 'marketing', ask });
const REPLENISHED: PastTask = { state: 'committed', used: 10n, isReplenished: true, time: 500 };

test.each<{ name: string; task: PastTask; periodStart?: number; left: bigint }>([
  { name: 'is open', task: {}, left: 90n },
  { name: 'spent less than it asked for', task: { state: 'committed', used: 1n }, left: 90n },
  { name: 'was given back', task: { state: 'released' }, periodStart: 500, left: 100n },
  { name: 'a former key signed', task: { submitter: 'former' }, left: 90n },
  { name: 'somebody else signed', task: { submitter: 'roast' }, periodStart: 500, left: 100n },
  { name: 'has another usage', task: { usage: 'analytics' }, left: 100n },
  { name: 'was replenished', task: REPLENISHED, left: 100n },
  { name: 'was replenished within the period', task: REPLENISHED, periodStart: 500, left: 90n },
  { name: 'was replenished, and is older', task: REPLENISHED, periodStart: 501, left: 100n },
  { name: 'is older, but was not replenished', task: { time: 500 }, periodStart: 501, left: 90n },
])('C5: a share of 100 has $left left after a task of 10 that $name', async ({ task, periodStart, left }) => {
  const sql = await databaseWith(task, { ...REPLENISHED, time: 1 });
  expect(await shareProblem(sql, asking(left), 100n, periodStart)).toBeUndefined();
  expect(await shareProblem(sql, asking(left + 1n), 100n, periodStart)).toContain(`and ${left} % of it is left`);
});

test.each([20n, 15n])('C5: two tasks of 10 leave nothing of a share of %i', async (share) =>
  expect(await shareProblem(await databaseWith({}, {}), asking(1n), share)).toContain('and nothing is left'),
);
