import { expect, test } from 'vitest';
import type { PrintableSum, Statistic } from '../printable.ts';
import type { EstimatedSum } from '../sums.ts';
import { aMeasure, anAggregate, anAnswer, asEstimated, aSum, noised, someLosses } from '../testing/made-up.ts';
import { statedBounds, type StatedBound } from './bounds.ts';

interface Change {
  readonly bound?: number;
  readonly sum?: Partial<PrintableSum>;
  readonly kind?: Statistic['kind'];
  readonly clipped?: number;
  readonly facts?: Partial<EstimatedSum>;
}

const stated = ({ bound = 100, sum, kind = 'sum', clipped, facts = {} }: Change) => {
  const measure = aMeasure(kind, [1], { divisor: 100 });
  const sums = [
    aSum('people'),
    aSum('sum', { unit: 'EUR', limit: 100, declared: { norm: 100, rows: 5, tables: 1 }, ...sum }),
  ];
  const answer = anAnswer([noised([50]), noised([1000])], {
    bounds: [1, bound],
    scaledDown: clipped ? noised([clipped], 10) : undefined,
  });
  const blocks = [0, 1].map(() => asEstimated(anAggregate(sums, [measure]), answer, { 1: facts }));
  return statedBounds({ name: 'x', direct: true, measures: [{ block: blocks[0]!.aggregate.block, measure }] }, blocks);
};
const spread = { losses: someLosses(500, () => 1, { widerSpread: 2.5 }) };

test.each<[string, Change, Partial<StatedBound>]>([
  [
    'at the limit',
    {},
    {
      sum: 'sum',
      unit: 'EUR',
      divisor: 100,
      bound: 100,
      limit: { norm: 100, rows: 5 },
      isLimit: true,
      isExceeded: false,
      isFarBelowLimit: false,
    },
  ],
  ['rounded up from the limit', { bound: 100.05 }, { isLimit: true }],
  ['above the limit', { bound: 101 }, { limit: undefined, isLimit: false }],
  ['without a declaration', { bound: 1, sum: { declared: undefined } }, { limit: undefined, isFarBelowLimit: false }],
  ['whose limit adds nothing', { bound: 50, sum: { maxNorm: 100 } }, { limit: undefined }],
  ['below the limit', { bound: 26 }, { isLimit: false, isFarBelowLimit: false }],
  ['at a quarter of the limit', { bound: 25 }, { isFarBelowLimit: true }],
  ['of a mean', { bound: 25, kind: 'mean' }, { isFarBelowLimit: false }],
  ['with room in many cells', { bound: 6, facts: spread }, { isFarBelowLimit: false }],
  ['without room even there', { bound: 5, facts: spread }, { isFarBelowLimit: true }],
  ['of a variance', { kind: 'variance' }, { divisor: 10 }],
  ['of a count', { sum: { scale: 'count' } }, { divisor: 1 }],
  ['of squares', { sum: { scale: 'square' } }, { divisor: 10_000 }],
  ['that few exceed', { clipped: 40 }, { isExceeded: false }],
  ['that many exceed', { clipped: 41 }, { isExceeded: true }],
  ['beside a loss', { clipped: 41, facts: spread }, { isExceeded: false }],
  ['beside a guess', { clipped: 41, facts: { noEstimate: 'guessed' } }, { isExceeded: false }],
])('a bound %s is stated as such', (_, change, expected) => expect(stated(change)).toMatchObject([expected]));

test.each([{ maxNorm: 100 }, { squaresOf: 0 }])('a sum with %o states no bound', (sum) =>
  expect(stated({ sum })).toEqual([]),
);
