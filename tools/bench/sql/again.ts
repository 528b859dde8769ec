/** The error of an answer that was bought in two steps, over that of one answer at their joint budget. */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LISTS } from '@scs/planner/internal/testing/catalogue.ts';
import { total } from '@scs/statistics/numbers';
import { LocalSnapshot } from '@scs/trial';
import { Shop } from '../../../test/sql/asking-again.ts';
import { coverageOf, type Compared } from '../../../test/sql/coverage.ts';
import { withDuckDb } from '../../demo/data.ts';
import { step } from '../../scripts/host/progress.ts';
import type { BenchReport } from '../report.ts';

const PEOPLE = 60_000;
/** In percent of a quarter's budget. */
const FIRST_BUDGET = 1;
const LATER_BUDGETS = [2, 4, 16];

const YEAR = "purchase_day BETWEEN '2017-01-01' AND '2017-12-31'";
const CHARTS = [
  'SELECT department, sum(spend) FROM purchase GROUP BY 1',
  `SELECT date_trunc('month', purchase_day), sum(spend) FROM purchase WHERE ${YEAR} GROUP BY 1`,
  'SELECT age_band, income_band, count(*) FROM purchase GROUP BY 1, 2',
  'SELECT age_band, department, avg(spend) FROM purchase GROUP BY 1, 2',
  `SELECT date_trunc('month', purchase_day), age_band, count(DISTINCT subject) FROM purchase WHERE ${YEAR} AND spend > 4000 GROUP BY 1, 2`,
];

const uniform = (name: string, of = 'person, visit'): string => `((hash(${of}, '${name}') % 1000003 + 0.5) / 1000003)`;
const normal = (name: string, of?: string): string =>
  `sqrt(-2 * ln(${uniform(`${name} radius`, of)})) * cos(2 * pi() * ${uniform(`${name} angle`, of)})`;
/** Earlier values of the list are more common. */
const listed = (name: keyof typeof LISTS, of?: string): string =>
  `['${LISTS[name].join("', '")}'][1 + floor(${LISTS[name].length} * ${uniform(name, of)} ** 2)::INT] AS "raw.${name}"`;

/** The number of a person's purchases is lognormal, and so is each amount. */
const PURCHASES = `SELECT person + 1 AS subject, DATE '2017-01-01' + floor(365 * ${uniform('day')})::INT AS "raw.purchase_day",
    (1000 * exp(${normal('spend')}))::BIGINT AS "raw.spend",
    ${listed('department')}, ${listed('age_band', 'person')}, ${listed('income_band', 'person')}
  FROM range(${PEOPLE}) people(person), range(100) visits(visit)
  WHERE visit < 2 * exp(0.8 * ${normal('visits', 'person')}) ORDER BY 1`;

interface Way {
  readonly budget: number;
  readonly added: Compared[];
  readonly atOnce: Compared[];
  /** For each run, whether the second answer holds the first. */
  readonly isCombined: boolean[];
  readonly paid: number[];
}

interface Chart {
  readonly first: readonly Compared[];
  readonly ways: readonly Way[];
}

const measure = async (shop: Shop, text: string, runs: number): Promise<Chart> => {
  const first: Compared[] = [];
  const ways = LATER_BUDGETS.map((budget): Way => ({ budget, added: [], atOnce: [], isCombined: [], paid: [] }));
  for (let run = 0; run < runs; run++) {
    const early = shop.analyst(`first ${run} ${text}`);
    const { numbers, paid } = await early.asks(text, { budget: FIRST_BUDGET });
    first.push(...numbers);
    for (const way of ways) {
      const { budget } = way;
      const later = shop.analyst(`later ${budget} ${run} ${text}`);
      later.submitter.tasks.push(...early.submitter.tasks);
      const more = await later.asks(text, { budget });
      way.added.push(...more.numbers);
      way.paid.push(paid + more.paid);
      way.isCombined.push(more.answer.statements[0]!.answers[0]!.combinedWith.length > 0);
      way.atOnce.push(...(await shop.analyst(`once ${budget} ${run} ${text}`).asks(text, { budget })).numbers);
    }
  }
  return { first, ways };
};

const mean = (numbers: readonly number[]): number => total(numbers) / numbers.length;
/** One empty cell's mean would outweigh all other errors. It counts for the coverage. */
const errorOf = (numbers: readonly Compared[]): number =>
  Math.sqrt(mean(numbers.filter(({ truth }) => truth !== 0).map(({ value, truth }) => (value - truth) ** 2)));
const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;

const rowOf = (charts: readonly Chart[], at: number): string[] => {
  const ways = charts.map((chart) => chart.ways[at]!);
  const overOnce = (numbersOf: (chart: Chart) => readonly Compared[]): number[] =>
    charts.map((chart, i) => errorOf(numbersOf(chart)) / errorOf(ways[i]!.atOnce));
  const geometricMean = (ratios: number[]): string => Math.exp(mean(ratios.map(Math.log))).toFixed(2);
  const ratios = overOnce((chart) => chart.ways[at]!.added);
  return [
    `${FIRST_BUDGET} %, then ${LATER_BUDGETS[at]} %`,
    percent(mean(ways.flatMap(({ paid }) => paid)) / 100),
    percent(mean(ways.flatMap(({ isCombined }) => isCombined.map(Number)))),
    geometricMean(overOnce(({ first }) => first)),
    geometricMean(ratios),
    Math.max(...ratios).toFixed(2),
    Math.min(...ways.map(({ added, atOnce }) => added.length / atOnce.length)).toFixed(2),
    percent(mean(ways.map(({ added }) => coverageOf(added)))),
    percent(Math.min(...ways.map(({ added }) => coverageOf(added)))),
  ];
};

export const sqlAgain = (runs: number, cases: number): Promise<BenchReport> =>
  withDuckDb(async (db) => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-again-'));
    const file = join(folder.path, 'records.parquet');
    await db.run(`COPY (${PURCHASES}) TO '${file}'`);
    using snapshot = await LocalSnapshot.open(file);
    const shop = new Shop(snapshot);
    const charts: Chart[] = [];
    for (const text of CHARTS.slice(0, cases)) charts.push(await step(text, () => measure(shop, text, runs)));
    const head = [
      '`--budget`',
      'paid in all',
      'combined',
      'error of the first answer',
      'error after asking again',
      'in the worst table',
      'cells shown, in the worst table',
      'coverage',
      'least coverage of a table',
    ];
    return {
      name: 'sql-again',
      work: [
        `${charts.length} tables of sums, counts and means, ${runs} times each, under the policy \`production\`. ${PEOPLE.toLocaleString('en-US')} made-up people in three Vaults have lognormal numbers of purchases. Each error is a root mean square of the shown cells that have people. Errors and cells are multiples of those of one answer at the later budget. The tables' ratios are averaged geometrically.`,
      ],
      tables: [{ head, rows: LATER_BUDGETS.map((_, at) => rowOf(charts, at)) }],
    };
  });
