import { expect, test } from 'vitest';
import { sharedDatabase } from '../../testing/budget/shared-store.ts';
import { QuotaUses } from './quota-uses.ts';
import type { QuotaUse } from './quotas.ts';

const databaseWith = sharedDatabase();
const HOUR = 3_600_000;
const noDatabase = () => Promise.reject(new Error('the database was asked'));
const aUse = (task: string, time: number, state: QuotaUse['state'] = 'committed', submitter = 'roastery') => ({
  task,
  submitter,
  usage: 'marketing',
  ask: 10n,
  time,
  state,
});
const tasksOf = async (uses: Promise<readonly QuotaUse[]>) => (await uses).map(({ task }) => task);

const HISTORY = [
  aUse('open', HOUR, 'reserved'),
  aUse('older', 52 * HOUR - 1),
  aUse('two days old', 52 * HOUR),
  aUse('newer', 52 * HOUR + 1, 'released'),
  aUse('latest', 100 * HOUR, 'reserved', 'bakery'),
];
const added = (history: readonly QuotaUse[]): QuotaUses => {
  const uses = new QuotaUses();
  for (const use of history) uses.add(use);
  return uses;
};

test.each(['read', 'added'])('C5: of the uses that were %s, open ones and two days stay in memory', async (how) => {
  const sql = await databaseWith(
    ...HISTORY.map(({ task, time, state, submitter }) => ({ task, time, state, submitter })),
  );
  const uses = how === 'read' ? await QuotaUses.read(sql) : added(HISTORY);
  expect(uses.size).toBe(3);
  expect(await uses.before(noDatabase, 'roastery', 76 * HOUR)).toEqual([HISTORY[0], HISTORY[3]]);
  expect(await uses.before(noDatabase, 'stranger', 76 * HOUR)).toEqual([]);
  const earlier = uses.before(() => Promise.resolve(sql), 'roastery', 76 * HOUR - 1);
  expect(await tasksOf(earlier)).toEqual(['open', 'two days old', 'newer']);
});

test.each([
  [101 * HOUR - 1, ['open', 'newer', 'next']],
  [101 * HOUR, ['open', 'next']],
])('uses leave the memory an hour at a time: at %i it has %j', async (time, tasks) =>
  expect(await tasksOf(added([...HISTORY, aUse('next', time)]).before(noDatabase, 'roastery', time))).toEqual(tasks),
);

test('C5: settling changes a known use, and adds no unknown one', async () => {
  const uses = added([aUse('t1', HOUR, 'reserved')]);
  uses.settle('roastery', 't1', 'released');
  uses.settle('roastery', 't2', 'committed');
  uses.settle('bakery', 't1', 'committed');
  expect(await uses.before(noDatabase, 'roastery', 24 * HOUR)).toEqual([aUse('t1', HOUR, 'released')]);
});
