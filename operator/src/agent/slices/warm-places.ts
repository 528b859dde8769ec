/**
 * Decides which warm pod a task gets. A pod's slices take turns with its executor, and a slice's
 * time limit runs while it waits for its turn. So a slice waits in a pod behind one other at most,
 * and only if both are short. Whether a slice is short follows from the task's certified record,
 * never from the data in the Vault (rule B4).
 */
import type { Policy } from '@scs/protocol/governance';
import { computeOf } from '@scs/protocol/plan';
import { bandSubjects } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';

/** The time for which a task still needs its pod's executor. */
export type TaskLoad = 'none' | 'short' | 'long';

/** In a larger Vault, computing takes longer than waiting for the masters' decisions. */
const MAX_SHORT_SUBJECTS = 2 ** 17;

/** One slice computes, while the masters decide the attestation of the next. */
const MAX_SHORT_AT_ONCE = 2;

/** Classifies a task's load. `vault` is `namespace/name`, or undefined for an aggregator. */
export const loadOf = (record: TaskRecord | undefined, vault: string | undefined, policy: Policy): TaskLoad => {
  const part = record?.parts.find((one) => one.vault === vault);
  if (record?.state !== 'dispatched' || (part?.state !== 'reserved' && part?.state !== 'ready')) return 'none';
  // A module's answer is delayed for as long as the slowest module could take (docs/design/models.md, "The sandbox").
  const isModule = computeOf(record.plan)?.program.kind === 'module';
  return isModule || bandSubjects(policy, part.sizeBand) > MAX_SHORT_SUBJECTS ? 'long' : 'short';
};

export interface PodPlaces<P> {
  readonly pod: P;
  /** The most tasks that the pod can have at once. */
  readonly places: number;
  readonly tasks: readonly string[];
}

const fitTogether = (loads: readonly TaskLoad[]): boolean =>
  loads.filter((load) => load !== 'none').length <= (loads.includes('long') ? 1 : MAX_SHORT_AT_ONCE);

/** Gives tasks the emptiest pod that fits, in the order of the line. No task passes another. */
export const assignPlaces = <P>(
  line: readonly string[],
  pods: readonly PodPlaces<P>[],
  load: (task: string) => TaskLoad,
): ReadonlyMap<string, P> => {
  const filling = pods.map(({ pod, places, tasks }) => ({ pod, places, loads: tasks.map(load) }));
  const assigned = new Map<string, P>();
  for (const task of line) {
    const taskLoad = load(task);
    const [emptiest] = filling
      .filter(({ places, loads }) => loads.length < places && fitTogether([...loads, taskLoad]))
      .toSorted((a, b) => a.loads.length - b.loads.length);
    if (!emptiest) break;
    emptiest.loads.push(taskLoad);
    assigned.set(task, emptiest.pod);
  }
  return assigned;
};

/** Returns whether a short task would have a place once a pod's short slices are released. */
export const isBehindShort = <P>(
  task: string,
  pods: readonly PodPlaces<P>[],
  load: (task: string) => TaskLoad,
): boolean =>
  load(task) === 'short' &&
  pods.some(({ places, tasks }) => tasks.length < places && tasks.every((other) => load(other) !== 'long'));
