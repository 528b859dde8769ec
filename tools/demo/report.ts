/** The demo's first question: a report in SQL, and its answer beside the truth. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { answerText, type PrintedAnswer } from './answer-text.ts';
import { repository } from './folders.ts';
import type { DemoScenario } from './scenario.ts';
import { compareWithTruth, type SqlAnswer, type TruthTables } from './truth.ts';

export const REPORT_FILE = join(repository, 'examples/sql/report.sql');
export const REPORT_TASK = 'coffee-report';
/** The rest of the budget is left for the reader's own questions. */
export const REPORT_BUDGET_PERCENT = 40;
/** In the demo, epsilon 1 is a submitter's whole budget, and the cost grows with its square. */
const REPORT_EPSILON = Math.sqrt(REPORT_BUDGET_PERCENT / 100).toFixed(3);

export const reportManifest = (): string => `apiVersion: ${API_VERSION}
kind: Task
metadata: { name: ${REPORT_TASK}, namespace: roastery }
spec:
  class: query
  usage: analytics
  sql: |
${readFileSync(REPORT_FILE, 'utf8')
  .trimEnd()
  .replaceAll(/^(?=.)/gm, '    ')}
  privacy: { epsilon: "${REPORT_EPSILON}", minimumResultCardinality: 10 }
  coordination: { quorum: all }
  maxFee: "20"
`;

/**
 * Describes the cost of the earlier Task that found the contribution bounds. The printed answer
 * states only the cost of the Task that answered.
 */
export const boundsCost = ({ metadata, spec, status }: Task): string => {
  const percent = Math.round(100 * (Number(spec.privacy.epsilon) / Number(REPORT_EPSILON)) ** 2);
  return `Finding the bounds cost another ${status?.fee?.quoted} SYM, and ${percent} % of the question's budget (task/${metadata.name}).`;
};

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

/** Takes an answer in JSON, and returns it as text with the truth beside each number. */
export const besideTruth = async (scenario: DemoScenario, json: string, from: TruthTables): Promise<string> => {
  const answer = JSON.parse(json) as PrintedAnswer;
  return answerText(answer, await compareWithTruth(scenario.data, answer.statements, from));
};
