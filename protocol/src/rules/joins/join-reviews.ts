/**
 * The replay of a join (rules J4, H3). The joiner keeps no rows, so every slice is replayed, and
 * those reviewers hand their rows to a fresh joiner. A reviewer whose replay has matched therefore
 * stays until the join's own review has ended.
 *
 * The joiner is the enclave that matches the Vaults' rows. In the join's review, `enterprise` ran
 * the challenged joiner, and `host` runs the replay. The findings ReviewLapsed and ReleaseDiffers
 * (another software release replayed it) blame nobody.
 */
import { isRunning, JOIN, type Review, type ReviewFinding } from '../../task/challenge.ts';
import { attestedProgramDigest } from '../../task/join.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { aggregatorOf, type DispatchedTask } from '../../task/task-stages.ts';
import { enterprisesDown } from '../challenges/outages.ts';
import type { RuleContext } from '../common/context.ts';
import { joinOf } from '../../plan/plan.ts';

/**
 * Picks the host of the replay among those that all Vaults allow. The doubted host replays its own
 * join only if no other is up. A challenger never hosts it, because it gains from a difference.
 */
export const joinStep = (
  task: DispatchedTask,
  challengers: readonly string[],
  ctx: RuleContext,
): Required<Pick<Review, 'step' | 'enterprise' | 'host'>> => {
  const enterprise = aggregatorOf(task);
  const unfit = [enterprise, ...challengers, ...enterprisesDown(task, task.aggregators, ctx)];
  return { step: JOIN, enterprise, host: task.aggregators.find((host) => !unfit.includes(host)) ?? enterprise };
};

interface ReviewEnding {
  readonly step: string;
  readonly finding: ReviewFinding;
}

/**
 * Lists the running reviews that have lost their purpose with the review of `endedStep`, and
 * the finding that each ends with.
 */
export const reviewsEndingWith = ({ plan, reviews = [] }: TaskRecord, endedStep: string): readonly ReviewEnding[] => {
  const running = reviews.filter(isRunning);
  // A slice that has its finding stayed only to hand over its rows.
  if (endedStep === JOIN) return running.flatMap(({ step, finding }) => (finding ? [{ step, finding }] : []));
  // The join can't be replayed without the rows of one of its slices.
  const isSliceOfJoin = joinOf(plan)?.vaults.some(({ vault }) => vault === endedStep);
  const isJoinRunning = running.some(({ step }) => step === JOIN);
  return isSliceOfJoin && isJoinRunning ? [{ step: JOIN, finding: 'ReviewLapsed' }] : [];
};

/**
 * Whether anybody is to blame for a replay of a join that has no finding. The masters can't tell a
 * joiner that stalls from a side that sends no rows. So they blame only the doubted host, and only
 * if it started no enclave.
 */
export const isJoinReviewMissed = ({ enterprise, host, enclave }: Review): boolean => host === enterprise && !enclave;

/**
 * Turns the reviewer's report on a join into the finding that counts. A stake is at risk only if
 * the same program gives another result (rule H3).
 */
export const joinFinding = ({ joinerProgram }: TaskRecord, review: Review, finding: ReviewFinding): ReviewFinding => {
  if (finding === 'ReplayMatches') return finding;
  if (finding !== 'ReplayDiffers') return 'ReviewLapsed';
  const { time } = review.judged!;
  const program = attestedProgramDigest(review.enclave!.attestation, { from: time, until: time });
  return program === joinerProgram ? finding : 'ReleaseDiffers';
};
