/**
 * Checks of a join (rule J4). The joiner is the enclave that matches the Vaults' rows. Unlike a
 * sum, its result can't be checked by arithmetic, so it rests on attestation and on any replay.
 */
import { JOIN, joinedCommitment, type TaskRecord, type TaskResult } from '@scs/protocol/task';
import { check, skipCheck, type ProofCheck } from './check.ts';
import { mismatchProblem, type VerifyContext } from './context.ts';

export const joinedProblem = ({ joined }: TaskRecord, result: TaskResult): string | undefined =>
  joined !== undefined && joinedCommitment(result) === joined
    ? undefined
    : 'the result is not the one that the joiner committed to';

/** Reports the replay that a challenge of the join caused. Without one, there is no check. */
const replayChecks = ({ reviews }: TaskRecord): readonly ProofCheck[] => {
  const review = reviews?.find(({ step }) => step === JOIN);
  if (!review) return [];
  const where = review.host === review.enterprise ? 'the same enterprise' : 'another enterprise';
  const proves = `fresh enclaves ran every slice again, and a joiner at ${where} got the same result`;
  const { finding } = review;
  if (finding === 'ReplayMatches' || finding === 'ReplayDiffers')
    return [check('replay', 'attestation', proves, () => mismatchProblem('the replay', finding === 'ReplayMatches'))];
  const why = finding ? `the replay proved nothing (${finding})` : 'the replay has not ended';
  return [skipCheck('replay', 'attestation', proves, why)];
};

export const joinChecks = (
  verifying: VerifyContext,
  record: TaskRecord,
  numbers: ProofCheck,
): readonly ProofCheck[] => [
  check(
    'join',
    'attestation',
    "the people were matched, counted and noised as the plan says (this rests on the joiner's attestation alone: no proof of a sum covers a join)",
    () => {
      const { joined } = verifying.bundle.evidence.aggregate.evidence;
      return mismatchProblem("the joiner's commitment", joined !== undefined && joined === record.joined);
    },
  ),
  numbers,
  ...replayChecks(record),
];
