/** Helpers for metav1.Condition. */
export interface Condition {
  type: string;
  status: 'True' | 'False' | 'Unknown';
  /** A stable PascalCase word, which is the same in logs, metrics and docs. */
  reason: string;
  message: string;
  lastTransitionTime: string;
  observedGeneration?: number;
}

export type NewCondition = Omit<Condition, 'lastTransitionTime'>;

/** Formats a time as RFC 3339 in whole seconds, as metav1.Time requires. */
export const rfc3339 = (ms: number): string => new Date(ms).toISOString().replace(/\.\d{3}Z$/, 'Z');

/** A longer message would make the API server refuse the whole status. */
const MAX_MESSAGE_LENGTH = 2048;

const stamped = (condition: NewCondition, lastTransitionTime: string): Condition => {
  const { message } = condition;
  const fitted = message.length > MAX_MESSAGE_LENGTH ? `${message.slice(0, MAX_MESSAGE_LENGTH - 3)}...` : message;
  return { ...condition, message: fitted, lastTransitionTime };
};

export const findCondition = (list: readonly Condition[] | undefined, type: string): Condition | undefined =>
  list?.find((c) => c.type === type);

/**
 * Returns a new list with `condition` set, sorted by type. `lastTransitionTime` changes only when
 * the status does. `now` is wall-clock time in milliseconds.
 */
export function setCondition(
  list: readonly Condition[] | undefined,
  condition: NewCondition,
  now: number,
): Condition[] {
  const before = findCondition(list, condition.type);
  const lastTransitionTime = before?.status === condition.status ? before.lastTransitionTime : rfc3339(now);
  const others = (list ?? []).filter((c) => c.type !== condition.type);
  return [...others, stamped(condition, lastTransitionTime)].toSorted((a, b) => (a.type < b.type ? -1 : 1));
}

/** Helm, Flux and Argo CD read these conditions as success, progress and failure. */
export const READINESS_TYPES = ['Ready', 'Reconciling', 'Stalled'] as const;
export type Readiness = (typeof READINESS_TYPES)[number];

/** Returns the condition Ready. If that is false, the one that is true follows it. */
export const readyConditions = <Why extends Pick<Condition, 'reason' | 'message'>>(
  readiness: Readiness,
  why: Why,
): (Why & Pick<Condition, 'type' | 'status'>)[] =>
  [...new Set(['Ready', readiness])].map((type) => ({ ...why, type, status: type === readiness ? 'True' : 'False' }));

/** Gives the conditions their times. One whose status is as `before` keeps its time. */
export const withTransitionTimes = (
  conditions: readonly NewCondition[],
  before: readonly Pick<Condition, 'type' | 'status' | 'lastTransitionTime'>[] | undefined,
  now: number,
): Condition[] =>
  conditions.map((condition) => {
    const unchanged = before?.find(({ type, status }) => type === condition.type && status === condition.status);
    return stamped(condition, unchanged?.lastTransitionTime ?? rfc3339(now));
  });
