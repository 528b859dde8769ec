/** The wait for `sql` from Enter to the answer, beside its Task's time, on the demo's cluster. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import type { Task } from '@scs/protocol/resources';
import { step } from '../../scripts/host/progress.ts';
import { kubectlOf } from '../../cluster/kubectl.ts';
import { DOMAIN, enterprises, prepareData, withDuckDb } from '../../demo/data.ts';
import { importFile } from '../../demo/system.ts';
import { median, seconds, times } from '../figures.ts';
import { stageOf, USAGE } from '../throughput/stage.ts';
import type { BenchReport } from '../report.ts';
import { watched, type Watched } from '../watched.ts';

/** A count of people needs no bounds, so it is one Task. */
const QUESTION = "SELECT count(DISTINCT subject) FROM retail.purchase WHERE category = 'COFFEE'";
const PARTS = {
  before: 'from Enter until the Task exists',
  task: 'the Task, to its result',
  after: 'from the result to the answer',
  whole: 'from Enter to the answer',
};
type Part = keyof typeof PARTS;
type Sample = Record<Part, number>;

const NEW_RECORDS = 1000;
/** Each Vault gets some of its records with other amounts, because it refuses mere copies. One of its people revokes. */
const changeVaults = async (kubeconfig: string, round: number): Promise<void> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-bench-'));
  const file = join(folder.path, 'delivery.parquet');
  const kubectl = await kubectlOf(kubeconfig);
  const { records, consents } = await prepareData();
  for (const name of enterprises) {
    const deliver = async (rows: string, ...options: string[]): Promise<void> => {
      await withDuckDb((db) => db.run(`COPY (${rows}) TO '${file}'`));
      await importFile(kubectl, name, file, options);
    };
    const dearer = `* REPLACE ("purchase.cents" + ${round + 1} AS "purchase.cents")`;
    await deliver(`SELECT ${dearer} FROM '${records[name]}' USING SAMPLE ${NEW_RECORDS}`, '--table', DOMAIN);
    await deliver(
      `SELECT subject, usage, 'revoked' AS state, now() AS time FROM '${consents[name]}' WHERE usage = '${USAGE}'
        GROUP BY subject, usage HAVING bool_and(state = 'granted') ORDER BY subject LIMIT 1 OFFSET ${round}`,
      '--consents',
    );
  }
};

type TaskObject = KubeObject & Pick<Task, 'status'>;

/** Asks under a new name, and watches the Task of that name meanwhile. */
const timeQuestion = async (tasks: Watched<TaskObject>, ask: (name: string) => Promise<void>): Promise<Sample> => {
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

/** A part's median time, and its ratio to the Task's. */
const cellsOf = (samples: readonly Sample[], part: Part): string[] => {
  const partMs = median(samples.map((sample) => sample[part]));
  const taskMs = median(samples.map((sample) => sample.task));
  return [seconds(partMs), times(partMs, taskMs)];
};

export const sqlWait = async (runs: number, attach: boolean): Promise<BenchReport> => {
  const { group, kubeconfig, submitter, stop } = await stageOf(attach);
  const who = ['-n', 'roastery', '--keys', group.keys('submitter-roastery'), '--kubeconfig', submitter];
  const ask = async (name: string): Promise<void> => {
    const terms = ['--name', name, '--fresh', '--budget', '2%', '--usage', USAGE];
    const { code, stderr } = await group.trySymphony(['sql', QUESTION, ...terms, ...who]);
    assert.equal(code, 0, stderr);
  };
  try {
    await using tasks = await watched<TaskObject>(submitter, scpKind('Task'), 'roastery');
    const atRest: Sample[] = [];
    const changing: Sample[] = [];
    await step('a first question, which is not counted', () => timeQuestion(tasks, ask));
    for (let round = 0; round < runs; round++)
      await step(`round ${round + 1} of ${runs}`, async () => {
        atRest.push(await timeQuestion(tasks, ask));
        await changeVaults(kubeconfig, round);
        changing.push(await timeQuestion(tasks, ask));
      });
    const rows = (Object.keys(PARTS) as Part[]).map((part) => [
      PARTS[part],
      ...cellsOf(atRest, part),
      ...cellsOf(changing, part),
    ]);
    return {
      name: 'sql-wait',
      work: [
        `The embedded cluster with the demo's system and data. The bundled plugin counts the buyers of coffee, each time as a new process with a new Task. Before every other question, each Vault imports ${NEW_RECORDS} records and a revocation. A figure is the median of ${runs}. A question whose bounds must be found takes a second Task.`,
      ],
      tables: [{ head: ['wait', 'at rest', 'times the Task', 'after a change', 'times the Task'], rows }],
    };
  } finally {
    stop();
  }
};
