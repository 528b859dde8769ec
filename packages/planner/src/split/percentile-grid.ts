/**
 * Chooses the bins of the histogram from which a percentile is read. `percentileGrid` makes them as
 * fine as the size of the result allows. `coarseEdges` makes the few bins of SQL's binned(x).
 */
import { pointsOf, type ValueSet } from '../algebra/value-set.ts';
import { decimalText } from '../algebra/value.ts';

/** Percentiles use finer bins as long as all their numbers stay below this. */
export const MAX_HISTOGRAM_VALUES = 2500;
/** Whole numbers get a bin each if they have no more possible values than this. */
const MAX_EXACT_BINS = 128;
/** A declared range may have this many edges, however many cells there are. */
const MIN_EDGES = 4;
/** A bin of this width holds one value of a decimal. */
const LAST_DIGIT = 1e-6;

const MAX_EVEN_BINS = 128;
/** Near zero, each edge is this part of the next one. */
const RATIO = 2 ** -0.25;
/** The part of all bins that may lie near zero. */
const NEAR_ZERO = 0.25;
/** The edges near zero lie below this many even steps. */
const NEAR_ZERO_STEPS = 5;

/** Rounds up to 1, 2 or 5 times a power of ten. */
const roundStep = (least: number): number => {
  const power = 10 ** Math.floor(Math.log10(least));
  return [1, 2, 5].map((digit) => digit * power).find((size) => size >= least) ?? 10 * power;
};

const multiplesFrom = (low: number, step: number, count: number): number[] =>
  Array.from({ length: count }, (_, i) => (Math.ceil(low / step) + i) * step);

const edgesNearZero = (step: number, count: number): number[] =>
  Array.from({ length: count }, (_, i) => Number((NEAR_ZERO_STEPS * step * RATIO ** (i + 1)).toPrecision(2)));

/** A range of up to this width holds ages, scores or temperatures, rather than skewed amounts. */
const NARROW_RANGE = 256;
/** Noise would hide its people in many thin bins, so its ladder has few edges, below one step. */
const NARROW_LADDER = { steps: 1, most: 12 };
/** A ladder has up to so many edges in each doubling, and reaches down by at least so many. */
const LADDER = { perOctave: 4, leastOctaves: 8 };

/** One side of zero, by the absolute values that a range has there. */
interface Side {
  readonly sign: number;
  readonly least: number;
  readonly most: number;
  /** Negative amounts are mostly rare, such as refunds. Each bin adds noise, so they get fewer. */
  readonly isMinor: boolean;
}

const sidesOf = ({ low, high }: ValueSet): Side[] =>
  [
    { sign: 1, least: Math.max(low, 0), most: high, isMinor: false },
    { sign: -1, least: Math.max(-high, 0), most: -low, isMinor: -low < high },
  ].filter(({ most }) => most > 0);

/**
 * At most `room` edges in equal ratios, from `top` down to 1 or less, on each side of zero. With
 * enough room they are the same numbers in any range, so that an outlier moves none of them.
 */
const ladderEdges = (set: ValueSet, top: number, room: number): number[] => {
  const floor = set.type === 'integer' ? 1 : Math.min(1, top / 2 ** LADDER.leastOctaves);
  const spans = sidesOf(set).map(({ sign, least, most, isMinor }) => {
    const first = Math.log2(Math.max(floor, least));
    return { sign, first, octaves: Math.max(0, Math.log2(Math.min(top, most)) - first), share: isMinor ? 0.5 : 1 };
  });
  const allOctaves = spans.reduce((sum, { octaves, share }) => sum + octaves * share, 0);
  return spans.flatMap(({ sign, first, octaves, share }) => {
    const perOctave = share * Math.min(LADDER.perOctave, room / allOctaves);
    const powers = multiplesFrom(first, 1 / perOctave, Math.floor(octaves * perOctave));
    return powers.map((power) => sign * Number((2 ** power).toPrecision(2)));
  });
};

/**
 * A range is often far wider than its values, so its bins get finer toward zero. The short ladder is used where it
 * reaches the small values, because stored approvals hold those plans.
 */
const needsLongLadder = ({ low, high }: ValueSet, short: readonly number[]): boolean =>
  low < 0 || (high > NARROW_RANGE && Math.min(...short) > 2 * Math.max(1, low));

/** At most `maxEdges` edges at round numbers. */
const edgesWithin = (set: ValueSet, maxEdges: number, isFiner: boolean): readonly number[] => {
  const { type, low, high, points } = set;
  if (points && points.length <= maxEdges) return points.map(Number);
  const evenBins = Math.min(MAX_EVEN_BINS, (1 - NEAR_ZERO) * maxEdges);
  const step = roundStep(Math.max((high - low) / evenBins, type === 'integer' ? 1 : LAST_DIGIT));
  const even = multiplesFrom(low, step, (high - low) / step + 1);
  const short = low >= 0 ? edgesNearZero(step, Math.min(MAX_EVEN_BINS, maxEdges) * NEAR_ZERO) : [];
  const isLong = isFiner && needsLongLadder(set, short);
  const { steps, most } = high - low > NARROW_RANGE ? { steps: NEAR_ZERO_STEPS, most: Infinity } : NARROW_LADDER;
  const finer = isLong ? ladderEdges(set, steps * step, Math.min(most, maxEdges - even.length)) : short;
  const edges = [...finer, ...even].map((edge) => (type === 'integer' ? Math.round(edge) : Number(decimalText(edge))));
  return edges.toSorted((a, b) => a - b);
};

/** An octave is a doubling. The edges of decimals reach from 2^-7 to 2^32. */
const SMALLEST_OCTAVE = -7;
const LARGEST_OCTAVE = 32;
/** The finest of these grids that fits is taken. */
const BINS_PER_OCTAVE = [4, 2, 1, 0.5, 0.25];
/** Most amounts are positive, and every bin adds noise, so the negative side is coarser. */
const NEGATIVE_COARSENING = 4;

const positiveEdges = (perOctave: number, isWhole: boolean): number[] => {
  const firstOctave = isWhole ? 0 : SMALLEST_OCTAVE;
  const length = Math.ceil((LARGEST_OCTAVE - firstOctave) * perOctave) + 1;
  const edges = Array.from({ length }, (_, i) => 2 ** (firstOctave + i / perOctave));
  return edges.map((edge) => (isWhole ? Math.round(edge) : Number(edge.toPrecision(3))));
};

/** The edges for values without a declared range. */
const logarithmicEdges = (perOctave: number, isWhole: boolean): number[] => {
  const negative = positiveEdges(perOctave / NEGATIVE_COARSENING, isWhole).map((edge) => -edge);
  return [...negative.toReversed(), 0, ...positiveEdges(perOctave, isWhole)];
};

/** Keeps the edges inside the range, and adds its two ends. There is always an inner edge. */
const withOuterEnds = (edges: readonly number[], { type, low, high }: ValueSet): number[] => {
  const end = type === 'integer' ? high + 1 : high;
  const inner = [...new Set(edges)].filter((edge) => edge > low && edge <= high);
  if (inner.length === 0) inner.push(Number.isFinite(end) ? end : 0);
  return [low, ...inner, end];
};

/**
 * The boundaries of a percentile's bins, with both outer ends.
 *
 * `set` has the possible values, and `isDeclared` says that they have a declared range. `grid` has the edges that the
 * catalogue or binned() prescribes, if any. `cells` is the number of groups, each of which gets its own histogram.
 * Without `isFiner`, a declared range gets no long ladder toward zero.
 */
export const percentileGrid = (
  set: ValueSet,
  grid: readonly number[] | undefined,
  cells: number,
  isDeclared: boolean,
  isFiner = true,
): number[] => {
  if (grid) return withOuterEnds(grid, set);
  const isWhole = set.type === 'integer';
  const binsPerCell = MAX_HISTOGRAM_VALUES / cells;
  const exact = isWhole ? pointsOf(set, Math.min(MAX_EXACT_BINS, binsPerCell)) : undefined;
  if (exact) return withOuterEnds(exact.map(Number), set);
  if (isDeclared) return withOuterEnds(edgesWithin(set, Math.max(MIN_EDGES, binsPerCell), isFiner), set);
  const grids = BINS_PER_OCTAVE.map((perOctave) => withOuterEnds(logarithmicEdges(perOctave, isWhole), set));
  return grids.find(({ length }) => length * cells <= MAX_HISTOGRAM_VALUES) ?? grids.at(-1)!;
};

/** The default number of bins for `coarseEdges`, to which the constants below belong too. */
export const COARSE_BINS = 20;
/** About so many bins lie near zero or at an end. The others are equally wide. */
const UNEVEN_BINS = 8;
/** Each side of zero gets finer bins down to this part of its end. */
const FINEST_PART = 0.01;
/** The finer bins end below this many even steps. */
const LADDER_STEPS = 1.75;
/** The leading digits of an even step, and those of the finer edges. */
const STEP_DIGITS = [1, 1.5, 2, 2.5, 5];
const LADDER_DIGITS = [1, 1.5, 2, 3, 5, 7];

/** Round numbers from `least` on, over three powers of ten. */
const roundNumbers = (least: number, digits: readonly number[]): number[] =>
  [0, 1, 2]
    .flatMap((power) => digits.map((digit) => Number(`${digit}e${Math.floor(Math.log10(least)) + power}`)))
    .filter((number) => number >= least);

/** If the finer edges begin at `from` or above, sparser ones go on down to this `part` of that. */
const SPARSE = { from: 100, part: 0.01, digits: [1, 2, 5] };

/** The absolute values of one side's finer edges, in ascending order. */
const coarseLadder = ({ most, isMinor }: Side, step: number, isFiner: boolean): number[] => {
  const finest = FINEST_PART * most;
  const sparse =
    isFiner && finest >= SPARSE.from ? roundNumbers(SPARSE.part * finest, isMinor ? [1] : SPARSE.digits) : [];
  const ladder = [...sparse.filter((edge) => edge < finest), ...roundNumbers(finest, isMinor ? [1] : LADDER_DIGITS)];
  return ladder.filter((edge) => edge < LADDER_STEPS * step);
};

/**
 * The inner edges of the bins over a finite range. Every bin adds noise, so few people need few bins. Each end of the
 * range has its own, because zeros and capped values pile up there. Without `isFiner`, the bins are those that a
 * study's stored runs of release 8 have.
 */
export const coarseEdges = (set: ValueSet, bins = COARSE_BINS, isFiner = true): number[] => {
  const { type, low, high } = set;
  const steps = bins - UNEVEN_BINS;
  const points = low < high ? pointsOf(set, bins) : [];
  if (points) return points.slice(1).map(Number);
  const step = roundNumbers((high - low) / steps, STEP_DIGITS)[0]!;
  const sides = isFiner || low >= 0 ? sidesOf(set) : [];
  const finer = sides.flatMap((side) => coarseLadder(side, step, isFiner).map((edge) => side.sign * edge));
  const even = multiplesFrom(low, step, steps + 1);
  const isAmongFiner = (edge: number): boolean => edge > 0 && edge <= Math.max(...finer);
  const edges = [low + LAST_DIGIT, ...finer, ...even.filter((edge) => edge > low && !isAmongFiner(edge)), high];
  const rounded = edges.map((edge) => (type === 'integer' ? Math.ceil(edge) : Number(decimalText(edge))));
  return [...new Set(rounded)].filter((edge) => edge > low && edge <= high).toSorted((a, b) => a - b);
};
