/** The bins of the histogram from which a percentile is read. */
import { pointsOf, type ValueSet } from '../algebra/value-set.ts';
import { decimalText } from '../algebra/value.ts';

/** Percentiles use finer bins as long as all their numbers stay below this. */
const MAX_HISTOGRAM_VALUES = 2500;
const LARGEST_OCTAVE = 32;

const MAX_EVEN_BINS = 128;
/** Near zero, each edge is this part of the next one. */
const RATIO = 2 ** -0.25;
/** The part of all bins that may lie near zero. */
const NEAR_ZERO = 0.25;

/**
 * At most `maxEdges` edges at round numbers. A range from zero is often far wider than its values,
 * so its bins get finer toward zero.
 */
const edgesWithin = ({ type, low, high, points }: ValueSet, maxEdges: number): readonly number[] => {
  if (points && points.length <= maxEdges) return points.map(Number);
  const minStep = Math.max(
    (high - low) / Math.min(MAX_EVEN_BINS, (1 - NEAR_ZERO) * maxEdges),
    type === 'integer' ? 1 : 1e-6,
  );
  const power = 10 ** Math.floor(Math.log10(minStep));
  const step = [1, 2, 5].map((digit) => digit * power).find((size) => size >= minStep) ?? 10 * power;
  const even = Array.from({ length: (high - low) / step + 1 }, (_, i) => (Math.ceil(low / step) + i) * step);
  const count = low >= 0 ? Math.min(MAX_EVEN_BINS, maxEdges) * NEAR_ZERO : 0;
  const finer = Array.from({ length: count }, (_, i) => Number((5 * step * RATIO ** (i + 1)).toPrecision(2)));
  const edges = [...finer, ...even].map((edge) => (type === 'integer' ? Math.round(edge) : Number(decimalText(edge))));
  return edges.toSorted((a, b) => a - b);
};

/** The boundaries of a percentile's bins, with both outer ends. */
export const percentileGrid = (
  set: ValueSet,
  grid: readonly number[] | undefined,
  cells: number,
  isDeclared: boolean,
): number[] => {
  const isWhole = set.type === 'integer';
  const end = isWhole ? set.high + 1 : set.high;
  const within = (edges: readonly number[]): number[] => {
    const inner = [...new Set(edges)].filter((edge) => edge > set.low && edge <= set.high);
    return [set.low, ...(inner.length > 0 ? inner : [Number.isFinite(end) ? end : 0]), end];
  };
  const exact = isWhole ? pointsOf(set, Math.min(128, MAX_HISTOGRAM_VALUES / cells)) : undefined;
  if (grid ?? exact) return within(grid ?? exact!.map(Number));
  if (isDeclared) return within(edgesWithin(set, Math.max(4, MAX_HISTOGRAM_VALUES / cells)));
  const logarithmic = (perOctave: number): number[] => {
    const first = isWhole ? 0 : -7;
    const steps = Array.from(
      { length: Math.ceil((LARGEST_OCTAVE - first) * perOctave) + 1 },
      (_, i) => 2 ** (first + i / perOctave),
    );
    return steps.map((step) => (isWhole ? Math.round(step) : Number(step.toPrecision(3))));
  };
  // Most amounts are positive, and every bin adds noise, so the negative side is coarser.
  const grids = [4, 2, 1, 0.5, 0.25].map((perOctave) =>
    within([
      ...logarithmic(perOctave / 4)
        .map((edge) => -edge)
        .toReversed(),
      0,
      ...logarithmic(perOctave),
    ]),
  );
  return grids.find(({ length }) => length * cells <= MAX_HISTOGRAM_VALUES) ?? grids.at(-1)!;
};

/** Fewer possible values than bins get a bin each. */
export const COARSE_BINS = 20;
/** About so many bins lie near zero or at an end. The others are equally wide. */
const UNEVEN_BINS = 8;
/** A range from zero gets finer bins down to this part of its end. */
const FINEST_PART = 0.01;
/** A bin of this width holds one value of a decimal. */
const LAST_DIGIT = 1e-6;

/** Round numbers from `least` on, over three powers of ten. */
const roundNumbers = (least: number, digits: readonly number[]): number[] =>
  [0, 1, 2]
    .flatMap((power) => digits.map((digit) => Number(`${digit}e${Math.floor(Math.log10(least)) + power}`)))
    .filter((number) => number >= least);

/**
 * The inner edges of the bins over a finite range. Every bin adds noise, so few people need few
 * bins. Each end of the range has its own, because zeros and capped values pile up there.
 */
export const coarseEdges = (set: ValueSet, bins = COARSE_BINS): number[] => {
  const { type, low, high } = set;
  const steps = bins - UNEVEN_BINS;
  const points = low < high ? pointsOf(set, bins) : [];
  if (points) return points.slice(1).map(Number);
  const step = roundNumbers((high - low) / steps, [1, 1.5, 2, 2.5, 5])[0]!;
  const ladder = low >= 0 ? roundNumbers(FINEST_PART * high, [1, 1.5, 2, 3, 5, 7]) : [];
  const finer = ladder.filter((edge) => edge < 1.75 * step);
  const even = Array.from({ length: steps + 1 }, (_, i) => (Math.ceil(low / step) + i) * step);
  const edges = [low + LAST_DIGIT, ...finer, ...even.filter((edge) => edge > (finer.at(-1) ?? low)), high];
  const rounded = edges.map((edge) => (type === 'integer' ? Math.ceil(edge) : Number(decimalText(edge))));
  return [...new Set(rounded)].filter((edge) => edge > low && edge <= high).toSorted((a, b) => a - b);
};
