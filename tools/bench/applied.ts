/**
 * Measures the README's route on the embedded cluster: an unsigned Task of SQL is applied, and the signer writes its
 * answer into a Secret.
 */
import { scpKind, Secret } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { API_VERSION, RUN_OF_LABEL, type Task } from '@scs/protocol/resources';
import { step } from '../scripts/host/progress.ts';
import { digits, median, seconds } from './figures.ts';
import type { BenchReport } from './report.ts';
import { fund, stageOf } from './throughput/stage.ts';
import { watched, type Watched } from './watched.ts';

const NAMESPACE = 'roastery';
const BUDGET = '1%';

type TaskObject = KubeObject & Pick<Task, 'status'> & { readonly spec: object };

interface Watches {
  readonly tasks: Watched<TaskObject>;
  readonly secrets: Watched<KubeObject>;
  /** When a watch first showed a run's result, by the name of its applied Task. */
  readonly resultSeenMs: ReadonlyMap<string, number>;
}

interface Waits {
  readonly fromApplyMs: number;
  readonly fromResultMs: number;
}

/** Each `index` gives another question, so that no answer is reused. */
const question = (name: string, index: number): TaskObject => ({
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name, namespace: NAMESPACE },
  spec: {
    sql: `SELECT count(DISTINCT subject) FROM retail.purchase WHERE spend > ${100 + index}`,
    privacy: { budget: BUDGET },
  },
});

const hasEnded = ({ status }: TaskObject): boolean =>
  status?.conditions?.some(({ type, status: holds }) => holds === 'True' && type !== 'Reconciling') ?? false;

const ask = async ({ tasks, secrets, resultSeenMs }: Watches, task: TaskObject): Promise<Waits> => {
  const { name } = task.metadata;
  const startMs = Date.now();
  await tasks.create(task);
  const ended = tasks.until(name, hasEnded).then(({ status }) => {
    if (status?.reason !== 'Answered') throw new Error(`task/${name}: ${status?.reason}: ${status?.message}`);
  });
  const [endMs] = await Promise.all([secrets.until(`${name}-result`, () => true).then(() => Date.now()), ended]);
  return { fromApplyMs: endMs - startMs, fromResultMs: endMs - resultSeenMs.get(name)! };
};

const rowOf = (waits: readonly Waits[]): string[] => {
  const fromApply = waits.map(({ fromApplyMs }) => fromApplyMs);
  const fromResult = waits.map(({ fromResultMs }) => fromResultMs);
  const medianAndMost = (ms: readonly number[]): string[] => [seconds(median(ms)), seconds(Math.max(...ms))];
  const perMinute = (60_000 * waits.length) / Math.max(...fromApply);
  return [String(waits.length), ...medianAndMost(fromApply), digits(perMinute), ...medianAndMost(fromResult)];
};

export const applied = async (counts: readonly number[], attach: boolean): Promise<BenchReport> => {
  const stage = await stageOf(attach, { withSigner: true });
  const prefix = `applied-${Date.now().toString(36)}`;
  const resultSeenMs = new Map<string, number>();
  const noteResult = ({ metadata, status }: TaskObject): void => {
    const name = metadata.labels?.[RUN_OF_LABEL];
    if (name !== undefined && status?.result) resultSeenMs.getOrInsert(name, Date.now());
  };
  try {
    await using tasks = await watched<TaskObject>(stage.submitter, scpKind('Task'), NAMESPACE, noteResult);
    await using secrets = await watched(stage.kubeconfig, Secret, NAMESPACE);
    await fund(stage, Math.max(...counts));

    let asked = 0;
    const atOnce = (length: number): Promise<Waits[]> =>
      Promise.all(
        Array.from({ length }, () => ask({ tasks, secrets, resultSeenMs }, question(`${prefix}-${++asked}`, asked))),
      );
    await step('a first Task, which is not counted', () => atOnce(1));
    const rows: string[][] = [];
    for (const count of counts) rows.push(rowOf(await step(`${count} at once`, () => atOnce(count))));
    return {
      name: 'applied',
      work: [
        `The embedded cluster with the demo's system, data and signer. Each Task counts the households with a purchase over some amount, in one step, with ${BUDGET} of the budget. The times are those at which watches show the run's result and the Secret.`,
      ],
      tables: [
        {
          head: [
            'Tasks at once',
            'apply to Secret, median',
            'longest',
            'answers a minute',
            'result to Secret, median',
            'slowest',
          ],
          rows,
        },
      ],
    };
  } finally {
    stage.stop();
  }
};
