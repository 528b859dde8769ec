/**
 * Estimates how much of a sum is lost when people above its bound are clipped.
 *
 * A person's norm is the L2 norm of all that they add to the sum's cells. Clipping multiplies their
 * values by the factor bound / norm, so a norm of 30 under a bound of 10 loses 20. Only a noised
 * histogram of the norms is known. A `Population` holds many draws of the true histogram (tail.ts),
 * and each draw gives one plausible loss.
 */
import type { Estimate } from '@scs/protocol/sql';
import { BORROWING, LOSS } from '../../tuning.ts';
import { seededNormal, SIMULATIONS } from '../../numbers/gaussian.ts';
import { total } from '../../numbers/total.ts';
import { resample } from '../../numbers/sampling.ts';
import type { Population, TrueHistogram } from './tail.ts';

export interface BoundedSum {
  readonly population: Population;
  readonly bound: number;
  /** Set if the histogram is of an earlier period. */
  readonly isBorrowed?: boolean;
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

/**
 * The norm of a bin's people in this draw. Their place within the bin is unknown, so a norm above
 * the bound is multiplied by the draw's random `stretch`. It never falls below the bound.
 */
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

/** A place in one sum's histogram, on the way from its heaviest people to its lightest. */
interface Cursor {
  readonly sum: DrawnSum;
  /** The loss of the people above this place. */
  readonly loss: { -readonly [Field in keyof Loss]: Loss[Field] };
  bin: number;
  peopleLeftInBin: number;
}

const cursorAtTop = (sum: DrawnSum): Cursor => {
  const { amount, counts, hasOutliers } = sum.histogram;
  const loss = { people: 0, lost: 0, kept: amount, squares: 0, hasOutliers };
  return { sum, loss, bin: counts.length, peopleLeftInBin: 0 };
};

/**
 * Sums with a shared factor are scaled by the smallest factor of each person. Histograms don't say
 * who is who, so the heaviest person of one sum is taken to be the heaviest of the others too.
 * This is the comonotonic coupling. Each step takes equally many people off the top of each
 * histogram.
 */
const scaleTogether = (sums: readonly DrawnSum[]): Loss[] => {
  const cursors = sums.map(cursorAtTop);
  for (;;) {
    // Find the heaviest people who are left, and the factor that brings them under all bounds.
    let people = Infinity;
    let factor = 1;
    for (const cursor of cursors) {
      while (cursor.peopleLeftInBin <= 0 && cursor.bin > 0) {
        cursor.bin--;
        cursor.peopleLeftInBin = cursor.sum.histogram.counts[cursor.bin]!;
      }
      if (cursor.peopleLeftInBin <= 0) continue;
      people = Math.min(people, cursor.peopleLeftInBin);
      factor = Math.min(factor, cursor.sum.bound / normIn(cursor.sum, cursor.bin));
    }
    if (factor === 1) return cursors.map(({ loss }) => loss);

    // Clip those people in every sum.
    for (const cursor of cursors) {
      const { sum, loss, bin } = cursor;
      loss.people += people;
      if (cursor.peopleLeftInBin <= 0) continue;
      const norm = normIn(sum, bin);
      cursor.peopleLeftInBin -= people;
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

/** About how many people the other sums clip: those that share this sum's factor, and the rest. */
interface ClippedByOthers {
  readonly related: number;
  readonly unrelated: number;
}

/** Multiplies the number of people above the bound. Under a power law, the loss changes by the same factor. */
const withTailTimes = (sum: DrawnSum, factor: number): DrawnSum => {
  const { population, bound, histogram } = sum;
  const added = population.norms.map((norm, bin) => (norm > bound ? (factor - 1) * (histogram.counts[bin] ?? 0) : 0));
  const counts = histogram.counts.map((count, bin) => count + (added[bin] ?? 0));
  const amount = histogram.amount + total(added.map((people, bin) => people * population.norms[bin]!));
  return { ...sum, histogram: { ...histogram, counts, amount } };
};

/**
 * Picks `SIMULATIONS` draws, from the least loss to the greatest. Draws that agree with
 * `scaledDown`, the noised count of clipped people, come more often (importance resampling).
 * Undefined if that count is too high for every draw. A borrowed histogram's tail may have grown or
 * shrunk, so each draw's tail also moves toward the count, by a draw from the normal posterior.
 */
const likelyDraws = (
  { population, bound, isBorrowed }: BoundedSum,
  scaledDown: Estimate | undefined,
  { related, unrelated }: ClippedByOthers,
): DrawnSum[] | undefined => {
  const drift = isBorrowed ? BORROWING.drift : LOSS.drift;
  const normal = seededNormal(1);
  const outcomes = [...population.smooth, ...population.withOutliers, ...population.withMinority]
    .map((histogram) => {
      const drawn = { population, bound, histogram };
      const { lost, people } = scaleAlone(drawn);
      const counted = scaledDown?.values[0] ?? people;
      // The count covers all sums, so this draw explains any count from `people` to `most`. Related
      // sums clip mostly the same people, while unrelated sums may clip different ones.
      const most = unrelated + Math.max(people, related) + LOSS.otherPeople * Math.min(people, related);
      const nearest = Math.min(Math.max(counted, people), most);
      // The two counts may be of other days, and of somewhat other people.
      const variance = (scaledDown?.deviation ?? 0) ** 2 + (drift * nearest) ** 2 + 1;
      const zScore = (counted - nearest) / Math.sqrt(variance);
      if (!isBorrowed) return { drawn, lost, zScore };
      const correlation = scaledDown ? (drift * nearest) / Math.sqrt(variance) : 0;
      const factor = Math.max(0, 1 + drift * (correlation * zScore + Math.sqrt(1 - correlation ** 2) * normal()));
      return { drawn: withTailTimes(drawn, factor), lost: factor * lost, zScore };
    })
    .toSorted((a, b) => a.lost - b.lost);
  if (outcomes.every(({ zScore }) => zScore > LOSS.unexplained)) return undefined;
  const logWeights = outcomes.map(({ drawn, zScore }) => drawn.histogram.logWeight - zScore ** 2 / 2);
  return resample(outcomes, logWeights, SIMULATIONS).map(({ drawn }) => drawn);
};

export const meanClippedPeople = (sum: BoundedSum): number => {
  const losses = roughLosses(sum);
  return total(losses.map(({ people }) => people)) / losses.length;
};

/**
 * By how many deviations the noised count of clipped people lies above or below what the histograms
 * of these sums expect. The sums may clip the same people or different ones.
 */
export const clippedCountGap = (sums: readonly BoundedSum[], { values, deviation }: Estimate): number => {
  const counted = values[0] ?? 0;
  const bySum = sums.map((sum) => roughLosses(sum).map(({ people }) => people));
  const means = bySum.map((draws) => total(draws) / draws.length);
  const variances = bySum.map((draws, i) => total(draws.map((people) => (people - means[i]!) ** 2)) / draws.length);
  const nearest = Math.min(Math.max(counted, ...means), total(means));
  return Math.abs(counted - nearest) / Math.sqrt(deviation ** 2 + total(variances) + (LOSS.drift * nearest) ** 2 + 1);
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
  const clippedOutside = total(unrelated.map(meanClippedPeople));
  const clippedBySum = group.map(meanClippedPeople);
  const drawsBySum = group.map((sum, i) => {
    const related = total(clippedBySum.toSpliced(i, 1));
    return likelyDraws(sum, scaledDown, { related, unrelated: clippedOutside });
  });
  if (!drawsBySum.every((draws) => draws !== undefined)) return undefined;
  const byRun = drawsBySum[0]!.map((first, run) =>
    group.length === 1 ? [scaleAlone(first)] : scaleTogether(drawsBySum.map((draws) => draws[run]!)),
  );
  const bySum = group.map((_, sum) => byRun.map((losses) => losses[sum]!));
  return mayLoseNothing(group) ? bySum.map(withLeastFading) : bySum;
};
