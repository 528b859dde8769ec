/**
 * Chooses the bound to which people's vectors are scaled, from a noised histogram of their L2
 * norms. A higher bound means more noise, and a lower one scales more people down.
 */
import type { Estimate } from '@scs/protocol/sql';
import type { PrintableSum } from './printable.ts';

/** The bounds that are tried, as powers of two. */
const OCTAVES: Readonly<Record<PrintableSum['scale'], readonly [least: number, most: number]>> = {
  count: [0, 22],
  integer: [0, 44],
  decimal: [-10, 44],
  square: [-4, 59],
};

/** Rounds up, so that a norm such as the root of two falls into the bin that it ends. */
export const boundText = (bound: number): string =>
  bound >= 1e6 ? BigInt(Math.ceil(bound)).toString() : String(Math.ceil(bound * 1e6) / 1e6);

/** Edges half an octave apart, as far as the sum's norms can reach. */
export const normEdges = ({ scale, maxNorm }: PrintableSum): string[] => {
  const [least, most] = OCTAVES[scale];
  const all = Array.from({ length: 2 * (most - least) + 1 }, (_, i) => 2 ** (least + i / 2));
  return [...all.filter((edge) => edge < maxNorm * 0.999), ...(maxNorm <= all.at(-1)! ? [maxNorm] : [])].map(boundText);
};

export interface NormHistogram extends Estimate {
  readonly edges: readonly number[];
}

export interface FoundBound {
  readonly bound: number;
  /** About how many people add to the sum. */
  readonly people: number;
}

/** Noise alone fills one of a histogram's windows this far about once in a thousand histograms. */
const CERTAIN = 4.6;
/** Beside bins that hold people, this much is enough. */
const LIKELY = 1.5;
const WINDOWS = [1, 2, 4, 8];
/** Squared bias and variance balance at about this many people for each unit of noise. */
const SCALED_PER_NOISE = 2.5;
/** However much noise it would save, no more people than this share are scaled down on purpose. */
const MAX_SCALED_SHARE = 0.1;

const total = (counts: readonly number[]): number => counts.reduce((sum, count) => sum + count, 0);

/** The first and the last bin that hold people. Undefined if noise hides them all. */
const occupiedBins = (
  counts: readonly number[],
  deviation: number,
): readonly [first: number, last: number] | undefined => {
  const score = (from: number, width: number): number =>
    total(counts.slice(Math.max(0, from), Math.max(0, from + width))) / (deviation * Math.sqrt(width));
  // A window counts only if no part of it is significant alone, so that it can't reach far past the
  // people.
  const covered = counts.map(() => false);
  for (const width of WINDOWS) {
    const starts = [...counts.keys()]
      .filter((from) => score(from, width) > CERTAIN)
      .toSorted((a, b) => score(b, width) - score(a, width));
    for (const from of starts)
      if (!covered.slice(from, from + width).includes(true)) covered.fill(true, from, from + width);
  }
  let [first, last] = [covered.indexOf(true), covered.lastIndexOf(true)];
  if (first < 0) return undefined;
  // Whole numbers leave some bins empty, so the walk looks a whole octave ahead.
  while (last < counts.length - 1 && Math.max(score(last + 1, 1), score(last + 1, 2)) > LIKELY) last++;
  while (first > 0 && Math.max(score(first - 1, 1), score(first - 2, 2)) > LIKELY) first--;
  return [first, last];
};

/**
 * `noise` is the deviation that the sum will have for each unit of its bound, and `values` is how
 * many numbers it has. Error is least where the people above the bound are a small multiple of
 * noise * sqrt(values) (Huang, Liang and Yi 2021, "Instance-optimal mean estimation under
 * differential privacy").
 */
export const chooseBound = (
  { values: noised, deviation, edges }: NormHistogram,
  noise: number,
  values: number,
): FoundBound | undefined => {
  const counts = noised.map(Number);
  const occupied = occupiedBins(counts, Math.max(deviation, 1e-3));
  if (!occupied) return undefined;
  const [first, last] = occupied;
  const people = total(counts.slice(first, last + 1));
  const allowed = Math.min(SCALED_PER_NOISE * noise * Math.sqrt(values), MAX_SCALED_SHARE * people);
  // Noise hides the end of a tail that thins out slowly. A spike, as of people in one cell each,
  // has none.
  const thinsOut = last > first && counts[last]! < people / 4;
  let bin = thinsOut && Math.min(counts[last]!, deviation) > allowed ? last + 1 : last;
  for (let above = 0; bin <= last && bin > first && (above += Math.max(0, counts[bin]!)) <= allowed;) bin--;
  return { bound: edges[Math.min(bin, edges.length - 1)]!, people };
};
