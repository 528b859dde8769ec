/** A year of questions over a shop's purchases: ten charts a week, and drill-downs. */
import type { DuckDBConnection } from '@duckdb/node-api';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import type { Catalogue } from '@scs/protocol/catalogue';
import { quoteLiteral } from '@scs/protocol/core';
import { formatDay, parseDay } from '@scs/protocol/sql';
import { seededRandom } from '../../../../test/sql/purchases.ts';
import { FIRST_MONDAY, valueLists } from '../public-purchases.ts';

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
const FIRST_DAY = parseDay(FIRST_MONDAY)!;
/** Retail's calendar has months of four, four and five weeks. */
const MONTH_STARTS = [0, 4, 8, 13, 17, 21, 26, 30, 34, 39, 43, 47, 52];

const SALES = 'sum(spend)';
const BASKETS = 'count(DISTINCT basket)';
const LISTED_COLUMNS = ['department', 'category', 'brand', 'age_band', 'income_band', 'household_size'];
const CHARTS: readonly { readonly value: string; readonly key?: string }[] = [
  { value: SALES },
  { value: SALES, key: 'department' },
  { value: SALES, key: 'brand' },
  { value: SALES, key: 'age_band' },
  { value: SALES, key: 'income_band' },
  { value: SALES, key: 'household_size' },
  { value: SALES, key: 'category' },
  { value: BASKETS },
  { value: BASKETS, key: 'age_band' },
  { value: 'count(DISTINCT subject)', key: 'age_band' },
];
const DRILL_KEYS = ["date_trunc('week', purchase_day)", 'age_band', 'income_band', 'brand'];

const questionOf = (where: string, value: string, key?: string): string =>
  key === undefined
    ? `SELECT ${value} FROM retail.purchase WHERE ${where}`
    : `SELECT ${key}, ${value} FROM retail.purchase WHERE ${where} GROUP BY 1`;

const inWeeks = (first: number, end: number): string =>
  `purchase_day BETWEEN '${formatDay(FIRST_DAY + 7 * first)}' AND '${formatDay(FIRST_DAY + 7 * end - 1)}'`;

const chartsOfWeek = (week: number): Batch => {
  const where = inWeeks(week, week + 1);
  return { week, isChart: true, where, questions: CHARTS.map(({ value, key }) => questionOf(where, value, key)) };
};

interface Category {
  readonly name: string;
  readonly sales: number;
}

/** Returns the first category at which the running total of sales reaches `amount`. */
const categoryAt = (categories: readonly Category[], amount: number): Category | undefined => {
  let runningTotal = 0;
  for (const category of categories) {
    runningTotal += category.sales;
    if (runningTotal >= amount) return category;
  }
  return undefined;
};

/** A drill-down reads the last month or three, of a category that is drawn by its sales. */
const drillDowns = (categories: readonly Category[]): Batch[] => {
  const { int } = seededRandom(1);
  const totalSales = categories.reduce((sum, { sales }) => sum + sales, 0);
  return Array.from({ length: DRILL_DOWNS }, (_, i) => {
    const month = Math.floor((i * 12) / DRILL_DOWNS);
    const earlierMonths = 2 * int(0, 1);
    const first = MONTH_STARTS[Math.max(0, month - earlierMonths)]!;
    const end = MONTH_STARTS[month + 1]!;
    const { name } = categoryAt(categories, int(1, totalSales))!;
    const where = `category = ${quoteLiteral(name)} AND ${inWeeks(first, end)}`;
    const key = DRILL_KEYS[int(0, DRILL_KEYS.length - 1)];
    return { week: end - 1, isChart: false, where, questions: [questionOf(where, SALES, key)] };
  });
};

/** Returns the largest categories, and renames all the rest to 'other'. */
const keepLargestCategories = async (db: DuckDBConnection): Promise<Category[]> => {
  const largest = `SELECT category, sum(spend) FROM purchase WHERE category IS NOT NULL GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT ${CATEGORIES}`;
  const rows = (await db.runAndReadAll(largest)).getRows();
  const categories = rows.map(([name, sales]) => ({ name: String(name), sales: Number(sales) }));
  const names = categories.map(({ name }) => quoteLiteral(name)).join(', ');
  await db.run(`UPDATE purchase SET category = 'other' WHERE category IS NULL OR category NOT IN (${names})`);
  return categories;
};

export interface Year {
  /** It has the table `purchase`. */
  readonly db: DuckDBConnection;
  readonly catalogue: Catalogue;
  /** In the order of their weeks. */
  readonly batches: readonly Batch[];
}

/** `rows` is the SQL of the purchases. */
export const yearOfQuestions = async (db: DuckDBConnection, rows: string): Promise<Year> => {
  await db.run(`CREATE OR REPLACE TABLE purchase AS FROM (${rows}) ORDER BY purchase_day`);
  const categories = await keepLargestCategories(db);
  const lists = await valueLists(db, LISTED_COLUMNS);
  const charts = Array.from({ length: WEEKS }, (_, week) => chartsOfWeek(week));
  const batches = [...charts, ...drillDowns(categories)].toSorted((a, b) => a.week - b.week);
  return { db, catalogue: aSqlCatalogue({ lists }), batches };
};
