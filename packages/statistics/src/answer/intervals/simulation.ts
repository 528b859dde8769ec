/**
 * A parametric bootstrap for computed columns. A statement's post-processing is the SQL that runs
 * on the noised groups, the cells. Each number in a cell has draws, which are simulated values of
 * its truth. Running the SQL on each draw shows how far a computed value can vary.
 */
import { once } from '@scs/protocol/core';
import { PostgresError, type Postgres, type Row } from '@scs/planner/postgres';
import { NOTABLE } from '../../tuning.ts';
import type { PrintableBlock, PrintableColumn, PrintableStatement } from '../printable.ts';
import { cellsJson, type Cell } from '../estimate/cells.ts';
import { exactly, type NoisedValue } from '../estimate/statistics.ts';
import { intervalOfDraws, SIMULATIONS, Z95, z95OfAll, type Interval } from '../../numbers/gaussian.ts';
import type { Clauses } from './clauses.ts';
import { amongMoreRows, underOtherNumbers, type Matcher } from './same-rows.ts';

export type CellsByBlock = ReadonlyMap<PrintableBlock, readonly Cell[]>;

export const valuesIn = (cells: CellsByBlock): NoisedValue[] =>
  [...cells.values()].flat().flatMap(({ values = [] }) => values);

/** A copy of the cells, in which each has the values that `valuesOf` gives it. */
export const changed = (
  cells: CellsByBlock,
  valuesOf: (cell: Cell, block: PrintableBlock) => Cell['values'],
): CellsByBlock =>
  new Map([...cells].map(([block, own]) => [block, own.map((cell) => ({ ...cell, values: valuesOf(cell, block) }))]));

/** The cells, with each value moved by its shift. */
export const shifted = (cells: CellsByBlock, shiftOf: (noised: NoisedValue, cell: Cell) => number): CellsByBlock =>
  changed(cells, (cell) => cell.values?.map((one) => exactly(one.value + shiftOf(one, cell))));

/** Names each row by its columns without noise, and by its place among rows that agree in those. */
export const rowNames = (rows: readonly Row[], columns: readonly PrintableColumn[]): string[] => {
  const seen = new Map<string, number>();
  return rows.map((row) => {
    const keys = JSON.stringify(row.filter((_, i) => columns[i]!.measures.length === 0));
    seen.set(keys, (seen.get(keys) ?? 0) + 1);
    return `${seen.get(keys)} ${keys}`;
  });
};

/** A statement with the cells that its post-processing read, and the rows that it gave. */
export interface Evaluation {
  readonly statement: PrintableStatement;
  readonly columns: readonly PrintableColumn[];
  readonly cells: CellsByBlock;
  readonly clauses: Clauses;
  readonly postgres: Postgres;
  readonly shown: readonly Row[];
}

export interface Rerun {
  /** Each shown row as this run gave it. Undefined where the run lacks it. */
  readonly rows: readonly (Row | undefined)[];
  readonly hasMoreRows: boolean;
  /** The names of its rows that are not shown. */
  readonly otherRows: readonly string[];
}

/** A run's cells, or one `draw` of them. With `choosesAgain`, HAVING and ORDER BY read it too. */
export interface Input {
  readonly cells: CellsByBlock;
  readonly draw?: number | undefined;
  readonly choosesAgain?: boolean;
  /** The outcomes of the close calls in JSON, for a text of `Comparisons`. */
  readonly outcomes?: string;
}

/** Other numbers can make the statement fail, as by a negative root. */
export const rowsOrError = (
  { statement, postgres }: Evaluation,
  sql: string,
  { cells, draw, choosesAgain, outcomes }: Input,
): readonly Row[] | PostgresError => {
  try {
    const parameters = statement.blocks.map((block) => cellsJson(block, cells.get(block)!, draw, choosesAgain));
    return postgres.query(sql, outcomes === undefined ? parameters : [...parameters, outcomes]).rows;
  } catch (error) {
    if (!(error instanceof PostgresError)) throw error;
    return error;
  }
};

/** Undefined if the statement fails. */
export const rowsOver = (evaluation: Evaluation, sql: string, input: Input): readonly Row[] | undefined => {
  const rows = rowsOrError(evaluation, sql, input);
  return rows instanceof PostgresError ? undefined : rows;
};

/** Runs the post-processing again, to see which rows it gives. Undefined if it fails. */
export const rerun = (evaluation: Evaluation, draw?: number, choosesAgain = false): Rerun | undefined => {
  const { statement, columns, cells, shown } = evaluation;
  const rows = rowsOver(evaluation, statement.postProcessing.sql, { cells, draw, choosesAgain });
  if (!rows) return undefined;
  const byName = new Map(rowNames(rows, columns).map((name, i) => [name, rows[i]]));
  const shownNames = new Set(rowNames(shown, columns));
  return {
    rows: [...shownNames].map((name) => byName.get(name)),
    hasMoreRows: rows.length > shown.length,
    otherRows: [...byName.keys()].filter((name) => !shownNames.has(name)),
  };
};

/** The shown values as another run gives them. */
export interface Followed {
  /** Undefined if the value can't be found in this run. */
  readonly textAt: (row: number, column: number) => string | null | undefined;
  /** Whether the row passes the statement's filters in this run. */
  readonly hasRow: (row: number) => boolean;
  readonly hasFailed: boolean;
}

/**
 * Returns a function that runs `sql` on other cells. Where a filter then drops a shown row, its
 * values come from the text without filters, provided that this text gives the shown value too.
 */
export const follower = (
  evaluation: Evaluation & Input,
  sql: string,
  match: Matcher = underOtherNumbers,
): ((input: Input) => Followed) => {
  const { statement, clauses, shown } = evaluation;
  const matchedRows = (text: string, before: readonly Row[], input: Input): Rerun['rows'] | undefined => {
    const rows = rowsOver(evaluation, text, input);
    return rows && match({ ...evaluation, shown: before }, rows).map((place) => rows[place ?? -1]);
  };
  const unfiltered = once(() =>
    (statement.allowsForSelection ? clauses.unfiltered(sql) : []).map((text) => {
      const rows = rowsOver(evaluation, text, evaluation) ?? [];
      return { text, rows, places: amongMoreRows(evaluation, rows) };
    }),
  );
  return (input) => {
    const filtered = matchedRows(sql, shown, input);
    const further: Rerun['rows'][] = [];
    const textAt: Followed['textAt'] = (row, column) => {
      if (!filtered) return null;
      if (filtered[row]) return filtered[row][column];
      for (const [i, { text, rows, places }] of unfiltered().entries()) {
        const place = places[row] ?? -1;
        if (rows[place]?.[column] !== shown[row]![column]) continue;
        further[i] ??= matchedRows(text, rows, input) ?? [];
        if (further[i][place]) return further[i][place][column];
      }
      return undefined;
    };
    return { textAt, hasRow: (row) => filtered?.[row] !== undefined, hasFailed: !filtered };
  };
};

/**
 * The largest of several cells is often the one with the most noise, which no draw around it shows.
 * This factor widens an interval until it holds for all cells at once, by the union bound.
 */
export const wideningFor = ({ postProcessing }: PrintableStatement, cells: number): number => {
  const callsMaxOrMin = /\b(?:max|min)\s*\(/i.test(postProcessing.sql);
  return callsMaxOrMin ? z95OfAll(cells) / Z95 : 1;
};

/**
 * Estimates how far the draws lie from the truth, given their offsets from the answer. Noise pushes
 * a maximum, or a count of cells above a limit, to one side.
 *
 * Suppose that this bias grows like the noise's deviation, and is b in the answer. A draw has noise
 * twice, so its bias is sqrt(2) b, and its offset is (sqrt(2) - 1) b. Their ratio is 2 + sqrt(2).
 * This is simulation extrapolation (Cook and Stefanski 1994) with one step.
 */
const extrapolatedBias = (sortedOffsets: readonly number[]): number => {
  const above = sortedOffsets.filter((offset) => offset > 0).length;
  const below = sortedOffsets.filter((offset) => offset < 0).length;
  if (Math.max(above, below) <= NOTABLE.biasedDraws * SIMULATIONS) return 0;
  const medianOffset = sortedOffsets[Math.floor(sortedOffsets.length / 2)]!;
  return (2 + Math.SQRT2) * medianOffset;
};

/** The percentile interval of the draws, extended to hold the value, its bias and the widening. */
export const intervalAround = (value: number, draws: readonly number[], widening = 1): Interval => {
  const { low, high } = intervalOfDraws(draws);
  const offsets = draws
    .filter(Number.isFinite)
    .map((draw) => draw - value)
    .toSorted((a, b) => a - b);
  const isWhole = offsets.every(Number.isInteger);
  const rounded = (number: number): number => (isWhole ? Math.round(number) : number);
  const bias = rounded(extrapolatedBias(offsets));
  const margin = widening > 1 ? rounded(((widening - 1) * (high - low)) / 2) : 0;
  return { low: Math.min(value, low, low - bias) - margin, high: Math.max(value, high, high - bias) + margin };
};

/** Whether the columns without noise tell the rows apart, and not only their order. */
export const hasNamedRows = ({ columns, shown }: Evaluation): boolean => {
  const areKeysUnique = rowNames(shown, columns).every((name) => name.startsWith('1 '));
  return areKeysUnique && columns.some(({ measures }) => measures.length === 0);
};

/**
 * Chooses the post-processing without LIMIT, where possible. Rows that only their order tells apart
 * keep their LIMIT, since it decides their place.
 */
export const textToRerun = (evaluation: Evaluation): PrintableStatement['postProcessing'] =>
  evaluation.statement[hasNamedRows(evaluation) ? 'unlimitedPostProcessing' : 'postProcessing'];

/** The least and the greatest of so many draws still make a 95 % interval. */
const FEWEST_DRAWS = 39;

/**
 * A share among the rows that pass a filter exists only while its own row passes. So the draws that
 * have the row stand for all.
 */
const givenTheRow = (draws: readonly (number | undefined)[]): number[] => {
  const kept = draws.filter((draw) => draw !== undefined);
  return draws.map((_, i) => (kept.length < FEWEST_DRAWS ? Number.NaN : kept[i % kept.length]!));
};

/** Gives the draws for a value of the shown rows. NaN stands for a draw without a value. */
export const simulate = (evaluation: Evaluation): ((row: number, column: number) => number[]) => {
  const { statement, cells, clauses, shown } = evaluation;
  const { sql, positiveSql } = textToRerun(evaluation);
  const isStrict = statement.allowsForSelection === true;
  // A window sees only the rows that pass HAVING.
  const combinesChosenRows = isStrict && clauses.isFiltered && clauses.combinesRows && hasNamedRows(evaluation);
  const choosesAgain = statement.aggregatesChosenRows || combinesChosenRows;
  const runAll = (text: string): Followed[] => {
    const follow = follower(evaluation, text);
    return Array.from({ length: SIMULATIONS }, (_, draw) => follow({ cells, draw, choosesAgain }));
  };
  // A ratio has no bound where its divisor may pass through zero, so a draw in which a divisor has
  // another sign than in the answer has no value. `positiveSql` only divides by positive numbers.
  const positiveRuns = runAll(positiveSql ?? sql);
  const positiveAnswer = positiveSql === undefined ? undefined : follower(evaluation, positiveSql)({ cells });
  const signedRuns = once(() => runAll(sql));
  return (row, column) => {
    const valueIn = ({ textAt }: Followed): number | undefined => {
      const text = textAt(row, column);
      return text === undefined && isStrict ? undefined : Number(text ?? Number.NaN);
    };
    const positive = positiveRuns.map(valueIn);
    if (!positiveAnswer || valueIn(positiveAnswer) === Number(shown[row]![column])) return givenTheRow(positive);
    // The answer has a negative divisor, so the draws with only positive ones are dropped.
    const signed = signedRuns().map(valueIn);
    return givenTheRow(
      signed.map((value, draw) => (value !== undefined && value === positive[draw] ? Number.NaN : value)),
    );
  };
};
