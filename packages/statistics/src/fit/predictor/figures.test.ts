import { expect, test } from 'vitest';
import { decodePredictor, MOMENT_WEIGHTS } from '@scs/protocol/plan';
import { evenParameters } from '@scs/protocol/testing/predictors.ts';
import { designOf, listed, numeric } from '../testing/studies.ts';
import { accuracyOf, aucOfBands, calibrationOfBands } from './classes.ts';
import { predictorFile } from './model-file.ts';
import { judgeNumber } from './numbers.ts';
import { cardProblems, exactly, isNearlyPerfect } from './verdict.ts';

const near = (numbers: Record<string, number>): object =>
  Object.fromEntries(Object.entries(numbers).map(([name, value]) => [name, expect.closeTo(value, 3)]));

test('the AUC counts a tie half, and its interval holds noise, sampling and the ties', () => {
  // Each class adds (100 + 1600) * 0.1^2 + (100 + 400) * 0.4^2 = 97 millionths, and 32 % are ties.
  const { quality } = aucOfBands({ no: [800, 200], yes: [200, 800], noise: 10 });
  expect(quality).toEqual(near({ value: 0.8, low: 0.7727, high: 0.8593 }));
});

test('the accuracy stands beside the share of the most common class', () => {
  // The variances are 52 + 480 and 150 + 250 millionths.
  expect(accuracyOf({ values: [400, 600, 200, 500, 300], noise: 10 })).toMatchObject({
    quality: near({ value: 0.6, low: 0.5548 }),
    baseline: near({ value: 0.5, high: 0.5392 }),
  });
});

test('calibration turns the scores 0 and 1 into the log-odds of their bands', () => {
  const bands = { no: [80_000, 50_000], yes: [20_000, 50_000], noise: 1 };
  const { offset, slope } = calibrationOfBands(bands, [0, 1], { values: [130_000, 70_000], noise: 1 });
  expect([offset, slope]).toEqual([expect.closeTo(-Math.log(4), 1), expect.closeTo(Math.log(4), 1)]);
});

test('R squared is that of the calibrated score', () => {
  // The score is ±1, and the label is 0.5 + 2 * score ± 1. Both limits are 4.
  const means = [0, 1 / 16, 0.5 / 4, 2.25 / 16, 1 / 16];
  const values = Object.values(MOMENT_WEIGHTS).map((weight, i) => 1e4 * weight * (means[i] ?? 0));
  const limits = { lowScore: -4, scoreSpan: 8, residualLimit: 4, reach: 1 };
  expect(judgeNumber({ values, noise: 1e-6 }, limits, 1e4)).toMatchObject({
    ...near({ offset: 0.5, slope: 2 }),
    quality: near({ value: 0.8, low: 0.7891, high: 0.8109 }),
  });
});

test("the file has cuts in each column's unit, and scores in the label's", () => {
  const design = designOf(
    'predictor',
    { ...numeric('day', -7, 0), type: 'date', step: '7' },
    { ...numeric('dose', 0.1, 0.3), type: 'number', step: '0.1' },
    { ...numeric('y', 50, 150), type: 'number', step: '0.01' },
  );
  const columns = [
    { keys: [1, 2], shares: [0, 0.5, 0.5] },
    { keys: [1, 3, 4], shares: [0.1, 0.6, 0.3, 0] },
  ];
  const model = { ...decodePredictor(design.training, []), columns, centre: 2001, unit: 1000 };
  expect(predictorFile(design, model, { offset: 0.5, slope: 1 })).toMatchObject({
    file: { intercept: [75], columns: [{ cuts: [Date.UTC(2025, 0, 1) / 86_400_000] }, { cuts: [0.3] }] },
    columns: [{ shares: [0.5, 0.5, 0] }, { shares: [0.6, 0.3, 0.1] }],
  });
});

test.each([
  [0.51, [], []],
  [0.49, [], ['no-better-than-guess']],
  [0.51, ['refund'], ['label-leaked']],
])('an AUC from %d on, with the leaks %j, has the problems %j', (low, leaking, codes) => {
  const quality = { value: 0.7, low, high: 1 };
  const problems = cardProblems({ metric: 'auc', quality, baseline: exactly(0.5), columns: [], leaking }, 'y');
  expect(problems.map(({ code }) => code)).toEqual(codes);
});

test('a share stays within 0 and 1, whatever the noise does to its counts', () => {
  expect(aucOfBands({ no: [110, -10], yes: [-10, 110], noise: 10 }).quality).toMatchObject({ value: 1, high: 1 });
  expect(accuracyOf({ values: [110, -10, 50, 50], noise: 10 })).toMatchObject({
    metric: 'accuracy',
    quality: near({ value: 0, low: 0, high: 0.196 }),
  });
  expect(aucOfBands({ no: [0, 0], yes: [0, 0], noise: 0 })).toEqual({
    metric: 'auc',
    quality: exactly(0),
    baseline: exactly(0.5),
  });
});

test.each([
  ['the earlier counts, if the bands are all noise', [500, 500], 1e6, [750, 250], 1, 1 / 3],
  ['the mean of both, if their noise is equal', [500, 500], 10, [2_000, 0], Math.sqrt(200), 1 / 3],
  ['half the noise, if a class seems empty', [495, 0], 10, [990, 0], 20, 1 / 99],
  ['half a person, if there is no noise either', [495, 0], 0.01, [990, 0], 0.01, 1 / 1_980],
])('calibration takes the odds from %s', (_, [no = 0, yes = 0], noise, values, earlierNoise, odds) =>
  expect(
    calibrationOfBands({ no: [no, no], yes: [yes, yes], noise }, [0, 0], { values, noise: earlierNoise }),
  ).toMatchObject(near({ offset: Math.log(odds), slope: 1 })),
);

test('calibration weighs noisy bands against a slope of 1', () => {
  // The bands alone suggest 2.2. At the log-slopes 0.48, 0.5 and 0.52, the misfits are 2.431, 2.421 and 2.426.
  const bands = { no: [90, 10], yes: [10, 90], noise: 10 };
  expect(calibrationOfBands(bands, [-1, 1], { values: [100, 100], noise: 1 })).toMatchObject(
    near({ offset: 0, slope: Math.exp(0.5) }),
  );
});

// Scores and residuals are scaled by 4, so a variance of 1 is a mean square of 1/16.
test.each<[string, number[], number, Record<'offset' | 'slope' | 'value', number>]>([
  ['a mean score of 1', [1 / 4, 2 / 16, 1 / 8, 2.25 / 16, 1.5 / 16], 0, { offset: -0.5, slope: 2, value: 0.8 }],
  ['a slope of 6', [0, 1 / 16, 0, 28 / 16, 5 / 16], 0, { offset: 0, slope: 4, value: 32 / 39 }],
  ['a slope of -1', [0, 1 / 16, 0, 5 / 16, -2 / 16], 0, { offset: 0, slope: 0.05, value: -0.1025 / 2 }],
  [
    'a tail',
    [0, 1 / 16, 1 / 8, 2.25 / 16, 1 / 16, 0.1, 0.02, 0.05, 0.1],
    0,
    { offset: 0.7, slope: 2, value: 4 / 6.36 },
  ],
  // The slope's noise is 0.3, which halves its change. The mean's noise is 0.2045.
  ['noise', [0, 1 / 16, 1 / 8, 2.25 / 16, 1 / 16], 281.25, { offset: 0.1749, slope: 1.5, value: 0.7289 }],
  // A tenth of the people above suggests the excesses 0.05 and 0.2.
  // With the measured zeros, they become 0.0414 and 0.1385.
  ['a tail in noise', [0, 1 / 16, 0, 1 / 16, 0, 0.1, 0.014], 55, { offset: 0.1547, slope: 1, value: 0.2388 }],
  ['a lower tail in noise', [0, 1 / 16, 0, 1 / 16, 0, 0.014, 0.1], 55, { offset: -0.1547, slope: 1, value: 0.2388 }],
])('R squared with %s', (_, means, noise, { value, ...calibration }) => {
  const values = Object.values(MOMENT_WEIGHTS).map((weight, i) => 1e4 * weight * (means[i] ?? 0));
  const limits = { lowScore: -4, scoreSpan: 8, residualLimit: 4, reach: 1 };
  expect(judgeNumber({ values, noise: noise + 1e-6 }, limits, 1e4)).toMatchObject({
    ...near(calibration),
    metric: 'r2',
    quality: near({ value }),
    baseline: exactly(0),
  });
});

test.each([
  // The variance for one person is 2 * (4 * 0.5 + (0.5 * 3)^2) * 0.5^2.
  [100, 1e-9, { low: 0.2129, high: 0.7871 }],
  [4, 1e-9, { low: -1.0877, high: 1 }],
  // The noise gives R squared the deviation 0.0065. A hidden tail can only lower it.
  [1e8, 6e4, { low: expect.closeTo(0.479, 2), high: expect.closeTo(0.511, 2) }],
])('an R squared of one half, from %i people with the noise %d, has its interval', (people, noise, { low, high }) => {
  const values = Object.values(MOMENT_WEIGHTS).map((weight, i) => people * weight * ([0, 1 / 16, 0, 1 / 16][i] ?? 0));
  const { quality } = judgeNumber(
    { values, noise },
    { lowScore: -4, scoreSpan: 8, residualLimit: 4, reach: 3 },
    people,
  );
  expect(quality).toMatchObject(noise > 1 ? { low, high } : near({ low, high }));
});

test.each([
  [0.91, 0.96, true],
  [0.89, 1, false],
  [0.94, 0.94, false],
])('an AUC of %d, up to %d, is nearly perfect: %s', (value, high, expected) =>
  expect(isNearlyPerfect({ metric: 'auc', quality: { value, low: 0, high }, baseline: exactly(0.5) })).toBe(expected),
);

test.each([
  [0.551, []],
  [0.549, [{ code: 'no-better-than-guess', about: { columns: ['y'] } }]],
])("an accuracy of %d ± 0.03 is compared with the guess's 0.5 ± 0.04", (value, problems) => {
  const quality = { value, low: value - 0.03, high: 1 };
  const baseline = { value: 0.5, low: 0, high: 0.54 };
  expect(cardProblems({ metric: 'accuracy', quality, baseline, columns: [], leaking: [] }, 'y')).toMatchObject(
    problems,
  );
});

test.each([
  [{ ...listed('y'), type: 'boolean' }, [[1, 2.0007, 0]], [1.25], [[1.501], [-1.501]], 1.501],
  [{ ...numeric('y', 50, 150), type: 'number', step: '0.01' }, [[1, 2.0007, 0]], [82.5], [[15.01], [-15.01]], 15.01],
  [
    { ...listed('y', ['p', 'q', 'r']), type: 'text' },
    [
      [2, 4, 0],
      [0, 0, 0],
      [0, -4, 0],
    ],
    [2, 0.5, 0.5],
    [
      [3, 0, -3],
      [-3, 0, 3],
    ],
    Math.sqrt(6),
  ],
] as const)(
  "the file has calibrated effects, to a thousandth of the label's unit (%#)",
  (label, weights, intercept, effects, importance) => {
    const design = designOf('predictor', { ...listed('kind', ['a', 'b']), type: 'text' }, { ...label });
    const model = decodePredictor(
      design.training,
      evenParameters(design.training, { weights, centre: 2001, unit: 1000 }),
    );
    const missing = intercept.map(() => 0);
    expect(predictorFile(design, model, { offset: 0.5, slope: 1.5 })).toEqual({
      file: {
        kind: 'predictor',
        label: 'y',
        classes: label.values,
        intercept,
        columns: [{ column: 'kind', type: 'text', values: ['a', 'b'], effects, missing }],
      },
      columns: [{ column: 'kind', importance: expect.closeTo(importance, 6), shares: [0.5, 0.5, 0] }],
    });
  },
);
