/** Computes a Task's `status` from its certified record (rule N6). */
import { digest, formatSym, utf8, type CertifiedLeaf } from '@scs/protocol/core';
import type { Plan } from '@scs/protocol/plan';
import type { TaskStatus } from '@scs/protocol/resources';
import { isTerminal } from '@scs/protocol/rules';
import {
  chargeOfRounds,
  coverageOf,
  coverageWarning,
  isParent,
  unansweredWarning,
  type Coverage,
  type TaskRecord,
  type VaultPart,
} from '@scs/protocol/task';
import { cutUtf8 } from '../../kube/text.ts';
import { failureReason, waitingForOwners, wasRejectedAtAdmission, taskConditions } from './conditions.ts';
import { readinessConditions } from './readiness.ts';
import { shortProofOf } from './results/proof.ts';
import { finalRound, stopReason, trainingStatus, waitingForReturn } from './training.ts';

const MAX_SHOWN_UNSUPPLIED = 100;

const shownCoverage = ({ unsupplied, ...coverage }: Coverage) => ({
  summary: `${coverage.answered}/${coverage.total}`,
  ...coverage,
  missing: [...coverage.missing],
  ...(unsupplied && {
    unsupplied: unsupplied
      .slice(0, MAX_SHOWN_UNSUPPLIED)
      .map(({ vault, columns }) => ({ vault, columns: [...columns] })),
  }),
});

const SUFFIX = '-result';
const MAX_NAME_LENGTH = 253;
/** Returns the name of the result's ConfigMap. A digest keeps truncated names unique. */
export const resultName = (task: string): string => {
  if (task.length + SUFFIX.length <= MAX_NAME_LENGTH) return `${task}${SUFFIX}`;
  const mark = digest('result-name', utf8(task)).slice(0, 16);
  return `${task.slice(0, MAX_NAME_LENGTH - SUFFIX.length - mark.length - 1).replace(/[-.]+$/, '')}-${mark}${SUFFIX}`;
};
const iso = (ms: number): string => new Date(ms).toISOString();

/**
 * Returns the part of the locked fee that was not charged. The part above the quote is freed at
 * dispatch, and the rest at the end (K2).
 */
const freed = (record: TaskRecord): bigint | undefined => {
  if (record.charge === undefined) return undefined;
  return wasRejectedAtAdmission(record) ? 0n : record.maxFee - record.charge; // Nothing was locked.
};
const feeOf = (record: TaskRecord): NonNullable<TaskStatus['fee']> => {
  const freedFee = freed(record);
  return {
    maximum: formatSym(record.maxFee),
    locked: formatSym(record.locked),
    ...(record.quote !== undefined && { quoted: formatSym(record.quote) }),
    ...(record.charge !== undefined && { charged: formatSym(record.charge) }),
    ...(freedFee !== undefined && { freed: formatSym(freedFee) }),
  };
};
const settlementOf = ({ batch, transaction }: TaskRecord): TaskStatus['settlement'] => {
  const landed = transaction && { transaction: transaction.hash, version: transaction.version.toString() };
  return batch === undefined ? undefined : { batch: Number(batch), ...landed };
};

const suppressionOf = ({ minimumResultCardinality, overlapBound }: Plan): TaskStatus['suppression'] => ({
  minimumResultCardinality,
  overlapBound,
});

/**
 * A parent shows the result of its last verified round, which is final once all rounds are settled.
 */
const resultOf = (record: TaskRecord): TaskStatus['result'] => {
  if (isParent(record) && record.rejection) return undefined;
  const source = isParent(record) ? finalRound(record) : record;
  const provisional = isParent(record) ? record.state !== 'completed' && !record.profile : record.readyAt === undefined;
  if (source?.sealedResult === undefined) return undefined;
  const result = { configMap: resultName(source.name), digest: source.sealedResult, provisional };
  return record.rejection ? { ...result, invalid: true } : result;
};
/** A finished parent shows the total charge of its rounds. */
const withRounds = (record: TaskRecord): TaskRecord =>
  record.training && record.charge !== undefined ? { ...record, charge: chargeOfRounds(record.training) } : record;

/** A thousand messages would not fit into one object. The record has them all. */
const MAX_MESSAGES = 100;
const lateMessage = ({ enclave }: VaultPart, isPaid: boolean): string =>
  `It delivered no output in time${isPaid ? ', and earns nothing' : ''}. ${enclave ? 'Its slice had started, so its privacy budget is spent.' : 'Its slice had not started, so no privacy budget is spent.'}`;
const vaultsOf = ({ parts, survivors, chainless }: TaskRecord): NonNullable<TaskStatus['vaults']> => {
  let messages = 0;
  return parts.map((part) => {
    const { vault, state, refusal } = part;
    const message = refusal?.message ?? (state === 'late' && survivors ? lateMessage(part, !chainless) : undefined);
    return {
      vault,
      state,
      ...(refusal && { reason: refusal.code }),
      ...(message !== undefined && messages++ < MAX_MESSAGES && { message: cutUtf8(message, 1024) }),
    };
  });
};

export const taskStatus = (record: TaskRecord, leaf: CertifiedLeaf | undefined): TaskStatus => {
  const why = failureReason(record) ?? waitingForOwners(record) ?? waitingForReturn(record) ?? stopReason(record);
  const result = resultOf(record);
  const training = trainingStatus(record);
  const settlement = settlementOf(record);
  const aggregator = record.aggregators?.[record.aggregator ?? 0];
  const proof = leaf && shortProofOf(leaf);
  const coverage = result && !result.invalid ? coverageOf(record) : undefined;
  const unconfirmed = record.rejection ? undefined : unansweredWarning(record.reviews);
  const message = [coverageWarning(coverage), unconfirmed, why?.message]
    .filter((sentence) => sentence !== undefined)
    .join(' ');
  return {
    state: record.state,
    ...(why && { reason: why.reason }),
    ...(message && { message }),
    observedGeneration: 1,
    ...(record.envelope && { envelopeDigest: record.envelope }),
    epoch: record.epoch,
    policyVersion: record.policyVersion,
    semanticVersion: record.semanticVersion,
    ...(!record.chainless && { fee: feeOf(withRounds(record)) }),
    vaults: vaultsOf(record),
    ...(coverage && { coverage: shownCoverage(coverage) }),
    ...(record.plan && { suppression: suppressionOf(record.plan) }),
    ...(aggregator && { aggregator }),
    ...(training && { training }),
    ...(result && { result }),
    ...(settlement && { settlement }),
    ...(!isTerminal(record.state) && { deadline: iso(record.deadline), finalDeadline: iso(record.finalDeadline) }),
    history: record.history.map(({ state, height, time, reason }) => ({
      state,
      height: Number(height),
      time: iso(time),
      ...(reason !== undefined && { reason }),
    })),
    conditions: [...readinessConditions(record), ...taskConditions(record)],
    ...(proof && { proof }),
  };
};
