import { expect, test } from 'vitest';
import { aFitState } from '@scs/protocol/testing/fit-state.ts';
import { plusOrMinus } from '../../answer/intervals/possible.ts';
import { Z95 } from '../../numbers/gaussian.ts';
import { about } from '../../testing/about.ts';
import { anOutcome, diagonal, measured } from '../testing/last-round.ts';
import { designWith, duration, listed, numeric } from '../testing/studies.ts';
import { coxFindings } from './cox.ts';

/** The feature has the mean 0.5 and the deviation 0.5. A trend of the baseline follows it. */
const findingsOf = (feature: ReturnType<typeof listed>, noise: number, hessian = [100, 100, 100]) => {
  const design = designWith({ kind: 'cox', method: undefined }, feature, duration(1, 1), listed('died'));
  const sums = [
    measured([900, 100, 0]),
    measured([0, 100, 0, 900, 0, 0]),
    measured([0, 0.25, 0]),
    measured([0, 0, 0], noise),
    measured(diagonal(...hessian)),
  ];
  const state = aFitState(
    design.training,
    sums,
    hessian.map(() => ({ centre: 0.5, scale: 0.5 })),
  );
  return coxFindings(anOutcome(design, { ...state, parameters: [...state.parameters, 1, 1] }));
};

// Noise may move an indicator by s = 0.4 Z, and its share of the events to 1/2 + s/4.
test.each([
  [numeric('x', 0, 1), 0],
  [listed('x'), Math.log((0.5 + 0.1 * Z95) / (0.5 - 0.1 * Z95)) - 0.4 * Z95],
])('the interval of %j is stretched by %d', (feature, stretch) => {
  expect(findingsOf(feature, 20)).toMatchObject(
    about({
      events: { value: 100 },
      problems: [],
      coefficients: [
        { term: 'x', ...plusOrMinus(0.5, Z95 * Math.hypot(0.2, 0.4) + stretch), hazardRatio: { value: Math.exp(0.5) } },
      ],
    }),
  );
});

test.each([
  [51, [100, 100, 100], []],
  [52, [100, 100, 100], [['x']]],
  [1, [100, 0, 100], [['x']]],
  [1, [100, 100, 0], []],
])('the noise %i and the Hessian %j hide %j', (noise, hessian, terms) => {
  expect(findingsOf(listed('x'), noise, hessian).problems.map((problem) => problem.about.terms)).toEqual(terms);
});
