/**
 * Checks of the sum (rules M2, M3). Each Vault's output is hidden by masks that cancel out in the
 * total, and the Vault signs a commitment to it. Commitments can be added up, so these checks are
 * arithmetic and rely on no enclave. A join has other checks, in join.ts.
 */
import { measuresOf } from '@scs/protocol/plan';
import {
  masksProblem,
  releasedSum,
  showsNumbers,
  sumProblem,
  verifyResultOpening,
  type TaskRecord,
  type TaskResult,
} from '@scs/protocol/task';
import { check, skipCheck, type ProofCheck } from './check.ts';
import type { VerifyContext } from './context.ts';
import { joinChecks, joinedProblem } from './join.ts';
import { tryDecodeTaskRecord } from './task-record.ts';

const NO_PROOF = 'the aggregate has no proof of its sum';

/**
 * Returns undefined if the result's numbers are the sum of what a masked task's Vaults released,
 * or what a joiner committed to.
 */
export const numbersProblem = (record: TaskRecord, result: TaskResult): string | undefined => {
  if (record.plan?.kind === 'join') return joinedProblem(record, result);
  const commitment = releasedSum(record);
  return record.plan && commitment && verifyResultOpening(result, record.plan, commitment)
    ? undefined
    : 'the numbers of the result are not the sum of what the Vaults released';
};

const numbersClaim = ({ plan }: TaskRecord): string => {
  if (plan?.kind === 'join')
    return 'the result is the one that the joiner committed to, and that a challenge would replay';
  const hasQuantile = measuresOf(plan)?.some(({ kind }) => kind === 'quantile');
  const caveat = hasQuantile ? ' (quantiles rest on the line aggregate)' : '';
  return `each count and sum in the result opens that commitment${caveat}`;
};

const numbersCheck = ({ opening }: VerifyContext, record: TaskRecord): ProofCheck => {
  const proves = numbersClaim(record);
  if (opening.kind === 'skipped') return skipCheck('numbers', 'recomputation', proves, opening.why);
  if (
    opening.kind === 'opened' &&
    record.plan &&
    record.plan.kind !== 'join' &&
    !showsNumbers(record.plan, opening.result)
  )
    return skipCheck('numbers', 'recomputation', proves, 'the result shows no number');
  return check('numbers', 'recomputation', proves, () =>
    opening.kind === 'failed' ? opening.problem : numbersProblem(record, opening.result),
  );
};

/** A task that was dispatched before protocol version 3 has none of these checks. */
export const sumChecks = (verifying: VerifyContext): readonly ProofCheck[] => {
  const { bundle, digest } = verifying;
  const record = tryDecodeTaskRecord(bundle.task);
  if (!record?.masked) return [];
  if (record.plan?.kind === 'join') return joinChecks(verifying, record, numbersCheck(verifying, record));
  const { sum } = bundle.evidence.aggregate.evidence;
  return [
    check(
      'masks',
      'recomputation',
      'the masks that the slices of the certified set committed to add up to nothing',
      () => (sum ? masksProblem(record, sum, digest) : NO_PROOF),
    ),
    check(
      'sum',
      'recomputation',
      "the aggregate's commitment is the sum of the commitments in the Vaults' receipts",
      () => (sum ? sumProblem(record, sum) : NO_PROOF),
    ),
    numbersCheck(verifying, record),
  ];
};
