/**
 * Noise can hide a few people who hold much of a sum. So the fitted histogram is held against
 * alternatives with a far minority or a power law. One test judges them all, and an interval
 * reaches as far as the heaviest that passes. So the interval inverts a likelihood-ratio test.
 */
import { weightAt } from '@scs/planner/formats';
import { HIDDEN_PEOPLE } from '../../tuning.ts';
import { clamp, stratifiedNormals, type Interval } from '../../numbers/gaussian.ts';
import { typicalNorms } from '../clipping/histogram.ts';
import { total } from '../../numbers/total.ts';
import { populationOf } from '../clipping/tail.ts';
import { amountOf, lostShares, partOfEvenSpread, quantilesOf } from '../clipping/restored-sum.ts';
import { isScaledWith, type EstimatedAggregate, type EstimatedSum } from '../sums.ts';

/** An alternative has so many more `people` in a bin than the fitted histogram. */
interface Group {
  readonly bin: number;
  readonly people: number;
  readonly norm: number;
}

/** Clipping may have taken this `share` more than the estimate adds back, from people of `norm`. */
const NO_LOSS = { share: 0, norm: 0 };

/** A minority fills three neighbouring bins in these parts. */
const MINORITY_SHAPE = [0.25, 0.5, 0.25];

/** All sums use these seeds, so that an alternative holds in the same runs for each. */
const SEEDS = { rows: -1, spread: -2 };

/**
 * An alternative adds `people` to a count, and the noised count has `seen` more than was fitted.
 */
interface Surplus {
  readonly people: number;
  readonly seen: number;
  readonly noise: number;
}

/**
 * The Neyman-Pearson test between two Gaussian means. `found` is the z-score against the fitted
 * histogram, and `missing` is the z-score against the alternative.
 */
const likelihoodRatioTest = (counts: readonly Surplus[]) => {
  const distance = Math.hypot(...counts.map(({ people, noise }) => people / noise));
  const found = total(counts.map(({ people, seen, noise }) => (people * seen) / noise ** 2)) / distance;
  return { found, missing: distance - found };
};

/**
 * The further loss under the heaviest alternative that the counts don't rule out. A minority that
 * does not stand out lies within `timesMean`, and within `limit`.
 */
const hiddenLoss = (estimated: EstimatedAggregate, index: number, timesMean: number, limit = Infinity) => {
  const { aggregate, answer, sums } = estimated;
  const { losses, plain } = sums[index]!;
  const histogram = answer.histograms?.[index];
  if (!histogram || !losses || !plain) return NO_LOSS;
  const { sum, bound } = plain;
  if (sum.scale === 'square' || sum.of.fn === 'people' || sum.of.fn === 'histogram') return NO_LOSS;
  const { values, edges, deviation } = histogram;
  const { smooth, last } = populationOf(histogram, sum);
  const norms = typicalNorms(edges);
  const counted = (norm: number): number => Math.min(norm, sum.limit ?? Infinity);
  const fitted = values.map((_, bin) => total(smooth.map(({ counts }) => counts[bin] ?? 0)) / smooth.length);
  const mean = quantilesOf(smooth, ({ amount, counts }) => amount / total(counts))(0.5);
  const clipped = answer.scaledDown ?? { values: [0], deviation: Infinity };
  const moreClipped = clipped.values[0]! - total(fitted.filter((_, bin) => norms[bin]! > bound));

  const tested = (groups: readonly Group[]) => {
    const counts = groups.map(({ bin, people }) => ({ people, seen: values[bin]! - fitted[bin]!, noise: deviation }));
    const above = total(groups.map(({ people, norm }) => (norm > bound ? people : 0)));
    // The count also holds those whom other sums clip, so a large surplus says nothing.
    counts.push({ people: above, seen: Math.min(moreClipped, above + clipped.deviation), noise: clipped.deviation });
    return likelihoodRatioTest(counts);
  };

  const farthest = Math.min(timesMean * mean, limit);
  const minorities = edges.flatMap((edge, bin) => {
    if (bin <= last || edge > HIDDEN_PEOPLE.standsOut.timesMean * mean) return [];
    const people = HIDDEN_PEOPLE.share * total(fitted);
    const around = (norm: number): Group[] =>
      MINORITY_SHAPE.map((part, i) => ({ bin: bin - 1 + i, people: part * people, norm }));
    if (tested(around(edge)).found > HIDDEN_PEOPLE.standsOut.deviations) return [around(edge)];
    return edges[bin - 1]! < farthest ? [around(Math.min(edge, farthest))] : [];
  });
  const start = norms.findLastIndex((_, bin) => fitted[bin]! > HIDDEN_PEOPLE.clear * deviation);
  const powerLaws = (start < 0 ? [] : HIDDEN_PEOPLE.paretoIndices).map((power) =>
    norms.flatMap((norm, bin) => {
      const people = fitted[start]! * (norms[start]! / norm) ** power;
      return bin > start && people > HIDDEN_PEOPLE.fewest ? [{ bin, norm, people: people - fitted[bin]! }] : [];
    }),
  );
  const kept = quantilesOf(losses, (loss) => loss.kept)(0.5);
  const { alone, amongMany } = HIDDEN_PEOPLE.ruledOut;
  const ofMinority = aggregate.sums[index]!.maxNorm < Infinity ? alone : amongMany;
  const [heaviest = NO_LOSS] = minorities
    .filter((groups) => tested(groups).missing < ofMinority)
    .concat(powerLaws.filter((groups) => tested(groups).missing < alone))
    .map((groups) => {
      const lost = groups.map(({ people, norm }) => people * Math.max(0, counted(norm) - bound));
      return { share: total(lost) / kept, norm: total(groups.map(({ norm }, i) => norm * lost[i]!)) / total(lost) };
    })
    .toSorted((a, b) => b.share - a.share);
  const shareAt = lostShares(losses);
  return heaviest.share > shareAt(0.975) - shareAt(0.5) ? heaviest : NO_LOSS;
};

/**
 * The range of the share that a sum loses to hidden people with many rows. More rows add to all
 * sums that share a factor, and their count shows them best. The other sums may lose nothing or a
 * larger share, because those rows may have other values.
 */
const lostWithRows = (estimated: EstimatedAggregate, index: number): Interval => {
  const { timesMean, unlikeValues } = HIDDEN_PEOPLE;
  const { aggregate, answer } = estimated;
  const { block, sums, factors } = aggregate;
  const { maxNorm, scale, rowLimit = Infinity } = sums[index]!;
  const countsRows = sums.map((sum) => sum.scale === 'count' && sum.maxNorm === Infinity);
  const rows = sums.findIndex((_, i) => countsRows[i] && isScaledWith(factors, index, i));
  const isTotal = block.measures.some((measure) => measure.sums[0] === index);
  if (maxNorm < Infinity || (rows < 0 && !isTotal)) return { low: 0, high: 0 };
  if (rows < 0) return { low: 0, high: hiddenLoss(estimated, index, timesMean * unlikeValues).share };
  const { share } = hiddenLoss(estimated, rows, timesMean);
  if (rows === index) return { low: share, high: share };
  const unlike = unlikeValues ** (scale === 'square' ? 2 : 1);
  const usual = amountOf(answer.sums[index]!) / amountOf(answer.sums[rows]!);
  return { low: 0, high: share * clamp(rowLimit / usual, { low: 1, high: unlike }) };
};

/**
 * Widens a sum's interval and draws for hidden people with larger values, more rows or more cells.
 */
export const withHiddenPeople = (estimated: EstimatedAggregate, index: number): EstimatedSum => {
  const sum = estimated.sums[index]!;
  // Centred squares have no histogram, and lose the people that their values lose.
  const ofValues = sum.plain?.range ? (sum.plain.sum.squaresOf ?? index) : index;
  const { plain, losses, weights } = estimated.sums[ofValues]!;
  if (!plain || !losses) return sum;
  const { scale, rowLimit } = plain.sum;
  const { share, norm } =
    scale === 'count' ? NO_LOSS : hiddenLoss(estimated, ofValues, HIDDEN_PEOPLE.timesMean, rowLimit);
  const withRows = lostWithRows(estimated, index);
  const byValues = (cell: number): number => {
    const amount = (share * plain.released.values[cell]!) / weightAt(weights, cell);
    // Clipping x to b takes (x - b)(x + b - 2c) from its square around c.
    return ofValues === index
      ? amount
      : Math.abs(amount) * (norm + plain.bound - Math.abs(plain.range!.low + plain.range!.high));
  };
  // Heavy people may be in more cells than others, and a small cell then loses more than its part.
  const evenAmount = partOfEvenSpread(plain.released, losses) * amountOf(plain.released);
  const evenLoss = lostShares(losses)(HIDDEN_PEOPLE.evenLoss) * evenAmount;
  const bySpread = (cell: number): number => {
    const added = Math.abs(sum.value(cell) - sum.noised.values[cell]!);
    return plain.range ? 0 : Math.sign(sum.value(cell)) * Math.max(0, evenLoss / weightAt(weights, cell) - added);
  };
  // Each alternative holds in a few runs, just enough to reach the end of a percentile interval.
  const isFar = (z: number): boolean => z > HIDDEN_PEOPLE.drawsAbove;
  const hasValues = stratifiedNormals(ofValues).map(isFar);
  const isSpread = stratifiedNormals(SEEDS.spread).map(isFar);
  const growth = stratifiedNormals(SEEDS.rows).map((z) => {
    if (isFar(z)) return 1 + withRows.high;
    return isFar(-z) ? 1 + withRows.low : 1;
  });
  const interval = (cell: number): Interval => {
    const value = sum.value(cell);
    const { low, high } = sum.interval(cell);
    // The longer side holds a fitted tail's loss, which these replace.
    const noise = Math.min(value - low, high - value);
    const shifts = [byValues(cell), withRows.high * value, bySpread(cell)];
    const ends = shifts.map((lost) => value + Math.sign(lost) * Math.hypot(lost, noise));
    return { low: Math.min(low, ...ends), high: Math.max(high, ...ends) };
  };
  const shift = (cell: number, run: number): number => {
    if (hasValues[run]) return byValues(cell);
    return isSpread[run] ? bySpread(cell) : 0;
  };
  const draws = (cell: number) => sum.draws(cell).map((draw, run) => (draw + shift(cell, run)) * growth[run]!);
  return { ...sum, mayHideOutliers: share + withRows.high > 0 || sum.mayHideOutliers === true, interval, draws };
};
