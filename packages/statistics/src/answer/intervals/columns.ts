/**
 * Gives each noised number of a result its confidence interval. The result comes from the
 * post-processing, the SQL that runs on the noised groups (cells) and their aggregates (measures).
 *
 * A column that shows a measure unchanged takes that measure's interval. For a computed column, the
 * post-processing runs again on simulated values of the truth, and on deliberately changed cells
 * (probes.ts). An open side of an interval is written as a shift by -Infinity or Infinity.
 */
import { once, remembered } from '@scs/protocol/core';
import { OPEN_PERCENTILE } from '../../tuning.ts';
import { cellNumber } from '../estimate/cells.ts';
import { clamp, isMostlyNoise, UNBOUNDED, type Interval } from '../../numbers/gaussian.ts';
import type { PrintableColumn, PrintableMeasure } from '../printable.ts';
import { rangeOf, type NoisedValue } from '../estimate/statistics.ts';
import type { Bias } from '../sums.ts';
import { BOTH_SIDES } from './bias.ts';
import { shiftsByBuckets } from './buckets.ts';
import { valuesByCloseCalls } from './close-calls.ts';
import type { HiddenRows } from './hidden-rows.ts';
import { isBiased, outweighs } from './marks.ts';
import { nearestPossible, NOT_NEGATIVE, plusOrMinus, widened } from './possible.ts';
import { computedBiases, correlationFactors, shiftsByBias, shiftsByRivals } from './probes.ts';
import { intervalAround, simulate, wideningFor, type Evaluation } from './simulation.ts';

export interface ShownInterval extends Interval {
  /** Set if it allows for a bias without an estimate: the interval that holds without one. */
  readonly unbiased?: Interval | undefined;
}

export interface ShownValue {
  /** In PostgreSQL's text format. */
  readonly text: string | null;
  /** Set if the number is shrunk: its text without that. The interval is that of this number. */
  readonly raw?: string | undefined;
  /** The 95 % interval of a noised number. */
  readonly interval?: ShownInterval | undefined;
  /**
   * Whether the number can't be told from zero. It is set where `interval` alone would mislead, for
   * example after it was cut to the possible values.
   */
  readonly mostlyNoise?: boolean | undefined;
  /** Set if clipping fell so unevenly that it may be far off. Its interval is wider for that. */
  readonly mayBeBiased?: boolean | undefined;
  /** Set if its cell may be empty. It then counts as mostly noise too. */
  readonly isFaint?: boolean | undefined;
  /** Set if suppressed cells decide it. It has no text. */
  readonly isWithheld?: boolean | undefined;
}

export const WITHHELD: ShownValue = { text: null, isWithheld: true };

/** Keeps a number and its interval's `ends` in the possible range, and widens the biased sides. */
const shownValue = (text: string, ends: Interval, range: Interval, biasShifts: readonly number[]): ShownValue => {
  const { value, ...unbiased } = nearestPossible(Number(text), ends, range);
  const { low, high } = nearestPossible(value, widened(unbiased, biasShifts), range);
  const interval: ShownInterval = biasShifts.length > 0 ? { low, high, unbiased } : { low, high };
  const shown = { text: value === Number(text) ? text : String(value), interval };
  const mostlyNoise = isMostlyNoise(ends) || isMostlyNoise(unbiased);
  const intervalMisleads = mostlyNoise !== isMostlyNoise(interval);
  return intervalMisleads ? { ...shown, mostlyNoise } : shown;
};

/** Marks the number, and widens its interval by the biases. Without any, it stays as it is. */
const markedFor = (biases: readonly Bias[], shown: ShownValue, range: Interval): ShownValue => {
  if (biases.length === 0 || !shown.interval) return shown;
  const shifts = biases.flatMap(({ likely, most, openSides }) => [likely, most, ...openSides]);
  const isWhole = Number.isInteger(shown.interval.low) && Number.isInteger(shown.interval.high);
  const { low, high } = widened(shown.interval, isWhole ? shifts.map(Math.round) : shifts);
  return {
    text: shown.text,
    interval: { low: clamp(low, range), high: clamp(high, range) },
    mostlyNoise: shown.mostlyNoise ?? isMostlyNoise(shown.interval),
    mayBeBiased: true,
  };
};

/**
 * The sides on which a percentile's interval counts as open. A percentile without a range has bins
 * up to 2^32, and noise can put an end into any of them.
 */
const farSides = ({ statistic, possible }: PrintableMeasure, value: number, { low, high }: Interval): number[] => {
  const far = OPEN_PERCENTILE * (Math.abs(value) + 1);
  if (statistic.kind !== 'quantile' || !possible) return [];
  return BOTH_SIDES.filter((side) => statistic.edges.includes(side) && (side < 0 ? -low : high) > far);
};

const spanOf = (intervals: readonly Interval[]): Interval => ({
  low: Math.min(...intervals.map(({ low }) => low)),
  high: Math.max(...intervals.map(({ high }) => high)),
});

type MeasureInCell = NoisedValue & { readonly measure: PrintableMeasure };

/** Shows a number that may come from any of `matches`, with an interval that spans them all. */
const valueOfMatches = (text: string, matches: readonly MeasureInCell[]): ShownValue => {
  const { measure } = matches[0]!;
  const { low, high } = spanOf(matches.map(({ interval }) => interval()));
  const range = spanOf(matches.map((one) => one.range ?? rangeOf(measure)));
  const ends = measure.whole ? { low: Math.floor(low), high: Math.ceil(high) } : { low, high };
  const biasShifts = matches.flatMap((one) => one.biasShifts ?? []);
  const shown = shownValue(text, widened(ends, farSides(measure, Number(text), ends)), range, biasShifts);
  const biases = matches.filter(isBiased).map(({ bias }) => bias!);
  return markedFor(biases, shown, range);
};

/** Finds a shown number among the cells. Cells with the same number share the widest interval. */
export const measureValues = ({ cells }: Evaluation, { measures }: PrintableColumn): ((text: string) => ShownValue) => {
  const candidates = measures.flatMap(({ block, measure }): MeasureInCell[] => {
    const index = block.measures.indexOf(measure);
    return cells.get(block)!.flatMap(({ values }) => (values ? [{ measure, ...values[index]! }] : []));
  });
  const byNumber = Map.groupBy(candidates, ({ measure, value }) => cellNumber(measure, value));
  return remembered((text) => {
    const matches = byNumber.get(Number(text));
    return matches ? valueOfMatches(text, matches) : { text, interval: UNBOUNDED };
  });
};

/**
 * Whether the column is a mean, an extreme or a spread of cells, most of which are suppressed. The
 * cells that survive suppression are the largest, or had the most luck.
 */
const summarisesFewCells = ({ cells, clauses }: Evaluation, { name, measures }: PrintableColumn): boolean => {
  const read = measures.flatMap(({ block }) => cells.get(block)!);
  return clauses.isSummary(name) && read.filter(({ values }) => values).length < read.length / 2;
};

const isNeverNegative = ({ clauses }: Evaluation, { name, measures }: PrintableColumn): boolean =>
  !clauses.changesSign(name) && measures.every(({ measure }) => rangeOf(measure).low >= 0);

const PLACES: Interval = { low: 1, high: Infinity };

const rangeOfComputed = (evaluation: Evaluation, column: PrintableColumn): Interval => {
  if (evaluation.clauses.isPlace(column.name)) return PLACES;
  return isNeverNegative(evaluation, column) ? NOT_NEGATIVE : UNBOUNDED;
};

type Lookup<Value> = (row: number, column: number) => Value;

/** Runs a probe of the post-processing when its first value is looked up, and only once. */
const lazily = <Value>(probe: (evaluation: Evaluation) => Lookup<Value>, evaluation: Evaluation): Lookup<Value> => {
  const lookup = once(() => probe(evaluation));
  return (row, column) => lookup()(row, column);
};

const isOutside = (text: string | null, { low, high }: Interval): boolean =>
  text === null || Number(text) < low || Number(text) > high;

type ColumnReader = (text: string, row: number) => ShownValue;

/**
 * Returns a function that, for a computed column, gives each of its values an interval. All
 * computed columns of a statement share the runs of its post-processing.
 */
export const computedValues = (
  evaluation: Evaluation,
  hidden?: HiddenRows,
): ((column: number, mayBeBiased: boolean, mayBeClipped?: boolean) => ColumnReader) => {
  const { statement, columns, cells, clauses } = evaluation;
  const drawsAt = lazily(simulate, evaluation);
  const closeCallsAt = lazily(valuesByCloseCalls, evaluation);
  const bucketShiftsAt = lazily(shiftsByBuckets, evaluation);
  const correlationFactorAt = lazily(correlationFactors, evaluation);
  const rivalShiftsAt = lazily(shiftsByRivals, evaluation);
  const biasShiftsAt = lazily(shiftsByBias, evaluation);
  const biasAt = lazily(computedBiases, evaluation);
  const widening = wideningFor(statement, [...cells.values()].flat().length);
  // Results up to release 5 lack this flag, and must print unchanged.
  const isStrict = statement.allowsForSelection === true;
  return (column, mayBeBiased, mayBeClipped) => {
    const mayWithhold = isStrict && summarisesFewCells(evaluation, columns[column]!);
    const range = isStrict ? rangeOfComputed(evaluation, columns[column]!) : UNBOUNDED;
    const readsNeighbours = clauses.readsNeighbours(columns[column]!.name);
    const mayCountCells = isStrict && clauses.mayReadOtherRows(columns[column]!.name);
    const isOfBuckets = isStrict && clauses.isTotal(columns[column]!.name) && clauses.bucketQueries().length > 0;
    // A few people beyond the bound can put a suppressed cell first.
    const hasAnyRival = hidden && mayBeClipped && clauses.isRank(columns[column]!.name);
    return (text, row) => {
      // Rivals are extreme numbers put into the suppressed cells. If they move this value, it
      // depends on those cells.
      if (mayWithhold && rivalShiftsAt(row, column).some(Boolean)) return WITHHELD;
      const ofDraws = intervalAround(Number(text), drawsAt(row, column), widening * correlationFactorAt(row, column));
      const ofCloseCalls = mayCountCells ? closeCallsAt(row, column) : [];
      const ofBuckets = isOfBuckets ? widened(ofDraws, bucketShiftsAt(row, column)) : ofDraws;
      const ofNoise = spanOf([ofBuckets, ...ofCloseCalls.map((value) => plusOrMinus(value, 0))]);
      // An interval could cover a suppressed neighbour, but the number would be another row's.
      const besideNeighbours = readsNeighbours ? hidden?.textsBesideOnePerson(row, column) : undefined;
      if (besideNeighbours?.some((other) => isOutside(other, ofNoise))) return WITHHELD;
      const shifts = hidden?.textsAt(row, column).map((other) => Number(other ?? text) - Number(text)) ?? [];
      if (hasAnyRival) shifts.push(...rivalShiftsAt(row, column));
      const ends = widened(ofNoise, shifts.filter(Number.isFinite));
      const biasShifts = mayBeBiased ? biasShiftsAt(row, column) : [];
      // An end below the first place would mark a rank as one that may be zero.
      const low = range === PLACES ? clamp(ends.low, PLACES) : ends.low;
      const shown = shownValue(text, { ...ends, low }, range, biasShifts);
      const bias = biasAt(row, column);
      const isMarked = bias !== undefined && (bias.inheritsMark || outweighs(bias, Number(text), ends));
      return isMarked ? markedFor([bias], shown, range) : shown;
    };
  };
};
