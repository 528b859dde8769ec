/** A variable's histogram in one group. Everybody is in one bin, so all have one total. */
import { total } from '../numbers/total.ts';
import { binWeights } from '../answer/estimate/damped-bins.ts';
import { ontoSimplex } from '../answer/intervals/possible.ts';
import type { Proportion } from './model.ts';
import {
  computed,
  countOf,
  figureOf,
  pooled,
  SHARES,
  valuesOf,
  withValue,
  type Formula,
  type Noised,
  type ReadSum,
} from './noised.ts';

export const sharesOf = (counts: readonly number[]): number[] => {
  const all = total(counts);
  return counts.map((count) => count / all);
};

export class Histogram {
  /** The independent numbers: the group's size by all other sums, and then the bins. */
  readonly inputs: readonly Noised[];
  /** The bins of the people with a value, as they were released. */
  readonly released: ReadSum;
  /** It is 1 if the first bin holds the people without a value. */
  readonly #firstKnown: number;
  /** The weight of the other sums in the group's size. */
  readonly #trust: number;

  /** A bin below `least` holds the people without a value. */
  constructor({ numbers, edges }: ReadSum, size: Noised, least: number) {
    this.inputs = [size, ...numbers];
    this.#firstKnown = Number(edges[0]! < least);
    this.released = { numbers: numbers.slice(this.#firstKnown), edges: edges.slice(this.#firstKnown) };
    this.#trust = (pooled([size, computed(numbers, total)]).deviation / size.deviation) ** 2 || 0;
  }

  /** Fits the bins to the group's size by least squares, which leaves them unbiased. */
  #fitted([size = 0, ...bins]: readonly number[]): number[] {
    const shift = (this.#trust * (size - total(bins))) / bins.length;
    return bins.map((count) => count + shift);
  }

  /** The fitted bins of the people with a value, for any values of `inputs`. */
  known(values: readonly number[] = valuesOf(this.inputs)): number[] {
    return this.#fitted(values).slice(this.#firstKnown);
  }

  ofKnown(formula: Formula): Noised {
    return computed(this.inputs, (values) => formula(this.known(values)));
  }

  missing(): Record<keyof Proportion, Noised> {
    const first = (bins: readonly number[]): number => (this.#firstKnown ? bins[0]! : 0);
    return {
      people: computed(this.inputs, (values) => first(this.#fitted(values))),
      share: computed(this.inputs, (values) => first(sharesOf(this.#fitted(values)))),
    };
  }

  /** The share of the people with a value who are in the bin that begins at `edge`. */
  shareAt(edge: number): Noised {
    return this.ofKnown((bins) => sharesOf(bins)[this.released.edges.indexOf(edge)] ?? 0);
  }

  /** The estimates of all bins add up to their total, and none is negative. */
  proportionAt(edge: number): Proportion {
    const bin = this.released.edges.indexOf(edge);
    const possible = ontoSimplex(this.known());
    return {
      people: withValue(countOf(this.ofKnown((bins) => bins[bin] ?? 0)), Math.round(possible[bin] ?? 0)),
      share: withValue(figureOf(this.shareAt(edge), SHARES), sharesOf(possible)[bin] ?? 0),
    };
  }

  /** Like `known`, but each bin counts by its weight. */
  weighted(weights: readonly number[], values: readonly number[] = valuesOf(this.inputs)): number[] {
    if (total(weights) < 1) return this.known(values);
    const counts = values.slice(1 + this.#firstKnown).map((count, i) => count * weights[i]!);
    const shift = (total(this.known(values)) - total(counts)) / total(weights);
    return counts.map((count, i) => count + shift * weights[i]!);
  }

  /** The bins of a number, where those without a sign of people are damped. */
  damped(): readonly number[] {
    const { numbers } = this.released;
    return ontoSimplex(this.weighted(binWeights(valuesOf(numbers), numbers[0]!.deviation)));
  }
}
