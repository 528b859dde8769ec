/** Reconciles a Vault: creates its objects, checks its health and registers it with the masters. */
import { publicKeyOf, signStatement } from '@scs/protocol/core';
import type { VaultOffer } from '@scs/protocol/log';
import type { Vault, VaultStatus } from '@scs/protocol/resources';
import { MastersUnavailable, readRecord, type MastersPort } from '@scs/proto';
import type { Cluster } from '../../kube/client.ts';
import { isApiError, REFUSALS } from '../../kube/errors.ts';
import type { EventRecorder } from '../../kube/events.ts';
import * as kinds from '../../kube/kinds.ts';
import type { Pod, Secret, Service, StatefulSet } from '../../kube/objects.ts';
import { sameJson } from '../../kube/same-json.ts';
import type { Requeue } from '../../kube/work-queue.ts';
import type { AdmissionGuard } from '../admission-guard.ts';
import type { AgentConfig } from '../config.ts';
import {
  isActorName,
  namedActors,
  pendingNames,
  unknownActors,
  withAddresses,
  type ActorDirectory,
} from './actor-names.ts';
import { predictRegistrationFailure } from './admission.ts';
import { ensureDataKey, noteNeededKey } from './data-key.ts';
import { decideVault, isNormalReason, type VaultHealth, type VaultInput } from './decide-vault.ts';
import { signedDeclaration, type SignedDeclaration } from './enforcement.ts';
import type { Diagnosis } from '../pod-diagnosis.ts';
import { readerStatefulSet } from './reader-objects.ts';
import { relabel } from './relabel.ts';
import { withAllowedRights } from './rights-objects.ts';
import { unknownRuleName } from './rule-names.ts';
import { ensureSourceSecret, sourceSecretName } from './source-objects.ts';
import { isStale } from './stale-pod.ts';
import { diagnoseStatefulPod } from './stateful-pod.ts';
import { ensureClaims, growClaims, installedTemplate } from './vault-claims.ts';
import {
  metadataOf,
  rightsService,
  vaultAddress,
  vaultConfigMap,
  vaultNetworkPolicy,
  vaultObjectName,
  vaultService,
  vaultStatefulSet,
} from './vault-objects.ts';

export interface VaultContext {
  readonly cluster: Pick<Cluster, 'get' | 'apply' | 'applyStatus' | 'create' | 'replace' | 'delete'>;
  readonly masters: Pick<MastersPort, 'getLeaf' | 'submit' | 'isReadOnly'>;
  readonly config: AgentConfig;
  /** Without it, the status says nothing of refused or changed pods. */
  readonly guard?: AdmissionGuard;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly enterprise: { readonly address: string; readonly seed: string };
  readonly founders: ActorDirectory['founders'];
  readonly genesisDigest: string;
  /** The SHA-256 of the whole genesis file and the TLS certificate, in hex. */
  readonly trustDigest: string;
  /** Whether the genesis names simulated enclaves. */
  readonly simulated?: boolean;
  /** The number of size bands that the policy prices. */
  readonly sizeBands: number;
  readonly now: () => number;
  /** Gives the Vault its spec. Returns undefined if it does not answer. */
  readonly healthOf: (
    address: string,
    declared: SignedDeclaration,
    signal: AbortSignal,
  ) => Promise<VaultHealth | undefined>;
}
const NOT_READY_MS = 2_000;
const READY_MS = 30_000;
/**
 * The shorter recheck interval of a Vault that approves statements or awaits tables. Owners and
 * submitters then wait for each other.
 */
const APPROVING_MS = 5_000;
/** Under earlier protocol versions, a new Vault starts even if its rules have unknown names. */
const STRICT_RULES_FROM = 6;

export const reconcileVault = async (
  context: VaultContext,
  written: Vault,
  refusals: Map<string, RegistrationFailure>,
  signal: AbortSignal,
): Promise<Requeue> => {
  const { cluster, config, enterprise } = context;
  if (written.metadata.deletionTimestamp) return {};
  const actors = await namedActors(context, written, signal);
  const vault = withAddresses(written, actors);
  // Until a master answers, nobody knows whether the Vault is ours.
  if (isActorName(vault.spec.enterprise) && !actors.some(({ name }) => name === vault.spec.enterprise))
    return { requeueAfterMs: NOT_READY_MS };
  const key = `${vault.metadata.namespace}/${vault.metadata.name}`;
  const isOurs = vault.spec.enterprise === enterprise.address;
  const podName = `${vaultObjectName(vault.metadata.name)}-0`;
  const pod = await cluster.get<Pod>({ kind: kinds.Pod, namespace: config.namespace, name: podName }, { signal });
  // A running Vault gets its manifest first, so that neither a refused object nor an answer of the
  // masters holds up a rule (C5).
  const health = isOurs ? await declareSpec(context, vault, signal) : undefined;
  if (pod && health) noteNeededKey(vault, pod, health.wrappingKeyId);
  let unapplied = isOurs && pod ? await ensureObjects(context, vault, pod, signal) : undefined;
  const mastersView = await certifiedVault(context, key, signal);
  const misnamed = await unknownRuleName(context.masters, mastersView.semanticVersion, written, signal);
  const isStrict = (mastersView.protocolVersion ?? 0) >= STRICT_RULES_FROM && !pod;
  const refusalAhead =
    isOurs && mastersView.mastersReachable && (!mastersView.certified || mastersView.certified.removedAt !== undefined)
      ? ((await predictRegistrationFailure(context, vault, signal)) ?? (isStrict ? misnamed : undefined))
      : undefined;
  // Do not start a Vault that cannot be registered.
  if (isOurs && !pod && !refusalAhead) unapplied = await ensureObjects(context, vault, pod, signal);
  const decision = decideVault(
    {
      vault,
      enterprise: enterprise.address,
      pod,
      health,
      ...mastersView,
      refusal: refusals.get(key),
      refusalAhead,
      pendingNames: pendingNames(written, actors),
      unapplied: unapplied ?? (health && (unknownActors(actors) ?? misnamed)),
      enclaves: await context.guard?.troubleOf(vault.metadata.name, signal),
      undersized: isOurs ? await growClaims(cluster, vault, signal) : undefined,
      hasJournalClaim: hasJournalClaim(vault, pod, config.journalClaims && unapplied?.reason !== 'ClaimRefused'),
      subjectRights: config.subjectRights,
      simulated: context.simulated,
      hasCertificate: isOurs && (await hasCertificate(context, vault, signal)),
    },
    context.now(),
  );
  if (decision.register && !mastersView.mastersReadOnly) await register(context, decision.register, refusals, signal);
  await writeStatus(context, vault, { ...decision.status, ...(actors.length > 0 && { actors }) });
  if (decision.status.state !== 'Ready') return { requeueAfterMs: NOT_READY_MS };
  const approves = vault.spec.rules?.some(({ statements }) => statements === 'approved');
  return { requeueAfterMs: approves || health?.tables?.awaited.length ? APPROVING_MS : READY_MS };
};

const declareSpec = (context: VaultContext, vault: Vault, signal: AbortSignal): Promise<VaultHealth | undefined> => {
  const { config, enterprise, genesisDigest } = context;
  const declared = signedDeclaration(withAllowedRights(vault, config), enterprise.seed, genesisDigest);
  return context.healthOf(vaultAddress(config.namespace, vault.metadata.name), declared, signal);
};

/** Whether the pod mounts a journal claim or, if there is no pod, whether the next one will. */
const hasJournalClaim = ({ spec }: Vault, pod: Pod | undefined, byDefault: boolean): boolean =>
  pod ? pod.spec?.volumes?.some(({ name }) => name === 'journal') === true : byDefault || spec.journal !== undefined;

export interface RegistrationFailure {
  readonly code: string;
  readonly message: string;
}

/** Applies the Vault's objects. Returns the reason if part of the manifest has no effect. */
const ensureObjects = async (
  context: VaultContext,
  asked: Vault,
  pod: Pod | undefined,
  signal: AbortSignal,
): Promise<Diagnosis | undefined> => {
  const { cluster, config, trustDigest, guard } = context;
  const vault = withAllowedRights(asked, config);
  try {
    const keyProblem = await ensureDataKey(context, vault, pod, signal);
    // The running pod may hold the last copy of the key, so nothing may replace it.
    if (keyProblem) return keyProblem;
    await relabel(cluster, vault, config.inherited, signal);
    const secret = metadataOf(vault, sourceSecretName(vaultObjectName(vault.metadata.name)));
    const passwordProblem = await ensureSourceSecret(cluster, vault, secret, signal);
    await cluster.apply(vaultConfigMap(vault, publicKeyOf(context.enterprise.seed)), { signal });
    await cluster.apply(vaultService(vault), { signal });
    await ensureRightsService(context, vault, signal);
    await cluster.apply(vaultNetworkPolicy(vault, config), { signal });
    const { own, refused } = await ensureClaims(cluster, vault, config.journalClaims, signal);
    const wanted = vaultStatefulSet(
      vault,
      { ...config, trustDigest },
      own,
      await installedTemplate(cluster, vault, signal),
    );
    const set = await cluster.apply(wanted, { signal });
    if (isStale(set, pod)) {
      // The pod is deleted only if it is unchanged, so one that has just become ready stays.
      const { uid, resourceVersion } = pod.metadata;
      await cluster.delete(kinds.refOf(pod, kinds.Pod), { uid, resourceVersion, signal });
    }
    const readersProblem = await ensureReaders(context, vault, signal);
    const podProblem = guard && (await diagnoseStatefulPod(cluster, guard, { wanted, stored: set }, signal));
    return (
      (await missingSecret(cluster, vault, pod, signal)) ?? podProblem ?? refused ?? passwordProblem ?? readersProblem
    );
  } catch (thrown) {
    if (!isApiError(thrown, ...REFUSALS)) throw thrown;
    const advice = ['Forbidden', 'Internal'].includes(thrown.code)
      ? "Meet that rule with the chart's values, or ask the cluster's administrator"
      : "Correct the manifest or the chart's values, such as commonLabels, or ask the cluster's administrator";
    return {
      reason: 'ObjectRefused',
      message: `Kubernetes refuses an object of this Vault: ${thrown.message.replace(/[.]$/, '')}. ${advice}.`,
    };
  }
};

/**
 * Applies the readers' StatefulSet. The agent may not delete StatefulSets, so it scales an unneeded
 * one to zero.
 */
const ensureReaders = async (
  context: VaultContext,
  vault: Vault,
  signal: AbortSignal,
): Promise<Diagnosis | undefined> => {
  const { cluster, guard } = context;
  const wanted = readerStatefulSet(vault, context);
  if (!vault.spec.receipts) {
    const found = await cluster.get<StatefulSet>(kinds.refOf(wanted), { signal });
    if (!found?.metadata.ownerReferences?.some(({ uid }) => uid === vault.metadata.uid)) return undefined;
  }
  const stored = await cluster.apply(wanted, { signal });
  return guard && diagnoseStatefulPod(cluster, guard, { wanted, stored }, signal);
};

/** Returns whether the TLS certificate for serving subjects exists (C4). */
const hasCertificate = async (context: VaultContext, vault: Vault, signal: AbortSignal): Promise<boolean> => {
  const { rights } = vault.spec;
  if (!rights || !context.config.subjectRights) return false;
  const ref = { kind: kinds.Secret, namespace: vault.metadata.namespace!, name: rights.tlsSecret };
  const found = await context.cluster.get<Secret>(ref, { signal });
  return ['tls.crt', 'tls.key'].every((entry) => found?.data?.[entry] !== undefined);
};

/** Checks for the cloud Secret, because a pod's status does not say that a Secret is missing. */
const missingSecret = async (
  cluster: VaultContext['cluster'],
  { metadata: { namespace }, spec: { cloudSecret } }: Vault,
  pod: Pod | undefined,
  signal: AbortSignal,
): Promise<Diagnosis | undefined> => {
  if (cloudSecret === undefined || pod?.status?.phase !== 'Pending') return undefined;
  if (await cluster.get<Secret>({ kind: kinds.Secret, namespace: namespace!, name: cloudSecret }, { signal }))
    return undefined;
  return {
    reason: 'SecretMissing',
    message: `spec.cloudSecret names Secret ${cloudSecret}, which isn't in namespace ${namespace}. Make it, with access-key-id and secret-access-key, or azure-account-key; the Vault starts by itself then.`,
  };
};

/** Without `rights`, deletes the Service, but only if this Vault owns it. */
const ensureRightsService = async (context: VaultContext, vault: Vault, signal: AbortSignal): Promise<void> => {
  const { cluster, config } = context;
  const wanted = rightsService(vault, config);
  if (vault.spec.rights) return void (await cluster.apply(wanted, { signal }));
  const ref = kinds.refOf(wanted);
  const found = await cluster.get<Service>(ref, { signal });
  const uid = found?.metadata?.uid;
  if (uid === undefined || !found?.metadata?.ownerReferences?.some((owner) => owner.uid === vault.metadata.uid)) return;
  await cluster.delete(ref, { uid, signal });
};

const certifiedVault = async ({ masters }: VaultContext, key: string, signal: AbortSignal): Promise<CertifiedVault> => {
  try {
    const certified = await readRecord(masters, 'vault', key, { signal, timeoutMs: 5_000 });
    const meta = await readRecord(masters, 'meta', '', { signal, timeoutMs: 5_000 });
    const { protocolVersion, semanticVersion } = meta ?? {};
    const mastersReadOnly = await masters.isReadOnly?.(signal);
    return { mastersReachable: true, mastersReadOnly, certified, protocolVersion, semanticVersion };
  } catch (thrown) {
    if (thrown instanceof MastersUnavailable) return { mastersReachable: false, certified: undefined };
    throw thrown;
  }
};
interface CertifiedVault extends Pick<
  VaultInput,
  'mastersReachable' | 'mastersReadOnly' | 'certified' | 'protocolVersion'
> {
  readonly semanticVersion?: string | undefined;
}

const register = async (
  { masters, enterprise, genesisDigest }: VaultContext,
  offer: VaultOffer,
  refusals: Map<string, RegistrationFailure>,
  signal: AbortSignal,
): Promise<void> => {
  const signature = signStatement(enterprise.seed, 'vault.register', genesisDigest, offer);
  const submitted = await masters.submit({ type: 'vault.register', offer, signature }, { signal });
  if (submitted.ok || submitted.code === 'AlreadyDecided') refusals.delete(offer.vault);
  else refusals.set(offer.vault, { code: submitted.code, message: submitted.message });
};

const WARNED_CONDITIONS = ['ManifestApplied', 'EnclavesStart', 'SubmittersServed', 'TablesAccepted', 'ColumnsSupplied'];

/** Writes the status if it has changed, and records an event for each notable change. */
const writeStatus = async ({ cluster, events }: VaultContext, vault: Vault, status: VaultStatus): Promise<void> => {
  const before = vault.status;
  if (sameJson(before, status)) return;
  await cluster.applyStatus(kinds.statusPatch('Vault', vault, status));
  const record = (type: 'Normal' | 'Warning', { reason, message: note }: Diagnosis): void =>
    events.record({ regarding: kinds.identityOf(vault), type, reason, action: 'Reconcile', note });
  const requested = status.conditions?.find(({ type }) => type === 'RequestsAnswered');
  if (requested && (status.waitingRequests ?? 0) > (before?.waitingRequests ?? 0)) record('Normal', requested);
  for (const warned of status.conditions?.filter(({ type }) => WARNED_CONDITIONS.includes(type)) ?? [])
    if (!before?.conditions?.some(({ message }) => message === warned.message)) record('Warning', warned);
  const readyOf = (of: Vault['status']) => of?.conditions?.find(({ type }) => type === 'Ready');
  const ready = readyOf(status);
  if (!ready || (before?.state === status.state && readyOf(before)?.reason === ready.reason)) return;
  record(isNormalReason(ready.reason) ? 'Normal' : 'Warning', ready);
};
