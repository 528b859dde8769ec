import { expect, test } from 'vitest';
import { minorityGroups, normalDensities, outlierGroups, tailShapes } from './tail-shapes.ts';
import { total } from '../../numbers/total.ts';
import { about } from '../../testing/about.ts';
import { meanOf } from '../testing/made-up.ts';

const extremes = (numbers: readonly number[]) => [Math.min(...numbers), Math.max(...numbers)];

test('the densities are those of norm.pdf', () => {
  expect(normalDensities(1, 2, 4)).toEqual(about([0.176033, 0.199471, 0.176033, 0.120985], 5));
});

test('tails may rise at first, and most end as Pareto tails of index 2 to 20', () => {
  const falls = tailShapes().map((shape) => shape.slice(1).map((count, bin) => Math.log(shape[bin]! / count)));
  expect(Math.min(...falls.map(([first]) => first!))).toBeCloseTo(-0.3, 1);
  const indices = falls.map((own) => own.at(-1)! / Math.log(Math.SQRT2));
  expect(Math.max(...indices)).toBeGreaterThan(18);
  expect(Math.max(...indices)).toBeLessThan(20);
  expect(indices.filter((index) => index >= 2).length).toBeGreaterThan(540);
  const steps = falls.map((own) => own.findIndex((fall, bin) => fall > own[bin + 1]! + 1e-9));
  expect(new Set(steps)).toEqual(new Set([-1, 0, 1, 2, 3, 4]));
  expect(meanOf(steps.map((bin) => Number(bin >= 0)))).toBeCloseTo(0.2, 1);
});

test.each([
  ['linear', 9],
  ['square', 11],
] as const)('%s outliers lie in the bins 5 to %i, and are 0.5 to 8 deviations of people', (kind, last) => {
  const groups = outlierGroups[kind]();
  expect(extremes(groups.map((group) => group.indexOf(Math.max(...group))))).toEqual([5, last]);
  expect([...extremes(groups.map(total)), meanOf(groups.map(total))]).toEqual(about([0.5, 8, 3], 0));
});

test('a minority is 0.3 to 2 % of the people, at 4 to 10 times the mean', () => {
  expect(extremes(minorityGroups().map(({ share }) => share))).toEqual(about([0.003, 0.02]));
  expect(extremes(minorityGroups().map(({ timesMean }) => timesMean))).toEqual(about([4, 10], 0));
});
