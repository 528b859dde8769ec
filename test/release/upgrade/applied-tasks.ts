/** The Tasks that the old signer leaves to the new one: two schedules, an edited Task and a stalled one. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { API_VERSION, RUN_OF_LABEL, type Task } from '@scs/protocol/resources';
import { say } from '../../../tools/scripts/host/progress.ts';
import { userKubeconfig } from '../../../tools/cluster/cluster.ts';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { readAnswer } from '../../../tools/demo/signer.ts';
import { completedTasks, eventually, inGroup, STALLS_LABEL } from './operator.ts';
import { answerTimes, signedTasks } from './task-history.ts';

const PERIOD_MS = 2 * 60_000;
const EACH_PERIOD = '*/2 * * * *';
/** Its next time is about half a year away. */
const YEARLY = `0 6 1 ${((new Date().getUTCMonth() + 6) % 12) + 1} *`;

const buyersOf = (group: string): object => ({
  usage: 'marketing',
  sql: `SELECT age_group, count(DISTINCT subject) FROM retail.purchase WHERE product_group = '${group}' GROUP BY 1`,
});
/** A Task that finds its bound comes first. */
const SPEND = { usage: 'marketing', sql: 'SELECT age_group, sum(spend) FROM retail.purchase GROUP BY 1' };

const roastery = () => kubectlOf(userKubeconfig('roastery'));
const taskOf = async (name: string): Promise<Task> =>
  JSON.parse(await (await roastery())('get', 'task', name, '-n', 'roastery', '-o', 'json')) as Task;
const answerOf = async (name: string): Promise<string> => readAnswer(await roastery(), name, 'result.csv');

const untilShown = (name: string, type: string): Promise<true> =>
  eventually(`task/${name} to be ${type}`, async () => {
    const { metadata, status } = await taskOf(name);
    const shown = status?.conditions?.find((condition) => condition.status === 'True');
    return status?.observedGeneration === metadata.generation && shown?.type === type;
  });

const apply = async (name: string, spec: object, condition = 'Ready'): Promise<void> => {
  const labels = condition === 'Stalled' ? { [STALLS_LABEL]: 'true' } : {};
  const manifest = { apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace: 'roastery', labels }, spec };
  await (await roastery()).applyText(JSON.stringify(manifest));
  await untilShown(name, condition);
};

export const runsOf = (name: string): string[] =>
  [...signedTasks.values()]
    .filter(({ metadata }) => metadata.labels?.[RUN_OF_LABEL] === name)
    .map(({ metadata }) => metadata.name);

/** Returns the facts that the upgrade must leave as they are. */
const restingTasks = async (): Promise<object> => {
  for (const name of ['yearly', 'edited']) await untilShown(name, 'Ready');
  await untilShown('misspelt', 'Stalled');
  return {
    runs: ['yearly', 'edited', 'misspelt'].map(runsOf),
    answers: [await answerOf('yearly'), await answerOf('edited')],
    nextRunAt: (await taskOf('yearly')).status!.signer!.nextRunAt,
    reason: (await taskOf('misspelt')).status!.reason,
  };
};

const before = { tasks: {}, firstAnswer: '' };

export const applyRestingTasks = async (): Promise<void> => {
  await apply('yearly', { ...SPEND, schedule: YEARLY });
  await apply('edited', buyersOf('coffee'));
  before.firstAnswer = await answerOf('edited');
  await apply('edited', SPEND);
  assert.notEqual(await answerOf('edited'), before.firstAnswer);
  await apply('misspelt', { usage: 'marketing', sql: 'SELECT count(*) FROM retail.purchaces' }, 'Stalled');
  await completedTasks();
  before.tasks = await restingTasks();
};

/** The new signer has seen them all, because only it writes a schedule's share. */
export const assertTasksRest = async (): Promise<void> => {
  await eventually('the share of task/yearly', async () => (await taskOf('yearly')).status?.share !== undefined);
  assert.deepEqual(await restingTasks(), before.tasks);
};

export const rollBackEdit = async (): Promise<void> => {
  const paid = runsOf('edited');
  await apply('edited', buyersOf('coffee'));
  const firstCells = (csv: string): string[][] => csv.split(/\r?\n/).map((line) => line.split(',', 2));
  assert.deepEqual(firstCells(await answerOf('edited')), firstCells(before.firstAnswer));
  assert.deepEqual(runsOf('edited'), paid);
};

const cheapSpec = (): object => (parse(readFileSync(inGroup('cheap.yaml'), 'utf8')) as Task).spec;
const frequentTimes = (): number[] => [...(answerTimes.get('frequent') ?? [])].map(Date.parse);

export const startFrequentSchedule = (): Promise<void> => apply('frequent', { ...cheapSpec(), schedule: EACH_PERIOD });

export const untilNextScheduledAnswer = (sinceMs: number): Promise<true> =>
  eventually('a scheduled answer', () => Promise.resolve(frequentTimes().some((timeMs) => timeMs > sinceMs)));

/** A run during the last payout would change the amount that is due. */
export const endFrequentSchedule = async (): Promise<void> => {
  await apply('frequent', cheapSpec());
  await completedTasks();
};

export const assertOneRunEachPeriod = (): void => {
  const periods = frequentTimes().map((timeMs) => Math.floor(timeMs / PERIOD_MS));
  assert.deepEqual([...new Set(periods)], periods);
  assert.equal(runsOf('frequent').length, periods.length);
  say(
    `A schedule has answered in ${periods.length} of ${periods.at(-1)! - periods[0]! + 1} periods, by one Task each.`,
  );
};
