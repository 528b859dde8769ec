/**
 * The Vault's own checks of a certified task (rules C1, C5, N5). The Vault trusts that the masters
 * decided the task, but still applies its own rules. No check depends on a subject (B4). They read
 * the record, the genesis, the manifest and the owners' approvals.
 *
 * `taskRefusal` lists the checks in order. Each returns a refusal, or undefined if the task passes.
 */
import { identifiersOf, ownOfManifest, parseOwnName, type Catalogue } from '@scs/protocol/catalogue';
import { addressOf, equalBytes, instantMs, verifySignature } from '@scs/protocol/core';
import { chainIdOf, isPilot, type Genesis, type Policy } from '@scs/protocol/governance';
import {
  computeOf,
  domainsRead,
  encodePlan,
  planOfVault,
  sharesNoise,
  tablesLinked,
  tablesRead,
  tablesUsed,
  type Plan,
} from '@scs/protocol/plan';
import { matchingRefusal, permittedActors, ruleFor, TrainingRound, type VaultSpec } from '@scs/protocol/resources';
import {
  asCertified,
  hasEnded,
  isServed,
  questionOf,
  removedTrainingProblem,
  resolveTerms,
  ruleRefusal,
  sharedNoiseProblem,
  subjectLimit,
  useRefusal,
  type ColumnRead,
} from '@scs/protocol/rules';
import { authorizationMessage, type TaskRecord } from '@scs/protocol/task';
import type { PolicyCache } from '@scs/proto';
import type { AcceptedTerms } from './accepted-terms.ts';
import { NOT_APPROVED, type Approvals } from './approvals.ts';
import type { LiveManifest } from './live-manifest.ts';
import { NOT_ACCEPTED, type Catalogues } from '../masters/catalogues.ts';
import { refusal, type Refusal } from '../refusal.ts';
import { enclavesRefusal } from './images.ts';
import { ownersLimit } from './limits.ts';
import { pilotRefusal } from './pilot.ts';

export interface TaskCheckContext {
  readonly genesis: Genesis;
  readonly genesisDigest: string;
  readonly manifest: VaultSpec;
  /** Without it, the manifest never changes. */
  readonly enforcement?: LiveManifest;
  /** The Vault that owns the manifest, as `namespace/name`. */
  readonly store: { readonly vault: string };
  /** The catalogues that governance has adopted since the genesis. */
  readonly catalogues?: Pick<Catalogues, 'of' | 'learn' | 'waiting'>;
  readonly policies?: PolicyCache;
  /** Without them, each task's own policy applies, within a pilot's limit. */
  readonly terms?: Pick<AcceptedTerms, keyof AcceptedTerms>;
  /** Without them, no statement is approved. */
  readonly approvals?: Approvals;
}

/**
 * Returns the policy under which the task was admitted (G1), or undefined if the Vault has not
 * fetched it yet.
 */
export const taskPolicy = (
  { policyVersion }: TaskRecord,
  { genesis, policies }: TaskCheckContext,
): Policy | undefined => (policyVersion === genesis.policy.version ? genesis.policy : policies?.of(policyVersion));
export const policyUnknown = ({ policyVersion }: TaskRecord): Refusal =>
  refusal(
    'PolicyUnknown',
    `the masters have not shown policy version ${policyVersion} to this Vault: submit the task again`,
  );

/**
 * Requires the submitter's signature, so an administrator of the API server cannot spend anyone's
 * escrow or privacy budget (N5). A query is never free, whatever its task says.
 */
export const authorizationRefusal = (
  { namespace, name, spec }: TaskRecord,
  { genesis, genesisDigest }: TaskCheckContext,
): Refusal | undefined => {
  const { authorization } = spec;
  if (!authorization)
    return refusal(
      'AuthorizationMissing',
      'the task must carry its actor’s signature: make it with kubectl symphony sign',
    );
  const { publicKey, nonce, expiry, signature } = authorization;
  const expiryMs = instantMs(expiry);
  if (expiryMs === undefined)
    return refusal('SignatureInvalid', 'the authorization’s expiry is not a time: sign the task again');
  const chainId = chainIdOf(genesis);
  const message = authorizationMessage({
    genesis: genesisDigest,
    chainId,
    namespace,
    name,
    spec,
    nonce,
    expiryMs: BigInt(expiryMs),
  });
  if (addressOf(publicKey) === spec.submitter && verifySignature(publicKey, message, signature)) return undefined;
  return refusal(
    'SignatureInvalid',
    'the signature does not fit the task and its submitter: sign the task as it is, by the key of spec.submitter',
  );
};

/** A submitter's own program runs only if the manifest allows it (C5). */
const programRefusal = (plan: Plan, { programs }: VaultSpec): Refusal | undefined => {
  const compute = computeOf(plan);
  if (compute?.program.kind !== 'module') return undefined;
  const { digest } = compute.program;
  if (programs?.allow === 'all' || (programs?.allow === 'listed' && programs.digests?.includes(digest)))
    return undefined;
  return refusal(
    'ProgramNotAllowed',
    `this Vault does not allow the program ${digest}; its operator may, in spec.programs`,
  );
};

/**
 * Returns the part of a plan that this Vault reads. If the manifest takes a join's identifier from
 * another table, `crossed` names that table and column.
 */
export const readingOf = (plan: Plan, { manifest, store }: TaskCheckContext): Plan => {
  if (plan.kind !== 'join') return plan;
  const vaultPlan = planOfVault(plan, store.vault);
  const source = manifest.matching?.identifiersIn;
  // Without a source, the identifiers come from all tables that are read.
  const needsNoOtherTable = source === undefined || tablesRead(vaultPlan).every((table) => table === source);
  return needsNoOtherTable ? vaultPlan : { ...vaultPlan, crossed: [{ domain: source, column: plan.join.identifier }] };
};

/** The manifest must list a join's identifier, all its Vaults and all its hosts (C5, J2). */
export const joinRefusal = (
  { plan, joinHosts }: TaskRecord,
  { manifest, store }: TaskCheckContext,
): Refusal | undefined => {
  if (plan?.kind !== 'join') return undefined;
  const vaults = plan.join.vaults.map(({ vault }) => vault);
  if (!vaults.includes(store.vault) || !joinHosts?.length)
    return refusal('PlanMismatch', 'the certified join does not name this Vault, or no host of its joiner');
  const join = { vault: store.vault, identifier: plan.join.identifier, vaults, hosts: joinHosts };
  return matchingRefusal(manifest.matching, join);
};

/**
 * Returns the task's nonce, which the Vault accepts only once (N5, I1). All rounds of a training
 * share one signature, so the number of the round or of the repeat is appended.
 */
export const nonceOf = ({ spec: { authorization, round }, uid }: TaskRecord): string => {
  const nonce = authorization?.nonce ?? uid;
  if (!round) return nonce;
  return round.repeat === undefined ? `${nonce}/${round.number}` : `${nonce}/repeat-${round.repeat}`;
};

const roundRefusal = ({ spec }: TaskRecord): Refusal | undefined => {
  const roundFitsClass =
    spec.class === 'train' ? TrainingRound.safeParse(spec.round).success : spec.round === undefined;
  if (roundFitsClass) return undefined;
  return refusal('PlanMismatch', 'a training is asked round by round, and no other task has rounds');
};

/** The Vault adds less than its whole noise only as its manifest and the policy allow (B9, C5). */
const noiseRefusal = (
  record: TaskRecord,
  policy: Policy,
  { genesis, manifest, store }: TaskCheckContext,
): Refusal | undefined => {
  const shared = record.plan?.sharedNoise;
  const problem = sharedNoiseProblem(record, policy, genesis);
  if (problem !== undefined) return refusal('PlanMismatch', problem);
  const addsWholeNoise = !shared || shared.whole?.includes(store.vault);
  if (addsWholeNoise || sharesNoise(manifest, policy)) return undefined;
  return refusal(
    'NoiseNotShared',
    'this Vault no longer adds a share of the noise: submit the task again once the masters have its new offer',
  );
};

const taskCatalogue = (record: TaskRecord, { genesis, catalogues }: TaskCheckContext): Catalogue | undefined =>
  catalogues ? catalogues.of(record.semanticVersion) : genesis.catalogue;

/**
 * Derives the plan from the task's terms, independently of the masters. Returns undefined if the
 * Vault lacks its catalogue or policy.
 */
export const ownResolution = (
  record: TaskRecord,
  context: TaskCheckContext,
): ReturnType<typeof resolveTerms> | undefined => {
  const { manifest, store } = context;
  const policy = taskPolicy(record, context);
  const catalogue = taskCatalogue(record, context);
  const attributes = ownOfManifest(manifest.attributes);
  const ownOf = (vault: string) => (vault === store.vault ? attributes : undefined);
  if (!policy || !catalogue) return undefined;
  return resolveTerms(record.spec, catalogue, policy, record.epoch, ownOf);
};

/** Returns the columns that the task reads in this Vault, or undefined if it does not resolve. */
export const readsOf = (record: TaskRecord, context: TaskCheckContext): readonly ColumnRead[] | undefined => {
  const resolution = ownResolution(record, context);
  if (!resolution?.ok) return undefined;
  const tables = tablesUsed(resolution.value.plan, context.store.vault);
  return resolution.value.reads.filter(({ table }) => tables.includes(table));
};

/**
 * The last day of the year 9999. Days are compared as text, and a year of five digits would sort
 * first.
 */
export const LATEST_TIME = Date.UTC(9999, 11, 31);

/**
 * Applies the submitter's rule and approvals. `plan` must be the Vault's own resolution. The time
 * is never earlier than the Vault's clock, so masters can't turn it back (C5).
 */
const submitterRefusal = (record: TaskRecord, plan: Plan, context: TaskCheckContext): Refusal | undefined => {
  const { manifest, store, approvals } = context;
  const { spec, history } = record;
  if (approvals?.isReplaced(spec.submitter))
    return refusal('ActorNotPermitted', 'the owners of this Vault have accepted a new key in place of this one');
  const rule = ruleFor(manifest, spec.submitter);
  if (!rule) return undefined;
  const reads = readsOf(record, context);
  if (!reads) return refusal('PlanMismatch', 'this Vault can’t tell which columns the task reads');
  const certifiedTime = Math.min(history[0]?.time ?? 0, LATEST_TIME);
  const refused = ruleRefusal(rule, {
    usage: plan.usage,
    tables: tablesUsed(plan, store.vault),
    reads,
    readsKeptFeatures: computeOf(plan)?.kept !== undefined,
    time: Math.max(certifiedTime, Date.now()),
  });
  if (refused) return { ...refused, message: `${refused.message}; its operator may change it, in spec.rules` };
  if (rule.statements !== 'approved') return undefined;
  return approvals ? approvals.refusalOf(spec.submitter, questionOf(spec, store.vault)) : NOT_APPROVED;
};

/** A join's identifier must be in this Vault's table, and in `spec.matching.identifiersIn`. */
const identifierRefusal = (
  plan: Plan,
  catalogue: Catalogue,
  { manifest, store }: TaskCheckContext,
): Refusal | undefined => {
  if (plan.kind !== 'join') return undefined;
  const { identifier } = plan.join;
  const tables = [planOfVault(plan, store.vault).domain];
  const source = manifest.matching?.identifiersIn;
  if (source !== undefined) tables.push(source);
  const lacking = tables.find((table) => !identifiersOf(catalogue, table).some(({ column }) => column === identifier));
  if (lacking === undefined) return undefined;
  return refusal(
    'MatchingNotOffered',
    `the records of ${lacking} have no such identifier; see spec.matching.identifiersIn`,
  );
};

/** Explains why the Vault does not arrive at the certified plan. */
const mismatchRefusal = ({ semanticVersion }: TaskRecord, { terms }: TaskCheckContext): Refusal => {
  if (terms && terms.tables !== semanticVersion) return NOT_ACCEPTED;
  return refusal(
    'PlanMismatch',
    'the certified plan does not follow from the task’s terms by this Vault’s own resolution: do masters and Vault run the same version?',
  );
};

/**
 * The Vault resolves the plan itself from the terms, the catalogue and the policy, and compares it
 * with the certified one (S6).
 */
const resolutionRefusal = (record: TaskRecord, plan: Plan, context: TaskCheckContext): Refusal | undefined => {
  // Masters of a frozen version still admit such a task.
  const removed = removedTrainingProblem(record.spec);
  if (removed !== undefined) return refusal('PlanMismatch', removed);
  const resolution = ownResolution(record, context);
  if (resolution?.ok) {
    const ownPlan = asCertified(resolution.value.plan, plan);
    return equalBytes(encodePlan(ownPlan), encodePlan(plan)) ? undefined : mismatchRefusal(record, context);
  }
  const rejection = resolution?.rejection;
  // The Vault serves one of its own attributes only while the manifest lists it (S3, C5).
  if (rejection?.code === 'UnknownAttribute' && parseOwnName(rejection.attribute))
    return refusal(
      'AttributeNotOffered',
      `this Vault serves no attribute ${rejection.attribute}; its operator may, in spec.attributes`,
    );
  return mismatchRefusal(record, context);
};

/** Runs the checks that need the task's policy or catalogue. */
const planRefusal = (record: TaskRecord, plan: Plan, context: TaskCheckContext): Refusal | undefined => {
  const policy = taskPolicy(record, context);
  if (!policy) return policyUnknown(record);
  const refusedInPilot = isPilot(context.genesis) ? pilotRefusal(record, policy) : undefined;
  if (refusedInPilot) return refusedInPilot;
  const catalogue = taskCatalogue(record, context);
  if (!catalogue)
    return refusal(
      'CatalogueUnknown',
      `semantic version ${record.semanticVersion} is not known here: submit the task again once this Vault has heard of it`,
    );
  return (
    identifierRefusal(plan, catalogue, context) ??
    resolutionRefusal(record, plan, context) ??
    noiseRefusal(record, policy, context) ??
    enclavesRefusal(plan, policy, context)
  );
};

/** The last day in `spec.limits` goes by the Vault's own clock, so no master can move it (C5). It stops only new tasks. */
export const lastDayRefusal = ({ usage }: Plan, { limits }: VaultSpec): Refusal | undefined => {
  const ended = limits.find((limit) => [usage, 'all'].includes(limit.usage) && hasEnded(limit, Date.now()));
  if (!ended) return undefined;
  const tasks = ended.usage === 'all' ? 'Task' : `Task for ${usage}`;
  return refusal(
    'VaultEnded',
    `this Vault takes no ${tasks} after ${ended.until}, the last day in its spec.limits: ask without it`,
  );
};

/** Checks that the manifest offers each table of the task for its submitter, class and usage. */
const offerRefusal = ({ spec }: TaskRecord, plan: Plan, context: TaskCheckContext): Refusal | undefined => {
  const use = { submitter: spec.submitter, class: spec.class, usage: plan.usage };
  const offer = { domains: context.manifest.domains, actors: permittedActors(context.manifest) };
  const reading = readingOf(plan, context);
  // The manifest must allow the use of every record (C1), and so of every domain that is read (S4).
  const domainRefusals = domainsRead(reading).map((domain) => useRefusal(offer, { ...use, domain }));
  // A linked table has no people and is never charged, so the manifest must mark it `disclosed`.
  const disclosedOffer = { ...offer, domains: offer.domains.filter(({ disclosed }) => disclosed) };
  const linkRefusals = tablesLinked(reading).map((domain) => useRefusal(disclosedOffer, { ...use, domain }));
  return [...domainRefusals, ...linkRefusals].find((refused) => refused !== undefined);
};

/**
 * Checks a held task: a task that first asks the Vaults with a rule for its submitter, before the
 * masters resolve it. It has no certified plan yet, so `plan` is the Vault's own resolution.
 */
export const heldTaskRefusal = (record: TaskRecord, plan: Plan, context: TaskCheckContext): Refusal | undefined =>
  lastDayRefusal(plan, context.manifest) ??
  offerRefusal(record, plan, context) ??
  authorizationRefusal(record, context) ??
  programRefusal(plan, context.manifest) ??
  submitterRefusal(record, plan, context);

/**
 * Returns undefined if the Vault may reserve budget for the task. The store checks the remaining
 * budget.
 */
export const taskRefusal = (record: TaskRecord, context: TaskCheckContext): Refusal | undefined => {
  const { plan, spec } = record;
  if (!plan) return refusal('PlanMissing', 'the task is not resolved');
  if (!isServed(spec.class)) return refusal('ClassNotOffered', `this Vault serves no tasks of class ${spec.class}`);
  return (
    context.enforcement?.refusal ??
    offerRefusal(record, plan, context) ??
    authorizationRefusal(record, context) ??
    roundRefusal(record) ??
    programRefusal(plan, context.manifest) ??
    joinRefusal(record, context) ??
    planRefusal(record, plan, context) ??
    submitterRefusal(record, plan, context)
  );
};

/**
 * Returns a subject's budget for the usage in this Vault, in micro-rho (B1, C5). `part` is this
 * Vault's share of the limit over all domains, as certified with the task.
 */
export const vaultBudgetLimit = (
  plan: Pick<Plan, 'usage' | 'overlapBound'>,
  { policy, manifest }: { readonly policy: Policy; readonly manifest: VaultSpec },
  part?: bigint,
): bigint => {
  const limit = subjectLimit(policy, plan.usage, plan.overlapBound, ownersLimit(manifest, plan.usage));
  return part !== undefined && part < limit ? part : limit;
};
