import { expect, test } from 'vitest';
import { seededNormal } from '../../numbers/gaussian.ts';
import { quantileEstimate } from './quantile.ts';

const edges = Array.from({ length: 101 }, (_, i) => i);
const bell = (people: number, middle: number, spread: number): number[] =>
  edges.slice(1).map((edge) => (0.4 * people * Math.exp(-(((edge - 0.5 - middle) / spread) ** 2) / 2)) / spread);

const typicalError = (people: readonly number[], deviation: number, damped: true | undefined): number => {
  const normal = seededNormal(1);
  const statistic = { kind: 'quantile', fraction: 0.5, edges, whole: false, damped } as const;
  const truth = quantileEstimate({ statistic, counts: people, deviation: 0 });
  const errors = Array.from({ length: 200 }, () => {
    const counts = people.map((count) => count + deviation * normal());
    return quantileEstimate({ statistic, counts, deviation }) - truth;
  });
  return Math.hypot(...errors) / Math.sqrt(errors.length);
};

const faint = bell(1200, 70, 10);

test.each([
  ['few bins stand out', bell(2000, 50, 12), 0.8],
  ['a faint group lies far from a clear one', bell(2000, 15, 3).map((count, i) => count + faint[i]!), 0.6],
  ['all bins are clear', bell(200_000, 50, 20), 1.01],
])("damping keeps a median's error down where %s", (_, people, most) => {
  expect(typicalError(people, 25, true) / typicalError(people, 25, undefined)).toBeLessThan(most);
});
