/**
 * Decides whether a Task centres the parts that the planner has marked. A centred part holds half
 * of its whole's noise, so it gains only if the whole has enough budget. In a join, the noise of tied sums also depends
 * on each other's budgets.
 */
import { isMeasured, isRowPart, type PrivateAggregate } from '@scs/planner';
import { binCount, isSigned, isTied, noiseFactor } from '@scs/protocol/sql';
import { total } from '@scs/statistics/numbers';
import { cellsIn, centredShare, type Setting, type SumBudget } from '../bounds/sum-bound.ts';

/**
 * The rho of each sum. A count of people that is not shown has little. If it is a whole, it and its
 * parts share their rho equally, and other sums keep theirs.
 */
const pooledRhos = (aggregate: PrivateAggregate, sums: readonly SumBudget[]): number[] => {
  const pool = isMeasured(aggregate, 0) ? [] : sums.filter(({ sum }, i) => i === 0 || sum.centring?.whole === 0);
  const pooled = total(pool.map(({ rho }) => rho)) / pool.length;
  return sums.map((one) => (pool.includes(one) ? pooled : one.rho));
};

/** The sensitivity of each sum. A part that has `centring` is limited by its whole. */
const sensitivitiesOf = (aggregate: PrivateAggregate, sums: readonly SumBudget[]): number[] => {
  const vectors = sums.map(({ sum: { of, centring, limitedBy = centring?.whole, sharedBound }, rho }) => ({
    size: cellsIn(aggregate) * binCount(of),
    signed: isSigned(of),
    weight: rho,
    ...(limitedBy !== undefined && { limitedBy }),
    ...(sharedBound !== undefined && { sharedBound }),
  }));
  return vectors.map((vector, i) => {
    if (!aggregate.isJoined || !isTied(vector) || vector.weight === 0) return sums[i]!.sum.sensitivity;
    const [times, over] = noiseFactor(vector, vectors);
    return Math.sqrt(times / over);
  });
};

const withTiedNoise = (aggregate: PrivateAggregate, sums: readonly SumBudget[]): SumBudget[] => {
  const sensitivities = sensitivitiesOf(aggregate, sums);
  return sums.map((one, i): SumBudget => {
    const { sum, rho } = one;
    const sensitivity = sensitivities[i]!;
    if (!sum.centring) return sensitivity === sum.sensitivity ? one : { ...one, sum: { ...sum, sensitivity } };
    const whole = sums[sum.centring.whole]!;
    const share = centredShare(sum);
    const ofWhole = (1 - share) * whole.sum.sensitivity * Math.sqrt(rho / whole.rho);
    return { ...one, centredNoise: Math.hypot(share * sensitivity, ofWhole) / sum.sensitivity };
  });
};

const uncentred = (one: SumBudget): SumBudget => ({ ...one, sum: { ...one.sum, centring: undefined } });

/**
 * Centres all parts, or none if one would lose by it. An approval covers only those two plans. The
 * total rho stays the same.
 */
export const centredBudgets = (
  aggregate: PrivateAggregate,
  bounded: readonly SumBudget[],
  { needsApproval }: Setting,
): readonly SumBudget[] => {
  // Under a bound of its own, a sum's rows may lie anywhere in their range, and the joiner would cut them.
  const staysPlain = ({ source }: SumBudget, i: number): boolean =>
    isRowPart(aggregate, i) && (source !== 'perRow' || needsApproval === true);
  const sums = bounded.map((one, i) => (staysPlain(one, i) ? uncentred(one) : one));
  const rhos = pooledRhos(aggregate, sums);
  const pooled = sums.map((one, i) => ({ ...one, rho: rhos[i]! }));
  const centred = withTiedNoise(aggregate, pooled);
  const gains = ({ centredNoise, rho, source }: SumBudget, i: number): boolean =>
    centredNoise === undefined ||
    ((source === 'statement' || isRowPart(aggregate, i)) && centredNoise ** 2 / rho <= 1 / sums[i]!.rho);
  if (centred.every(gains)) return centred;
  return aggregate.isJoined ? withTiedNoise(aggregate, sums.map(uncentred)) : sums;
};
