/** The processor time of joins of two tables of one Vault, beside bare DuckDB. */
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { DuckDBInstance } from '@duckdb/node-api';
import { paddedSizes } from '@scs/executor/internal/release-time.ts';
import type { PlanInputs } from '@scs/executor/internal/run-plan.ts';
import { temporaryFolder, writeQuery } from '@scs/executor/testing/parquet.ts';
import { TABLE_COLUMN, vaultCost } from '@scs/protocol/sql';
import { say } from '../../../scripts/host/progress.ts';
import { withDuckDb } from '../../demo/data.ts';
import { aHospitalCatalogue } from '../../sql/tables/hospital.ts';
import { mebibytes, median, milliseconds, times } from '../figures.ts';
import type { BenchReport } from '../report.ts';
import { inExecutor, planOf, RANGE_RECORDS, SLICE, timed } from './speed.ts';

const ROWS_PER_PERSON = 10;
const DAYS = 730;
const MAX_RATIO = 3;

const QUESTIONS = {
  'a diagnosis, and later a prescription': `SELECT code, count(DISTINCT subject) FROM diagnosis d WHERE EXISTS
    (SELECT 1 FROM prescription r WHERE r.subject = d.subject AND drug = 'insulin' AND started > seen) GROUP BY 1`,
  'people by code and later drug': `SELECT code, drug, count(DISTINCT subject)
    FROM diagnosis JOIN prescription USING (subject) WHERE started > seen GROUP BY 1, 2`,
  'doses by the code of the same visit': `SELECT code, sum(dose)
    FROM diagnosis JOIN prescription USING (subject, visit) GROUP BY 1`,
  'pairs within 30 days': `SELECT code, count(*)
    FROM diagnosis JOIN prescription USING (subject) WHERE started BETWEEN seen AND seen + 30 GROUP BY 1`,
};

const pick = (values: readonly string[], salt: number): string =>
  `['${values.join("', '")}'][1 + CAST(hash(i, ${salt}) % ${values.length} AS INTEGER)]`;
const day = (salt: number): string => `DATE '2023-01-01' + CAST(hash(i, ${salt}) % ${DAYS} AS INTEGER)`;
const visit = (salt: number): string => `'v' || (i - i % ${ROWS_PER_PERSON} + hash(i, ${salt}) % ${ROWS_PER_PERSON})`;
const TABLES = {
  diagnosis: { code: pick(['E11', 'I10', 'J45'], 1), seen: day(2), visit: visit(3) },
  prescription: {
    drug: pick(['metformin', 'insulin', 'aspirin'], 4),
    started: day(5),
    dose: 'CAST(hash(i, 6) % 100 AS BIGINT)',
    visit: visit(7),
  },
};

const copy = (rows: string, path: string): Promise<unknown> =>
  withDuckDb((db) => db.run(`COPY (${rows}) TO '${path}' (FORMAT parquet, COMPRESSION zstd)`));

/** Writes a file for each table, and the ranges of a Vault's snapshot of both. */
const writeTables = async (rows: number, folder: string): Promise<PlanInputs[]> => {
  for (const [table, columns] of Object.entries(TABLES)) {
    const selected = Object.entries(columns).map(([name, value]) => `${value} AS ${name}`);
    const subject = `1 + i // ${ROWS_PER_PERSON} AS subject`;
    await copy(`SELECT ${subject}, ${selected.join(', ')} FROM range(${rows}) t(i)`, join(folder, `${table}.parquet`));
  }
  const width = RANGE_RECORDS / 2 / ROWS_PER_PERSON;
  const ranges: PlanInputs[] = [];
  for (let first = 1; first <= rows / ROWS_PER_PERSON; first += width) {
    const ofTables = Object.entries(TABLES).map(([table, columns]) => {
      const selected = Object.keys(columns).map((name) => `${name} AS "study.${table}.${name}"`);
      return `SELECT subject, 'study.${table}' AS "${TABLE_COLUMN}", ${selected.join(', ')}
        FROM '${join(folder, `${table}.parquet`)}' WHERE subject BETWEEN ${first} AND ${first + width - 1}`;
    });
    const snapshot = join(folder, `segment-${first}.parquet`);
    await copy(`FROM (${ofTables.join(' UNION ALL BY NAME ')}) ORDER BY "${TABLE_COLUMN}", subject`, snapshot);
    const subjects = `SELECT DISTINCT subject FROM '${snapshot}' ORDER BY 1`;
    ranges.push({ snapshot, eligible: await writeQuery(join(folder, `eligible-${first}.parquet`), subjects) });
  }
  return ranges;
};

const inBareDuckDb = async (sql: string, folder: string): Promise<number> => {
  const instance = await DuckDBInstance.create(':memory:', { threads: '1' });
  const db = await instance.connect();
  try {
    for (const table of Object.keys(TABLES))
      await db.run(`CREATE VIEW ${table} AS FROM '${join(folder, `${table}.parquet`)}'`);
    return await timed(() => db.runAndReadAll(sql));
  } finally {
    db.closeSync();
    instance.closeSync();
  }
};

/** `rows` are those of each table. */
export const sqlTables = async (rows: number, runs: number): Promise<BenchReport> => {
  // V8 would optimise the planner's PostgreSQL in the background, and that time would be counted.
  setFlagsFromString('--no-wasm-dynamic-tiering --no-wasm-tier-up');
  using folder = temporaryFolder();
  const ranges = await writeTables(rows, folder.path);
  const sizes = paddedSizes((2 * rows) / ranges.length, rows / ROWS_PER_PERSON / ranges.length, DAYS);
  const timings = [];
  for (const [label, sql] of Object.entries(QUESTIONS)) {
    const plan = await planOf(sql, aHospitalCatalogue());
    const samples = [];
    for (let run = 0; run < runs; run++)
      samples.push({ executor: await inExecutor(plan, ranges), bare: await inBareDuckDb(sql, folder.path) });
    const executor = median(samples.map((sample) => sample.executor));
    const bare = median(samples.map((sample) => sample.bare));
    say(`    ${label}: ${milliseconds(executor)}, ${times(executor, bare)}`);
    timings.push({ label, executor, bare, held: (ranges.length * vaultCost(plan.sql!, plan.domain, sizes)) / 1e6 });
  }
  const within = timings.filter(({ executor, bare }) => executor <= MAX_RATIO * bare).length;
  return {
    name: 'sql-tables',
    work: [
      `Two tables of ${rows.toLocaleString('en')} generated rows each, ${ROWS_PER_PERSON} for each person in each. ` +
        `The executor reads them in ranges of ${RANGE_RECORDS.toLocaleString('en')} rows with ${mebibytes(SLICE.memoryBytes)}, and bare DuckDB runs the plain statement over two Parquet files without a limit. ` +
        `Processor time on one thread, ${runs === 1 ? 'one run' : `the median of ${runs} runs`}.`,
      `${within} of ${timings.length} questions take at most ${MAX_RATIO} times the plain statement.`,
    ],
    tables: [
      {
        head: ['question', 'executor', 'plain statement', 'times the statement', 'worst-case cost'],
        rows: timings.map(({ label, executor, bare, held }) => [
          label,
          milliseconds(executor),
          milliseconds(bare),
          times(executor, bare),
          milliseconds(held),
        ]),
      },
    ],
  };
};
