/** The analyst's own inputs beside a statement: the day of asking, a code list and fitted models. */
import type { TermModel } from '@scs/planner/internal/formats/model-file.ts';
import type { LookupRows } from '@scs/planner/internal/refusal.ts';

export const TODAY = '2020-03-01';

export const CODE_LIST: LookupRows = {
  columns: [
    { name: 'k', type: 'text' },
    { name: 'weight', type: 'number' },
    { name: 'since', type: 'date' },
    { name: 'flag', type: 'boolean' },
  ],
  rows: [
    ['west', '2', '2020-01-31', 'true'],
    ['E11', '-0.5', null, 'false'],
    ['app', null, '2020-02-29', null],
    ["o'c", '10', '2019-12-31', 'true'],
    ['高血圧', '0', '2020-03-01', 'false'],
  ],
};

const terms: TermModel['terms'] = [
  { column: 'age', range: [1, 60] },
  { column: 'sex', value: 'M' },
];
export const MODELS = {
  line: { kind: 'linear', label: 'y', terms, intercept: -0.5, coefficients: [0.25, -2] },
  odds: { kind: 'logistic', label: 'y', terms, intercept: -0.5, coefficients: [0.125, 1] },
  trees: {
    kind: 'trees',
    label: 'y',
    terms,
    intercept: 0,
    trees: [{ term: 0, above: 18, no: -1, yes: { term: 1, above: 0.5, no: 0.5, yes: 2 } }],
  },
} satisfies Record<string, TermModel>;

/** Each model's prediction for the columns of the table `p`, written by hand. */
export const predictionOf = (model: string, p: string): string => {
  const age = `least(greatest(${p}.age, 1), 60)`;
  const male = `(${p}.sex = 'M')::int`;
  const tree = `CASE WHEN ${age} <= 18 THEN -1 WHEN ${male} = 0 THEN 0.5 ELSE 2 END`;
  const logit = model === 'odds' ? `-0.5 + 0.125 * ${age} + ${male}` : tree;
  const prediction = model === 'line' ? `-0.5 + 0.25 * ${age} - 2 * ${male}` : `1 / (1 + exp(-(${logit})::numeric))`;
  return `CASE WHEN ${p}.age IS NOT NULL AND ${p}.sex IS NOT NULL THEN ${prediction} END`;
};
