/**
 * Noise can hide a few people who hold much of a sum, and whom no fitted tail leads to. So an
 * interval reaches as far as the heaviest of these that the noised counts do not rule out:
 *
 *   a far minority   with high values, or with many rows
 *   a power law      that goes on from the last clear bin
 */
import { FAR_MINORITY, LOSS, POWER_LAW, RANGE_CHOICE } from '../../tuning.ts';
import { evenNormals, Z95, type Interval } from '../gaussian.ts';
import type { EstimatedAggregate } from '../clipping/report.ts';
import { total, typicalNorms, type NormHistogram } from '../clipping/histogram.ts';
import { populationOf } from '../clipping/tail.ts';
import { lostShares, quantilesOf } from '../clipping/restored-sum.ts';
import { isScaledWith, type EstimatedSum } from '../sums.ts';

interface Group {
  readonly people: number;
  readonly norm: number;
}

/** Moves the `farthest` group down, until the bins above the `last` visible one may hold it. */
const farMinority = (histogram: NormHistogram, last: number, farthest: Group, deviations: number): Group[] => {
  const { values, edges, deviation } = histogram;
  const margin = deviations * deviation * Math.sqrt(FAR_MINORITY.bins);
  const mayHold = (from: number): boolean =>
    total(values.slice(from, from + FAR_MINORITY.bins).map(Number)) + margin > farthest.people;
  const edge = edges.findLast((_, bin) => bin > last && edges[bin - 1]! < farthest.norm && mayHold(bin - 1));
  return [{ ...farthest, norm: Math.min(edge ?? 0, farthest.norm) }];
};

/** The heaviest Pareto tail whose people the bins do not clearly lack. Empty if no bin is clear. */
const powerLaw = ({ values, edges, deviation }: NormHistogram): Group[] => {
  const start = edges.findLastIndex((_, bin) => values[bin]! > POWER_LAW.clear * deviation);
  if (start < 0) return [];
  const norms = typicalNorms(edges);
  const tailOf = (index: number): Group[] =>
    norms
      .map((norm, bin) => ({
        norm,
        people: bin > start ? values[start]! * (norms[start]! / norm) ** index : values[bin]!,
      }))
      .filter(({ people }, bin) => bin <= start || people > POWER_LAW.fewest);
  const isPossible = (tail: readonly Group[], deviations: number): boolean => {
    const expected = tail.slice(start + 1).map(({ people }) => people);
    const lack = total(expected.map((people, i) => people * (people - values[start + 1 + i]!)));
    return lack <= deviations * deviation * Math.hypot(...expected);
  };
  const heaviest = POWER_LAW.tails.find(({ index, deviations }) => isPossible(tailOf(index), deviations));
  return heaviest ? tailOf(heaviest.index) : [];
};

/** Clipping may have taken this `share` more than the estimate adds back, from people of `norm`. */
const NO_LOSS = { share: 0, norm: 0 };

/** The largest loss beyond those of the fitted tails. A minority's norm is at most `limit`. */
const hiddenLoss = ({ aggregate, answer, sums }: EstimatedAggregate, index: number, limit: number) => {
  const { losses, plain } = sums[index]!;
  const histogram = answer.histograms?.[index];
  if (!histogram || !losses) return NO_LOSS;
  const { sum, bound } = plain ?? { sum: aggregate.sums[index]!, bound: answer.bounds![index]! };
  if (sum.scale === 'square' || sum.of.fn === 'people' || sum.of.fn === 'histogram') return NO_LOSS;
  const { smooth, last } = populationOf(histogram, sum);
  const everybody = quantilesOf(smooth.map(({ counts }) => total(counts)))(0.5);
  const amount = quantilesOf(smooth.map((draw) => draw.amount))(0.5);
  const farthest = {
    people: FAR_MINORITY.share * everybody,
    norm: Math.min((FAR_MINORITY.timesMean * amount) / everybody, limit),
  };
  const { scaledDown } = answer;
  const areFewClipped = scaledDown && scaledDown.values[0]! + Z95 * scaledDown.deviation < farthest.people;
  const deviations =
    aggregate.sums[index]!.maxNorm < Infinity ? RANGE_CHOICE.minorityDeviations : FAR_MINORITY.deviations;
  const shareAt = quantilesOf(lostShares(losses));
  const kept = quantilesOf(losses.map((loss) => loss.kept))(0.5);
  const lossOf = (groups: readonly Group[], addedBack: number) => {
    const lost = groups.map(({ people, norm }) => people * Math.max(0, norm - bound));
    const share = total(lost) / kept;
    const norm = total(groups.map((group, i) => group.norm * lost[i]!)) / total(lost);
    return share > shareAt(0.975) ? { share: share - addedBack, norm } : NO_LOSS;
  };
  const ofMinority = areFewClipped ? NO_LOSS : lossOf(farMinority(histogram, last, farthest, deviations), 0);
  const ofTail = lossOf(powerLaw(histogram), shareAt(0.5));
  return ofTail.share > ofMinority.share ? ofTail : ofMinority;
};

/**
 * More rows add to all sums that share a factor, and their count shows them best. The other sums
 * may lose a smaller or a larger share, because those rows may have other values.
 */
const lostWithRows = (estimated: EstimatedAggregate, index: number): Interval => {
  const { sums, factors } = estimated.aggregate;
  const sharing = [...sums.keys()].filter((i) => isScaledWith(factors, index, i) && sums[i]!.maxNorm === Infinity);
  // Without a limit for a row, high values already reach as far as many rows.
  const leader = sharing.find((i) => sums[i]!.scale === 'count') ?? sharing.find((i) => sums[i]!.rowLimit);
  const { share } = leader !== undefined && sharing.includes(index) ? hiddenLoss(estimated, leader, Infinity) : NO_LOSS;
  const unlike = leader === index ? 1 : Math.exp(Z95 * LOSS.mismatched);
  return { low: share / unlike, high: share * unlike };
};

export const withFarMinority = (estimated: EstimatedAggregate, index: number): EstimatedSum => {
  const sum = estimated.sums[index]!;
  const ofValues = sum.plain?.sum.squaresOf ?? index;
  const { plain } = estimated.sums[ofValues]!;
  const { scale, rowLimit = Infinity } = plain?.sum ?? estimated.aggregate.sums[index]!;
  const { share, norm } = scale === 'count' ? NO_LOSS : hiddenLoss(estimated, ofValues, rowLimit);
  const withRows = lostWithRows(estimated, index);
  if (share === 0 && withRows.high === 0) return sum;
  const byValues = (cell: number): number => {
    const amount = share * (plain?.released ?? sum.noised).values[cell]!;
    // Clipping x to b takes (x - b)(x + b - 2c) from its square around c.
    return ofValues === index
      ? amount
      : Math.abs(amount) * (norm + plain!.bound - Math.abs(sum.range!.low + sum.range!.high));
  };
  const isFar = (z: number): boolean => z > FAR_MINORITY.drawsAbove;
  const hasValues = evenNormals(ofValues).map(isFar);
  const growth = evenNormals(-1).map((z) => 1 + (isFar(Math.abs(z)) ? withRows[z < 0 ? 'low' : 'high'] : 0));
  const interval = (cell: number): Interval => {
    const value = sum.value(cell);
    const { low, high } = sum.interval(cell);
    // The longer side holds a fitted tail's loss, which these replace.
    const noise = Math.min(value - low, high - value);
    const ends = [byValues(cell), withRows.high * value].map(
      (lost) => value + Math.sign(lost) * Math.hypot(lost, noise),
    );
    return { low: Math.min(low, ...ends), high: Math.max(high, ...ends) };
  };
  return {
    ...sum,
    hasFarMinority: true,
    interval,
    draws: (cell) => sum.draws(cell).map((draw, run) => (draw + (hasValues[run] ? byValues(cell) : 0)) * growth[run]!),
  };
};
