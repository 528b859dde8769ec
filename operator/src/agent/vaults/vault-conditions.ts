/** The conditions of a Vault's status, other than those of its readiness and its backups. */
import { tableNotices, type Vault, type VaultStatus } from '@scs/protocol/resources';
import { hasEnded } from '@scs/protocol/rules';
import { openRecoveryText } from '@scs/proto';
import type { NewCondition } from '../../kube/conditions.ts';
import { checking } from '../slices/start-verdict.ts';
import { rulesEnforced } from './enforcement.ts';
import { approvalsInForce } from './approval-status.ts';
import { rightsObjectName } from './objects/rights-objects.ts';
import { bandNotLowered } from './size-band.ts';
import type { JudgedInput, VaultInput } from './vault-input.ts';

/** A Vault that reports no sources keeps those of its status. */
export const sourcesOf = ({ vault, health }: VaultInput): NonNullable<VaultStatus['sources']> =>
  health?.sources?.sources ?? vault.status?.sources ?? [];

export const waitingRequestsOf = ({ vault, health }: VaultInput): number | undefined =>
  health ? health.rules?.waiting : vault.status?.waitingRequests;

/** The conditions that a status has only while they apply. */
export const optionalConditions = (input: JudgedInput, now: number): NewCondition[] => [
  ...(input.unenforced ? [] : rulesEnforced(input.health?.specDigest)),
  ...tasksAccepted(input, now),
  ...subjectsServed(input),
  ...joinsPrivate(input),
  ...manifestApplied(input),
  ...enclavesStart(input),
  ...enclavesAccepted(input),
  ...volumesSized(input),
  ...sourcesMatch(sourcesOf(input)),
  ...approvalsInForce(input.health?.rules?.approvals ?? []),
  ...requestsAnswered(input.vault, waitingRequestsOf(input)),
  ...submittersServed(input),
  ...mastersUncontested(input),
  ...tableConditions(input),
];

const unmet = (type: string, reason: string, message: string): NewCondition[] => [
  { type, status: 'False', reason, message },
];

/** Says which Tasks the Vault refuses because a last day has passed, if any (C5). */
export const endedText = ({ spec }: Vault, now: number): string | undefined => {
  const ended = spec.limits.filter((limit) => hasEnded(limit, now));
  if (ended.length === 0) return undefined;
  const all = ended.find(({ usage }) => usage === 'all');
  const tasks = all ? [`after ${all.until}`] : ended.map(({ usage, until }) => `for ${usage} after ${until}`);
  return `takes no new Task ${tasks.join(', or ')}. To go on, move or remove until in spec.limits.`;
};

/** This condition exists only after a last day. It leaves Ready true, because the owner chose that end. */
const tasksAccepted = ({ vault, unenforced }: JudgedInput, now: number): NewCondition[] => {
  const ended = endedText(vault, now);
  return ended && !unenforced ? unmet('TasksAccepted', 'VaultEnded', `The Vault ${ended}`) : [];
};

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
const manifestApplied = (input: JudgedInput): NewCondition[] => {
  const unapplied = input.unapplied ?? bandNotLowered(input);
  return unapplied ? unmet('ManifestApplied', unapplied.reason, unapplied.message) : [];
};

/** This condition exists only while the cluster keeps new enclaves from starting. */
const enclavesStart = ({ enclaves }: VaultInput): NewCondition[] =>
  enclaves ? unmet('EnclavesStart', enclaves.reason, enclaves.message) : [];

/** This condition exists only on hardware. It leaves Ready alone, because it gates no Task (A2). */
const enclavesAccepted = ({ vault, health, startVerdict }: VaultInput): NewCondition[] => {
  if (!startVerdict || vault.spec.retired) return [];
  // No guest reaches a Vault that is down, and Ready already says why.
  const isVaultDown = !health && startVerdict.reason === 'VaultUnreachable';
  const verdict = isVaultDown ? checking('The Vault must answer before a guest can try to reach it.') : startVerdict;
  return [{ type: 'EnclavesAccepted', ...verdict }];
};

/** This condition exists only while a volume is smaller than the manifest says. */
const volumesSized = ({ undersized }: VaultInput): NewCondition[] =>
  undersized ? unmet('VolumesSized', undersized.reason, undersized.message) : [];

/**
 * This condition exists only while a source differs from its records
 * (docs/design/imports.md, "Checking against the source").
 */
const sourcesMatch = (sources: NonNullable<VaultStatus['sources']>): NewCondition[] => {
  const message = sources.flatMap(({ name, differs }) => (differs ? [`${name}: ${differs}.`] : [])).join(' ');
  return message ? unmet('SourcesMatch', 'SourceDiffers', message) : [];
};

/**
 * This condition exists only while statements wait for approval
 * (docs/design/governance.md, "Rules and approved statements").
 */
const requestsAnswered = ({ metadata: { name, namespace } }: Vault, waiting = 0): NewCondition[] => {
  const count = waiting === 1 ? 'A statement waits' : `${waiting} statements wait`;
  const message = `${count} for approval. See kubectl symphony vault requests ${name} -n ${namespace}.`;
  return waiting > 0 ? unmet('RequestsAnswered', 'ApprovalRequested', message) : [];
};

/**
 * This condition exists only while a submitter is suspended
 * (docs/design/side-channels.md, "Suspension after a failure").
 */
const submittersServed = ({ vault: { metadata }, health }: VaultInput): NewCondition[] => {
  const suspended = health?.suspended?.length ?? 0;
  const count = suspended === 1 ? 'A submitter is' : `${suspended} submitters are`;
  const message = `${count} suspended, because a Task failed or overran while it read records. See kubectl symphony vault resume ${metadata.name} -n ${metadata.namespace}.`;
  return suspended > 0 ? unmet('SubmittersServed', 'SubmitterSuspended', message) : [];
};

/** This condition exists only while a recovery is open (N9). */
const mastersUncontested = ({ recoveryRipensAt }: VaultInput): NewCondition[] => {
  const confirm = 'A master reports this, and kubectl symphony masters recover status asks the chain.';
  return recoveryRipensAt
    ? unmet('MastersUncontested', 'RecoveryOpen', `${openRecoveryText(recoveryRipensAt)} ${confirm}`)
    : [];
};

/** These conditions exist only while a table needs the owner (S1, B8). */
const tableConditions = ({ vault: { metadata }, health }: VaultInput): NewCondition[] => {
  const notices = health?.tables ? tableNotices(health.tables, `${metadata.namespace}/${metadata.name}`) : [];
  return notices.flatMap(({ type, reason, message }) => unmet(type, reason, message));
};

/** Reports where the journal is stored, so that a missing copy is visible (B8). */
export const journalCopied = ({ vault: { spec }, hasJournalClaim }: VaultInput): NewCondition => {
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
