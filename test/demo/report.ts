/** The demo's first question: a report in SQL, and its answer beside the truth. */
import { join } from 'node:path';
import { tableLines } from '@scs/client/internal/sql/output/text.ts';
import { repository } from './folders.ts';
import type { DemoScene } from './scenario.ts';
import { compareWithTruth, type ComparedNumber, type SqlAnswer, type TruthTables } from './truth.ts';

export const REPORT_FILE = join(repository, 'examples/sql/report.sql');
export const REPORT_TASK = 'coffee-report';
/** The rest of the budget is left for the reader's own questions. */
export const REPORT_BUDGET = ['--budget', '40%'];

/** Runs the plugin as the submitter, and returns what it printed. Throws if it fails. */
export const asRoastery = async ({ group, as }: DemoScene, ...args: readonly string[]): Promise<string> => {
  const identity = ['--keys', group.keys('submitter-roastery'), '-n', 'roastery'];
  const { code, stdout, stderr } = await group.symphonyAs(as.roastery, ...args, ...identity);
  if (code !== 0) throw new Error(`kubectl symphony ${args[0]}: ${stdout}${stderr}`);
  return stdout.trimEnd();
};

export const sqlAnswersOf = async (scene: DemoScene, task: string): Promise<readonly SqlAnswer[]> =>
  (JSON.parse(await asRoastery(scene, 'result', `task/${task}`, '-o', 'json')) as { statements: SqlAnswer[] })
    .statements;

const formatted = (number: number | null | undefined): string => number?.toLocaleString('en-US') ?? 'none';

const holds = ({ low, high, truth = 0 }: ComparedNumber): boolean =>
  (low ?? -Infinity) <= truth && truth <= (high ?? Infinity);

/** Returns one table for each statement of the report, and how many intervals hold the truth. */
export const besideTruth = async (scene: DemoScene, task: string, from?: TruthTables): Promise<string> => {
  const answers = await sqlAnswersOf(scene, task);
  const compared = await compareWithTruth(scene.data, answers, from);
  const tables = compared.map((numbers, i) => [
    `-- ${answers[i]!.title}`,
    ...tableLines([
      { cells: ['', ...numbers.map(({ cell }) => cell)] },
      { cells: ['', ...numbers.map(({ column }) => column)] },
      { cells: ['answer', ...numbers.map(({ value }) => formatted(value))], alignRight: true },
      {
        cells: ['95 %', ...numbers.map(({ low, high }) => `${formatted(low)} to ${formatted(high)}`)],
        alignRight: true,
      },
      { cells: ['truth', ...numbers.map(({ truth }) => formatted(truth))], alignRight: true },
      { cells: ['', ...numbers.map((number) => (holds(number) ? '' : 'missed'))] },
    ]),
  ]);
  const all = compared.flat();
  const verdict = `${all.filter(holds).length} of ${all.length} intervals hold the truth. In the long run, 95 of 100 should.`;
  return [...tables.map((lines) => lines.join('\n')), verdict].join('\n\n');
};
