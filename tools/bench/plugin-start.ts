/** Measures how long the bundled plugin takes to start, as every command must. */
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildPlugin } from '../../cli/build.ts';
import { median, milliseconds, times } from './figures.ts';
import type { BenchReport } from './report.ts';

/** The CPU time of the ended children, which Linux counts in hundredths of a second. */
const childrenMs = (): number => {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ');
  return 10 * (Number(fields[13]) + Number(fields[14]));
};

const example = (path: string): string => join(import.meta.dirname, '../../examples', path);
const CHECK = ['sql', '--check', '--catalogue', example('demo/catalogue.yaml'), '-f', example('sql/report.sql')];

/** The plugin keeps its compiled code below `home`. Node's own cache is off, as it is for users. */
const processorMs = (args: readonly string[], home: string): number => {
  const before = childrenMs();
  execFileSync(process.execPath, args, { env: { HOME: home } });
  return childrenMs() - before;
};

export const pluginStart = async (quick: boolean): Promise<BenchReport> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-bench-'));
  const runs = quick ? 3 : 5;
  const empty = join(folder.path, 'empty.cjs');
  writeFileSync(empty, '');
  const plugin = await buildPlugin(join(folder.path, 'kubectl-symphony'));
  const other = process.env['OTHER_PLUGIN'];
  const starts = Object.entries({
    'bare Node': () => processorMs([empty], folder.path),
    version: () => processorMs([plugin, 'version'], folder.path),
    '--help': () => processorMs([plugin, '--help'], folder.path),
    'sql --check': () => processorMs([plugin, ...CHECK], folder.path),
    'the same for the first time': () => processorMs([plugin, ...CHECK], mkdtempSync(join(folder.path, 'home-'))),
    ...(other && { 'the same by the other build': () => processorMs([other, ...CHECK], folder.path) }),
  });
  const rounds = Array.from({ length: runs }, (_, run) => {
    process.stderr.write(`round ${run + 1} of ${runs}\n`);
    return starts.map(([, start]) => start());
  });
  const ms = (i: number): number => median(rounds.map((round) => round[i]!));
  const rows = starts.map(([name], i) => [name, milliseconds(ms(i)), times(ms(i), ms(0))]);
  return {
    name: 'start',
    work: [
      `The median of ${runs} runs of each command, in turn with the others, in steps of 10 ms. \`sql --check\` plans two statements over the demo's catalogue.`,
    ],
    tables: [{ head: ['command', 'CPU time', 'times'], rows }],
  };
};
