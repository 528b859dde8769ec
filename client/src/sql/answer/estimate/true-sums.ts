/**
 * Estimates the true sums of one aggregate from its clipped and noised ones (ADR 0096). Each sum is
 * one of three kinds:
 *
 *   nobody can be clipped         its interval is that of the noise
 *   its histogram is known        the loss is added back, and the interval holds the doubt too
 *   no estimate is possible       it may be biased, and the answer must say so
 */
import type { Estimate } from '@scs/protocol/sql';
import { weightAt, type CellWeights } from '../../cell-weights.ts';
import { RANGE_CHOICE } from '../../tuning.ts';
import { centredWithLoss, clippedMomentsAt, plainSum } from '../clipping/moments.ts';
import type { PrintableAggregate } from '../../presentation/printable.ts';
import { total } from '../clipping/histogram.ts';
import { lossesOf, type BoundedSum, type Loss } from '../clipping/loss.ts';
import { populationOf, squaredPopulation } from '../clipping/tail.ts';
import { noisedSum, restoredSum } from '../clipping/restored-sum.ts';
import type { AggregateAnswer, EstimatedSum } from '../sums.ts';

/** The indices of the sums that the statement reads, in groups that share a factor. */
const scaledGroups = ({ block, sums, factors }: PrintableAggregate, { bounds }: AggregateAnswer): number[][] => {
  const read = [...sums.keys()].filter((index) => block.measures.some((measure) => measure.sums.includes(index)));
  const canScale = (index: number): boolean => (bounds?.[index] ?? Infinity) < sums[index]!.maxNorm * (1 - 1e-9);
  const groups = Map.groupBy(read, (index) => factors[index] ?? -1 - index);
  return [...groups.values()].filter((group) => group.some(canScale));
};

/** Empty if the sum has no histogram. */
const boundedSum = ({ sums, factors }: PrintableAggregate, answer: AggregateAnswer, index: number): BoundedSum[] => {
  const ofValues = sums[index]!.squaresOf ?? index;
  const histogram = answer.histograms?.[ofValues];
  if (!histogram) return [];
  const values = populationOf(histogram, sums[ofValues]!);
  // A sample's squares share their factor with its mean, and only widen that interval.
  const odds = factors[index] === undefined && !values.isFaint ? RANGE_CHOICE.outliersInSquares : 1;
  return [{ population: ofValues === index ? values : squaredPopulation(values, odds), bound: answer.bounds![index]! }];
};

/** A stored answer to the same sums may have had a lower bound. */
const followsCount = ({ sums }: PrintableAggregate, { bounds = [] }: AggregateAnswer, index: number): boolean => {
  const { perRow } = sums[index]!;
  return perRow !== undefined && bounds[index]! >= 0.999 * perRow.most * bounds[perRow.count]!;
};

/** People lose the share of a sum that they lose of their rows, and a row may hold the `most`. */
const lossesWithRows = (ofRows: readonly Loss[], rows: Estimate, sum: Estimate, most: number): Loss[] => {
  const sizeOf = ({ values }: Estimate): number => total(values.map((value) => Math.abs(value ?? 0))) || 1;
  const usual = sizeOf(sum) / sizeOf(rows);
  return ofRows.map((loss) => ({
    ...loss,
    lost: loss.lost * usual,
    kept: loss.kept * usual,
    squares: loss.squares * most ** 2,
  }));
};

/** The bound and the loss are those of the weighted cells, so the weights go last. */
const divided = (sum: EstimatedSum, weights: CellWeights | undefined): EstimatedSum => {
  if (!weights) return sum;
  const plain = (number: number, cell: number): number => number / weightAt(weights, cell);
  return {
    ...sum,
    weights,
    noised: { ...sum.noised, values: sum.noised.values.map((value, cell) => value && plain(value, cell)) },
    value: (cell) => plain(sum.value(cell), cell),
    interval: (cell) => {
      const { low, high } = sum.interval(cell);
      return { low: plain(low, cell), high: plain(high, cell) };
    },
    draws: (cell) => sum.draws(cell).map((draw) => plain(draw, cell)),
  };
};

const restoredSums = (
  aggregate: PrintableAggregate,
  answer: AggregateAnswer,
  seed: number,
  lossSeed?: (indices: readonly number[]) => number | undefined,
): EstimatedSum[] => {
  const seedOf = (index: number): number => seed * 1000 + index + 1;
  const estimated = answer.sums.map((noised, index): EstimatedSum => ({ ...noisedSum(noised, seedOf(index)), noised }));
  const groups = scaledGroups(aggregate, answer).map((members) => {
    const followers = members.filter((index) => followsCount(aggregate, answer, index));
    const indices = members.filter((index) => !followers.includes(index));
    return { indices, followers, bounded: indices.flatMap((index) => boundedSum(aggregate, answer, index)) };
  });
  const isKnown = ({ indices, bounded }: (typeof groups)[number]): boolean => bounded.length === indices.length;
  // A count that also holds the people of an unknown group would say nothing about the others.
  const scaledDown = groups.every(isKnown) ? answer.scaledDown : answer.scaledDownUnderFound;
  for (const group of groups) {
    const { indices, followers, bounded } = group;
    const unrelated = groups.filter((other) => other !== group && isKnown(other)).flatMap((other) => other.bounded);
    const lossesBySum = isKnown(group) ? lossesOf(bounded, scaledDown, unrelated) : undefined;
    const isGuessed = indices.some((index) => aggregate.sums[index]!.isGuessed);
    const noEstimate = isKnown(group) ? 'outgrown' : isGuessed ? 'guessed' : 'noHistogram';
    for (const [member, index] of [...indices, ...followers].entries()) {
      const noised = answer.sums[index]!;
      const perRow = followers.includes(index) ? aggregate.sums[index]!.perRow : undefined;
      const own = lossesBySum?.[perRow ? indices.indexOf(perRow.count) : member];
      const losses = own && perRow ? lossesWithRows(own, answer.sums[perRow.count]!, noised, perRow.most) : own;
      const seeds = { sum: seedOf(index), group: lossSeed?.(indices) ?? seedOf(indices[0]!) };
      if (!losses) estimated[index] = { ...estimated[index]!, noEstimate };
      // A percentile reads its bins as they are, and only widens its interval by the loss.
      else if (aggregate.sums[index]!.of.fn === 'histogram') estimated[index] = { ...estimated[index]!, losses };
      else {
        const scaled = { noised, people: answer.sums[0]!, losses, isShared: indices.length + followers.length > 1 };
        const mayHideMinority = Boolean(bounded[member]?.population.withMinority.length);
        estimated[index] = { ...restoredSum(scaled, seeds), noised, losses, mayHideMinority };
      }
    }
  }
  return estimated.map((sum, index) => divided(sum, answer.weights?.[index]));
};

/**
 * `seed` differs between the aggregates of a statement, so that their draws are independent.
 * `lossSeed` gives sums that lose the same people as those of another aggregate a common seed.
 */
export const trueSumsOf: typeof restoredSums = (aggregate, answer, seed, lossSeed) => {
  const clipped = aggregate.sums.map((_, index) => clippedMomentsAt(aggregate, answer, index));
  if (!clipped.some(Boolean)) return restoredSums(aggregate, answer, seed, lossSeed);
  const plain = clipped.map((moments, index) => moments && plainSum(aggregate, answer, index, moments));
  const asPlain = { ...aggregate, sums: aggregate.sums.map((sum, i) => plain[i]?.sum ?? sum) };
  const sums = answer.sums.map((released, i) => plain[i]?.released ?? released);
  const bounds = answer.bounds?.map((bound, i) => plain[i]?.bound ?? bound);
  // Values and their squares lose the same people.
  const commonSeed = (indices: readonly number[]): number =>
    lossSeed?.(indices) ?? 1000 * seed + (clipped[indices[0]!]?.values ?? indices[0]!) + 1;
  const estimates = {
    centred: restoredSums(aggregate, { ...answer, bounds: undefined }, seed),
    plain: restoredSums(asPlain, { ...answer, sums, bounds: undefined }, seed),
    restored: restoredSums(asPlain, { ...answer, sums, bounds }, seed, commonSeed),
  };
  return clipped.map((moments, i) =>
    moments ? { ...centredWithLoss(estimates, i, moments), plain: plain[i] } : estimates.restored[i]!,
  );
};
