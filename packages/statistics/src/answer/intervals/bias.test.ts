import { expect, test } from 'vitest';
import type { PrintableAggregate, PrintableMeasure } from '../printable.ts';
import type { AggregateAnswer } from '../sums.ts';
import { aMeasure, anAggregate, anAnswer, asEstimated, noised } from '../testing/made-up.ts';
import { BOTH_SIDES, openSides } from './bias.ts';
import { NOT_NEGATIVE } from './possible.ts';

const possible = NOT_NEGATIVE;
const count = aMeasure('count', [0]);
const clipped = noised([50], 1);

// Only sum 1 lacks an estimate.
test.each<[string, PrintableMeasure, Partial<AggregateAnswer>, Partial<PrintableAggregate>, number[]]>([
  ['a complete count', count, {}, {}, []],
  ['a count without capped people', count, { hasCappedPeople: true }, {}, [Infinity]],
  ['the same in a join', count, { hasCappedPeople: true }, { isJoined: true }, [-Infinity, Infinity]],
  ['a join that lacks events', count, { clipped }, {}, []],
  ['distinct values', aMeasure('distinct', [1]), {}, {}, [Infinity]],
  ['a negative sum', aMeasure('sum', [1], { possible: { low: -Infinity, high: 0 } }), {}, {}, [-Infinity]],
  ['a mean with a complete count', aMeasure('mean', [0, 1], { possible }), {}, {}, [Infinity]],
  ['a mean with a clipped count', aMeasure('mean', [1, 0], { possible }), {}, {}, BOTH_SIDES],
  ['a centred mean', aMeasure('mean', [0, 1], { ranges: [possible] }), {}, {}, BOTH_SIDES],
  ['a variance', aMeasure('variance', [0, 1]), {}, {}, BOTH_SIDES],
])('the interval of %s is open where the truth may lie', (_, measure, answer, aggregate, sides) => {
  const estimated = asEstimated(anAggregate([], [], aggregate), anAnswer([noised([100]), noised([100])], answer), {
    1: { noEstimate: 'guessed' },
  });
  expect(openSides(estimated, measure)).toEqual(sides);
});
