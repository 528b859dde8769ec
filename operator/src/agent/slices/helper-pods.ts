/**
 * Decides which helpers a large Vault's slice needs (docs/design/storage.md, "Helper pods"). A helper is an extra pod
 * that counts the records of some ranges of subjects. The Vault hands out ranges on demand, so a helper that is late,
 * missing or replaced only makes the slice slower.
 */
import type { Slice } from '@scs/protocol/resources';
import { runningReview, type TaskRecord } from '@scs/protocol/task';
import type { Pod } from '../../kube/objects.ts';

/** Holds the helper's number, from 1 on. */
export const HELPER_LABEL = 'scp.symphony.foundation/helper';
/** A helper whose pod fails this often is left out. Its failed pods stay, and show the cause. */
const MAX_ATTEMPTS = 5;

export interface HelperAttempt {
  readonly helper: number;
  readonly attempt: number;
}
export const isHelper = (pod: Pod): boolean => pod.metadata.labels?.[HELPER_LABEL] !== undefined;
export const helperName = (slice: string, { helper, attempt }: HelperAttempt): string =>
  `${slice}-h${helper}-${attempt}`;

/** Returns whether the slice still has ranges to count. */
export const isCounting = ({ metadata, spec }: Slice, record: TaskRecord): boolean => {
  // The rows of a join are sorted in one enclave, so its slices have no helpers.
  if (record.plan?.kind === 'join') return false;
  const vault = `${metadata.namespace}/${spec.vault}`;
  if (spec.role === 'review') return runningReview(record, vault) !== undefined;
  const state = record.parts.find((part) => part.vault === vault)?.state;
  return spec.role === 'slice' && record.state === 'dispatched' && (state === 'reserved' || state === 'ready');
};

const attemptOf = ({ metadata }: Pod): number => Number(/-(\d+)$/.exec(metadata.name)?.[1] ?? 0);
/**
 * Whether the pod needs a replacement. A pod in phase Succeeded needs none: it has seen the end of
 * the slice before the agent has.
 */
const isLost = ({ metadata, status }: Pod): boolean =>
  metadata.deletionTimestamp !== undefined || status?.phase === 'Failed';

/** Returns the pods to create, so that each of `helpers` has one. */
export const missingHelpers = (helpers: number, pods: readonly Pod[]): readonly HelperAttempt[] =>
  Array.from({ length: helpers }, (_, i) => i + 1).flatMap((helper) => {
    const own = pods.filter((pod) => pod.metadata.labels?.[HELPER_LABEL] === String(helper));
    const attempt = 1 + Math.max(0, ...own.map(attemptOf));
    return own.every(isLost) && attempt <= MAX_ATTEMPTS ? [{ helper, attempt }] : [];
  });
