/** The privacy that a plan spends (rule B7). */
import { outputParts } from './output-layout.ts';
import { hasThreshold, reportOf, type Plan } from './plan.ts';
import { type Spending } from '../privacy/privacy-loss.ts';

const hasOnlyLaplaceNoise = (plan: Plan): boolean => {
  if (reportOf(plan) || plan.sharedNoise || hasThreshold(plan)) return false;
  return outputParts(plan).every(({ measure, vector }) => !vector && measure?.kind !== 'quantile');
};

export const spendingOf = (plan: Plan, vaults: number): Spending => ({
  microRho: plan.microRho,
  pureEpsilon: hasOnlyLaplaceNoise(plan) ? plan.epsilon : undefined,
  vaults,
  overlapBound: plan.overlapBound,
});
