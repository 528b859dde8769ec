/** The cards of a predictor and of trees, from made-up sums of their rounds. */
import { describe, expect, test } from 'vitest';
import { MOMENT_WEIGHTS, ONE, range, roundRho } from '@scs/protocol/plan';
import type { FitColumn, PredictorModel, PredictorSums } from '@scs/protocol/plan';
import { evenParameters, stateWith } from '@scs/protocol/testing/predictors.ts';
import { designOf, listed, numeric } from '../testing/studies.ts';
import { predictorFindings } from './findings.ts';
import { TREE_CUTS, treesCard } from '../legacy/trees-card.ts';

const flag = (name: string): FitColumn => ({ ...listed(name), type: 'boolean' });
const amount = (low: number): FitColumn => ({ ...numeric('y', low, low + 100_000), type: 'number', step: '1' });
const exact = (...values: number[]) => ({ values, noise: 1e-6 });
const codesOf = (notes: readonly { readonly code: string }[] = []): string[] => notes.map(({ code }) => code);

/** The model reads the columns a and b, and has learned from 100,000 people. */
const findingsOf = (
  label: FitColumn,
  sums: Partial<PredictorSums>,
  model: Partial<PredictorModel> = {},
  rounds = 8,
) => {
  const design = designOf('predictor', flag('a'), flag('b'), label);
  const parameters = evenParameters(design.training, {
    lowScore: -4,
    scoreSpan: 8,
    residualLimit: 4,
    bands: 2,
    ...model,
  });
  const known = {
    people: exact(1e5),
    unlabelled: exact(0),
    explained: exact(0, 0),
    explainedNoise: exact(0, 0),
    ...sums,
  };
  return predictorFindings({ ...design, state: stateWith(rounds, parameters, known), threshold: 60, countNoise: 1 });
};

/** Two bands hold the share `right` of one class each. That is also the AUC. */
const ofTwoClasses = (right: number): Partial<PredictorSums> => {
  const counts = new Map([
    [0, right],
    [1, 1 - right],
    [2, 7],
    [32, 1 - right],
    [33, right],
  ]);
  return { classes: exact(5e4, 5e4), quality: exact(...range(64).map((cell) => 5e4 * (counts.get(cell) ?? 0))) };
};
/** The score has the variance 1. `tail` has the sums from `above` on. */
const ofNumber = (residualVariance: number, tail: readonly number[] = [], noise = 1e-6): Partial<PredictorSums> => {
  const means = [0, 1 / 16, 0, residualVariance / 16, 0, ...tail];
  return {
    quality: { values: Object.values(MOMENT_WEIGHTS).map((weight, i) => 1e5 * weight * (means[i] ?? 0)), noise },
  };
};

test.each([
  [2, false, false],
  [3, true, false],
  [7, true, false],
  [8, true, true],
])('after %i rounds, a predictor has a model (%s) and a card (%s)', (rounds, hasModel, hasCard) => {
  const sums = {
    ...ofTwoClasses(0.8),
    people: { values: [1e5], noise: 100 },
    unlabelled: { values: [500], noise: 50 },
  };
  const findings = findingsOf(flag('y'), sums, {}, rounds);
  expect([findings.model !== undefined, findings.card !== undefined]).toEqual([hasModel, hasCard]);
  expect(findings).toMatchObject({
    people: { value: 100_000, low: 99_804, high: 100_196 },
    incomplete: { value: 500, low: 402, high: 598 },
    problems: [],
  });
});

test('two classes are calibrated by their bands, and an unfinished model is not', () => {
  // The bands' scores are -1 and 3, and their log-odds ∓1.386. So the slope is 0.693, and the offset -0.693.
  const model = { lowScore: -1, scoreSpan: 4, weights: [[0, 2, 0, 0, 0]] };
  const near = (number: number): unknown[] => [expect.closeTo(number, 1)];
  expect(findingsOf(flag('y'), ofTwoClasses(0.8), model)).toMatchObject({
    card: { metric: 'auc', quality: { value: expect.closeTo(0.8, 6) } },
    model: { intercept: near(-0.693), columns: [{ effects: [near(0.693), near(-0.693)] }, {}] },
  });
  expect(findingsOf(flag('y'), ofTwoClasses(0.8), model, 7).model).toMatchObject({
    intercept: [0],
    columns: [{ effects: [[1], [-1]] }, {}],
  });
});

test('three classes are judged by their accuracy, and keep their scores', () => {
  const sums = { classes: exact(5e4, 3e4, 2e4), quality: exact(5e4, 5e4, 5e4, 3e4, 2e4) };
  const weights = [2, 0, -4].map((constant) => [constant, 0, 0, 0, 0]);
  const findings = findingsOf({ ...listed('y', ['p', 'q', 'r']), type: 'text' }, sums, { weights });
  expect(findings).toMatchObject({ card: { metric: 'accuracy' }, model: { intercept: [1, 0, -2] } });
  expect([codesOf(findings.problems), findings.cautions]).toEqual([['no-better-than-guess'], undefined]);
});

describe('a column leaks', () => {
  const KINDS = {
    'a fair model of classes': [flag('y'), ofTwoClasses(0.8)],
    'a perfect model of classes': [flag('y'), ofTwoClasses(1)],
    'a fair model of a number': [amount(0), ofNumber(1)],
    'a perfect model of a number': [amount(0), ofNumber(0.01)],
    'a model that is perfect but for the tail': [amount(0), ofNumber(0.01, [0.01, 0.01, 0, 0.1])],
  } as const;

  // Column b has the weight 1, so a carries 60 % of the effects from 1.225 on, and 90 % from 3 on.
  test.each<[keyof typeof KINDS, number, number, number, boolean]>([
    ['a fair model of classes', 0.795, 0, 1, true],
    ['a fair model of classes', 0.785, 0, 9, false],
    ['a fair model of classes', 0.9, 0.1, 9, false],
    ['a perfect model of classes', 0.675, 0, 1, true],
    ['a perfect model of classes', 0.665, 0, 9, false],
    ['a perfect model of classes', 0.61, 0.1, 1, true],
    ['a perfect model of classes', 0.59, 0.1, 1.2, false],
    ['a perfect model of classes', 0.59, 0.1, 1.25, true],
    ['a fair model of a number', 1.07, 0, 1, true],
    ['a fair model of a number', 1.05, 0, 9, false],
    ['a perfect model of a number', 0.91, 0, 1, true],
    ['a perfect model of a number', 0.89, 0, 2.9, false],
    ['a perfect model of a number', 0.59, 0, 3.1, true],
    ['a perfect model of a number', 0.57, 0, 9, false],
    ['a model that is perfect but for the tail', 0.91, 0, 1, true],
  ])('in %s, if it explains %d ± %d and has the weight %d: %s', (kind, share, noise, weight, leaks) => {
    const [label, sums] = KINDS[kind];
    const explained = { explained: exact(share, 0), explainedNoise: exact(noise, 0) };
    const { card, problems } = findingsOf(label, { ...sums, ...explained }, { weights: [[0, weight, 1, 0, 0]] });
    expect(card?.leaking).toEqual(leaks ? ['a'] : []);
    expect(problems).toMatchObject(leaks ? [{ code: 'label-leaked', about: { columns: ['a'] } }] : []);
  });
});

// The noise 5.6 hides ten people. At the far end, 99 units away, they would add 98 % to the variance.
test.each([
  ['is as wide as its mean', 0, { centre: 1_001, unit: 1_000 }, 5.6, 0.5 / 1.9801],
  ['is so, under less noise', 0, { centre: 1_001, unit: 1_000 }, 3.2, undefined],
  ['is so, but can be negative', -5, { centre: 1_001, unit: 1_000 }, 5.6, undefined],
  ['is narrow', 0, { centre: 1_001, unit: 700, reach: 3 }, 5.6, undefined],
  ['reaches far below its mean', -5, { centre: 99_000, unit: 1_000, reach: 3.1 }, 5.6, 0.5 / 1.9801],
])('an R squared of one half is doubted if a label %s', (_, low, model, noise, least) => {
  const { card, cautions } = findingsOf(amount(low), ofNumber(1, [], noise), model);
  expect(card?.quality.low).toBeCloseTo(least ?? 0.49, least ? 3 : 1);
  expect(card?.quality.noiseOnly).toBe(least && true);
  expect(cautions ?? []).toMatchObject(least ? [{ code: 'long-tailed-label', about: { columns: ['y'] } }] : []);
});

describe('trees', () => {
  const design = designOf('trees', numeric('age', 0, 100), listed('kind', ['p', 'q', 'r']), listed('y'));
  const subjects = { all: 2_000, no: 1_000, yes: 1_000 };
  /** `gains` has each feature's best gain, as a part of the label's variation of 499.75. `kind` has two features. */
  const cardOf = (right: number, gains: readonly number[] = [0, 0, 0], countNoise = 0) => {
    const bands = { edges: [0], no: [right, 1_000 - right], yes: [1_000 - right, right] };
    const memory = gains.flatMap((gain) =>
      range(TREE_CUTS).map((cut) => BigInt(Math.round((ONE * 499.75 * gain) / (1 + cut)))),
    );
    const quality = { metric: 'auc', value: 0, noise: 0, baseline: 500, after: 5, bands } as const;
    const state = { ...stateWith(6, [], {}), subjects, memory, quality };
    return treesCard({ ...design, state, threshold: 60, countNoise });
  };

  test('have no card before their last round', () =>
    expect(treesCard({ ...design, state: stateWith(5, [], {}), threshold: 60, countNoise: 0 })).toBeUndefined());

  // Four rounds of 14 numbers gain an AUC of 0.0944 by chance. At 0.8, that leaves 0.0944^2 / 0.3 * (1 - 0.6^4).
  test.each([
    [800, [0.7741, 0.7494, 0.8568]],
    [550, [0.5, 0.4692, 0.6303]],
    [450, [0.45, 0.4192, 0.5303]],
    [1_000, [1, 1, 1]],
  ])('lose their optimism if %i of 1,000 are right', (right, expected) => {
    const { quality, ...rest } = cardOf(right)!;
    expect([quality.value, quality.low, quality.high]).toEqual(expected.map((one) => expect.closeTo(one, 3)));
    expect(rest).toMatchObject({ metric: 'auc', columns: [], leaking: [] });
  });

  test.each([
    [1_000, [0.56, 0.27, 0.27], ['age']],
    [1_000, [0.54, 0.28, 0.28], ['kind']],
    [800, [1, 1, 1], []],
  ])('with %i right and the gains %j have the leaks %j', (right, gains, leaking) =>
    expect(cardOf(right, gains)?.leaking).toEqual(leaking),
  );

  test('expect half the gain of a copy if the damping equals the variation', () => {
    // The three features share 80 % of the first round, and the damping is 16 deviations.
    const countNoise = (499.75 / 16) * Math.sqrt(((0.8 / 3) * Number(roundRho(design.training, 0, 1_000n))) / 1_000);
    expect(cardOf(1_000, [0.28, 0.27, 0], countNoise)?.leaking).toEqual(['age']);
  });
});
