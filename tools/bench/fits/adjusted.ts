/**
 * Compares private regressions on public data sets with the plain fits of statsmodels and
 * lifelines. Each model estimates the effect of its first column (the exposure) on its last,
 * adjusted for the other features. No column is capped.
 */
import { range } from '@scs/protocol/plan';
import { confounded } from '@scs/statistics/internal/fit/testing/confounded.ts';
import { fitRows } from '@scs/statistics/internal/fit/testing/studies.ts';
import { step } from '../../scripts/host/progress.ts';
import { publicDataSet } from '../public-data.ts';
import type { BenchReport, BenchTable } from '../report.ts';
import { forecastWidth, HALF_YEAR_RHO, resampledFits } from './adjusted-scores.ts';
import { loadStudies, type AdjustedStudy, type LoadedStudy } from './adjusted-study.ts';

interface Model extends Pick<AdjustedStudy, 'kind' | 'select'> {
  readonly set: `${string}/${string}`;
  readonly about: string;
}

/**
 * The fitting method's constants were tuned on these models, on the data sets RHC and GUSTO-I, and
 * on made-up people.
 */
const TUNED: readonly Model[] = [
  {
    set: 'AER/NMES1988',
    about: 'visits',
    kind: 'poisson',
    select: 'insurance, health, chronic, gender, school, age, visits',
  },
  {
    set: 'AER/CPS1988',
    about: 'wage',
    kind: 'linear',
    select: 'ethnicity, education, experience, smsa, region, parttime, wage',
  },
  { set: 'ISLR/Default', about: 'default', kind: 'logistic', select: 'student, balance, income, "default"' },
  { set: 'Ecdat/MedExp', about: 'skewed cost', kind: 'linear', select: 'physlim, lc, ndisease, age, sex, med' },
  { set: 'Ecdat/MedExp', about: 'skewed cost', kind: 'poisson', select: 'physlim, lc, ndisease, age, sex, med' },
  {
    set: 'survival/flchain',
    about: 'wrongly linear in kappa',
    kind: 'cox',
    select: 'sex, age, kappa, futime AS t, death = 1 AS died',
  },
];
const TREATED = 'hormon = 1 AS treated, age, size, grade = 3 AS grade_3';
/** No constant was tuned on these models. */
const HELD_OUT: readonly Model[] = [
  {
    set: 'AER/HealthInsurance',
    about: 'insured',
    kind: 'logistic',
    select: 'selfemp, health, age, gender, married, family, region, ethnicity, insurance',
  },
  {
    set: 'survival/nafld1',
    about: 'outcome of 2 %',
    kind: 'logistic',
    select: 'male = 1 AS man, age, bmi, status = 1 AND futime < 730 AS died',
  },
  {
    set: 'survival/nafld1',
    about: 'deaths by time',
    kind: 'poisson',
    select: 'male = 1 AS man, age, bmi, futime AS t, status = 1 AS died',
  },
  {
    set: 'survival/rotterdam',
    about: 'skewed confounder',
    kind: 'cox',
    select: `${TREATED}, nodes, dtime AS t, death = 1 AS died`,
  },
  {
    set: 'survival/rotterdam',
    about: 'its logarithm',
    kind: 'cox',
    select: `${TREATED}, ln(1 + nodes) AS log_nodes, dtime AS t, death = 1 AS died`,
  },
  {
    set: 'COUNT/rwm1984',
    about: 'visits',
    kind: 'poisson',
    select: 'outwork = 1 AS jobless, age, female = 1 AS woman, hhninc, educ, docvis',
  },
  { set: 'Ecdat/BudgetFood', about: 'skewed spending', kind: 'linear', select: 'sex, age, size, town, totexp' },
  {
    set: 'ggplot2/diamonds',
    about: 'retail prices',
    kind: 'linear',
    select: "cut = 'Ideal' AS ideal, ln(carat) AS size, depth, ln(price) AS log_price",
  },
  {
    set: 'carData/Arrests',
    about: 'released',
    kind: 'logistic',
    select: 'colour, age, sex, employed, citizen, checks, released',
  },
  {
    set: 'survival/nwtco',
    about: 'relapse',
    kind: 'cox',
    select: "histol = 2 AS unfavourable, 'stage ' || stage::int AS stage, age, edrel AS t, rel = 1 AS relapsed",
  },
  { set: 'carData/SLID', about: 'wage', kind: 'linear', select: 'sex, education, age, language, wages' },
];

const mean = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0) / values.length;
/** Rounds down. The 1e-9 keeps a rounding error from turning 29 % into 28 %. */
const percent = (share: number): string => `${Math.floor(100 * share + 1e-9)} %`;
const meanAndWorst = (shares: readonly number[]): string => `${percent(mean(shares))}; ${percent(Math.min(...shares))}`;

/** Larger data sets get half of the runs. */
const MANY_PEOPLE = 20_000;
const runsForManyPeople = (runs: number): number => Math.max(1, Math.floor(runs / 2));

const studyRow = async ({ set, about, kind }: Model, study: LoadedStudy, runs: number): Promise<string[]> => {
  const { fits, terms } = await resampledFits(study, study.rows.length > MANY_PEOPLE ? runsForManyPeople(runs) : runs);
  const exposure = terms[0]!;
  const mostShifted = terms.toSorted((a, b) => Math.abs(b.shift) - Math.abs(a.shift))[0]!;
  return [
    `${set.split('/')[1]}, ${kind}: ${about}`,
    study.rows.length.toLocaleString('en-US'),
    exposure.width.toFixed(2),
    ((await forecastWidth(study)) / exposure.width).toFixed(2),
    meanAndWorst(terms.map(({ coverage }) => coverage)),
    meanAndWorst(terms.map(({ weightedCoverage }) => weightedCoverage)),
    percent(mean(fits.map(({ trusted, cautions = [] }) => Number(!trusted || cautions.length > 0)))),
    `${exposure.shift.toFixed(1)}; ${mostShifted.shift.toFixed(1)} (${mostShifted.term})`,
  ];
};

/** Measures coverage and false findings on made-up people, for whom the model is correct. */
const correctModelRow = async (kind: Parameters<typeof confounded>[0], runs: number): Promise<string[]> => {
  const { design, sample, slopes } = confounded(kind);
  const fits = [];
  for (const run of range(runs)) fits.push(await fitRows(design, sample(5000, 1000 + run), HALF_YEAR_RHO, 1000 + run));
  // Counting from the end skips any intercept.
  const terms = fits.flatMap(({ coefficients }) =>
    slopes.map((truth, i) => ({ truth, found: coefficients.at(i - slopes.length) })),
  );
  const held = terms.filter(
    ({ truth, found }) => found && found.low <= truth && truth <= found.high && found.high < Infinity,
  );
  const withoutEffect = terms.filter(({ truth }) => truth === 0);
  const falseFindings = withoutEffect.filter(({ found }) => found && found.p < 0.05);
  return [kind, percent(held.length / terms.length), `${falseFindings.length} of ${withoutEffect.length}`];
};

const publicDataTable = async (title: string, models: readonly Model[], runs: number): Promise<BenchTable> => {
  const studies: AdjustedStudy[] = [];
  for (const { set, kind, select } of models) studies.push({ file: await publicDataSet(set), kind, select });
  const loaded = await step('statsmodels and lifelines fit the data sets', () => loadStudies(studies));
  const rows: string[][] = [];
  for (const [i, model] of models.entries())
    rows.push(await step(`${model.set}, ${model.kind}`, () => studyRow(model, loaded[i]!, runs)));
  return { head: [title, 'people', 'width', 'forecast', 'covers plain', 'covers weighted', 'warned', 'shift'], rows };
};

const correctModelTable = async (runs: number): Promise<BenchTable> => {
  const rows: string[][] = [];
  for (const kind of ['linear', 'logistic', 'poisson', 'cox'] as const)
    rows.push(await step(`a correct ${kind} model`, () => correctModelRow(kind, runs)));
  return { head: ['correct model', 'coverage', 'effects found where there is none'], rows };
};

/** `cases` is the most models of each table. */
export const adjusted = async (runs: number, cases: number): Promise<BenchReport> => {
  const tables = [
    await publicDataTable('held out', HELD_OUT.slice(0, cases), runs),
    await publicDataTable('tuned on', TUNED.slice(0, cases), runs),
    await correctModelTable(runs),
  ];
  return {
    name: 'adjusted',
    work: [
      `Each model is fitted ${runs} times to resampled people, or ${runsForManyPeople(runs)} times above 20,000 people. The real rounds run at rho ${HALF_YEAR_RHO} in each of three Vaults, with normal noise of the samplers' variance. Ranges reach from 0 to a round number.`,
    ],
    tables,
  };
};
