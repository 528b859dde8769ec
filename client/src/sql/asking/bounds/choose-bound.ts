/**
 * Chooses the bound to which people are scaled down. A higher bound means more noise, and a lower
 * one more doubt about what must be added back (ADR 0096).
 */
import { Z95 } from '../../answer/gaussian.ts';
import { total, typicalNorms, visibleBins, type NormHistogram } from '../../answer/scaling/histogram.ts';
import { lossesWithMinority, roughLosses, type Loss } from '../../answer/scaling/loss.ts';
import { populationOf, type Population, type SumLimits } from '../../answer/scaling/tail.ts';
import { lostShares, quantilesOf, UNEVEN } from '../../answer/scaling/true-sum.ts';
import { noiseKept } from '../../cell-weights.ts';
import { BOUND_CHOICE } from '../../tuning.ts';

/** A bound, and what the histogram says about the answer under it. */
export interface BoundChoice {
  readonly bound: number;
  /** Whether no bin of the histogram stands out from the noise. */
  readonly isFaint: boolean;
  /** The share of the scaled sum that will be added back. */
  readonly addedShare: number;
  /** A typical cell's noise over that of the sums in the plan. */
  readonly noiseFactor: number;
  /** The deviation of a typical cell that no budget removes under this bound. */
  readonly doubt: number;
  /** The part of a typical cell's half width that no budget removes. It has the far tails too. */
  readonly doubtHalfWidth: number;
}

/**
 * The middle 60 % of a normal distribution span this many deviations. A wider span would buy much
 * noise against tails that seldom exist.
 */
const SPAN_60 = 1.68;

const choiceAt = (population: Population, bound: number, cells: number, kept: number): BoundChoice => {
  const losses = roughLosses({ population, bound });
  const middleOf = (read: (loss: Loss) => number): number => quantilesOf(losses.map(read))(0.5);
  const shareAt = quantilesOf(lostShares(losses));
  const addedShare = shareAt(0.5);
  const shareDoubt = (shareAt(0.8) - shareAt(0.2)) / SPAN_60;
  const keptSize = ((cells === 1 ? 1 : BOUND_CHOICE.alignment) * middleOf((loss) => loss.kept)) / Math.sqrt(cells);
  const uneven = (UNEVEN * addedShare * keptSize) ** 2 + middleOf(({ squares }) => squares) / cells;
  const farShareAt =
    population.withMinority.length > 0 ? quantilesOf(lostShares(lossesWithMinority({ population, bound }))) : shareAt;
  return {
    bound,
    isFaint: population.isFaint === true,
    addedShare,
    noiseFactor: (1 + addedShare) * kept,
    doubt: Math.sqrt((shareDoubt * keptSize) ** 2 + uneven),
    doubtHalfWidth: Math.hypot(((farShareAt(0.98) - shareAt(0.02)) / 2) * keptSize, Z95 * Math.sqrt(uneven)),
  };
};

/** Pricing asks for the same choices many times. The inner key is the number of cells. */
const knownChoices = new WeakMap<Population, Map<number, BoundChoice[]>>();

/** Every bound that is worth a thought, lowest first. */
export const boundChoices = (histogram: NormHistogram, sum: SumLimits, cells: number): BoundChoice[] => {
  const population = populationOf(histogram, sum);
  const bounds = histogram.edges.slice(
    population.mode,
    population.last + BOUND_CHOICE.binsAbove[sum.scale === 'square' ? 'square' : 'linear'] + 1,
  );
  const known = knownChoices.get(population) ?? new Map<number, BoundChoice[]>();
  const choices =
    known.get(cells) ?? bounds.map((bound) => choiceAt(population, bound, cells, noiseKept(histogram.weights)));
  knownChoices.set(population, known.set(cells, choices));
  return choices;
};

/**
 * The deviation of a typical cell from its true value, in the sum's unit. `noise` is the deviation
 * of the noise for each unit of the bound.
 */
export const expectedError = ({ bound, noiseFactor, doubt }: BoundChoice, noise: number): number =>
  Math.hypot(noise * bound * noiseFactor, doubt);

/** Half the width of a typical cell's interval. Long tails take it above two expected errors. */
export const expectedHalfWidth = ({ bound, noiseFactor, doubtHalfWidth }: BoundChoice, noise: number): number =>
  Math.hypot(Z95 * noise * bound * noiseFactor, doubtHalfWidth);

/** The choice with the least expected error. */
export const chooseBound = (histogram: NormHistogram, sum: SumLimits, cells: number, noise: number): BoundChoice =>
  boundChoices(histogram, sum, cells).toSorted((a, b) => expectedError(a, noise) - expectedError(b, noise))[0]!;

/**
 * The bound of the count that suppresses (ADR 0098). A person in 16 cells has the norm 4, and
 * counts a quarter in each under the bound 1. Undefined if noise hides everybody.
 */
export const peopleBound = ({ values, deviation, edges }: NormHistogram): number | undefined => {
  const counts = values.map(Number);
  const visible = visibleBins(counts, deviation);
  if (!visible) return undefined;
  // A cell meets people as often as they have cells. Faint bins would count much that way.
  const bins = typicalNorms(edges)
    .map((norm, bin) => ({ norm, entries: Math.max(0, counts[bin]! - deviation) * norm ** 2 }))
    .slice(visible.first, visible.last + 1);
  const all = total(bins.map(({ entries }) => entries));
  if (all === 0) return undefined;
  const counted = (bound: number): number =>
    total(bins.map(({ norm, entries }) => entries * Math.min(1, bound / norm))) / all;
  // The cell's distance from the minimum, over the noise.
  const margin = (bound: number): number => (BOUND_CHOICE.wantedCell * counted(bound) - 1) / bound;
  return edges.toSorted((a, b) => margin(b) - margin(a))[0];
};
