/**
 * Estimates the true sums of one aggregate from its clipped and noised ones. Each sum is one of three kinds:
 *
 *   nobody can be clipped         its interval is that of the noise
 *   its histogram is known        the loss is added back, and the interval holds the doubt too
 *   no estimate is possible       it may be biased, and the answer must say so
 *
 * Clipping scales down a person who contributes more than a sum's bound, and the loss is the part
 * that it removes. The histogram counts people by the size of their contribution. A plan may centre
 * a sum, as x - c, to lower its noise. Losses are estimated for the plain sum of x.
 */
import { centringOf, hasPeriods, weightAt, type CellWeights } from '@scs/planner/formats';
import { RANGE_CHOICE } from '../../tuning.ts';
import { cellBias, cellLoadsOf, mayFallOnOneCell, type ClippedSum } from '../clipping/cell-bias.ts';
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
  type TrueSum,
} from '../clipping/restored-sum.ts';
import type { AggregateAnswer, Bias, EstimatedSum, NoEstimate, PlainSum } from '../sums.ts';
import { isAdditive } from './statistics.ts';
import { releasedSum, rowCentringAt, withParts } from './parts.ts';

/** An aggregate with its answer. Both lists have one item for each sum. */
interface ClippedTable {
  readonly aggregate: PrintableAggregate;
  readonly answer: AggregateAnswer;
  readonly seed: number;
  /** The sums without centring. */
  readonly plain: readonly PlainSum[];
  /** The plain sums with the intervals of their noise, and nothing added back. */
  readonly clipped: readonly TrueSum[];
}

/** Sums that clipping scales by one shared factor. They are named by their indices. */
interface Group {
  readonly members: readonly number[];
  /**
   * The members with bounds of their own. Each other member's bound is that of a count of rows,
   * times the most that one row adds (`perRow`).
   */
  readonly leaders: readonly number[];
  /** One for each leader that has a histogram. */
  readonly bounded: readonly BoundedSum[];
  readonly hasAllHistograms: boolean;
}

type RestoredSum = Omit<EstimatedSum, 'noised'>;

const seedOfSum = (tableSeed: number, index: number): number => tableSeed * 1000 + index + 1;

/** A sum's bound with the people that it applies to. Undefined without a histogram. */
const boundedSum = ({ aggregate, answer, plain }: ClippedTable, index: number): BoundedSum | undefined => {
  const { sum, bound } = plain[index]!;
  const valuesIndex = sum.squaresOf ?? index;
  const histogram = answer.histograms?.[valuesIndex];
  if (!histogram) return undefined;
  const population = populationOf(histogram, plain[valuesIndex]!.sum);
  if (valuesIndex === index) return { population, bound, isBorrowed: histogram.borrowed !== undefined };
  // A sample's squares share their factor with its mean, and only widen that interval.
  const odds = aggregate.factors[index] === undefined && !population.isFaint ? RANGE_CHOICE.outliersInSquares : 1;
  return { population: squaredPopulation(population, odds), bound };
};

/** Bounds are rounded, so one that reaches this share of another counts as equal to it. */
const NEARLY_ALL = 0.999;

/** The sums that the statement reads and that may be clipped, in groups that share a factor. */
const clippedGroups = (table: ClippedTable): Group[] => {
  const { plain } = table;
  const { block, factors } = table.aggregate;
  // A stored answer to the same sums may have had a lower bound.
  const followsCount = ({ sum: { perRow }, bound }: PlainSum): boolean =>
    perRow !== undefined && bound >= NEARLY_ALL * perRow.most * plain[perRow.count]!.bound;
  const read = [...plain.keys()].filter((index) => block.measures.some((measure) => measure.sums.includes(index)));
  return [...Map.groupBy(read, (index) => factors[index] ?? `alone ${index}`).values()]
    .filter((members) => members.some((index) => clipsWithinLimit(plain[index]!)))
    .map((members) => {
      const leaders = members.filter((index) => !followsCount(plain[index]!));
      const bounded = leaders.flatMap((index) => boundedSum(table, index) ?? []);
      return { members, leaders, bounded, hasAllHistograms: bounded.length === leaders.length };
    });
};

/** The losses of each leader of `group`, which is one of `groups`. Undefined if none are known. */
const leaderLosses = ({ answer }: ClippedTable, group: Group, groups: readonly Group[]): Loss[][] | undefined => {
  if (!group.hasAllHistograms) return undefined;
  const known = groups.filter(({ hasAllHistograms }) => hasAllHistograms);
  // A count that also holds the people of an unknown group would say nothing about the others.
  const scaledDown = known.length === groups.length ? answer.scaledDown : answer.scaledDownUnderFound;
  const unrelated = known.filter((other) => other !== group).flatMap(({ bounded }) => bounded);
  return lossesOf(group.bounded, scaledDown, unrelated);
};

const whyNoEstimate = ({ sums }: PrintableAggregate, { leaders, hasAllHistograms }: Group): NoEstimate => {
  if (hasAllHistograms) return 'outgrown';
  return leaders.some((index) => sums[index]!.isGuessed) ? 'guessed' : 'noHistogram';
};

/**
 * Derives a sum's losses from those of its count of rows. Each lost row is taken to hold the mean
 * value. `squares` measures the uncertainty, so it assumes the largest value that a row can hold.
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

/** Gives each member of a group its own losses, or those that follow from its leader's. */
const membersWithLosses = (
  { aggregate, plain }: ClippedTable,
  { members, leaders }: Group,
  byLeader: readonly Loss[][],
): ClippedSum[] => {
  const hasTotal = aggregate.block.measures.some((one) => isAdditive(one) && members.includes(one.sums[0]!));
  const spread =
    aggregate.allowsForSpread && hasTotal && hasPeriods(aggregate)
      ? widerSpreadOf(plain[leaders[0]!]!.released, byLeader[0]!)
      : 1;
  return members.map((index) => {
    const own = plain[index]!;
    const leader = leaders.includes(index) ? index : own.sum.perRow!.count;
    const ofLeader = withWiderSpread(byLeader[leaders.indexOf(leader)]!, spread);
    const losses = leader === index ? ofLeader : lossesWithRows(ofLeader, plain[leader]!, own);
    return { ...own, index, losses };
  });
};

/** Adds the losses back to the members of a group. Returns the sums by their indices. */
const restoreGroup = (
  table: ClippedTable,
  group: Group,
  byLeader: readonly Loss[][],
  groupSeed: number,
): Map<number, RestoredSum> => {
  const { aggregate, answer, clipped } = table;
  const members = membersWithLosses(table, group, byLeader);
  const loads = cellLoadsOf(members, aggregate, answer);
  // A sample's squares lose the same people as its values, which are judged for both.
  const judged = members.filter(({ sum }) => sum.squaresOf === undefined);
  // The results of release 6 lack this flag. They judge no cells, and must print unchanged.
  const isUnmeasured = !loads && aggregate.allowsForSpread === true && judged.some(mayFallOnOneCell);
  const restored = new Map<number, RestoredSum>();
  for (const { index, losses, sum, released } of members) {
    const scaled = { noised: released, people: answer.sums[0]!, losses, isShared: members.length > 1 };
    const seeds = { sum: seedOfSum(table.seed, index), group: groupSeed };
    // A percentile reads its bins as they are, and only widens its interval by the loss.
    const estimate = sum.of.fn === 'histogram' ? clipped[index]! : restoredSum(scaled, seeds);
    const population = group.bounded[group.leaders.indexOf(index)]?.population;
    restored.set(index, {
      ...estimate,
      losses,
      bias: loads && cellBias(released, losses, loads),
      ...(isUnmeasured && { isUnmeasured }),
      mayHideOutliers: mayHideOutliers(sum, losses, population),
    });
  }
  return restored;
};

/** Carries the losses of the plain sums over to a sum that the plan centred. */
const centredWithLoss = (
  { answer, seed, plain, clipped }: ClippedTable,
  restored: readonly TrueSum[],
  index: number,
): TrueSum => {
  const { sum, range } = plain[index]!;
  // If x lacks L1 and x² lacks L2, then x - c lacks L1, and (x - c)² lacks L2 - 2c L1.
  const valuesIndex = sum.squaresOf ?? index;
  const crossTerm = valuesIndex === index ? 0 : 2 * centringOf(range!).middle;
  const centred = noisedSum(answer.sums[index]!, seedOfSum(seed, index));
  return combined((read) => {
    const lossOf = (at: number): number => read(restored[at]!) - read(clipped[at]!);
    return read(centred) + lossOf(index) - crossTerm * lossOf(valuesIndex);
  });
};

const unweightedBias =
  (biasAt: (cell: number) => Bias, weights: CellWeights) =>
  (cell: number): Bias => {
    const { likely, most, openSides } = biasAt(cell);
    return { likely: likely / weightAt(weights, cell), most: most / weightAt(weights, cell), openSides };
  };

const dividedByWeights = (sum: EstimatedSum, weights: CellWeights): EstimatedSum => {
  const { noised } = sum;
  const values = noised.values.map((value, cell) => (value === null ? null : value / weightAt(weights, cell)));
  const divided = combined((read, cell) => read(sum) / weightAt(weights, cell));
  const bias = sum.bias && unweightedBias(sum.bias, weights);
  return { ...sum, ...divided, bias, weights, noised: { ...noised, values } };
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
  const plain = answer.sums.map((_, index) => ({
    ...plainSum(aggregate, answer, index),
    ...(rowCentringAt(answer, index) && { released: releasedSum(answer, index) }),
  }));
  const clipped = plain.map(({ released }, index) => noisedSum(released, seedOfSum(seed, index)));
  const table = { aggregate, answer, seed, plain, clipped };

  const restored: RestoredSum[] = [...clipped];
  const groups = answer.staysClipped ? [] : clippedGroups(table);
  for (const group of groups) {
    const byLeader = leaderLosses(table, group, groups);
    if (!byLeader) {
      const noEstimate = whyNoEstimate(aggregate, group);
      for (const index of group.members) restored[index] = { ...clipped[index]!, noEstimate };
      continue;
    }
    const firstLeader = group.leaders[0]!;
    // Values and their squares lose the same people.
    const groupSeed = lossSeed?.(group.leaders) ?? seedOfSum(seed, plain[firstLeader]!.sum.squaresOf ?? firstLeader);
    for (const [index, sum] of restoreGroup(table, group, byLeader, groupSeed)) restored[index] = sum;
  }

  // Return from the plain sums to the plan's: restore the centring, or divide by the weights.
  const estimated = answer.sums.map((noised, index) => {
    const sum = { ...restored[index]!, noised, plain: plain[index]! };
    if (sum.plain.range) return { ...sum, ...centredWithLoss(table, restored, index) };
    // The bound and the loss are those of the weighted cells, so the weights go last.
    const weights = answer.weights?.[index];
    return weights ? dividedByWeights(sum, weights) : sum;
  });
  return withParts(estimated, answer, (index, noised, cell) =>
    noisedSum(noised, seedOfSum(seed, index))
      .draws(cell)
      .map((draw) => draw - noised.values[cell]!),
  );
};
