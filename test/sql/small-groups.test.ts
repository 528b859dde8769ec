/**
 * Bounds, intervals and suppression where noise hides much of the data
 * (docs/design/intervals.md, "Correcting for clipping" and "Breakdowns").
 */
import { expect, test } from 'vitest';
import {
  afterSelection,
  areMostlyReal,
  faintCells,
  levelsOf,
  withoutFaintCells,
} from '@scs/statistics/internal/answer/estimate/suppression.ts';
import { seededNormal } from '@scs/statistics/internal/numbers/gaussian.ts';
import { noisedSum } from '@scs/statistics/internal/answer/clipping/restored-sum.ts';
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
  const shown = tables.map((table) => withoutFaintCells(table, levelsOf(table)).sums[0]!.values);
  expect(shown.filter(([full]) => full === null)).toEqual([]);
  expect(shown.filter((cells) => cells.slice(1).some(Boolean)).length).toBeLessThanOrEqual(20);
});

test.each([
  [0, 1],
  [0, 5],
  [0, 100],
  [2, 5],
  [10, 30],
  [30, 100],
])(
  'beside %i small and %i empty cells, at most 1 in 20 answers shows faint cells that are mostly empty',
  (small, empty) => {
    const tables = noisedTables(
      [...Array.from({ length: small }, () => 50), ...Array.from({ length: empty }, () => 0)],
      1000,
    );
    const misleading = tables.filter((table) => {
      const faint = faintCells(table, levelsOf(table)!).flatMap((isFaint, cell) => (isFaint ? [cell] : []));
      return areMostlyReal(table, faint.length) && faint.filter((cell) => cell >= small).length > faint.length / 2;
    });
    expect(misleading.length).toBeLessThanOrEqual(50);
  },
);

test('an answer about nobody is shown in at most 1 of 100 cases', () => {
  const shown = noisedTables([0], 2000).filter((table) => withoutFaintCells(table, levelsOf(table)).sums[0]!.values[0]);
  expect(shown.length).toBeLessThanOrEqual(20);
});

test.each([20, 45, 100])('the interval of a cell of %i people holds among the answers that show it', (people) => {
  const intervals = noisedTables([people, 500, 0], 5000).flatMap((table) => {
    const noised = withoutFaintCells(table, levelsOf(table)).sums[0]!;
    return noised.values[0] === null
      ? []
      : [afterSelection({ ...noisedSum(noised, 0), noised }, 0, table, levelsOf(table)).interval(0)];
  });
  const holding = intervals.filter(({ low, high }) => low <= people && people <= high);
  expect(holding.length / intervals.length).toBeGreaterThan(0.94);
});
