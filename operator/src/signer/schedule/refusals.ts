/** Says why a run must wait for the schedules' shares, and warns of a share that is at risk. */
import { ScsError } from '@scs/client/core';
import { rfc3339 } from '../../kube/conditions.ts';
import { costOf, Delay, type AppliedTask } from '../applied-task.ts';
import { taskList } from '../spending/holds.ts';
import { epsilonAt } from '../spending/ledger.ts';
import { shareOfBudget, shareText } from '../spending/limits.ts';
import { heldBefore, heldNow } from './claims.ts';
import type { Pool, Share } from './pools.ts';
import type { Allocation } from './shares.ts';

const RAISE = "raise limits.scheduledPercent in the signer's chart";

/** Says when more budget comes. */
const nextBudgetText = ({ budget: { instalments, returnsAtMs }, pool }: Allocation): string =>
  returnsAtMs === null
    ? 'the masters renew the budget'
    : rfc3339(returnsAtMs ?? instalments?.[0]?.atMs ?? pool.untilMs);

const namesEpsilon = (task: AppliedTask): boolean => costOf(task).epsilon !== undefined;
const budgetField = (task: AppliedTask): string => `spec.privacy.${namesEpsilon(task) ? 'epsilon' : 'budget'}`;

const makeRoom = (task: AppliedTask, { demand }: Share): string =>
  `${demand.isNamed ? `Lower ${budgetField(task)}` : 'Ask less often'}, or ${RAISE}.`;

const spentBy = ({ isAhead }: Pick<Share, 'isAhead'>): string =>
  isAhead
    ? 'Its share counts on budget that comes later in the year.'
    : "Questions that this signer did not ask, such as the plugin's, have spent a part of the schedules' shares.";

const leftFor = (share: Share, { holdings, budget, pool }: Allocation): number => {
  const first = share.isAhead ? holdings.filter((one) => !one.share.isAhead) : [];
  return Math.max(0, budget.left - heldNow(first, budget, pool.untilMs));
};

/** The most that a scheduled run may take now. */
export const availableTo = (share: Share, allocation: Allocation): number =>
  Math.min(allocation.allowance, leftFor(share, allocation));

/** `microRho` is the least that the rest of the run takes. */
export const scheduleRefusal = (
  task: AppliedTask,
  id: string,
  microRho: number,
  allocation: Allocation,
): ScsError | undefined => {
  const { pool, holdings, budget, allowance } = allocation;
  const { claim, share } = holdings.find((one) => one.claim.record.id === id)!;
  const isUnpaid = (share.endsAtMs ?? Infinity) <= claim.owedSinceMs!;
  if (!isUnpaid && microRho <= availableTo(share, allocation)) return undefined;
  const takes = `This run takes ${shareOfBudget(Math.max(microRho, share.perRun - claim.paid), budget)}`;
  if (100 * microRho > budget.whole * pool.percent)
    return new ScsError(
      'SignerLimitExceeded',
      `${takes}, and schedules get ${pool.percent}%. ${makeRoom(task, share)}`,
    );
  if (microRho > leftFor(share, allocation)) {
    const left = `${takes}, and ${shareText(leftFor(share, allocation), budget.whole)} is left for it.`;
    if (budget.awaited) return new Delay('ScheduleLimitReached', `${left} It waits for the renewal that is due.`);
    const until = `It waits until ${isUnpaid ? rfc3339(pool.untilMs) : nextBudgetText(allocation)}.`;
    return new Delay('ScheduleLimitReached', [left, !isUnpaid && spentBy(share), until].filter(Boolean).join(' '));
  }
  const others = holdings.filter((one) => one.share !== share);
  // All shares that end early have a part in the rest.
  const parts = 1 + others.filter((one) => one.share.endsAtMs !== undefined).length;
  const free = Math.max(0, Math.min(allowance, budget.left) - heldBefore(others, pool.untilMs)) / parts;
  const remedies = [
    share.demand.isNamed && Math.min(allowance, budget.left) > 2 * budget.leastCharge && `lower ${budgetField(task)}`,
    heldBefore(others, pool.untilMs) >= microRho && 'remove spec.schedule from another Task',
    // A larger part for schedules helps only if the budget itself has room.
    pool.percent < 100 && budget.left - heldNow(others, budget, pool.untilMs) >= microRho && RAISE,
  ].filter(Boolean);
  const advice = remedies.length > 0 ? `, unless you ${remedies.join(', or ')}` : '';
  return new Delay(
    'ScheduleLimitReached',
    `${takes}, and schedules have ${shareText(free, budget.whole)} left for it. It waits until ${rfc3339(pool.untilMs)}${advice}.`,
  );
};

/** Stalls a run whose share buys only noise. A named budget is the user's own choice, and is not judged. */
export const noiseRefusal = (microRho: number, { pool, holdings, budget }: Allocation): ScsError => {
  const remedies = [
    'Ask less often or for coarser cells',
    holdings.length > 1 && 'remove spec.schedule from other Tasks',
    pool.percent < 100 && RAISE,
  ].filter(Boolean);
  return new ScsError(
    'AccuracyUnreachable',
    `Its share is ${shareOfBudget(microRho, budget)} for each run, and noise would probably drown the whole answer. So this run is not paid for. ${remedies.join(', or ')}. With spec.privacy.budget it is asked anyway.`,
  );
};

/** Keeps a question without a schedule out of the shares. */
export const heldBackRefusal = (task: AppliedTask, microRho: number, allocation: Allocation): ScsError | undefined => {
  const { pool, holdings, budget } = allocation;
  const held = heldNow(holdings, budget, pool.untilMs);
  const free = budget.left - held;
  if (held <= 0 || microRho <= free) return undefined;
  const holders = taskList(holdings.map(({ claim }) => claim.record));
  // This rounds down to a tenth of a percent, so that the advised budget is really free.
  const percent = Math.floor((1000 * (free - budget.leastCharge)) / budget.whole) / 10;
  const amount = namesEpsilon(task) ? epsilonAt((percent * budget.whole) / 100) : `${percent}%`;
  const advice = percent > 0 ? `, unless you set ${budgetField(task)} to ${amount} or less` : '';
  return new Delay(
    'BudgetHeldBack',
    `This takes ${shareOfBudget(microRho, budget)}. Of the ${shareText(budget.left, budget.whole)} that is left, ${shareText(Math.min(held, budget.left), budget.whole)} is held back for the schedules of ${holders}. It waits until ${nextBudgetText(allocation)}${advice}.`,
  );
};

/** The budget will not cover the shares from this time on. */
export interface Shortfall extends Pick<Share, 'isAhead'> {
  readonly atMs: number;
}

export const shareWarning = (
  task: AppliedTask,
  pool: Pool,
  share: Share,
  shortfall?: Shortfall,
): string | undefined => {
  const { lowered, endsAtMs, perRun, demand } = share;
  const percent = (microRho: number): string => shareText(microRho, demand.whole);
  const sentences = [
    lowered &&
      `Its share was lowered from ${percent(lowered.from)} to ${percent(perRun)}, to make room for task/${lowered.forTask}.`,
    endsAtMs !== undefined &&
      `Its share does not last until the renewal: no run is paid from ${rfc3339(endsAtMs)} until ${rfc3339(pool.untilMs)}. ${makeRoom(task, share)}`,
    shortfall && `${spentBy(shortfall)} Runs from ${rfc3339(shortfall.atMs)} on may wait for more budget.`,
  ];
  return sentences.filter(Boolean).join(' ') || undefined;
};
