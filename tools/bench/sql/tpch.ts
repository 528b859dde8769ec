/** Asks TPC-H's queries as they are written, of its tables as they are, beside DuckDB. */
import { globSync, mkdirSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DuckDBInstance, version, type DuckDBConnection } from '@duckdb/node-api';
import { ScsError } from '@scs/client/errors';
import { OTHER_KEY } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { ask, costOf, type StatementResult } from '@scs/client/sql';
import { fileRecords, LocalGroup, productionPolicy, Trial, type TrialRecords } from '@scs/trial';
import { digits, median, seconds } from '../figures.ts';
import { installPythonPackages } from '../python.ts';
import type { BenchReport } from '../report.ts';

export const VAULTS = ['north', 'south', 'west'];
const TOLERANCE = 1e-6;
/** In percent. Large Vaults have a lower default limit, and a coarse answer's warning advises up to this much. */
const LARGER_BUDGET = 10;

export type Rows = (string | null)[][];
export const rowsOf = async (duckdb: DuckDBConnection, sql: string): Promise<Rows> =>
  (await duckdb.runAndReadAll(sql)).getRows().map((row) => row.map((value) => (value === null ? null : String(value))));

export const progress = (text: string): void => void process.stderr.write(`${text}\n`);

/**
 * Writes TPC-H's tables as CSV files into each folder. Each Vault gets a third of the customers
 * with their orders, and all other tables whole. `columns` limits the tables and their columns.
 */
export const generate = async (
  duckdb: DuckDBConnection,
  scale: number,
  folders: readonly string[],
  columns?: Readonly<Record<string, string>>,
): Promise<void> => {
  const packages = await installPythonPackages('--no-deps', `duckdb-extension-tpch==${version().slice(1)}`);
  // DuckDB loads only extensions that its makers have signed.
  await duckdb.run(`LOAD '${globSync(join(packages, '**/tpch.duckdb_extension'))[0]}'; CALL dbgen(sf = ${scale})`);
  for (const [i, folder] of folders.entries()) {
    // Every third customer has no orders, so the key itself would leave one Vault without any.
    const isOwn = (key: string): string => `hash(${key}) % ${VAULTS.length} = ${i}`;
    const conditions: Readonly<Record<string, string>> = {
      customer: isOwn('c_custkey'),
      orders: isOwn('o_custkey'),
      lineitem: `l_orderkey IN (SELECT o_orderkey FROM orders WHERE ${isOwn('o_custkey')})`,
    };
    mkdirSync(folder);
    for (const [table] of await rowsOf(duckdb, 'SHOW TABLES')) {
      const selected = columns ? columns[table!] : '*';
      if (!selected) continue;
      const rows = `SELECT ${selected} FROM ${table} WHERE ${conditions[table!] ?? true}`;
      await duckdb.run(`COPY (${rows}) TO '${folder}/${table}.csv'`);
    }
  }
};

/**
 * Finds a true row in the result by its exact columns, and returns the relative error of each
 * noised number. Undefined if the result lacks the row, or one of its numbers.
 */
const errorsOfRow = ({ columns, rows }: StatementResult, expected: Rows[number]): number[] | undefined => {
  const row = rows.find((cells) => cells.every(({ text }, i) => columns[i]!.noised || text === expected[i]));
  if (!row) return undefined;
  const errors: number[] = [];
  for (const [i, { text }] of row.entries()) {
    if (!columns[i]!.noised) continue;
    if (text === null && expected[i] !== null) return undefined;
    const wanted = Number(expected[i]);
    errors.push(Math.abs((Number(text) - wanted) / (wanted || 1)));
  }
  return errors;
};

/** For each true row that the result has, the relative error of each of its numbers. */
const errorsOf = (result: StatementResult, truth: Rows): number[][] =>
  truth.map((expected) => errorsOfRow(result, expected)).filter((errors) => errors !== undefined);

/** Compares the result without noise with DuckDB's. */
const verdictOn = (exact: StatementResult, truth: Rows): string => {
  const errors = errorsOf(exact, truth);
  if (!errors.flat().every((error) => error <= TOLERANCE)) return 'differs';
  if (errors.length < truth.length) return `has ${errors.length} of the rows`;
  const rows = exact.rows.filter((row) => row.every(({ text }) => text !== OTHER_KEY));
  return rows.length > truth.length ? 'has more rows' : 'equal';
};

interface Measured {
  readonly verdict: string;
  readonly spent: string;
  readonly rows: string;
  readonly error: string;
}

const measure = async (records: TrialRecords, text: string, truth: Rows, budget?: number): Promise<Measured> => {
  const postgres = await loadPostgres();
  const { obstacle, preparation, quoteContext } = await new Trial(records).quote({ text, name: 'query' }, { budget });
  if (obstacle) throw obstacle;
  return records.withSnapshots(preparation.report, async (snapshots) => {
    const vaults = records.vaults().map(({ vault, tables: [domain = '', ...tables] }) => ({
      vault,
      domain,
      tables,
      snapshot: snapshots.get(vault),
    }));
    const group = new LocalGroup({ catalogue: records.catalogue, policy: productionPolicy(), vaults });
    const { tables, paid } = await ask(preparation, group.runner({ seed: text }), postgres);
    const [exact] = await group.truth(preparation.report, postgres);
    const errors = errorsOf(tables[0]!.result, truth);
    return {
      verdict: verdictOn(exact!, truth),
      spent: `${digits((100 * costOf(paid, quoteContext).rho) / quoteContext.epochRho, 2)} %`,
      rows: `${errors.length} of ${truth.length}`,
      error: errors.length > 0 ? `${digits(100 * median(errors.flat()), 2)} %` : '',
    };
  });
};

const refused = (error: unknown): Measured => {
  if (!(error instanceof ScsError)) throw error;
  progress(error.message);
  return { verdict: `refused (${error.code})`, spent: '', rows: 'refused', error: '' };
};

const queryRow = async (
  duckdb: DuckDBConnection,
  records: TrialRecords,
  name: string,
  text: string,
): Promise<string[]> => {
  const truth = await rowsOf(duckdb, text);
  const usual = await measure(records, text, truth).catch(refused);
  const larger = await measure(records, text, truth, LARGER_BUDGET).catch(refused);
  const figures = [larger.verdict, usual.spent, usual.rows, usual.error, larger.rows, larger.error];
  progress(`${name}: ${figures.filter(Boolean).join(', ')}`);
  return [name, ...figures];
};

export const tpch = async (scale: number, queries: readonly number[]): Promise<BenchReport> => {
  using stack = new DisposableStack();
  const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'scs-bench-')));
  const duckdb = await stack.adopt(await DuckDBInstance.create(), (instance) => instance.closeSync()).connect();
  const data = VAULTS.map((vault) => join(path, vault));
  progress(`Generating TPC-H at scale ${scale}`);
  await generate(duckdb, scale, data);
  progress('Reading the files');
  const texts = await rowsOf(duckdb, `FROM tpch_queries() WHERE query_nr IN (${queries.join()})`);
  // A trial loads only the columns that its statements name.
  const statement = texts.map(([, text]) => text).join('\n');
  const readingBegun = performance.now();
  const records = stack.use(await fileRecords({ data, subject: 'customer.c_custkey', statement }));
  const readingTime = seconds(performance.now() - readingBegun);
  const rows: string[][] = [];
  for (const [number, text] of texts) rows.push(await queryRow(duckdb, records, `Q${number}`, text!));
  const equal = rows.filter(([, verdict]) => verdict === 'equal').length;
  const larger = ['rows', 'error'].map((figure) => `${figure} with ${LARGER_BUDGET} %`);
  return {
    name: 'tpch',
    work: [
      `TPC-H at scale ${scale}, as CSV files of ${VAULTS.length} Vaults. A trial infers the tables and their links, and reads them in ${readingTime}. Without noise, contribution bounds and suppression, ${equal} of ${rows.length} queries equal DuckDB to six digits.`,
      `The other columns are of one answer at the default budget under the production policy, and of one with ${LARGER_BUDGET} % of a quarter's budget. An answer's error is the median over the numbers that it shows.`,
    ],
    tables: [{ head: ['query', 'without noise', 'budget', 'rows shown', 'error', ...larger], rows }],
  };
};
