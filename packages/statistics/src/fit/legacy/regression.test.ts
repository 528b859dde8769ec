import { expect, test } from 'vitest';
import { aFitState } from '@scs/protocol/testing/fit-state.ts';
import { about } from '../../testing/about.ts';
import { around } from '../estimates.ts';
import { anOutcome, diagonal, measured } from '../testing/last-round.ts';
import { designWith, listed, numeric } from '../testing/studies.ts';
import { regressionFindings } from './regression.ts';

const findingsOf = (
  kind: 'linear' | 'logistic',
  gradient: number[],
  labelSquares = measured([100]),
  hessian = [100, 100, 100],
) => {
  const design = designWith(
    { kind, method: undefined },
    numeric('age', 20, 60),
    listed('male'),
    kind === 'linear' ? numeric('y', 0, 200) : listed('y'),
  );
  const sums = [
    measured([60, 40, 7], 10),
    measured([0, 0, 0]),
    measured(gradient),
    measured(diagonal(...hessian)),
    labelSquares,
  ];
  const columns = gradient.map(() => ({ centre: 0.5, scale: 0.25 }));
  return regressionFindings(anOutcome(design, aFitState(design.training, sums, columns)));
};

test('a linear model is in the units of its columns', () => {
  const found = findingsOf('linear', [0, 20, 10], measured([5 + 97]));
  expect(found).toMatchObject(
    about({
      people: { value: 100, low: 72, high: 128 },
      incomplete: { value: 7, high: 27 },
      problems: [],
      model: { kind: 'linear', label: 'y', intercept: 50, coefficients: [1, 20] },
    }),
  );
  expect(found.coefficients![1]).toEqual(about({ term: 'age', ...around(1, 0.5), standardError: 0.5, p: 0.0455 }));
});

test("a logistic model's slopes have odds ratios", () => {
  const { coefficients, model } = findingsOf('logistic', [0, 20, 5]);
  expect(model).toMatchObject(about({ kind: 'logistic', intercept: -0.9 }));
  expect(coefficients!.map(({ oddsRatio }) => oddsRatio?.value)).toEqual(
    about([undefined, Math.exp(0.02), Math.exp(0.2)]),
  );
});

test.each<[Parameters<typeof findingsOf>, object[]]>([
  [['linear', [20, 0, 0], measured([34], 10)], []],
  [['linear', [20, 0, 0], measured([33], 10)], [{ code: 'constant-label', about: { columns: ['y'] } }]],
  [['logistic', [0, 0, 11]], [{ code: 'not-converged' }]],
  [
    ['linear', [0, 0, 0], undefined, [100, 100, 0]],
    [{ code: 'effect-hidden', about: { terms: ['male'] }, text: expect.stringContaining('effect of male ') }],
  ],
  [['linear', [0, 0, 0], undefined, [100, 0, 0]], [{ text: expect.stringContaining('effects of age, male ') }]],
])('%j has the problems %j', (inputs, problems) => expect(findingsOf(...inputs).problems).toMatchObject(problems));
