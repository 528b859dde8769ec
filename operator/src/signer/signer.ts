/** Runs the signer's loops: it watches the applied Tasks, their answers, and its policy. */
import { hostname } from 'node:os';
import { GROUP, isUnsigned, QUESTION_LABEL, RUN_OF_LABEL } from '@scs/protocol/resources';
import { errorFields } from '@scs/runtime';
import { createEventRecorder } from '../kube/events.ts';
import type { Health } from '../kube/health.ts';
import { startInformer, type Informer } from '../kube/informer.ts';
import * as kinds from '../kube/kinds.ts';
import { informerMetrics, queueMetrics } from '../kube/metrics.ts';
import type { Secret } from '../kube/objects.ts';
import { createWorkQueue, type WorkQueue } from '../kube/work-queue.ts';
import type { AppliedTask } from './applied-task.ts';
import type { SignerContext } from './context.ts';
import { checkInTurns } from './finished-tasks.ts';
import { generationsAt, inForceSinceMs, probePolicy } from './policy.ts';
import { Records } from './records.ts';
import { reportMetrics } from './schedule/metrics.ts';
import { Pools } from './schedule/pools.ts';
import { taskNameOf } from './secret.ts';
import { Turns } from './spending/turns.ts';
import { reconcileTask } from './task-reconciler.ts';
import { waitingMetrics } from './waiting-metrics.ts';

const STUCK_MS = 600_000;
const POLICY_POLL_MS = { ready: 5_000, unready: 1_000 };

const isAsked = ({ spec, metadata }: AppliedTask): boolean =>
  isUnsigned(spec) && metadata.deletionTimestamp === undefined;

/** The cache needs only enough of a signed Task to tell that it is one. */
const withoutSignedContent = (task: AppliedTask): AppliedTask => {
  if (isUnsigned(task.spec)) return task;
  const { apiVersion, kind, metadata } = task;
  return { apiVersion, kind, metadata: { ...metadata, annotations: {} }, spec: { authorization: {} } };
};

/** The signer is ready while it would accept a Task that is applied or edited now. */
const followPolicy = async (
  context: SignerContext,
  setReady: (isReady: boolean) => void,
  signal: AbortSignal,
): Promise<void> => {
  const { clock, logger } = context;
  let probedSinceMs: number | undefined;
  let lastProblem: string | undefined;
  while (!signal.aborted) {
    let isReady = false;
    try {
      const sinceMs = await inForceSinceMs(context);
      const isOldEnough = clock.now() > sinceMs;
      if (isOldEnough && sinceMs !== probedSinceMs) {
        await probePolicy(context);
        if (await generationsAt(context, sinceMs)) probedSinceMs = sinceMs;
      }
      isReady = sinceMs === probedSinceMs;
      lastProblem = undefined;
    } catch (error) {
      const fields = errorFields(error);
      if (fields.code !== lastProblem) logger.warn(fields, 'the admission policy is not known to be in force');
      lastProblem = fields.code;
    }
    setReady(isReady);
    await clock.sleep(isReady ? POLICY_POLL_MS.ready : POLICY_POLL_MS.unready, signal);
  }
};

/** Reports the Task of each answer that is changed or deleted. */
const watchAnswers = (
  { cluster, config, clock, logger, signal }: SignerContext,
  onChange: (task: string) => void,
): Informer<Secret> =>
  startInformer<Secret>({
    cluster,
    kind: kinds.Secret,
    namespace: config.taskNamespace,
    labelSelector: QUESTION_LABEL,
    // An answer may have a megabyte.
    pageSize: 20,
    keep: (secret) => ({ ...secret, data: {} }),
    clock,
    logger,
    signal,
    onChange: ({ type, object, old }) => {
      const isResync = type === 'modified' && old.metadata.resourceVersion === object.metadata.resourceVersion;
      const name = taskNameOf(object);
      if (name !== undefined && !isResync) onChange(name);
    },
  });

/** Resolves once the signal has stopped it. */
export const runSigner = async (
  parts: Pick<SignerContext, 'config' | 'cluster' | 'masters' | 'clock' | 'logger'>,
  health: Pick<Health, 'registry' | 'require' | 'watchLoop'>,
  signal: AbortSignal,
): Promise<void> => {
  const { config, cluster, clock, logger } = parts;
  let isReady = false;
  health.require({ name: 'admission policy', ready: () => isReady });
  const events = createEventRecorder({ cluster, controller: `${GROUP}/signer`, instance: hostname(), clock, logger });
  const records = new Records(cluster, config.namespace);
  const context: SignerContext = {
    ...parts,
    events,
    records,
    pools: new Pools(cluster, config.namespace),
    outlooks: new Map(),
    signal,
    waiting: new Map(),
    finished: new Set(),
    tasks: () => tasks.list().filter(isAsked),
    isWatched: (run) => tasks.get(config.taskNamespace, run) !== undefined,
    turns: new Turns((name) => void queue.add(name)),
    newcomers: new Map(),
  };
  const queue: WorkQueue<string> = createWorkQueue<string>({
    concurrency: 8,
    observer: queueMetrics(health.registry, 'signer'),
    clock,
    logger,
    reconcile: (name) => {
      const task = tasks.get(config.taskNamespace, name);
      return reconcileTask(context, name, task && isAsked(task) ? task : undefined);
    },
  });
  const tasks: Informer<AppliedTask> = startInformer<AppliedTask>({
    cluster,
    kind: kinds.scpKind('Task'),
    namespace: config.taskNamespace,
    keep: withoutSignedContent,
    observer: informerMetrics(health.registry, 'Task'),
    clock,
    logger,
    signal,
    onChange: ({ type, object, old }) => {
      const isResync = type === 'modified' && old.metadata.resourceVersion === object.metadata.resourceVersion;
      if (isResync && context.finished.has(object.metadata.name)) return;
      if (isUnsigned(object.spec)) queue.add(object.metadata.name);
      const runOf = object.metadata.labels?.[RUN_OF_LABEL];
      if (runOf !== undefined && !isResync) queue.add(runOf);
    },
  });
  reportMetrics(health.registry, () => tasks.list(), context);
  waitingMetrics(health.registry, context.tasks);
  health.watchLoop({ name: 'queue', lastProgressAt: () => queue.lastProgressAt(), maxAgeMs: STUCK_MS });
  health.watchLoop({ name: 'tasks', lastProgressAt: () => tasks.lastProgressAt(), maxAgeMs: STUCK_MS });
  const answers = watchAnswers(context, (name) => {
    if (tasks.get(config.taskNamespace, name)) queue.add(name);
  });
  try {
    await tasks.hasSynced();
    // These Tasks may have been deleted while no signer ran.
    for (const { name, taskUid } of await records.all()) if (taskUid !== undefined) queue.add(name);
    logger.info({ namespace: config.taskNamespace }, 'the signer runs');
    await Promise.all([
      followPolicy(context, (ready) => (isReady = ready), signal),
      checkInTurns(context.finished, (name) => void queue.add(name), clock, signal),
    ]);
  } finally {
    await Promise.all([tasks.stop(), answers.stop(), queue.stop()]);
    await events.stop();
  }
};
