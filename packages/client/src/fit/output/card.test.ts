import { expect, test } from 'vitest';
import type { Predictor } from '@scs/planner/formats';
import { estimate, LOGISTIC, withBars } from '../../testing/made-up-answers.ts';
import type { FitAnswer } from '../answer.ts';
import { columnPictures, pictureLegend, qualityLines } from './card.ts';
import { fitCsv } from './csv.ts';
import { fitLines } from './text.ts';

/** With three classes, only the second has effects. */
const answerWith = (...classes: string[]): FitAnswer => {
  const effect = (number: number): number[] => (classes.length > 2 ? [0, number, 0] : [number]);
  const model: Predictor = {
    kind: 'predictor',
    label: 'left',
    classes,
    intercept: effect(1),
    columns: [
      { column: 'plan', type: 'text', values: ['a', 'b'], effects: [0.1, -0.2].map(effect), missing: effect(-0.001) },
      { column: 'since', type: 'date', cuts: [0, 31], effects: [0.4, -0.3, 0].map(effect), missing: effect(0.9) },
    ],
  };
  const columns = [
    { column: 'plan', importance: 0.15, shares: [0.5, 0.5, 0] },
    { column: 'since', importance: 0.33, shares: [0.3, 0.3, 0.3, 0.1] },
  ];
  const quality = estimate(0.81, 0.78, 0.84);
  const card = { metric: 'auc', quality, baseline: estimate(0.5, 0.5, 0.5), columns, leaking: [] } as const;
  const { people, incomplete } = LOGISTIC.statistics;
  return {
    ...LOGISTIC,
    fit: { kind: 'predictor', label: 'left' },
    statistics: { trusted: true, problems: [], people, incomplete, coefficients: [], curves: [], model, card },
    heldOut: { people: 1234, quality: estimate(0.79, 0.75, 0.83) },
  };
};
const linesOf = (answer: FitAnswer): string[] => withBars(fitLines(answer, new Date(0)));

test('a card has the quality beside a guess, and each column on one scale', () => {
  expect(linesOf(answerWith('no', 'yes')).slice(1, 9)).toEqual([
    'AUC 0.810 (0.780 to 0.840). A constant guess has 0.5.',
    expect.stringContaining('1,234 held-out people: 0.790 (0.750 to 0.830)'),
    '',
    'importance|effect|lowest|highest|if missing',
    'since|0.33|█▁▄|-0.30 (1970-01-01 to < 1970-02-01)|+0.40 (< 1970-01-01)|+0.90',
    'plan|0.15|▂▅|-0.20 (b)|+0.10 (a)|+0.00',
    '',
    expect.stringContaining('log-odds of left = yes'),
  ]);
});

test('of several classes, it draws the one that a column moves most', () =>
  expect(linesOf(answerWith('x', 'y', 'z'))).toContain('plan|0.15|y|▂▅|-0.20 (b)|+0.10 (a)|+0.00'));

test('CSV has a row for each bin', () =>
  expect(fitCsv(answerWith('no', 'yes'))).toMatch(
    /^column,bin,class,effect,trusted.*\nplan,a,yes,0.1,true.*\nplan,b,yes,-0.2,.*\nplan,,yes,-0.001,/,
  ));

const aCurve = (effects: number[]): Predictor => ({
  kind: 'predictor',
  label: 'spend',
  intercept: [0],
  columns: [
    {
      column: 'age',
      type: 'number',
      cuts: effects.slice(1).map((_, i) => i + 1),
      effects: effects.map((one) => [one]),
      missing: [0],
    },
  ],
});
const CARD = {
  metric: 'accuracy',
  quality: estimate(0.81, 0.78, 0.84),
  baseline: estimate(0.4, 0.37, 0.43),
  columns: [{ column: 'age', importance: 12.345, shares: [] }],
  leaking: [],
} as const;

test.each([
  [[-10, 0, 25], '12.3', '▁▃█', '-10.0 (< 1)', '+25.0 (≥ 2)'],
  [[350, 0], '12', '█▁', '+0 (≥ 1)', '+350 (< 1)'],
  [[2], '12.35', '▁', '+2.00 (any)', '+2.00 (any)'],
  [Array.from({ length: 31 }, (_, i) => i), '12.3', '▁▁▂▂▃▃▄▄▅▅▆▆▇▇██', '+0.0 (< 1)', '+30.0 (≥ 30)'],
])(
  'the effects on a number have three digits, and at most sixteen blocks (%#)',
  (effects, importance, picture, lowest, highest) =>
    expect(columnPictures(aCurve(effects), CARD)).toMatchObject([
      { importance, picture, lowest, highest, class: undefined },
    ]),
);

test('the legend says to which score an effect adds', () => {
  const legendOf = (classes?: string[]) => pictureLegend({ ...aCurve([0]), ...(classes && { classes }) })[0];
  expect([legendOf(), legendOf(['x', 'y', 'z'])]).toEqual([
    expect.stringContaining('adds to spend.'),
    expect.stringContaining("adds to a class's score"),
  ]);
});

test('a guess with noise has its interval, and a trial adds the quality without noise', () => {
  const statistics = { ...LOGISTIC.statistics, card: CARD };
  const withoutNoise = { ...statistics, card: { ...CARD, quality: estimate(0.91, 0.88, 0.94) } };
  expect(qualityLines({ ...LOGISTIC, statistics, withoutNoise })).toEqual([
    'Accuracy 0.810 (0.780 to 0.840). A constant guess has 0.400 (0.370 to 0.430).',
    'Without noise: 0.910 (0.880 to 0.940).',
  ]);
});
