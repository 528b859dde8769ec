/** Measures the CPU time of a whole `try` on TPC-H's files, beside DuckDB on the same files. */
import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import type { Estimate } from '@scs/client';
import { buildPlugin } from '../../../cli/build.ts';
import { median, seconds, times } from '../figures.ts';
import type { BenchReport } from '../report.ts';
import { generate, progress, rowsOf, VAULTS, type Rows } from './tpch.ts';

const SPLIT_TABLES = ['customer', 'orders', 'lineitem'];
const TABLES = [...SPLIT_TABLES, 'part', 'partsupp', 'supplier', 'nation', 'region'];
const FLAGS = ['--subject=customer.c_custkey', '--policy=study', '--budget=50%', '--output=json'];
/** The plugin preloads this script, which writes its CPU time to a file on exit. */
const USAGE = `process.on('exit', () => require('node:fs').writeFileSync(process.env.USAGE, JSON.stringify(process.cpuUsage())));`;

const msOf = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1000;

/** Runs the query in DuckDB on the CSV files, and returns its CPU time and rows. */
const bare = async (data: readonly string[], query: string) => {
  using stack = new DisposableStack();
  const duckdb = await stack
    .adopt(await DuckDBInstance.create(':memory:', { threads: '2' }), (one) => one.closeSync())
    .connect();
  const tables = TABLES.filter((table) => query.split(/\W/).includes(table)).map((table) => {
    const folders = SPLIT_TABLES.includes(table) ? data : data.slice(0, 1);
    return `${table} AS (FROM read_csv([${folders.map((folder) => `'${folder}/${table}.csv'`).join()}]))`;
  });
  const begun = process.cpuUsage();
  const rows = await rowsOf(duckdb, `WITH ${tables.join()} ${query}`);
  return { ms: msOf(process.cpuUsage(begun)), rows };
};

/** Returns how many true rows the answer shows. Throws if it differs from DuckDB's. */
const checkedRows = (json: string, expected: Rows): number => {
  if (json.includes('Even without noise')) throw new Error(`try differs from plain SQL: ${json}`);
  const { statements } = JSON.parse(json) as { statements: { rows: Record<string, unknown>[] }[] };
  const shown = new Map(
    statements[0]!.rows
      .map((row) => Object.values(row))
      .map((cells) => [cells.slice(0, -1).join(), cells.at(-1) as Estimate]),
  );
  const pairs = expected.flatMap((row) => {
    const estimate = shown.get(row.slice(0, -1).join());
    return estimate ? { truth: Number(estimate.truth), wanted: Number(row.at(-1)) } : [];
  });
  const wrong = pairs.find(({ truth, wanted }) => !(Math.abs(truth - wanted) <= 1 + 1e-5 * Math.abs(wanted)));
  if (wrong) throw new Error(`try shows the truth ${wrong.truth}, and DuckDB has ${wrong.wanted}`);
  return pairs.length;
};

export const tpchTrial = async (scale: number, runs: number, queries: readonly number[]): Promise<BenchReport> => {
  using stack = new DisposableStack();
  const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'scs-bench-')));
  const duckdb = await stack.adopt(await DuckDBInstance.create(), (instance) => instance.closeSync()).connect();
  const data = VAULTS.map((vault) => join(path, vault));
  progress(`Generating TPC-H at scale ${scale}`);
  await generate(duckdb, scale, data);
  symlinkSync(join(import.meta.dirname, '../../../node_modules'), join(path, 'node_modules'));
  writeFileSync(join(path, 'usage.cjs'), USAGE);
  const command = ['--require', join(path, 'usage.cjs'), await buildPlugin(join(path, 'kubectl-symphony')), 'try'];
  const env = { USAGE: join(path, 'usage'), TMPDIR: path };
  const tried = (query: string) => {
    const args = [...command, ...data.map((folder) => `--data=${folder}`), ...FLAGS, query];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { env, encoding: 'utf8' });
    if (status !== 0) throw new Error(`try failed: ${stderr}`);
    return { ms: msOf(JSON.parse(readFileSync(env.USAGE, 'utf8')) as NodeJS.CpuUsage), json: stdout };
  };
  const rows = [];
  for (const [number, query] of await rowsOf(duckdb, `FROM tpch_queries() WHERE query_nr IN (${queries.join()})`)) {
    progress(`Trying Q${number}`);
    const bareRuns = [];
    while (bareRuns.length < 3) bareRuns.push(await bare(data, query!));
    const best = bareRuns.reduce((a, b) => (b.ms < a.ms ? b : a));
    const trialRuns = Array.from({ length: runs }, () => tried(query!));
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
