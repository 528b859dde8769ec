/** Prices a task by the rules of its class (rules K1, K10). Amounts are in base units of SYM. */
import type { Policy } from '../../governance/policy.ts';
import { rulesOfPlan } from '../classes/task-classes.ts';
import { totalOf, type PricedPlan, type PricedVault } from './fees.ts';

/** Returns the upper quote for all selected Vaults, or the charge for those that delivered. */
export const priceOf = (policy: Policy, vaults: readonly PricedVault[], plan: PricedPlan): bigint =>
  totalOf(rulesOfPlan(plan).price(policy, vaults, plan));

/**
 * Returns the charge for a task without a result (rule K10). It pays only for the work of these
 * Vaults and for the privacy that they spent, so the charge never exceeds the quote.
 */
export const failedPrice = (policy: Policy, charged: readonly PricedVault[], plan: PricedPlan): bigint =>
  charged.length === 0 ? 0n : rulesOfPlan(plan).price(policy, charged, plan).work;
