/** How much of a sum is lost when people above its bound are clipped (ADR 0096). */
import type { Estimate } from '@scs/protocol/sql';
import { LOSS } from '../../tuning.ts';
import { SIMULATIONS } from '../../numbers/gaussian.ts';
import { total } from '../../numbers/total.ts';
import { resample } from '../../numbers/sampling.ts';
import type { Population, TrueHistogram } from './tail.ts';

export interface BoundedSum {
  readonly population: Population;
  readonly bound: number;
}

/** One plausible outcome of clipping. Amounts are norms, added up over people. */
export interface Loss {
  readonly people: number;
  readonly lost: number;
  readonly kept: number;
  /** The sum of the squares of what each person lost. It is large where few people lost much. */
  readonly squares: number;
  readonly hasOutliers: boolean;
  /** Set if `lost` was multiplied by this, because heavy people are in more cells than others. */
  readonly widerSpread?: number;
}

interface DrawnSum extends BoundedSum {
  readonly histogram: TrueHistogram;
}

const normIn = ({ population, bound, histogram }: DrawnSum, bin: number): number => {
  const typical = population.norms[bin]!;
  return typical > bound ? Math.max(bound, typical * histogram.stretch) : typical;
};

/**
 * The loss of a sum that shares its factor with no other. The stretch of the tail adds to what is
 * lost, and leaves what is kept as it is.
 */
const scaleAlone = (sum: DrawnSum): Loss => {
  const { counts, amount, hasOutliers } = sum.histogram;
  const { norms } = sum.population;
  const loss = { people: 0, lost: 0, kept: amount, squares: 0, hasOutliers };
  for (let bin = counts.length - 1; bin >= 0 && norms[bin]! > sum.bound; bin--) {
    const excess = normIn(sum, bin) - sum.bound;
    loss.people += counts[bin]!;
    loss.lost += counts[bin]! * excess;
    loss.squares += counts[bin]! * excess * excess;
    loss.kept -= counts[bin]! * (norms[bin]! - sum.bound);
  }
  return loss;
};

/**
 * Sums with a shared factor are scaled by the smallest factor of each person. Histograms don't say
 * who is who, so the heaviest person of one sum is taken to be the heaviest of the others too.
 * This is the comonotonic coupling. Each step takes equally many people off the top of each
 * histogram.
 */
const scaleTogether = (sums: readonly DrawnSum[]): Loss[] => {
  const walks = sums.map((sum) => {
    const loss = { people: 0, lost: 0, kept: sum.histogram.amount, squares: 0, hasOutliers: sum.histogram.hasOutliers };
    return { sum, loss, bin: sum.histogram.counts.length, left: 0 };
  });
  for (;;) {
    let people = Infinity;
    let factor = 1;
    for (const walk of walks) {
      while (walk.left <= 0 && walk.bin > 0) {
        walk.bin--;
        walk.left = walk.sum.histogram.counts[walk.bin]!;
      }
      if (walk.left <= 0) continue;
      people = Math.min(people, walk.left);
      factor = Math.min(factor, walk.sum.bound / normIn(walk.sum, walk.bin));
    }
    if (factor === 1) return walks.map(({ loss }) => loss);
    for (const walk of walks) {
      const { sum, loss, bin } = walk;
      loss.people += people;
      if (walk.left <= 0) continue;
      const norm = normIn(sum, bin);
      walk.left -= people;
      loss.lost += people * norm * (1 - factor);
      loss.squares += people * (norm * (1 - factor)) ** 2;
      loss.kept -= people * (sum.population.norms[bin]! - norm * factor);
    }
  }
};

/** The losses of every second draw with a smooth tail, which is enough to compare bounds. */
export const roughLosses = ({ population, bound }: BoundedSum): Loss[] =>
  population.smooth.filter((_, i) => i % 2 === 0).map((histogram) => scaleAlone({ population, bound, histogram }));

/** The losses of equally likely draws, some of which have a hidden minority. */
export const lossesWithMinority = ({ population, bound }: BoundedSum): Loss[] => {
  const all = [...population.smooth, ...population.withMinority];
  const logWeights = all.map(({ logWeight }) => logWeight);
  return resample(all, logWeights, SIMULATIONS).map((histogram) => scaleAlone({ population, bound, histogram }));
};

/**
 * `SIMULATIONS` draws from the least loss to the greatest. Those that agree with the count of
 * people clipped come more often, by importance resampling. The other sums clip about `related`
 * people in this sum's group, and `unrelated` ones outside it.
 */
const likelyDraws = (
  { population, bound }: BoundedSum,
  scaledDown: Estimate | undefined,
  related: number,
  unrelated: number,
) => {
  const outcomes = [...population.smooth, ...population.withOutliers, ...population.withMinority]
    .map((histogram) => {
      const drawn = { population, bound, histogram };
      const { lost, people } = scaleAlone(drawn);
      const counted = scaledDown?.values[0] ?? people;
      const most = unrelated + Math.max(people, related) + LOSS.otherPeople * Math.min(people, related);
      const nearest = Math.min(Math.max(counted, people), most);
      // The two counts may be of other days, and of somewhat other people.
      const variance = (scaledDown?.deviation ?? 0) ** 2 + (LOSS.drift * nearest) ** 2 + 1;
      return { drawn, lost, zScore: (counted - nearest) / Math.sqrt(variance) };
    })
    .toSorted((a, b) => a.lost - b.lost);
  if (outcomes.every(({ zScore }) => zScore > LOSS.unexplained)) return undefined;
  const logWeights = outcomes.map(({ drawn, zScore }) => drawn.histogram.logWeight - zScore ** 2 / 2);
  return resample(outcomes, logWeights, SIMULATIONS).map(({ drawn }) => drawn);
};

const typicalPeople = (sum: BoundedSum): number => {
  const losses = roughLosses(sum);
  return total(losses.map(({ people }) => people)) / losses.length;
};

/**
 * A tail that is only noise would lift a whole interval above the truth. So the lower end assumes
 * that next to nothing was lost, where nobody is seen above the bound. It also does for squares,
 * which are often known far better than their tail.
 */
const mayLoseNothing = (group: readonly BoundedSum[]): boolean =>
  group.every(({ population: { norms, last }, bound }) => norms[last]! <= bound) ||
  group.some(({ population }) => population.scale === 'square');

/** Shrinks the smallest losses toward zero. */
const withLeastFading = (losses: readonly Loss[]): Loss[] =>
  losses.map((loss, rank) => ({ ...loss, lost: loss.lost * Math.min(1, rank / (LOSS.fading * losses.length)) ** 2 }));

/**
 * For each sum of a group that shares a factor, `SIMULATIONS` losses. Equal places belong to one
 * outcome. `scaledDown` counts the people who were clipped in this group or in the `unrelated`
 * sums. Undefined if it counts more people than any outcome explains.
 */
export const lossesOf = (
  group: readonly BoundedSum[],
  scaledDown: Estimate | undefined,
  unrelated: readonly BoundedSum[] = [],
): Loss[][] | undefined => {
  const ofUnrelated = total(unrelated.map(typicalPeople));
  const ofGroup = group.map(typicalPeople);
  const drawn = group.map((sum, i) => likelyDraws(sum, scaledDown, total(ofGroup.toSpliced(i, 1)), ofUnrelated));
  if (!drawn.every((draws) => draws !== undefined)) return undefined;
  const outcomes = drawn[0]!.map((first, i) =>
    drawn.length === 1 ? [scaleAlone(first)] : scaleTogether(drawn.map((draws) => draws[i]!)),
  );
  const bySum = group.map((_, sum) => outcomes.map((losses) => losses[sum]!));
  return mayLoseNothing(group) ? bySum.map(withLeastFading) : bySum;
};
