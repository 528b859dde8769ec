/** The CPU time of whole commands of the bundled plugin, beside bare Node. */
import { mkdtempDisposableSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { linkDuckDb } from '../../cli/build.ts';
import { writeCachedPlugin } from '../demo/bundles.ts';
import { say } from '../scripts/host/progress.ts';
import { median, milliseconds, times } from './figures.ts';
import { measureNode } from './node-process.ts';
import type { BenchReport } from './report.ts';

const CHECK = ['sql', '--check', '--catalogue', 'examples/demo/catalogue.yaml', '-f', 'examples/sql/report.sql'];
const QUESTION = 'SELECT sex, avg(creatinine) FROM patient GROUP BY 1';
const README_TRY = [
  'try',
  '--policy=study',
  '--data=examples/try/north.csv',
  '--data=examples/try/south.csv',
  QUESTION,
];

interface Build {
  readonly plugin: string;
  /** A home in which the plugin has run before. */
  readonly home: string;
}

interface Command {
  readonly name: string;
  readonly args: readonly string[];
  /** Each run gets a new home, and so finds no compiled code. */
  readonly isFirstRun?: boolean;
}

const COMMANDS: readonly Command[] = [
  { name: 'version', args: ['version'] },
  { name: '--help', args: ['--help'] },
  { name: 'sql --check', args: CHECK },
  { name: 'the same for the first time', args: CHECK, isFirstRun: true },
  { name: "the README's try", args: README_TRY },
];

/** The plugin keeps its compiled code below `home`. */
const cpuMsOf = async (args: readonly string[], home: string): Promise<number> =>
  (await measureNode(args, { HOME: home, TMPDIR: home })).cpuMs;

const newHome = (folder: string): string => mkdtempSync(join(folder, 'home-'));

/** Builds this tree's plugin, which comes first, and warms up each build's home. */
const prepareBuilds = async (folder: string, otherPlugin: string | undefined): Promise<Build[]> => {
  linkDuckDb(folder);
  const plugins = [await writeCachedPlugin(join(folder, 'kubectl-symphony'))];
  if (otherPlugin) plugins.push(resolve(otherPlugin));
  const builds = plugins.map((plugin) => ({ plugin, home: newHome(folder) }));
  for (const { plugin, home } of builds) for (const args of [CHECK, README_TRY]) await cpuMsOf([plugin, ...args], home);
  return builds;
};

/** Runs bare Node and each build in turn, and returns the table's row of their medians. */
const measureCommand = async (
  { name, args, isFirstRun }: Command,
  builds: readonly Build[],
  runs: number,
  folder: string,
): Promise<string[]> => {
  say(`    ${name}`);
  const bareRunsMs: number[] = [];
  const runsMs = builds.map((): number[] => []);
  while (bareRunsMs.length < runs) {
    bareRunsMs.push(await cpuMsOf(['-e', '0'], folder));
    for (const [i, { plugin, home }] of builds.entries())
      runsMs[i]!.push(await cpuMsOf([plugin, ...args], isFirstRun ? newHome(folder) : home));
  }
  const bareMs = median(bareRunsMs);
  const buildsMs = runsMs.map(median);
  return [name, milliseconds(buildsMs[0]!), milliseconds(bareMs), ...buildsMs.map((ms) => times(ms, bareMs))];
};

export const pluginStart = async (runs: number): Promise<BenchReport> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-bench-'));
  const otherPlugin = process.env['OTHER_PLUGIN'];
  const builds = await prepareBuilds(folder.path, otherPlugin);
  const rows: string[][] = [];
  for (const command of COMMANDS) rows.push(await measureCommand(command, builds, runs, folder.path));
  const head = ['command', 'CPU time', 'bare Node', 'times'];
  if (otherPlugin) head.push('the other build');
  return {
    name: 'start',
    work: [
      `The median of ${runs} runs of each command, in turn with bare Node. \`sql --check\` plans two statements over the demo's catalogue.`,
    ],
    tables: [{ head, rows }],
  };
};
