import { expect, test } from 'vitest';
import { seededNormal } from '../../numbers/gaussian.ts';
import { total } from '../../numbers/total.ts';
import { equationsOf, leastSquares, roundedTogether, type Table } from './margins.ts';

const SIZES: Readonly<Record<string, number>> = { a: 3, b: 4, c: 2 };
const dimensionsOf = (names: string) => names.split('').map((name) => ({ name, size: SIZES[name]! }));

test('a total and its parts meet by their variances', () => {
  const values = [[10, 20], [36]];
  const tables = ['c', ''].map((names, i) => ({ dimensions: dimensionsOf(names), values: values[i]! }));
  expect(leastSquares(equationsOf(tables), values, [[1, 2], [3]], 1e-9)).toEqual([[11, 22], [33]]);
});

test('a margin with a suppressed cell has no equation', () => {
  const tables: Table[] = [
    { dimensions: dimensionsOf('ac'), values: [1, 2, null, 4, 5, 6] },
    { dimensions: dimensionsOf('a'), values: [3, 9, null] },
  ];
  expect(equationsOf(tables)).toEqual([
    [
      { table: 0, cells: [0, 1] },
      { table: 1, cells: [0] },
    ],
  ]);
});

test.each(['abc,ab,a,', 'abc,ab,ac,bc,a,b,c,', 'a,b', 'ba,ca', 'ab,ba', ',a,b,c'])(
  'the tables %s add up after rounding',
  (sets) => {
    for (let seed = 1; seed <= 20; seed++) {
      const normal = seededNormal(seed);
      const tables = sets.split(',').map((names) => {
        const dimensions = dimensionsOf(names);
        const length = dimensions.reduce((cells, { size }) => cells * size, 1);
        return { dimensions, values: Array.from({ length }, () => 2400 / length + 10 * normal()) };
      });
      const values = tables.map((table) => table.values);
      const variances = values.map((own) => own.map(() => Math.exp(normal())));
      const equations = equationsOf(tables);
      const fitted = leastSquares(equations, values, variances, 1e-11);
      const rounded = roundedTogether(tables, equations, fitted);
      for (const equation of equations) {
        const [left, right] = equation.map(({ table, cells }) => total(cells.map((cell) => rounded[table]![cell]!)));
        expect(left).toBe(right);
      }
      expect(rounded.flat().every(Number.isInteger)).toBe(true);
      expect(Math.max(...rounded.flat().map((value, i) => Math.abs(value - fitted.flat()[i]!)))).toBeLessThan(6);
    }
  },
);

test('rounding hands remainders along the shared dimension, and skips suppressed cells', () => {
  const brand = { name: 'brand', size: 3 };
  const ward = { name: 'ward', size: 2 };
  const coarse = { dimensions: [ward], values: [1.2, 9.4] };
  const fine = { dimensions: [brand, ward], values: [0.4, 0.2, 0.4, null, 0.4, 0.2] };
  const both = [coarse, fine];
  expect(equationsOf(both)).toEqual([
    [
      { table: 0, cells: [0] },
      { table: 1, cells: [0, 2, 4] },
    ],
  ]);
  expect(
    roundedTogether(
      both,
      equationsOf(both),
      both.map(({ values }) => values.map((value) => value ?? 5)),
    ),
  ).toEqual([
    [1, 10],
    [0, 0, 1, 0, 0, 1],
  ]);
});
