/**
 * The baseline of each recipe: all rows grouped by subject and cell. A private answer needs at
 * least that, and it may drop no row early, so conditions are filters of the aggregates.
 */
interface Grouping {
  readonly label: string;
  readonly keys?: string;
  readonly values: readonly string[];
}

const COFFEE = "category = 'COFFEE'";
const days = (from: string, until: string): string => `purchase_day >= '${from}' AND purchase_day < '${until}'`;
const YEAR = days('2017-01-01', '2018-01-01');
const LARGER = "(category LIKE '%TEA%' OR category IN ('COFFEE', 'COCOA MIXES')) AND household_size NOT IN ('1', '2')";

/** In the order of docs/guides/sql-recipes.md. */
export const GROUPINGS: readonly Grouping[] = [
  {
    label: 'weekly sales',
    keys: "date_trunc('week', purchase_day)",
    values: [`sum(spend) FILTER (${COFFEE} AND ${days('2017-01-02', '2018-01-01')})`],
  },
  { label: 'age and income', keys: 'age_band, income_band', values: ['sum(spend)'] },
  { label: 'three counts', values: [`count(*) FILTER (${COFFEE})`, `count(DISTINCT basket) FILTER (${COFFEE})`] },
  { label: 'coffee and milk', values: [`bool_or(${COFFEE})`, "bool_or(category = 'FLUID MILK PRODUCTS')"] },
  { label: 'regulars', keys: 'age_band', values: [`count(DISTINCT purchase_day) FILTER (${COFFEE})`] },
  {
    label: 'lapsed buyers',
    values: [
      `bool_or(${COFFEE} AND ${days('2017-01-01', '2017-07-01')})`,
      `bool_or(${COFFEE} AND ${days('2017-07-01', '2018-01-01')})`,
    ],
  },
  { label: 'first purchase', values: [`min(purchase_day) FILTER (${COFFEE} AND ${YEAR})`] },
  { label: 'average basket', keys: 'basket', values: ['sum(spend)', `bool_or(${COFFEE})`] },
  { label: 'top categories', keys: 'category', values: [`bool_or(${COFFEE})`] },
  { label: 'histogram', values: [`sum(spend) FILTER (${COFFEE})`] },
  {
    label: 'two periods',
    values: [
      `sum(spend) FILTER (${COFFEE} AND ${days('2017-04-03', '2017-07-03')})`,
      `sum(spend) FILTER (${COFFEE} AND ${days('2017-07-03', '2017-10-02')})`,
    ],
  },
  { label: 'own brands', keys: 'department', values: ['sum(spend)', "sum(spend) FILTER (brand = 'Private')"] },
  { label: 'median and deviation', values: ['sum(spend)'] },
  {
    label: 'retention',
    keys: "date_trunc('quarter', purchase_day)",
    values: [`min(purchase_day) FILTER (category = 'SOFT DRINKS' AND ${YEAR})`],
  },
  { label: 'running total', keys: "date_trunc('month', purchase_day)", values: [`sum(spend) FILTER (${YEAR})`] },
  { label: 'pattern', keys: 'category', values: [`sum(quantity) FILTER (${LARGER})`, `avg(spend) FILTER (${LARGER})`] },
];

/** The outer query reads every value, so that DuckDB can't leave one out, and returns one row. */
export const groupingSql = ({ keys, values }: Grouping): string =>
  `SELECT max(COLUMNS(*)) FROM (SELECT ${values.join()} FROM retail.purchase GROUP BY subject${keys ? `, ${keys}` : ''})`;
