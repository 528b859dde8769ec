/** Each number is rounded by hand: to two digits of its margin, and outward in an interval. */
import { expect, test } from 'vitest';
import { noteOf } from '@scs/protocol/core';
import { estimate, LOGISTIC, SURVIVAL, withBars } from '../../testing/made-up-answers.ts';
import type { FitAnswer } from '../answer.ts';
import { effectText, estimateText, pText } from './figures.ts';
import { fitLines, fitTables } from './text.ts';

const linesOf = (answer: FitAnswer): string[] => withBars(fitLines(answer, new Date(0)));

test('a regression shows its coefficients, joint tests and adjusted risks', () => {
  expect(linesOf(LOGISTIC)).toEqual([
    expect.stringMatching(/died.* 2,000 ±12 people.* 70 ±9/),
    'AUC 0.610 (0.580 to 0.660).',
    '',
    'coef|std err|P>|z||95 %|odds ratio',
    '(intercept)|-2.00|0.26|<0.001|-2.50 to -1.50',
    'sex[M]|0.40|0.15|0.007|0.11 to 0.69|1.49 (1.11 to 2.00)',
    '',
    'joint test|chi-square|df|p',
    'sex|7.3|1|0.009',
    '',
    'adjusted risk|estimate (95 %)|p',
    'without sex[M]|0.120 (0.100 to 0.140)',
    'with sex[M]|0.170 (0.150 to 0.190)',
    'difference|0.050 (0.020 to 0.080)|0.011',
    'ratio|1.42 (1.10 to 1.80)',
  ]);
});

test('a trial puts the numbers without noise last', () => {
  const { statistics } = LOGISTIC;
  const withoutNoise = {
    ...statistics,
    auc: estimate(0.62, 0.62, 0.64),
    coefficients: statistics.coefficients.map((one) => ({ ...one, ...estimate(0.45, 0.2, 0.7) })),
    risks: { ...statistics.risks!, difference: estimate(0.06, 0.04, 0.08) },
  };
  expect(linesOf({ ...LOGISTIC, withoutNoise })).toEqual(
    expect.arrayContaining([
      'AUC 0.610 (0.580 to 0.660), and 0.62 without noise.',
      'sex[M]|0.40|0.15|0.007|0.11 to 0.69|1.49 (1.11 to 2.00)|0.45 (0.20 to 0.70)',
      'difference|0.050 (0.020 to 0.080)|0.011|0.060 (0.040 to 0.080)',
    ]),
  );
});

test('curves show their medians, hazard ratios and log-rank test', () => {
  expect(linesOf(SURVIVAL).slice(-4)).toEqual([
    'sex|people|events|median|survival at 30|hazard ratio',
    'F|1,100 ±21|310 ±14|not reached (at least 30)|0.700 (0.670 to 0.730)|1',
    'M|900 ±22|520 ±15|25 (20 to 28)|0.400 (0.360 to 0.440)|2.50 (2.20 to 2.90) until 29',
    'Log-rank test: chi-square 9.12, df 1, p 0.003',
  ]);
});

test('the shares of repeated runs are rounded down', () => {
  const trial = {
    dummyData: false,
    runs: 40,
    budget: '10%',
    budgetPeriod: 'year' as const,
    usage: 'analytics' as const,
    vaults: 3,
    privacyLoss: { epsilon: '1.5', delta: 1e-6 },
  };
  const runs = [
    { of: 'age', withoutNoise: 0.4567, bounded: 0.975, typicalError: 0.01234, coverage: 0.949, significant: 0.29 },
    { of: 'rare', withoutNoise: 2, bounded: 0 },
  ];
  expect(linesOf({ ...LOGISTIC, trial, runs })).toEqual(
    expect.arrayContaining([
      '40 runs|without noise|bounded|typical error|coverage|significant',
      'age|0.457|97 %|0.0123|94 %|29 %',
      'rare|2|0 %',
      expect.stringMatching(/10% .* epsilon 1\.5 at delta 10\^-6 .* 3 Vaults/),
    ]),
  );
});

test.each([
  [estimate(5, 0.123, 200), false, '5 (0 to 200)'],
  [estimate(5, 0.123, 200), true, '5.00 (0.12 to 200.00)'],
  [estimate(5, 2, Infinity), true, '5.0 (at least 2.0)'],
  [estimate(500, -Infinity, Infinity), false, '500.0 (unbounded)'],
])('%o, as a ratio %s, reads %s', (figure, isRatio, text) => expect(estimateText(figure, isRatio)).toBe(text));

test.each([
  [0.00099, '<0.001'],
  [0.001, '0.001'],
  [0.0501, '0.051'],
  [NaN, ''],
])('a p-value of %d reads %s', (p, text) => expect(pText(p)).toBe(text));

test.each([
  [-20, 70, /-20 to 70, may be biased/],
  [-20, Infinity, /at least -20[.0]*, may be biased/],
  [-Infinity, 70, /at most 70[.0]*, may be biased/],
])('a marked effect from %d to %d says so', (low, high, text) =>
  expect(effectText({ value: 30, low, high, noiseOnly: true })).toMatch(text),
);

/** Each heading has a > if its column is aligned to the right. */
const layoutOf = (answer: FitAnswer) =>
  fitTables(answer).map(
    ({ title, columns }) =>
      `${title}: ${columns.map(({ cells, alignRight }) => cells[0] + (alignRight ? '>' : '')).join()}`,
  );

test('single numbers are aligned to the right, and names and intervals to the left', () => {
  const curves = 'sex,people>,events>,median,survival at 30,hazard ratio';
  expect([LOGISTIC, SURVIVAL].flatMap((answer) => layoutOf({ ...answer, withoutNoise: answer.statistics }))).toEqual([
    'Coefficients: ,coef>,std err>,P>|z|>,95 %,odds ratio,without noise',
    'Joint tests: joint test,chi-square>,df>,p>',
    'Adjusted risks: adjusted risk,estimate (95 %),p>,without noise',
    `Estimates, with 95 % intervals: ${curves}`,
    `Without noise: ${curves}`,
  ]);
});

test.each([
  ['oddsRatio', 'odds ratio'],
  ['hazardRatio', 'hazard ratio'],
  ['rateRatio', 'rate ratio'],
])('a wide %s keeps the digits of its lower end, also where only the truth has it', (ratio, heading) => {
  const statistics = { ...SURVIVAL.statistics, curves: [], events: estimate(9, 9, 9) };
  const coefficients = [{ ...LOGISTIC.statistics.coefficients[0]!, [ratio]: estimate(5, 0.123, 200) }];
  const answer = { ...LOGISTIC, statistics, withoutNoise: { ...statistics, coefficients } };
  expect(fitTables(answer)[0]!.columns.at(-1)).toEqual({
    cells: [heading, '5.00 (0.12 to 200.00)'],
    alignRight: false,
  });
  expect(linesOf(answer).slice(0, -2)).toEqual([
    expect.stringContaining('people, 9 with the event.'),
    '',
    'Without noise:',
  ]);
});

test.each([
  [undefined, 20],
  [50, 30],
])('with --until %s, curves that share the times up to 30 are compared at %i', (until, shown) => {
  const curves = SURVIVAL.statistics.curves.map((curve, i) => ({
    ...curve,
    points: [0, 10, 20, 30, 40, 50].slice(0, 4 + 2 * i).map((time) => ({ ...curve.points[0]!, time })),
  }));
  const answer = { ...SURVIVAL, fit: { ...SURVIVAL.fit, until }, statistics: { ...SURVIVAL.statistics, curves } };
  expect(linesOf(answer).join('\n')).toMatch(new RegExp(`^Survival until died[^]*days[^]*survival at ${shown}\\|`));
});

test.each([
  [0, true, true, /unbounded/],
  [0, false, true, /at least 0/],
  [0, false, false, /unbounded/],
  [-Infinity, false, true, /\(unbounded/],
])('an interval that is open above %d (a ratio: %s, marked: %s) reads %s', (low, isRatio, isMarked, text) => {
  expect(estimateText({ ...estimate(5, low, 1e12), ...(isMarked && { noiseOnly: true }) }, isRatio)).toMatch(text);
});

test('a suppressed fit still warns of mixed units, and has no other note', () => {
  const statistics = { ...LOGISTIC.statistics, people: null };
  const notes = [noteOf('units-differ', 'The rows mix units.'), noteOf('auc-in-sample', 'The AUC is in-sample.')];
  const lines = linesOf({ ...LOGISTIC, statistics, notes });
  expect(lines.filter((line) => line.startsWith('- '))).toEqual(['- The rows mix units.']);
});
