/** The CPU time of whole commands of the bundled plugin, beside bare Node and bare DuckDB. */
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { linkDuckDb } from '../../cli/build.ts';
import { writeCachedPlugin } from '../demo/bundles.ts';
import { say } from '../scripts/host/progress.ts';
import { digits, median, milliseconds } from './figures.ts';
import { ROOT } from './page.ts';
import { statOf } from './processes.ts';
import type { BenchReport } from './report.ts';

const CHECK = ['sql', '--check', '--catalogue', 'examples/demo/catalogue.yaml', '-f', 'examples/sql/report.sql'];
const QUESTION = 'SELECT sex, avg(creatinine) FROM patient GROUP BY 1';
const README_TRY = ['try', '--data', 'examples/try/north.csv', '--data', 'examples/try/south.csv', QUESTION];
/** The columns of made-up patient `i`. The factors only scatter the values. */
const PATIENT = `i AS id, 'p' || i || '@example.org' AS email, ['F', 'M'][1 + i % 2] AS sex, 18 + i * 7 % 73 AS age,
  i % 5 = 0 AS smoker, ((50 + i * 31 % 101 + 20 * (i % 2)) / 100)::DECIMAL(3, 2) AS creatinine,
  DATE '2025-01-01' + (i * 13 % 365)::INTEGER AS enrolled, 'diagnosis ' || i % 7 AS diagnosis`;
/** A script for `node -e` that runs its argument as SQL. */
const DUCKDB = `require('@duckdb/node-api').DuckDBInstance.create(':memory:', { threads: '2' })
  .then((instance) => instance.connect())
  .then((connection) => connection.runAndReadAll(process.argv[1]))`;
/**
 * The baseline of Node is the mean of this many starts. Linux counts in steps of 10 ms, and a bare
 * Node takes only a few.
 */
const BARE_REPEATS = 12;

const childrenMs = (): number => statOf(readFileSync('/proc/self/stat', 'utf8')).childrenMs;

/**
 * Returns the mean CPU time of running Node with `args`. The plugin keeps its compiled code below
 * `home`. Node's own cache is off, as it is for users.
 */
const processorMs = (args: readonly string[], home: string, repeats = 1): number => {
  const before = childrenMs();
  for (let i = 0; i < repeats; i++)
    execFileSync(process.execPath, args, { cwd: ROOT, env: { HOME: home, TMPDIR: home }, stdio: 'pipe' });
  return (childrenMs() - before) / repeats;
};

interface Build {
  readonly plugin: string;
  /** A home in which the plugin has run before. */
  readonly home: string;
}

interface Command {
  readonly name: string;
  readonly args: readonly string[];
  readonly baseline: { readonly name: string; readonly measureMs: () => number };
  /** Each run gets a new home, and so finds no compiled code. */
  readonly isFirstRun?: boolean;
}

const newHome = (folder: string): string => mkdtempSync(join(folder, 'home-'));

/** Builds this tree's plugin, which comes first, and warms up each build's home. */
const prepareBuilds = async (folder: string, otherPlugin: string | undefined): Promise<Build[]> => {
  linkDuckDb(folder);
  const plugins = [await writeCachedPlugin(join(folder, 'kubectl-symphony'))];
  if (otherPlugin) plugins.push(resolve(otherPlugin));
  const builds = plugins.map((plugin) => ({ plugin, home: newHome(folder) }));
  for (const { plugin, home } of builds) {
    processorMs([plugin, ...CHECK], home);
    processorMs([plugin, ...README_TRY], home);
  }
  return builds;
};

/** Runs the baseline and each build in turn, and returns the table's row of their medians. */
const measureCommand = (command: Command, builds: readonly Build[], runs: number, folder: string): string[] => {
  const { name, args, baseline, isFirstRun } = command;
  say(`    ${name}`);
  const rounds = Array.from({ length: runs }, () => ({
    bareMs: baseline.measureMs(),
    buildsMs: builds.map(({ plugin, home }) => processorMs([plugin, ...args], isFirstRun ? newHome(folder) : home)),
  }));
  const bareMs = median(rounds.map((round) => round.bareMs));
  const buildsMs = builds.map((_, i) => median(rounds.map((round) => round.buildsMs[i]!)));
  const ratios = buildsMs.map((ms) => `${digits(ms / bareMs)} x`);
  return [name, milliseconds(buildsMs[0]!), `${baseline.name}, ${milliseconds(bareMs)}`, ...ratios];
};

export const pluginStart = async (records: number, runs: number): Promise<BenchReport> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-bench-'));
  const file = join(folder.path, 'patients-2025-all.csv');
  const inDuckDb = (sql: string): number => processorMs(['-e', DUCKDB, sql], folder.path);
  inDuckDb(`COPY (SELECT ${PATIENT} FROM range(${records}) t(i)) TO '${file}'`);
  const otherPlugin = process.env['OTHER_PLUGIN'];
  const builds = await prepareBuilds(folder.path, otherPlugin);

  const node = { name: 'Node', measureMs: () => processorMs(['-e', '0'], folder.path, BARE_REPEATS) };
  const duckDb = { name: 'DuckDB', measureMs: () => inDuckDb(`CREATE TABLE patient AS FROM '${file}'; ${QUESTION}`) };
  const commands: Command[] = [
    { name: 'version', args: ['version'], baseline: node },
    { name: '--help', args: ['--help'], baseline: node },
    { name: 'sql --check', args: CHECK, baseline: node },
    { name: 'the same for the first time', args: CHECK, baseline: node, isFirstRun: true },
    { name: "the README's try", args: README_TRY, baseline: node },
    {
      name: `try on ${records.toLocaleString('en-US')} rows`,
      args: ['try', '--data', file, QUESTION],
      baseline: duckDb,
    },
  ];
  const rows = commands.map((command) => measureCommand(command, builds, runs, folder.path));
  const head = ['command', 'CPU time', 'baseline', 'times'];
  if (otherPlugin) head.push('the other build');
  return {
    name: 'start',
    work: [
      `The median of ${runs} runs of each command, in turn with its baseline. \`sql --check\` plans two statements over the demo's catalogue. The large file has eight columns and one row for each person. Bare DuckDB reads it into a table, and answers exactly.`,
    ],
    tables: [{ head, rows }],
  };
};
