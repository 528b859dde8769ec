/** A year of questions over The Complete Journey: ten charts a week, and drill-downs. */
import type { DuckDBConnection } from '@duckdb/node-api';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import type { Catalogue } from '@scs/protocol/catalogue';
import { quoteLiteral } from '@scs/protocol/core';
import { formatDay, parseDay } from '@scs/protocol/sql';
import { prepareData } from '../../../demo/data.ts';
import { seededRandom } from '../../../../test/sql/purchases.ts';

/** Questions that read the same records. */
export interface Batch {
  /** It is asked when this week of the year is over. The first is 0. */
  readonly week: number;
  readonly isChart: boolean;
  /** The condition that selects the records. */
  readonly where: string;
  readonly questions: readonly string[];
}

export const WEEKS_A_QUARTER = 13;
const WEEKS = 52;
const DRILL_DOWNS = 200;
const CATEGORIES = 100;
const FIRST_MONDAY = parseDay('2017-01-02')!;
/** Retail's calendar has months of four, four and five weeks. */
const MONTH_STARTS = [0, 4, 8, 13, 17, 21, 26, 30, 34, 39, 43, 47, 52];

const SALES = 'sum(spend)';
const BASKETS = 'count(DISTINCT basket)';
const CHARTS: readonly (readonly [value: string, key?: string])[] = [
  [SALES],
  ...['department', 'brand', 'age_band', 'income_band', 'household_size', 'category'].map(
    (key) => [SALES, key] as const,
  ),
  [BASKETS],
  [BASKETS, 'age_band'],
  ['count(DISTINCT subject)', 'age_band'],
];
const DRILL_KEYS = ["date_trunc('week', purchase_day)", 'age_band', 'income_band', 'brand'];

const questionOf = (where: string, value: string, key?: string): string =>
  key === undefined
    ? `SELECT ${value} FROM retail.purchase WHERE ${where}`
    : `SELECT ${key}, ${value} FROM retail.purchase WHERE ${where} GROUP BY 1`;

const inWeeks = (first: number, end: number): string =>
  `purchase_day BETWEEN '${formatDay(FIRST_MONDAY + 7 * first)}' AND '${formatDay(FIRST_MONDAY + 7 * end - 1)}'`;

/** A drill-down reads the last month or three, of a category that is drawn by its sales. */
const drillDowns = (categories: readonly { name: string; sales: number }[]): Batch[] => {
  const { int } = seededRandom(1);
  const totalSales = categories.reduce((sum, { sales }) => sum + sales, 0);
  return Array.from({ length: DRILL_DOWNS }, (_, i) => {
    const month = Math.floor((i * 12) / DRILL_DOWNS);
    const first = MONTH_STARTS[Math.max(0, month - 2 * int(0, 1))]!;
    const end = MONTH_STARTS[month + 1]!;
    let remainingDraw = int(1, totalSales);
    const { name } = categories.find(({ sales }) => (remainingDraw -= sales) <= 0)!;
    const where = `category = ${quoteLiteral(name)} AND ${inWeeks(first, end)}`;
    const key = DRILL_KEYS[int(0, DRILL_KEYS.length - 1)];
    return { week: end - 1, isChart: false, where, questions: [questionOf(where, SALES, key)] };
  });
};

/** Creates the table `purchase`, and returns its catalogue and the year's questions in order. */
export const yearOfQuestions = async (db: DuckDBConnection): Promise<{ catalogue: Catalogue; batches: Batch[] }> => {
  const { raw } = await prepareData();
  await db.run(`CREATE TABLE purchase AS
    SELECT household_id AS subject, transaction_timestamp::DATE AS purchase_day, basket_id::BIGINT AS basket,
      coalesce(department, 'other') AS department, product_category::VARCHAR AS category,
      CASE WHEN brand = 'Private' THEN 'Private' ELSE 'National' END AS brand, age::VARCHAR AS age_band,
      income::VARCHAR AS income_band, household_size::VARCHAR AS household_size, quantity::BIGINT AS quantity,
      round(sales_value * 100)::BIGINT AS spend
    FROM '${raw}/transactions.parquet'
    LEFT JOIN '${raw}/products.parquet' USING (product_id)
    LEFT JOIN '${raw}/demographics.parquet' USING (household_id)
    ORDER BY purchase_day`);
  const rowsOf = async (query: string) => (await db.runAndReadAll(query)).getRows();
  const largest = `SELECT category, sum(spend) FROM purchase WHERE category IS NOT NULL GROUP BY 1 ORDER BY 2 DESC LIMIT ${CATEGORIES}`;
  const categories = (await rowsOf(largest)).map(([name, sales]) => ({ name: String(name), sales: Number(sales) }));
  const names = categories.map(({ name }) => quoteLiteral(name)).join(', ');
  await db.run(`UPDATE purchase SET category = 'other' WHERE category IS NULL OR category NOT IN (${names})`);
  const lists: Record<string, string[]> = {};
  for (const column of ['department', 'category', 'brand', 'age_band', 'income_band', 'household_size']) {
    const values = await rowsOf(`SELECT DISTINCT ${column} FROM purchase WHERE ${column} IS NOT NULL ORDER BY 1`);
    lists[column] = values.map(([value]) => String(value));
  }
  const charts = Array.from({ length: WEEKS }, (_, week): Batch => {
    const where = inWeeks(week, week + 1);
    return { week, isChart: true, where, questions: CHARTS.map(([value, key]) => questionOf(where, value, key)) };
  });
  const batches = [...charts, ...drillDowns(categories)].toSorted((a, b) => a.week - b.week);
  return { catalogue: aSqlCatalogue({ lists }), batches };
};
