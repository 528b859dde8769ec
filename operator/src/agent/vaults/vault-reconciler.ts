/** Reconciles a Vault: creates its objects, checks its health and registers it with the masters. */
import { signStatement } from '@scs/protocol/core';
import type { VaultOffer } from '@scs/protocol/log';
import { defaultShares, type DefaultShares, type Vault, type VaultStatus } from '@scs/protocol/resources';
import { MastersUnavailable, readRecord, type MastersPort } from '@scs/proto';
import * as kinds from '../../kube/kinds.ts';
import type { Pod, Secret } from '../../kube/objects.ts';
import { sameJson } from '../../kube/same-json.ts';
import type { Requeue } from '../../kube/work-queue.ts';
import {
  isActorName,
  namedActors,
  pendingNames,
  unknownActors,
  withAddresses,
  type ActorDirectory,
} from './actor-names.ts';
import { predictRegistrationFailure } from './admission.ts';
import { submittersLeftOut, withShares } from './budget-shares.ts';
import { noteNeededKey } from './objects/data-key.ts';
import { decideVault, isNormalReason } from './decide-vault.ts';
import { deregister } from './deleted-vaults.ts';
import type { VaultHealth, VaultInput } from './vault-input.ts';
import { signedDeclaration, type SignedDeclaration } from './enforcement.ts';
import type { Diagnosis } from '../pod-diagnosis.ts';
import type { StartChecks } from '../slices/start-checks.ts';
import { ensureObjects, type ObjectsContext } from './objects/ensure-objects.ts';
import { withAllowedRights } from './objects/rights-objects.ts';
import { predecessorProblem } from './predecessor.ts';
import { unknownRuleName } from './rule-names.ts';
import { markFailing } from './unknown-status.ts';
import { growClaims } from './objects/vault-claims.ts';
import { vaultAddress, vaultObjectName } from './objects/vault-objects.ts';

export interface VaultContext extends ObjectsContext {
  readonly masters: Pick<MastersPort, 'getLeaf' | 'submit' | 'isReadOnly' | 'recoveryRipensAt'>;
  readonly founders: ActorDirectory['founders'];
  readonly genesisDigest: string;
  /** The number of size bands that the policy prices. */
  readonly sizeBands: number;
  /** The part of a Vault's budget that the policy in force allows one submitter. */
  readonly actorShareBasisPoints: number;
  readonly now: () => number;
  /** Absent in simulation. */
  readonly startChecks?: Pick<StartChecks, 'verdictOf'> | undefined;
  /** Sends the Vault its signed spec, and returns its health, or undefined without an answer. */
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

interface ResolvedManifest {
  /** The Vault as its owner wrote it, which may refer to actors by name. */
  readonly written: Vault;
  readonly actors: Awaited<ReturnType<typeof namedActors>>;
  readonly shares: DefaultShares | undefined;
  /** The same Vault with the actors' addresses and shares. */
  readonly vault: Vault;
}

/** `refusals` keeps the masters' last refusal of each Vault from one call to the next. */
export const reconcileVault: typeof reconcile = (context, written, refusals, signal) =>
  reconcile(context, written, refusals, signal).catch(async (thrown: unknown) => {
    if (!signal.aborted) await markFailing(context.cluster, written, thrown, context.now());
    throw thrown;
  });

const reconcile = async (
  context: VaultContext,
  written: Vault,
  refusals: Map<string, RegistrationFailure>,
  signal: AbortSignal,
): Promise<Requeue> => {
  if (written.metadata.deletionTimestamp) return {};
  const actors = await namedActors(context, written, signal);
  const addressed = withAddresses(written, actors);
  const shares = defaultShares(addressed.spec, context.actorShareBasisPoints);
  const vault = withShares(addressed, shares);
  // Until a master answers, nobody knows whether the Vault is ours.
  if (isActorName(vault.spec.enterprise) && !actors.some(({ name }) => name === vault.spec.enterprise))
    return { requeueAfterMs: NOT_READY_MS };

  const input = await applyAndObserve(context, { written, actors, shares, vault }, refusals, signal);
  const decision = decideVault(input, context.now());
  if (decision.register && !input.mastersReadOnly) await register(context, decision.register, refusals, signal);
  const leaves = decision.status.state === 'Retiring' && input.health?.payouts?.retirement === 'leaving';
  if (leaves && !input.mastersReadOnly) await deregister(context, vault.metadata.name, signal);
  await writeStatus(context, vault, { ...decision.status, ...(actors.length > 0 && { actors }) });
  return { requeueAfterMs: recheckMs(input, decision.status) };
};

const recheckMs = ({ vault, health }: VaultInput, status: VaultStatus): number => {
  if (status.state === 'Retiring' || status.state === 'Retired') return READY_MS;
  if (status.state !== 'Ready') return NOT_READY_MS;
  const approves = vault.spec.rules?.some(({ statements }) => statements === 'approved');
  return approves || health?.tables?.awaited.length ? APPROVING_MS : READY_MS;
};

/** Applies the manifest if the Vault is this enterprise's, and gathers the facts for its status. */
const applyAndObserve = async (
  context: VaultContext,
  { written, actors, shares, vault }: ResolvedManifest,
  refusals: ReadonlyMap<string, RegistrationFailure>,
  signal: AbortSignal,
): Promise<VaultInput> => {
  const { cluster, config, enterprise } = context;
  const key = `${vault.metadata.namespace}/${vault.metadata.name}`;
  const isOurs = vault.spec.enterprise === enterprise.address;
  const podName = `${vaultObjectName(vault.metadata.name)}-0`;
  const pod = await cluster.get<Pod>({ kind: kinds.Pod, namespace: config.namespace, name: podName }, { signal });

  // A running Vault gets its manifest first, so that neither a refused object nor an answer of the
  // masters holds up a rule (C5).
  const health = isOurs ? await declareSpec(context, vault, signal) : undefined;
  if (pod && health) noteNeededKey(vault, pod, health.wrappingKeyId);
  // `unapplied` says why a part of the manifest has no effect. A Vault without a pod gets its
  // objects further down, once no refusal of its registration is foreseen (`refusalAhead`).
  let unapplied = isOurs && pod ? await ensureObjects(context, vault, pod, signal) : undefined;

  const mastersView = await readMastersView(context, key, signal);
  const ruleProblem = await unknownRuleName(context.masters, mastersView.semanticVersion, written, signal);
  let refusalAhead: Diagnosis | undefined;
  if (isOurs && !vault.spec.retired && isKnownUnregistered(mastersView)) {
    refusalAhead = await predictRegistrationFailure(context, vault, signal);
    if (!pod) refusalAhead ??= ruleProblem;
  }
  if (isOurs && !pod) refusalAhead ??= await predecessorProblem(context, vault, signal);
  // Do not start a Vault that cannot be registered.
  if (isOurs && !pod && !refusalAhead) unapplied = await ensureObjects(context, vault, pod, signal);

  if (health) unapplied ??= unknownActors(actors) ?? ruleProblem ?? submittersLeftOut(shares);
  return {
    vault,
    enterprise: enterprise.address,
    pod,
    health,
    ...mastersView,
    refusal: refusals.get(key),
    refusalAhead,
    pendingNames: pendingNames(written, actors),
    unapplied,
    enclaves: await context.guard?.troubleOf(vault.metadata.name, signal),
    startVerdict: isOurs
      ? await context.startChecks?.verdictOf(vault.metadata.name, vault.spec.measurements ?? [], signal)
      : undefined,
    undersized: isOurs ? await growClaims(cluster, vault, signal) : undefined,
    hasJournalClaim: hasJournalClaim(pod),
    subjectRights: config.subjectRights,
    simulated: context.simulated,
    hasCertificate: isOurs && (await hasCertificate(context, vault, signal)),
  };
};

const isKnownUnregistered = ({ mastersReachable, certified }: MastersView): boolean =>
  mastersReachable && (!certified || certified.removedAt !== undefined);

const declareSpec = (context: VaultContext, vault: Vault, signal: AbortSignal): Promise<VaultHealth | undefined> => {
  const { config, enterprise, genesisDigest } = context;
  const declared = signedDeclaration(withAllowedRights(vault, config), enterprise.seed, genesisDigest);
  return context.healthOf(vaultAddress(config.namespace, vault.metadata.name), declared, signal);
};

/** Whether the pod mounts a journal claim. Only a pod of an earlier release can lack both that and a bucket. */
const hasJournalClaim = (pod: Pod | undefined): boolean =>
  !pod || pod.spec?.volumes?.some(({ name }) => name === 'journal') === true;

export interface RegistrationFailure {
  readonly code: string;
  readonly message: string;
}

/** Returns whether the TLS certificate for serving subjects exists (C4). */
const hasCertificate = async (context: VaultContext, vault: Vault, signal: AbortSignal): Promise<boolean> => {
  const { rights } = vault.spec;
  if (!rights || !context.config.subjectRights) return false;
  const ref = { kind: kinds.Secret, namespace: vault.metadata.namespace!, name: rights.tlsSecret };
  const found = await context.cluster.get<Secret>(ref, { signal });
  return ['tls.crt', 'tls.key'].every((entry) => found?.data?.[entry] !== undefined);
};

const readMastersView = async ({ masters }: VaultContext, key: string, signal: AbortSignal): Promise<MastersView> => {
  // A master that is alone serves no records, but still knows of a recovery.
  const recovery = masters.recoveryRipensAt?.(signal);
  try {
    const certified = await readRecord(masters, 'vault', key, { signal, timeoutMs: 5_000 });
    const meta = await readRecord(masters, 'meta', '', { signal, timeoutMs: 5_000 });
    const mastersReadOnly = await masters.isReadOnly?.(signal);
    return {
      mastersReachable: true,
      mastersReadOnly,
      recoveryRipensAt: await recovery,
      certified,
      semanticVersion: meta?.semanticVersion,
      protocolVersion: meta?.protocolVersion,
    };
  } catch (thrown) {
    if (thrown instanceof MastersUnavailable)
      return { mastersReachable: false, certified: undefined, recoveryRipensAt: await recovery };
    throw thrown;
  }
};
interface MastersView extends Pick<
  VaultInput,
  'mastersReachable' | 'mastersReadOnly' | 'recoveryRipensAt' | 'certified' | 'protocolVersion'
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

const WARNED_CONDITIONS = [
  'ManifestApplied',
  'EnclavesStart',
  'EnclavesAccepted',
  'MastersUncontested',
  'SubmittersServed',
  'TablesAccepted',
  'PolicyAccepted',
  'TasksAccepted',
  'ColumnsSupplied',
];

/** Writes the status if it has changed, and records an event for each notable change. */
const writeStatus = async ({ cluster, events }: VaultContext, vault: Vault, status: VaultStatus): Promise<void> => {
  const before = vault.status;
  if (sameJson(before, status)) return;
  await cluster.applyStatus(kinds.statusPatch('Vault', vault, status));
  const record = (type: 'Normal' | 'Warning', { reason, message: note }: Diagnosis): void =>
    events.record({ regarding: kinds.identityOf(vault), type, reason, action: 'Reconcile', note });

  const requests = conditionIn(status, 'RequestsAnswered');
  const hasMoreRequests = (status.waitingRequests ?? 0) > (before?.waitingRequests ?? 0);
  if (requests && hasMoreRequests) record('Normal', requests);

  for (const warning of newWarnings(before, status)) record('Warning', warning);

  const ready = conditionIn(status, 'Ready');
  if (!ready) return;
  const hasChanged = before?.state !== status.state || conditionIn(before, 'Ready')?.reason !== ready.reason;
  if (hasChanged) record(isNormalReason(ready.reason) ? 'Normal' : 'Warning', ready);
};

const conditionIn = (status: Vault['status'], type: string): Diagnosis | undefined =>
  status?.conditions?.find((condition) => condition.type === type);

const newWarnings = (before: Vault['status'], { conditions = [] }: VaultStatus): Diagnosis[] => {
  const knownMessages = new Set(before?.conditions?.map(({ message }) => message));
  return conditions.filter(
    ({ type, status, message }) =>
      WARNED_CONDITIONS.includes(type) && status === 'False' && !knownMessages.has(message),
  );
};
