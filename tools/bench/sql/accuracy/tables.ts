/** The tables whose error is held against the peers', and how that error is measured. */
import { total } from '@scs/statistics/internal/numbers/total.ts';
import { productionPolicy } from '@scs/trial';
import { RHOS } from '../../budgets.ts';
import { FIRST_MONDAY, flights, groceries, musicOrders } from '../public-purchases.ts';

export interface Question {
  readonly label: string;
  readonly keys: string;
  readonly value: string;
  readonly where: string;
  /** Set if SCS shrinks such a table. */
  readonly shape?: 'series' | 'twoWay';
}

export interface DataSet {
  readonly name: string;
  /** Gives the SQL of its rows. */
  readonly rows: () => Promise<string>;
  /** The columns with a list of values. */
  readonly listed: readonly string[];
  /** The cost of one table in each Vault. */
  readonly rho: number;
  /** The fewest people of a cell in each Vault. */
  readonly minimum: number;
  readonly questions: readonly Question[];
}

const MONTH = "date_trunc('month', purchase_day)";
const YEAR = `purchase_day BETWEEN '${FIRST_MONDAY}' AND '2017-12-31'`;
const SPEND = 'sum(spend)';
const PEOPLE = 'count(DISTINCT subject)';

const series = (period: 'week' | 'month', name: string, value: string, where = YEAR): Question => ({
  label: `${name} by ${period}`,
  keys: `date_trunc('${period}', purchase_day)`,
  value,
  where,
  shape: 'series',
});

const inCategory = (category: string): string => `category = '${category}' AND ${YEAR}`;
const PEOPLE_BY_CATEGORY = { keys: 'category', value: PEOPLE, where: 'category IS NOT NULL' };
const BASKETS_BY_MONTH_AND_AGE = {
  keys: `${MONTH}, age_band`,
  value: 'count(DISTINCT basket)',
  where: YEAR,
  shape: 'twoWay',
} as const;

const [HOUSEHOLDS_RHO, PLANES_RHO, MUSIC_RHO] = RHOS['sql-accuracy'];

/** Only the first set the rules of shrinking. The peers suppress nothing, so two of them have the least minimum. */
export const DATA_SETS: readonly DataSet[] = [
  {
    name: 'households',
    rows: groceries,
    listed: ['category', 'age_band'],
    rho: HOUSEHOLDS_RHO,
    minimum: 1,
    questions: [
      series('week', 'spend', SPEND),
      series('month', 'coffee spend', SPEND, inCategory('COFFEE')),
      series('week', 'coffee spend', SPEND, inCategory('COFFEE')),
      { label: 'buyers by category', ...PEOPLE_BY_CATEGORY },
      { label: 'baskets by month and age', ...BASKETS_BY_MONTH_AND_AGE },
    ],
  },
  {
    name: 'planes',
    rows: flights,
    listed: ['category', 'age_band'],
    rho: PLANES_RHO,
    minimum: 1,
    questions: [
      series('week', 'miles', SPEND),
      series('month', 'miles to Miami', SPEND, inCategory('MIA')),
      series('week', 'miles to Miami', SPEND, inCategory('MIA')),
      { label: 'planes by destination', ...PEOPLE_BY_CATEGORY },
      { label: 'flights by month and carrier', ...BASKETS_BY_MONTH_AND_AGE },
    ],
  },
  {
    name: 'CDNOW',
    // Its last 52 weeks become the benchmarks' year.
    rows: async () =>
      `SELECT * REPLACE (purchase_day + (DATE '${FIRST_MONDAY}' - DATE '1997-06-30')::INTEGER AS purchase_day) FROM (${await musicOrders()})`,
    listed: [],
    rho: MUSIC_RHO,
    minimum: productionPolicy().privacy.minimumResultCardinality,
    questions: [series('week', 'sales', SPEND), series('month', 'sales', SPEND), series('week', 'customers', PEOPLE)],
  },
];

export const statementOf = ({ keys, value, where }: Question, groups = keys): string =>
  `SELECT ${groups}, ${value} FROM retail.purchase WHERE ${where} GROUP BY ${groups}`;

/** The value of each cell by its keys. A missing cell counts as zero. */
export type Cells = ReadonlyMap<string, number>;

/** Joins a cell's keys, without any time of day. PostgreSQL and DuckDB print the start of a period differently after its day. */
export const keyOf = (keys: readonly unknown[]): string =>
  keys.map((key) => String(key).replace(/ 00:00:00.*/, '')).join('|');

export const cellsOf = (rows: readonly (readonly unknown[])[]): Cells =>
  new Map(rows.map((row) => [keyOf(row.slice(0, -1)), Number(row.at(-1))]));

/** The root mean square error of a cell over all answers, in percent of the mean true cell. */
export const errorOf = (answers: readonly Cells[], truth: Cells): number => {
  const squaredErrors = answers.flatMap((answer) => {
    const keys = new Set([...truth.keys(), ...answer.keys()]);
    return [...keys].map((key) => ((answer.get(key) ?? 0) - (truth.get(key) ?? 0)) ** 2);
  });
  const rootMeanSquare = Math.sqrt(total(squaredErrors) / (answers.length * truth.size));
  const meanTrueCell = total([...truth.values()]) / truth.size;
  return (100 * rootMeanSquare) / meanTrueCell;
};
