/** The loss of each cell, as a plan asks for it and an output holds it. */
import { expect, test } from 'vitest';
import { joinCatalogue, liftPlan } from '../testing/sql/sql-join.ts';
import { column, planOf, scan, sqlCatalogue, sum } from '../testing/sql/sql.ts';
import { checkPlan, readAnswers, resolveJoin, suppressCells, tablesOf } from './index.ts';

const value = column('spend');
const sums = [sum({ fn: 'sum', value }, '50'), sum({ fn: 'histogram', value, edges: ['5'] }, '1')];
const planWith = (...indices: number[]) =>
  planOf([scan('category', 'spend')], [{ value: column('category'), cells: ['COFFEE', 'TEA'] }], sums, {
    losses: indices.map((index) => ({ sum: index, weight: 1 })),
  });

test.each([
  [[2], 'one number in each cell'],
  [[3], 'one number in each cell'],
  [[1, 1], 'listed twice'],
])('the losses of the sums %j are refused', (indices, problem) =>
  expect(() => checkPlan(planWith(...indices), tablesOf(sqlCatalogue()))).toThrow(problem),
);

test("J5: a join's losses have the noise of a vector that can turn around", () => {
  const plan = liftPlan();
  const statements = plan.statements.map((statement) => ({ ...statement, losses: [{ sum: 0, weight: 1 }] }));
  const resolved = resolveJoin({ ...plan, statements }, tablesOf(joinCatalogue()), () => '');
  // The count of people has the same bound and weight, and no negative entry.
  const {
    sums: [people],
    losses: [loss] = [],
  } = readAnswers(resolved, { epsilon: 1_000_000n, vaults: 2 })[0]!;
  expect(loss!.deviation / people!.deviation).toBeCloseTo(Math.SQRT2);
});

test("B7, S5: a loss pays its share under its sum's bound, and is suppressed with its cell", () => {
  const plan = planWith(1);
  const people = [10n << 24n, 9n << 24n];
  const numbers = suppressCells(plan, [...people, ...Array.from({ length: 8 }, () => 0n)], 10n);
  // A quarter of rho 0.5 gives a deviation of twice the bound.
  expect(readAnswers(plan, { epsilon: 1_000_000n, vaults: 1, numbers })[0]!.losses).toEqual([
    { values: [0, null], deviation: 100 },
  ]);
});
