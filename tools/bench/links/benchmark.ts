/** Times TPC-H questions that follow links (foreign keys), also after changes, beside DuckDB. */
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { EXECUTOR_V8_FLAGS } from '@scs/executor/internal/machine.ts';
import { mebibytes, seconds } from '../figures.ts';
import { processorMs } from '../machine.ts';
import type { BenchReport, BenchTable } from '../report.ts';
import { generate, progress, rowsOf } from '../sql/tpch.ts';
import type { LinkFigures, Times } from './measure.ts';

const COLUMNS = {
  customer: 'c_custkey, c_mktsegment',
  orders: 'o_orderkey, o_custkey, o_orderdate',
  lineitem: 'l_orderkey, l_linenumber, l_partkey, l_suppkey, l_quantity, l_extendedprice, l_discount',
  part: 'p_partkey, p_name',
  partsupp: 'ps_partkey, ps_suppkey, ps_supplycost',
  supplier: 's_suppkey, s_nationkey, s_acctbal',
  nation: 'n_nationkey, n_name',
};
/** This question follows a single link, and reads one number from a small table. */
const ONE_LINK = 'SELECT count(*) FROM lineitem JOIN supplier ON s_suppkey = l_suppkey WHERE s_acctbal > 0';
const NAMES = ['Q9', 'one link'];

const FIGURES: readonly (readonly [string, (times: Times) => number])[] = [
  ['a trial, after loading', ({ trial }) => trial],
  ["the slices' work", ({ executor }) => executor],
  ['the wait, with padding', ({ padding }) => padding],
  ['the first wait', ({ padding, first }) => padding + first],
  ['the wait after an import', ({ padding, afterImport }) => padding + afterImport],
  ['the wait after an erasure', ({ padding, afterErasure }) => padding + afterErasure],
  ['the first snapshot alone', ({ first }) => first],
  ['the snapshot after an import', ({ afterImport }) => afterImport],
  ['the snapshot after an erasure', ({ afterErasure }) => afterErasure],
];

/**
 * Writes the inputs of measure.ts, and returns the texts of the questions:
 * - north/: the Vault's tables;
 * - later.csv: a further line for about every 25th order that has fewer than seven;
 * - questions.json: the questions, and a customer to erase.
 */
const writeFiles = async (scale: number, folder: string): Promise<readonly string[]> => {
  using stack = new DisposableStack();
  const instance = stack.adopt(await DuckDBInstance.create(), (open) => open.closeSync());
  const duckdb = stack.adopt(await instance.connect(), (open) => open.closeSync());
  await generate(duckdb, scale, [join(folder, 'north')], COLUMNS);
  await duckdb.run(
    `COPY (SELECT * REPLACE (l_linenumber + 1 AS l_linenumber) FROM '${folder}/north/lineitem.csv' WHERE hash(l_orderkey) % 25 = 0
       QUALIFY l_linenumber = max(l_linenumber) OVER (PARTITION BY l_orderkey) AND l_linenumber < 7) TO '${folder}/later.csv'`,
  );
  const [row] = await rowsOf(
    duckdb,
    `SELECT query, (SELECT min(o_custkey) FROM '${folder}/north/orders.csv') FROM tpch_queries() WHERE query_nr = 9`,
  );
  const [q9, erased] = row ?? [];
  const texts = [String(q9), ONE_LINK];
  writeFileSync(join(folder, 'questions.json'), JSON.stringify({ texts, erased }));
  return texts;
};

/** Returns the CPU time of each statement, with the Vault's tables in memory. */
const bareTimes = async (texts: readonly string[], folder: string): Promise<readonly number[]> => {
  using stack = new DisposableStack();
  const instance = stack.adopt(await DuckDBInstance.create(), (open) => open.closeSync());
  const duckdb = stack.adopt(await instance.connect(), (open) => open.closeSync());
  for (const table of Object.keys(COLUMNS))
    await duckdb.run(`CREATE TABLE ${table} AS FROM '${folder}/north/${table}.csv'`);
  const times: number[] = [];
  for (const text of texts) {
    const begun = processorMs();
    await rowsOf(duckdb, text);
    times.push(processorMs() - begun);
  }
  return times;
};

const measured = (folder: string): LinkFigures =>
  JSON.parse(execFileSync(process.execPath, [join(import.meta.dirname, 'measure.ts'), folder], { encoding: 'utf8' }));

const hostileLinks = (scale: number): BenchTable => {
  const args = [...EXECUTOR_V8_FLAGS.split(' '), join(import.meta.dirname, 'hostile.ts'), String(Math.min(scale, 1))];
  return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' }));
};

export const links = async (scale: number): Promise<BenchReport> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-bench-'));
  progress(`Generating TPC-H at scale ${scale}`);
  const texts = await writeFiles(scale, folder.path);
  progress('Asking a trial and a Vault');
  const { questions, volume } = measured(folder.path);
  const bare = await bareTimes(texts, folder.path);
  const rows = [
    ...FIGURES.map(([figure, msOf]) => [figure, ...questions.map((times) => seconds(msOf(times)))]),
    ['bare DuckDB, with the tables in memory', ...bare.map((ms) => seconds(ms))],
  ];
  progress('Running the slowest linked tables');
  return {
    name: 'links',
    work: [
      `A third of the customers of TPC-H at scale ${scale}, in one Vault, with the columns that the two questions need. Its volume has ${mebibytes(volume)}. Each figure covers all Tasks of a question, and is one run.`,
      "A wait is the timing padding on the reference machine, and the time to update the snapshot. The masters' steps are left out. All other times are CPU times. The import adds about 1 % of lines. A trial's time covers its snapshots and executors, without planning and printing. Its second question finds its table sorted by the first.",
      "The second table has the slowest cases of following a link. Its padding is scaled by this machine's speed, as an executor's is, so a figure above 1 is an overrun.",
    ],
    tables: [{ head: ['figure', ...NAMES], rows }, hostileLinks(scale)],
  };
};
