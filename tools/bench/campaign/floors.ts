/**
 * The campaign's true figures, and the errors of a plain Gaussian mechanism with a join's guarantee. DuckDB and the
 * formulas here compute both, and SCS has no part in them. The mechanism gets its best bound for free, so its errors
 * are floors.
 */
import { join } from 'node:path';
import type { DuckDBConnection } from '@duckdb/node-api';
import { withDuckDb } from '../../demo/data.ts';

const Z95 = 1.96;
/** One person's row can be replaced, which costs a factor of √2, and so does the noise of two Vaults. */
export const JOIN_NOISE = 2;
const BOUNDS = Array.from({ length: 28 }, (_, i) => 1 + i / 4);

export interface Truth {
  readonly customers: number;
  readonly test: Arm;
  readonly holdout: Arm;
  /** By creative, what last touch credits to it. */
  readonly conversions: ReadonlyMap<string, number>;
  readonly revenue: ReadonlyMap<string, number>;
  /** For each of `BOUNDS`, the mean square over the creatives of the conversions that it clips. */
  readonly squaredLosses: readonly number[];
}

interface Arm {
  readonly people: number;
  /** The share who bought. */
  readonly rate: number;
}

const tablesSql = (folder: string): string => {
  const file = (table: string): string => `'${join(folder, table)}.csv'`;
  return `
    CREATE TABLE customers AS FROM ${file('retailer/customers')} WHERE email IS NOT NULL;
    CREATE TABLE people AS FROM ${file('publisher/users')} JOIN customers USING (email);
    CREATE TABLE orders AS FROM ${file('retailer/sales')} JOIN people USING (customer_id)
      WHERE brand = 'acme' AND sold_at >= '2026-10-05' AND sold_at < '2026-12-14';
    CREATE TABLE credited AS
      SELECT user_id, creative, count(*) AS conversions, sum(amount) AS revenue
      FROM (SELECT o.*, creative, shown_at FROM orders o
        ASOF JOIN ${file('publisher/impressions')} i ON i.user_id = o.user_id AND sold_at >= shown_at)
      WHERE shown_at > sold_at - INTERVAL 14 DAYS GROUP BY ALL`;
};

const armSql = (arm: string): string => `
  SELECT count(*), avg((customer_id IN (SELECT customer_id FROM orders))::INTEGER) FROM people WHERE arm = '${arm}'`;

const squaredLossSql = (bound: number): string => `
  SELECT avg(lost ** 2) FROM (
    SELECT sum(conversions * greatest(0, 1 - ${bound} / norm)) AS lost
    FROM (SELECT *, sqrt(sum(conversions ** 2) OVER (PARTITION BY user_id)) AS norm FROM credited) GROUP BY creative)`;

const readTruth = async (db: DuckDBConnection, folder: string): Promise<Truth> => {
  await db.run(tablesSql(folder));
  const rowsOf = async (sql: string) => (await db.runAndReadAll(sql)).getRows();
  const numbersOf = async (sql: string): Promise<number[]> => (await rowsOf(sql)).flat().map(Number);
  const armOf = async (arm: string): Promise<Arm> => {
    const [people = 0, rate = 0] = await numbersOf(armSql(arm));
    return { people, rate };
  };
  const byCreative = async (column: string): Promise<Map<string, number>> => {
    const rows = await rowsOf(`SELECT creative, sum(${column})::DOUBLE FROM credited GROUP BY 1`);
    return new Map(rows.map(([creative, sum]) => [String(creative), Number(sum)]));
  };
  const [customers = 0] = await numbersOf('SELECT count(*) FROM customers');
  const squaredLosses: number[] = [];
  for (const bound of BOUNDS) squaredLosses.push(...(await numbersOf(squaredLossSql(bound))));
  return {
    customers,
    test: await armOf('test'),
    holdout: await armOf('holdout'),
    conversions: await byCreative('conversions'),
    revenue: await byCreative('revenue'),
    squaredLosses,
  };
};

export const truthIn = (folder: string): Promise<Truth> => withDuckDb((db) => readTruth(db, folder));

/** The truth if each person is there so many times. */
export const withCopies = (truth: Truth, copies: number): Truth => {
  const armOf = (arm: Arm): Arm => ({ ...arm, people: copies * arm.people });
  const totalsOf = (totals: Truth['revenue']) => new Map([...totals].map(([name, sum]) => [name, copies * sum]));
  return {
    customers: copies * truth.customers,
    test: armOf(truth.test),
    holdout: armOf(truth.holdout),
    conversions: totalsOf(truth.conversions),
    revenue: totalsOf(truth.revenue),
    squaredLosses: truth.squaredLosses.map((loss) => copies ** 2 * loss),
  };
};

const deviationAt = (rho: number): number => JOIN_NOISE / Math.sqrt(2 * rho);

/** The half width of the lift, in points. The mechanism counts each arm's buyers and its other people. */
export const liftFloor = ({ test, holdout }: Truth, rho: number): number => {
  const varianceOf = ({ people, rate }: Arm): number =>
    (rate * (1 - rate)) / people + ((rate ** 2 + (1 - rate) ** 2) * deviationAt(rho) ** 2) / people ** 2;
  return 100 * Z95 * Math.sqrt(varianceOf(test) + varianceOf(holdout));
};

/** The root mean squared error of the creatives' conversions. */
export const lastTouchFloor = ({ squaredLosses }: Truth, rho: number): number =>
  Math.min(...BOUNDS.map((bound, i) => Math.sqrt(squaredLosses[i]! + (bound * deviationAt(rho)) ** 2)));

/** The rho that gives the match rate within one point. Two Vaults noise one count, and its divisor is free. */
export const matchRateFloor = ({ customers }: Truth): number => (Z95 / (customers / 100)) ** 2;
