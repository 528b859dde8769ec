/**
 * Estimates how long a task's slice is padded, and so how many pods it gets (rules B4, M1). It uses
 * only the plan, the size band, the snapshot's size class, and the sizes of disclosed tables.
 */
import { demandsOf, FASTEST } from '@scs/executor/demands';
import type { Policy } from '@scs/protocol/governance';
import { computeOf, planOfVault, programMs } from '@scs/protocol/plan';
import { bandSubjects } from '@scs/protocol/rules';
import type { LinkedSize } from '@scs/protocol/sql';
import type { TaskRecord } from '@scs/protocol/task';
import { CodedError } from '@scs/runtime';
import { certifiedTask } from '../masters/certified.ts';
import { partOf } from '../masters/duty.ts';
import { taskPolicy } from '../permissions/task-checks.ts';
import { sizeClassOf, type SizeClass } from '../store/snapshots/size-class.ts';
import { lacksSnapshot } from '../store/tasks/attempts.ts';
import { withinCpuLimit } from './cpu-limit.ts';
import { numberedLinks } from './link-form.ts';
import type { ReleaseContext } from './release.ts';

/** The Vault does not know its slices' machines. It takes them to be so many times as slow. */
const SLOWNESS = 2;
/** Compiling takes milliseconds. A plan that is made to take longer must not stop the Vault. */
const COMPILING_MS = 5_000;
/** A pod takes seconds to start, so it should get about this much to do. */
const MS_PER_POD = 20_000;
/** A pod claims its next range while it counts one. */
const RANGES_PER_POD = 2;
/** Most ranges may be smaller than the largest by such a factor, and cheaper for each record. */
const SMALLER_BY = [1, 2, 4, 16];
/** The default of the chart's `slices.mostPods`. */
const MOST_PODS = 8;

export interface SliceFacts {
  readonly record: TaskRecord;
  readonly vault: string;
  readonly policy: Policy;
  readonly size: SizeClass;
  /** Set if the links are row numbers. */
  readonly linked?: ReadonlyMap<string, LinkedSize> | undefined;
  readonly mostPods?: number | undefined;
}

export interface SliceEstimate {
  /** The work on the largest range. Infinity if one person's rows might not fit into memory. */
  readonly rangeMs: number;
  /** The padding of all ranges on one pod, at the upper end of the size class. */
  readonly mostMs: number;
  /** The shorter of the policy's window and the task's deadline. */
  readonly allowedMs: number;
  readonly pods: number;
  /** Further pods might get no range. */
  readonly usefulPods: number;
  /** The owner's pods would be too few even at the lower end of the size class. */
  readonly isTooLong: boolean;
}

const estimate = ({ record, vault, policy, size, linked, mostPods = MOST_PODS }: SliceFacts): SliceEstimate => {
  const { records, ranges } = size;
  const plan = planOfVault(record.plan!, vault);
  const { workMs, paddedMs } = demandsOf(plan, linked);
  const band = bandSubjects(policy, partOf(record, vault)!.sizeBand);
  const allowedMs = Math.min(policy.windows.executionMs, 1000 * record.spec.deadlineSeconds);
  // The rows of a join across Vaults are sorted in one enclave.
  const isShared = record.plan!.kind !== 'join';
  const usefulPods = isShared ? Math.ceil(ranges / RANGES_PER_POD) : 1;

  const program = computeOf(plan)?.program;
  const moduleMs = program?.kind === 'module' ? programMs(program, band) : 0;
  const subjects = Math.min(records, Math.ceil(band / ranges));
  const mostMs = SLOWNESS * ranges * paddedMs({ records, subjects }) + moduleMs;
  // No further pod can help a join across Vaults, so it runs if any machine might be fast enough.
  const leastSlowness = isShared ? SLOWNESS : FASTEST;
  // At the lower end there are half as many records, and hardly anybody has consented.
  const leastMs = (smallerBy: number): number =>
    leastSlowness * (ranges / 2) * smallerBy * paddedMs({ records: records / smallerBy, subjects: 1 });
  const availableMs = allowedMs * (isShared ? mostPods : 1);
  return {
    rangeMs: SLOWNESS * workMs({ records, subjects: Math.min(records, band) }),
    mostMs,
    allowedMs,
    pods: Math.min(mostPods, usefulPods, Math.ceil(mostMs / Math.min(MS_PER_POD, allowedMs / 2))),
    usefulPods,
    isTooLong: mostMs >= availableMs && SMALLER_BY.every((factor) => leastMs(factor) >= availableMs),
  };
};

/** Throws if the plan can't be compiled. */
export const estimateSlice = (facts: SliceFacts): SliceEstimate => withinCpuLimit(COMPILING_MS, () => estimate(facts));

/** The agent keeps any number that it gets, and asks again only after an error. */
class SizeUnknown extends CodedError<'NotReady'> {}

/**
 * Returns the pods for a task's slice or review. Throws SizeUnknown, MastersUnavailable and
 * StoreError.
 */
export const podsOfTask = async (task: string, context: ReleaseContext): Promise<number> => {
  const { store, masters, mostPods } = context;
  const reservation = await store.reservation(task);
  if (!reservation || reservation.ended) return 1;
  if (lacksSnapshot(reservation)) throw new SizeUnknown('NotReady', 'the task waits for a new snapshot');
  if (reservation.snapshot === 0n) return 1;
  const size = sizeClassOf(await store.snapshot(reservation.snapshot));
  if (size.ranges <= RANGES_PER_POD || reservation.join) return 1;

  const record = await certifiedTask(masters, task);
  if (!record?.plan) return 1;
  await context.policies?.learn(record.policyVersion);
  const policy = taskPolicy(record, context) ?? context.genesis.policy;
  const links = await numberedLinks(context.store, record.plan);
  return estimateSlice({ record, vault: store.vault, policy, size, linked: links?.sizes, mostPods }).pods;
};
