/** Decides which cells of a result are shown (rule S5). It reads only noised numbers, so it costs no budget. */
import { rhoOfEpsilon } from '../core/amounts.ts';
import { suppressCells } from '../sql/mechanism.ts';
import type { Plan, PlanOf } from './plan.ts';
import { varianceOfSum, type NoisedSum } from './shared-noise.ts';

/**
 * The noised count of people from which a cell is shown. Up to `overlapBound` Vaults may count the same
 * subject, so the plan's minimum is multiplied by that bound (B1).
 */
export const minShownCount = ({ minimumResultCardinality, overlapBound }: Plan): bigint =>
  BigInt(minimumResultCardinality) * BigInt(overlapBound);

/** The numbers of a report's result, with null for those of suppressed cells. `noise` names the Vaults that added it. */
export const shownReportNumbers = (
  plan: PlanOf<'report' | 'join'>,
  numbers: readonly bigint[],
  noise: NoisedSum,
): (bigint | null)[] => {
  const clearSums = plan.showsClearSums && {
    microRho: rhoOfEpsilon(plan.epsilon),
    draws: varianceOfSum({ numerator: 1n, denominator: 1n }, noise),
  };
  return suppressCells({ ...plan.sql, recordCap: plan.recordCap }, numbers, minShownCount(plan), clearSums);
};
