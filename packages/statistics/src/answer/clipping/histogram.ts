/**
 * The noised histogram of people's norms, and the part of it that stands out from the noise. A
 * person's norm is the L2 norm of what they add to the cells of one sum.
 */
import type { Estimate } from '@scs/protocol/sql';
import type { CellWeights } from '@scs/planner/formats';
import { VISIBLE } from '../../tuning.ts';

/** Bin i counts the people whose norm is above `edges[i - 1]` and at most `edges[i]`. */
export interface NormHistogram extends Estimate {
  readonly edges: readonly number[];
  /** Set if the norms are those of weighted cells. An answer under its bound has the same. */
  readonly weights?: CellWeights | undefined;
  /** Set if it was bought for an earlier answer, whose cells had the L2 norm `size`. `times` counts its borrowers. */
  readonly borrowed?: { readonly times: number; readonly size: number } | undefined;
}

/** Whether one person's entries may be fractions, or are squares. */
export type Scale = 'count' | 'integer' | 'decimal' | 'square';

/**
 * The first and the last edge as powers of two, and the step between two edges. Squares take twice
 * the step, so that a tail fills as many bins as the tail of their roots.
 */
const EXPONENTS: Readonly<Record<Scale, { least: number; most: number; step: number }>> = {
  count: { least: 0, most: 22, step: 0.5 },
  integer: { least: 0, most: 44, step: 0.5 },
  decimal: { least: -10, most: 44, step: 0.5 },
  square: { least: -14, most: 59, step: 1 },
};

/** Rounds up, so that a norm such as the root of two falls into the bin that it ends. */
export const boundText = (bound: number): string =>
  bound >= 1e6 ? BigInt(Math.ceil(bound)).toString() : String(Math.ceil(bound * 1e6) / 1e6);

/** The edges for a sum in which no norm is above `maxNorm`. */
export const histogramEdges = (scale: Scale, maxNorm: number): string[] => {
  const { least, most, step } = EXPONENTS[scale];
  const powers = Array.from({ length: (most - least) / step + 1 }, (_, i) => 2 ** (least + i * step));
  const below = powers.filter((edge) => edge < maxNorm * 0.999);
  return (maxNorm <= 2 ** most ? [...below, maxNorm] : below).map(boundText);
};

/** The norm of a typical person in each bin. Whole numbers up to 2 lie on their bin's edge. */
export const typicalNorms = (edges: readonly number[], limit = Infinity): number[] => {
  const isWhole = edges[0] === 1;
  return edges.map((edge, i) =>
    Math.min(limit, isWhole && edge <= 2 ? edge : Math.sqrt(edge * (edges[i - 1] ?? edge))),
  );
};

export interface VisibleBins {
  readonly first: number;
  readonly last: number;
}

/** The z-score of the people in `width` bins, from the bin `from` on. */
type WindowScore = (from: number, width: number) => number;

/** Some neighbouring bins, with the z-score of their people. */
interface BinWindow extends VisibleBins {
  readonly score: number;
}

/**
 * Finds disjoint windows that stand out from the noise, and gives the clearest first. Narrow ones
 * are chosen before wide ones, so that a window can't reach far past the people.
 */
const clearWindows = (counts: readonly number[], score: WindowScore): BinWindow[] => {
  const windows: BinWindow[] = [];
  for (const width of VISIBLE.windows) {
    const candidates = counts
      .map((_, first) => ({ first, last: Math.min(counts.length, first + width) - 1, score: score(first, width) }))
      .filter((window) => window.score > VISIBLE.certain)
      .toSorted((a, b) => b.score - a.score);
    for (const window of candidates) {
      const isDisjoint = windows.every(({ first, last }) => last < window.first || first > window.last);
      if (isDisjoint) windows.push(window);
    }
  }
  return windows.toSorted((a, b) => b.score - a.score);
};

/** Extends the clearest window over each other one that is near, or clear enough to be far away. */
const spanOfWindows = (clearest: BinWindow, others: readonly BinWindow[]): VisibleBins => {
  let { first, last } = clearest;
  for (const window of others) {
    const isNear = window.first <= last + VISIBLE.nearBins && window.last >= first - VISIBLE.nearBins;
    if (!isNear && window.score < VISIBLE.certainFarAway) continue;
    first = Math.min(first, window.first);
    last = Math.max(last, window.last);
  }
  return { first, last };
};

/** The first and the last bin that hold people. Undefined if noise hides them all. */
export const visibleBins = (counts: readonly number[], deviation: number): VisibleBins | undefined => {
  const score = (from: number, width: number): number => {
    let people = 0;
    for (let bin = Math.max(0, from); bin < Math.min(counts.length, from + width); bin++) people += counts[bin]!;
    return people / (deviation * Math.sqrt(width));
  };
  const [clearest, ...others] = clearWindows(counts, score);
  if (!clearest) return undefined;
  let { first, last } = spanOfWindows(clearest, others);
  // Walk outward while bins are likely to hold people.
  // Whole numbers leave some bins empty, so the walk looks two bins ahead.
  while (last < counts.length - 1 && Math.max(score(last + 1, 1), score(last + 1, 2)) > VISIBLE.likely) last++;
  while (first > 0 && Math.max(score(first - 1, 1), score(first - 2, 2)) > VISIBLE.likely) first--;
  return { first, last };
};
