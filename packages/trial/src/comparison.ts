/** Adds to each noised number its true value, and its error over repeated draws of the noise. */
import { OTHER_KEY } from '@scs/client/planner';
import { figuresOf, isNumberColumn, type ResultValue, type StatementResult } from '@scs/client/sql';

export type Row = StatementResult['rows'][number];

export const BOOLEAN_OID = 16;

/** Matches " 00:00:00", the offset "+00" or both, at the end of a text that begins with a year. */
const MIDNIGHT_AND_UTC = /(?<=^\d{4}-.+)( 00:00:00)?(\+00)?$/;

/**
 * Returns one spelling for equal values. Engines spell one value differently: 1.50 and 1.5, t and
 * true, a day with and without its midnight.
 */
const normalized = (text: string, column: StatementResult['columns'][number]): string => {
  if (isNumberColumn(column)) return Number(text).toFixed(8);
  return column.type === BOOLEAN_OID ? text.charAt(0) : text.replace(MIDNIGHT_AND_UTC, '');
};

/** Groups the rows by their key, which consists of the values that have no noise. */
export const byKey = ({ columns, rows }: StatementResult): Map<string, Row[]> => {
  const keyPart = ({ text }: ResultValue, i: number): string | number | null => {
    if (columns[i]?.noised) return 0;
    return text && normalized(text, columns[i]!);
  };
  return Map.groupBy(rows, (row) => JSON.stringify(row.map(keyPart)));
};

/**
 * Finds each row of `result` in the first of `others` that has as many rows with its key. Rows with
 * equal keys go by their order, which holds only if none of them is missing.
 */
export const counterparts = (result: StatementResult, ...others: readonly StatementResult[]): Map<Row, Row> => {
  const othersByKey = others.map(byKey);
  const pairs = new Map<Row, Row>();
  for (const [key, rows] of byKey(result)) {
    const candidates = othersByKey.map((other) => other.get(key));
    const matching = candidates.find((found) => found?.length === rows.length) ?? [];
    for (const [i, row] of matching.entries()) pairs.set(rows[i]!, row);
  }
  return pairs;
};

/** Running totals for one number, over the draws that showed it. */
interface Draws {
  shown: number;
  /** The number of draws whose interval holds the true value. */
  covered: number;
  /** The sum of the squared errors. */
  squares: number;
  readonly widths: number[];
}

export class Comparison {
  readonly #result: StatementResult;
  readonly #truths = new Map<ResultValue, number>();
  readonly #draws = new Map<ResultValue, Draws>();

  /** A LIMIT may drop a row from the true result, so `truths` may add a result without LIMIT. */
  constructor(result: StatementResult, truths: readonly StatementResult[]) {
    this.#result = result;
    for (const [row, trueRow] of counterparts(result, ...truths))
      for (const [i, value] of row.entries()) {
        const truth = Number(trueRow[i]?.text ?? NaN);
        if (value.interval && Number.isFinite(truth)) this.#truths.set(value, truth);
      }
  }

  /** Counts one draw. Its intervals count as they are printed. */
  add(draw: StatementResult): void {
    const pairs = counterparts(this.#result, draw);
    // If a draw found other keys of a free text, its OTHER_KEY row stands for other people.
    const hasSameRows = pairs.size === draw.rows.length && pairs.size === this.#result.rows.length;
    const comparable = [...pairs].filter(([row]) => hasSameRows || row.every(({ text }) => text !== OTHER_KEY));
    for (const [row, drawnRow] of comparable)
      for (const [i, value] of row.entries()) {
        const truth = this.#truths.get(value);
        const { text, interval } = drawnRow[i] ?? { text: null };
        if (truth === undefined || text === null || !interval) continue;
        const { low, high } = figuresOf(text, interval);
        const draws = this.#draws.get(value) ?? { shown: 0, covered: 0, squares: 0, widths: [] };
        this.#draws.set(value, draws);
        draws.shown++;
        draws.widths.push(high - low);
        draws.covered += Number(low <= truth && truth <= high);
        draws.squares += (Number(text) - truth) ** 2;
      }
  }

  /** The fewest draws that showed one of the numbers. */
  get leastShown(): number {
    return [...this.#draws.values()].reduce((least, { shown }) => Math.min(least, shown), Infinity);
  }

  /**
   * The result, with each noised value's truth, root mean square error, coverage and median width.
   */
  get result(): StatementResult {
    const compared = (value: ResultValue): ResultValue => {
      if (!value.interval) return value;
      const draws = this.#draws.get(value);
      const spread = draws && {
        typicalError: Math.sqrt(draws.squares / draws.shown),
        coverage: draws.covered / draws.shown,
        typicalWidth: Float64Array.from(draws.widths).toSorted()[Math.floor(draws.shown / 2)]!,
      };
      return { ...value, trial: { truth: this.#truths.get(value) ?? null, ...spread } };
    };
    return { ...this.#result, rows: this.#result.rows.map((row) => row.map(compared)) };
  }
}
