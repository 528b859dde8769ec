/**
 * Replenishment resets what subjects have spent on a usage, but keeps reservations (rules B2, G5).
 * It happens at the end of an epoch, on the policy's schedule or when two masters approve it with
 * their durable keys. Under a yearly limit the calendar alone decides. The record
 * `replenishment/<usage>` counts replenishments. An odometer catches up when it is next read, and a
 * Vault with its next task.
 */
import type { CommandOf } from '../../log/commands.ts';
import { usages, type Policy, type Usage } from '../../governance/policy.ts';
import { nextBudgetTime, periodOf } from '../../governance/yearly-limit.ts';
import type { EpochRecord, ReplenishmentRecord } from '../../log/state.ts';
import { approvalFault } from '../common/approvals.ts';
import { fault, policyInForce, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft, ReadableState } from '../common/draft.ts';

type Replenish = CommandOf<'budget.replenish'>;

const NEVER: ReplenishmentRecord = { count: 0, epoch: 0 };
const recordOf = (state: ReadableState, usage: Usage): ReplenishmentRecord =>
  state.get('replenishment', usage) ?? NEVER;
/** Returns how often the usage has been replenished. */
export const replenishments = (state: ReadableState, usage: Usage): number => recordOf(state, usage).count;

/** Counts the replenishments of a Vault that follows only every nth one (rule C5). */
export const ownReplenishments = (count: number, every = 1): number => Math.floor(count / every);

interface WithLimits {
  readonly limits?: readonly { readonly usage: string; readonly replenishEvery?: number | undefined }[];
}
/** Reads that n from a Vault's manifest or offer. */
export const replenishEveryIn = (vault: WithLimits | undefined, usage: string): number =>
  vault?.limits?.find((limit) => limit.usage === usage)?.replenishEvery ?? 1;

type YearlyLimit = NonNullable<Policy['privacy']['yearlyLimit']>;

/** Under a schedule, odometers run for a year. Without one, each quarter has its own budget. */
const periodName = ({ schedule }: YearlyLimit): string => (schedule ? 'year' : 'quarter');

/** Applies `budget.replenish`, which schedules a replenishment for the end of the current epoch. */
export const approveReplenishment: Rule<'budget.replenish'> = (draft, command, ctx) =>
  approvalFault('budget.replenish', command, ctx) ?? stageReplenishment(draft, command.statement, policyInForce(ctx));

export const stageReplenishment = (
  draft: Draft,
  { usage, epoch }: Replenish['statement'],
  policy: Policy,
): Fault | undefined => {
  if (policy.privacy.yearlyLimit)
    return fault(
      'ChangeInvalid',
      `under a yearly limit, budgets come back only with each ${periodName(policy.privacy.yearlyLimit)}; propose a larger privacy.yearlyLimit.epsilon`,
    );
  const { epoch: present } = draft.must('meta');
  if (epoch !== present)
    return fault(epoch < present ? 'TooLate' : 'NotDue', `epoch ${present} is open, the approval is for ${epoch}`);
  const record = recordOf(draft, usage);
  if (record.approved === epoch)
    return fault('AlreadyDecided', `replenishing ${usage} at the end of epoch ${epoch} is decided`);
  draft.put('replenishment', usage, { ...record, approved: epoch });
  return undefined;
};

/**
 * Returns the first epoch, from `epoch` on, at whose end `replenishEpochs` brings budgets back.
 * Epochs count from 0, so a period of 3 gives the epochs 2, 5, 8 and so on.
 */
const lastEpochOfPeriod = (epoch: number, policy: Policy): number | undefined => {
  const { replenishEpochs } = policy.privacy;
  if (replenishEpochs === undefined) return undefined;
  const periodsBegun = Math.ceil((epoch + 1) / replenishEpochs);
  return periodsBegun * replenishEpochs - 1;
};

type OpenEpoch = Pick<EpochRecord, 'number' | 'start'>;
/** Returns about when budgets next come back, or undefined if the policy has no schedule. */
export const replenishmentTime = ({ number, start }: OpenEpoch, policy: Policy): number | undefined => {
  if (policy.privacy.yearlyLimit) return nextBudgetTime(policy.privacy.yearlyLimit, start);
  const last = lastEpochOfPeriod(number, policy);
  return last === undefined ? undefined : start + (last - number + 1) * policy.epoch.lengthMs;
};

/** Completes the sentence "budgets for ..." for a user whose task finds no budget in `epoch`. */
export const replenishmentText = (epoch: number, policy: Policy): string => {
  const { yearlyLimit } = policy.privacy;
  if (yearlyLimit?.schedule === 'carryOver') return 'get a fourth of a year with the next quarter';
  if (yearlyLimit) return `come back with the next ${periodName(yearlyLimit)}`;
  const last = lastEpochOfPeriod(epoch, policy);
  return last === undefined ? 'come back only when two masters approve it' : `come back at the end of epoch ${last}`;
};

/** Runs at the end of the epoch, under that epoch's policy. */
export const replenishDue = (draft: Draft, { number, start }: OpenEpoch, ctx: RuleContext): void => {
  const policy = policyInForce(ctx);
  const { yearlyLimit } = policy.privacy;
  const isScheduled = yearlyLimit
    ? periodOf(yearlyLimit, ctx.time) > periodOf(yearlyLimit, start)
    : lastEpochOfPeriod(number, policy) === number;
  for (const usage of usages) {
    const { count, approved } = recordOf(draft, usage);
    if (isScheduled || approved === number) draft.put('replenishment', usage, { count: count + 1, epoch: number + 1 });
  }
};
