/** Adjusted models of public data sets, without any cap, beside statsmodels and lifelines. */
import { range } from '@scs/protocol/plan';
import { confounded } from '@scs/statistics/internal/fit/testing/confounded.ts';
import { fitRows } from '@scs/statistics/internal/fit/testing/studies.ts';
import { step } from '../../scripts/host/progress.ts';
import { publicDataSet } from '../public-data.ts';
import type { BenchReport } from '../report.ts';
import {
  forecastWidth,
  HALF_YEAR,
  loadStudies,
  resampledFits,
  type AdjustedStudy,
  type LoadedStudy,
} from './adjusted-study.ts';

type Listed = readonly [set: `${string}/${string}`, about: string, kind: AdjustedStudy['kind'], select: string];

/** The method's constants were chosen on these, on RHC and GUSTO-I, and on made-up people. */
const TUNED: readonly Listed[] = [
  ['AER/NMES1988', 'visits', 'poisson', 'insurance, health, chronic, gender, school, age, visits'],
  ['AER/CPS1988', 'wage', 'linear', 'ethnicity, education, experience, smsa, region, parttime, wage'],
  ['ISLR/Default', 'default', 'logistic', 'student, balance, income, "default"'],
  ['Ecdat/MedExp', 'skewed cost', 'linear', 'physlim, lc, ndisease, age, sex, med'],
  ['Ecdat/MedExp', 'skewed cost', 'poisson', 'physlim, lc, ndisease, age, sex, med'],
  ['survival/flchain', 'wrongly linear in kappa', 'cox', 'sex, age, kappa, futime AS t, death = 1 AS died'],
];
const TREATED = 'hormon = 1 AS treated, age, size, grade = 3 AS grade_3';
const HELD_OUT: readonly Listed[] = [
  [
    'AER/HealthInsurance',
    'insured',
    'logistic',
    'selfemp, health, age, gender, married, family, region, ethnicity, insurance',
  ],
  ['survival/nafld1', 'outcome of 2 %', 'logistic', 'male = 1 AS man, age, bmi, status = 1 AND futime < 730 AS died'],
  ['survival/nafld1', 'deaths by time', 'poisson', 'male = 1 AS man, age, bmi, futime AS t, status = 1 AS died'],
  ['survival/rotterdam', 'skewed confounder', 'cox', `${TREATED}, nodes, dtime AS t, death = 1 AS died`],
  [
    'survival/rotterdam',
    'its logarithm',
    'cox',
    `${TREATED}, ln(1 + nodes) AS log_nodes, dtime AS t, death = 1 AS died`,
  ],
  ['COUNT/rwm1984', 'visits', 'poisson', 'outwork = 1 AS jobless, age, female = 1 AS woman, hhninc, educ, docvis'],
  ['Ecdat/BudgetFood', 'skewed spending', 'linear', 'sex, age, size, town, totexp'],
  [
    'ggplot2/diamonds',
    'retail prices',
    'linear',
    "cut = 'Ideal' AS ideal, ln(carat) AS size, depth, ln(price) AS log_price",
  ],
  ['carData/Arrests', 'released', 'logistic', 'colour, age, sex, employed, citizen, checks, released'],
  [
    'survival/nwtco',
    'relapse',
    'cox',
    "histol = 2 AS unfavourable, 'stage ' || stage::int AS stage, age, edrel AS t, rel = 1 AS relapsed",
  ],
  ['carData/SLID', 'wage', 'linear', 'sex, education, age, language, wages'],
];

const mean = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0) / values.length;
const percent = (share: number): string => `${Math.floor(100 * share + 1e-9)} %`;
const meanAndWorst = (shares: readonly number[]): string => `${percent(mean(shares))}; ${percent(Math.min(...shares))}`;

/** Larger data sets get half of the runs. */
const MANY_PEOPLE = 20_000;

const studyRow = async ([set, about, kind]: Listed, study: LoadedStudy, runs: number): Promise<string[]> => {
  const { fits, terms } = await resampledFits(study, study.rows.length > MANY_PEOPLE ? runs / 2 : runs);
  const exposure = terms[0]!;
  const shifted = terms.toSorted((a, b) => Math.abs(b.shift) - Math.abs(a.shift))[0]!;
  return [
    `${set.split('/')[1]}, ${kind}: ${about}`,
    study.rows.length.toLocaleString('en-US'),
    exposure.width.toFixed(2),
    ((await forecastWidth(study)) / exposure.width).toFixed(2),
    meanAndWorst(terms.map(({ coverage }) => coverage)),
    meanAndWorst(terms.map(({ weightedCoverage }) => weightedCoverage)),
    percent(mean(fits.map(({ trusted, cautions = [] }) => Number(!trusted || cautions.length > 0)))),
    `${exposure.shift.toFixed(1)}; ${shifted.shift.toFixed(1)} (${shifted.term})`,
  ];
};

/** Measures coverage and false findings on made-up people, for whom the model is correct. */
const correctRow = async (kind: Parameters<typeof confounded>[0], runs: number): Promise<string[]> => {
  const { design, sample, slopes } = confounded(kind);
  const fits = [];
  for (const run of range(runs)) fits.push(await fitRows(design, sample(5000, 1000 + run), HALF_YEAR, 1000 + run));
  const terms = fits.flatMap(({ coefficients }) =>
    slopes.map((truth, i) => ({ truth, found: coefficients.at(i - slopes.length) })),
  );
  const held = terms.filter(
    ({ truth, found }) => found && found.low <= truth && truth <= found.high && found.high < Infinity,
  );
  const ofNone = terms.filter(({ truth }) => truth === 0);
  return [
    kind,
    percent(held.length / terms.length),
    `${ofNone.filter(({ found }) => found && found.p < 0.05).length} of ${ofNone.length}`,
  ];
};

/** `cases` is the most models of each table. */
export const adjusted = async (runs: number, cases: number): Promise<BenchReport> => {
  const tables = [];
  for (const [title, models] of Object.entries({ 'held out': HELD_OUT, 'tuned on': TUNED })) {
    const studies = models.slice(0, cases);
    const files: AdjustedStudy[] = [];
    for (const [set, , kind, select] of studies) files.push({ file: await publicDataSet(set), kind, select });
    const loaded = await step('statsmodels and lifelines fit the data sets', () => loadStudies(files));
    const rows = [];
    for (const [i, study] of studies.entries())
      rows.push(await step(`${study[0]}, ${study[2]}`, () => studyRow(study, loaded[i]!, runs)));
    tables.push({
      head: [title, 'people', 'width', 'forecast', 'covers plain', 'covers weighted', 'warned', 'shift'],
      rows,
    });
  }
  const correct = [];
  for (const kind of ['linear', 'logistic', 'poisson', 'cox'] as const)
    correct.push(await step(`a correct ${kind} model`, () => correctRow(kind, runs)));
  return {
    name: 'adjusted',
    work: [
      `Each model is fitted ${runs} times to resampled people, or ${runs / 2} times above 20,000 people. The real rounds run at rho ${HALF_YEAR} in each of three Vaults, with normal noise of the samplers' variance. Ranges reach from 0 to a round number.`,
    ],
    tables: [...tables, { head: ['correct model', 'coverage', 'effects found where there is none'], rows: correct }],
  };
};
