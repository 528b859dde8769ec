/**
 * Checks that detect an incomplete or wrong read from PostgreSQL. A cursor is a growing column, such as `updated_at`.
 * Its floor is the value below which all rows count as read.
 */
import { ImportError } from '@scs/ingest';
import { quoteLiteral } from '@scs/protocol/core';
import type { Engine } from './engine.ts';
import { remoteRow, type CopiedColumn } from './postgres-columns.ts';
import { RowSecurity } from './postgres-errors.ts';

/**
 * Says which table's row security filters the query, if one does. With `row_security` off,
 * PostgreSQL refuses such a query, also through views. The query must have run with it on before.
 */
export const rowSecurityOf = async (engine: Engine, from: string): Promise<string | undefined> => {
  await engine.rows('BEGIN');
  await remoteRow(engine, "SELECT set_config('row_security', 'off', true) AS setting");
  const reason = await remoteRow(engine, `SELECT 1 AS one FROM ${from} LIMIT 0`).then(
    () => undefined,
    (error: unknown) => {
      if (error instanceof RowSecurity) return error.message;
      // A server that does not speak English gives the same refusal in other words.
      if (error instanceof ImportError && error.code === 'QueryFailed')
        return 'row security decides which rows the role sees';
      throw error;
    },
  );
  await engine.rows('ROLLBACK');
  return reason;
};

/** Two sums of floats differ by the order of their terms. */
const TOLERANCE = 1e-9;
/**
 * Builds a count and sums, in SQL that PostgreSQL and DuckDB both take. Both order NaN above all
 * numbers, so the filter leaves it out.
 */
const totalsSql = (values: readonly string[]): string => {
  const totals = ['count(*)::float8 AS "rows"'];
  for (const [i, value] of values.entries()) {
    const number = `(${value})::float8`;
    const finite = `FILTER (WHERE abs(${number}) < 1e100)`;
    totals.push(`sum(${number}) ${finite} AS sum${i}`, `sum(abs(${number})) ${finite} AS size${i}`);
  }
  return totals.join(', ');
};

/**
 * Compares the copy with the server's own count and sums of the same `rows`. It must run in the
 * copy's transaction. Throws ImportError CopyDiffers.
 */
export const assertCopyEqual = async (
  engine: Engine,
  rows: string,
  columns: readonly CopiedColumn[],
): Promise<void> => {
  const numbers = columns.filter(({ isNumber }) => isNumber);
  const serverTotals = await remoteRow(engine, `SELECT ${totalsSql(numbers.map(({ value }) => value))} FROM ${rows}`);
  const [copyTotals] = await engine.rows(`SELECT ${totalsSql(numbers.map(({ name }) => name))} FROM ${engine.copied}`);
  const gap = (total: string): number => Math.abs(Number(copyTotals![total]) - Number(serverTotals[total]));
  const unequal = numbers.find((_, i) => gap(`sum${i}`) > TOLERANCE * Number(serverTotals[`size${i}`]));
  if (gap('rows') === 0 && !unequal) return;
  const difference = gap('rows') > 0 ? 'number of rows' : `sum of column ${unequal!.name}`;
  throw new ImportError(
    'CopyDiffers',
    `the copy has another ${difference} than PostgreSQL reports; the query must give the same rows twice in one transaction, so avoid random() and LIMIT without ORDER BY`,
  );
};

/** The cursor's values below a floor: their number, a checksum, and the highest. */
export interface Tally {
  readonly rows: number;
  readonly sum: string | null;
  readonly highest: string | null;
}
/** A read by cursor takes only the rows from a floor on, so it misses any that come below it. */
interface Floors {
  /** The floor that the last read set, and its tally at that time. */
  readonly before: { readonly floor: string; readonly tally: Tally } | undefined;
  readonly next: string | undefined;
}
interface TallyOutcome {
  readonly hasMissed: boolean;
  readonly tally: Tally;
}

/** Tallies below the last floor (`_then`) and below the next one (`_now`), in one statement. */
const tallySql = (from: string, cursor: string, { before, next }: Floors): string => {
  const below = (floor: string | undefined): string =>
    floor === undefined ? 'false' : `${cursor} < ${quoteLiteral(floor)}`;
  const wasBelow = below(before?.floor);
  const isBelow = below(next);
  const highest = before?.tally.highest;
  const isHigher = typeof highest === 'string' ? `${cursor} > ${quoteLiteral(highest)}` : 'true';
  const checksum = (condition: string): string => `(sum(hashtext(${cursor}::text)) FILTER (WHERE ${condition}))::text`;
  return `SELECT count(*) FILTER (WHERE ${wasBelow}) AS rows_then, ${checksum(wasBelow)} AS sum_then,
       count(*) FILTER (WHERE ${wasBelow} AND ${isHigher}) AS higher,
       count(*) FILTER (WHERE ${isBelow}) AS rows_now, ${checksum(isBelow)} AS sum_now,
       to_json(max(${cursor}) FILTER (WHERE ${isBelow})) #>> '{}' AS highest
     FROM ${from}`;
};

/**
 * Tallies the rows below the next floor, and tells whether a row has appeared below the last floor.
 * The signs are more rows, as many rows with another checksum, or a value above the former highest.
 * Updates and deletes take rows away from below the floor, which can hide as many new rows.
 */
export const tallyBelow = async (
  engine: Engine,
  from: string,
  cursor: string,
  floors: Floors,
): Promise<TallyOutcome> => {
  const { before } = floors;
  const counts = await remoteRow(engine, tallySql(from, cursor, floors));
  const addedRows = Number(counts['rows_then']) - (before?.tally.rows ?? 0);
  const checksumDiffers = addedRows === 0 && counts['sum_then'] !== (before?.tally.sum ?? null);
  return {
    hasMissed: addedRows > 0 || checksumDiffers || Number(counts['higher']) > 0,
    tally: { rows: Number(counts['rows_now']), sum: counts['sum_now'], highest: counts['highest'] } as Tally,
  };
};

/**
 * Tells whether a row that meets `condition` has the key of one that does not. `alike` are further
 * values that both must share. They are compared as text, because some types have no equality.
 */
export const repeatsEarlierRow = async (
  engine: Engine,
  from: string,
  condition: string,
  { key, alike }: { readonly key: string; readonly alike: readonly string[] },
): Promise<boolean> => {
  const values = `${key}, ROW(${alike.join(', ')})::text`;
  const repeated = `SELECT FROM ${from} WHERE NOT (${condition}) AND (${values}) IN (SELECT ${values} FROM ${from} WHERE ${condition})`;
  return (await remoteRow(engine, `SELECT EXISTS (${repeated}) AS found`))['found'] === true;
};
