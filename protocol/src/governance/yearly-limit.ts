/**
 * The privacy loss that a policy allows in a year, and has allowed so far (rule B1;
 * docs/design/budgets.md, "The yearly limit").
 *
 * A limit is stated as an epsilon, but enforced in millionths of rho (zCDP), in which losses add
 * up. Each usage gets a fresh budget in each period. With a yearly limit, periods follow the
 * calendar. Without one, a period lasts `replenishEpochs` epochs, or until the masters vote.
 */
import { largestRhoWithin } from '../privacy/accounting.ts';
import { deltaOf, lossText, privacyLoss } from '../privacy/privacy-loss.ts';
import { usages, type Policy, type Usage } from './policy.ts';
import type { PolicyRecord } from './proposal.ts';
import { nextQuarterStart, nextYearStart, quarterOf, QUARTERS_A_YEAR, yearOf } from './quarters.ts';

type Privacy = Policy['privacy'];
type YearlyLimit = NonNullable<Privacy['yearlyLimit']>;

const BASIS_POINTS = 10_000;
const YEAR_MS = 365 * 86_400_000;

/**
 * The highest yearly limit, at delta 10^-6. It is compared in rho, so a larger delta does not
 * loosen it.
 */
const CEILING_EPSILON = 10n;

/**
 * Spent budget comes back with each period. A period is a quarter, or the whole year if the limit
 * has a `schedule`: `atOnce` hands the year's budget out in January, and `carryOver` by quarters.
 */
export const periodsAYear = ({ schedule }: YearlyLimit): number => (schedule ? 1 : QUARTERS_A_YEAR);
export const periodOf = ({ schedule }: YearlyLimit, time: number): number =>
  schedule ? yearOf(time) : quarterOf(time);

/** The time for which one budget is meant. Without a yearly limit, it follows no calendar. */
export const BUDGET_PERIODS = ['quarter', 'year', 'period'] as const;
export type BudgetPeriod = (typeof BUDGET_PERIODS)[number];

export const budgetPeriod = ({ privacy: { yearlyLimit } }: Policy): BudgetPeriod => {
  if (!yearlyLimit) return 'period';
  return yearlyLimit.schedule ? 'year' : 'quarter';
};

/** Names the base of a percentage, as in "2% of this quarter's budget". */
export const budgetName = (of: Policy | BudgetPeriod = 'period'): string =>
  `this ${typeof of === 'string' ? of : budgetPeriod(of)}'s budget`;

/** Returns the next time at which more budget is handed out. */
export const nextBudgetTime = ({ schedule }: YearlyLimit, time: number): number =>
  schedule === 'atOnce' ? nextYearStart(time) : nextQuarterStart(time);

/** Returns each usage's limit for a period, in micro-rho, rounded down. */
export const periodLimits = (
  yearlyLimit: YearlyLimit,
  deltaExponent: number | undefined,
): Privacy['subjectLimitMicroRho'] => {
  const { epsilon, shares } = yearlyLimit;
  const year = largestRhoWithin(epsilon, deltaOf(deltaExponent));
  const limit = (usage: Usage): bigint =>
    (year * BigInt(shares[usage] ?? 0)) / BigInt(BASIS_POINTS * periodsAYear(yearlyLimit));
  return {
    personal: limit('personal'),
    marketing: limit('marketing'),
    analytics: limit('analytics'),
    training: limit('training'),
  };
};

/** Returns the budgets of all usages together, from one replenishment to the next. */
export const periodMicroRho = ({ privacy }: Policy): bigint =>
  usages.reduce((sum, usage) => sum + privacy.subjectLimitMicroRho[usage], 0n);

const periodMs = ({ privacy, epoch }: Policy): number => (privacy.replenishEpochs ?? Infinity) * epoch.lengthMs;

/**
 * Returns the sum of the budgets of one year's periods. It reads the enforced limits
 * (`subjectLimitMicroRho`), and not the stated epsilon.
 */
export const yearlyMicroRho = (policy: Policy): bigint => {
  const { yearlyLimit } = policy.privacy;
  const periods = yearlyLimit ? periodsAYear(yearlyLimit) : Math.max(1, Math.ceil(YEAR_MS / periodMs(policy)));
  return BigInt(periods) * periodMicroRho(policy);
};

/** Counts the periods that have begun without a vote since the policy came into force. */
const periodsSince = ({ policy, epoch, time }: PolicyRecord, now: number): number => {
  const { yearlyLimit, replenishEpochs } = policy.privacy;
  const until = Math.max(time, now);
  if (yearlyLimit) return periodOf(yearlyLimit, until) - periodOf(yearlyLimit, time);
  if (replenishEpochs === undefined) return 0;
  const epochsIntoPeriod = epoch % replenishEpochs;
  const epochsSince = (until - time) / policy.epoch.lengthMs;
  return Math.floor((epochsIntoPeriod + epochsSince) / replenishEpochs);
};

/**
 * Returns the sum of all budgets up to `now`, under the policy in force. The sum lacks:
 * - budgets that votes have brought forward under this policy, if it has no yearly limit;
 * - the budgets of earlier policies, if this one was adopted before protocol version 5.
 */
export const totalMicroRho = (record: PolicyRecord, now: number): bigint => {
  const perPeriod = periodMicroRho(record.policy);
  const grantedAtStart = record.granted?.microRho ?? perPeriod;
  return grantedAtStart + BigInt(periodsSince(record, now)) * perPeriod;
};

/** Returns a text such as "epsilon 5 at delta 10^-6". */
export const lossUnder = ({ privacy }: Policy, microRho: bigint): string =>
  lossText(privacyLoss({ microRho, vaults: 1 }, privacy.deltaExponent));

/**
 * Refuses a yearly limit above the ceiling. Returns undefined for a demo, and for a policy without
 * a yearly limit.
 */
export const ceilingProblem = (policy: Policy): string | undefined => {
  if (!policy.privacy.yearlyLimit || policy.privacy.demo) return undefined;
  const microRho = yearlyMicroRho(policy);
  if (microRho <= largestRhoWithin(CEILING_EPSILON * 1_000_000n, deltaOf())) return undefined;
  const loss = lossText(privacyLoss({ microRho, vaults: 1 }));
  return `privacy.yearlyLimit allows ${loss}, and the ceiling is epsilon ${CEILING_EPSILON}. Lower it, or set privacy.demo to true if the group holds no real people`;
};

/** Returns undefined for a policy with a yearly limit, and for a demo. */
export const noYearlyLimitWarning = (policy: Policy): string | undefined => {
  const { yearlyLimit, demo } = policy.privacy;
  if (yearlyLimit || demo) return undefined;
  return `The policy states no yearly limit. A person can lose ${lossUnder(policy, yearlyMicroRho(policy))} in a year, and more if the masters bring budgets back by vote. Set privacy.yearlyLimit, or privacy.demo if the group holds no real people.`;
};

export const BESIDE_YEARLY_LIMIT_PROBLEM =
  'privacy.yearlyLimit sets the budgets and brings them back each quarter, so leave out privacy.subjectLimitMicroRho and privacy.replenishEpochs';
