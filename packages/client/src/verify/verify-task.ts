/**
 * Verifies the chain of proof from manifest to transaction (rules N5, N6, E2, S6, B3, A5, M2, P3).
 * Every check recomputes its value or verifies a signature. The API server and the masters are
 * trusted only as far as two masters have signed.
 */
import { unlessMalformed } from '@scs/protocol/core';
import { failedChecks, type ProofCheck } from './check.ts';
import {
  envelopeCheck,
  envelopeMatchCheck,
  historyCheck,
  manifestCheck,
  planCheck,
  policyCheck,
  projectionCheck,
  sharedNoiseCheck,
  taskRecordCheck,
  vaultsCheck,
} from './request.ts';
import { batchCheck, feeCheck, chainCheck, payoutCheck, reviewChecks, settlementLeafCheck } from './settlement.ts';
import { verifyContextOf, type VerifyContext, type VerifyInput } from './context.ts';
import { sumChecks } from './sum.ts';
import { tryDecodeTaskRecord } from './task-record.ts';
import {
  aggregateCheck,
  aggregatorCheck,
  openingCheck,
  releaseStatementCheck,
  sealedResultCheck,
  sliceCheck,
} from './execution.ts';

/**
 * Runs all checks in lifecycle order. Never throws: unreadable input fails the check that reads it.
 */
export const verifyTask = (input: VerifyInput): readonly ProofCheck[] => {
  const verifying = verifyContextOf(input);
  const hasLaterPolicy =
    input.bundle.policy !== undefined || (input.task.status?.policyVersion ?? 0) > input.genesis.policy.version;
  const request = [
    manifestCheck,
    taskRecordCheck,
    ...(hasLaterPolicy ? [policyCheck] : []),
    historyCheck,
    projectionCheck,
    envelopeCheck,
    envelopeMatchCheck,
    planCheck,
    vaultsCheck,
    ...(tryDecodeTaskRecord(input.bundle.task)?.plan?.sharedNoise ? [sharedNoiseCheck] : []),
  ];
  const work = [aggregatorCheck, aggregateCheck, sealedResultCheck, openingCheck];
  const settlement = input.genesis.chain ? [feeCheck, settlementLeafCheck, batchCheck, payoutCheck, chainCheck] : [];
  return [
    ...request.map((runCheck) => runCheck(verifying)),
    ...vaultChecks(verifying),
    ...work.map((runCheck) => runCheck(verifying)),
    ...sumChecks(verifying),
    ...reviewChecks(verifying),
    ...settlement.map((runCheck) => runCheck(verifying)),
  ];
};

/** Returns the checks that failed, or one line for all if none did. */
const folded = (checks: readonly ProofCheck[], name: string, proves: string): readonly ProofCheck[] => {
  const failed = failedChecks(checks);
  return failed.length > 0 ? failed : checks.slice(0, 1).map((first) => ({ ...first, name, proves }));
};
/** Each Vault has two checks. A wide task's would fill pages, so they are shown together. */
const vaultChecks = (verifying: VerifyContext): readonly ProofCheck[] => {
  // An unreadable record has no survivors. The record's own check reports it.
  const survivors = unlessMalformed(verifying.record)?.survivors ?? [];
  const receipts = survivors.map((vault) => releaseStatementCheck(verifying, vault));
  const slices = survivors.map((vault, i) => sliceCheck(verifying, vault, i));
  if (!verifying.bundle.task.lists) return receipts.flatMap((receipt, i) => [receipt, slices[i]!]);
  const each = `each of ${survivors.length} Vaults`;
  return [
    ...folded(
      receipts,
      'receipts',
      `${each} charged its subjects' budgets and released its output, before any byte left`,
    ),
    ...folded(
      slices,
      'slices',
      `beside ${each}, an attested enclave of an allowed measurement ran the plan on the sealed snapshot and committed to its noised output`,
    ),
  ];
};
