/** The CPU time of whole commands of the bundled plugin, beside bare Node and bare DuckDB. */
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { buildPlugin, linkDuckDb } from '../../cli/build.ts';
import { say } from '../scripts/host/progress.ts';
import { digits, median, milliseconds } from './figures.ts';
import { ROOT } from './page.ts';
import { statOf } from './processes.ts';
import type { BenchReport } from './report.ts';

const CHECK = ['sql', '--check', '--catalogue', 'examples/demo/catalogue.yaml', '-f', 'examples/sql/report.sql'];
const QUESTION = 'SELECT sex, avg(creatinine) FROM patient GROUP BY 1';
const README_TRY = ['try', '--data', 'examples/try/north.csv', '--data', 'examples/try/south.csv', QUESTION];
const PATIENT = `i AS id, 'p' || i || '@example.org' AS email, ['F', 'M'][1 + i % 2] AS sex, 18 + i * 7 % 73 AS age,
  i % 5 = 0 AS smoker, ((50 + i * 31 % 101 + 20 * (i % 2)) / 100)::DECIMAL(3, 2) AS creatinine,
  DATE '2025-01-01' + (i * 13 % 365)::INTEGER AS enrolled, 'diagnosis ' || i % 7 AS diagnosis`;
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

export const pluginStart = async (records: number, runs: number): Promise<BenchReport> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-bench-'));
  const newHome = (): string => mkdtempSync(join(folder.path, 'home-'));
  const file = join(folder.path, 'patients-2025-all.csv');
  const inDuckDb = (sql: string): number => processorMs(['-e', DUCKDB, sql], folder.path);
  inDuckDb(`COPY (SELECT ${PATIENT} FROM range(${records}) t(i)) TO '${file}'`);
  linkDuckDb(folder.path);
  const otherPlugin = process.env['OTHER_PLUGIN'];
  const plugins = [
    await buildPlugin(join(folder.path, 'kubectl-symphony')),
    ...(otherPlugin ? [resolve(otherPlugin)] : []),
  ];
  const builds = plugins.map((plugin) => ({ plugin, home: newHome() }));
  for (const { plugin, home } of builds) for (const args of [CHECK, README_TRY]) processorMs([plugin, ...args], home);

  const baselines = {
    Node: () => processorMs(['-e', '0'], folder.path, BARE_REPEATS),
    DuckDB: () => inDuckDb(`CREATE TABLE patient AS FROM '${file}'; ${QUESTION}`),
  };
  const row = (name: string, args: readonly string[], bare: keyof typeof baselines, isFirst = false): string[] => {
    say(`    ${name}`);
    const rounds = Array.from({ length: runs }, () => ({
      bareMs: baselines[bare](),
      ms: builds.map(({ plugin, home }) => processorMs([plugin, ...args], isFirst ? newHome() : home)),
    }));
    const bareMs = median(rounds.map((round) => round.bareMs));
    const ms = builds.map((_, i) => median(rounds.map((round) => round.ms[i]!)));
    const ratios = ms.map((buildMs) => `${digits(buildMs / bareMs)} x`);
    return [name, milliseconds(ms[0]!), `${bare}, ${milliseconds(bareMs)}`, ...ratios];
  };
  const rows = [
    row('version', ['version'], 'Node'),
    row('--help', ['--help'], 'Node'),
    row('sql --check', CHECK, 'Node'),
    row('the same for the first time', CHECK, 'Node', true),
    row("the README's try", README_TRY, 'Node'),
    row(`try on ${records.toLocaleString('en-US')} rows`, ['try', '--data', file, QUESTION], 'DuckDB'),
  ];
  return {
    name: 'start',
    work: [
      `The median of ${runs} runs of each command, in turn with its baseline. \`sql --check\` plans two statements over the demo's catalogue. The large file has eight columns and one row for each person. Bare DuckDB reads it into a table, and answers exactly.`,
    ],
    tables: [{ head: ['command', 'CPU time', 'baseline', 'times', ...(otherPlugin ? ['the other build'] : [])], rows }],
  };
};
