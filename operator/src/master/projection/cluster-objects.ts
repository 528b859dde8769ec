/** Computes the desired cluster-scoped objects from the genesis and the log (rule G7). */
import { deriveOwnAttribute, fullName, stateIn } from '@scs/protocol/catalogue';
import { digest, encodeCanonical, formatEpsilon, formatSym } from '@scs/protocol/core';
import { firstPolicy, usages, type Actor } from '@scs/protocol/governance';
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
import { odometersOf } from './odometers.ts';
import { proofField } from './results/proof.ts';
import { flatRule } from './flat-rule.ts';
import { domainSlotStatus } from './domain-slots.ts';
import { settlementNames, settlementObject } from './settlement-object.ts';
import type { ProjectionSources, DesiredObject } from './desired-object.ts';

export type ClusterKind = keyof typeof builders;
type ObjectNames = readonly (readonly [ClusterKind, string])[];
export type { ProjectionSources, DesiredObject } from './desired-object.ts';

/** Epochs accumulate without limit, so only the newest ones get an object. */
const MAX_SHOWN = { epochs: 48 } as const;

const iso = (ms: number): string => new Date(ms).toISOString();
const sanitized = (text: string): string =>
  text
    .toLowerCase()
    .replace(/[^a-z0-9.-]+/g, '-')
    .replace(/^[.-]+|[.-]+$/g, '');
/** Converts a catalogue name to a Kubernetes name. One in another script becomes its digest. */
export const catalogueName = (name: string): string =>
  /[^ -~]/.test(name) ? `0${digest('name', encodeCanonical(name)).slice(0, 32)}` : sanitized(name);
/** Display names can collide, so the object's name includes the start of the address. */
export const actorName = ({ name, address }: Pick<Actor, 'name' | 'address'>): string =>
  `${sanitized(name).slice(0, 50) || 'actor'}-${address.slice(2, 10)}`;

const policyVersion = ({ genesis, state, leaf }: ProjectionSources, name: string): DesiredObject | undefined => {
  const { policy, epoch: sinceEpoch } = state.get('policy', name.slice(1)) ?? firstPolicy(genesis);
  if (name !== `v${policy.version}`) return undefined;
  const { privacy } = policy;
  const { query, compute, shares } = policy.fees;
  const { answerMs, executionMs, verificationMs, challengeMs, maxTaskMs } = policy.windows;
  const { policyVersion: active, protocolVersion } = state.must('meta');
  return {
    spec: {
      version: policy.version,
      digest: digest('policy', encodeCanonical(policy)),
      fees: {
        base: formatSym(query.base),
        perVault: formatSym(query.perVault),
        perSizeBand: query.perSizeBand.map(formatSym),
        perEpsilon: formatSym(query.perEpsilon),
        ...(compute && { perComputeUnit: formatSym(compute.perUnit) }),
        shares,
      },
      privacy: {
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
      },
      windows: { answerMs, executionMs, verificationMs, challengeMs, maxTaskMs },
      epochLengthMs: policy.epoch.lengthMs,
      measurements: policy.enclave.measurements,
    },
    status: {
      observedGeneration: 1,
      state: active === policy.version ? 'Active' : 'Superseded',
      sinceEpoch,
      ...(active === policy.version && protocolVersion > genesis.protocolVersion && { protocolVersion }),
      ...proofField(leaf(`policy/${policy.version}`)),
    },
  };
};

const epoch = ({ genesis, state, leaf }: ProjectionSources, name: string): DesiredObject | undefined => {
  const record = state.get('epoch', name.replace(/^epoch-/, ''));
  if (!record || record.number <= state.must('meta').epoch - MAX_SHOWN.epochs) return undefined;
  const { number, policyVersion: version, start, end, tasks, closedBy } = record;
  return {
    spec: { number, policyVersion: version, start: iso(start) },
    status: {
      observedGeneration: 1,
      state: end === null ? 'Open' : 'Closed',
      ...(end !== null && { end: iso(end) }),
      until: iso(end ?? plannedEnd(start, policyOf({ genesis, state }, version))),
      ...(closedBy && { closedBy }),
      tasks,
      ...proofField(leaf(`epoch/${number}`)),
    },
  };
};

/** Returns an enterprise's stake, credits and offences. Empty values are left out. */
const enterpriseStakeStatus = (state: ProjectionSources['state'], address: string) => {
  const bonded = bondedBy(state, 'enterprise', address);
  const credits = creditOf(state, address);
  const offences = state.get('conduct', address)?.offences;
  return {
    ...(bonded > 0n && { bonded: formatSym(bonded) }),
    ...(credits > 0n && { credits: formatSym(credits) }),
    ...(offences !== undefined && { offences }),
  };
};

const actor = ({ genesis, state, leaf }: ProjectionSources, name: string): DesiredObject | undefined => {
  const addressPrefix = `0x${name.slice(-8)}`;
  const candidates = actorsIn(state, genesis).filter((a) => a.address.startsWith(addressPrefix));
  const record = candidates.map((a) => state.must('actor', a.address)).find((a) => actorName(a) === name);
  if (!record) return undefined;
  const { address, publicKey, role, enterprise, kubernetesUsers } = record;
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
      ...(record.successor && { successor: record.successor }),
      ...(record.signed && { statements: record.signed.number }),
      ...(enterprise && enterpriseStakeStatus(state, address)),
      ...proofField(leaf(`actor/${address}`)),
    },
  };
};

const domain = ({ genesis, state, leaf }: ProjectionSources, name: string): DesiredObject | undefined => {
  const found = catalogueInForce(state).domains.find((d) => catalogueName(d.name) === name);
  return (
    found && {
      spec: found,
      status: {
        observedGeneration: 1,
        ...domainSlotStatus(state, found.name, policyInForce({ genesis, state })),
        odometers: odometersOf({ state, genesis }, found, policyInForce({ genesis, state })),
        ...proofField(leaf(`domain/${found.name}`)),
      },
    }
  );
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
const canonicalAttribute = (sources: ProjectionSources, name: string): DesiredObject | undefined => {
  const found = catalogueInForce(sources.state).canonicalAttributes.find((a) => catalogueName(a.name) === name);
  if (!found) return undefined;
  const { state, ...spec } = found;
  return { spec, status: attributeStatus(sources, `canonical/${found.name}`, state) };
};
/**
 * Returns `NAMESPACE.VAULT--NAME` for a Vault's own attribute (S3). This cannot collide with a
 * catalogue name, because those never contain two dashes in a row.
 */
export const ownObjectName = (vault: string, name: string): string =>
  `${vault.replace('/', '.')}--${catalogueName(name)}`;
const ownAttribute = ({ state, leaf }: ProjectionSources, objectName: string): DesiredObject | undefined => {
  const at = objectName.lastIndexOf('--');
  const vault = objectName.slice(0, at).replace('.', '/');
  const found = state
    .get('own', vault)
    ?.attributes.find(({ definition }) => ownObjectName(vault, definition.name) === objectName);
  const lifecycle = found && stateIn(found, state.must('meta').epoch);
  const isRemoved = state.get('vault', vault)?.removedAt !== undefined;
  const derived = found && lifecycle && !isRemoved && deriveOwnAttribute(vault, found.definition, lifecycle);
  if (!derived || typeof derived === 'string') return undefined;
  const { state: _state, derivation, ...rest } = derived.attribute;
  return {
    spec: { ...rest, vault, derivation: { ...flatRule(derivation), from: found!.definition.local } },
    status: { observedGeneration: 1, state: lifecycle!, ...proofField(leaf(`own/${vault}`)) },
  };
};
const queryAttribute = (sources: ProjectionSources, name: string): DesiredObject | undefined => {
  if (name.includes('--')) return ownAttribute(sources, name);
  const found = catalogueInForce(sources.state).queryAttributes.find((a) => catalogueName(fullName(a)) === name);
  if (!found) return undefined;
  const { state, derivation, ...rest } = found;
  return {
    spec: { ...rest, derivation: flatRule(derivation) },
    status: attributeStatus(sources, `attribute/${fullName(found)}`, state),
  };
};

const builders = {
  PolicyVersion: policyVersion,
  Epoch: epoch,
  Settlement: settlementObject,
  Actor: actor,
  Domain: domain,
  CanonicalAttribute: canonicalAttribute,
  QueryAttribute: queryAttribute,
};
export const clusterKinds = Object.keys(builders) as readonly ClusterKind[];
/** Returns the desired object of that name, or undefined if it should not exist. */
export const desiredObject = (sources: ProjectionSources, kind: ClusterKind, name: string): DesiredObject | undefined =>
  builders[kind](sources, name);

const inclusiveRange = (from: number, to: number): number[] =>
  Array.from({ length: Math.max(0, to - from + 1) }, (_, i) => from + i);

const policyNames = (from: number, state: State) =>
  inclusiveRange(from, state.must('meta').policyVersion).map((n) => ['PolicyVersion', `v${n}`] as const);

/** Returns the names of all objects that should exist. */
export const desiredNames = ({ genesis, state }: ProjectionSources): ObjectNames => {
  const { epoch: current } = state.must('meta');
  return [
    ...policyNames(genesis.policy.version, state),
    ...inclusiveRange(Math.max(0, current - MAX_SHOWN.epochs + 1), current).map(
      (n) => ['Epoch', `epoch-${n}`] as const,
    ),
    ...settlementNames(state).map((name) => ['Settlement', name] as const),
    ...actorsIn(state, genesis).map((a) => ['Actor', actorName(state.must('actor', a.address))] as const),
    ...catalogueNames(state),
    ...ownNames(state),
  ];
};
const domainNames = (state: State) =>
  catalogueInForce(state).domains.map((d) => ['Domain', catalogueName(d.name)] as const);
const ownNamesOf = (state: State, vault: string) => {
  const { epoch } = state.must('meta');
  const shown = state.get('own', vault)?.attributes.filter((record) => stateIn(record, epoch) !== undefined) ?? [];
  return shown.map(({ definition }) => ['QueryAttribute', ownObjectName(vault, definition.name)] as const);
};
const ownNames = (state: State): ObjectNames => {
  const offering = catalogueInForce(state).domains.flatMap(({ name }) => state.get('index', offeringIndex(name)) ?? []);
  return [...new Set(offering)].flatMap((vault) => ownNamesOf(state, vault));
};
const catalogueNames = (state: State): ObjectNames => [
  ...domainNames(state),
  ...catalogueInForce(state).canonicalAttributes.map((a) => ['CanonicalAttribute', catalogueName(a.name)] as const),
  ...catalogueInForce(state).queryAttributes.map((a) => ['QueryAttribute', catalogueName(fullName(a))] as const),
];

/** Returns the objects that show a state record. Objects from the genesis never change. */
export const objectsOfKey = (key: string, { state }: Pick<ProjectionSources, 'state'>): ObjectNames => {
  const slash = key.indexOf('/');
  const kind = key.slice(0, slash);
  const name = key.slice(slash + 1);
  // A Vault's changes to its own attributes take effect when an epoch begins (S3). So does a new
  // version of the protocol, which the active policy shows (X4).
  if (kind === 'epoch')
    return [['Epoch', `epoch-${name}`], ...ownNames(state), ...policyNames(state.must('meta').policyVersion, state)];
  if (kind === 'policy') return [...policyNames(Number(name) - 1, state), ...domainNames(state)];
  if (kind === 'own') return ownNamesOf(state, name);
  if (kind === 'settlement') return [['Settlement', `settlement-${name}`]];
  const holder = kind === 'bond' ? name.replace(/^enterprise\//, '') : name;
  const actorRecord = ['actor', 'credit', 'conduct', 'bond'].includes(kind) && state.get('actor', holder);
  // Objects under the actor's former names must be deleted.
  if (actorRecord)
    return [actorRecord.name, ...(actorRecord.formerNames ?? [])].map(
      (displayName) => ['Actor', actorName({ ...actorRecord, name: displayName })] as const,
    );
  if (kind === 'odometer') {
    // A Vault has one account per usage, and each of its domains shows it (B1).
    const [namespace, vault, , domain] = name.split('/');
    const served = state.get('vault', `${namespace}/${vault}`)?.domains.map((of) => of.name) ?? [];
    return [...new Set([domain!, ...served])].map((of) => ['Domain', catalogueName(of)] as const);
  }
  if (kind === 'vault') return [...domainNames(state), ...ownNamesOf(state, name)];
  if (kind === 'replenishment') return domainNames(state);
  // A catalogue change gives all of its entries a new semantic version.
  return kind === 'semantics' ? catalogueNames(state) : [];
};
