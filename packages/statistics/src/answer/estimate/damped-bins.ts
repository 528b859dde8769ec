/**
 * Damps the bins of a histogram that hold little but noise. A range is mostly wider than its
 * values, and each empty bin would add its noise to a percentile's rank.
 */
import { total } from '../../numbers/total.ts';
import { BIN_DAMPING } from '../../tuning.ts';

/** The people around a bin, under triangular weights that leave the noise of one bin. */
const peopleAround = (counts: readonly number[], bin: number, reach: number): number => {
  const first = Math.max(0, bin - reach);
  const near = counts.slice(first, bin + reach + 1);
  const weights = near.map((_, i) => reach + 1 - Math.abs(first + i - bin));
  return total(near.map((count, i) => count * weights[i]!)) / Math.hypot(...weights);
};

/** For each bin, a weight from 0 to 1. It is near 1 if the bin or its neighbourhood stands out. */
export const binWeights = (counts: readonly number[], deviation: number): number[] => {
  const { reach, clear, halved } = BIN_DAMPING;
  if (deviation === 0 || counts.length <= reach.wide) return counts.map(() => 1);
  const wide = Math.min(reach.wide, Math.round(reach.partOfBins * counts.length));
  const evidence = counts.map(
    (count, bin) =>
      Math.max(0, count - deviation / 2, peopleAround(counts, bin, reach.near), peopleAround(counts, bin, wide)) /
      deviation,
  );
  const clearBins = [...counts.keys()].filter((bin) => evidence[bin]! > clear);
  const first = (clearBins[0] ?? 0) - reach.wide;
  const last = (clearBins.at(-1) ?? Infinity) + reach.wide;
  return evidence.map((score, bin) => (bin < first || bin > last ? 0 : 1 / (1 + (halved / score) ** 4)));
};
