/** Bounds, intervals and suppression where noise hides much of the data (ADR 0096, ADR 0098). */
import { expect, test } from 'vitest';
import { afterSelection, withoutFaintCells } from '@scs/client/internal/sql/answer/breakdowns/faint-cells.ts';
import { seededNormal } from '@scs/client/internal/sql/answer/gaussian.ts';
import { statementResult } from '@scs/client/internal/sql/answer/result.ts';
import { noisedSum } from '@scs/client/internal/sql/answer/scaling/true-sum.ts';
import { planReport } from '@scs/client/internal/sql/planner/plan-report.ts';
import { loadPostgres } from '@scs/client/internal/sql/postgres.ts';
import { askedOften, labCatalogue, labSnapshot } from './types/lab-values.ts';

test.each([
  ['sum(age * 100000)', 0.35],
  ['sum(CASE WHEN age > 0 THEN 1 ELSE 0 END)', 0.35],
])('%s of so few people that no bin stands out gets a bound of its size', async (sum, allowed) => {
  using few = await labSnapshot(110, 7);
  const { columns, answers } = await askedOften(`SELECT ${sum} FROM result`, few, 20, labCatalogue({ rows: 'many' }));
  const errors = answers.map(({ result }) => Math.abs(Number(result.rows[0]![0]!.text) / columns[0]!.truth - 1));
  expect(errors.filter((error) => error < allowed).length).toBeGreaterThan(12);
  expect(columns[0]!.coverage).toBeGreaterThanOrEqual(0.85);
});

test('a sum seeks its bound within a wide range, unless the statement limits the value', async () => {
  using snapshot = await labSnapshot(2000);
  const asked = (value: string) =>
    askedOften(`SELECT sum(${value}) FROM result`, snapshot, 3, labCatalogue({ range: '[0, 1000]' }));
  const { halfWidth, truth } = (await asked('creatinine')).columns[0]!;
  expect(halfWidth / truth).toBeLessThan(0.15);
  expect((await asked('least(creatinine, 100)')).answers.map(({ tasks }) => tasks)).toEqual([1, 1, 1]);
});

/** `valueOf` gives the noised cells of a sum of values, or else of a count. */
const firstValue = async (text: string, valueOf: (isSum: boolean) => (number | null)[]) => {
  const postgres = await loadPostgres();
  const statement = planReport({ text, name: 'statement' }, labCatalogue({ rows: 'many' }), postgres).statements[0]!;
  const sums = statement.aggregates[0]!.sums.map(({ of }) => ({ values: valueOf(of.fn === 'sum'), deviation: 100 }));
  const answers = [{ sums, scaledDown: undefined }];
  return statementResult({ ...statement, allowsForSelection: true }, answers, postgres).rows[0]![0]!;
};

test.each([
  ['sum(age)', 0],
  ['avg(age)', 18],
  ['avg(age) * 2', 36],
])('%s never falls below %i, and does not seem certain there', async (column, least) => {
  const { text, interval } = await firstValue(`SELECT ${column} FROM result`, (isSum) => [isSum ? -5000 : 1000]);
  expect([Number(text), interval!.low]).toEqual([least, least]);
  expect(interval!.high).toBeGreaterThan(least);
});

test.each([
  [[500, null, null], false],
  [[500, 500, null], true],
])('a mean over the cells %j has a finite interval: %s', async (cells, isFinite) => {
  const sql = 'SELECT avg(n) FROM (SELECT age, count(*) AS n FROM result WHERE age IN (20, 21, 22) GROUP BY 1) ages';
  expect(Number.isFinite((await firstValue(sql, () => cells)).interval!.high)).toBe(isFinite);
});

const noisedTables = (people: readonly number[], runs: number) => {
  const normal = seededNormal(3);
  const release = { task: 'counts', threshold: 30, plan: { statements: [] } };
  return Array.from({ length: runs }, () => {
    const values = people.map((count) => count + 30 * normal()).map((count) => (count < 30 ? null : count));
    return { sums: [{ values, deviation: 30 }], scaledDown: undefined, release };
  });
};

test.each([1, 5, 100])('any of %i empty cells is shown in at most 1 of 100 answers', (length) => {
  const tables = noisedTables([500, ...Array.from({ length }, () => 0)], 2000);
  const shown = tables.map((table) => withoutFaintCells(table, true).sums[0]!.values);
  expect(shown.filter(([full]) => full === null)).toEqual([]);
  expect(shown.filter((cells) => cells.slice(1).some(Boolean)).length).toBeLessThanOrEqual(20);
});

test.each([20, 45, 100])('the interval of a cell of %i people holds among the answers that show it', (people) => {
  const intervals = noisedTables([people, 500, 0], 5000).flatMap((table) => {
    const noised = withoutFaintCells(table, true).sums[0]!;
    return noised.values[0] === null ? [] : [afterSelection({ ...noisedSum(noised, 0), noised }, 0, table).interval(0)];
  });
  const holding = intervals.filter(({ low, high }) => low <= people && people <= high);
  expect(holding.length / intervals.length).toBeGreaterThan(0.94);
});
