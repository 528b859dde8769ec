import { expect, test } from 'vitest';
import { range, type FitSpec } from '@scs/protocol/plan';
import { costProblem } from '@scs/protocol/sql';
import { loadPostgres } from '../postgres/postgres.ts';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { planFit } from './plan-fit.ts';

const TABLES = `table: bank.loan
rows: one-per-subject
joins: [bank.payment]
columns:
  amount: { type: decimal, places: 2, range: [500, 40000] }
  term: [36, 60]
  purpose: [car, home, travel]
  region: [${range(40)
    .map((i) => `r${i}`)
    .join(', ')}]
  default: ['Yes', 'No']
  job: text
  income: integer
  months: { type: integer, range: [0, 60] }
  opened: date
  closed: date
  defaulted: boolean
---
table: bank.payment
columns: { late: boolean }`;
const catalogue = withTableFile(TABLES, 'bank.yaml', 'CatalogueInvalid');
const postgres = await loadPostgres();

const LOGISTIC: FitSpec = { kind: 'logistic', label: 'defaulted' };
const SURVIVAL: FitSpec = { kind: 'survival', time: 't', event: 'defaulted' };
const planned = (rest: string, fit: FitSpec) =>
  planFit({ text: `SELECT subject, defaulted${rest}`, name: 'The statement' }, fit, catalogue, postgres);

test.each<[string, FitSpec, object[]]>([
  [', amount, purpose FROM loan', LOGISTIC, [{ low: '500', high: '40000' }, { values: ['car', 'home', 'travel'] }]],
  [', term FROM loan', LOGISTIC, [{ values: ['36', '60'] }]],
  [', term / 12 AS years FROM loan', LOGISTIC, [{ low: '3', high: '5' }]],
  [', ln(amount) AS size FROM loan', LOGISTIC, [{ low: expect.stringMatching(/^6\.21/) }]],
  [", job FROM loan WHERE job IN ('cook', 'nurse')", LOGISTIC, [{ values: ['cook', 'nurse'] }]],
  [', income FROM loan WHERE income BETWEEN 0 AND 9000', LOGISTIC, [{ low: '0', high: '9000' }]],
  [
    ', least(count(*) FILTER (WHERE late), 12) AS late FROM loan LEFT JOIN payment USING (subject) GROUP BY 1, 2',
    LOGISTIC,
    [{ low: '0', high: '12' }],
  ],
  [
    ', subject IN (SELECT subject FROM payment WHERE late) AS late FROM loan',
    LOGISTIC,
    [{ values: ['false', 'true'] }],
  ],
  [', months AS t FROM loan', SURVIVAL, [{ high: '60', step: '1' }]],
  [', months / 12.0 AS t FROM loan', SURVIVAL, [{ step: '0.1', whole: false }]],
  [
    ', closed - opened AS t, term FROM loan',
    { ...SURVIVAL, by: 'TERM', until: 365 },
    [{ high: '365', step: '10' }, { name: 'term' }],
  ],
])('the columns of %s', (rest, fit, columns) =>
  expect(planned(rest, fit).columns).toMatchObject([...columns, { name: 'defaulted' }]),
);

test('32 features are not too expensive', () => {
  const features = range(32).map((i) => `, amount + ${i} AS x${i}`);
  expect(costProblem(planned(`${features.join('')} FROM loan`, LOGISTIC).plan)).toBeUndefined();
});

test.each<[string, FitSpec, string]>([
  [', late FROM loan JOIN payment USING (subject)', LOGISTIC, 'several rows'],
  [', amount FROM loan WHERE defaulted', LOGISTIC, 'defaulted has one value'],
  [", purpose FROM loan WHERE purpose = 'car'", LOGISTIC, 'purpose has one value'],
  [', amount, amount AS again FROM loan', LOGISTIC, 'the same as the column amount'],
  [', amount + 1 FROM loan', LOGISTIC, 'a name of its own'],
  [', income FROM loan', LOGISTIC, 'income has no range'],
  [', job FROM loan', LOGISTIC, 'WHERE job IN'],
  [', opened FROM loan', LOGISTIC, "opened - DATE '2020-01-01'"],
  [', region FROM loan', LOGISTIC, 'more than 33 values'],
  [
    `${range(33)
      .map((i) => `, months + ${i} AS x${i}`)
      .join('')} FROM loan`,
    LOGISTIC,
    'at most 32 features',
  ],
  [' FROM loan', LOGISTIC, 'at least one feature'],
  [', purpose FROM loan', { ...LOGISTIC, label: 'purpose' }, `"purpose" = 'travel' AS "purpose"`],
  [', "default" FROM loan', { ...LOGISTIC, label: 'default' }, `"default" = 'Yes' AS "default"`],
  [', amount FROM loan', { ...LOGISTIC, label: 'amount' }, '"amount" > ... AS'],
  [', amount FROM loan', { ...LOGISTIC, label: 'defaultet' }, 'Did you mean defaulted?'],
  [', -months AS t FROM loan', SURVIVAL, 'never above zero'],
  [', closed - opened AS t FROM loan', SURVIVAL, '--until'],
  [', months AS t FROM loan WHERE NOT defaulted', SURVIVAL, 'never true'],
  [', months AS t, amount FROM loan', SURVIVAL, 'Select only subject, t, defaulted, and at most one'],
  [', months AS t, term, amount FROM loan', { ...SURVIVAL, by: 'term' }, 'Select only subject, t, defaulted, term.'],
  [', months AS t, amount FROM loan', { ...SURVIVAL, by: 'amount' }, 'such as amount > ...'],
  [', months AS t, region FROM loan', { ...SURVIVAL, by: 'region' }, 'more than 6 values'],
])('%s is refused', (rest, fit, message) => expect(() => planned(rest, fit)).toThrow(message));

const withFormula = (formula: string, options: Partial<FitSpec> = {}) =>
  planned(', amount, term, purpose, job, months, -months AS ago FROM loan', {
    kind: 'logistic',
    method: 'weighted',
    formula,
    ...options,
  });

test('a formula chooses the columns, their references and their interactions', () => {
  const { fit, training } = withFormula("defaulted ~ Amount * C(purpose, ref='home') + term", { risks: 'term' });
  expect(fit.columns).toMatchObject([
    { name: 'amount' },
    { values: ['home', 'car', 'travel'], interacts: ['amount'] },
    { name: 'term' },
    { name: 'defaulted' },
  ]);
  expect(training.weighted).toEqual({
    hasTime: false,
    products: [
      [0, 1],
      [0, 2],
    ],
    risksOf: 3,
  });
});

test('a signed fit with the term vault is planned again as it is', () => {
  const formula = "defaulted ~ C(vault, ref='b/b')";
  const { fit } = withFormula(formula, { columns: [{ name: 'vault', vaults: true, values: ['a/a', 'b/b', 'c/c'] }] });
  expect(fit.columns![0]!.values).toEqual(['b/b', 'a/a', 'c/c']);
  expect(withFormula(formula, fit).fit).toEqual(fit);
});

test.each<[string, Partial<FitSpec>, string]>([
  ['defaulted ~ amont', {}, 'Did you mean amount?'],
  ['defaulted ~ defaulted', {}, 'two parts'],
  ['defaulted ~ vault', {}, 'two or more Vaults'],
  ["defaulted ~ C(purpose, ref='boat')", {}, 'It has car, home, travel'],
  ['defaulted ~ amount', { risks: 'amount' }, 'two values of a feature'],
  ['defaulted ~ amount', { label: 'term' }, 'another label'],
  ['defaulted ~ amount', { kind: 'cox' }, 'Surv(TIME, EVENT)'],
  ['ago ~ amount', { kind: 'poisson' }, 'can be negative'],
])('%s with %j is refused', (formula, options, message) =>
  expect(() => withFormula(formula, options)).toThrow(message),
);
