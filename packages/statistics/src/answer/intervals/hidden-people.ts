/**
 * Noise can hide a few people who hold much of a sum. So the fitted histogram is held against
 * alternatives with a far minority or a power law. One test judges them all, and an interval
 * reaches as far as the heaviest that passes. So the interval inverts a likelihood-ratio test.
 *
 * The histogram counts people by their norm, the size of their contribution to the sum. A person
 * above the sum's bound is clipped to it, and the loss is the part that this removes.
 */
import { weightAt } from '@scs/planner/formats';
import { HIDDEN_PEOPLE } from '../../tuning.ts';
import { clamp, stratifiedNormals, type Interval } from '../../numbers/gaussian.ts';
import { typicalNorms, type NormHistogram } from '../clipping/histogram.ts';
import { total } from '../../numbers/total.ts';
import { populationOf } from '../clipping/tail.ts';
import { amountOf, lostShares, partOfEvenSpread, quantilesOf } from '../clipping/restored-sum.ts';
import {
  isScaledWith,
  type AggregateAnswer,
  type EstimatedAggregate,
  type EstimatedSum,
  type PlainSum,
} from '../sums.ts';

/** An alternative has so many more `people` in a bin than the fitted histogram. */
interface Group {
  readonly bin: number;
  readonly people: number;
  readonly norm: number;
}

type Alternative = readonly Group[];

/** Clipping may have taken this `share` more than the estimate adds back, from people of `norm`. */
interface HiddenLoss {
  readonly share: number;
  readonly norm: number;
}

const NO_LOSS: HiddenLoss = { share: 0, norm: 0 };

/** A minority fills three neighbouring bins in these parts. */
const MINORITY_SHAPE = [0.25, 0.5, 0.25];

/** All sums use these seeds, so that an alternative holds in the same runs for each. */
const SEEDS = { rows: -1, spread: -2 };

/**
 * Compares one count with the fitted histogram. The alternative predicts `people` more than the
 * fit, and the noised count shows `seen` more. `noise` is that count's standard deviation.
 */
interface Surplus {
  readonly people: number;
  readonly seen: number;
  readonly noise: number;
}

/** The counts that alternatives are tested on, beside the histogram that was fitted to them. */
interface Evidence {
  readonly histogram: NormHistogram;
  readonly bound: number;
  /** The norm of a typical person in each bin. */
  readonly norms: readonly number[];
  /** The people in each bin under a smooth tail. */
  readonly fitted: readonly number[];
  readonly meanNorm: number;
  readonly lastVisibleBin: number;
  /** The noised count of clipped people, less the fitted one. */
  readonly clipped: Omit<Surplus, 'people'>;
}

const evidenceOf = (histogram: NormHistogram, { sum, bound }: PlainSum, { scaledDown }: AggregateAnswer): Evidence => {
  const { values, edges } = histogram;
  const { smooth, last } = populationOf(histogram, sum);
  const norms = typicalNorms(edges);
  const fitted = values.map((_, bin) => total(smooth.map(({ counts }) => counts[bin] ?? 0)) / smooth.length);
  const meanNorm = quantilesOf(smooth, ({ amount, counts }) => amount / total(counts))(0.5);
  const counted = scaledDown ?? { values: [0], deviation: Infinity };
  const fittedAboveBound = total(fitted.filter((_, bin) => norms[bin]! > bound));
  const clipped = { seen: counted.values[0]! - fittedAboveBound, noise: counted.deviation };
  return { histogram, bound, norms, fitted, meanNorm, lastVisibleBin: last, clipped };
};

/** One surplus for each bin of the alternative, and one for the count of clipped people. */
const surplusesOf = (groups: Alternative, { histogram, bound, fitted, clipped }: Evidence): Surplus[] => {
  const { values, deviation } = histogram;
  const counts = groups.map(({ bin, people }) => ({ people, seen: values[bin]! - fitted[bin]!, noise: deviation }));
  const above = total(groups.map(({ people, norm }) => (norm > bound ? people : 0)));
  // The count also holds those whom other sums clip, so a large surplus says nothing.
  counts.push({ people: above, seen: Math.min(clipped.seen, above + clipped.noise), noise: clipped.noise });
  return counts;
};

/**
 * The Neyman-Pearson test between two Gaussian means. `found` is the z-score against the fitted
 * histogram, and `missing` is the z-score against the alternative.
 */
const likelihoodRatioTest = (alternative: Alternative, evidence: Evidence): { found: number; missing: number } => {
  const counts = surplusesOf(alternative, evidence);
  const distance = Math.hypot(...counts.map(({ people, noise }) => people / noise));
  const found = total(counts.map(({ people, seen, noise }) => (people * seen) / noise ** 2)) / distance;
  return { found, missing: distance - found };
};

/** Minorities around the bins past the visible ones. Beyond `farthest`, they must stand out. */
const minorityAlternatives = (evidence: Evidence, farthest: number): Alternative[] => {
  const { standsOut, share } = HIDDEN_PEOPLE;
  const { edges } = evidence.histogram;
  const people = share * total(evidence.fitted);
  const minorityAt = (bin: number, norm: number): Alternative =>
    MINORITY_SHAPE.map((part, i) => ({ bin: bin - 1 + i, people: part * people, norm }));
  const alternatives: Alternative[] = [];
  for (const [bin, edge] of edges.entries()) {
    if (bin <= evidence.lastVisibleBin || edge > standsOut.timesMean * evidence.meanNorm) continue;
    const atEdge = minorityAt(bin, edge);
    if (likelihoodRatioTest(atEdge, evidence).found > standsOut.deviations) alternatives.push(atEdge);
    else if (edges[bin - 1]! < farthest) alternatives.push(minorityAt(bin, Math.min(edge, farthest)));
  }
  return alternatives;
};

/** Pareto tails that start at the last bin which clearly holds people. */
const powerLawAlternatives = ({ histogram, norms, fitted }: Evidence): Alternative[] => {
  const start = norms.findLastIndex((_, bin) => fitted[bin]! > HIDDEN_PEOPLE.clear * histogram.deviation);
  if (start < 0) return [];
  return HIDDEN_PEOPLE.paretoIndices.map((power) =>
    norms.flatMap((norm, bin) => {
      const people = fitted[start]! * (norms[start]! / norm) ** power;
      return bin > start && people > HIDDEN_PEOPLE.fewest ? [{ bin, norm, people: people - fitted[bin]! }] : [];
    }),
  );
};

/** The loss of an alternative's people, relative to the amount that the sum `kept`. */
const lossUnder = (groups: Alternative, { sum, bound }: PlainSum, kept: number): HiddenLoss => {
  const limit = sum.limit ?? Infinity;
  const lost = groups.map(({ people, norm }) => people * Math.max(0, Math.min(norm, limit) - bound));
  return { share: total(lost) / kept, norm: total(groups.map(({ norm }, i) => norm * lost[i]!)) / total(lost) };
};

/**
 * The further loss under the heaviest alternative that the counts don't rule out. A minority that
 * does not stand out lies within `timesMean`, and within `limit`.
 */
const hiddenLoss = (estimated: EstimatedAggregate, index: number, timesMean: number, limit = Infinity): HiddenLoss => {
  const { aggregate, answer, sums } = estimated;
  const { losses, plain } = sums[index]!;
  const histogram = answer.histograms?.[index];
  if (!histogram || !losses || !plain) return NO_LOSS;
  const { sum } = plain;
  if (sum.scale === 'square' || sum.of.fn === 'people' || sum.of.fn === 'histogram') return NO_LOSS;

  const evidence = evidenceOf(histogram, plain, answer);
  const notRuledOut = (alternatives: readonly Alternative[], deviations: number): Alternative[] =>
    alternatives.filter((one) => likelihoodRatioTest(one, evidence).missing < deviations);
  const { alone, amongMany } = HIDDEN_PEOPLE.ruledOut;
  const isLimited = aggregate.sums[index]!.maxNorm < Infinity;
  const farthest = Math.min(timesMean * evidence.meanNorm, limit);
  const plausible = [
    ...notRuledOut(minorityAlternatives(evidence, farthest), isLimited ? alone : amongMany),
    ...notRuledOut(powerLawAlternatives(evidence), alone),
  ];

  const kept = quantilesOf(losses, (loss) => loss.kept)(0.5);
  const [heaviest = NO_LOSS] = plausible
    .map((one) => lossUnder(one, plain, kept))
    .toSorted((a, b) => b.share - a.share);
  const shareAt = lostShares(losses);
  const alreadyAllowed = shareAt(0.975) - shareAt(0.5);
  return heaviest.share > alreadyAllowed ? heaviest : NO_LOSS;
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
  // The index of a count of rows that is clipped together with this sum, or -1.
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

/** The three ways in which a cell may have lost more than its estimate adds back. */
interface FurtherLosses {
  /** The amount that it lost if hidden people have larger values. */
  readonly byValues: (cell: number) => number;
  /** The same if heavy people are in more cells than others. A small cell then loses more. */
  readonly bySpread: (cell: number) => number;
  /** The range of the share that it lost if hidden people have more rows. */
  readonly withRows: Interval;
}

const widenedInterval = (
  sum: EstimatedSum,
  { byValues, bySpread, withRows }: FurtherLosses,
  cell: number,
): Interval => {
  const value = sum.value(cell);
  const { low, high } = sum.interval(cell);
  // The shorter side stands for the noise. The longer side also holds the fitted tail's loss, which
  // the further losses replace.
  const noise = Math.min(value - low, high - value);
  const shifts = [byValues(cell), withRows.high * value, bySpread(cell)];
  const ends = shifts.map((lost) => value + Math.sign(lost) * Math.hypot(lost, noise));
  return { low: Math.min(low, ...ends), high: Math.max(high, ...ends) };
};

/** Each alternative holds in a few runs, just enough to reach the end of a percentile interval. */
const widenedDraws = (
  sum: EstimatedSum,
  { byValues, bySpread, withRows }: FurtherLosses,
  valuesSeed: number,
): EstimatedSum['draws'] => {
  const isFar = (z: number): boolean => z > HIDDEN_PEOPLE.drawsAbove;
  const hasLargeValues = stratifiedNormals(valuesSeed).map(isFar);
  const isSpread = stratifiedNormals(SEEDS.spread).map(isFar);
  const growth = stratifiedNormals(SEEDS.rows).map((z) => {
    if (isFar(z)) return 1 + withRows.high;
    return isFar(-z) ? 1 + withRows.low : 1;
  });
  const shift = (cell: number, run: number): number => {
    if (hasLargeValues[run]) return byValues(cell);
    return isSpread[run] ? bySpread(cell) : 0;
  };
  return (cell) => sum.draws(cell).map((draw, run) => (draw + shift(cell, run)) * growth[run]!);
};

/**
 * Widens a sum's interval and draws for hidden people with larger values, more rows or more cells.
 * Larger values may have cost at least `leastShare` of the sum.
 */
export const withHiddenPeople = (estimated: EstimatedAggregate, index: number, leastShare = 0): EstimatedSum => {
  const sum = estimated.sums[index]!;
  // Centred squares have no histogram, and lose the people that their values lose.
  const valuesIndex = sum.plain?.range ? (sum.plain.sum.squaresOf ?? index) : index;
  const { plain, losses, weights } = estimated.sums[valuesIndex]!;
  if (!plain || !losses) return sum;

  const { scale, rowLimit } = plain.sum;
  const { share, norm } =
    scale === 'count' ? NO_LOSS : hiddenLoss(estimated, valuesIndex, HIDDEN_PEOPLE.timesMean, rowLimit);
  const byValues = (cell: number): number => {
    const amount = (Math.max(share, leastShare) * plain.released.values[cell]!) / weightAt(weights, cell);
    if (valuesIndex === index) return amount;
    // Clipping x to b takes (x - b)(x + b - 2c) from its square around c.
    return Math.abs(amount) * (norm + plain.bound - Math.abs(plain.range!.low + plain.range!.high));
  };

  const evenAmount = partOfEvenSpread(plain.released, losses) * amountOf(plain.released);
  const evenLoss = lostShares(losses)(HIDDEN_PEOPLE.evenLoss) * evenAmount;
  const bySpread = (cell: number): number => {
    const added = Math.abs(sum.value(cell) - sum.noised.values[cell]!);
    return plain.range ? 0 : Math.sign(sum.value(cell)) * Math.max(0, evenLoss / weightAt(weights, cell) - added);
  };

  const further = { byValues, bySpread, withRows: lostWithRows(estimated, index) };
  return {
    ...sum,
    mayHideOutliers: share + further.withRows.high > 0 || sum.mayHideOutliers === true,
    interval: (cell) => widenedInterval(sum, further, cell),
    draws: widenedDraws(sum, further, valuesIndex),
  };
};
