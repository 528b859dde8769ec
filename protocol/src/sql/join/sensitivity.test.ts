import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { liftPlan, resolvedJoin } from '../../testing/sql/sql-join.ts';
import { call, column, constant, integer, planOf, scan, sum } from '../../testing/sql/sql.ts';
import { checkPlan } from '../check/plan.ts';
import type { Expression } from '../plan-expressions.ts';
import type { Sum } from '../plan.ts';
import { noiseFactor } from './sensitivity.ts';

type Vector = Parameters<typeof noiseFactor>[0];
const total = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/** The part of the budget that it costs to replace one person's entries by others, each as a part of its bound. */
const costOf = (vectors: readonly Vector[], before: readonly number[][], after: readonly number[][]): number => {
  const costs = vectors.map((vector, i) => {
    const [times, over] = noiseFactor(vector, vectors);
    return (total(before[i]!.map((entry, cell) => (entry - after[i]![cell]!) ** 2)) * vector.weight * over) / times;
  });
  return total(costs) / total(vectors.map(({ weight }) => weight));
};

const weights = fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 2, maxLength: 5 });
const entries = (size: number, ...values: number[]) =>
  fc.array(fc.constantFrom(...values), { minLength: size, maxLength: size });
const clipped = (vector: readonly number[]): number[] =>
  vector.map((entry) => entry / Math.max(1, Math.hypot(...vector)));

test.each([1, 3])(
  'J5: a count of %d cells and the sums that it limits cost at most their budget, and can cost all',
  async (size) => {
    const person = fc.tuple(entries(size, 0, 0.3, 1), entries(4 * size, -1, -0.4, 0, 1));
    await fc.assert(
      fc.property(weights, person, person, (drawn, one, another) => {
        const vectors = drawn.map((weight, i) => ({ size, weight, signed: i > 0, ...(i > 0 && { limitedBy: 0 }) }));
        const [before, after] = [one, another].map(([counts, signs]) =>
          vectors.map((_, i) =>
            clipped(counts).map((count, cell) => (i > 0 ? count * signs[(i - 1) * size + cell]! : count)),
          ),
        );
        expect(costOf(vectors, before!, after!)).toBeLessThan(1 + 1e-12);
        const at = (cell: number, sign: number): number[][] =>
          vectors.map((_, i) =>
            Array.from({ length: size }, (_unused, other) => Number(other === cell) * (i > 0 ? sign : 1)),
          );
        const moved = costOf(vectors, at(0, 1), at(1, 1));
        expect(Math.max(moved, costOf(vectors, at(0, 1), at(0, -1)))).toBeCloseTo(1, 9);
      }),
      { seed: 1 },
    );
  },
);

test('J5: sums that share a bound cost at most their budget, and can cost all', async () => {
  const person = entries(10, 0, 0, 0.5, 1);
  await fc.assert(
    fc.property(weights, person, person, (drawn, before, after) => {
      const vectors = drawn.map((weight) => ({ size: 2, weight, signed: false, sharedBound: 0 }));
      const split = (all: readonly number[]): number[][] =>
        vectors.map((_, i) => [all[2 * i] ?? 0, all[2 * i + 1] ?? 0]);
      expect(costOf(vectors, split(clipped(before)), split(clipped(after)))).toBeLessThan(1 + 1e-12);
      expect(costOf(vectors, split([1]), split([0, 0, 1]))).toBeCloseTo(1, 9);
    }),
    { seed: 1 },
  );
});

const spent = column('spent');
const half = constant('decimal', '0.5');
const signed = (more: Partial<Sum>, value: Expression = spent): Sum => sum({ fn: 'sum', value }, '1', more);
const count = (more: Partial<Sum> = {}, length = '1'): Sum => sum({ fn: 'count' }, length, more);
const resolving = (sums: Sum[]) => () => {
  const plan = liftPlan();
  const statements = plan.statements.map((one) => ({ ...one, sums: [sum({ fn: 'people' }), ...sums] }));
  return resolvedJoin({ ...plan, statements });
};
const centred = call('subtract', call('multiply', spent, half), half);

test.each<[string, Sum[], string?]>([
  ['a limit by the people', [signed({ limitedBy: 0 })]],
  ['a limit by another count', [count(), signed({ limitedBy: 1 })]],
  ['a limit by nothing', [signed({ limitedBy: 2 })], 'limited by a count'],
  ['a limit by itself', [signed({ limitedBy: 1 }, call('greatest', spent, integer(0)))], 'limited by a count'],
  ['a limit by a signed sum', [signed({}), signed({ limitedBy: 1 })], 'limited by a count'],
  [
    'a limit by bins',
    [sum({ fn: 'histogram', value: spent, edges: ['1'] }), signed({ limitedBy: 1 })],
    'limited by a count',
  ],
  [
    'a limit of bins',
    [sum({ fn: 'histogram', value: spent, edges: ['1'] }, '1', { limitedBy: 0 })],
    'limited by a count',
  ],
  ['a limit by a count that shares', [count({ sharedBound: 0 }), signed({ limitedBy: 1 })], 'limited by a count'],
  ['a shared bound', [count({ sharedBound: 0 }), count({ sharedBound: 0 })]],
  ['a shared bound of two lengths', [count({ sharedBound: 0 }), count({ sharedBound: 0 }, '2')], 'share a bound'],
  ['a shared bound of a signed sum', [count({ sharedBound: 0 }), signed({ sharedBound: 0 })], 'share a bound'],
  ['a centred square', [signed({}, call('subtract', call('multiply', centred, centred), half))]],
  [
    'a third power of fractions',
    [signed({}, call('multiply', call('multiply', centred, centred), half))],
    'whole numbers only',
  ],
  ['a fraction in another function', [signed({}, call('abs', centred))], 'whole numbers only'],
])('J5: the masters check %s', (_, sums, problem) => {
  if (problem) expect(resolving(sums)).toThrow(problem);
  else expect(resolving(sums)).not.toThrow();
});

test('no plan within one Vault ties sums, since its executor would not', () =>
  expect(() =>
    checkPlan(planOf([scan()], [], [count({ sharedBound: 0 })]), [{ name: 'retail.purchase', columns: [] }]),
  ).toThrow('only a join ties'));
