/** Answers for the tests of printers. Their numbers differ, so one in a wrong place shows. */
import type { BaselineTable, Comparison } from '@scs/statistics/cohort';
import type { FitAnswer } from '../fit/answer.ts';
import type { PrintableTask } from '../sql/output/printable-answer.ts';
import type { Flow } from '../study/result.ts';

export const estimate = (value: number, low: number, high: number) => ({ value, low, high });
const count = (value: number, margin: number) => estimate(value, value - margin, value + margin);

/** Puts a bar between the cells of each line, so that a test need not count spaces. */
export const withBars = (lines: readonly string[]): string[] =>
  lines.map((line) => line.trim().replaceAll(/ {2,}/g, '|'));

export const TASK: PrintableTask = {
  task: 'deaths',
  purpose: 'answer',
  stored: false,
  domains: [],
  createdAt: new Date(0),
  epsilon: 500_000n,
  vaults: 2,
  coverage: {
    complete: false,
    answered: 2,
    total: 3,
    missing: [],
    unsupplied: [{ vault: 'a/b', columns: ['t.x', 't.y'] }],
  },
};

const FIT = { sql: '', notes: [], warnings: [], tasks: [] };
const COUNTS = {
  trusted: true,
  problems: [],
  people: count(2000, 12),
  incomplete: count(70, 9),
  coefficients: [],
  curves: [],
};
const SEX = { name: 'sex', values: ['F', 'M'] };
const DIED = { name: 'died', values: ['false', 'true'] };

export const LOGISTIC: FitAnswer = {
  ...FIT,
  fit: { kind: 'logistic', method: 'weighted', label: 'died', formula: 'died ~ sex', columns: [SEX, DIED] },
  statistics: {
    ...COUNTS,
    coefficients: [
      { term: '(intercept)', ...estimate(-2, -2.5, -1.5), standardError: 0.251, p: 0.0001 },
      {
        term: 'sex[M]',
        ...estimate(0.4, 0.11, 0.69),
        standardError: 0.148,
        p: 0.0061,
        oddsRatio: estimate(1.492, 1.116, 1.994),
      },
    ],
    jointTests: [{ of: 'sex', chiSquare: 7.31, degreesOfFreedom: 1, p: 0.0085 }],
    risks: {
      of: 'sex[M]',
      unexposed: estimate(0.12, 0.1, 0.14),
      exposed: estimate(0.17, 0.15, 0.19),
      difference: estimate(0.05, 0.02, 0.08),
      ratio: estimate(1.42, 1.1, 1.8),
      p: 0.0105,
    },
    auc: estimate(0.61, 0.58, 0.66),
  },
};

export const SURVIVAL: FitAnswer = {
  ...FIT,
  fit: {
    kind: 'survival',
    time: 'days',
    event: 'died',
    by: 'sex',
    columns: [{ name: 'days', low: '0', high: '30', step: '30' }, SEX, DIED],
  },
  statistics: {
    ...COUNTS,
    curves: [
      {
        group: 'F',
        people: count(1100, 21),
        events: count(310, 14),
        median: estimate(Infinity, 30, Infinity),
        hazardRatio: { ...estimate(1, 1, 1), until: 30 },
        censoredEarly: count(41, 7),
        points: [{ time: 30, ...estimate(0.7, 0.67, 0.73), atRisk: count(1060, 17) }],
      },
      {
        group: 'M',
        people: count(900, 22),
        events: count(520, 15),
        median: estimate(25, 20, 28),
        hazardRatio: { ...estimate(2.5, 2.2, 2.9), until: 29 },
        hazardRatioByPeriod: { split: 15, early: estimate(2.1, 1.7, 2.6), late: estimate(3.1, 2.4, 3.9) },
        censoredEarly: count(32, 8),
        points: [{ time: 30, ...estimate(0.4, 0.36, 0.44), atRisk: count(870, 18) }],
      },
    ],
    logRank: { chiSquare: 9.123, degreesOfFreedom: 1, p: 0.0025 },
  },
};

const PROSE = { warnings: [], methods: [] };
const WOMEN = { value: 'F', label: 'F', people: count(1100, 21) };
const MEN = { value: 'M', label: 'M', people: count(900, 22) };

const CONTRAST = { difference: estimate(15, 11.09, 19.01), ratio: estimate(2, 1.709, 2.341), pValue: 0.0021 };

export const RATES: Comparison = {
  ...PROSE,
  kind: 'comparison',
  measure: 'rate',
  by: 'sex',
  outcome: 'died',
  time: 'days',
  unit: 'per 1,000 days',
  groups: [
    { ...WOMEN, events: count(300, 14), time: count(20_000, 400), estimate: estimate(15, 13, 17.5) },
    { ...MEN, events: count(450, 15), time: count(15_000, 410), estimate: estimate(30, 27, 33.5) },
  ],
  ...CONTRAST,
  contrasts: [{ ...CONTRAST, group: 'M', reference: 'F' }],
};

const VARIABLE = { unit: undefined, hasMissing: false };

/** Too few women have any of the values. */
export const BASELINE: BaselineTable = {
  ...PROSE,
  kind: 'baseline',
  by: 'sex',
  groups: [WOMEN, MEN],
  variables: [
    {
      ...VARIABLE,
      name: 'age',
      kind: 'median',
      groups: [null, { median: estimate(64, 60, 65), lowerQuartile: count(51, 2), upperQuartile: count(75, 3) }],
      differences: [null, estimate(-0.12, -0.171, -0.08)],
    },
    {
      ...VARIABLE,
      name: 'height',
      kind: 'mean',
      groups: [null, { mean: count(178, 0.5), deviation: count(7, 0.25) }],
      differences: [null, estimate(1.5, 1, Infinity)],
    },
    {
      ...VARIABLE,
      name: 'smoker',
      kind: 'shares',
      levels: [{ value: 'true', groups: [null, { people: count(200, 16), share: estimate(0.25, 0.23, 0.2701) }] }],
      hasMissing: true,
      missing: [null, { people: count(100, 11), share: estimate(0.111, 0.099, 0.123) }],
      differences: [null, null],
    },
  ],
};

export const FLOW: Flow = {
  ...PROSE,
  kind: 'flow',
  assessed: count(2500, 30),
  stages: [
    { label: 'Adults', condition: 'age >= 18', excluded: count(490, 19), remaining: count(2010, 25) },
    { label: 'Known sex', condition: 'sex IS NOT NULL', excluded: null, remaining: count(2000, 20) },
  ],
  included: count(2000, 20),
  threshold: 60,
};
