/** Measures the CPU time of a whole `try` on TPC-H's files, beside DuckDB on the same files. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import type { Estimate } from '@scs/client';
import { linkDuckDb } from '../../../cli/build.ts';
import { writeCachedPlugin } from '../../demo/bundles.ts';
import { median, seconds, times } from '../figures.ts';
import { measureNode } from '../node-process.ts';
import type { BenchReport } from '../report.ts';
import { generate, progress, rowsOf, VAULTS, type Rows } from './tpch.ts';

/** Each Vault has a part of these tables, and a whole copy of the others. */
const SPLIT_TABLES = ['customer', 'orders', 'lineitem'];
const TABLES = [...SPLIT_TABLES, 'part', 'partsupp', 'supplier', 'nation', 'region'];
const FLAGS = ['--subject=customer.c_custkey', '--policy=study', '--budget=50%', '--output=json'];

const msOf = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1000;

const BARE_RUNS = 3;
const TOLERANCE = { absolute: 1, relative: 1e-5 };

interface BareRun {
  readonly ms: number;
  readonly rows: Rows;
}

interface PluginRun {
  readonly ms: number;
  readonly json: string;
}

/** Defines a table over the Vaults' CSV files, for a WITH clause. */
const tableOverFiles = (table: string, data: readonly string[]): string => {
  const folders = SPLIT_TABLES.includes(table) ? data : data.slice(0, 1);
  const files = folders.map((folder) => `'${folder}/${table}.csv'`);
  return `${table} AS (FROM read_csv([${files.join()}]))`;
};

/** Runs the query in DuckDB on the CSV files, and returns its CPU time and rows. */
const runBare = async (data: readonly string[], query: string): Promise<BareRun> => {
  using stack = new DisposableStack();
  const instance = stack.adopt(await DuckDBInstance.create(':memory:', { threads: '2' }), (one) => one.closeSync());
  const duckdb = await instance.connect();
  const words = query.split(/\W/);
  const tables = TABLES.filter((table) => words.includes(table)).map((table) => tableOverFiles(table, data));
  const begun = process.cpuUsage();
  const rows = await rowsOf(duckdb, `WITH ${tables.join()} ${query}`);
  return { ms: msOf(process.cpuUsage(begun)), rows };
};

const fastestBareRun = async (data: readonly string[], query: string): Promise<BareRun> => {
  const runs: BareRun[] = [];
  while (runs.length < BARE_RUNS) runs.push(await runBare(data, query));
  return runs.toSorted((a, b) => a.ms - b.ms)[0]!;
};

/** A row has its keys first and its number last. */
const keyOf = (row: readonly unknown[]): string => row.slice(0, -1).join();

/** Returns how many true rows the answer shows. Throws if it differs from DuckDB's. */
const checkedRows = (json: string, expected: Rows): number => {
  if (json.includes('Even without noise')) throw new Error(`try differs from plain SQL: ${json}`);
  const { statements } = JSON.parse(json) as { statements: { rows: Record<string, unknown>[] }[] };
  const shownRows = statements[0]!.rows.map((row) => Object.values(row));
  const estimates = new Map(shownRows.map((row) => [keyOf(row), row.at(-1) as Estimate]));
  let checked = 0;
  for (const row of expected) {
    const estimate = estimates.get(keyOf(row));
    if (!estimate) continue;
    const truth = Number(estimate.truth);
    const wanted = Number(row.at(-1));
    const agrees = Math.abs(truth - wanted) <= TOLERANCE.absolute + TOLERANCE.relative * Math.abs(wanted);
    if (!agrees) throw new Error(`try shows the truth ${truth}, and DuckDB has ${wanted}`);
    checked++;
  }
  return checked;
};

/** Bundles the plugin in `path`. Returns a function that runs its `try` as a process. */
const installPlugin = async (path: string, data: readonly string[]): Promise<(query: string) => Promise<PluginRun>> => {
  linkDuckDb(path);
  const plugin = await writeCachedPlugin(join(path, 'kubectl-symphony'));
  return async (query) => {
    const args = [plugin, 'try', ...data.map((folder) => `--data=${folder}`), ...FLAGS, query];
    const { cpuMs, printed } = await measureNode(args, { TMPDIR: path });
    return { ms: cpuMs, json: printed };
  };
};

export const tpchTrial = async (scale: number, runs: number, queries: readonly number[]): Promise<BenchReport> => {
  using stack = new DisposableStack();
  const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'scs-bench-')));
  const duckdb = await stack.adopt(await DuckDBInstance.create(), (instance) => instance.closeSync()).connect();
  const data = VAULTS.map((vault) => join(path, vault));
  progress(`Generating TPC-H at scale ${scale}`);
  await generate(duckdb, scale, data);
  const runTry = await installPlugin(path, data);
  const rows = [];
  for (const [number, query] of await rowsOf(duckdb, `FROM tpch_queries() WHERE query_nr IN (${queries.join()})`)) {
    progress(`Trying Q${number}`);
    const best = await fastestBareRun(data, query!);
    const trialRuns: PluginRun[] = [];
    while (trialRuns.length < runs) trialRuns.push(await runTry(query!));
    const ms = median(trialRuns.map((run) => run.ms));
    const shown = `${checkedRows(trialRuns[0]!.json, best.rows)} of ${best.rows.length}`;
    rows.push([`Q${number}`, shown, seconds(ms), seconds(best.ms), times(ms, best.ms)]);
  }
  return {
    name: 'tpch-try',
    work: [
      `TPC-H at scale ${scale}, as CSV files of ${VAULTS.length} Vaults. The bundled plugin starts, infers and imports the tables, and answers beside the truth, which must equal DuckDB's. Its CPU time is the median of ${runs}. DuckDB reads the same files with two threads. Its CPU time is the best of three, without its start.`,
    ],
    tables: [{ head: ['query', 'rows shown', 'try', 'DuckDB', 'try / DuckDB'], rows }],
  };
};
