/**
 * A pilot's Vault refuses an old signature by its own clock (rules A4, N5). The expiry limits a
 * task's admission, so the Vault adds the time that may pass between that and its own answer.
 */
import { instantMs } from '@scs/protocol/core';
import { isPilot, type Genesis } from '@scs/protocol/governance';
import { MAX_WAIT_DAYS } from '@scs/protocol/resources';
import { MAX_OUTAGE_MS, type TaskRecord } from '@scs/protocol/task';
import { refusal, type Refusal } from '../../refusal.ts';

const CLOCK_SKEW_MS = 3_600_000;
const MAX_WAIT_MS = MAX_WAIT_DAYS * 86_400_000;

/** A task may have waited for another Vault's owners. A round's record does not say if it has. */
const longestDelayMs = ({ spec, resumedAt }: TaskRecord): number => {
  if (spec.round) return MAX_WAIT_MS + MAX_OUTAGE_MS;
  return spec.deadlineSeconds * 1000 + (resumedAt === undefined ? 0 : MAX_WAIT_MS);
};

/** `authorizationRefusal` deals with a missing or malformed expiry. */
export const signatureAgeRefusal = (record: TaskRecord, genesis: Genesis, now: number): Refusal | undefined => {
  const expiry = record.spec.authorization?.expiry ?? '';
  const latest = (instantMs(expiry) ?? Infinity) + longestDelayMs(record) + CLOCK_SKEW_MS;
  if (!isPilot(genesis) || now <= latest) return undefined;
  return refusal(
    'AuthorizationExpired',
    `by this Vault's clock, the signature expired at ${expiry}: sign the task again`,
  );
};
