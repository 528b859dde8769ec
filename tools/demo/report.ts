/** The demo's first question: a report in SQL, and its answer beside the truth. */
import { join } from 'node:path';
import { answerText, type PrintedAnswer } from './answer-text.ts';
import { repository } from './folders.ts';
import type { DemoScenario } from './scenario.ts';
import { compareWithTruth, type SqlAnswer, type TruthTables } from './truth.ts';

export const REPORT_FILE = join(repository, 'examples/sql/report.sql');
export const REPORT_TASK = 'coffee-report';
/** The rest of the budget is left for the reader's own questions. */
export const REPORT_BUDGET = ['--budget', '40%'];

/** Runs the plugin as the submitter, and returns what it printed. Throws if it fails. */
export const asRoastery = async ({ group, as }: DemoScenario, ...args: readonly string[]): Promise<string> => {
  const identity = ['--keys', group.keys('submitter-roastery'), '-n', 'roastery'];
  const { code, stdout, stderr } = await group.symphonyAs(as.roastery, ...args, ...identity);
  if (code !== 0) throw new Error(`kubectl symphony ${args[0]}: ${stdout}${stderr}`);
  return stdout.trimEnd();
};

export const sqlAnswersOf = async (scenario: DemoScenario, task: string): Promise<readonly SqlAnswer[]> =>
  (JSON.parse(await asRoastery(scenario, 'result', `task/${task}`, '-o', 'json')) as { statements: SqlAnswer[] })
    .statements;

/** Takes what `sql -o json` printed, and returns it as text with the truth beside each number. */
export const besideTruth = async (scenario: DemoScenario, json: string, from: TruthTables): Promise<string> => {
  const answer = JSON.parse(json) as PrintedAnswer;
  return answerText(answer, await compareWithTruth(scenario.data, answer.statements, from));
};
