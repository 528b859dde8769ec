import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { column, planOf, scan, sum } from '../testing/sql/sql.ts';
import { readAnswers, readCapped } from './answer.ts';
import { addSqlNoise, noisedVectors, suppressCells, unitsOf } from './mechanism.ts';

const spend = { fn: 'sum', value: column('spend') } as const;
const seed = new Uint8Array(32).fill(7);
const cells = (count: number) => [
  { value: column('spend'), cells: Array.from({ length: count }, (_, i) => String(i)) },
];

test('B7: the vectors together cost at most the rho of the task, and nearly all of it', async () => {
  const length = fc.constantFrom('0.000001', '1', '1.414214', '20000', '1000000000000000000');
  const sums = fc.array(fc.record({ length, weight: fc.integer({ min: 1, max: 1000 }) }), { maxLength: 8 });
  await fc.assert(
    fc.property(sums, fc.bigInt(10_000n, 10n ** 9n), (drawn, microRho) => {
      const plan = planOf(
        [scan('spend')],
        [],
        drawn.map((changes) => sum(spend, '1', changes)),
        { scaledDown: [{ sums: [0], weight: 3 }] },
      );
      const fine = 10n ** 30n;
      const cost = noisedVectors(plan, microRho).reduce(
        (total, { bound, variance }) => total + (fine * 1_000_000n * bound ** 2n) / (2n * variance),
        0n,
      );
      expect(cost).toBeLessThanOrEqual(fine * microRho);
      expect(cost).toBeGreaterThan((fine * microRho * 999_999n) / 1_000_000n);
    }),
    { seed: 1 },
  );
});

test('B6, B7: the noise is the same for a seed, and has the deviation that the answer states', () => {
  const plan = planOf([scan('spend')], cells(600), [sum(spend, '2500', { weight: 3 })]);
  const exact = Array.from({ length: 1200 }, () => 0n);
  const numbers = addSqlNoise(seed, exact, plan, 125_000n);
  expect(addSqlNoise(seed, exact, plan, 125_000n)).toEqual(numbers);
  const { sums } = readAnswers(plan, { epsilon: 500_000n, vaults: 1, numbers })[0]!;
  expect(sums.map(({ deviation }) => deviation)).toEqual([
    expect.closeTo(4, 4),
    expect.closeTo(2500 * Math.sqrt(16 / 3), 2),
  ]);
  for (const { values, deviation } of sums)
    expect(Math.hypot(...values.map(Number)) / Math.sqrt(values.length) / deviation).toBeCloseTo(1, 0.7);
});

test('B4, B7: the count of capped people costs them the rho of the task, and changes no other number', () => {
  const plan = planOf([scan('spend')], cells(2), [sum(spend, '2500', { weight: 3 })]);
  const capped = { ...plan, recordCap: 10 };
  const numbers = addSqlNoise(seed, [0n, 0n, 0n, 0n, 0n], capped, 125_000n);
  expect(numbers.slice(0, -1)).toEqual(addSqlNoise(seed, [0n, 0n, 0n, 0n], plan, 125_000n));
  expect(numbers[4]).not.toBe(0n);
  expect(suppressCells(capped, numbers, 1000n)).toEqual([null, null, null, null, numbers[4]]);
  const output = { epsilon: 500_000n, vaults: 1, numbers };
  expect([readCapped(capped, output)?.deviation, readCapped(plan, output)]).toEqual([2, undefined]);
});

test('B7: the sampler takes the smallest share of rho with the longest bound', () => {
  const plan = planOf([scan('spend')], [], [], { sums: [sum({ fn: 'people' }, '1.999999999')] });
  expect(addSqlNoise(seed, [0n], plan, 1n)).toHaveLength(1);
});

test('S5: a small count hides every number of its cell, and nothing else', () => {
  const histogram = sum({ fn: 'histogram', value: column('spend'), edges: ['0'] });
  const plan = planOf([scan('spend')], cells(2), [sum(spend), histogram], { scaledDown: [{ sums: [1], weight: 1 }] });
  const least = 20n * unitsOf('1').bound;
  expect(suppressCells(plan, [least - 1n, least, 1n, 2n, 3n, 4n, 5n, 6n, 7n], 20n)).toEqual([
    null,
    least,
    null,
    2n,
    null,
    null,
    5n,
    6n,
    7n,
  ]);
});
