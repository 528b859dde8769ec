import { expect, test } from 'vitest';
import { about } from '../../testing/about.ts';
import type { PrintableAggregate, PrintableMeasure } from '../printable.ts';
import type { AggregateAnswer, EstimatedSum } from '../sums.ts';
import { aMeasure, anAggregate, anAnswer, asEstimated, aSum, noised } from '../testing/made-up.ts';
import { knownRange } from './known-range.ts';
import { plusOrMinus } from './possible.ts';

interface Change {
  readonly measure?: PrintableMeasure;
  readonly answer?: Partial<AggregateAnswer>;
  readonly aggregate?: Partial<PrintableAggregate>;
  readonly facts?: Record<number, Partial<EstimatedSum>>;
}

test.each<[Change, number]>([
  [{}, 130 * 5],
  [{ answer: { bounds: [2, 8] } }, 130 * 8],
  [{ answer: { bounds: [2, 50] } }, 130 * 10],
  [{ answer: { bounds: [0.5, 2] } }, 130 * 4 * 5],
  [{ answer: { bounds: [4, 2] } }, 130 * 5],
  [{ facts: { 1: { losses: [] } } }, 597.998],
  [{ facts: { 1: { noEstimate: 'guessed' } } }, 597.998],
  [{ measure: aMeasure('sum', [0]) }, 130],
  [{ measure: aMeasure('sum', [1], { divisor: 100, whole: true }) }, 7],
  [{ measure: aMeasure('mean', [0, 1]) }, 5],
  [{ measure: aMeasure('sampleMean', [0, 1]) }, 5],
  [{ measure: aMeasure('mean', [0, 1], { ranges: [{ low: -9, high: 9 }] }) }, 9],
  [{ measure: aMeasure('slope', [0, 1]) }, Infinity],
  [{ answer: { bounds: undefined } }, Infinity],
  [{ answer: { hasCappedPeople: true } }, Infinity],
  [{ answer: { clipped: noised([50], 1) } }, Infinity],
  [{ aggregate: { factors: [0] } }, Infinity],
  [{ facts: { 0: { noised: noised([100], 10) } } }, Infinity],
])(
  'with %j, at most 130 people under a limit of 5 stay within %d',
  ({ measure = aMeasure('sum', [1]), answer, aggregate, facts }, most) => {
    const estimated = asEstimated(
      anAggregate([aSum('people', { maxNorm: 2 }), aSum('sum', { maxNorm: 10, limit: 5 })], [], aggregate),
      anAnswer([noised([100], 10), noised([0])], { bounds: [2, 2], ...answer }),
      facts,
    );
    expect(knownRange(estimated, measure, 0)).toEqual(about(plusOrMinus(0, most)));
  },
);
