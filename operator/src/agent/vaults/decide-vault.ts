/** Computes a Vault's status and decides whether to register it (rules C5, N3). */
import { versionHas } from '@scs/protocol/core';
import type { LocalAttribute, VaultOffer, VaultRecord } from '@scs/protocol/log';
import {
  permittedActors,
  tableNotices,
  VaultSpec,
  type Matching,
  type RestoreOutcome,
  type RulesReport,
  type SourcesReport,
  type TablesReport,
  type Vault,
  type VaultStatus,
} from '@scs/protocol/resources';
import { sameOffer, wholeMicroRho } from '@scs/protocol/rules';
import type { Pod } from '../../kube/objects.ts';
import { rfc3339, setCondition, type Condition, type NewCondition } from '../../kube/conditions.ts';
import type { EnclaveTrouble } from '../admission-guard.ts';
import { diagnosePod, isReady, lastTermination, type Diagnosis } from '../pod-diagnosis.ts';
import { rulesEnforced, whyNotEnforced, type EnforcementReport } from './enforcement.ts';
import { approvalsInForce } from './approval-status.ts';
import { unsuppliedOf, withFields, withoutFields, withUnsupplied, type UnsuppliedByTable } from './offered-fields.ts';
import { lastBackupTime, restorableCondition } from './restorable.ts';
import { rightsObjectName } from './rights-objects.ts';
import { sourcesDigest } from './source-objects.ts';

/** The health report of the Vault process. */
export interface VaultHealth extends EnforcementReport {
  readonly ready: boolean;
  readonly reason: string;
  readonly message: string;
  readonly publicKey: string;
  readonly noiseKeyCommitment: string;
  readonly journal: { readonly sequence: bigint; readonly head: string };
  /** The local attributes that the mappings of its sources provide (S3). */
  readonly localAttributes?: readonly LocalAttribute[];
  /** An RFC 3339 time. It is empty without a backup, and undefined if backups cannot be listed. */
  readonly lastBackupTime?: string | undefined;
  readonly lastRestore?: RestoreOutcome | undefined;
  readonly sources?: SourcesReport | undefined;
  readonly rules?: RulesReport | undefined;
  readonly tables?: TablesReport | undefined;
  /** The addresses of the submitters who are suspended. */
  readonly suspended?: readonly string[];
  /** Names the Secret's key that it needs. It is empty if there is none. */
  readonly wrappingKeyId?: string;
}
export interface VaultInput {
  readonly vault: Vault;
  readonly enterprise: string;
  readonly pod: Pod | undefined;
  readonly health: VaultHealth | undefined;
  readonly certified: VaultRecord | undefined;
  /** False if no master answers, in which case `certified` is meaningless. */
  readonly mastersReachable: boolean;
  readonly mastersReadOnly?: boolean | undefined;
  /** The group's protocol version, which decides what an offer may say. */
  readonly protocolVersion?: number | undefined;
  /** The masters' last refusal of the registration, if any. */
  readonly refusal: { readonly code: string; readonly message: string } | undefined;
  /** The reason why the masters will refuse the Vault, if it is known in advance. */
  readonly refusalAhead?: Diagnosis | undefined;
  /** The part of the manifest that did not take effect. */
  readonly unapplied?: Diagnosis | undefined;
  /** The names in the manifest that the masters have yet to resolve. */
  readonly pendingNames?: readonly string[];
  /** Why new enclaves don't start. */
  readonly enclaves?: EnclaveTrouble | undefined;
  /** Why a volume is smaller than the manifest says. */
  readonly undersized?: Diagnosis | undefined;
  /** Whether the pod has the agent's own claim for the journal's copy. */
  readonly hasJournalClaim?: boolean;
  /** Whether this agent's Vaults may serve their subjects over HTTPS. */
  readonly subjectRights: boolean;
  /** Whether the certificate that `spec.rights` names exists. */
  readonly hasCertificate: boolean;
  /** Whether the genesis names simulated enclaves. */
  readonly simulated?: boolean | undefined;
}
interface JudgedInput extends VaultInput {
  /** Why the running Vault does not enforce the present spec. */
  readonly unenforced: Diagnosis | undefined;
}
export interface VaultDecision {
  readonly status: VaultStatus;
  readonly register: VaultOffer | undefined;
}

/** Reasons for which a Vault keeps serving but needs attention. */
export const DEGRADED_REASONS: ReadonlySet<string> = new Set([
  // A Vault of release 3 reports this until it is upgraded.
  'SnapshotTooLarge',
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
const MAX_OFFERED_ACTORS = 1000;
/** A loading Vault serves its existing data. New sources are offered once they are loaded. */
const isLoading = ({ reason }: VaultHealth): boolean => reason === 'Importing' || reason === 'SourceFailed';

const lacksSources = ({ vault, health }: Pick<VaultInput, 'vault' | 'health'>): boolean =>
  health?.sources !== undefined && health.sources.digest !== sourcesDigest(vault);

/**
 * Returns the health, with the reason Importing if the Vault has yet to see its changed sources.
 */
const awaitingSources = ({ vault, health }: VaultInput): VaultHealth | undefined =>
  health && lacksSources({ vault, health }) && (health.ready || isLoading(health))
    ? { ...health, reason: 'Importing', message: 'The changed sources reach the Vault within about a minute.' }
    : health;

export const decideVault = (given: VaultInput, now: number): VaultDecision => {
  const unenforced = given.health && whyNotEnforced(given, given.health);
  const input = { ...given, health: awaitingSources(given), unenforced };
  const { vault, health, certified } = input;
  const offer = health && offerOf(input, health, sealedRules(input), health.tables?.unsupplied);
  // Ignore changes of the sealed rules and the unsupplied columns. They only inform submitters, so
  // a Vault stays Ready while they are being registered.
  const registered =
    health !== undefined &&
    offerOf(input, health, certified?.rules, unsuppliedOf(certified)).revision === certified?.revision;
  const approvals = health?.rules?.approvals ?? [];
  const waitingRequests = health ? health.rules?.waiting : vault.status?.waitingRequests;
  const { state, reason, message } = diagnoseVault(input, registered);
  const observedGeneration = vault.metadata.generation ?? 0;
  const ready: NewCondition = { type: 'Ready', status: state === 'Ready' ? 'True' : 'False', reason, message };
  const copied = journalCopied(input);
  const backups = { vault, health, ready, hasJournalCopy: copied.status === 'True' };
  const backupTime = lastBackupTime(backups);
  const lastRestore = health ? health.lastRestore : vault.status?.lastRestore;
  const sources = health?.sources?.sources ?? vault.status?.sources ?? [];
  const newConditions = [
    ready,
    copied,
    restorableCondition(backups),
    ...(unenforced ? [] : rulesEnforced(health?.specDigest)),
    ...subjectsServed(input),
    ...joinsPrivate(input),
    ...manifestApplied(input),
    ...enclavesStart(input),
    ...volumesSized(input),
    ...sourcesMatch(sources),
    ...approvalsInForce(approvals),
    ...requestsAnswered(vault, waitingRequests),
    ...submittersServed(input),
    ...tableConditions(input),
  ];
  // Drop the conditions that do not apply any more.
  const before = (vault.status?.conditions as Condition[] | undefined)?.filter((c) =>
    newConditions.some(({ type }) => type === c.type),
  );
  const conditions = newConditions.reduce<Condition[]>(
    (merged, next) => setCondition(merged, { ...next, observedGeneration }, now),
    before ?? [],
  );
  return {
    status: {
      observedGeneration,
      state,
      lastHeartbeatTime: heartbeat(vault.status?.lastHeartbeatTime, now),
      ...(backupTime !== undefined && { lastBackupTime: backupTime }),
      ...(lastRestore && { lastRestore }),
      ...(sources.length > 0 && { sources }),
      ...(approvals.length > 0 && { approvals }),
      ...(waitingRequests !== undefined && { waitingRequests }),
      ...(health?.publicKey && { publicKey: health.publicKey }),
      ...(certified && { registeredAtHeight: Number(certified.registeredAt) }),
      ...(health?.localAttributes?.length && { localAttributes: [...health.localAttributes] }),
      conditions,
    },
    register:
      offer &&
      health?.ready &&
      !isLoading(health) &&
      offer.revision !== certified?.revision &&
      input.mastersReachable &&
      vault.spec.enterprise === input.enterprise
        ? offer
        : undefined,
  };
};

const heartbeat = (last: string | undefined, now: number): string =>
  last !== undefined && Math.abs(now - Date.parse(last)) < HEARTBEAT_MS ? last : rfc3339(now);

const unmet = (type: string, reason: string, message: string): NewCondition[] => [
  { type, status: 'False', reason, message: message.slice(0, 1024) },
];

/** Reports whether subjects can reach the Vault, if the manifest asks for that (C4). */
const subjectsServed = ({ vault, subjectRights, hasCertificate }: VaultInput): NewCondition[] => {
  const { rights } = vault.spec;
  if (!rights) return [];
  const type = 'SubjectsServed';
  if (!subjectRights) return unmet(type, 'NotAllowed', 'Install the agent with subjectRights.enabled=true.');
  if (!hasCertificate) {
    const message = `spec.rights.tlsSecret names Secret ${rights.tlsSecret}, which has no tls.crt and tls.key in this namespace. Make it, of type kubernetes.io/tls.`;
    return unmet(type, 'CertificateMissing', message);
  }
  const message = `Subjects are served on port 443 of Service ${rightsObjectName(vault.metadata.name)}, with the certificate in Secret ${rights.tlsSecret}.`;
  return [{ type, status: 'True', reason: 'Configured', message }];
};

const SIMULATED_JOINER =
  "This group's enclaves are simulated. An enterprise in spec.matching.hosts can read, under pseudonyms, the exact row of each person who consents to matching. A partner that hosts the joiner, or works with its host, can also tell which named people this Vault knows, and read their rows. List only those whom you trust with that.";

/** This condition exists only where a partner could read the rows of joins (A4, J2). */
const joinsPrivate = ({ vault: { metadata, spec }, simulated }: VaultInput): NewCondition[] => {
  const type = 'JoinsPrivate';
  if (!spec.matching) return [];
  if (simulated) return unmet(type, 'SimulatedJoiner', SIMULATED_JOINER);
  const { hosts, partners, neutralHost } = spec.matching;
  const party = hosts.find((host) => host !== metadata.namespace && partners.some((one) => one.startsWith(`${host}/`)));
  const message = `The partner ${party} may host the joiner. With physical access to that machine, it could tell which named people this Vault knows, and read their rows. Set spec.matching.neutralHost, and list a third enterprise in spec.matching.hosts.`;
  return party && !neutralHost ? unmet(type, 'PartnerHosts', message) : [];
};

/** This condition exists only while part of the manifest has no effect. */
const manifestApplied = ({ unapplied }: VaultInput): NewCondition[] =>
  unapplied ? unmet('ManifestApplied', unapplied.reason, unapplied.message) : [];

/** This condition exists only while the cluster keeps new enclaves from starting. */
const enclavesStart = ({ enclaves }: VaultInput): NewCondition[] =>
  enclaves ? unmet('EnclavesStart', enclaves.reason, enclaves.message) : [];

/** This condition exists only while a volume is smaller than the manifest says. */
const volumesSized = ({ undersized }: VaultInput): NewCondition[] =>
  undersized ? unmet('VolumesSized', undersized.reason, undersized.message) : [];

/** This condition exists only while a source differs from its records (ADR 0106). */
const sourcesMatch = (sources: NonNullable<VaultStatus['sources']>): NewCondition[] => {
  const message = sources.flatMap(({ name, differs }) => (differs ? [`${name}: ${differs}.`] : [])).join(' ');
  return message ? unmet('SourcesMatch', 'SourceDiffers', message) : [];
};

/** This condition exists only while statements wait for approval (ADR 0119). */
const requestsAnswered = ({ metadata: { name, namespace } }: Vault, waiting = 0): NewCondition[] => {
  const count = waiting === 1 ? 'A statement waits' : `${waiting} statements wait`;
  const message = `${count} for approval. See kubectl symphony vault requests ${name} -n ${namespace}.`;
  return waiting > 0 ? unmet('RequestsAnswered', 'ApprovalRequested', message) : [];
};

/** This condition exists only while a submitter is suspended (ADR 0132). */
const submittersServed = ({ vault: { metadata }, health }: VaultInput): NewCondition[] => {
  const suspended = health?.suspended?.length ?? 0;
  const count = suspended === 1 ? 'A submitter is' : `${suspended} submitters are`;
  const message = `${count} suspended, because a Task failed or overran while it read records. See kubectl symphony vault resume ${metadata.name} -n ${metadata.namespace}.`;
  return suspended > 0 ? unmet('SubmittersServed', 'SubmitterSuspended', message) : [];
};

/** These conditions exist only while a table needs the owner (S1, B8). */
const tableConditions = ({ vault: { metadata }, health }: VaultInput): NewCondition[] => {
  const notices = health?.tables ? tableNotices(health.tables, `${metadata.namespace}/${metadata.name}`) : [];
  return notices.flatMap(({ type, reason, message }) => unmet(type, reason, message));
};

const sealedRules = ({ vault, health, protocolVersion = 1 }: VaultInput): VaultOffer['rules'] => {
  const rules = health?.rules?.rules.filter(({ actor }) => vault.spec.rules?.some((rule) => rule.actor === actor));
  return versionHas(protocolVersion, 'sealedRules') && rules?.length ? rules : undefined;
};

/** Reports where the journal is stored, so that a missing copy is visible (B8). */
const journalCopied = ({ vault: { spec }, hasJournalClaim }: VaultInput): NewCondition => {
  const type = 'JournalCopied';
  const copied = (reason: string, where: string): NewCondition => {
    const message = `Each entry of the journal is ${where}, encrypted, before it takes effect; a restored Vault catches up first.`;
    return { type, status: 'True', reason, message };
  };
  if (spec.journal?.s3 ?? spec.journal?.azure) return copied('Bucket', 'in a bucket');
  if (spec.journal?.volumeClaim !== undefined || hasJournalClaim) return copied('SecondVolume', 'on a second volume');
  return {
    type,
    status: 'False',
    reason: 'LocalOnly',
    message:
      "The journal lies on the Vault's own volume alone: an older copy of it may undo revocations unnoticed. Set spec.journal for a copy.",
  };
};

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
  'Stopping',
]);
export const isNormalReason = (reason: string): boolean => NORMAL_REASONS.has(reason);

type VaultFinding = Diagnosis & { readonly state: NonNullable<VaultStatus['state']> };
const degraded = (reason: string, message: string): VaultFinding => ({ state: 'Degraded', reason, message });

/** Returns the Vault's state, and the reason of its condition Ready. The first match wins. */
const diagnoseVault = (input: JudgedInput, registered: boolean): VaultFinding => {
  const { vault, enterprise, pod, health, refusal, certified, unenforced } = input;
  if (vault.spec.enterprise !== enterprise)
    return degraded(
      'WrongEnterprise',
      `spec.enterprise is not the enterprise of this namespace. Set it to ${enterprise}.`,
    );
  if (input.unapplied?.reason === 'DataKeyMissing') return { state: 'Degraded', ...input.unapplied };
  if (input.refusalAhead) return { state: 'Degraded', ...input.refusalAhead };
  if (!health) {
    const trouble = diagnosePod(pod) ?? lastTermination(pod) ?? input.unapplied;
    // Volumes and nodes can take a while to become available.
    const isStuck = trouble !== undefined && trouble.reason !== 'Unschedulable';
    const diagnosis = trouble ?? { reason: 'Starting', message: whySilent(vault, pod) };
    return { state: certified || isStuck ? 'Degraded' : 'Provisioning', ...diagnosis };
  }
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
  if (input.enclaves?.stopsTasks) return degraded(input.enclaves.reason, input.enclaves.message);
  if (input.mastersReadOnly)
    return degraded(
      'MastersReadOnly',
      "The group is read-only: its masters answer, but can't decide, so no Task runs. Tell the group's operator.",
    );
  if (registered && DEGRADED_REASONS.has(health.reason)) return degraded(health.reason, health.message);
  if (registered && !lacksSources(input))
    return {
      state: 'Ready',
      reason: 'Registered',
      message: 'The Vault is registered with the masters and serves tasks.',
    };
  if (isLoading(health)) return { state: 'Importing', reason: health.reason, message: health.message };
  if (refusal) return degraded(refusal.code, refusal.message);
  return { state: 'Registering', reason: 'Registering', message: 'The registration is waiting for the masters.' };
};

/**
 * Builds the offer that registers the Vault with the masters.
 *
 * The revision is the manifest's generation, so an older manifest cannot overwrite a newer one. An
 * offer takes the next revision if it differs for another reason:
 * - the Vault was removed, or recreated under the same name;
 * - an import changed its local attributes (S3);
 * - somebody registered the Vault with a stolen key.
 */
const offerOf = (
  { vault, enterprise, certified, unenforced, protocolVersion = 1 }: JudgedInput,
  health: VaultHealth,
  rules: VaultOffer['rules'],
  unsupplied: UnsuppliedByTable = {},
): VaultOffer => {
  const spec = VaultSpec.parse(vault.spec);
  const domains = versionHas(protocolVersion, 'offeredFields') ? withFields(spec) : withoutFields(spec);
  const isOutdated = unenforced?.reason === 'VaultOutdated';
  const offer = {
    vault: `${vault.metadata.namespace}/${vault.metadata.name}`,
    uid: vault.metadata.uid!,
    enterprise,
    publicKey: health.publicKey,
    noiseKeyCommitment: health.noiseKeyCommitment,
    domains: versionHas(protocolVersion, 'unsuppliedColumns') ? withUnsupplied(domains, unsupplied) : domains,
    // An outdated Vault can't be told to stop, so the masters must stop asking it.
    actors: isOutdated ? [] : permittedActors(spec).slice(0, MAX_OFFERED_ACTORS),
    sizeBand: spec.sizeBand,
    revision: certified?.revision ?? 0,
    journal: health.journal,
    ...(spec.limits.length > 0 && { limits: spec.limits.map(publicLimit) }),
    ...(spec.attributes.length > 0 && { attributes: spec.attributes }),
    ...(versionHas(protocolVersion, 'offeredPrograms') && publicPrograms(spec)),
    ...(versionHas(protocolVersion, 'offeredPeriod') && spec.period && { period: spec.period }),
    ...(versionHas(protocolVersion, 'joins') &&
      spec.matching && { matching: publicMatching(spec.matching, protocolVersion) }),
    ...(versionHas(protocolVersion, 'chosenVaults') && spec.labels && { labels: spec.labels }),
    ...(versionHas(protocolVersion, 'sharedNoise') && spec.sharedNoise && { sharedNoise: spec.sharedNoise }),
    ...(rules && !isOutdated && { rules }),
    ...(health.localAttributes?.length && { localAttributes: [...health.localAttributes] }),
  };
  const isDecided = certified === undefined || (certified.removedAt === undefined && sameOffer(certified, offer));
  return { ...offer, revision: Math.max(vault.metadata.generation ?? 0, offer.revision + (isDecided ? 0 : 1)) };
};
/** Under an older version the masters don't know of `neutralHost`, and the Vault alone refuses. */
const publicMatching = ({ neutralHost, ...lists }: Matching, version: number): Matching =>
  neutralHost && versionHas(version, 'neutralHosts') ? { ...lists, neutralHost } : lists;
const publicPrograms = ({ programs }: VaultSpec): Pick<VaultOffer, 'programs'> => {
  if (programs?.allow === 'all') return { programs: 'all' };
  return programs?.allow === 'listed' ? { programs: programs.digests ?? [] } : {};
};
/** Publishes a Vault's own limit, so that the public odometers match the Vault's (C5, B4). */
const publicLimit = ({
  usage,
  microRho,
  replenishEvery,
}: VaultSpec['limits'][number]): NonNullable<VaultOffer['limits']>[number] => ({
  usage,
  ...(microRho !== undefined && { microRho: wholeMicroRho(microRho) }),
  ...(replenishEvery !== undefined && { replenishEvery }),
});
