import { expect, test } from 'vitest';
import { seededNormal } from '@scs/statistics/internal/numbers/gaussian.ts';
import { histogramEdges, visibleBins } from '@scs/statistics/internal/answer/clipping/histogram.ts';
import { total } from '@scs/statistics/internal/numbers/total.ts';
import { chooseBound } from './choose-bound.ts';

const edges = histogramEdges('integer', Infinity).map(Number);
/** The deviations of a histogram and of a sum of bound one, with three Vaults at rho 0.125. */
const DEVIATION = 8;
const NOISE = 4;

const choices = (norms: readonly number[], cells = 1, runs = 40) => {
  const normal = seededNormal(7);
  const exact = Array.from({ length: edges.length + 1 }, () => 0);
  for (const norm of norms) exact[edges.findIndex((edge) => norm <= edge)]!++;
  return Array.from({ length: runs }, () => {
    const values = exact.map((count) => count + DEVIATION * normal());
    return chooseBound({ values, deviation: DEVIATION, edges }, { scale: 'integer' }, cells, NOISE);
  });
};
const people = (count: number, normAt: (quantile: number) => number): number[] =>
  Array.from({ length: count }, (_, i) => normAt((i + 0.5) / count));

test.each([
  ['people who each add one', people(2000, () => 1), 0.005],
  ['single counts, which leave bins empty', people(2000, (q) => 1 + Math.floor(-2 * Math.log(1 - q))), 0.02],
  ['amounts that are multiples of 1,000', people(2000, (q) => 1000 * (1 + Math.floor(-Math.log(1 - q)))), 0.02],
  ['a heavy tail', people(2000, (q) => 100 / Math.sqrt(1 - q)), 0.05],
  ['two groups far apart', [...people(1800, () => 10), ...people(200, () => 50_000)], 0.03],
  ['few people', people(200, (q) => 500 * (0.2 - Math.log(1 - q))), 0.08],
])('%s: little bias is left after adding back, and the bound is never far out', (_, norms, bias) => {
  const found = choices(norms);
  const restored = found.map(
    ({ bound, addedShare }) => total(norms.map((norm) => Math.min(norm, bound))) * (1 + addedShare),
  );
  expect(found.filter(({ isFaint }) => isFaint)).toEqual([]);
  expect(Math.abs(total(restored) / found.length / total(norms) - 1)).toBeLessThanOrEqual(bias);
  expect(found.filter(({ bound }) => bound > 8 * Math.max(...norms))).toEqual([]);
});

test('noise alone shows no bin', () => {
  const normal = seededNormal(7);
  const histograms = Array.from({ length: 300 }, () => [0, ...edges].map(() => normal()));
  expect(histograms.filter((counts) => visibleBins(counts, 1)).length).toBeLessThanOrEqual(1);
});

test('a table of many cells gets a lower bound than a single number', () => {
  const norms = people(2000, (q) => 100 / Math.sqrt(1 - q));
  const boundsFor = (cells: number): number => total(choices(norms, cells).map(({ bound }) => bound));
  expect(boundsFor(300)).toBeLessThan(boundsFor(1) / 2);
});

test('a far bin that noise has filled moves nothing', () => {
  const choiceWith = (far: number) => {
    const values = [0, ...edges].map((_, bin) => (bin === 10 ? 2000 : bin === 40 ? far : 0));
    return chooseBound({ values, deviation: DEVIATION, edges }, { scale: 'integer' }, 1, NOISE);
  };
  expect(choiceWith(5 * DEVIATION)).toEqual(choiceWith(0));
  expect(choiceWith(20 * DEVIATION).bound).toBeGreaterThanOrEqual(edges[40]!);
});
