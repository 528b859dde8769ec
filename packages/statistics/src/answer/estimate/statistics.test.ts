import { expect, test } from 'vitest';
import type { Statistic } from '../printable.ts';
import { rangeOf } from './statistics.ts';

test.each<[Statistic, number, number]>([
  [{ kind: 'count' }, 0, Infinity],
  [{ kind: 'variance', sample: true }, 0, Infinity],
  [{ kind: 'deviation', sample: true }, 0, Infinity],
  [{ kind: 'correlation' }, -1, 1],
  [{ kind: 'covariance', sample: true }, -Infinity, Infinity],
  [{ kind: 'slope' }, -Infinity, Infinity],
])('without a declared range, %o lies from %d to %d', (statistic, low, high) => {
  expect(rangeOf({ statistic })).toEqual({ low, high });
});
