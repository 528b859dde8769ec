/**
 * Estimates the true sums of one aggregate from its clipped and noised ones (ADR 0096). Each sum is
 * one of three kinds:
 *
 *   nobody can be clipped         its interval is that of the noise
 *   its histogram is known        the loss is added back, and the interval holds the doubt too
 *   no estimate is possible       it may be biased, and the answer must say so
 */
import { centringOf, hasPeriods, weightAt, type CellWeights } from '@scs/planner/formats';
import { RANGE_CHOICE } from '../../tuning.ts';
import { cellBias, cellLoadsOf } from '../clipping/cell-bias.ts';
import { clipsWithinLimit, plainSum } from '../clipping/plain-sum.ts';
import type { PrintableAggregate } from '../printable.ts';
import { lossesOf, type BoundedSum, type Loss } from '../clipping/loss.ts';
import { mayHideOutliers } from '../clipping/report.ts';
import { populationOf, squaredPopulation } from '../clipping/tail.ts';
import {
  amountOf,
  combined,
  noisedSum,
  restoredSum,
  widerSpreadOf,
  withWiderSpread,
} from '../clipping/restored-sum.ts';
import type { AggregateAnswer, Bias, EstimatedSum, PlainSum } from '../sums.ts';
import { isAdditive } from './statistics.ts';

/** The sums that the statement reads and that may be clipped, in groups that share a factor. */
const clippedGroups = ({ block, factors }: PrintableAggregate, answer: AggregateAnswer, plain: readonly PlainSum[]) => {
  const boundedSum = (index: number): BoundedSum[] => {
    const { sum, bound } = plain[index]!;
    const ofValues = sum.squaresOf ?? index;
    const histogram = answer.histograms?.[ofValues];
    if (!histogram) return [];
    const values = populationOf(histogram, plain[ofValues]!.sum);
    // A sample's squares share their factor with its mean, and only widen that interval.
    const odds = factors[index] === undefined && !values.isFaint ? RANGE_CHOICE.outliersInSquares : 1;
    return [{ population: ofValues === index ? values : squaredPopulation(values, odds), bound }];
  };
  // A stored answer to the same sums may have had a lower bound.
  const followsCount = ({ sum: { perRow }, bound }: PlainSum): boolean =>
    perRow !== undefined && bound >= 0.999 * perRow.most * plain[perRow.count]!.bound;
  const read = [...plain.keys()].filter((index) => block.measures.some((measure) => measure.sums.includes(index)));
  return [...Map.groupBy(read, (index) => factors[index] ?? `alone ${index}`).values()]
    .filter((members) => members.some((index) => clipsWithinLimit(plain[index]!)))
    .map((members) => {
      const leaders = members.filter((index) => !followsCount(plain[index]!));
      const bounded = leaders.flatMap(boundedSum);
      return { members, leaders, bounded, isKnown: bounded.length === leaders.length };
    });
};

/**
 * Derives a sum's losses from those of its count of rows. People lose the share of a sum that they
 * lose of their rows, and a row may hold the most.
 */
const lossesWithRows = (ofRows: readonly Loss[], rows: PlainSum, { sum, released }: PlainSum): Loss[] => {
  const usual = amountOf(released) / amountOf(rows.released);
  return ofRows.map((loss) => ({
    ...loss,
    lost: loss.lost * usual,
    kept: loss.kept * usual,
    squares: loss.squares * sum.perRow!.most ** 2,
  }));
};

const unweightedBias =
  (biasAt: (cell: number) => Bias, weights: CellWeights) =>
  (cell: number): Bias => {
    const { likely, most, openSides } = biasAt(cell);
    return { likely: likely / weightAt(weights, cell), most: most / weightAt(weights, cell), openSides };
  };

/**
 * `seed` differs between the aggregates of a statement, so that their draws are independent.
 * `lossSeed` gives sums that lose the same people as those of another aggregate a common seed.
 */
export const trueSumsOf = (
  aggregate: PrintableAggregate,
  answer: AggregateAnswer,
  seed: number,
  lossSeed?: (indices: readonly number[]) => number | undefined,
): EstimatedSum[] => {
  const seedOf = (index: number): number => seed * 1000 + index + 1;
  const plain = answer.sums.map((_, index) => plainSum(aggregate, answer, index));
  const clipped = plain.map(({ released }, index) => noisedSum(released, seedOf(index)));
  const restored: Omit<EstimatedSum, 'noised'>[] = [...clipped];
  const groups = answer.staysClipped ? [] : clippedGroups(aggregate, answer, plain);
  // A count that also holds the people of an unknown group would say nothing about the others.
  const scaledDown = groups.every(({ isKnown }) => isKnown) ? answer.scaledDown : answer.scaledDownUnderFound;
  // Add back the loss of each group. Its leaders have bounds of their own, and its other members
  // follow a count.
  for (const { members, leaders, bounded, isKnown } of groups) {
    const unrelated = groups.flatMap((other) => (other.members !== members && other.isKnown ? other.bounded : []));
    const byLeader = isKnown ? lossesOf(bounded, scaledDown, unrelated) : undefined;
    if (!byLeader) {
      const unknown = leaders.some((index) => aggregate.sums[index]!.isGuessed) ? 'guessed' : 'noHistogram';
      for (const index of members) restored[index] = { ...clipped[index]!, noEstimate: isKnown ? 'outgrown' : unknown };
      continue;
    }
    // Values and their squares lose the same people.
    const group = lossSeed?.(leaders) ?? seedOf(plain[leaders[0]!]!.sum.squaresOf ?? leaders[0]!);
    const hasTotal = aggregate.block.measures.some((one) => isAdditive(one) && members.includes(one.sums[0]!));
    const spread =
      aggregate.allowsForSpread && hasTotal && hasPeriods(aggregate)
        ? widerSpreadOf(plain[leaders[0]!]!.released, byLeader[0]!)
        : 1;
    const withLosses = members.map((index) => {
      const own = plain[index]!;
      const leader = leaders.includes(index) ? index : own.sum.perRow!.count;
      const ofLeader = withWiderSpread(byLeader[leaders.indexOf(leader)]!, spread);
      const losses = leader === index ? ofLeader : lossesWithRows(ofLeader, plain[leader]!, own);
      return { ...own, index, losses };
    });
    const loads = cellLoadsOf(withLosses, aggregate, answer);
    for (const { index, losses, ...own } of withLosses) {
      const scaled = { noised: own.released, people: answer.sums[0]!, losses, isShared: members.length > 1 };
      restored[index] = {
        // A percentile reads its bins as they are, and only widens its interval by the loss.
        ...(own.sum.of.fn === 'histogram' ? clipped[index]! : restoredSum(scaled, { sum: seedOf(index), group })),
        losses,
        bias: cellBias(own.released, losses, loads),
        mayHideOutliers: mayHideOutliers(own.sum, losses, bounded[leaders.indexOf(index)]?.population),
      };
    }
  }
  // Return from the plain sums to the plan's: restore the centring, or divide by the weights.
  return answer.sums.map((noised, index) => {
    const sum = { ...restored[index]!, noised, plain: plain[index]! };
    const { range } = sum.plain;
    if (range) {
      // If x lacks L1 and x² lacks L2, then x - c lacks L1, and (x - c)² lacks L2 - 2c L1.
      const ofValues = sum.plain.sum.squaresOf ?? index;
      const crossTerm = ofValues === index ? 0 : 2 * centringOf(range).middle;
      const centred = noisedSum(noised, seedOf(index));
      const withLoss = combined((read) => {
        const lossOf = (at: number): number => read(restored[at]!) - read(clipped[at]!);
        return read(centred) + lossOf(index) - crossTerm * lossOf(ofValues);
      });
      return { ...sum, ...withLoss };
    }
    const weights = answer.weights?.[index];
    if (!weights) return sum;
    // The bound and the loss are those of the weighted cells, so the weights go last.
    const values = noised.values.map((value, cell) => (value === null ? null : value / weightAt(weights, cell)));
    const divided = combined((read, cell) => read(sum) / weightAt(weights, cell));
    const bias = sum.bias && unweightedBias(sum.bias, weights);
    return { ...sum, ...divided, bias, weights, noised: { ...noised, values } };
  });
};
