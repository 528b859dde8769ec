/** A person with the ends of every range fails no plan, and stays within its bounds (B4, B7). */
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  outputVectors,
  tableOf,
  unitsOf,
  type DatePart,
  type Expression,
  type Period,
  type SqlPlan,
} from '@scs/protocol/sql';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { generatedPlan } from '@scs/protocol/testing/sql/sql-generator.ts';
import {
  call,
  column,
  constant,
  DOMAIN,
  integer,
  planOf,
  project,
  scan,
  sqlCatalogue,
  sum,
} from '@scs/protocol/testing/sql/sql.ts';
import { generatedRecords } from './testing/records.ts';
import { reportOn, resolvedPlan, snapshotOfRows, type TestSnapshot } from './testing/run-on-rows.ts';
import { ANN } from '../testing/people.ts';

const catalogue = sqlCatalogue();
let ann: TestSnapshot;
beforeAll(async () => {
  ann = await snapshotOfRows(
    catalogue,
    generatedRecords(4711, 400).map((record) => ({ ...record, subject: ANN })),
  );
});
afterAll(() => ann[Symbol.dispose]());

/** The square of each vector's norm, over that of its bound. Throws if that is above 1. */
const sharesOfBounds = async (plan: SqlPlan): Promise<number[]> => {
  const { cells } = await reportOn(ann, resolvedPlan(catalogue, plan));
  return outputVectors(plan).map(({ offset, size, length }) => {
    const square = cells.slice(offset, offset + size).reduce((total, number) => total + number ** 2n, 0n);
    const limit = unitsOf(length).bound ** 2n;
    expect(square, `the numbers from ${offset} on`).toBeLessThanOrEqual(limit);
    return Number(square) / Number(limit);
  });
};

const LARGEST = '1000000000000000000';
const spend = column('spend');
const day = column('day');
const sums = [
  sum({ fn: 'count' }),
  sum({ fn: 'sum', value: spend }, '0.000001'),
  sum({ fn: 'sum', value: spend }, LARGEST),
  sum({ fn: 'countDistinct', value: spend }),
  sum({ fn: 'histogram', value: spend, edges: ['0', LARGEST] }),
];
const part = (name: DatePart, value = day): Expression => ({ op: 'datePart', part: name, value });
const start = (period: Period, value = day): Expression => ({ op: 'dateTrunc', period, value });

const byNumber = (value: Expression): SqlPlan =>
  planOf([scan('spend')], [{ value, cells: [`-${LARGEST}`, LARGEST, '0', null] }], sums);
const byPart = (value: Expression): SqlPlan =>
  planOf([scan('spend', 'day')], [{ value: call('add', value, integer(0)), cells: ['0', '1', '2017', null] }], sums);
const joinedOn = (left: Expression, right: Expression): SqlPlan =>
  planOf(
    [
      scan('spend', 'day', 'age', 'category'),
      project(0, { key: right }),
      { op: 'aggregate', input: 1, keys: ['key'], aggregates: [{ name: 'n', fn: 'count' }] },
      project(0, { own: left, spend, age: column('age') }),
      { op: 'join', left: 3, right: 2, on: [{ left: 'own', right: 'key' }], matched: 'matched' },
    ],
    [{ value: column('age'), cells: ['young', 'old', 'unknown'] }],
    [...sums, sum({ fn: 'sum', value: column('n') })],
  );

/** The generator of plans lacks these shapes. */
const HAND_MADE: Readonly<Record<string, SqlPlan>> = {
  'cells by a decimal': byNumber(call('toDecimal', spend)),
  'cells by a sum': byNumber(call('add', spend, integer(0))),
  'cells by coalesce': byNumber(call('coalesce', spend)),
  'cells by abs': byNumber(call('abs', spend)),
  'cells by a negation': byNumber(call('negate', spend)),
  'cells by a remainder of -1': byNumber(call('modulo', spend, integer(-1))),
  'cells by a quotient of -1': byNumber(call('divide', spend, integer(-1))),
  'cells by a square': byNumber(call('multiply', spend, spend)),
  'cells by the weekday': byPart(part('dow')),
  'cells by the ISO year': byPart(part('isoyear')),
  'cells by the week of a truncated day': byPart(part('week', start('year', start('week')))),
  'a join of zero and a number': joinedOn(integer(0), spend),
  'a join of NULL and a number': joinedOn(constant('integer', null), spend),
  'a join of zero and the weekday': joinedOn(integer(0), part('dow')),
  'a join of day zero and a day': joinedOn(constant('date', '1970-01-01'), day),
  'a join of two truncated days': joinedOn(start('year'), start('year', start('week'))),
  'a join of two lists': joinedOn(column('age'), column('category')),
  'a join of NULL and a text': joinedOn(constant('text', null), column('category')),
};

test.each(Object.keys(HAND_MADE))('B4, B7: in %s, Ann reaches a bound and passes none', async (title) =>
  expect(Math.max(...(await sharesOfBounds(HAND_MADE[title]!)))).toBeGreaterThan(0.99),
);

test('B4, B7: nor does she pass one in generated plans', async () => {
  const table = tableOf(catalogue, DOMAIN)!;
  const shares: number[] = [];
  for (let i = 0; i < soak({ short: 5, long: 150 }); i++)
    shares.push(...(await sharesOfBounds(generatedPlan(900_000 + i, table))));
  expect(Math.max(...shares)).toBeGreaterThan(0.99);
});
