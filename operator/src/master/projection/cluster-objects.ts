/**
 * Computes the desired cluster-scoped objects from the genesis and the log (rule G7).
 * - `desiredObject` builds one object, with one builder for each kind.
 * - `desiredNames` lists all objects.
 * - `objectsOfKey` lists the objects to build again after a record of the state has changed.
 */
import { deriveOwnAttribute, fullName, stateIn } from '@scs/protocol/catalogue';
import { digest, encodeCanonical, formatEpsilon, formatSym } from '@scs/protocol/core';
import { firstPolicy, mastersChosenBy, usages, type Policy } from '@scs/protocol/governance';
import type { State } from '@scs/protocol/log';
import {
  actorsIn,
  bondedBy,
  catalogueInForce,
  creditOf,
  offeringIndex,
  policyInForce,
  plannedEnd,
  policyOf,
} from '@scs/protocol/rules';
import { actorName, addressPrefixIn, catalogueName, OWN_SEPARATOR, ownObjectName, vaultIn } from './object-names.ts';
import { odometersOf } from './odometers.ts';
import { proofField } from './results/proof.ts';
import { flatRule } from './flat-rule.ts';
import { domainSlotStatus } from './domain-slots.ts';
import { settlementNames, settlementObject } from './settlement-object.ts';
import type { ProjectionSources, DesiredObject } from './desired-object.ts';

export type ClusterKind = keyof typeof builders;
type ObjectNames = readonly (readonly [kind: ClusterKind, name: string])[];
export type { ProjectionSources, DesiredObject } from './desired-object.ts';

/** Epochs accumulate without limit, so only the newest ones get an object. */
const MAX_SHOWN_EPOCHS = 48;

const iso = (ms: number): string => new Date(ms).toISOString();

const feesSpec = ({ query, compute, shares }: Policy['fees']): object => ({
  base: formatSym(query.base),
  perVault: formatSym(query.perVault),
  perSizeBand: query.perSizeBand.map(formatSym),
  perEpsilon: formatSym(query.perEpsilon),
  ...(compute && { perComputeUnit: formatSym(compute.perUnit) }),
  shares,
});

const privacySpec = (privacy: Policy['privacy']): object => ({
  minimumResultCardinality: privacy.minimumResultCardinality,
  maxEpsilonPerTask: formatEpsilon(privacy.maxEpsilonPerTask),
  ...(privacy.yearlyLimit && { yearlyEpsilon: formatEpsilon(privacy.yearlyLimit.epsilon) }),
  ...(privacy.demo && { demo: true }),
  subjectLimits: usages.map((usage) => ({ usage, microRho: String(privacy.subjectLimitMicroRho[usage]) })),
  actorShareBasisPoints: privacy.actorShareBasisPoints,
  ...(privacy.vaultsPerPerson && { vaultsPerPerson: privacy.vaultsPerPerson }),
  ...(privacy.colludingEnterprises !== undefined && { colludingEnterprises: privacy.colludingEnterprises }),
  ...(privacy.deltaExponent && { deltaExponent: privacy.deltaExponent }),
  ...(privacy.replenishEpochs && { replenishEpochs: privacy.replenishEpochs }),
});

const policyObject = ({ genesis, state, leaf }: ProjectionSources, name: string): DesiredObject | undefined => {
  const { policy, epoch: sinceEpoch } = state.get('policy', name.slice('v'.length)) ?? firstPolicy(genesis);
  if (name !== `v${policy.version}`) return undefined;
  const { answerMs, executionMs, verificationMs, challengeMs, maxTaskMs } = policy.windows;
  const { policyVersion, protocolVersion } = state.must('meta');
  const isActive = policyVersion === policy.version;
  const showsProtocolUpgrade = isActive && protocolVersion > genesis.protocolVersion;
  return {
    spec: {
      version: policy.version,
      digest: digest('policy', encodeCanonical(policy)),
      fees: feesSpec(policy.fees),
      privacy: privacySpec(policy.privacy),
      windows: { answerMs, executionMs, verificationMs, challengeMs, maxTaskMs },
      epochLengthMs: policy.epoch.lengthMs,
      measurements: policy.enclave.measurements,
    },
    status: {
      observedGeneration: 1,
      state: isActive ? 'Active' : 'Superseded',
      sinceEpoch,
      ...(showsProtocolUpgrade && { protocolVersion }),
      ...proofField(leaf(`policy/${policy.version}`)),
    },
  };
};

const epochObject = ({ genesis, state, leaf }: ProjectionSources, name: string): DesiredObject | undefined => {
  const record = state.get('epoch', name.replace(/^epoch-/, ''));
  if (!record || record.number <= state.must('meta').epoch - MAX_SHOWN_EPOCHS) return undefined;
  const { number, policyVersion: version, start, end, tasks, closedBy } = record;
  const homes = end === null && state.get('homes');
  return {
    spec: { number, policyVersion: version, start: iso(start) },
    status: {
      observedGeneration: 1,
      state: end === null ? 'Open' : 'Closed',
      ...(end !== null && { end: iso(end) }),
      until: iso(end ?? plannedEnd(start, policyOf({ genesis, state }, version))),
      ...(closedBy && { closedBy }),
      tasks,
      ...(homes && { homes }),
      ...proofField(leaf(`epoch/${number}`)),
    },
  };
};

/** Returns an enterprise's stake, credits and offences. Empty values are left out. */
const enterpriseStakeStatus = (state: State, address: string): object => {
  const bonded = bondedBy(state, 'enterprise', address);
  const credits = creditOf(state, address);
  const offences = state.get('conduct', address)?.offences;
  return {
    ...(bonded > 0n && { bonded: formatSym(bonded) }),
    ...(credits > 0n && { credits: formatSym(credits) }),
    ...(offences !== undefined && { offences }),
  };
};

const actorObject = ({ genesis, state, leaf }: ProjectionSources, name: string): DesiredObject | undefined => {
  const addressPrefix = addressPrefixIn(name);
  const candidates = actorsIn(state, genesis).filter((a) => a.address.startsWith(addressPrefix));
  const record = candidates.map((a) => state.must('actor', a.address)).find((a) => actorName(a) === name);
  if (!record) return undefined;
  const { address, publicKey, role, enterprise, kubernetesUsers } = record;
  const homes = state.get('homes');
  return {
    labels: { 'scp.symphony.foundation/role': role },
    spec: {
      address,
      publicKey,
      role,
      displayName: record.name,
      kubernetesUsers,
      ...(enterprise && {
        enterprise: { namespace: enterprise.namespace, contributesCompute: enterprise.contributesCompute },
      }),
    },
    status: {
      observedGeneration: 1,
      state: record.state,
      ...(homes && { homes: mastersChosenBy(homes, record) }),
      ...(record.successor && { successor: record.successor }),
      ...(record.signed && { statements: record.signed.number }),
      ...(enterprise && enterpriseStakeStatus(state, address)),
      ...proofField(leaf(`actor/${address}`)),
    },
  };
};

const domainObject = ({ genesis, state, leaf }: ProjectionSources, name: string): DesiredObject | undefined => {
  const found = catalogueInForce(state).domains.find((d) => catalogueName(d.name) === name);
  if (!found) return undefined;
  const policy = policyInForce({ genesis, state });
  return {
    spec: found,
    status: {
      observedGeneration: 1,
      ...domainSlotStatus(state, found.name, policy),
      odometers: odometersOf({ state, genesis }, found, policy),
      ...proofField(leaf(`domain/${found.name}`)),
    },
  };
};

/**
 * Returns an attribute's lifecycle state under the current semantic version, with the proof of its
 * certified definition (S1).
 */
const attributeStatus = (
  { state, leaf }: ProjectionSources,
  key: string,
  lifecycle: string,
): DesiredObject['status'] => ({
  observedGeneration: 1,
  state: lifecycle,
  semanticVersion: state.must('meta').semanticVersion,
  ...proofField(leaf(key)),
});
const canonicalAttributeObject = (sources: ProjectionSources, name: string): DesiredObject | undefined => {
  const found = catalogueInForce(sources.state).canonicalAttributes.find((a) => catalogueName(a.name) === name);
  if (!found) return undefined;
  const { state, ...spec } = found;
  return { spec, status: attributeStatus(sources, `canonical/${found.name}`, state) };
};

/** An own attribute is one that a single Vault defines, outside the catalogue (S3). */
const ownAttributeObject = ({ state, leaf }: ProjectionSources, objectName: string): DesiredObject | undefined => {
  const vault = vaultIn(objectName);
  const found = state
    .get('own', vault)
    ?.attributes.find(({ definition }) => ownObjectName(vault, definition.name) === objectName);
  if (!found) return undefined;
  const lifecycle = stateIn(found, state.must('meta').epoch);
  const isRemoved = state.get('vault', vault)?.removedAt !== undefined;
  if (!lifecycle || isRemoved) return undefined;
  const derived = deriveOwnAttribute(vault, found.definition, lifecycle);
  if (typeof derived === 'string') return undefined; // The definition is invalid.
  const { state: _state, derivation, ...rest } = derived.attribute;
  return {
    spec: { ...rest, vault, derivation: { ...flatRule(derivation), from: found.definition.local } },
    status: { observedGeneration: 1, state: lifecycle, ...proofField(leaf(`own/${vault}`)) },
  };
};
const queryAttributeObject = (sources: ProjectionSources, name: string): DesiredObject | undefined => {
  if (name.includes(OWN_SEPARATOR)) return ownAttributeObject(sources, name);
  const found = catalogueInForce(sources.state).queryAttributes.find((a) => catalogueName(fullName(a)) === name);
  if (!found) return undefined;
  const { state, derivation, ...rest } = found;
  return {
    spec: { ...rest, derivation: flatRule(derivation) },
    status: attributeStatus(sources, `attribute/${fullName(found)}`, state),
  };
};

const builders = {
  PolicyVersion: policyObject,
  Epoch: epochObject,
  Settlement: settlementObject,
  Actor: actorObject,
  Domain: domainObject,
  CanonicalAttribute: canonicalAttributeObject,
  QueryAttribute: queryAttributeObject,
};
export const clusterKinds = Object.keys(builders) as readonly ClusterKind[];
/** Returns the desired object of that name, or undefined if it should not exist. */
export const desiredObject = (sources: ProjectionSources, kind: ClusterKind, name: string): DesiredObject | undefined =>
  builders[kind](sources, name);

const inclusiveRange = (from: number, to: number): number[] =>
  Array.from({ length: Math.max(0, to - from + 1) }, (_, i) => from + i);

const policyNames = (from: number, state: State): ObjectNames =>
  inclusiveRange(from, state.must('meta').policyVersion).map((n) => ['PolicyVersion', `v${n}`] as const);

const epochNames = (state: State): ObjectNames => {
  const newest = state.must('meta').epoch;
  const oldest = Math.max(0, newest - MAX_SHOWN_EPOCHS + 1);
  return inclusiveRange(oldest, newest).map((n) => ['Epoch', `epoch-${n}`] as const);
};

const domainNames = (state: State): ObjectNames =>
  catalogueInForce(state).domains.map((d) => ['Domain', catalogueName(d.name)] as const);

const ownAttributeNamesOf = (state: State, vault: string): ObjectNames => {
  const { epoch } = state.must('meta');
  const shown = state.get('own', vault)?.attributes.filter((record) => stateIn(record, epoch) !== undefined) ?? [];
  return shown.map(({ definition }) => ['QueryAttribute', ownObjectName(vault, definition.name)] as const);
};
const ownAttributeNames = (state: State): ObjectNames => {
  const offering = catalogueInForce(state).domains.flatMap(({ name }) => state.get('index', offeringIndex(name)) ?? []);
  return [...new Set(offering)].flatMap((vault) => ownAttributeNamesOf(state, vault));
};
const catalogueNames = (state: State): ObjectNames => [
  ...domainNames(state),
  ...catalogueInForce(state).canonicalAttributes.map((a) => ['CanonicalAttribute', catalogueName(a.name)] as const),
  ...catalogueInForce(state).queryAttributes.map((a) => ['QueryAttribute', catalogueName(fullName(a))] as const),
];

/** Returns the names of all objects that should exist. */
export const desiredNames = ({ genesis, state }: ProjectionSources): ObjectNames => [
  ...policyNames(genesis.policy.version, state),
  ...epochNames(state),
  ...settlementNames(state).map((name) => ['Settlement', name] as const),
  ...actorsIn(state, genesis).map((a) => ['Actor', actorName(state.must('actor', a.address))] as const),
  ...catalogueNames(state),
  ...ownAttributeNames(state),
];

/** Includes the actor's former names, because the objects under them must be deleted. */
const namesOfActor = (state: State, address: string): ObjectNames => {
  const actor = state.get('actor', address);
  if (!actor) return [];
  const displayNames = [actor.name, ...(actor.formerNames ?? [])];
  return displayNames.map((name) => ['Actor', actorName({ ...actor, name })] as const);
};

/**
 * A Vault has one account per usage, and each of its domains shows it (B1). An odometer's name is
 * `NAMESPACE/VAULT/USAGE/DOMAIN`.
 */
const domainsOfOdometer = (state: State, odometer: string): ObjectNames => {
  const [namespace, vault, , domain] = odometer.split('/');
  const served = state.get('vault', `${namespace}/${vault}`)?.domains.map(({ name }) => name) ?? [];
  return [...new Set([domain!, ...served])].map((name) => ['Domain', catalogueName(name)] as const);
};

/** Returns the objects that show a state record. Objects from the genesis never change. */
export const objectsOfKey = (key: string, { state }: Pick<ProjectionSources, 'state'>): ObjectNames => {
  const slash = key.indexOf('/');
  const kind = key.slice(0, slash);
  const name = key.slice(slash + 1);
  switch (kind) {
    case 'epoch':
      // A Vault's changes to its own attributes take effect when an epoch begins (S3). So does a
      // new version of the protocol, which the active policy shows (X4).
      return [
        ['Epoch', `epoch-${name}`],
        ...ownAttributeNames(state),
        ...policyNames(state.must('meta').policyVersion, state),
      ];
    case 'policy':
      // The version before it becomes superseded.
      return [...policyNames(Number(name) - 1, state), ...domainNames(state)];
    case 'own':
      return ownAttributeNamesOf(state, name);
    case 'settlement':
      return [['Settlement', `settlement-${name}`]];
    case 'credit':
    case 'conduct':
      return namesOfActor(state, name);
    case 'actor':
    case 'bond':
      // A Domain shows whether each Vault's enterprise is active. The plugin and the signer refuse a question by that.
      return [...domainNames(state), ...namesOfActor(state, name.replace(/^enterprise\//, ''))];
    case 'odometer':
      return domainsOfOdometer(state, name);
    case 'vault':
      return [...domainNames(state), ...ownAttributeNamesOf(state, name)];
    case 'replenishment':
      return domainNames(state);
    case 'semantics':
      // A catalogue change gives all of its entries a new semantic version.
      return catalogueNames(state);
    default:
      return [];
  }
};
