import * as fc from 'fast-check';
import { isRoundEdge } from '@scs/protocol/rules';
import { expect, test } from 'vitest';
import { anyOf, listOf, within } from '../algebra/value-set.ts';
import { coarseEdges, percentileGrid } from './percentile-grid.ts';

const whole = (low: number, high: number) => within(anyOf('integer', false), low, high);
const decimal = (low: number, high: number) => within(anyOf('decimal', false), low, high);

// All cells share 2,500 bins.
test.each([
  [whole(3, 5), 1, false, [3, 4, 5, 6]],
  [whole(3, 3), 1, false, [3, 4, 4]],
  [listOf('decimal', [0.5, 0.7], false), 1, true, [0.5, 0.7, 0.7]],
  [decimal(-3, 9), 300, true, [-3, -2, 0, 2, 4, 6, 8, 9]],
  [whole(0, 120), 300, true, [0, 20, 40, 60, 71, 80, 84, 100, 120, 121]],
  [decimal(-10, 10), 2500, true, [-10, 0, 10, 10]],
  [whole(-20, 20), 250, false, [-20, -16, -1, 0, 1, 2, 4, 8, 16, 21]],
  [decimal(1, 2), 1, false, [1, 1.19, 1.41, 1.68, 2, 2]],
  [decimal(0, 3), 2500, false, [0, 0.00781, 0.125, 2, 3]],
  [whole(2 ** 31, Infinity), 800, false, [2 ** 31, 2 ** 32, Infinity]],
])("release 8's grid %#", (set, cells, isDeclared, edges) =>
  expect(percentileGrid(set, undefined, cells, isDeclared, false)).toEqual(edges),
);

test("the catalogue's grid is cut to the values", () =>
  expect(percentileGrid(whole(5, 20), [0, 5, 10, 20, 30], 1, true)).toEqual([5, 10, 20, 21]));

test.each([
  [whole(3, 5), [4, 5]],
  [decimal(3, 3), []],
  [whole(0, 100), [1, 2, 3, 5, 7, 10, 15, 20, 30, 50, 75, 100]],
  [decimal(-3, 5), [-2.999999, -2, 0, 2, 4, 5]],
])("release 8's coarse edges %#, with four even steps", (set, edges) =>
  expect(coarseEdges(set, 12, false)).toEqual(edges),
);

const ends = fc.integer({ min: 0, max: 24 }).map((step) => Math.round(10 * 2 ** step));
const ranges = fc
  .tuple(fc.constantFrom(whole, decimal), fc.oneof(fc.constant(0), ends), ends)
  .map(([of, below, high]) => of(0 - below, high));

test('in any range, the bin of an amount is narrow beside the amount', () =>
  fc.assert(
    fc.property(ranges, (set) => {
      const edges = percentileGrid(set, undefined, 1, true);
      const ratios = edges.slice(1).map((edge, i) => Math.max(edge / edges[i]!, edges[i]! / edge));
      expect(Math.max(...ratios.filter((_, i) => edges[i + 1]! > 5))).toBeLessThanOrEqual(1.5);
      expect(Math.max(...ratios.filter((_, i) => edges[i]! < -5))).toBeLessThanOrEqual(2);
    }),
  ));

test('bins keep to their room, ascend, and end at edges that an approval with parameters allows', () =>
  fc.assert(
    fc.property(ranges, fc.integer({ min: 1, max: 600 }), (set, cells) => {
      const inner = percentileGrid(set, undefined, cells, true).slice(1, -1);
      expect(inner.length).toBeLessThanOrEqual(2500 / cells + 1);
      expect(inner.filter((edge, i) => edge <= inner[i - 1]! || !isRoundEdge(edge, set.high - set.low))).toEqual([]);
    }),
  ));

test.each([whole(0, 120), decimal(0, 15), decimal(40, 300), whole(1900, 2100)])(
  'narrow range %# keeps its bins',
  (set) => {
    expect(percentileGrid(set, undefined, 30, true)).toEqual(percentileGrid(set, undefined, 30, true, false));
    expect(coarseEdges(set)).toEqual(coarseEdges(set, 20, false));
  },
);
