/**
 * Measures the README's route on the embedded cluster: an unsigned Task of SQL is applied, and the signer writes its
 * answer into a Secret.
 */
import { setTimeout } from 'node:timers/promises';
import { scpKind, Secret } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { API_VERSION, RUN_OF_LABEL, type Task } from '@scs/protocol/resources';
import { step } from '../scripts/host/progress.ts';
import { requestsSoFar } from './api-requests.ts';
import { clusterTimeOf, PROGRAMS, type ClusterTime } from './cluster-time.ts';
import { digits, median, milliseconds, seconds } from './figures.ts';
import type { BenchReport, BenchTable } from './report.ts';
import { fund, stageOf, type Stage } from './throughput/stage.ts';
import { watched, type Watched } from './watched.ts';

const NAMESPACE = 'roastery';
const IDLE_MS = 15_000;

export interface AppliedSize {
  /** How many Tasks of each kind are asked alone. */
  readonly runs: number;
  /** How many are asked at once. */
  readonly tasks: number;
}

/** Each `amount` gives another question, so that no answer is reused. */
interface Question {
  readonly sql: (amount: number) => string;
  readonly budget: string;
}

const COUNT: Question = {
  sql: (amount) => `SELECT count(DISTINCT subject) FROM retail.purchase WHERE spend > ${amount}`,
  budget: '0.5%',
};
/** A first Task finds the bound of a household's spend. */
const SUM: Question = {
  sql: (amount) => `SELECT age_group, sum(spend) FROM retail.purchase WHERE spend > ${amount} GROUP BY 1`,
  budget: '3%',
};

type TaskObject = KubeObject & Pick<Task, 'status'> & { readonly spec: object };

/** The runs of an applied Task, as far as the watch has shown their results. */
interface Runs {
  readonly names: Set<string>;
  /** The heights of the runs' decisions, up to their results. */
  readonly heights: Set<number>;
  lastResultMs?: number;
}

interface Watches {
  readonly tasks: Watched<TaskObject>;
  readonly secrets: Watched<KubeObject>;
  /** By the name of the applied Task. */
  readonly runs: ReadonlyMap<string, Runs>;
}

interface Answered {
  readonly name: string;
  readonly fromApplyMs: number;
  readonly fromResultMs: number;
}

/** Tasks that were applied at once, and what the cluster did until the last had its Secret. */
interface Measured {
  readonly answers: readonly Answered[];
  readonly ms: number;
  readonly time: ClusterTime;
  readonly steps: number;
  readonly blocks: number;
  readonly reads: number;
  readonly writes: number;
}

const noteRun = (all: Map<string, Runs>, { metadata, status }: TaskObject): void => {
  const applied = metadata.labels?.[RUN_OF_LABEL];
  if (applied === undefined || !status?.result) return;
  const runs = all.getOrInsert(applied, { names: new Set(), heights: new Set() });
  if (runs.names.has(metadata.name)) return;
  runs.names.add(metadata.name);
  runs.lastResultMs = Date.now();
  for (const { state, height } of status.history ?? []) if (state !== 'completed') runs.heights.add(Number(height));
};

const hasEnded = ({ status }: TaskObject): boolean =>
  status?.conditions?.some(({ type, status: holds }) => holds === 'True' && type !== 'Reconciling') ?? false;

const ask = async ({ tasks, secrets, runs }: Watches, task: TaskObject): Promise<Answered> => {
  const { name } = task.metadata;
  const startMs = Date.now();
  await tasks.create(task);
  const ended = tasks.until(name, hasEnded).then(({ status }) => {
    if (!status?.reason?.startsWith('Answered')) throw new Error(`task/${name}: ${status?.reason}: ${status?.message}`);
  });
  const [endMs] = await Promise.all([secrets.until(`${name}-result`, () => true).then(() => Date.now()), ended]);
  return { name, fromApplyMs: endMs - startMs, fromResultMs: endMs - runs.get(name)!.lastResultMs! };
};

const measure = async ({ kubeconfig }: Stage, watches: Watches, tasks: readonly TaskObject[]): Promise<Measured> => {
  const before = await requestsSoFar(kubeconfig);
  let answers: Answered[] = [];
  const { ms, time } = await clusterTimeOf(async () => {
    answers = await Promise.all(tasks.map((task) => ask(watches, task)));
  });
  const after = await requestsSoFar(kubeconfig);
  const runs = answers.map(({ name }) => watches.runs.get(name)!);
  const heights = runs.flatMap((one) => [...one.heights]);
  // The settlement of these Tasks would count as work of the next.
  for (const { name } of answers) await watches.tasks.until(name, ({ status }) => status?.state === 'completed');
  return {
    answers,
    ms,
    time,
    steps: runs.reduce((sum, { names }) => sum + names.size, 0),
    blocks: Math.max(...heights) - Math.min(...heights) + 1,
    reads: after.reads - before.reads,
    writes: after.writes - before.writes,
  };
};

interface Column {
  readonly title: string;
  readonly runs: readonly Measured[];
}

/** The median over the runs, of a figure's share for one Task. */
const forEachTask = ({ runs }: Column, figure: (run: Measured) => number): number =>
  median(runs.map((run) => figure(run) / run.answers.length));

const waitTable = (columns: readonly Column[]): BenchTable => ({
  head: ['Tasks at once', 'apply to Secret, median', 'longest', 'answers a minute', 'result to Secret, longest'],
  rows: columns.map(({ title, runs }) => {
    const answers = runs.flatMap((run) => run.answers);
    const waits = answers.map(({ fromApplyMs }) => fromApplyMs);
    return [
      title,
      seconds(median(waits)),
      seconds(Math.max(...waits)),
      digits(median(runs.map((run) => (60_000 * run.answers.length) / run.ms))),
      seconds(Math.max(...answers.map(({ fromResultMs }) => fromResultMs))),
    ];
  }),
});

const costTable = (columns: readonly Column[], idle: Pick<Measured, 'ms' | 'time'>): BenchTable => {
  const countRow = (title: string, figure: (run: Measured) => number): string[] => [
    title,
    ...columns.map((column) => digits(forEachTask(column, figure))),
  ];
  const timeRow = (title: string, programs: readonly (typeof PROGRAMS)[number][]): string[] => {
    const msOf = (time: ClusterTime): number => programs.reduce((ms, program) => ms + (time.get(program) ?? 0), 0);
    const aboveIdle = ({ ms, time }: Measured): number => msOf(time) - (msOf(idle.time) * ms) / idle.ms;
    return [
      `CPU time: ${title}`,
      ...columns.map((column) => milliseconds(Math.max(0, forEachTask(column, aboveIdle)))),
    ];
  };
  return {
    head: ['for each Task, of so many at once', ...columns.map(({ title }) => title)],
    rows: [
      countRow('signed Tasks', ({ steps }) => steps),
      countRow('blocks', ({ blocks }) => blocks),
      countRow('writes to Kubernetes', ({ writes }) => writes),
      countRow('reads from Kubernetes', ({ reads }) => reads),
      ...PROGRAMS.map((program) => timeRow(program, [program])),
      timeRow('all', PROGRAMS),
    ],
  };
};

export const applied = async ({ runs, tasks: atOnce }: AppliedSize, attach: boolean): Promise<BenchReport> => {
  const stage = await stageOf(attach, { withSigner: true });
  const prefix = `applied-${Date.now().toString(36)}`;
  const seen = new Map<string, Runs>();
  let asked = 0;
  const taskOf = ({ sql, budget }: Question): TaskObject => ({
    apiVersion: API_VERSION,
    kind: 'Task',
    metadata: { name: `${prefix}-${++asked}`, namespace: NAMESPACE },
    spec: { sql: sql(100 + asked), privacy: { budget } },
  });
  try {
    await using tasks = await watched<TaskObject>(stage.submitter, scpKind('Task'), NAMESPACE, (task) =>
      noteRun(seen, task),
    );
    await using secrets = await watched(stage.kubeconfig, Secret, NAMESPACE);
    await fund(stage, atOnce + 4 * runs);

    const columnOf = async (title: string, question: Question, length: number, times: number): Promise<Column> => {
      const measured: Measured[] = [];
      for (let run = 1; run <= times; run++) {
        const batch = Array.from({ length }, () => taskOf(question));
        const work = (): Promise<Measured> => measure(stage, { tasks, secrets, runs: seen }, batch);
        measured.push(await step(`Tasks at once: ${title} (run ${run} of ${times})`, work));
      }
      return { title, runs: measured };
    };
    await columnOf('1, which is not counted', SUM, 1, 1);
    const idle = await step('the idle system', () => clusterTimeOf(() => setTimeout(IDLE_MS)));
    const columns = [
      await columnOf('1', COUNT, 1, runs),
      await columnOf('1, of two steps', SUM, 1, runs),
      await columnOf(String(atOnce), COUNT, atOnce, 1),
    ];
    return {
      name: 'applied',
      work: [
        `The embedded cluster with the demo's system, data and signer. A Task counts the households with a purchase over some amount, with ${COUNT.budget} of the budget. One of two steps sums their spend by age, with ${SUM.budget}. Single Tasks give the median of ${runs}, and each starts when the one before is settled.`,
        "All figures count from the apply until the Task is Ready. The times are those at which watches show a run's result and the Secret. CPU time is that of the cluster's processes above their idle share. Requests are counted by the API server, with dry runs and without leases.",
      ],
      tables: [waitTable(columns), costTable(columns, idle)],
    };
  } finally {
    stage.stop();
  }
};
