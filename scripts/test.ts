/**
 * Implements `make test`: runs the checks and each kind of test, and prints times and totals. `node
 * scripts/test.ts unit e2e` runs only those. It continues after failures, so one run shows them
 * all.
 */
import { LONG_RUN } from '../protocol/src/testing/long-run.ts';
import { CHECKS, runChecks } from './testing/checks.ts';
import { runQuick } from './testing/quick.ts';
import {
  interrupt,
  isInterrupted,
  NOTHING,
  runCommand,
  say,
  secondsSince,
  sumOf,
  type Outcome,
} from './testing/stage.ts';
import { readTimes, recordTimes, TIMES_FILE } from './testing/times.ts';
import { runVitest } from './testing/vitest.ts';

interface Stage {
  readonly run: () => Promise<Outcome>;
  /** The time that it should take on two cores. A stage that takes longer gets a warning. */
  readonly budgetSeconds: number;
}

/**
 * Downloads the cluster's tools first, so that no test's timeout has to cover that. If it fails,
 * the tests report why.
 */
const onCluster = async (project: string): Promise<Outcome> => {
  await runCommand('node', ['test/cluster/cluster.ts', 'tools']);
  return isInterrupted() ? NOTHING : runVitest([project]);
};

const STAGES: Readonly<Record<string, Stage>> = {
  checks: { run: () => runChecks(CHECKS), budgetSeconds: 70 },
  // They run together, so that neither's longest test leaves a core idle.
  'unit and contracts': { run: () => runVitest(['unit', 'contracts']), budgetSeconds: 660 },
  integration: { run: () => onCluster('integration'), budgetSeconds: 470 },
  e2e: { run: () => onCluster('e2e'), budgetSeconds: 600 },
  unit: { run: () => runVitest(['unit']), budgetSeconds: 600 },
  contracts: { run: () => runVitest(['contracts']), budgetSeconds: 90 },
  quick: { run: runQuick, budgetSeconds: 150 },
};
/** Their budgets add up to 30 minutes. */
const EVERYTHING = ['checks', 'unit and contracts', 'integration', 'e2e'];

const column = (seconds: number): string => `${seconds.toFixed(1).padStart(7)} s`;

const slowestOf = (files: readonly string[]): string[] =>
  Object.entries(readTimes().files)
    .filter(([file]) => files.includes(file))
    .slice(0, 10)
    .map(([file, { seconds }]) => `${column(seconds)}  ${file}`);

const besideBudget = (name: string, seconds: number, budgetSeconds: number): string => {
  if (LONG_RUN) return `${column(seconds)}  ${name}`;
  const warning = seconds > budgetSeconds ? '  (warning: over its budget)' : '';
  return `${column(seconds)} of ${String(budgetSeconds).padStart(4)} s  ${name}${warning}`;
};

const counted = ({ passed, failed, skipped }: Outcome): string =>
  `${passed} passed, ${failed} failed, ${skipped} skipped`;

const stageNamed = (name: string): Stage => {
  const stage = STAGES[name];
  if (stage) return stage;
  say(`There is no stage ${name}. Stages: ${Object.keys(STAGES).join(', ')}.`);
  return process.exit(2);
};

const names = process.argv.length > 2 ? process.argv.slice(2) : EVERYTHING;
const stages = names.map((name) => ({ name, ...stageNamed(name) }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, interrupt);

const start = Date.now();
const outcomes: Outcome[] = [];
const timeLines: string[] = [];
for (const { name, run, budgetSeconds } of stages) {
  if (isInterrupted()) break;
  say(`\n==> ${name}`);
  const began = Date.now();
  const outcome = await run();
  const seconds = secondsSince(began);
  say(`==> ${name}: ${counted(outcome)} in ${seconds.toFixed(1)} s`);
  outcomes.push(outcome);
  timeLines.push(besideBudget(name, seconds, budgetSeconds));
  recordTimes({ stages: { [name]: seconds } });
}

const total = sumOf(outcomes);
const { failures, files } = total;
if (files.length > 0) say(`\nThe slowest files:\n${slowestOf(files).join('\n')}`);
say(`\nThe stages (${TIMES_FILE} has all times):\n${timeLines.join('\n')}`);
for (const failure of failures) say(`\n${failure}`);
if (failures.length > 0) say(`\nIn short:\n${failures.flatMap((failure) => failure.split('\n', 2)).join('\n')}`);
say(`\n${isInterrupted() ? 'Interrupted' : 'Done'} after ${secondsSince(start).toFixed(1)} s.`);
say(counted(total));
process.exitCode = isInterrupted() ? 130 : total.failed > 0 || total.passed === 0 ? 1 : 0;
