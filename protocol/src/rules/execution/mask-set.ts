/**
 * The certified set of enclaves that mask their outputs together (rules M3, M4;
 * docs/design/lifecycle.md, "Secure aggregation"). A set is in one of three stages:
 *
 * - open: Outputs also carry self masks, so even their sum reveals nothing. The next set may have
 *   fewer Vaults.
 * - closed: The aggregator holds all outputs of an open set, and the members send it their keys.
 * - fixed: No Vault can leave any more, so outputs carry only pairwise masks.
 *
 * Two sums that differ by one Vault would reveal that Vault's output. Therefore only a closed or
 * fixed set can be unmasked, and every later set is a fixed one with the same Vaults.
 *
 * A mask is a random vector that hides an output from the aggregator. Pairwise masks cancel in the
 * sum, whereas removing self masks takes the members' keys. A task's survivors are the Vaults whose
 * outputs enter the sum.
 */
import type { Policy } from '../../governance/policy.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import type { MaskTerms } from '../../task/masked-sums/masking.ts';
import { majorityOf } from '../../task/masked-sums/shares.ts';
import type { MaskSet } from '../../task/masked-sums/statements.ts';
import { survivingParts } from '../../task/task-stages.ts';
import { fault, type Fault, type RuleContext } from '../common/context.ts';

/**
 * `own` asks each member for a self mask, and `itemized` for a commitment to each pairwise mask.
 */
export const maskTerms = ({ stage, itemized }: MaskSet): MaskTerms => ({
  own: stage !== 'fixed',
  itemized: itemized === true,
});

/**
 * Returns the time that a member has to send its masked output. The aggregator needs the other half
 * of its turn to report.
 */
export const maskingMs = ({ windows }: Policy): number => Math.ceil(windows.aggregatorReplaceMs / 2);

/** Returns whether the task can continue without `count` of its survivors. */
export const canSpare = ({ maskSet, survivors = [], spec }: TaskRecord, count: number): boolean =>
  (maskSet?.stage ?? 'open') === 'open' && survivors.length - count >= spec.coordination.quorum;

/**
 * Whether colluding Vaults are too few to unmask an open set (B9). Their number is at most the
 * quorum minus `honest`, and a majority of the set can remove its self masks. Comparing that sum
 * with a later set's would expose a Vault that added only a share of its noise.
 */
const staysMasked = ({ plan, spec, survivors = [] }: TaskRecord): boolean =>
  !plan?.sharedNoise || spec.coordination.quorum - plan.sharedNoise.honest < majorityOf(survivors.length);

/** Certifies the survivors' present enclaves as a new set, if the task has survivors and masks. */
export const withNewSet = <T extends TaskRecord>(task: T, { time }: RuleContext): T => {
  if (!task.masked || !task.survivors) return task;
  const members = survivingParts(task).flatMap(({ vault, enclave }) =>
    enclave ? [{ vault, signKey: enclave.signKey, sealKey: enclave.sealKey }] : [],
  );
  const number = (task.maskSet?.number ?? 0) + 1;
  const maskSet: MaskSet = {
    ...task.maskSet,
    number,
    stage: canSpare(task, 1) && staysMasked(task) ? 'open' : 'fixed',
    since: time,
    members,
  };
  return { ...task, maskSet };
};

/** A closed set needs only a majority of its members, so it outlasts the restart of one. */
export const isClosed = ({ maskSet }: TaskRecord): boolean => maskSet?.stage === 'closed';

/** Explains why a message for a set other than the task's current one is refused. */
export const otherSetFault = ({ uid, maskSet }: TaskRecord, number: number): Fault =>
  maskSet && number < maskSet.number
    ? fault('SetReplaced', `task ${uid} has a later set than ${number}`)
    : fault('TaskNotInState', `task ${uid} has no set ${number}`);
