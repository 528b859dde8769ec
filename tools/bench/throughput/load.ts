/**
 * Signs many Tasks in advance, creates them as their submitter, and watches them until they end.
 */
import { ConcurrencyLimiter } from '@scs/runtime';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { startInformer } from '@scs/operator/internal/kube/informer.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { generateSealKey } from '@scs/proto';
import { until } from '../../cluster/api.ts';
import { EPSILON, MAX_FEE, SUBMITTER, type BenchGroup } from './group.ts';
import type { BenchSystem } from './system.ts';

export const BENCH_CONCURRENCY = 16;
/** Without any news of a task for so long, the run has failed. */
const STALLED_MS = 120_000;
type TaskObject = KubeObject & Pick<Task, 'spec' | 'status'>;

export interface TrackedTask {
  /** Wall-clock time in milliseconds. */
  readonly applied: number;
  readonly ended: number;
  readonly history: NonNullable<NonNullable<Task['status']>['history']>;
}
export interface LoadRun {
  /** From the first create to the last task seen completed, milliseconds. */
  readonly elapsed: number;
  /** The milliseconds from the first create until the API server has answered the last. */
  readonly applying: number;
  readonly tasks: readonly TrackedTask[];
}

export const signedTasks = async (group: BenchGroup, count: number): Promise<TaskObject[]> => {
  const { publicKey: resultKey } = await generateSealKey();
  const expiry = new Date(Date.now() + 12 * 3_600_000).toISOString();
  return Array.from({ length: count }, (_, i) => {
    const task = aTask()
      .asking()
      .named(`bench-${i}`)
      .epsilon(EPSILON)
      .maxFee(MAX_FEE)
      .deadline(14_400)
      .expiring(expiry)
      .with({ resultKey });
    const { name, namespace, spec } = task.signed(group.genesis);
    return { apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace }, spec };
  });
};

const ENDED: ReadonlySet<string | undefined> = new Set(['completed', 'rejected', 'timed_out']);

/** Creates the Tasks as their submitter. Returns the time at which each was sent, by name. */
const createAll = async (system: BenchSystem, objects: readonly TaskObject[]): Promise<Map<string, number>> => {
  const applied = new Map<string, number>();
  const create = async (object: TaskObject): Promise<void> => {
    applied.set(object.metadata.name, Date.now());
    await system.asSubmitter.create(object);
  };
  const lane = new ConcurrencyLimiter(BENCH_CONCURRENCY);
  await Promise.all(objects.map((object) => lane.run(() => create(object))));
  return applied;
};

const stallMessage = (system: BenchSystem, objects: readonly TaskObject[]): string => {
  const byState = Map.groupBy(objects, ({ status }) => status?.state ?? 'none');
  const stateCounts = [...byState].map(([state, tasks]) => `${tasks.length} ${state}`).join(', ');
  const stuck = system.enterprises.map((enterprise) => enterprise.unfinished()).join('\n');
  return `no news for ${STALLED_MS / 1000} s; ${stateCounts}\n${stuck}`;
};

const historyOf = ({ metadata, status }: TaskObject): TrackedTask['history'] => {
  if (status?.state !== 'completed')
    throw new Error(`task ${metadata.name} ended ${status?.state}: ${status?.reason} ${status?.message}`);
  return status.history ?? [];
};

/** Throws if a task ends without completing, or if no task changes for `STALLED_MS`. */
export const runTasks = async (system: BenchSystem, count: number): Promise<LoadRun> => {
  const objects = await signedTasks(system.group, count);
  const ended = new Map<string, { at: number; object: TaskObject }>();
  let lastNewsAt = Date.now();
  const stopping = new AbortController();
  const informer = startInformer<TaskObject>({
    logger: console,
    cluster: system.cluster,
    kind: scpKind('Task'),
    namespace: SUBMITTER,
    signal: stopping.signal,
    onChange: ({ object }) => {
      lastNewsAt = Date.now();
      if (!ENDED.has(object.status?.state) || ended.has(object.metadata.name)) return;
      ended.set(object.metadata.name, { at: lastNewsAt, object });
    },
  });
  try {
    await informer.hasSynced();
    const start = Date.now();
    const applied = await createAll(system, objects);
    const applying = Date.now() - start;
    const failed = (): string | undefined => {
      system.mustLive();
      return Date.now() - lastNewsAt < STALLED_MS ? undefined : stallMessage(system, informer.list());
    };
    lastNewsAt = Date.now();
    await until(`${count} tasks to end`, async () => (ended.size === count ? true : undefined), {
      timeoutMs: 3_600_000,
      failed,
    });
    const tasks = [...ended].map(([name, { at, object }]) => ({
      applied: applied.get(name)!,
      ended: at,
      history: historyOf(object),
    }));
    return { elapsed: Math.max(...tasks.map((task) => task.ended)) - start, applying, tasks };
  } finally {
    stopping.abort();
  }
};
