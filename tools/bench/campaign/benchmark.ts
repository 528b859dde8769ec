/** How close an ad campaign's attribution and lift come to what privacy allows, and what the campaign costs. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileRecords, productionPolicy, studyPolicy } from '@scs/trial';
import { COMPANIES, writeCampaign } from '../../../examples/campaign/generate.ts';
import { step } from '../../scripts/host/progress.ts';
import type { BenchReport, BenchTable } from '../report.ts';
import { ExactSums } from '../sql/exact-sums.ts';
import { Redrawer, type Repeats } from '../sql/redraws.ts';
import { BUDGET, ERROR_HEADINGS, errorRows } from './errors.ts';
import { truthIn, withCopies, type Truth } from './floors.ts';
import { YEAR_HEADINGS, yearRows } from './year.ts';

/** The manual chooses a table by its headings, so the first one names the table. */
const tableOf = ([first, ...others]: readonly string[], what: string, rows: BenchTable['rows']): BenchTable => ({
  head: [`${first}, ${what}`, ...others],
  rows,
});

const tablesAt = async (sums: ExactSums, truth: Truth, copies: number, repeats: Repeats): Promise<BenchTable[]> => {
  const size = `${(truth.test.people + truth.holdout.people).toLocaleString('en-US')} matched`;
  return [
    tableOf(ERROR_HEADINGS, size, await errorRows(new Redrawer(sums, productionPolicy(), copies), truth, repeats)),
    tableOf(YEAR_HEADINGS, size, await yearRows(new Redrawer(sums, studyPolicy(), copies), truth, repeats)),
  ];
};

/** Measures a campaign of `people` matched people, and each multiple of it in `scales`. */
export const campaign = async (
  people: number,
  scales: readonly number[],
  repeats: Required<Repeats>,
): Promise<BenchReport> => {
  if (!scales.every(Number.isInteger)) throw new Error('--scale takes whole numbers here, such as 1,10');
  using folder = mkdtempDisposableSync(join(tmpdir(), 'campaign-'));
  writeCampaign(folder.path, people);
  const truth = await truthIn(folder.path);
  const data = COMPANIES.map((company) => join(folder.path, company));
  using records = await step('Reading the files', () => fileRecords({ data, identifier: 'email' }));
  const sums = new ExactSums(records);
  const tables: BenchTable[] = [];
  for (const copies of scales) tables.push(...(await tablesAt(sums, withCopies(truth, copies), copies, repeats)));

  const [test, holdout] = [truth.test, truth.holdout].map(({ rate }) => (100 * rate).toFixed(1));
  return {
    name: 'campaign',
    work: [
      `The made-up companies and statements of \`examples/campaign\`, through the real planner, executor and joiner. Of ${people.toLocaleString('en-US')} matched people, ${test} % of the test group buy, and ${holdout} % of the holdout. A larger campaign has each person several times, so its exact sums are multiples.`,
      `A number that is asked alone gets ${BUDGET} % of a quarter under \`production\`. Its floor is a plain Gaussian mechanism with a join's guarantee, which gets its best bound for free. The lift's half width includes sampling, and the error of last touch is the root mean square.`,
      `The questions run under \`study\`, with the budgets of the guide to joins. The last column has what each would take without a budget of its own. The true decisions are that the interval of the lift in buyers lies above zero, and which creative has the most revenue.`,
      `The numbers that are asked alone and the decisions have ${repeats.runs} runs, which share the people and ${repeats.searches} searches for bounds. The other questions have one run.`,
    ],
    tables,
  };
};
