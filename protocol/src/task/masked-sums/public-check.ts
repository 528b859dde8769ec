/**
 * The checks of a masked sum that anyone can make (rules M2, M3). The masters and `verify` run
 * them.
 *
 * The slices' enclaves form a set, and hide their outputs under masks that cancel in the sum.
 * Outputs and masks have commitments, which are curve points that add up as their vectors do. The
 * survivors are the Vaults whose output enters the sum.
 */
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { digest } from '../../core/encoding/hash.ts';
import { verifyStatement } from '../../core/statements.ts';
import type { TaskRecord } from '../task-record.ts';
import { survivingParts } from '../task-stages.ts';
import { addPoints, IDENTITY_POINT } from './curve.ts';
import type { MaskSet, SignedMasks, SumProof } from './statements.ts';

/** The digest omits the stage, so closing a set does not change it. */
export const setDigest = ({ envelope }: TaskRecord, { number, members }: MaskSet): string =>
  digest('mask-set', encodeCanonical({ envelope, number, members }));

export const verifyMasksSignature = (
  { signature, ...stated }: SignedMasks,
  signKey: string,
  set: string,
  genesis: string,
): boolean => verifyStatement(signKey, 'slice.masks', genesis, { ...stated, set }, signature);

/**
 * Returns undefined if every member of the task's set has signed its masks and they sum to zero.
 */
export const masksProblem = (task: TaskRecord, proof: SumProof, genesis: string): string | undefined => {
  const { maskSet } = task;
  if (maskSet?.number !== proof.set || maskSet.members.length !== proof.members.length)
    return 'the masks are not of the certified set';
  const set = setDigest(task, maskSet);
  const unsigned = maskSet.members.find(
    ({ signKey }, i) => !verifyMasksSignature(proof.members[i]!, signKey, set, genesis),
  );
  if (unsigned) return `the masks of ${unsigned.vault} are not signed by its enclave`;
  return addPoints(proof.members.map(({ masks }) => masks)) === IDENTITY_POINT
    ? undefined
    : 'the masks do not add up to nothing';
};

/**
 * Adds the commitments in the survivors' release statements. Returns undefined if one is invalid.
 */
export const releasedSum = (task: TaskRecord): string | undefined =>
  addPoints(survivingParts(task).map(({ release }) => release.outputCommitment));

export const sumProblem = (task: TaskRecord, { commitment }: SumProof): string | undefined =>
  commitment === releasedSum(task) ? undefined : "the aggregate's commitment is not the sum of the released ones";
