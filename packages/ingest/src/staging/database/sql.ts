/** The interface through which the store's steps run SQL. */
import { DuckDBBlobValue, DuckDBResultReader, type DuckDBConnection, type DuckDBValue } from '@duckdb/node-api';
import { appendRows, readUint32Column, visitSums, type SqlCell } from './columns.ts';

export type Parameter = string | number | bigint | boolean | Uint8Array | null;
export type Row = Record<string, unknown>;

export type Values = Readonly<Record<string, Parameter>>;

/**
 * Statements within one transaction. `from` is what follows FROM, with any conditions. Unless it is given, the
 * parameter `$clock` is the present Unix time in milliseconds.
 */
export interface Sql {
  run(sql: string, values?: Values): Promise<void>;
  rows(sql: string, values?: Values): Promise<readonly Row[]>;
  /** Returns the only value of a statement that gives one BIGINT. */
  bigint(sql: string, values?: Values): Promise<bigint>;
  /** Returns a statement's only column as text. */
  texts(sql: string, values?: Values): Promise<readonly string[]>;
  hasRows(from: string, values?: Values): Promise<boolean>;
  countRows(from: string, values?: Values): Promise<bigint>;
  /** Returns the number of deleted rows. */
  deleteRows(from: string, values?: Values): Promise<bigint>;
  dropTables(...temporary: readonly string[]): Promise<void>;
  /** Returns a statement's only column, which must be UINTEGER without NULLs. */
  numbers(sql: string, values?: Values): Promise<Uint32Array>;
  /** Calls `visit` for each row of a statement with the columns UINTEGER and BIGINT. */
  sums(sql: string, values: Values, visit: (number: number, sum: bigint) => void): Promise<void>;
  /** Appends complete rows to a table, without parsing or planning a statement. */
  append(table: string, rows: readonly (readonly SqlCell[])[]): Promise<void>;
  /** Set in a transaction of the Vault's `writeAside`, during which other writes go on. */
  readonly isAside?: true;
}

const bindable = (value: Parameter): DuckDBValue => (value instanceof Uint8Array ? new DuckDBBlobValue(value) : value);

/** Quoted names and values may contain a `$` that is not a parameter. */
const QUOTED = /'[^']*'|"[^"]*"/g;

/**
 * Binds only the parameters that the statement names, because DuckDB rejects extra ones. Throws if
 * a value is missing.
 */
const bindParameters = (sql: string, values: Values): Record<string, DuckDBValue> | undefined => {
  const names = new Set([...sql.replaceAll(QUOTED, '').matchAll(/\$([a-z][A-Za-z]*)/g)].map(([, name]) => name!));
  if (names.size === 0) return undefined;
  const given: Values = { clock: BigInt(Date.now()), ...values };
  return Object.fromEntries(
    [...names].map((name) => {
      const value = given[name];
      if (value === undefined) throw new RangeError(`no value for $${name}`);
      return [name, bindable(value)];
    }),
  );
};

/**
 * Statements are never prepared and reused. DuckDB 1.5 plans with the statistics of that moment,
 * and returns wrong rows after they change. `onEnd` is called after each successful statement.
 */
export const sqlOn = (connection: DuckDBConnection, catalog: string, onEnd?: () => void): Sql => {
  const notifyEnd = <T>(result: T): T => {
    onEnd?.();
    return result;
  };
  const stream = (sql: string, values: Values = {}) => connection.stream(sql, bindParameters(sql, values));
  const run: Sql['run'] = async (sql, values = {}) =>
    void notifyEnd(await connection.run(sql, bindParameters(sql, values)));
  const rows: Sql['rows'] = async (sql, values = {}) => {
    const result = await connection.run(sql, bindParameters(sql, values));
    const reader = new DuckDBResultReader(result);
    // `readAll` would wait for one more thread of the pool, only to learn that no rows are left.
    await reader.readUntil(result.rowCount);
    return notifyEnd(reader).getRowObjectsJS();
  };
  const bigint: Sql['bigint'] = async (sql, values) => Object.values((await rows(sql, values))[0]!)[0] as bigint;
  return {
    run,
    rows,
    bigint,
    texts: async (sql, values) => (await rows(sql, values)).map((row) => String(Object.values(row)[0])),
    hasRows: async (from, values) => (await rows(`SELECT 1 FROM ${from} LIMIT 1`, values)).length > 0,
    countRows: (from, values) => bigint(`SELECT count(*) FROM ${from}`, values),
    deleteRows: (from, values) => bigint(`DELETE FROM ${from}`, values),
    dropTables: (...temporary) => run(temporary.map((table) => `DROP TABLE IF EXISTS temp.${table}`).join('; ')),
    numbers: async (sql, values) => notifyEnd(await readUint32Column(await stream(sql, values))),
    sums: async (sql, values, visit) => notifyEnd(await visitSums(await stream(sql, values), visit)),
    append: async (table, added) =>
      notifyEnd(appendRows(await connection.createAppender(table, 'main', catalog), added)),
  };
};
