/**
 * Generates statements over `sales` that mean the same in PostgreSQL and DuckDB. The columns k, k2
 * and so on tell the rows apart, and all others are noised.
 */
import { LARGE, type Chance, type Sales } from './tables.ts';

export interface Statement {
  readonly sql: string;
  /** The same without its filter or LIMIT, which noise may let other rows pass. */
  readonly unfiltered?: string;
  /** The columns of this row that read only large groups, and no sum of a skewed amount. */
  readonly tameColumns: (keys: readonly string[]) => readonly string[];
  /** The columns of this row from which clipping takes far more than from the other rows. */
  readonly heavyColumns?: (keys: readonly string[]) => readonly string[];
}

const RATES = [
  '100.0 * sum(won) / count(*)',
  '100.0 * sum(CASE WHEN won = 1 THEN 1 ELSE 0 END) / count(*)',
  'round(100.0 * count(*) FILTER (WHERE won = 1) / count(*), 2)',
  '100 * avg(won)',
  '100 * avg(CASE WHEN score > 55 THEN 1.0 ELSE 0 END)',
];
const TOTALS = ['count(*)', 'count(DISTINCT customer_id)', 'sum(won)', 'sum(score)'];
const MONTHS = ['month', "date_trunc('month', sold_on)::date"];
const GROUPS = [...MONTHS, 'store'];

/** A month is a number or a day. Any other key gives NaN. */
const monthOf = (key = ''): number => Number(/^(?:2025-)?(\d+)/.exec(key)?.[1]);

const isLarge = ({ months }: Sales, key = '', offset = 0): boolean =>
  Number.isNaN(monthOf(key)) ? !['kiosk', 'van'].includes(key) : (months[monthOf(key) - 1 + offset] ?? 0) >= LARGE;

const inLargeGroups =
  (sales: Sales, ...columns: string[]): Statement['tameColumns'] =>
  ([key]) =>
    isLarge(sales, key) ? columns : [];

const grouped = (key: string, columns: string): string => `SELECT ${key} AS k, ${columns} FROM sales GROUP BY 1`;

/** Selects `columns` from the groups, each of which has its `measure` as m. */
const overGroups = (key: string, measure: string, columns: string): string =>
  `WITH g AS (${grouped(key, `${measure} AS m`)}) SELECT k, ${columns} FROM g ORDER BY k`;

export const FORMS: Readonly<Record<string, (chance: Chance, sales: Sales) => Statement>> = {
  counts: ({ pick }, sales) => ({
    sql: `${grouped(pick(GROUPS), `${pick(TOTALS)} AS n, count(*) FILTER (WHERE returned) AS few`)} ORDER BY ${pick(['1', '2 DESC', '3'])}`,
    tameColumns: inLargeGroups(sales, 'n'),
  }),

  rates: ({ pick }, sales) => ({
    sql: grouped(pick(GROUPS), `${pick(RATES)} AS rate, ${pick(['count(*)', '100 * avg(returned::int)'])} AS other`),
    tameColumns: inLargeGroups(sales, 'rate'),
  }),

  amounts: ({ pick }, sales) => ({
    sql: grouped(pick(GROUPS), `avg(score) AS mean, ${pick(['sum', 'avg'])}(${pick(['spend', 'balance'])}) AS amount`),
    tameColumns: inLargeGroups(sales, 'mean'),
  }),

  percentiles: ({ pick }, sales) => {
    const share = pick([0.25, 0.5, 0.5, 0.75, 0.9]);
    const column = pick(['score', 'spend', 'balance', 'balance']);
    const percentile = `percentile_${pick(['cont', 'disc'])}(${share}) WITHIN GROUP (ORDER BY ${column})`;
    return {
      sql: grouped(pick(['month', 'store', 'channel']), `${percentile} AS p`),
      tameColumns: share === 0.5 ? inLargeGroups(sales, 'p') : () => [],
    };
  },

  'lag and lead': ({ pick }, sales) => {
    const offset = pick([-1, -1, 1]);
    const neighbour = `${offset < 0 ? 'lag' : 'lead'}(m) OVER (ORDER BY k)`;
    const measure = pick([...RATES, 'avg(score)', 'count(*)']);
    return {
      sql: overGroups(pick(MONTHS), measure, `${neighbour} AS neighbour, m - ${neighbour} AS change`),
      tameColumns: ([key]) => (isLarge(sales, key) && isLarge(sales, key, offset) ? ['neighbour', 'change'] : []),
    };
  },

  'moving windows': ({ pick }, sales) => {
    const offsets = pick([[-1], [-2, -1], [-1, 1]]);
    const frame = `ROWS BETWEEN ${-offsets[0]!} PRECEDING AND ${offsets.includes(1) ? '1 FOLLOWING' : 'CURRENT ROW'}`;
    const moving = `${pick(['avg', 'avg', 'max', 'first_value'])}(m) OVER (ORDER BY k ${frame}) AS moving`;
    return {
      sql: overGroups(pick(MONTHS), pick([...RATES, ...TOTALS]), moving),
      tameColumns: ([key]) => ([0, ...offsets].every((offset) => isLarge(sales, key, offset)) ? ['moving'] : []),
    };
  },

  'running totals and shares': ({ pick }, sales) => ({
    sql: overGroups(
      pick(GROUPS),
      pick(TOTALS),
      'sum(m) OVER (ORDER BY k) AS running, 100.0 * m / sum(m) OVER () AS share',
    ),
    tameColumns: inLargeGroups(sales, 'running', 'share'),
  }),

  ranks: ({ pick }, sales) => {
    const measure = pick([...RATES, ...TOTALS]);
    const order = pick(['DESC', 'DESC', 'ASC']);
    // A small group can have any rate, but never one of the largest totals.
    const isTame = TOTALS.includes(measure) && order === 'DESC';
    return {
      sql: overGroups(pick(GROUPS), measure, `rank() OVER (ORDER BY m ${order}) AS place`),
      tameColumns: isTame ? inLargeGroups(sales, 'place') : () => [],
    };
  },

  subtotals: ({ pick }, sales) => {
    const key = pick(['month', 'store']);
    const sets = pick([`ROLLUP (${key}, channel)`, `CUBE (${key}, channel)`, `GROUPING SETS (${key}, channel, ())`]);
    const keys = `${key} AS k, channel AS k2, grouping(channel) AS k3`;
    return {
      sql: `SELECT ${keys}, ${pick([...TOTALS, ...RATES])} AS m FROM sales GROUP BY ${sets} ORDER BY 1, 2, 3`,
      tameColumns: ([k, , isTotal]) => (k === '' || (isTotal === '1' && isLarge(sales, k)) ? ['m'] : []),
    };
  },

  'outer filters': ({ pick }, sales) => {
    const unfiltered = grouped(pick(GROUPS), `${pick(RATES)} AS rate, count(*) AS n`);
    const filter = pick(['rate > 30', 'rate < 40', 'n >= 1500', 'rate > 35 AND n > 100']);
    return {
      sql: pick([
        `SELECT * FROM (${unfiltered}) g WHERE ${filter}`,
        `WITH g AS (${unfiltered}) SELECT k, rate, n FROM g WHERE ${filter} ORDER BY rate DESC`,
      ]),
      unfiltered,
      tameColumns: inLargeGroups(sales, 'rate', 'n'),
    };
  },

  'top lists': ({ pick }, sales) => {
    const unfiltered = grouped(pick(GROUPS), `${pick(RATES)} AS rate, count(*) AS n`);
    const ranked = `SELECT *, rank() OVER (ORDER BY n DESC) AS place FROM (${unfiltered}) g`;
    return {
      sql: pick([
        `${unfiltered} HAVING count(*) > 500 ORDER BY rate DESC, k LIMIT 4`,
        `SELECT k, rate, n FROM (${ranked}) r WHERE place <= 4`,
      ]),
      unfiltered,
      tameColumns: inLargeGroups(sales, 'rate', 'n'),
    };
  },
};
