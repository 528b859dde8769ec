/**
 * Checks of the request: manifest, record, history, envelope, plan and Vaults (rules N5, N6, T2,
 * E1, E2, S6, M4). Each check states a claim, and its function returns a problem, or undefined if
 * the claim holds. A leaf is an entry of the masters' state, with the certificate that proves it.
 * The envelope is the certified order that the Vaults carry out. A record has a part for each
 * Vault, and its survivors are the Vaults whose outputs are in the result.
 */
import {
  addressOf,
  explain,
  hex,
  instantMs,
  isCanonicallyEqual,
  leafFault,
  parseSym,
  verifySignature,
  versionHas,
  type CertifiedLeaf,
} from '@scs/protocol/core';
import { decodeRecord } from '@scs/protocol/log';
import { encodePlan, type Plan } from '@scs/protocol/plan';
import {
  asCertified,
  canTransition,
  envelopeOf,
  frozenPlans,
  policyOf,
  resolveTerms,
  sharedNoiseProblem,
  withoutModule,
} from '@scs/protocol/rules';
import {
  authorizationMessage,
  encodeEnvelope,
  envelopeDigest,
  envelopeKey,
  taskIdIn,
  wasDispatched,
  type HistoryEntry,
  type TaskEnvelope,
  type TaskRecord,
} from '@scs/protocol/task';
import { chainIdOf, type Genesis } from '@scs/protocol/governance';
import { catalogueOf } from './bundle.ts';
import { check, type ProofCheck } from './check.ts';
import { differenceProblem, firstProblem, mismatchProblem, partOf, type VerifyContext } from './context.ts';

const isKeyOf = (address: string, publicKey: string, genesis: Genesis): boolean => {
  const founder = genesis.actors.find((actor) => actor.address === address);
  // The address of an actor that registered after genesis is derived from its key.
  return founder ? publicKey === founder.publicKey : addressOf(publicKey) === address;
};

export const manifestCheck = ({ task, genesis, digest }: VerifyContext): ProofCheck =>
  check(
    'manifest',
    'signature',
    `the submitter signed this spec, under this name, for this group${genesis.chain ? ' and chain' : ''}`,
    () => {
      const { authorization, submitter } = task.spec;
      if (!authorization) return 'the task carries no authorization';
      if (!isKeyOf(submitter, authorization.publicKey, genesis)) return "the key is not the submitter's";
      const expiryMs = instantMs(authorization.expiry);
      if (expiryMs === undefined) return 'the expiry is no time';
      const message = authorizationMessage({
        genesis: digest,
        chainId: chainIdOf(genesis),
        namespace: task.metadata.namespace!,
        name: task.metadata.name,
        spec: task.spec,
        nonce: authorization.nonce,
        expiryMs: BigInt(expiryMs),
      });
      return verifySignature(authorization.publicKey, message, authorization.signature)
        ? undefined
        : 'the signature does not fit';
    },
  );

const leafProblem = ({ digest, committee }: VerifyContext, leaf: CertifiedLeaf, key: string): string | undefined =>
  leaf.key === key ? leafFault(leaf, digest, committee)?.code : `the leaf is ${leaf.key}, not ${key}`;

const taskIdOf = ({ task, bundle }: Pick<VerifyContext, 'task' | 'bundle'>): string =>
  taskIdIn(bundle.task.key, task.metadata);

export const taskRecordCheck = (verifying: VerifyContext): ProofCheck =>
  check('task-record', 'certificate', 'two of three masters certified this record of the task', () => {
    const { bundle, record } = verifying;
    const id = taskIdOf(verifying);
    return leafProblem(verifying, bundle.task, `task/${id}`) ?? mismatchProblem('the uid', record().uid === id);
  });

/** A task that was admitted under the genesis policy doesn't need this check. */
export const policyCheck = (verifying: VerifyContext): ProofCheck =>
  check(
    'policy',
    'certificate',
    'two of three masters certified the policy version that the task was admitted under',
    () =>
      verifying.bundle.policy
        ? leafProblem(verifying, verifying.bundle.policy, `policy/${verifying.record().policyVersion}`)
        : 'the proof lacks it',
  );

const mayFollow = (before: HistoryEntry, entry: HistoryEntry): boolean =>
  canTransition(before.state, entry.state) && entry.height >= before.height && entry.time >= before.time;

/**
 * A training's rounds outlive its signature (rule I3), as after a wait for owners or an outage. The
 * masters check the expiry when they admit the parent, whose record is not in the proof.
 */
export const historyCheck = ({ task, record, bundle }: VerifyContext): ProofCheck =>
  check(
    'history',
    'recomputation',
    `the states follow each other as the rules allow${task.spec.round ? '' : ', from an admission before the signature expired'}`,
    () => {
      const { history: entries, state, rejection } = record();
      if (rejection?.code === 'ChallengeConfirmed') return explain(rejection);
      const expiry = instantMs(task.spec.authorization?.expiry ?? '');
      const admitted = entries[0]!;
      const last = entries.at(-1)!;
      const broken = entries.find((entry, i) => i > 0 && !mayFollow(entries[i - 1]!, entry));
      const isRound = record().spec.round !== undefined;
      const isInTime = expiry !== undefined && (isRound || admitted.time < expiry);
      return firstProblem(
        admitted.state === 'accepted' ? undefined : `it begins with ${admitted.state}`,
        broken && `${broken.state} may not come where it does`,
        mismatchProblem('the last state', last.state === state),
        isInTime ? undefined : 'the signature had expired at admission',
        last.height <= bundle.task.certificate.head.height ? undefined : 'it is ahead of its certificate',
      );
    },
  );

/** The status may omit a value, but a value that it shows must be correct. */
const shownValueProblem = <T>(what: string, shown: T | undefined, certified: T | undefined): string | undefined =>
  shown === undefined ? undefined : mismatchProblem(what, shown === certified);

const amount = (text: string | undefined): bigint | undefined => (text === undefined ? undefined : parseSym(text));

type ShownStatus = VerifyContext['task']['status'];

const shownHistoryProblem = (status: ShownStatus, { history }: TaskRecord): string | undefined =>
  differenceProblem(
    'the history',
    status?.history?.map(({ state, height, time, reason }) => [
      state,
      height,
      instantMs(time) ?? 'no time',
      reason ?? '',
    ]),
    history.map(({ state, height, time, reason }) => [state, Number(height), time, reason ?? '']),
  );

const shownVaultsProblem = (status: ShownStatus, { parts }: TaskRecord): string | undefined => {
  if (!status?.vaults) return undefined;
  return differenceProblem(
    'the list of Vaults',
    status.vaults.map(({ vault, state, reason }) => [vault, state, reason ?? null]),
    parts.map(({ vault, state, refusal }) => [vault, state, refusal?.code ?? null]),
  );
};

export const projectionCheck = ({ task, record }: VerifyContext): ProofCheck =>
  check('projection', 'recomputation', 'what kubectl shows of the task is what the masters certified', () => {
    const { status, spec } = task;
    const certified = record();
    return firstProblem(
      differenceProblem('the spec', withoutModule(spec), certified.spec),
      mismatchProblem('the state', status?.state === certified.state),
      mismatchProblem('the envelope digest', status?.envelopeDigest === certified.envelope),
      mismatchProblem('the result digest', status?.result?.digest === certified.sealedResult),
      shownHistoryProblem(status, certified),
      shownValueProblem('the quote', amount(status?.fee?.quoted), certified.quote),
      shownValueProblem('the charge', amount(status?.fee?.charged), certified.charge),
      shownValueProblem('the locked fee', amount(status?.fee?.locked), certified.locked),
      shownVaultsProblem(status, certified),
      shownValueProblem('the aggregator', status?.aggregator, certified.aggregators?.[certified.aggregator ?? 0]),
      shownValueProblem('whether it is provisional', status?.result?.provisional, certified.readyAt === undefined),
      shownValueProblem('the batch', status?.settlement && BigInt(status.settlement.batch), certified.batch),
      shownValueProblem('the transaction', status?.settlement?.transaction, certified.transaction?.hash),
    );
  });

export const envelopeCheck = (verifying: VerifyContext): ProofCheck =>
  check('envelope', 'certificate', 'two of three masters certified this TaskEnvelope', () =>
    leafProblem(verifying, verifying.bundle.envelope, envelopeKey(taskIdOf(verifying))),
  );

/** Returns the parts as they were at dispatch: those of the Vaults that had reserved budget. */
const atDispatch = ({ parts }: TaskRecord): TaskRecord['parts'] =>
  parts
    .filter((p) => p.reservedMicroRho !== undefined && p.state !== 'absent')
    .map((p) => ({ ...p, state: 'reserved' }));

/** Compares field by field, so that a failure can name the field that differs. */
export const envelopeMatchCheck = ({ task, bundle, envelope: decoded, record, context }: VerifyContext): ProofCheck =>
  check(
    'envelope-fits',
    'recomputation',
    'the envelope follows from the manifest and the record, and all evidence carries its digest',
    () => {
      const certified = record();
      if (!wasDispatched(certified)) return 'the record names no envelope';
      const { namespace, name } = task.metadata;
      const asSigned = {
        ...certified,
        uid: taskIdOf({ task, bundle }),
        namespace: namespace!,
        name,
        spec: task.spec,
        parts: atDispatch(certified),
      };
      const expected = envelopeOf(asSigned, decoded().protocolVersion, context);
      if (hex(encodeEnvelope(expected)) === bundle.envelope.value)
        return mismatchProblem('the digest', envelopeDigest(expected) === certified.envelope);
      const field = (Object.keys(expected) as (keyof typeof expected)[]).find(
        (key) => !isCanonicallyEqual(expected[key], decoded()[key]),
      );
      return `its ${field ?? 'encoding'} differs`;
    },
  );

/** A plan may use attributes that its only Vault has defined. Their leaf must be certified. */
const ownAttributesProblem = (verifying: VerifyContext): string | undefined => {
  const vault = verifying.record().plan?.vault;
  const { own } = verifying.bundle;
  if (vault === undefined || !own) return undefined;
  const problem = leafProblem(verifying, own, `own/${vault}`);
  return problem === undefined ? undefined : `the attributes of Vault ${vault}: ${problem}`;
};

/** Resolves the manifest into a plan again, and compares it with the envelope's. */
const resolutionProblem = (
  { task, bundle, envelope, context, record }: VerifyContext,
  catalogue: Genesis['catalogue'],
): string | undefined => {
  const certified = record();
  const ownAttributes = bundle.own && decodeRecord('own', bundle.own.value);
  const attributesOf = (vault: string): typeof ownAttributes =>
    vault === certified.plan?.vault ? ownAttributes : undefined;
  const policy = policyOf(context, Number(envelope().policyVersion));
  const terms = [task.spec, catalogue, policy, certified.epoch, attributesOf] as const;
  const isCertified = (plan: Plan): boolean => hex(encodePlan(asCertified(plan, certified.plan))) === envelope().plan;
  const resolved = resolveTerms(...terms);
  if (resolved.ok && isCertified(resolved.value.plan)) return undefined;
  // The record does not say under which version it was resolved, so one that fits is enough.
  const earlier = [...frozenPlans(...terms)];
  if (!resolved.ok && earlier.length === 0) return 'the manifest does not resolve';
  return mismatchProblem('the plan', earlier.some(isCertified));
};

export const planCheck = (verifying: VerifyContext): ProofCheck =>
  check(
    'plan',
    'recomputation',
    "the Vaults were asked just what the manifest says, resolved by the envelope's semantic version",
    () => {
      const version = verifying.envelope().semanticVersion;
      const catalogue = catalogueOf(verifying.bundle, verifying.genesis, version);
      if (!catalogue) return `the catalogue of semantic version ${version} is neither the genesis' nor in the proof`;
      return ownAttributesProblem(verifying) ?? resolutionProblem(verifying, catalogue);
    },
  );

/** Only a task whose Vaults shared their noise has this check (rule B9). */
export const sharedNoiseCheck = ({ record, context, genesis }: VerifyContext): ProofCheck =>
  check(
    'shared-noise',
    'recomputation',
    "the shares add up to the whole noise without the submitter's Vaults and those of as many enterprises as the policy lets collude",
    () => {
      const task = record();
      return firstProblem(
        sharedNoiseProblem(task, policyOf(context, task.policyVersion), genesis),
        task.masked ? undefined : 'the outputs were not masked',
        (task.survivors?.length ?? 0) >= task.spec.coordination.quorum ? undefined : 'the sum lacks shares',
      );
    },
  );

/** Finds a Vault outside its enterprise's namespace. A Vault is named `namespace/name`. */
const misplacedVault = (envelope: TaskEnvelope, { actors }: Genesis): TaskEnvelope['vaults'][number] | undefined =>
  envelope.vaults.find(({ vault, enterprise }) => {
    const [namespace] = vault.split('/');
    const vaultOwner = actors.find(({ address }) => address === enterprise);
    const namespaceOwner = actors.find((actor) => actor.enterprise?.namespace === namespace);
    if (vaultOwner !== namespaceOwner) return true;
    // An enterprise that the genesis lacks needs a protocol version in which members can join.
    return !vaultOwner && !versionHas(envelope.protocolVersion, 'membership');
  });

const askedOnlyChosenVaults = ({ parts, spec }: TaskRecord): boolean => {
  const choice = spec.coordination.vaults;
  const areAllNamed = parts.every(({ vault }) => choice?.names?.includes(vault) ?? true);
  return areAllNamed && parts.length <= (choice?.largest ?? Infinity);
};

/**
 * The certificate alone vouches that each enterprise registered its Vault's key, and that an
 * enterprise that joined after genesis is a member.
 */
export const vaultsCheck = ({ record, envelope: decoded, genesis }: VerifyContext): ProofCheck =>
  check(
    'vaults',
    'recomputation',
    'no Vault is in another namespace than the genesis gives its enterprise, and at least the quorum delivered',
    () => {
      const { survivors = [], parts } = record();
      const misplaced = misplacedVault(decoded(), genesis);
      const delivered = parts.filter((p) => p.release && !p.refusal).map((p) => p.vault);
      return firstProblem(
        askedOnlyChosenVaults(record()) ? undefined : 'a Vault was asked that the manifest does not choose',
        misplaced && `${misplaced.vault} is not in a namespace of its enterprise`,
        differenceProblem('the list of Vaults that delivered', delivered, survivors),
        survivors.every((vault) => partOf(record(), vault).state === 'released')
          ? undefined
          : 'a Vault counts that released nothing',
        BigInt(survivors.length) >= decoded().quorum ? undefined : 'fewer Vaults than the quorum delivered',
      );
    },
  );
