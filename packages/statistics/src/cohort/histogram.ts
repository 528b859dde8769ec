/**
 * A variable's histogram in one group. Everybody is in one bin, so the bins must add up to the
 * group's size, which other sums measure too. Least squares under that constraint lowers the noise
 * (Hay, Rastogi, Miklau and Suciu 2010).
 */
import { total } from '../numbers/total.ts';
import { binWeights } from '../answer/estimate/damped-bins.ts';
import { ontoSimplex } from '../answer/intervals/possible.ts';
import type { Proportion } from './model.ts';
import {
  deltaMethod,
  countOf,
  estimateOf,
  inverseVarianceMean,
  SHARES,
  valuesOf,
  withValue,
  type Formula,
  type Noised,
  type ReleasedSum,
} from './noised.ts';

export const sharesOf = (counts: readonly number[]): number[] => {
  const all = total(counts);
  return counts.map((count) => count / all);
};

export class Histogram {
  /** The independent numbers: the group's size by all other sums, and then the bins. */
  readonly inputs: readonly Noised[];
  /** The bins of the people with a value, as they were released. */
  readonly released: ReleasedSum;
  /** The index of the first bin with values. The bin of missing values, if any, comes before it. */
  readonly #firstKnown: number;
  /** The weight of the other sums in the group's size. */
  readonly #inverseVarianceWeight: number;

  /** A bin below `least` holds the people without a value. */
  constructor({ numbers, edges }: ReleasedSum, size: Noised, least: number) {
    this.inputs = [size, ...numbers];
    const hasMissingBin = edges[0]! < least;
    this.#firstKnown = hasMissingBin ? 1 : 0;
    this.released = { numbers: numbers.slice(this.#firstKnown), edges: edges.slice(this.#firstKnown) };
    const combined = inverseVarianceMean([size, deltaMethod(numbers, total)]);
    this.#inverseVarianceWeight = size.deviation === 0 ? 0 : (combined.deviation / size.deviation) ** 2;
  }

  /** Fits the bins to the group's size by least squares, which leaves them unbiased. */
  #fitted([size = 0, ...bins]: readonly number[]): number[] {
    const shift = (this.#inverseVarianceWeight * (size - total(bins))) / bins.length;
    return bins.map((count) => count + shift);
  }

  /** The fitted bins of the people with a value, for any values of `inputs`. */
  known(values: readonly number[] = valuesOf(this.inputs)): number[] {
    return this.#fitted(values).slice(this.#firstKnown);
  }

  /** A statistic of the bins with values, and its noise. */
  ofKnown(formula: Formula): Noised {
    return deltaMethod(this.inputs, (values) => formula(this.known(values)));
  }

  missing(): Record<keyof Proportion, Noised> {
    const missingBin = (bins: readonly number[]): number => (this.#firstKnown > 0 ? bins[0]! : 0);
    return {
      people: deltaMethod(this.inputs, (values) => missingBin(this.#fitted(values))),
      share: deltaMethod(this.inputs, (values) => missingBin(sharesOf(this.#fitted(values)))),
    };
  }

  /** The share of the people with a value who are in the bin that begins at `edge`. */
  shareAt(edge: number): Noised {
    return this.ofKnown((bins) => sharesOf(bins)[this.released.edges.indexOf(edge)] ?? 0);
  }

  /** Projects the bins onto the simplex, so that they keep their total and none is negative. */
  proportionAt(edge: number): Proportion {
    const bin = this.released.edges.indexOf(edge);
    const possible = ontoSimplex(this.known());
    return {
      people: withValue(countOf(this.ofKnown((bins) => bins[bin] ?? 0)), Math.round(possible[bin] ?? 0)),
      share: withValue(estimateOf(this.shareAt(edge), SHARES), sharesOf(possible)[bin] ?? 0),
    };
  }

  /**
   * Multiplies each bin by its weight from 0 to 1. The people whom this removes are then given back
   * to the bins, in proportion to those weights.
   */
  weighted(weights: readonly number[], values: readonly number[] = valuesOf(this.inputs)): number[] {
    const isAllNoise = total(weights) < 1;
    if (isAllNoise) return this.known(values);
    const [_size, ...bins] = values;
    const counts = bins.slice(this.#firstKnown).map((count, i) => count * weights[i]!);
    const shift = (total(this.known(values)) - total(counts)) / total(weights);
    return counts.map((count, i) => count + shift * weights[i]!);
  }

  /**
   * A numeric variable's bins, with those shrunk that seem to hold only noise. None is negative.
   */
  damped(): readonly number[] {
    const { numbers } = this.released;
    return ontoSimplex(this.weighted(binWeights(valuesOf(numbers), numbers[0]!.deviation)));
  }
}
