/** One small history of cohorts, and every sum that the ledger takes over it (rules B2, B5). */
import { expect, test } from 'vitest';
import { SubjectSet } from '@scs/protocol/task';
import { sharedDatabase } from '../../testing/budget/shared-store.ts';
import { AppendBuffer } from '../database/append-buffer.ts';
import type { Sql, Values } from '../database/database.ts';
import {
  addDropped,
  addStep,
  CHARGING_RESERVATIONS,
  cohortDomainOf,
  latestSteps,
  membersAt,
  nextChange,
  totalsBySubjectSql,
} from './cohorts.ts';
import { chargedAbove, highestCharges, lastReservations, LEDGER_OF_RANGE } from './ledger.ts';
import { replenish } from './replenish.ts';

const databaseWith = sharedDatabase();

test.each([
  [{ domain: 'shop.sale+bank.account:income' }, 'shop.sale'],
  [{ domain: 'shop.sale+shop.visit:*' }, 'shop.sale+shop.visit'],
  [{ domain: 'shop.sale', join: { identifier: 'email', partners: [] } }, 'shop.sale matched'],
])('the cohort of %j is %s', (asked, name) => expect(cohortDomainOf(asked)).toBe(name));

test.each([
  { from: [1, 2], to: [2, 31, 32], words: 2, joined: [31, 32], gone: [1], members: [2, 31, 32], isLast: true },
  { from: [1, 2], to: [2, 31, 32], words: 1, joined: [31], gone: [1], members: [2, 31], isLast: false },
  { from: [1, 100], to: [1], words: 1, joined: [], gone: [100], members: [1], isLast: true },
  { from: [1, 100], to: [100], words: 1, joined: [], gone: [1], members: [100], isLast: true },
])('a change of $words words from $from to $to reaches $members', ({ from, to, words, ...expected }) => {
  const { joined, gone, members, isLast } = nextChange(SubjectSet.of(from), SubjectSet.of(to), words)!;
  expect({ joined: [...joined], gone: [...gone], members: [...members.ids()], isLast }).toEqual(expected);
});

test('equal members need no change', () =>
  expect(nextChange(SubjectSet.of([1, 40]), SubjectSet.of([1, 40]), 1)).toBeUndefined());

/**
 * | task | usage     | charge       | subjects                           |
 * | 1    | marketing | 1 spent      | 1, 31                              |
 * | 2    | analytics | 50 spent     | 1                                  |
 * | 3    | marketing | 10 reserved  | 31, 33, and 32 until its attempt 2 |
 * | 4    | marketing | given back   | 31, 32, 33                         |
 * | 5    | marketing | 100 reserved | 1, 31, 32                          |
 */
const history = async (): Promise<Sql> => {
  const sql = await databaseWith(
    { state: 'committed', used: 1n },
    { state: 'committed', ask: 50n, used: 50n, usage: 'analytics' },
    { ask: 10n },
    { state: 'released' },
    { ask: 100n },
  );
  const out = new AppendBuffer(sql);
  const shared = { cohort: 70n, usage: 'marketing', domain: 'shop.sale' };
  const change = (joined: number[], gone: number[] = []) => ({
    joined: Uint32Array.from(joined),
    gone: Uint32Array.from(gone),
  });
  addStep(out, { ...shared, step: 1n }, change([1, 31]));
  addStep(out, { cohort: 2n, step: 2n, usage: 'analytics', domain: null }, change([1]));
  addStep(out, { ...shared, step: 3n }, change([32, 33], [1]));
  addStep(out, { ...shared, step: 4n });
  addStep(out, { ...shared, step: 5n }, change([1], [33]));
  addDropped(out, { id: 3n, attempt: 2n }, Uint32Array.of(32));
  out.add('accounts', [33n, '']);
  await out.flush();
  return sql;
};
const table = async (sql: Sql, query: string, values?: Values) =>
  (await sql.rows(`FROM (${query}) ORDER BY ALL`, values)).map((row) => Object.values(row));

test.each([
  [1n, 1n, [1, 31]],
  [2n, 1n, [1]],
  [3n, 1n, [31, 32, 33]],
  [3n, 2n, [31, 33]],
  [3n, 3n, [31, 33]],
  [5n, 2n, [1, 31, 32]],
])('task %i has in attempt %i the subjects %j', async (step, attempt, ids) =>
  expect([...(await membersAt(await history(), step, attempt)).ids()]).toEqual(ids),
);

test.each([
  [0n, []],
  [1n, ['1', '2', '5']],
  [31n, ['1', '3', '4', '5']],
  [32n, ['4', '5']],
  [33n, ['3', '4']],
])('subject %i was in the tasks %j', async (id, tasks) =>
  expect(await (await history()).texts(`FROM ${CHARGING_RESERVATIONS} ORDER BY 1`, { id })).toEqual(tasks),
);

test("a start finds each shared cohort's last step, and each usage's last task", async () => {
  const sql = await history();
  expect(await latestSteps(sql)).toEqual([{ cohort: 70n, step: 5n, usage: 'marketing', domain: 'shop.sale' }]);
  expect(Object.fromEntries(await lastReservations(sql))).toEqual({ marketing: 5n, analytics: 2n });
});

test('K6: the amounts of tasks add up by subject', async () => {
  const totals = totalsBySubjectSql('FROM (VALUES (1, 1), (2, 20), (3, 300)) t(reservation, amount)');
  expect(await table(await history(), totals)).toEqual([
    [1n, 21n],
    [31n, 301n],
    [32n, 0n],
    [33n, 300n],
  ]);
});

test('B5: the ledger has each charge, and so has a range of it', async () => {
  const sql = await history();
  const ledger = [
    [1n, 'analytics', 0n, 50n],
    [1n, 'marketing', 100n, 1n],
    [31n, 'marketing', 110n, 1n],
    [32n, 'marketing', 100n, 0n],
    [33n, 'marketing', 10n, 0n],
  ];
  expect(await table(sql, 'FROM ledger')).toEqual(ledger);
  expect(await table(sql, LEDGER_OF_RANGE, { from: 31n, below: 33n })).toEqual(ledger.slice(2, 4));
});

test.each([
  ['marketing', 99n, [1, 31, 32]],
  ['marketing', 100n, [1, 31]],
  ['marketing', 111n, []],
  ['analytics', 49n, [1]],
])('B5: charged for %s above %i are %j', async (usage, most, ids) =>
  expect([...(await chargedAbove(await history(), usage, most)).ids()]).toEqual(ids),
);

test('B5: no account is missed between two reads of a large ledger', async () => {
  const sql = await databaseWith();
  await sql.run("INSERT INTO accounts VALUES (4194304, '')");
  await sql.run("INSERT INTO folded VALUES (4194303, 'marketing', 5), (4194304, 'marketing', 5)");
  expect([...(await chargedAbove(sql, 'marketing', 4n)).ids()]).toEqual([4_194_303, 4_194_304]);
});

test("B2: an earlier release's sums count once, until their own usage is replenished", async () => {
  const sql = await history();
  const highest = async () => Object.fromEntries(await highestCharges(sql));
  await sql.run("INSERT INTO folded VALUES (1, 'marketing', 3), (31, 'marketing', 5), (1, 'analytics', 7)");
  await sql.run('INSERT INTO folded_reservations VALUES (1)');
  expect(await highest()).toEqual({ marketing: 115n, analytics: 57n });
  await replenish(sql, 'marketing', 1);
  expect(await highest()).toEqual({ marketing: 110n, analytics: 57n });
});

test("B2: only a count above the usage's last one replenishes it", async () => {
  const sql = await history();
  await replenish(sql, 'analytics', 9);
  for (const count of [1, 3, 3, 2]) await replenish(sql, 'marketing', count);
  expect(await table(sql, 'SELECT usage, count FROM replenishments')).toEqual([
    ['analytics', 9n],
    ['marketing', 3n],
  ]);
  expect(await table(sql, 'FROM former_reservations')).toEqual([[1n], [2n]]);
  const entries = await sql.texts("SELECT decode(entry) FROM journal WHERE kind = 'replenish' ORDER BY sequence");
  expect(entries).toEqual([
    '{"count":"#9","kind":"replenish","seen":"#9","usage":"analytics"}',
    '{"count":"#1","kind":"replenish","seen":"#1","usage":"marketing"}',
    '{"count":"#3","kind":"replenish","seen":"#3","usage":"marketing"}',
  ]);
});
