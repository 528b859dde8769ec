/** Reads an answer's error from its intervals. An error is the half width of the 95 % interval, as a share of a cell. */
import { leadsWithClipped, type ResultValue, type StatementResult } from '@scs/statistics/answer';
import { total } from '@scs/statistics/numbers';
import type { PlannedStatement, PrivateAggregate } from '@scs/planner';
import { TARGET_ERROR } from '@scs/statistics/tuning';
import type { AnsweredStatement, ReleasedAnswer } from '../stored/reuse.ts';
import { storedErrors, worstError } from './expected-error.ts';
import { scaledSums, type AggregateBudget } from './split.ts';

export interface RelativeError {
  /** Zero where it is not known. */
  readonly error: number;
  /**
   * The error without the allowance for hidden outliers. A clearer histogram removes that
   * allowance, so the advised budget is computed from this error.
   */
  readonly lasting: number;
}

interface PrintedCell {
  readonly value: number;
  readonly halfWidth: number;
}

/** Gives the error of a column with these cells. */
export type ColumnError = (cells: readonly PrintedCell[]) => number;

export const ofTypicalCell: ColumnError = (cells) =>
  Math.hypot(...cells.map(({ halfWidth }) => halfWidth)) / Math.hypot(...cells.map(({ value }) => value));

export const ofMedianRow: ColumnError = (cells) => {
  const errors = Float64Array.from(cells, (cell) => ofTypicalCell([cell])).toSorted();
  const middle = (errors.length - 1) / 2;
  return (errors[Math.floor(middle)]! + errors[Math.ceil(middle)]!) / 2;
};

/** A small group's mean has a far wider interval than the others, and would alone decide `ofTypicalCell`. */
export const ofMostRows: ColumnError = (cells) => Math.min(ofTypicalCell(cells), ofMedianRow(cells));

/** An open side does not count. The half width is at most `mostSkew` times the shorter side. */
const printedCell = (shown: ResultValue, mostSkew: number): PrintedCell | undefined => {
  const { text, raw, interval, isFaint, mayBeBiased } = shown;
  if (text === null || !interval || isFaint || mayBeBiased) return undefined;
  // A shrunk number lies off its interval's middle, which would pass for a long tail.
  const value = Number(raw ?? text);
  const { low, high } = interval.unbiased ?? interval;
  const sides = [value - low, high - value].filter(Number.isFinite);
  if (sides.length === 0) return undefined;
  const shorterSide = Math.min(...sides);
  const limit = shorterSide === 0 ? Infinity : mostSkew * shorterSide;
  return { value, halfWidth: Math.min(total(sides) / sides.length, limit) };
};

/** The largest error that the intervals of these columns show. Zero if they show none. */
const printedError = (
  { rows }: StatementResult,
  columns: readonly number[],
  errorOf: ColumnError,
  mostSkew: number,
): number => {
  const errors = columns.map((column) => {
    const leads = leadsWithClipped({ rows }, column);
    return errorOf(rows.flatMap((row) => printedCell((leads && row[column]!.clipped) || row[column]!, mostSkew) ?? []));
  });
  return Math.max(0, ...errors.filter(Number.isFinite));
};

type Measures = PrivateAggregate['block']['measures'];

/** The largest error of these measures, by their sums. Zero if it is not known. */
const errorOfSums = (aggregate: PrivateAggregate, measures: Measures, answer: ReleasedAnswer): number => {
  if (measures.length === 0) return 0;
  const narrowed = { ...aggregate, block: { ...aggregate.block, measures } };
  return worstError(narrowed, storedErrors(aggregate, answer), answer) ?? 0;
};

/**
 * A column that shows a measure directly has the error of its intervals. A computed column has the
 * error of its sums, because a difference near zero has no relative error.
 */
export const answeredError = (
  budget: AggregateBudget,
  { aggregates, columns }: PlannedStatement,
  { answers, result }: AnsweredStatement,
  errorOf: ColumnError,
): RelativeError => {
  const index = aggregates.findIndex(({ key }) => key === budget.aggregate.key);
  const aggregate = aggregates[index];
  if (!aggregate) return { error: 0, lasting: 0 };
  const { block } = aggregate;
  const directColumns = [...columns.keys()].filter(
    (i) => columns[i]!.direct && columns[i]!.measures[0]?.block === block,
  );
  const directError = printedError(result, directColumns, errorOf, Infinity);

  const directMeasures = new Set(directColumns.flatMap((i) => columns[i]!.measures.map(({ measure }) => measure)));
  const otherMeasures = block.measures.filter((measure) => directError === 0 || !directMeasures.has(measure));
  const otherError = errorOfSums(aggregate, otherMeasures, answers[index]!);
  if (otherError >= directError) return { error: otherError, lasting: otherError };

  const mayClip = scaledSums(budget).length > 0;
  const lasting = mayClip ? printedError(result, directColumns, errorOf, TARGET_ERROR.mostSkew) : directError;
  return { error: directError, lasting };
};
