/** Reads how a signed Task has ended from its certified record, which one master can't forge. */
import { isDeepStrictEqual } from 'node:util';
import { checkCertified } from '@scs/client/cluster';
import { ignoring } from '@scs/client/core';
import { tryDecodeTaskRecord, type TaskProof } from '@scs/client/tasks';
import { explain, formatSym, parseJsonAs, type Rejection } from '@scs/protocol/core';
import { decodeRecord } from '@scs/protocol/log';
import { computeOf, trainingOf } from '@scs/protocol/plan';
import { CANCELLATION_FILE, cancellationName, TaskStatus, type Task } from '@scs/protocol/resources';
import { chargeOfRounds, isTaskIdOf, type TaskRecord, type Training } from '@scs/protocol/task';
import type { Failure, Step } from '../records.ts';
import type { GroupClient } from './group.ts';

/** The leaf of a Task over many Vaults lacks their parts. */
type CertifiedRecord = Omit<TaskRecord, 'parts'> & Partial<Pick<TaskRecord, 'parts'>>;

const Proofs = TaskStatus.shape.proof.array();

const provenRecord = async (group: GroupClient, proof: TaskStatus['proof']): Promise<CertifiedRecord | undefined> => {
  if (!proof?.value || !/^task\/[^/]+$/.test(proof.key)) return undefined;
  const isCertified = await checkCertified(group.settings, group.genesis, [proof], 'a Task').then(
    () => true,
    () => false,
  );
  return isCertified ? decodeRecord('task', proof.value) : undefined;
};

/** Returns undefined unless the status proves the record of this very object. */
const certifiedRecord = async (group: GroupClient, task: Task): Promise<CertifiedRecord | undefined> => {
  const record = await provenRecord(group, task.status?.proof);
  if (!record || !isTaskIdOf(record.uid, task.metadata)) return undefined;
  const isOfTask =
    record.name === task.metadata.name && record.spec.authorization?.signature === task.spec.authorization?.signature;
  return isOfTask ? record : undefined;
};

/**
 * Whether no other Task has run under this signature. A master can copy a paid Task, and have the
 * copy rejected for free. Such a copy never gets past the check of its nonce.
 */
const hadFreshNonce = ({ rejection, plan, training, hold }: CertifiedRecord): boolean =>
  (plan ?? training ?? hold) !== undefined || AFTER_NONCE_CHECK.has(rejection!.code);

const AFTER_NONCE_CHECK: ReadonlySet<Rejection['code']> = new Set([
  'ActorNotPermitted',
  'BudgetExhausted',
  'Cancelled',
  'DeadlineExceeded',
  'EscrowInsufficient',
  'EscrowReadingStale',
  'FeeAboveMaximum',
  'KeyNotAccepted',
  'NoAggregator',
  'NoJoinHost',
  'QuorumUnreachable',
  'UsageNotOffered',
  'VaultRefused',
]);

/** A Vault spends its budget once its slice has an enclave, even if it releases nothing (B2). */
const spentNothing = ({ charge, envelope, parts }: CertifiedRecord): boolean =>
  charge === 0n &&
  (envelope === undefined || parts?.every((part) => !part.enclave && !part.formerEnclaves && !part.release) === true);

/** Any other refusal is an owner's decision, or follows from the question. */
const PASSING_REFUSALS: ReadonlySet<string> = new Set([
  'CatalogueUnknown',
  'ConsentsOverdue',
  'NoiseNotShared',
  'PolicyUnknown',
]);

const isPassing = ({ rejection, parts = [], spec }: CertifiedRecord): boolean => {
  if (rejection?.code === 'EscrowInsufficient') return rejection.free + rejection.locked >= rejection.needed;
  if (rejection?.code === 'QuorumUnreachable' || rejection?.code === 'VaultRefused') {
    const unwilling = parts.filter(({ refusal }) => refusal && !PASSING_REFUSALS.has(refusal.code));
    return unwilling.length === 0 || parts.length - unwilling.length >= spec.coordination.quorum;
  }
  return ['DeadlineExceeded', 'EscrowReadingStale', 'NoAggregator'].includes(rejection!.code);
};

/** An owner who has declined is not asked again every hour. Any other cause may be removed unseen. */
const mayPass = ({ parts = [], spec }: CertifiedRecord): boolean => {
  const declined = parts.filter(({ refusal }) => refusal?.code === 'ApprovalDeclined');
  return declined.length === 0 || parts.length - declined.length >= spec.coordination.quorum;
};

const causeOf = (record: CertifiedRecord): Pick<Failure, 'isPassing' | 'mayPass'> => ({
  isPassing: isPassing(record),
  mayPass: mayPass(record),
});

const failureIn = async (
  group: GroupClient,
  record: CertifiedRecord | undefined,
  readRound: (name: string) => Promise<CertifiedRecord | undefined>,
): Promise<Failure | undefined> => {
  if (!record?.rejection || (record.state !== 'rejected' && record.state !== 'timed_out')) return undefined;
  const failure = { reason: record.rejection.code, message: explain(record.rejection), atMs: group.clock.now() };
  const [first, ...later] = record.training?.rounds ?? [];
  const charged = formatSym(record.charge ?? 0n);
  if (!first) return { ...failure, ...causeOf(record), charged, isFree: hadFreshNonce(record) && spentNothing(record) };
  if (later.length > 0 || first.sealedResult || record.training?.interrupted)
    return { ...failure, isFree: false, isPassing: false, mayPass: false };
  // A training spends only through its rounds.
  const round = await readRound(first.name);
  if (round?.uid !== first.uid || !round.rejection) return undefined;
  return { ...failure, ...causeOf(round), isFree: spentNothing(round) };
};

/**
 * Returns undefined unless the masters have certified that the Task has failed for good. `firstUid`
 * names the first object that had its signature.
 */
export const certifiedFailure = async (
  group: GroupClient,
  task: Task,
  firstUid?: string,
): Promise<Failure | undefined> => {
  const record = await certifiedRecord(group, task);
  const failure = await failureIn(group, record, async (name) => {
    const round = await group.kube.task(name).catch(ignoring('NotFound', 'TaskMalformed', 'TaskUnsigned'));
    return round && certifiedRecord(group, round);
  });
  // A signature fits one name, which this object has held until the expiry. So no copy has run,
  // unless one home's word was enough to admit it. Only such a Task has rate units.
  const heldItsName = task.metadata.uid === firstUid && record?.rateUnits === undefined;
  const wasNeverUsed = failure?.reason === 'AuthorizationExpired' && heldItsName;
  return wasNeverUsed ? { ...failure, isFree: true, isPassing: true } : failure;
};

/** Returns undefined unless the masters have certified that the step's Task was cancelled. */
export const certifiedCancellation = async (
  group: GroupClient,
  { name, signature }: Pick<Step, 'name' | 'signature'>,
): Promise<Failure | undefined> => {
  const files = await group.kube.configMap(group.kube.namespace, cancellationName(name));
  const [proof, roundProof] = parseJsonAs(Proofs, Buffer.from(files?.[CANCELLATION_FILE] ?? []).toString()) ?? [];
  const record = await provenRecord(group, proof);
  if (record?.rejection?.code !== 'Cancelled' || record.spec.authorization?.signature !== signature) return undefined;
  const failure = await failureIn(group, record, () => provenRecord(group, roundProof));
  // There is no outage to wait out.
  return failure && { ...failure, isPassing: true, mayPass: true, atMs: 0 };
};

/** The records of a verified proof. A training has one for each round. */
export const recordsOf = (proof: TaskProof): TaskRecord[] =>
  [...(proof.training?.earlier ?? []), proof].map(({ bundle }) => tryDecodeTaskRecord(bundle.task)!);

/** The facts of a training that its answer takes from its status. */
interface Ending extends Pick<Training, 'stoppedBy' | 'interrupted'> {
  readonly charge: bigint;
}

const certifiedEnding = async (group: GroupClient, proof: TaskProof, parent: Task): Promise<Ending | undefined> => {
  const rounds = recordsOf(proof);
  const mayGoOn = proof.bundle.evidence.aggregate.evidence.next !== undefined;
  if (!mayGoOn && rounds.every(({ spec }) => spec.round?.repeat === undefined)) {
    const stoppedBy = rounds.length === trainingOf(computeOf(rounds[0]!.plan))?.rounds ? 'Rounds' : 'Metric';
    return { stoppedBy, charge: rounds.reduce((sum, { charge = 0n }) => sum + charge, 0n) };
  }
  // Only the training's own record shows that no round followed, and which were interrupted.
  const { state, training } = (await certifiedRecord(group, parent)) ?? {};
  if (state !== 'completed' || !training) return undefined;
  const verified = training.rounds.filter(({ sealedResult }) => sealedResult !== undefined);
  return verified.length === rounds.length ? { ...training, charge: chargeOfRounds(training) } : undefined;
};

const showsEnding = ({ status }: Task, { stoppedBy, interrupted = [], charge }: Ending): boolean =>
  status?.training?.stoppedBy === stoppedBy &&
  (status?.fee?.charged ?? '0') === formatSym(charge) &&
  isDeepStrictEqual(
    (status?.training?.interrupted ?? []).map(({ round, spentBudget }) => [round, spentBudget]),
    interrupted.map(({ number, spentBudget }) => [number, spentBudget]),
  );

/** Whether a verified result can no longer change. */
export const isFinal = async (group: GroupClient, proof: TaskProof): Promise<boolean> => {
  if (recordsOf(proof).some(({ state }) => state !== 'completed')) return false;
  if (!proof.training) return true;
  const ending = await certifiedEnding(group, proof, proof.training.parent);
  return ending !== undefined && showsEnding(proof.training.parent, ending);
};
