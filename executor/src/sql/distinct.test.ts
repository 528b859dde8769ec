/** A count of distinct values sorts its groups where a cell or another count splits them. */
import { expect, test } from 'vitest';
import { vaultCost, type Expression, type SqlPlan } from '@scs/protocol/sql';
import { call, column, integer, planOf, scan, sqlCatalogue, sum } from '@scs/protocol/testing/sql.ts';
import { compileStatement } from './contributions.ts';
import { Compiler } from './relations.ts';
import { groupBytes } from './report.ts';
import { resolvedPlan } from './testing/run-on-rows.ts';

const SIZES = { records: 1_000_000, subjects: 10_000, days: 730 };
const records = scan('basket', 'spend');
const distinct = (name: string) => ({ fn: 'countDistinct', value: column(name) }) as const;
const basketsBy = (value: Expression): SqlPlan =>
  planOf([records], [{ value, cells: [null] }], [sum(distinct('basket'))]);
const perPerson = (keys: string[], names: string[]): SqlPlan => {
  const aggregates = names.map((name) => ({ name: `n_${name}`, ...distinct(name) }));
  const sums = aggregates.map(({ name }) => sum({ fn: 'sum', value: column(name) }));
  return planOf([records, { op: 'aggregate', input: 0, keys, aggregates }], [], sums);
};

const needsOf = (plan: SqlPlan) => {
  const resolved = resolvedPlan(sqlCatalogue(7), plan);
  const compiler = new Compiler(resolved);
  const { query } = compileStatement(compiler, resolved.statements[0]!);
  return {
    sorts: compiler.withTables(query).includes('row_number()'),
    nanoseconds: vaultCost(resolved, resolved.domain, SIZES) / SIZES.records,
    bytes: groupBytes({ compiler, rowBytes: 0 }, SIZES.subjects, SIZES.records) / SIZES.records,
  };
};

test.each([
  ['under a computed cell', basketsBy(call('gt', column('spend'), integer(1))), basketsBy(column('spend'))],
  ['beside another count', perPerson([], ['basket', 'spend']), perPerson(['spend'], ['basket'])],
])('B4: the sort %s has a cost and a place in memory', (_, sorting, grouping) => {
  const [withSort, without] = [sorting, grouping].map(needsOf);
  expect([withSort!.sorts, without!.sorts]).toEqual([true, false]);
  expect(withSort!.nanoseconds).toBeGreaterThan(without!.nanoseconds + 1000);
  expect(withSort!.bytes).toBeGreaterThan(without!.bytes + 100);
});
