/**
 * Computes a Vault's status and decides whether to register it (rules C5, N3).
 *
 * To register, the agent sends the masters an offer: the Vault's tables and terms. `certified` is
 * the registration that the masters hold, and equal revisions mean equal offers. `health` is the
 * Vault's own report, and is undefined while the Vault does not answer.
 */
import type { VaultOffer } from '@scs/protocol/log';
import type { Vault, VaultStatus } from '@scs/protocol/resources';
import type { Pod } from '../../kube/objects.ts';
import { rfc3339, setCondition, type Condition, type NewCondition } from '../../kube/conditions.ts';
import { diagnosePod, isReady, lastTermination, type Diagnosis } from '../pod-diagnosis.ts';
import { whyNotEnforced } from './enforcement.ts';
import { importedFactsOf } from './offered-fields.ts';
import { lastBackupTime, restorableCondition } from './restorable.ts';
import { diagnoseRetirement } from './retirement.ts';
import { sourcesDigest } from './objects/source-objects.ts';
import { endedText, journalCopied, optionalConditions, sourcesOf, waitingRequestsOf } from './vault-conditions.ts';
import type { JudgedInput, VaultHealth, VaultInput } from './vault-input.ts';
import { offerOf, sealedRules, withLatestImports } from './vault-offer.ts';
import { readinessUnder } from './vault-readiness.ts';

export interface VaultDecision {
  readonly status: VaultStatus;
  readonly register: VaultOffer | undefined;
}

/** Reasons for which a Vault keeps serving but needs attention. */
const DEGRADED_REASONS: ReadonlySet<string> = new Set([
  'CatalogueNotAccepted',
  'ApprovalEntryInvalid',
  'KeyReplaced',
  'RecordsMissing',
  'CompactionFailed',
  'AttachmentsFailed',
  'SourceFailed',
  'ConsentsOverdue',
  'BackupFailed',
  'KeysFailed',
  'JournalDeclaredLost',
]);
/** The status is written at least this often, so that its age shows an agent that is gone. */
const HEARTBEAT_MS = 60_000;
/** A loading Vault serves its existing data. New sources are offered once they are loaded. */
const isLoading = ({ reason }: VaultHealth): boolean => reason === 'Importing' || reason === 'SourceFailed';

/** Whether the Vault reports other sources than those of its present manifest. */
const lacksSources = ({ vault, health }: Pick<VaultInput, 'vault' | 'health'>): boolean =>
  health?.sources !== undefined && health.sources.digest !== sourcesDigest(vault);

/**
 * Returns the health, with the reason Importing if the Vault has yet to see its changed sources.
 */
const awaitingSources = ({ vault, health }: VaultInput): VaultHealth | undefined => {
  if (!health || !lacksSources({ vault, health })) return health;
  if (!health.ready && !isLoading(health)) return health;
  return { ...health, reason: 'Importing', message: 'The changed sources reach the Vault within about a minute.' };
};

export const decideVault = (given: VaultInput, now: number): VaultDecision => {
  const unenforced = given.health && whyNotEnforced(given, given.health);
  const input = { ...given, health: awaitingSources(given), unenforced };
  const register = offerToRegister(input);
  return { status: statusOf(input, now), register };
};

/** Returns the Vault's offer, if the masters lack it and it can be sent now. */
const offerToRegister = (input: JudgedInput): VaultOffer | undefined => {
  const { vault, health, certified } = input;
  if (!health || vault.spec.retired) return undefined;
  const offer = offerOf(input, health, sealedRules(input), health.tables);
  if (!health.ready || offer.revision === certified?.revision) return undefined;
  if (!input.mastersReachable || vault.spec.enterprise !== input.enterprise) return undefined;
  return isLoading(health) ? certified && withLatestImports(certified, offer) : offer;
};

/**
 * Whether the masters hold the Vault's present offer. This ignores changes of the encrypted rules,
 * of the import count, and of the columns that the Vault lacks, clamps or drops. They only inform
 * submitters, so a Vault stays Ready while they are being registered.
 */
const isRegistered = (input: JudgedInput): boolean => {
  const { health, certified } = input;
  if (!health) return false;
  return offerOf(input, health, certified?.rules, importedFactsOf(certified)).revision === certified?.revision;
};

/** Updates the Vault's conditions, and drops those that do not apply any more. */
const mergedConditions = ({ metadata, status }: Vault, current: readonly NewCondition[], now: number): Condition[] => {
  const observedGeneration = metadata.generation ?? 0;
  const before = (status?.conditions as Condition[] | undefined) ?? [];
  let merged = before.filter((condition) => current.some(({ type }) => type === condition.type));
  for (const condition of current) merged = setCondition(merged, { ...condition, observedGeneration }, now);
  return merged;
};

const whyNotReady = (input: VaultInput, ready: NewCondition, now: number): NewCondition[] => {
  if (ready.status === 'True') return [];
  const type = isNormalReason(ready.reason) ? 'Reconciling' : readinessUnder(input, ready, now);
  return [{ ...ready, type, status: 'True' }];
};

const statusOf = (input: JudgedInput, now: number): VaultStatus => {
  const { vault, health, certified } = input;
  const { state, reason, message } = diagnoseVault(input, isRegistered(input), now);
  const ready: NewCondition = {
    type: 'Ready',
    status: state === 'Ready' || state === 'Retired' ? 'True' : 'False',
    reason,
    message,
  };
  const copied = journalCopied(input);
  const backups = { vault, health, ready, hasJournalCopy: copied.status === 'True' };
  const backupTime = lastBackupTime(backups);
  const lastRestore = health ? health.lastRestore : vault.status?.lastRestore;
  const sources = sourcesOf(input);
  const { owed, hasProofs } = health?.payouts ?? vault.status ?? {};
  const approvals = health?.rules?.approvals ?? [];
  const waitingRequests = waitingRequestsOf(input);
  const conditions = [
    ready,
    ...whyNotReady(input, ready, now),
    copied,
    restorableCondition(backups),
    ...optionalConditions(input, now),
  ];
  return {
    observedGeneration: vault.metadata.generation ?? 0,
    state: conditions.some(({ type }) => type === 'Stalled') ? 'Degraded' : state,
    lastHeartbeatTime: heartbeat(vault.status?.lastHeartbeatTime, now),
    ...(backupTime !== undefined && { lastBackupTime: backupTime }),
    ...(owed !== undefined && { owed }),
    ...(hasProofs && { hasProofs }),
    ...(lastRestore && { lastRestore }),
    ...(sources.length > 0 && { sources }),
    ...(approvals.length > 0 && { approvals }),
    ...(waitingRequests !== undefined && { waitingRequests }),
    ...(health?.publicKey && { publicKey: health.publicKey }),
    ...(certified && { registeredAtHeight: Number(certified.registeredAt) }),
    ...(health?.localAttributes?.length && { localAttributes: [...health.localAttributes] }),
    conditions: mergedConditions(vault, conditions, now),
  };
};

const heartbeat = (last: string | undefined, now: number): string =>
  last !== undefined && Math.abs(now - Date.parse(last)) < HEARTBEAT_MS ? last : rfc3339(now);

const whySilent = ({ metadata: { name, namespace } }: Vault, pod: Pod | undefined): string => {
  if (!pod)
    return `The Vault has no pod yet. If it stays so: kubectl -n ${namespace} describe statefulset vault-${name}`;
  return isReady(pod)
    ? "The Vault runs, and has not answered its agent yet. If it stays so, check DNS and the chart's networkPolicy.dns."
    : 'The Vault is starting.';
};

/** Reasons of `Ready` during a normal start or stop. Any other reason needs attention. */
const NORMAL_REASONS: ReadonlySet<string> = new Set([
  'Starting',
  'Opening',
  'ApplyingManifest',
  'Importing',
  'Serving',
  'Registering',
  'Registered',
  'Retiring',
  'Retired',
  'Stopping',
]);
export const isNormalReason = (reason: string): boolean => NORMAL_REASONS.has(reason);

type VaultFinding = Diagnosis & { readonly state: NonNullable<VaultStatus['state']> };
const degraded = (reason: string, message: string): VaultFinding => ({ state: 'Degraded', reason, message });

/** Diagnoses a Vault that does not answer its agent. */
const diagnoseSilence = ({ vault, pod, certified, unapplied }: VaultInput): VaultFinding => {
  const trouble = diagnosePod(pod) ?? lastTermination(pod) ?? unapplied;
  // Volumes and nodes can take a while to become available.
  const isStuck = trouble !== undefined && trouble.reason !== 'Unschedulable';
  const diagnosis = trouble ?? { reason: 'Starting', message: whySilent(vault, pod) };
  return { state: certified || isStuck ? 'Degraded' : 'Provisioning', ...diagnosis };
};

/** Returns the Vault's state, and the reason of its condition Ready. The first match wins. */
const diagnoseVault = (input: JudgedInput, registered: boolean, now: number): VaultFinding => {
  const { vault, enterprise, health, refusal, unenforced } = input;
  if (vault.spec.enterprise !== enterprise)
    return degraded(
      'WrongEnterprise',
      `spec.enterprise is not the enterprise of this namespace. Set it to ${enterprise}.`,
    );
  if (input.unapplied?.reason === 'DataKeyMissing') return { state: 'Degraded', ...input.unapplied };
  if (input.refusalAhead) return { state: 'Degraded', ...input.refusalAhead };
  if (!health) return diagnoseSilence(input);
  if (!health.ready)
    return {
      state: isLoading(health) || (!registered && isNormalReason(health.reason)) ? 'Importing' : 'Degraded',
      reason: health.reason || 'NotReady',
      message: health.message || 'The Vault is not ready yet.',
    };
  if (unenforced) return { state: isNormalReason(unenforced.reason) ? 'Provisioning' : 'Degraded', ...unenforced };
  if (lacksSources(input) && input.unapplied?.reason === 'ObjectRefused')
    return { state: 'Degraded', ...input.unapplied };
  if (!input.mastersReachable)
    return degraded(
      'MastersUnavailable',
      'No master answers. Check the masters and the network between; the agent tries on.',
    );
  // Payouts wait for lost imports.
  if (vault.spec.retired)
    return health.reason === 'RecordsMissing' ? degraded(health.reason, health.message) : diagnoseRetirement(input);
  if (input.enclaves?.stopsTasks) return degraded(input.enclaves.reason, input.enclaves.message);
  if (input.mastersReadOnly)
    return degraded(
      'MastersReadOnly',
      "The group is read-only: its masters answer, but can't decide, so no Task runs. They may still be starting. If this lasts, tell the group's operator.",
    );
  if (registered && DEGRADED_REASONS.has(health.reason)) return degraded(health.reason, health.message);
  if (registered && !lacksSources(input))
    return {
      state: 'Ready',
      reason: 'Registered',
      message: `The Vault is registered with the masters and ${endedText(vault, now) ?? 'serves tasks.'}`,
    };
  if (isLoading(health)) return { state: 'Importing', reason: health.reason, message: health.message };
  if (refusal) return degraded(refusal.code, refusal.message);
  return { state: 'Registering', reason: 'Registering', message: 'The registration is waiting for the masters.' };
};
