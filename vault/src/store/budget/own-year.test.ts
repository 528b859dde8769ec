import { expect, test } from 'vitest';
import { NOW, sharedDatabase, type PastTask } from '../../testing/budget/shared-store.ts';
import { hasOpeningsLeft, yearRefusal, type YearLimits } from './own-year.ts';

const databaseWith = sharedDatabase();
const NEW_YEAR = Date.parse('2027-01-01');
const asking = (ask: bigint) => ({
  task: 'next',
  submitter: 'roastery',
  addresses: ['roastery', 'former'],
  usage: 'marketing',
  ask,
  time: NOW,
});

test.each<[string, PastTask, bigint]>([
  ['at the start of the year', { time: NEW_YEAR }, 90n],
  ['just before it', { time: NEW_YEAR - 1 }, 100n],
  ['of next year, before the clock was set back', { time: Date.parse('2028-03-01') }, 90n],
  ['that the masters charged less for', { state: 'committed', used: 1n }, 90n],
  ['that the masters have replenished', { state: 'committed', used: 10n, isReplenished: true }, 90n],
  ['that was given back', { state: 'released' }, 100n],
  ['that was given back after it read records', { state: 'released', task: 'read' }, 90n],
])('A4: the rest of a year of 100, after a task of 10 %s', async (_, task, left) => {
  const sql = await databaseWith(task);
  await sql.run("INSERT INTO access VALUES (0, 'reserved', 't1', NULL, ''), (0, 'opened', 'read', NULL, '')");
  expect(await yearRefusal(sql, asking(left), { all: 100n })).toBeUndefined();
  expect(await yearRefusal(sql, asking(left + 1n), { all: 100n })).toMatchObject({ code: 'YearExhausted' });
});

test.each<[YearLimits, string, RegExp]>([
  [{ all: 100n }, 'YearExhausted', /takes 99 % .* all tables and usages, and 85 % is left/],
  [{ all: 1000n, usage: 100n }, 'YearExhausted', /for that usage, and 95 % is left/],
  [{ all: 100n, submitter: 100n }, 'ShareExhausted', /this submitter .* 97 % is left/],
  [{ all: 10n }, 'YearExhausted', /and 0 % is left/],
])('A4, C5: each limit counts its own tasks: %o', async (limits, code, message) => {
  const sql = await databaseWith(
    { ask: 1n },
    { ask: 2n, submitter: 'former', usage: 'analytics' },
    { ask: 4n, submitter: 'bakery', domain: 'bank.account' },
    { ask: 8n, submitter: 'bakery', usage: 'analytics' },
  );
  const refusal = await yearRefusal(sql, asking(99n), limits);
  expect(refusal?.code).toBe(code);
  expect(refusal?.message).toMatch(message);
});

test.each([
  ['opened', NEW_YEAR, false],
  ['opened', NEW_YEAR - 1, true],
  ['opened', Date.parse('2028-03-01'), false],
  ['reserved', NEW_YEAR, true],
])('A4: after 9,999 openings and a task that was %s at %i, one is left: %s', async (what, time, isLeft) => {
  const sql = await databaseWith();
  await sql.run(`INSERT INTO access SELECT ${NOW}, 'opened', 't1', NULL, '' FROM range(9999)`);
  await sql.append('access', [[BigInt(time), what, 't2', null, '']]);
  expect(await hasOpeningsLeft(sql, NOW)).toBe(isLeft);
});
