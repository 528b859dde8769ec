import { expect, test } from 'vitest';
import type { PresentedMeasure } from './presentation.ts';
import { writtenLabel } from './written-label.ts';

const measure = (statistic: PresentedMeasure['statistic'], sums: number[], divisor?: number): PresentedMeasure => ({
  statistic,
  sums,
  type: 'numeric',
  whole: false,
  ...(divisor && { divisor }),
});
const MEASURES = [
  measure({ kind: 'sum' }, [1], 100),
  measure({ kind: 'sum' }, [2]),
  measure({ kind: 'variance', sample: true }, [3], 10_000),
];

test.each([
  ['sum(price * 100)', 1, 'sum(price)'],
  ['sum(price * 100 * 100)', 1, 'sum(price * 100)'],
  ['sum(visits * 100)', 2, 'sum(visits * 100)'],
  ['sum(price * 100^2)', 3, 'sum(price^2)'],
  ['count(price * 100)', 1, 'count(price)'],
])('%s as sum %i was written as %s', (label, index, written) =>
  expect(writtenLabel(label, MEASURES, index)).toBe(written),
);
