/** Decides whether a Vault that is not ready will become so by itself, or needs a person. */
import type { Vault } from '@scs/protocol/resources';
import type { Readiness } from '../../kube/conditions.ts';
import type { Diagnosis } from '../pod-diagnosis.ts';
import type { VaultInput } from './vault-input.ts';

/** These faults often pass. But a wrong address looks the same, so they get only some time. */
const OUTAGES: ReadonlySet<string> = new Set([
  'MastersUnavailable',
  'MastersReadOnly',
  'SourceUnavailable',
  'CloudUnavailable',
  'JournalUnavailable',
  'Unschedulable',
  'HomeRateLimited',
  'Busy',
  'Unavailable',
  'TimedOut',
]);
const OUTAGE_GRACE_MS = 10 * 60_000;

const isOutage = ({ health }: VaultInput, { reason, message }: Diagnosis): boolean => {
  if (reason !== 'SourceFailed') return OUTAGES.has(reason);
  const failures = health?.sources?.sources.flatMap((source) => source.message ?? []) ?? [];
  // Each failure begins with its code.
  return [message, ...failures].every((failure) => OUTAGES.has(failure.split(':')[0]!));
};

const hasLasted = ({ status }: Vault, reason: string, now: number): boolean =>
  (status?.conditions ?? [])
    .filter((condition) => condition.reason === reason)
    .some(
      ({ type, lastTransitionTime }) =>
        type === 'Stalled' || (type === 'Reconciling' && now - Date.parse(lastTransitionTime) >= OUTAGE_GRACE_MS),
    );

export const readinessUnder = (input: VaultInput, fault: Diagnosis, now: number): Readiness =>
  isOutage(input, fault) && !hasLasted(input.vault, fault.reason, now) ? 'Reconciling' : 'Stalled';
