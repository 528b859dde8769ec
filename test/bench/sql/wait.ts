/** The wait for `sql` from Enter to the answer, beside its Task's time, on the demo's cluster. */
import assert from 'node:assert/strict';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import type { Task } from '@scs/protocol/resources';
import { step } from '../../../scripts/host/progress.ts';
import { median, seconds, times } from '../figures.ts';
import { stageOf, USAGE } from '../latency.ts';
import type { BenchReport } from '../report.ts';
import { watched } from '../watched.ts';

/** A count of people needs no bounds, so it is one Task. */
const QUESTION = "SELECT count(DISTINCT subject) FROM retail.purchase WHERE category = 'COFFEE'";
const PARTS = {
  before: 'from Enter until the Task exists',
  task: 'the Task, to its result',
  after: 'from the result to the answer',
  whole: 'from Enter to the answer',
};
type Part = keyof typeof PARTS;

export const sqlWait = async (quick: boolean, attach: boolean): Promise<BenchReport> => {
  const runs = quick ? 1 : 5;
  const { group, submitter, stop } = await stageOf(attach);
  const who = ['-n', 'roastery', '--keys', group.keys('submitter-roastery'), '--kubeconfig', submitter];
  const ask = async (name: string): Promise<void> => {
    const terms = ['--name', name, '--fresh', '--budget', '4%', '--usage', USAGE];
    const { code, stderr } = await group.trySymphony(['sql', QUESTION, ...terms, ...who]);
    assert.equal(code, 0, stderr);
  };
  try {
    await using tasks = await watched<KubeObject & Pick<Task, 'status'>>(submitter, scpKind('Task'), 'roastery');
    const timed = async (): Promise<Record<Part, number>> => {
      const entered = Date.now();
      const name = `wait-${entered.toString(36)}`;
      const [created, answered, printed] = await Promise.all([
        tasks.until(name, () => true).then(Date.now),
        tasks.until(name, ({ status }) => status?.result !== undefined).then(Date.now),
        ask(name).then(Date.now),
      ]);
      return {
        before: created - entered,
        task: answered - created,
        after: printed - answered,
        whole: printed - entered,
      };
    };
    const samples: Record<Part, number>[] = [];
    while (samples.length < runs) samples.push(await step(`question ${samples.length + 1} of ${runs}`, timed));
    const ms = (part: Part): number => median(samples.map((sample) => sample[part]));
    const rows = (Object.keys(PARTS) as Part[]).map((part) => [
      PARTS[part],
      seconds(ms(part)),
      times(ms(part), ms('task')),
    ]);
    return {
      name: 'sql-wait',
      work: [
        `The embedded cluster with the demo's system and data. The bundled plugin counts the buyers of coffee ${runs} times, each time as a new process with a new Task. A question whose bounds must be found takes a second Task.`,
      ],
      tables: [{ head: ['wait', 'median', 'times the Task'], rows }],
    };
  } finally {
    stop();
  }
};
