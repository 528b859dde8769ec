/**
 * A DuckDB instance that can read only the files of one range. It has no network, extensions or
 * spilling to disk, and its configuration is locked. Starting takes longer than most queries, so it
 * starts before the files are known and is locked to them before the first query.
 */
import { setImmediate } from 'node:timers/promises';
import {
  DuckDBInstance,
  INTEGER,
  LIST,
  VARCHAR,
  type DuckDBConnection,
  type DuckDBMaterializedResult,
  type DuckDBPreparedStatement,
  type DuckDBVector,
} from '@duckdb/node-api';
import { collectResults } from './collect-garbage.ts';
import { groupFunction } from './hash-groups.ts';
import type { Columns, SqlParameter, SqlStatement } from './statement.ts';

export interface QueryLimits {
  readonly memoryBytes: number;
  readonly threads: number;
  readonly timeoutMs: number;
}
/** Calls `fire` after `ms`. The returned function cancels the timer. */
export type Timer = (ms: number, fire: () => void) => () => void;
export const realTimer: Timer = (ms, fire) => {
  const timer = setTimeout(fire, ms);
  return () => clearTimeout(timer);
};

const SAFE_PATH = /^\/[A-Za-z0-9/_.-]{1,400}$/;
/** The path goes into a setting, so it must be absolute, with plain characters and without `..`. */
export const isSafePath = (path: string): boolean => SAFE_PATH.test(path) && !path.split('/').includes('..');

const CONFIGURATION = {
  threads: '1',
  temp_directory: '',
  autoinstall_known_extensions: 'false',
  autoload_known_extensions: 'false',
  allow_community_extensions: 'false',
  preserve_insertion_order: 'false',
  disabled_optimizers: [
    // In DuckDB 1.5.5 it gives wrong rows when the arms of a UNION ALL share a join.
    'common_subplan',
    // It skips rows by the values of a join's keys, which a condition may decide (rule B4).
    'join_filter_pushdown',
    // It makes a constant of a condition that no record of a file satisfies (rule B4).
    'statistics_propagation',
  ].join(),
};
const locks = (
  paths: readonly string[],
  { memoryBytes, threads }: Omit<QueryLimits, 'timeoutMs'>,
): readonly string[] => [
  `SET threads = ${Math.trunc(threads)}`,
  `SET memory_limit = '${Math.trunc(memoryBytes / 1024)}KiB'`,
  `SET allowed_paths = [${paths.map((path) => `'${path}'`).join(', ')}]`,
  'SET enable_external_access = false',
  'SET lock_configuration = true',
];

/** A running instance that accepts no query until it is locked. */
export class StartedDatabase {
  readonly #instance: DuckDBInstance;
  private constructor(instance: DuckDBInstance) {
    this.#instance = instance;
  }
  static async start(): Promise<StartedDatabase> {
    return new StartedDatabase(await DuckDBInstance.create(':memory:', CONFIGURATION));
  }
  /** Locks the instance to these files. Call it only once. Throws RangeError on an unsafe path. */
  async lock(paths: readonly string[], limits: Omit<QueryLimits, 'timeoutMs'>): Promise<LockedDatabase> {
    try {
      const unsafe = paths.find((path) => !isSafePath(path));
      if (unsafe !== undefined) throw new RangeError('the path of a snapshot file is not a plain absolute path');
      const connection = await this.#instance.connect();
      await connection.run(locks(paths, limits).join('; '));
      return new LockedDatabase(this.#instance, connection);
    } catch (error) {
      this.#instance.closeSync();
      throw error;
    }
  }
}

const MAX_UNCOLLECTED_BYTES = 8 * 1024 * 1024;

export class LockedDatabase implements Disposable {
  readonly #instance: DuckDBInstance;
  readonly #connection: DuckDBConnection;
  #interrupted = false;
  #uncollectedBytes = 0;
  #hashedValues = 0;
  /** The instance must already be locked. */
  constructor(instance: DuckDBInstance, connection: DuckDBConnection) {
    this.#instance = instance;
    this.#connection = connection;
    connection.registerScalarFunction(groupFunction((values) => void (this.#hashedValues += values)));
  }

  get hashedValues(): number {
    return this.#hashedValues;
  }

  async columns(path: string): Promise<Columns> {
    const prepared = await this.#connection.prepare('SELECT * FROM read_parquet($1) LIMIT 0');
    prepared.bindVarchar(1, path);
    const result = await prepared.run();
    const types = result.columnTypes();
    return new Map(result.columnNames().map((name, i) => [name, String(types[i])]));
  }

  async #result({ sql, parameters }: SqlStatement): Promise<DuckDBMaterializedResult> {
    const prepared = await this.#connection.prepare(sql);
    parameters.forEach((parameter, i) => bind(prepared, i + 1, parameter));
    if (this.#interrupted) throw new Error('the query was interrupted');
    // A prepared statement would keep the memory of a table that is dropped.
    return prepared.run().finally(() => prepared.destroySync());
  }

  /** For large results of whole numbers. The memory of earlier ones is freed first. */
  async result(statement: SqlStatement): Promise<DuckDBMaterializedResult> {
    if (this.#uncollectedBytes > MAX_UNCOLLECTED_BYTES) {
      this.#uncollectedBytes = 0;
      await collectResults();
    }
    const result = await this.#result(statement);
    this.#uncollectedBytes += Int32Array.BYTES_PER_ELEMENT * result.columnCount * result.rowCount;
    return result;
  }

  async rows(statement: SqlStatement): Promise<readonly (readonly unknown[])[]> {
    return (await this.#result(statement)).getRows();
  }

  /**
   * Passes non-null INTEGER columns to `take` in batches, and lets timers run between batches. The
   * statement finishes before the first batch is passed.
   */
  async integers(
    statement: SqlStatement,
    take: (columns: readonly Int32Array[]) => void,
    maxRows = Infinity,
  ): Promise<void> {
    const result = await this.result(statement);
    for (let index = 0; index < result.chunkCount; index++) {
      const chunk = result.getChunk(index);
      const columns = Array.from({ length: chunk.columnCount }, (_, i) => integersOf(chunk.getColumnVector(i)));
      for (let from = 0; from < chunk.rowCount; from += maxRows) {
        take(columns.map((column) => column.subarray(from, from + maxRows)));
        await setImmediate();
        if (this.#interrupted) throw new Error('the query was interrupted');
      }
    }
  }

  /** Runs any SQL. Only tests of the lock use it. */
  async run(sql: string): Promise<void> {
    await this.#connection.run(sql);
  }

  /** Makes the running query and all later ones fail. */
  interrupt(): void {
    this.#interrupted = true;
    this.#connection.interrupt();
  }

  [Symbol.dispose](): void {
    this.#connection.closeSync();
    this.#instance.closeSync();
  }
}

/** Returns the vector's backing array, because reading item by item is many times slower. */
const integersOf = (vector: DuckDBVector): Int32Array => {
  if ('items' in vector && vector.items instanceof Int32Array) return vector.items;
  throw new TypeError('not a column of INTEGER');
};

const bind = (prepared: DuckDBPreparedStatement, place: number, parameter: SqlParameter): void => {
  switch (parameter.type) {
    case 'text':
      return prepared.bindVarchar(place, parameter.value);
    case 'integer':
      return prepared.bindBigInt(place, parameter.value);
    case 'texts':
      return prepared.bindList(place, [...parameter.values], LIST(VARCHAR));
    case 'integers':
      return prepared.bindList(place, [...parameter.values], LIST(INTEGER));
  }
};
