/**
 * A DuckDB instance that can read only the files of one range. It has no network, extensions or
 * spilling to disk, and its configuration is locked. Starting, locking and closing take longer than
 * most queries, so a run that reads its files directly does none of them.
 */
import {
  ANY,
  DuckDBInstance,
  DuckDBScalarFunction,
  INTEGER,
  LIST,
  VARCHAR,
  type DuckDBConnection,
  type DuckDBMaterializedResult,
  type DuckDBVector,
} from '@duckdb/node-api';
import { groupFunction } from './scan/hash-groups.ts';
import { withVectors } from './scan/vectors.ts';
import type { Columns, SqlStatement } from './statement.ts';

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
    // These two could build a join's hash table from the records instead of from the list.
    'build_side_probe_side',
    'join_order',
    // It skips a condition that no record of a file satisfies, which timing would show (rule B4).
    'statistics_propagation',
  ].join(),
};

type Limits = Omit<QueryLimits, 'timeoutMs'>;

const lockStatements = (paths: readonly string[], { memoryBytes, threads }: Limits): readonly string[] => [
  `SET threads = ${Math.trunc(threads)}`,
  `SET memory_limit = '${Math.trunc(memoryBytes / 1024)}KiB'`,
  `SET allowed_paths = [${paths.map((path) => `'${path}'`).join(', ')}]`,
  'SET enable_external_access = false',
  'SET lock_configuration = true',
];

/** A running instance that has read no file. It serves one `LockedDatabase`. */
export class StartedDatabase {
  readonly instance: DuckDBInstance;
  private constructor(instance: DuckDBInstance) {
    this.instance = instance;
  }
  static async start(): Promise<StartedDatabase> {
    return new StartedDatabase(await DuckDBInstance.create(':memory:', CONFIGURATION));
  }
  /** Locks the instance to these files. Call it only once. Throws RangeError on an unsafe path. */
  async lock(paths: readonly string[], limits: Limits): Promise<LockedDatabase> {
    using closing = new DisposableStack();
    closing.defer(() => this.instance.closeSync());
    const database = new LockedDatabase(paths, limits, () => Promise.resolve(this));
    await database.open();
    closing.move();
    return database;
  }
}
export type StartDatabase = () => Promise<StartedDatabase>;

/** The parts of `SELECT selected FROM from`. */
export interface ScanQuery extends Pick<SqlStatement, 'parameters'> {
  readonly selected: readonly string[];
  readonly from: string;
}
/** The vectors are valid only during the call. */
type TakeChunk = (vectors: readonly DuckDBVector[]) => void;
const TAKE_CHUNK = 'take_chunk';

export class LockedDatabase implements Disposable {
  readonly #lock: string;
  readonly #start: StartDatabase;
  readonly #closing = new DisposableStack();
  #opening: Promise<DuckDBConnection> | undefined;
  #connection: DuckDBConnection | undefined;
  #interrupted = false;
  #take: TakeChunk | undefined;
  #hashedValues = 0;

  /** Calls `start` at `open` or at the first query. Throws RangeError on an unsafe path. */
  constructor(paths: readonly string[], limits: Limits, start: StartDatabase = () => StartedDatabase.start()) {
    if (!paths.every(isSafePath)) throw new RangeError('the path of a snapshot file is not a plain absolute path');
    this.#lock = lockStatements(paths, limits).join('; ');
    this.#start = start;
  }

  /** Starts and locks the instance now, so that no later query waits for that. */
  async open(): Promise<void> {
    await this.#connected();
  }

  #connected(): Promise<DuckDBConnection> {
    return (this.#opening ??= this.#connect());
  }

  async #connect(): Promise<DuckDBConnection> {
    const { instance } = await this.#start();
    this.#closing.defer(() => instance.closeSync());
    const connection = this.#closing.adopt(await instance.connect(), (opened) => opened.closeSync());
    await connection.run(this.#lock);
    connection.registerScalarFunction(groupFunction((values) => void (this.#hashedValues += values)));
    connection.registerScalarFunction(
      DuckDBScalarFunction.create({
        name: TAKE_CHUNK,
        returnType: INTEGER,
        varArgsType: ANY,
        specialHandling: true,
        volatile: true,
        mainFunction: (_, chunk) => withVectors(chunk, this.#take!),
      }),
    );
    this.#connection = connection;
    return connection;
  }

  /** How many values the SQL function `group_of` has hashed. The timing padding allows for them. */
  get hashedValues(): number {
    return this.#hashedValues;
  }

  async columns(path: string): Promise<Columns> {
    const connection = await this.#connected();
    const result = await connection.run('SELECT * FROM read_parquet($1) LIMIT 0', [path]);
    const types = result.columnTypes();
    return new Map(result.columnNames().map((name, i) => [name, String(types[i])]));
  }

  async #result({ sql, parameters }: SqlStatement): Promise<DuckDBMaterializedResult> {
    const connection = await this.#connected();
    const prepared = await connection.prepare(sql);
    for (const [i, parameter] of parameters.entries())
      if (typeof parameter === 'string') prepared.bindVarchar(i + 1, parameter);
      else prepared.bindList(i + 1, [...parameter], LIST(VARCHAR));
    this.throwIfInterrupted();
    return prepared.run().finally(() => prepared.destroySync());
  }

  async rows(statement: SqlStatement): Promise<readonly (readonly unknown[])[]> {
    return (await this.#result(statement)).getRows();
  }

  /** Passes the rows to `take` in chunks, in any order. They stay in memory until V8 collects. */
  async scan({ selected, from, parameters }: ScanQuery, take: TakeChunk): Promise<void> {
    const result = await this.#result({ sql: `SELECT ${selected.join()} FROM ${from}`, parameters });
    for (let index = 0; index < result.chunkCount; index++) withVectors(result.getChunk(index), take);
  }

  /**
   * Like `scan`, but it keeps no row, and is slower by a change of threads for each chunk. A SQL
   * function takes the chunks, because DuckDB's own streams end without telling of an error.
   */
  async stream({ selected, from, parameters }: ScanQuery, take: TakeChunk): Promise<void> {
    if (this.#take) throw new Error('another stream is running');
    const names = selected.map((_, i) => `c${i}`).join();
    const sql = `SELECT count(${TAKE_CHUNK}(${names})) FROM (SELECT ${selected.join()} FROM ${from}) scanned(${names})`;
    this.#take = take;
    await this.rows({ sql, parameters }).finally(() => (this.#take = undefined));
  }

  throwIfInterrupted(): void {
    if (this.#interrupted) throw new Error('the query was interrupted');
  }

  /** Runs any SQL. Only tests of the lock use it. */
  async run(sql: string): Promise<void> {
    const connection = await this.#connected();
    await connection.run(sql);
  }

  /** Makes the running query and all later ones fail. */
  interrupt(): void {
    this.#interrupted = true;
    this.#connection?.interrupt();
  }

  [Symbol.dispose](): void {
    this.#closing.dispose();
  }
}
