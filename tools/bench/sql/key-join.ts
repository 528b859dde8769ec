/** Times a many-to-one join of order lines with orders within one Vault, beside bare DuckDB. */
import { join } from 'node:path';
import { withTableFile } from '@scs/client/tables';
import type { PlanInputs } from '@scs/executor';
import { temporaryFolder, writeQuery } from '@scs/executor/testing/parquet.ts';
import { TABLE_COLUMN } from '@scs/protocol/sql';
import { withDuckDb } from '../../demo/data.ts';
import { median, milliseconds, times } from '../figures.ts';
import type { BenchReport } from '../report.ts';
import { compileAsASliceDoes, inExecutor, planOf, RANGE_RECORDS, timed } from './speed.ts';

const TABLES = `table: shop.orders
key: id
columns: { id: key, channel: [web, store, phone] }
---
table: shop.line
subject: { through: order_id }
links: { order_id: shop.orders }
columns: { order_id: key, cents: integer }`;
const STATEMENT = 'SELECT channel, sum(cents) FROM line JOIN orders ON order_id = id GROUP BY 1';
const ORDERS_PER_PERSON = 10;
const LINES_PER_ORDER = 4;

/**
 * Selects the orders `i` from `first` up to `end`, and their lines `j`. As in a Vault's files
 * (segments), both tables share one file, and `TABLE_COLUMN` names each row's table.
 */
const segmentSql = (first: number, end: number): string => `
  SELECT i // ${ORDERS_PER_PERSON} AS subject, 'shop.line' AS "${TABLE_COLUMN}", i::VARCHAR AS "shop.line.order_id",
    (hash(i, j) % 5000)::BIGINT AS "shop.line.cents" FROM range(${first}, ${end}) o(i), range(${LINES_PER_ORDER}) l(j)
  UNION ALL BY NAME
  SELECT i // ${ORDERS_PER_PERSON} AS subject, 'shop.orders' AS "${TABLE_COLUMN}", i::VARCHAR AS "shop.orders.id",
    ['web', 'store', 'phone'][1 + (hash(i) % 3)::INTEGER] AS "shop.orders.channel" FROM range(${first}, ${end}) o(i)
  ORDER BY "${TABLE_COLUMN}", subject`;

/** Joins the lines `l` with their orders `o`, and adds up the sales of each person and channel. */
const bareSql = (files: string): string => `SELECT max(cents) FROM (
  SELECT sum(l."shop.line.cents") AS cents FROM '${files}' l JOIN '${files}' o ON l."shop.line.order_id" = o."shop.orders.id"
  WHERE l."${TABLE_COLUMN}" = 'shop.line' AND o."${TABLE_COLUMN}" = 'shop.orders' GROUP BY o.subject, o."shop.orders.channel")`;

export const keyJoin = async (records: number, runs: number): Promise<BenchReport> => {
  const plan = await planOf(STATEMENT, withTableFile(TABLES, 'tables.yaml', 'CatalogueInvalid'));
  compileAsASliceDoes();
  using folder = temporaryFolder();
  const orders = Math.ceil(records / (1 + LINES_PER_ORDER));
  const perRange = RANGE_RECORDS / (1 + LINES_PER_ORDER);
  const ranges: PlanInputs[] = [];
  for (let first = 0; first < orders; first += perRange) {
    const snapshot = await writeQuery(
      join(folder.path, `segment-${first}.parquet`),
      segmentSql(first, Math.min(orders, first + perRange)),
    );
    const eligible = await writeQuery(
      join(folder.path, `eligible-${first}.parquet`),
      `SELECT DISTINCT subject FROM '${snapshot}'`,
    );
    ranges.push({ snapshot, eligible });
  }
  const inBareDuckDb = (): Promise<number> =>
    withDuckDb(async (db) => {
      await db.run('SET threads = 1');
      return timed(() => db.run(bareSql(join(folder.path, 'segment-*.parquet'))));
    });
  const executor: number[] = [];
  const bare: number[] = [];
  for (let run = 0; run < runs; run++) {
    executor.push(await inExecutor(plan, ranges));
    bare.push(await inBareDuckDb());
  }
  return {
    name: 'key-join',
    work: [
      `${records.toLocaleString('en')} generated rows: each person has ${ORDERS_PER_PERSON} orders of ${LINES_PER_ORDER} lines, and keys are texts. ` +
        `Bare DuckDB joins the same files, and groups by person and channel. CPU time on one thread, the median of ${runs} runs.`,
    ],
    tables: [
      {
        head: ['question', 'executor', 'bare DuckDB', 'times'],
        rows: [
          [
            'sales by channel',
            milliseconds(median(executor)),
            milliseconds(median(bare)),
            times(median(executor), median(bare)),
          ],
        ],
      },
    ],
  };
};
