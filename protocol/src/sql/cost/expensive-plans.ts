/**
 * The price and the limit of a plan's cost (rule K1; docs/design/side-channels.md, "Timing padding"). Both go by the
 * signed plan alone, over a table of one standard size, so a client knows them before it knows the Vaults.
 */
import { reportCost, rowsCost, sideCost } from './cost.ts';
import type { SignedPlan } from '../encoding.ts';
import { isJoin } from '../join/plan.ts';
import { givesRows } from '../rows-plan.ts';

/** The Vaults' fees pay for so many seconds. */
const SECONDS_PER_FEE = 30;
const MAX_SECONDS = 300;

const standardCost = (plan: SignedPlan): number => {
  if (isJoin(plan)) return Math.max(...plan.sides.map(sideCost));
  return givesRows(plan) ? rowsCost(plan) : reportCost(plan);
};

/** The tariff's seconds for a million records. For a join they are those of its slowest side. */
export const standardSeconds = (plan: SignedPlan): number => Math.ceil(standardCost(plan) / 1e9);

/** How many times the plan pays the Vaults' fees. The plan must have passed its checks. */
export const priceFactorOf = (plan: SignedPlan): number => Math.ceil(standardSeconds(plan) / SECONDS_PER_FEE);

export const costProblem = (plan: SignedPlan): string | undefined => {
  const seconds = standardSeconds(plan);
  if (seconds <= MAX_SECONDS) return undefined;
  return `the report could take ${seconds} s for a million records, and the limit is ${MAX_SECONDS} s; split it, or divide and multiply after the sums instead of in each record`;
};
