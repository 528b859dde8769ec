/**
 * Noise can hide a few people who hold much of a sum, so no fitted tail limits what clipping took. The table does: it
 * declares how much its heaviest people add, and the most that anybody adds (docs/design/intervals.md, "Hidden people").
 *
 * A person's norm is the size of their contribution to the sum, and the histogram counts people by it.
 */
import { HEAVIEST, heldAtMost } from '@scs/protocol/catalogue';
import { HIDDEN_PEOPLE, NOTABLE } from '../../tuning.ts';
import { total } from '../../numbers/total.ts';
import type { NormHistogram } from './histogram.ts';
import { quantilesOf } from './restored-sum.ts';
import { populationOf, type Population, type SumLimits, type TrueHistogram } from './tail.ts';

export interface HiddenLoss {
  /** The true total may exceed its estimate by this share. */
  readonly share: number;
  /** The mean norm of the people who would hold it. */
  readonly norm: number;
  /** Set if no declaration backs the share. */
  readonly isUnchecked: boolean;
  /** Set if the table declares far more than the histogram shows, so that such people exist, and may all be in one cell. */
  readonly isLikely?: boolean;
}

export interface ClippedPeople {
  readonly histogram: NormHistogram;
  readonly sum: SumLimits;
  readonly bound: number;
  /** No norm is above it. */
  readonly limit: number;
  /** The declared `heaviest` of the sum's values. */
  readonly heaviest: number | undefined;
}

/** The share of a draw's amount that its heaviest `people` hold. */
const heldBy = (people: number, { counts, amount }: TrueHistogram, { norms }: Population): number => {
  let held = 0;
  for (let bin = counts.length - 1, left = people; bin >= 0 && left > 0; left -= counts[bin--]!)
    held += Math.min(left, counts[bin]!) * norms[bin]!;
  return held / amount;
};

/** The most people whom the fit may lack. It leaves out far bins unless they are very clear, so those count too. */
const hiddenPeopleIn = ({ values, deviation }: NormHistogram, { last }: Population): number => {
  const { deviations, widths } = HIDDEN_PEOPLE;
  const far = values.slice(last + 1).map(Number);
  const suspected = widths.flatMap((width) => {
    const noise = deviation * Math.sqrt(width);
    const windows = far.map((_, first) => total(far.slice(first, first + width)));
    return windows.filter((seen) => seen > deviations * noise).map((seen) => seen + noise);
  });
  return Math.max(deviations * deviation, ...suspected);
};

/** A quantile of the fits that counts as surely reached. */
const SURELY = 0.025;

/**
 * The loss if the hidden people are as heavy as declared. The others then hold the rest, and the histogram shows how
 * much that is. Undefined if the histogram refutes the declaration, as a condition on a few large buyers can.
 */
const lossByDeclaration = (
  heaviest: number,
  population: Population,
  people: number,
  hidden: number,
): Pick<HiddenLoss, 'share' | 'isLikely'> | undefined => {
  const { smallestGroup } = HEAVIEST;
  const group = Math.max(smallestGroup.share * people, smallestGroup.people, hidden);
  const declared = heldAtMost(heaviest, group, people);
  const fitted = quantilesOf(population.smooth, (draw) => heldBy(Math.min(group, people), draw, population));
  if (declared < 1 && fitted(SURELY) > declared) return undefined;
  const { likely } = HIDDEN_PEOPLE;
  return {
    share: declared < 1 ? Math.max(0, declared - fitted(0.5)) / (1 - declared) : Infinity,
    isLikely: declared / likely.rounding - fitted(0.5) > likely.share,
  };
};

export const peopleIn = ({ smooth }: Population): number => quantilesOf(smooth, ({ counts }) => total(counts))(0.5);

/** Finds the most that hidden people may add to the estimate of a clipped sum. */
export const hiddenLoss = ({ histogram, sum, bound, limit, heaviest }: ClippedPeople): HiddenLoss => {
  const population = populationOf(histogram, sum);
  const people = peopleIn(population);
  const amount = quantilesOf(population.smooth, (draw) => draw.amount)(0.5);
  const hidden = hiddenPeopleIn(histogram, population);
  const shareOf = (count: number, norm: number): number => (count * Math.max(0, norm - bound)) / amount;
  const lossOf = (share: number, count: number, isUnchecked: boolean): HiddenLoss => ({
    share,
    norm: share > 0 ? bound + (share * amount) / count : bound,
    isUnchecked,
  });

  const byLimit = limit < Infinity ? shareOf(hidden, limit) : Infinity;
  const byDeclaration = heaviest === undefined ? undefined : lossByDeclaration(heaviest, population, people, hidden);
  const checked = Math.min(byLimit, byDeclaration?.share ?? Infinity);
  if (byDeclaration && checked < Infinity) return { ...byDeclaration, ...lossOf(checked, hidden, false) };

  const { share: minority, timesMean } = HIDDEN_PEOPLE.assumed;
  const assumed =
    hidden < minority * people ? 0 : shareOf(minority * people, Math.min(limit, (timesMean * amount) / people));
  // A limit spares the warning where it costs little. A far one would make every interval useless.
  if (byLimit <= Math.max(assumed, NOTABLE.minority)) return lossOf(byLimit, hidden, false);
  return lossOf(assumed, minority * people, true);
};
