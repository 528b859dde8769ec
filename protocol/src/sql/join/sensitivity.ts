/**
 * How far one person can move the vectors of a join (rules B7, J5; docs/design/joins.md, "Sensitivity"). A subject who
 * leaves one Vault may stay in another, so their vectors are replaced rather than removed.
 */
import { isSigned, type OutputVector } from '../layout.ts';
import type { Sum } from '../plan.ts';
import { malformed, type PlanPath } from '../problem.ts';

type Shape = Pick<OutputVector, 'size' | 'signed'>;
type Weighted = Shape & Pick<OutputVector, 'weight' | 'limitedBy' | 'sharedBound'>;

/**
 * Returns (sensitivity / bound)^2 for a vector on its own. The distance between two vectors within the bound L is at most:
 * - 2 L in general, which gives 4;
 * - sqrt(2) L if no entry is negative, which gives 2;
 * - L if they also have only one entry, which gives 1.
 */
export const replacementFactor = ({ size, signed }: Shape): number => (signed ? 4 : Math.min(size, 2));

const weightOf = (vectors: readonly Weighted[]): number => vectors.reduce((sum, { weight }) => sum + weight, 0);

/**
 * The factor of a vector's variance, as a fraction. `sums` are those of its statement, which it may be tied to.
 *
 * Sums with a `sharedBound` are one vector without negative entries, which has all their weights.
 *
 * A sum with `limitedBy` turns around only as far as its count stays. So a person either moves both by the count's own
 * factor, or moves the count's limited sums by 4. Those may then also spend the count's weight.
 */
export const noiseFactor = (vector: Weighted, sums: readonly Weighted[]): readonly [number, number] => {
  const { weight, limitedBy, sharedBound } = vector;
  if (sharedBound !== undefined) return [2 * weight, weightOf(sums.filter((one) => one.sharedBound === sharedBound))];
  if (limitedBy === undefined) return [replacementFactor(vector), 1];
  const count = sums[limitedBy]!;
  const ofLimited = weightOf(sums.filter((one) => one.limitedBy === limitedBy));
  const ofAll = ofLimited + count.weight;
  return [Math.max(replacementFactor(count) * ofAll, 4 * ofLimited), ofAll];
};

export const isTied = ({ limitedBy, sharedBound }: Pick<Weighted, 'limitedBy' | 'sharedBound'>): boolean =>
  limitedBy !== undefined || sharedBound !== undefined;

/** Throws a PlanError unless the ties have the form that `noiseFactor` assumes. The joiner enforces the rest. */
export const checkTies = (sums: readonly Sum[], path: PlanPath): void => {
  for (const [i, { of, length, limitedBy, sharedBound }] of sums.entries()) {
    const at = [...path, 'sums', i];
    if (limitedBy !== undefined) {
      const count = sums[limitedBy];
      if (of.fn !== 'sum' || !count || count.of.fn === 'histogram' || isSigned(count.of) || isTied(count))
        throw malformed('a sum is limited by a count that stands alone, and is never negative', at);
    }
    if (sharedBound === undefined) continue;
    const first = sums.find((one) => one.sharedBound === sharedBound)!;
    if (isSigned(of) || limitedBy !== undefined || length !== first.length)
      throw malformed('sums that share a bound have the same length, and are never negative', at);
  }
};
