import { expect, test } from 'vitest';
import { seededNormal } from './gaussian.ts';
import { chooseBound, normEdges } from './bounds.ts';

const edges = normEdges({
  of: { fn: 'count' },
  label: 'sum(x)',
  unit: undefined,
  sensitivity: 1,
  scale: 'integer',
  maxNorm: Infinity,
}).map(Number);
/**
 * The deviations of a histogram and of a sum with a bound of one, with three Vaults at rho 0.125.
 */
const [DEVIATION, NOISE] = [11, 3.8];
const RUNS = 300;

const choices = (norms: readonly number[], cells = 1) => {
  const normal = seededNormal(7);
  const exact = Array.from({ length: edges.length + 1 }, () => 0);
  for (const length of norms) exact[edges.findIndex((edge) => length <= edge)]!++;
  return Array.from({ length: RUNS }, () => {
    const values = exact.map((count) => count + DEVIATION * normal());
    return chooseBound({ values, deviation: DEVIATION, edges }, NOISE, cells)?.bound;
  });
};
const people = (count: number, normAt: (quantile: number) => number): number[] =>
  Array.from({ length: count }, (_, i) => normAt((i + 0.5) / count));
const total = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);

test.each([
  ['people who each add one', people(2000, () => 1), 0],
  ['single counts, which leave bins empty', people(2000, (q) => 1 + Math.floor(-2 * Math.log(1 - q))), 0.01],
  ['amounts that are multiples of 1,000', people(2000, (q) => 1000 * (1 + Math.floor(-Math.log(1 - q)))), 0.01],
  ['a heavy tail', people(2000, (q) => 100 / Math.sqrt(1 - q)), 0.06],
  ['two groups far apart', [...people(1800, () => 10), ...people(200, () => 50_000)], 0],
  ['few people', people(200, (q) => 500 * (0.2 - Math.log(1 - q))), 0.08],
])('%s: the bias is small, and the bound is never far out', (_, norms, bias) => {
  const found = choices(norms).filter((length) => length !== undefined);
  const lost = found.map((bound) => 1 - total(norms.map((length) => Math.min(length, bound))) / total(norms));
  expect(found.length).toBeGreaterThan(0.95 * RUNS);
  expect(total(lost) / found.length).toBeLessThanOrEqual(bias);
  expect(found.filter((bound) => bound > 4 * Math.max(...norms)).length).toBeLessThanOrEqual(1);
});

test('noise alone gives no bound', () =>
  expect(choices([]).filter((length) => length !== undefined).length).toBeLessThanOrEqual(1));

test('a table of many cells gets a shorter bound than a single number', () => {
  const norms = people(2000, (q) => 100 / Math.sqrt(1 - q));
  expect(total(choices(norms, 300).map(Number))).toBeLessThan(total(choices(norms, 1).map(Number)) / 2);
});
