import { expect, test } from 'vitest';
import { realValues } from './real-values.ts';
import type { ValueSet } from './value-set.ts';

type Ends = [low: number, high: number];
const integers = ([low, high]: Ends, nullable = false): ValueSet => ({ type: 'integer', nullable, low, high });
const ANY: Ends = [-Infinity, Infinity];

// A bound that is not whole is widened by a millionth.
test.each<[Parameters<typeof realValues>[0], Ends, Ends, Ends, boolean]>([
  ['exp', [0, 1], ANY, [1, 2.718283], false],
  ['exp', [-20, 50], ANY, [0, Infinity], false],
  ['sqrt', [0, 9], ANY, [0, 3], false],
  ['sqrt', [-1, 9], ANY, [0, 3], true],
  ['sqrt', [2, 4], ANY, [1.414213, 2], false],
  ['ln', [1, 2], ANY, [0, 0.693148], false],
  ['ln', [0, Infinity], ANY, [0, 43.749118], true],
  ['log', [2, 4], [4, 16], [1, 4], false],
  ['log', [2, 2], [0, 8], [0, 3], true],
  ['log', [1, 2], [2, 8], ANY, true],
  ['power', [0, 3], [0, 2], [0, 9], false],
  ['power', [2, 2], [-1, 3], [0.499999, 8], false],
  ['power', [10, 10], [9, 9], [999_999_999.99, 1_000_000_000.01], false],
  ['power', [10, 10], [0, 18], [1, Infinity], false],
  ['power', [0, 3], [-1, 2], ANY, true],
  ['power', [-1, 3], [2, 2], ANY, true],
  ['power', [1, 3], [0, Infinity], ANY, true],
])('%s of %j and %j lies in %j', (op, a, b, [low, high], nullable) => {
  expect(realValues(op, integers(a), integers(b))).toEqual({ type: 'decimal', low, high, nullable });
  expect(realValues(op, integers(a, true), integers(b)).nullable).toBe(true);
});

test('the least positive decimal has nine places', () =>
  expect(realValues('ln', { ...integers([0, 1]), type: 'decimal' }, integers(ANY))).toMatchObject({
    low: -20.723267,
    high: 0,
  }));
