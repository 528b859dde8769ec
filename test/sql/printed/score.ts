/** Sets the numbers that `try` printed beside DuckDB's. */
import type { DuckDBConnection } from '@duckdb/node-api';
import { isKey, keysOf, type PrintedNumber, type PrintedRow } from './printed.ts';
import type { Statement } from './statements.ts';

export interface Scored {
  /** Names the number and its statement, for a failure's message. */
  readonly description: string;
  /** Whether its printed truth, error and coverage are right. */
  readonly hasTrueFacts: boolean;
  /** Whether it is printed without a mark of bias, and with both ends of its interval. */
  readonly isUnmarked: boolean;
  readonly holds: boolean;
  readonly isOpen: boolean;
  readonly isTame: boolean;
  readonly isHeavy: boolean;
}

/** The two engines round the last digits of a division differently. */
const areEqual = (a: number | null, b: number | null): boolean =>
  a === null || b === null ? a === b : Math.abs(a - b) <= 1e-9 * Math.max(1, Math.abs(b));

const holds = ({ low, high }: PrintedNumber, truth: number | null): boolean =>
  truth !== null && low <= truth && truth <= high;

const hasFactsOf = (number: PrintedNumber, truth: number | null): boolean => {
  const { value, typicalError, coverage } = number;
  if (!areEqual(number.truth, truth)) return false;
  if (truth === null) return typicalError === null && coverage === null;
  // The error is that of the value before it was rounded.
  const lastPlace = 10 ** -(String(value).split('.')[1]?.length ?? 0);
  const hasTrueError = Math.abs((typicalError ?? NaN) - Math.abs(value - truth)) <= lastPlace;
  return hasTrueError && coverage === Number(holds(number, number.truth));
};

const trueRows = async (duckDb: DuckDBConnection, sql: string) => {
  const result = await duckDb.runAndReadAll(sql);
  const rows = new Map(result.getRowObjectsJson().map((row) => [keysOf(row).join(), row]));
  return { rows, columns: result.columnNames().filter((column) => !isKey(column)) };
};

export const scored = async (
  { sql, unfiltered, tameColumns, heavyColumns }: Statement,
  printed: readonly PrintedRow[],
  duckDb: DuckDBConnection,
): Promise<Scored[]> => {
  const passing = await trueRows(duckDb, sql);
  const all = unfiltered ? await trueRows(duckDb, unfiltered) : passing;
  const shown = new Map(printed.map((row) => [row.keys.join(), row]));
  // Without a filter, a row that is not printed is withheld.
  const keys = new Set([...shown.keys(), ...(unfiltered ? [] : all.rows.keys())]);
  return [...keys].flatMap((key) =>
    all.columns.map((column): Scored => {
      const number = shown.get(key)?.numberIn(column);
      const cell = all.rows.get(key)?.[column] ?? null;
      const truth = cell === null ? null : Number(cell);
      const allowedTruths = passing.rows.has(key) ? [truth] : [truth, null];
      return {
        description: `${column} of (${key}) is ${truth}, printed ${JSON.stringify(number)}: ${sql}`,
        hasTrueFacts: !number || allowedTruths.some((allowed) => hasFactsOf(number, allowed)),
        isUnmarked: number !== undefined && !number.mayBeBiased && number.high - number.low < Infinity,
        isOpen: number !== undefined && number.high - number.low === Infinity,
        holds: number !== undefined && holds(number, truth),
        isTame: truth !== null && tameColumns(key.split(',')).includes(column),
        isHeavy: heavyColumns?.(key.split(',')).includes(column) ?? false,
      };
    }),
  );
};
