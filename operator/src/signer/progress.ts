/** Words where a Task stands, and what a person can do about it. */
import { ServerFailure } from '@scs/client/cluster';
import { ScsError } from '@scs/client/core';
import { renewalIn, saysWrong } from '@scs/client/sql';
import type { Task, TaskStatus } from '@scs/protocol/resources';
import { coverageWarning } from '@scs/protocol/task';
import { errorCode } from '@scs/runtime';
import { rfc3339 } from '../kube/conditions.ts';
import { isApiError, REFUSALS } from '../kube/errors.ts';
import { ASK_AGAIN, Delay, HARMLESS_EDIT, type AppliedTask } from './applied-task.ts';
import type { Sighting } from './gather.ts';
import { hasFailed } from './masters/group.ts';
import { outsideWindow } from './outside-window.ts';
import type { Failure, Step } from './records.ts';
import { answerName } from './secret.ts';

export const PHASES = ['Ready', 'Reconciling', 'Stalled'] as const;
export type Conditions = NonNullable<TaskStatus['conditions']>;

export interface Progress {
  /** The one condition that is true. */
  readonly phase: (typeof PHASES)[number];
  readonly reason: string;
  readonly message: string;
  /** The question's last step, and its Task as the masters show it. */
  readonly latest?: { readonly step: Step; readonly signed: Task } | undefined;
  /** A Task that is Ready shows these fields of its answer instead. */
  readonly fields?: TaskStatus;
  /** Whether the masters work on a step. */
  readonly isRunning?: boolean;
  /** The time at which a failed step is tried again. */
  readonly retryAtMs?: number | undefined;
}

export const PLANNING: Progress = {
  phase: 'Reconciling',
  reason: 'Planning',
  message: 'The signer checks and plans the Task.',
};

/** Names only the codes of warnings, because their texts may quote the answer. */
export const answered = ({ metadata }: AppliedTask, { step, signed }: Sighting): Progress => {
  const { status, critical } = step.answer!;
  const incomplete = coverageWarning(status.coverage);
  const warned =
    critical.length > 0 && `Critical warnings: ${critical.join(', ')}. Read signer.warnings in result.json first.`;
  const isWrong = critical.some((code) => saysWrong({ code }));
  const wrong =
    isWrong && `Don't use this answer: a known fault of an earlier release may have made it wrong. ${ASK_AGAIN}`;
  const place = `The verified answer is in Secret ${answerName(metadata.name)}. It was asked at ${rfc3339(step.signedAtMs)}.`;
  const outside = outsideWindow(step.warnings);
  const cause = outside && (outside.isWhole || warned) && outside.text;
  const reasonIfComplete = warned ? 'AnsweredWithWarnings' : 'Answered';
  return {
    phase: 'Ready',
    reason: incomplete ? 'AnsweredInPart' : reasonIfComplete,
    message: [wrong, incomplete, cause, warned, place].filter(Boolean).join(' '),
    fields: signed?.status?.state === 'challenged' ? { ...status, state: 'challenged' } : status,
  };
};

const costText = ({ isFree, charged }: Failure): string => {
  if (isFree) return 'It cost nothing.';
  if (charged === undefined || charged === '0') return 'It may have cost a fee or privacy budget.';
  return `It cost ${charged} SYM, and its privacy budget.`;
};

/** A cause that needs a person stalls the Task, even while the signer tries again. */
export const progressOfFailure = ({ step, signed }: Sighting, failure: Failure, retryAtMs?: number): Progress => {
  const { reason, message, isFree, isPassing } = failure;
  const retry = retryAtMs !== undefined && `The last try cost nothing, and the next is at ${rfc3339(retryAtMs)}.`;
  if (retry && isPassing)
    return { phase: 'Reconciling', reason: 'Retrying', message: `${retry} ${message}`, retryAtMs };
  const advice = isFree ? `To try again, ${HARMLESS_EDIT}.` : ASK_AGAIN;
  return {
    phase: 'Stalled',
    reason,
    message: `${message} ${retry || `${costText(failure)} ${advice}`}`,
    latest: signed && hasFailed(signed) ? { step, signed } : undefined,
    retryAtMs,
  };
};

/** The API server would refuse the whole status for a reason that is no word. */
const asReason = (given: string | undefined, fallback: string): string =>
  given !== undefined && /^[A-Za-z][A-Za-z0-9]*$/.test(given) ? given : fallback;

/** Returns the masters' condition that says why the signed Task is not ready. */
const unreadyCondition = (signed: Task): Conditions[number] | undefined => {
  // Before a master has seen the Task, it has the default status.
  const isSeen = (signed.status?.observedGeneration ?? -1) > 0;
  if (!isSeen) return undefined;
  return signed.status?.conditions?.find(
    ({ type, status }) => (type === 'Reconciling' || type === 'Stalled') && status === 'True',
  );
};

/** Relays what the masters say of a signed Task that has failed, or has no result yet. */
export const progressOfSigned = (step: Step, signed: Task): Progress => {
  const { state = 'waiting for the masters', reason, message } = signed.status ?? {};
  const prefix = step.answers ? '' : `task/${step.name} prepares the question. `;
  if (hasFailed(signed)) {
    const cause = message ?? `It ended ${state}.`;
    return {
      phase: 'Stalled',
      reason: asReason(reason, 'Rejected'),
      message: `${prefix}${cause} No certified record shows its cost. ${ASK_AGAIN}`,
      latest: { step, signed },
    };
  }
  const condition = unreadyCondition(signed);
  const detail = condition?.message ?? message ?? `The signed Task is ${state}.`;
  // Only the quote can know that an approval needs to be renewed.
  const renewals = reason === 'WaitingForOwners' ? step.warnings.flatMap(({ text }) => renewalIn(text) ?? []) : [];
  return {
    phase: condition?.type === 'Stalled' ? 'Stalled' : 'Reconciling',
    reason: asReason(condition?.reason ?? reason, 'Submitted'),
    message: [`${prefix}${detail}`, ...renewals].join(' '),
    isRunning: condition?.type !== 'Stalled',
    latest: { step, signed },
  };
};

const TRANSIENT_CODES: ReadonlySet<string> = new Set(['ClusterUnreachable', 'Interrupted', 'NoResult']);

export const progressOfError = (error: unknown): Progress => {
  if (error instanceof ScsError) {
    const isTransient = error instanceof Delay || error instanceof ServerFailure || TRANSIENT_CODES.has(error.code);
    return { phase: isTransient ? 'Reconciling' : 'Stalled', reason: error.code, message: error.message };
  }
  if (isApiError(error)) {
    const needsPerson = REFUSALS.some((code) => code === error.code) && error.code !== 'Internal';
    return {
      phase: needsPerson ? 'Stalled' : 'Reconciling',
      reason: error.code,
      message: `A request of the signer failed: ${error.message}`,
    };
  }
  return {
    phase: 'Stalled',
    reason: 'SignerFailed',
    message: `The signer failed with ${errorCode(error)}, which is a bug. Please report it with this Task.`,
  };
};
