/**
 * Times TPC-H's queries on one Vault's segments, in turns with DuckDB and the last release. All
 * read Parquet files on one thread, and no figure includes loading.
 */
import { mkdtempDisposableSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { DuckDBInstance, type DuckDBConnection } from '@duckdb/node-api';
import { EXECUTOR_V8_FLAGS } from '@scs/executor/internal/machine.ts';
import { segmentFormat } from '@scs/proto';
import { StoredPlan } from '@scs/protocol/plan';
import { digits, LEFT_OUT, median, milliseconds, seconds, times } from '../figures.ts';
import { importOnLastRelease, LAST_RELEASE } from '../last-release.ts';
import * as thisRelease from '../links/one-vault.ts';
import type { BenchReport, BenchTable } from '../report.ts';
import { smartNoiseMs } from './peer-speed.ts';
import { generate, progress, rowsOf } from './tpch.ts';

type Release = typeof thisRelease;
/** SmartNoise SQL refuses joins, which all other queries have. */
const PEER_QUERIES = new Set(['Q1', 'Q6']);

/** Long texts that no query reads would only prolong the import. */
const COLUMNS = {
  customer: '* EXCLUDE (c_name, c_address, c_comment)',
  orders: '* EXCLUDE (o_clerk)',
  lineitem: '* EXCLUDE (l_shipinstruct, l_comment)',
  part: '* EXCLUDE (p_comment)',
  partsupp: '* EXCLUDE (ps_comment)',
  supplier: '* EXCLUDE (s_address, s_phone, s_comment)',
  nation: '* EXCLUDE (n_comment)',
  region: '* EXCLUDE (r_comment)',
};

/** Replaces DuckDB's tables by Parquet files with the rows of the Vault's CSV files. */
const moveToParquet = async (duckdb: DuckDBConnection, csvFolder: string, folder: string): Promise<void> => {
  for (const [table, columns] of Object.entries(COLUMNS)) {
    const file = `'${folder}/${table}.parquet'`;
    await duckdb.run(`CREATE OR REPLACE TABLE ${table} AS SELECT ${columns} FROM ${table} LIMIT 0;
      COPY ${table} FROM '${csvFolder}/${table}.csv';
      COPY ${table} TO ${file} (${segmentFormat()}); DROP TABLE ${table}; CREATE VIEW ${table} AS FROM ${file}`);
  }
};

interface Contender {
  readonly release: Release;
  /** The Tasks of each query, by its text. */
  readonly tasks: ReadonlyMap<string, readonly thisRelease.OpenedTask[]>;
}

/** Each release plans the queries, imports the files and cuts its segments with its own code. */
const contenderOf = async (
  release: Release,
  texts: readonly string[],
  csvFolder: string,
  folder: string,
): Promise<Contender> => {
  await using stack = new AsyncDisposableStack();
  const path = mkdtempSync(join(folder, 'vault-'));
  progress('Importing the files');
  const records = stack.use(await release.customersIn(csvFolder, texts.join('\n')));
  const store = await release.filledStore(records, path, stack);
  const tasks = new Map<string, thisRelease.OpenedTask[]>();
  for (const text of texts) {
    progress(`Planning query ${tasks.size + 1} of ${texts.length}`);
    const answer = await release.askTrial(records, text);
    tasks.set(text, await release.openTasks(store, answer.tasks, records.vaults()[0]!.people, path));
  }
  return { release, tasks };
};

interface Times extends thisRelease.SliceTimes {
  readonly wait: number;
}
interface Timing {
  readonly name: string;
  readonly tasks: number;
  readonly bare: number;
  readonly now: Times;
  readonly before: Times | undefined;
}

const timeQuery = async (
  duckdb: DuckDBConnection,
  contenders: readonly Contender[],
  text: string,
  runs: number,
): Promise<Omit<Timing, 'name'>> => {
  const turns = contenders.map(({ release, tasks }) => ({
    release,
    tasks: tasks.get(text)!,
    samples: new Array<thisRelease.SliceTimes>(),
  }));
  const bare: number[] = [];
  while (bare.length < runs) {
    for (const { release, tasks, samples } of turns) samples.push(await release.runSlices(tasks));
    bare.push(await thisRelease.cpuMs(() => duckdb.runAndReadAll(text)));
  }
  const measured: Times[] = [];
  for (const { release, tasks, samples } of turns) {
    const executor = median(samples.map((sample) => sample.executor));
    measured.push({ executor, padding: samples[0]!.padding, wait: await release.waitMs(tasks) });
  }
  return { tasks: turns[0]!.tasks.length, bare: median(bare), now: measured[0]!, before: measured[1] };
};

/**
 * Throws unless the last release's plans give its sums in either executor, on the other's files.
 */
const checkMixedReleases = async (now: Contender, before: Contender, text: string): Promise<void> => {
  const task = before.tasks.get(text)!.at(-1)!;
  // The last release holds a plan in its stored form.
  await now.release.runSlices([{ ...task, plan: StoredPlan.parse(task.plan) }]);
  await before.release.runSlices([{ ...task, ranges: now.tasks.get(text)!.at(-1)!.ranges }]);
};

const besideDuckDb = (timings: readonly Timing[]): BenchTable => {
  const medianRatio = (figure: keyof Times): string =>
    times(median(timings.map(({ now, bare }) => now[figure] / bare)), 1);
  const rows = timings.map(({ name, tasks, bare, now: { executor, wait } }) => [
    name,
    String(tasks),
    milliseconds(bare),
    milliseconds(executor),
    times(executor, bare),
    seconds(wait),
    times(wait, bare),
  ]);
  return {
    head: ['query', 'Tasks', 'DuckDB', 'work', 'work / DuckDB', 'wait', 'wait / DuckDB'],
    rows: [...rows, ['median', '', '', '', medianRatio('executor'), '', medianRatio('wait')]],
  };
};

const besideLastRelease = (timings: readonly Timing[]): BenchTable => {
  const rowOf = (name: string, summed: readonly Timing[]): string[] => {
    const total = (when: 'now' | 'before', figure: keyof Times): number =>
      summed.reduce((sum, timing) => sum + timing[when]![figure], 0);
    const own = [name, seconds(total('now', 'padding'))];
    if (!summed[0]!.before) return [...own, LEFT_OUT];
    const ratio = (figure: keyof Times): string => digits(total('now', figure) / total('before', figure), 2);
    return [...own, seconds(total('before', 'padding')), ratio('padding'), ratio('executor'), ratio('wait')];
  };
  return {
    head: ['query', 'padding', `in ${LAST_RELEASE.name}`, 'ratio', 'ratio of work', 'ratio of waits'],
    rows: [...timings.map((timing) => rowOf(timing.name, [timing])), rowOf('all together', timings)],
  };
};

interface Size {
  readonly scale: number;
  readonly runs: number;
  readonly questions: readonly number[];
  readonly hasPeers: boolean;
}

export const tpchSpeed = async ({ scale, runs, questions, hasPeers }: Size): Promise<BenchReport> => {
  using stack = new DisposableStack();
  const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'scs-bench-')));
  const duckdb = await stack.adopt(await DuckDBInstance.create(), (instance) => instance.closeSync()).connect();
  const csvFolder = join(path, 'north');
  const peerFile = join(path, 'lines.parquet');
  progress(`Generating TPC-H at scale ${scale}`);
  await generate(duckdb, scale, [csvFolder], COLUMNS);
  await moveToParquet(duckdb, csvFolder, path);
  const withCustomers = 'SELECT o_custkey AS subject, lineitem.* FROM lineitem JOIN orders ON l_orderkey = o_orderkey';
  const [[lines] = []] = await rowsOf(
    duckdb,
    `COPY (${withCustomers} ORDER BY 1) TO '${peerFile}' (${segmentFormat()})`,
  );
  const queries = await rowsOf(duckdb, `FROM tpch_queries() WHERE query_nr IN (${questions.join()})`);
  const texts = queries.map(([, text]) => text!);

  const now = await contenderOf(thisRelease, texts, csvFolder, path);
  const lastRelease = await importOnLastRelease<Release>('tools/bench/links/one-vault.ts');
  if (lastRelease) progress(`The same with ${LAST_RELEASE.name}`);
  const before = lastRelease && (await contenderOf(lastRelease, texts, csvFolder, path));

  // V8 would keep a query's machine code from one run to the next, which a slice's new plan can't use.
  setFlagsFromString(`${EXECUTOR_V8_FLAGS} --no-wasm-native-module-cache`);
  await duckdb.run('SET threads = 1');
  const timings: Timing[] = [];
  const peerRows: string[][] = [];
  for (const [number, text] of queries) {
    const name = `Q${number}`;
    if (before) await checkMixedReleases(now, before, text!);
    const timing = { name, ...(await timeQuery(duckdb, before ? [now, before] : [now], text!, runs)) };
    const { executor, wait } = timing.now;
    progress(`${name}: ${milliseconds(executor)}, ${times(executor, timing.bare)} DuckDB, and waits ${seconds(wait)}`);
    timings.push(timing);
    if (!hasPeers || !PEER_QUERIES.has(name)) continue;
    const peer = median(await smartNoiseMs(name, peerFile, runs));
    peerRows.push([name, milliseconds(peer), times(executor, peer), times(wait, peer)]);
  }
  const peerTable = { head: ['query', 'SmartNoise SQL', 'work / SmartNoise', 'wait / SmartNoise'], rows: peerRows };
  return {
    name: 'tpch-speed',
    work: [
      `One Vault has a third of TPC-H's customers at scale ${scale}, with ${Number(lines).toLocaleString('en')} lines and the columns that the queries name. CPU times are ${runs === 1 ? 'one run' : `the median of ${runs} runs`} on one thread, and a wait is one run.`,
      "The work includes compiling each Task and probing the machine's speed. It leaves out clearing the memory after a Task.",
    ],
    tables: [besideDuckDb(timings), besideLastRelease(timings), ...(peerRows.length > 0 ? [peerTable] : [])],
  };
};
