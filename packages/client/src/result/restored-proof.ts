/**
 * Reads a result that was restored from a backup of the cluster. A restored Task has a new uid, and
 * the masters reject it, because a signature can be used only once. The restored ConfigMap of its
 * result still has the whole proof.
 */
import { formatSym } from '@scs/protocol/core';
import { computeOf, trainingOf } from '@scs/protocol/plan';
import type { Task, TaskStatus } from '@scs/protocol/resources';
import { isTaskIdOf, objectUidOf, roundName, type TaskRecord } from '@scs/protocol/task';
import { ignoring, ScsError } from '../errors.ts';
import type { KubeAccess } from '../kube/client.ts';
import { resultNameOf, taskOfRecord } from '../task/task-of-record.ts';
import { decodeBundle, readResultMap } from '../verify/bundle.ts';
import { tryDecodeTaskRecord } from '../verify/task-record.ts';
import type { TaskProof } from './proof.ts';

interface StoredProof extends TaskProof {
  readonly record: TaskRecord;
}

const readStored = async (kube: KubeAccess, name: string): Promise<StoredProof | undefined> => {
  const files = await readResultMap(kube, kube.namespace, resultNameOf(name)).catch(ignoring('Forbidden'));
  if (!files?.['task.leaf']) return undefined;
  const bundle = decodeBundle(files);
  const record = tryDecodeTaskRecord(bundle.task);
  return record?.name === name ? { task: taskOfRecord(record), files, bundle, record } : undefined;
};

/** Rebuilds a training's lost status from its rounds. The second argument is the last round. */
const statusOfTraining = (rounds: readonly StoredProof[], { task, record }: StoredProof): TaskStatus => {
  const planned = trainingOf(computeOf(record.plan))?.rounds;
  const charged = rounds.reduce((sum, { record: { charge = 0n } }) => sum + charge, 0n);
  return {
    state: record.state,
    result: task.status?.result,
    ...(!record.chainless && { fee: { maximum: task.spec.maxFee, locked: '0', charged: formatSym(charged) } }),
    training: {
      round: `${rounds.length}/${planned}`,
      rounds: rounds.map((round) => ({ task: round.record.name, outcome: 'verified' })),
      stoppedBy: rounds.length === planned ? 'Rounds' : 'Metric',
    },
  };
};

/**
 * Reads all rounds after the first, and throws ScsError if one is missing. Only the lost status
 * could tell an early stop, or a repeated round, from a missing ConfigMap.
 */
const withLaterRounds = async (kube: KubeAccess, parent: Task, first: StoredProof): Promise<TaskProof> => {
  const earlier: StoredProof[] = [];
  let last = first;
  while (last.bundle.evidence.aggregate.evidence.next !== undefined) {
    earlier.push(last);
    const name = roundName(parent.metadata.name, earlier.length + 1);
    const next = await readStored(kube, name);
    if (!next || !isTaskIdOf(next.record.spec.round?.of, parent.metadata))
      throw new ScsError('NoResult', `The restored training lacks ConfigMap ${resultNameOf(name)}.`);
    last = next;
  }
  return { ...last, training: { parent: { ...parent, status: statusOfTraining([...earlier, last], last) }, earlier } };
};

/** A restore gives a Task a new uid, and keeps its signature. */
const isRestoredCopy = (liveTask: Task, originalUid: string, original: Task['spec']): boolean =>
  liveTask.metadata.uid !== originalUid && liveTask.spec.authorization?.signature === original.authorization?.signature;

/** Returns undefined unless the namespace has a restored result of this name. Throws ScsError. */
export const readRestoredProof = async (kube: KubeAccess, name: string): Promise<TaskProof | undefined> => {
  // A training's results are stored under the names of its rounds.
  const stored = (await readStored(kube, name)) ?? (await readStored(kube, roundName(name, 1)));
  if (!stored) return undefined;
  const { round, ...spec } = stored.record.spec;
  const uid = objectUidOf(round?.of ?? stored.record.uid);
  const namesSingleRound = round !== undefined && stored.record.name === name;
  if (namesSingleRound) return undefined;

  const liveTask = await kube.task(name).catch(ignoring('NotFound'));
  if (liveTask && !isRestoredCopy(liveTask, uid, spec)) return undefined;
  if (!liveTask && spec.sql !== undefined)
    throw new ScsError(
      'NotFound',
      `There is no task ${kube.namespace}/${name}, but its result is there. Restore the Task too: its annotations say how to read an answer to SQL.`,
    );

  // The proof is about the original uid, and only the restored Task has the annotations.
  const metadata = { ...stored.task.metadata, name, uid, annotations: liveTask?.metadata.annotations ?? {} };
  const task = { ...stored.task, metadata, spec: liveTask?.spec ?? spec };
  return round ? withLaterRounds(kube, task, stored) : { ...stored, task };
};
