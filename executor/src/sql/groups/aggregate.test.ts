/** Common plans observe no order. test/privacy/random-plans.test.ts checks their sums. */
import { expect, test } from 'vitest';
import { RECORD_CAP } from '@scs/protocol/plan';
import type { Aggregate, Relation } from '@scs/protocol/sql';
import { column, planOf, project, scan, sqlCatalogue, sum } from '@scs/protocol/testing/sql/sql.ts';
import { reportJob } from '../../jobs.ts';
import { resolvedPlan } from '../testing/run-on-rows.ts';

const RECORDS = scan('basket', 'category', 'spend');
const grouped = (input: number, keys: string[], fn: Aggregate['fn'], name: string): Relation => ({
  op: 'aggregate',
  input,
  keys,
  aggregates: [{ name: 'x', fn, value: column(name) }],
});
const paired = (limit: number): Relation[] => [
  project(0, { other: column('basket'), x: column('spend') }),
  { op: 'product', left: 0, right: 1, on: [{ left: 'basket', right: 'other' }], limit },
];

const sortedColumns = (
  relations: Relation[],
  recordCap: number | undefined,
  sums = [sum({ fn: 'sum', value: column('x') })],
): number => {
  const report = resolvedPlan(sqlCatalogue(), planOf([RECORDS, ...relations], [], sums));
  return reportJob(report, { recordCap }).program.sortedBy.size;
};

test.each<[string, number, Relation[]]>([
  ["a person's distinct keys", 0, [grouped(0, [], 'countDistinct', 'basket')]],
  ['a sum for each key', 0, [grouped(0, ['basket'], 'sum', 'spend')]],
  ['distinct keys for each listed text', 0, [grouped(0, ['category'], 'countDistinct', 'basket')]],
  ['a join with one row', 0, paired(1)],
  ['the groups of such a join', 0, [...paired(1), grouped(2, ['category'], 'max', 'x')]],
  ['a join with two rows', 2, paired(2)],
])('for %s, the kernel first sorts the records by %i columns', (_, columns, relations) =>
  expect(sortedColumns(relations, RECORD_CAP)).toBe(columns),
);

test('a distinct count beside a sum needs no sort of the records', () => {
  const sums = [sum({ fn: 'sum', value: column('spend') }), sum({ fn: 'countDistinct', value: column('basket') })];
  expect(sortedColumns([], RECORD_CAP, sums)).toBe(0);
});

test.each([undefined, 4_000_000])('under the record cap %s, groups take the way that needs less memory', (cap) =>
  expect(sortedColumns([grouped(0, ['basket'], 'sum', 'spend')], cap)).toBe(2),
);
