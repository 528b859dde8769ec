/** The made-up purchases of three shops, the questions about them, and bare DuckDB's answers. */
import { mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { enterprises } from '@scs/protocol/testing/genesis.ts';
import { measureNode, type Cost } from '../node-process.ts';
import { BareDuckDb } from '../vault/data.ts';

export const RECORDS_PER_PERSON = 10;
export const DEPARTMENTS = ['GROCERY', 'PRODUCE', 'MEAT', 'DELI', 'PASTRY', 'SPIRITS'];

/** Each `index` gives another question, so that no answer is reused. */
export const question = (index: number): string =>
  `SELECT department, count(DISTINCT subject) AS buyers, sum(spend) AS sales FROM purchase WHERE spend > ${100 + index} GROUP BY 1`;

const COHORT = `SELECT subject, bool_or(department = 'SPIRITS') AS drinks, least(greatest(max(spend), 0), 5000) AS largest
  FROM purchase GROUP BY subject`;
export const STUDY = JSON.stringify({
  name: 'spirits',
  title: 'The largest purchase of those who buy spirits',
  purpose: 'To compare the largest purchases of two kinds of households.',
  // The eight questions before it may take 10 % each.
  budget: '15%',
  cohort: { sql: COHORT, criteria: { 'Paid a dollar': 'largest > 100' } },
  steps: {
    flow: { kind: 'flow' },
    baseline: { kind: 'baseline', by: 'drinks', variables: ['largest'] },
    adjusted: { kind: 'linear', formula: 'largest ~ drinks' },
  },
});
/** The study's numbers without privacy. */
export const BARE_STUDY = `CREATE TEMP TABLE cohort AS ${COHORT};
  SELECT count(*), count_if(largest > 100) FROM cohort;
  SELECT drinks, count(*), quantile_cont(largest, [0.25, 0.5, 0.75]) FROM cohort WHERE largest > 100 GROUP BY 1;
  SELECT regr_slope(largest, drinks::INTEGER), regr_intercept(largest, drinks::INTEGER) FROM cohort WHERE largest > 100`;

/** The demo's table reads its columns from these fields. */
export const MAPPING = JSON.stringify({
  attributes: [
    { attribute: 'purchase.day', column: 'day' },
    { attribute: 'purchase.department', column: 'department' },
    { attribute: 'purchase.brand', column: 'brand' },
    { attribute: 'purchase.cents', column: 'spend' },
    { attribute: 'purchase.quantity', column: 'quantity' },
  ],
});

export const fileOf = (folder: string, shop: string): string => join(folder, `files-${shop}`, 'purchase.csv');

/** Writes a CSV file for each shop. A few people buy much, and most purchases are small. */
export const writePurchases = async (folder: string, records: number): Promise<void> => {
  const rows = Math.ceil(records / enterprises.length);
  const bare = await BareDuckDb.open(':memory:', 2);
  for (const shop of enterprises) {
    const uniform = (column: string): string => `(hash(i, '${shop} ${column}') % 1000003 / 1000003)`;
    const skewed = (column: string, below: number): string => `floor(${below} * ${uniform(column)} ** 1.3)::INTEGER`;
    mkdirSync(dirname(fileOf(folder, shop)));
    await bare.run(`COPY (SELECT '${shop}-' || ${skewed('subject', rows / RECORDS_PER_PERSON)} AS subject,
        DATE '2017-02-01' + floor(59 * ${uniform('day')})::INTEGER AS day,
        ['${DEPARTMENTS.join("', '")}'][1 + ${skewed('department', DEPARTMENTS.length)}] AS department,
        ['National', 'Private'][1 + ${skewed('brand', 2)}] AS brand,
        round(-800 * ln(1 - ${uniform('spend')}))::INTEGER AS spend, 1 + ${skewed('quantity', 4)} AS quantity
      FROM range(${rows}) t(i)) TO '${fileOf(folder, shop)}'`);
  }
  bare.close();
};

const DUCKDB_SCRIPT = `require('@duckdb/node-api').DuckDBInstance.create(process.argv[1], { threads: '2' })
  .then((instance) => instance.connect())
  .then((connection) => connection.runAndReadAll(process.argv[2]))`;

/** Runs SQL in a new process of bare DuckDB, on a database file or `:memory:`. */
export const inNewDuckDb = (database: string, sql: string): Promise<Cost> =>
  measureNode(['-e', DUCKDB_SCRIPT, database, sql], {});
