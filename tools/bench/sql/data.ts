/** The Complete Journey as the table of the SQL recipes, in the form of a Vault's snapshot. */
import { existsSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import type { DuckDBConnection } from '@duckdb/node-api';
import { aSqlCatalogue, LISTS } from '@scs/planner/internal/testing/catalogue.ts';
import type { Catalogue } from '@scs/protocol/catalogue';
import { step } from '../../scripts/host/progress.ts';
import { prepareData, withDuckDb } from '../../demo/data.ts';
import { dataFolder } from '../../demo/folders.ts';

export interface Purchases {
  /** A Parquet file whose columns are `subject` and the catalogue's canonical attributes. */
  readonly snapshot: string;
  readonly catalogue: Catalogue;
  readonly records: number;
  readonly households: number;
}

/** As the demo's catalogue declares them. */
export const HOUSEHOLDS = { rows: 8, spend: 8, quantity: 20 };

const SOURCE_RECORDS = 1_469_307;
const COLUMNS = {
  purchase_day: 'transaction_timestamp::DATE',
  basket: 'basket_id::BIGINT + copy * 100_000_000_000',
  department: 'department::VARCHAR',
  category: 'product_category::VARCHAR',
  brand: 'brand::VARCHAR',
  quantity: 'quantity::BIGINT',
  spend: 'round(sales_value * 100)::BIGINT',
  age_band: 'age::VARCHAR',
  income_band: 'income::VARCHAR',
  household_size: 'household_size::VARCHAR',
};
const DEMOGRAPHICS = new Set(['age_band', 'income_band', 'household_size']);

const RAW_COLUMNS = Object.entries(COLUMNS)
  .map(([name, value]) => `${value} AS "raw.${name}"`)
  .join();

/**
 * Copies whole households until there are `records` records, and sorts them by subject. `sizes`
 * counts each household's records. `households` gives each copy of a household a new subject
 * number, and keeps it if the copies before it have fewer than `records` records in total.
 */
const snapshotQuery = (raw: string, records: number): string => `
  WITH sizes AS (SELECT household_id, count(*) AS size FROM '${raw}/transactions.parquet' GROUP BY 1),
  households AS (
    SELECT household_id, copy, row_number() OVER copies AS subject
    FROM sizes, range(${Math.ceil(records / SOURCE_RECORDS)}) AS t(copy)
    WINDOW copies AS (ORDER BY copy, household_id) QUALIFY sum(size) OVER copies - size < ${records})
  SELECT subject, ${RAW_COLUMNS}
  FROM '${raw}/transactions.parquet' JOIN households USING (household_id)
  LEFT JOIN '${raw}/products.parquet' USING (product_id)
  LEFT JOIN '${raw}/demographics.parquet' USING (household_id)
  ORDER BY subject, transaction_timestamp, product_id`;

/** The lists come from the tables of products and households, so they are equal at every size. */
const valueLists = async (db: DuckDBConnection, raw: string): Promise<Record<string, string[]>> => {
  await db.run(
    `CREATE VIEW listed AS FROM '${raw}/products.parquet' UNION ALL BY NAME FROM '${raw}/demographics.parquet'`,
  );
  const lists: Record<string, string[]> = {};
  for (const [name, value] of Object.entries(COLUMNS).filter(([column]) => column in LISTS)) {
    const found = await db.runAndReadAll(`SELECT DISTINCT ${value} FROM listed WHERE ${value} IS NOT NULL ORDER BY 1`);
    lists[name] = found.getRows().map(([text]) => String(text));
  }
  return lists;
};

/** Prepares the file once. Without `records`, it holds the data set as it is. */
export const purchases = async (records = SOURCE_RECORDS): Promise<Purchases> => {
  const { raw } = await prepareData();
  const snapshot = join(dataFolder(), `sql-segment-${records}.parquet`);
  return withDuckDb(async (db) => {
    if (!existsSync(snapshot)) {
      const partial = `${snapshot}.${process.pid}`;
      await step(`Writing ${records.toLocaleString('en')} purchases`, () =>
        db.run(`COPY (${snapshotQuery(raw, records)}) TO '${partial}' (FORMAT parquet, COMPRESSION zstd)`),
      );
      await rename(partial, snapshot);
    }
    const lists = await valueLists(db, raw);
    const [counts] = (await db.runAndReadAll(`SELECT count(*), max(subject) FROM '${snapshot}'`)).getRows();
    return {
      snapshot,
      catalogue: aSqlCatalogue({ lists, heaviest: HOUSEHOLDS }),
      records: Number(counts![0]),
      households: Number(counts![1]),
    };
  });
};

/** Defines `retail.purchase` as an analyst sees it, for statements that DuckDB runs as written. */
export const createPurchaseView = async (db: DuckDBConnection, { snapshot }: Purchases): Promise<void> => {
  const columns = Object.keys(COLUMNS).map((name) => {
    if (DEMOGRAPHICS.has(name)) return `coalesce("raw.${name}", 'unknown') AS ${name}`;
    return `"raw.${name}" AS ${name}`;
  });
  await db.run(
    `CREATE SCHEMA retail; CREATE VIEW retail.purchase AS SELECT subject, ${columns.join()} FROM '${snapshot}'`,
  );
};
