import { expect, test } from 'vitest';
import type { Contribution } from '@scs/protocol/sql';
import { call, column, integer } from '../algebra/value.ts';
import { noiseKept, takesWeights, weightAt, weighted, weightsAlong, withoutWeights } from './cell-weights.ts';

const dimensions = [
  { value: column('a'), cells: ['x', 'y'] },
  { value: column('b'), cells: ['p', 'q', 'r'] },
];
const value = column('n');

test.each([
  [0, [1, 6], [1, 1, 1, 6, 6, 6]],
  [1, [1, 2, 3], [1, 2, 3, 1, 2, 3]],
])('weights along dimension %d are read back from the plan', (dimension, factors, ofCells) => {
  const weights = weightsAlong(dimensions, dimension, factors);
  expect(ofCells.map((_, cell) => weightAt(weights, cell))).toEqual(ofCells);
  for (const sum of [
    { fn: 'count', filter: value },
    { fn: 'sum', value },
  ] as const)
    expect(withoutWeights(weighted(sum, dimensions, weights), dimensions)).toEqual({ of: sum, weights });
});

const lookup = { op: 'lookup', value: column('a'), from: ['x', 'y'], to: ['1', '6'], type: 'integer' } as const;
test.each([
  value,
  lookup,
  call('abs', lookup),
  call('coalesce', lookup, integer(1)),
  call('coalesce', value),
  call('coalesce', { ...lookup, value }),
  call('coalesce', { ...lookup, to: ['0', '6'] }),
])("a user's own sum %# has no weights", (own) => {
  const of = { fn: 'sum', value: own } as const;
  expect(withoutWeights(of, dimensions)).toEqual({ of });
});

test('only sums and counts of rows take weights', () => {
  const all: Contribution[] = [{ fn: 'sum', value }, { fn: 'count' }, { fn: 'count', value }, { fn: 'people' }];
  expect(all.map(takesWeights)).toEqual([true, true, false, false]);
});

test('the noise that remains is a root mean square', () =>
  expect(noiseKept(weightsAlong(dimensions, 0, [1, 2])) ** 2).toBeCloseTo((1 + 1 / 4) / 2));
