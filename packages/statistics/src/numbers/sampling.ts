/** Textbook steps of Monte Carlo sampling. */
import type { Uniform } from './gaussian.ts';
import { total } from './total.ts';

/**
 * Systematic resampling (Kitagawa 1996). It picks `count` items in their order, each about as often
 * as its weight says.
 */
export const resample = <Item>(items: readonly Item[], logWeights: readonly number[], count: number): Item[] => {
  const largest = Math.max(...logWeights);
  const cumulative: number[] = [];
  let totalWeight = 0;
  for (const logWeight of logWeights) {
    totalWeight += Math.exp(logWeight - largest);
    cumulative.push(totalWeight);
  }
  const picked: Item[] = [];
  let index = 0;
  for (let stratum = 0; stratum < count; stratum++) {
    const midpoint = ((stratum + 0.5) / count) * totalWeight;
    while (cumulative[index]! < midpoint) index++;
    picked.push(items[index]!);
  }
  return picked;
};

/** The logarithm of the mean of exp(x), without overflow. */
export const logMeanExp = (logarithms: readonly number[]): number => {
  const largest = Math.max(...logarithms);
  return largest + Math.log(total(logarithms.map((one) => Math.exp(one - largest))) / logarithms.length);
};

/** A Poisson draw by Knuth's product of uniform numbers, which suits a small mean. */
export const poisson = (mean: number, uniform: Uniform): number => {
  const limit = Math.exp(-mean);
  let count = 0;
  for (let product = uniform(); product > limit; product *= uniform()) count++;
  return count;
};
