/**
 * Decides whether a Task centres the parts that the planner has marked. A centred part holds half
 * of its whole's noise, so it gains only if the whole has enough budget. In a join, the noise of tied sums also depends
 * on each other's budgets.
 */
import { isMeasured, type PrivateAggregate } from '@scs/planner';
import { binCount, isSigned, isTied, noiseFactor } from '@scs/protocol/sql';
import { total } from '@scs/statistics/numbers';
import { cellsIn, type SumBudget } from '../bounds/sum-bound.ts';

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
    const ofWhole = rho / sums[sum.centring.whole]!.rho;
    return { ...one, centredNoise: Math.sqrt((sensitivity / sum.sensitivity) ** 2 + ofWhole) / 2 };
  });
};

/**
 * Centres all parts, or none if one would lose by it. An approval covers only those two plans. The
 * total rho stays the same.
 */
export const centredBudgets = (aggregate: PrivateAggregate, sums: readonly SumBudget[]): readonly SumBudget[] => {
  const rhos = pooledRhos(aggregate, sums);
  const pooled = sums.map((one, i) => ({ ...one, rho: rhos[i]! }));
  const centred = withTiedNoise(aggregate, pooled);
  const gains = ({ centredNoise, rho, source }: SumBudget, i: number): boolean =>
    centredNoise === undefined || (source === 'statement' && centredNoise ** 2 / rho <= 1 / sums[i]!.rho);
  if (centred.every(gains)) return centred;
  const plain = sums.map((one) => ({ ...one, sum: { ...one.sum, centring: undefined } }));
  return aggregate.isJoined ? withTiedNoise(aggregate, plain) : sums;
};
