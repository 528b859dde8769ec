/**
 * The Vault's database: a single DuckDB file, encrypted with AES-256-GCM along with its write-ahead
 * log and spill files. One connection writes, one transaction at a time. Reads and imports use
 * separate connections. DuckDB may access only the given folders. The only extension that it loads
 * is the signed httpfs, which provides the cipher for writing, and reads the files of imports.
 */
import { statSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { DuckDBInstance, type DuckDBConnection } from '@duckdb/node-api';
import { sqlOn, StoreError, type Row, type Sql, type Values } from '@scs/ingest/staging';
import { quoteLiteral } from '@scs/protocol/core';
import type { WriteProgress } from '../../liveness.ts';
import { Mutex } from './mutex.ts';
import { codeOf, kindOf, rethrow, transaction, type Committing } from './transaction.ts';

export { StoreError, type Row, type Sql, type Values };

export interface DatabaseOptions {
  /**
   * The folder of the database file and the encrypted spill files. Its `store` subfolder holds
   * later generations of the file and unfinished backups.
   */
  readonly folder: string;
  /** The file's path within the folder. The default is `vault.db`. */
  readonly file?: string;
  /** The encryption key: 32 bytes in hex. */
  readonly key: string;
  /** The path of `httpfs.duckdb_extension`, which must match DuckDB's version. */
  readonly httpfs: string;
  /** Further folders and URLs that queries may read and write. */
  readonly folders: readonly string[];
  readonly memoryLimitBytes?: number;
  readonly threads?: number;
  /** Called with the name and duration of each read, for logging only. */
  readonly onRead?: ((what: string, ms: number) => void) | undefined;
}

export interface TemporaryCopy<T> {
  /** The result of the callback that filled the tables. */
  readonly taken: T;
  /** Queries the temporary tables. */
  readonly rows: (sql: string) => Promise<readonly Row[]>;
  /** Waits for running queries, then discards the tables. */
  readonly close: () => Promise<void>;
}
interface RunningWrite {
  readonly connection: DuckDBConnection;
  /** The monotonic time at which it began. */
  readonly startedAt: number;
  statements: number;
}
/** Changes a copy of the database before it is closed. */
type Marking = (sql: Sql) => Promise<void>;
/**
 * The size of the write-ahead log at which the Vault makes a checkpoint. At 16 MiB, DuckDB would
 * make one within some step's commit.
 */
const CHECKPOINT_BYTES = 14 * 1024 ** 2;
const MAX_READERS = 8;
const MAX_WAITING_PER_READER = 1000;
/** A pooled connection that serves one read at a time. */
interface PooledReader {
  readonly turns: Mutex;
  connection: DuckDBConnection | undefined;
}
const newReader = (): PooledReader => ({ turns: new Mutex(MAX_WAITING_PER_READER), connection: undefined });
const closeReader = (reader: PooledReader): void => {
  reader.connection?.closeSync();
  reader.connection = undefined;
};

/** Returns the folder of the files that DuckDB may attach while it runs. */
export const storeFolder = (folder: string): string => join(folder, 'store');
const KEY = /^[0-9a-f]{64}$/;
const attachSql = (path: string, name: string, key: string, more = ''): string => {
  if (!KEY.test(key)) throw new RangeError('the key is not hex of 32 bytes');
  return `ATTACH ${quoteLiteral(path)} AS ${name} (ENCRYPTION_KEY '${key}', ENCRYPTION_CIPHER 'GCM'${more})`;
};

/**
 * The extensions whose signature this process has checked. A library stays loaded, so another check
 * would hash a file that is not read again.
 */
const loadedExtensions = new Set<string>();

const instanceSettings = (options: DatabaseOptions, spillFolder: string): Record<string, string> => {
  const { threads, memoryLimitBytes } = options;
  const settings: Record<string, string> = {
    temp_directory: spillFolder,
    autoinstall_known_extensions: 'false',
    autoload_known_extensions: 'false',
    allow_unsigned_extensions: String(loadedExtensions.has(options.httpfs)),
    // In DuckDB 1.5.5 this optimizer gives wrong rows when the arms of a UNION ALL share a join.
    disabled_optimizers: 'common_subplan',
    // Row groups that are still buffered are compressed at the commit, while no other can commit.
    write_buffer_row_group_count: '1',
    // DuckDB would try zstd on every column of text, and it pays only for long values.
    disabled_compression_methods: 'zstd',
  };
  if (threads !== undefined) settings['threads'] = String(threads);
  if (memoryLimitBytes !== undefined) settings['memory_limit'] = `${Math.floor(memoryLimitBytes / 1024 ** 2)}MiB`;
  return settings;
};

/** The settings under which DuckDB reads an import's file from the Vault's own server. */
const SERVED_FILE_SETTINGS = [
  // A proxy must not learn the file's URL. Unlike curl, this client takes none from the environment.
  "httpfs_client_implementation = 'httplib'",
  "http_proxy = ''",
  'allow_persistent_secrets = false',
  'enable_external_file_cache = false',
  "allowed_configs = ['disable_parquet_prefetching']",
];

/** Loads the cipher, attaches the file, confines DuckDB to its folders and locks its settings. */
const attachAndRestrict = async (
  writer: DuckDBConnection,
  aside: DuckDBConnection,
  path: string,
  options: DatabaseOptions,
): Promise<void> => {
  await writer.run(`LOAD ${quoteLiteral(options.httpfs)}`);
  loadedExtensions.add(options.httpfs);
  await writer.run('SET allow_unsigned_extensions = false');
  await writer.run('SET temp_file_encryption = true');
  await writer.run(SERVED_FILE_SETTINGS.map((setting) => `SET GLOBAL ${setting}`).join(';'));
  // DuckDB reports a running statement's progress only with this setting, which belongs to a
  // connection and cannot be made once the configuration is locked.
  for (const connection of [writer, aside])
    await connection.run('SET enable_progress_bar = true; SET enable_progress_bar_print = false');
  await writer.run(attachSql(path, 'vault', options.key));
  const allowedFolders = [...options.folders, storeFolder(options.folder)];
  await writer.run(`SET allowed_directories = [${allowedFolders.map(quoteLiteral).join(', ')}]`);
  await writer.run('SET enable_external_access = false');
  await writer.run('SET lock_configuration = true');
  await writer.run('USE vault');
};

export class Database {
  readonly #instance: DuckDBInstance;
  readonly #writer: DuckDBConnection;
  /** The connection of `writeAside`. */
  readonly #aside: DuckDBConnection;
  /** The name under which the file is attached. */
  #name = 'vault';
  #path: string;
  #copies = 0;
  readonly #writing = new Mutex();
  /** The writes under way, oldest first: at most the writer's and one beside it. */
  readonly #writes = new Set<RunningWrite>();
  readonly #readers = Array.from({ length: MAX_READERS }, newReader);
  /** Reserved for `readAtOnce`, which must not queue behind long reads. */
  readonly #promptReader = newReader();
  /** The reads and transactions under way. */
  readonly #inFlight = new Set<Promise<unknown>>();
  #readsHeld: Promise<void> | undefined;

  readonly #onRead: DatabaseOptions['onRead'];

  private constructor(
    instance: DuckDBInstance,
    writer: DuckDBConnection,
    aside: DuckDBConnection,
    path: string,
    onRead: DatabaseOptions['onRead'],
  ) {
    this.#path = path;
    this.#instance = instance;
    this.#onRead = onRead;
    this.#writer = writer;
    this.#aside = aside;
  }

  /**
   * Throws StoreError `StoreLocked` if the key is wrong, another process holds the file, or the
   * file is damaged.
   */
  static async open(options: DatabaseOptions): Promise<Database> {
    const path = join(options.folder, options.file ?? 'vault.db');
    const spill = join(options.folder, 'spill');
    const store = storeFolder(options.folder);
    for (const folder of [spill, store]) await mkdir(folder, { recursive: true, mode: 0o700 });
    // DuckDB can't encrypt in a folder where a killed process has left its files.
    const ownSpill = await mkdtemp(join(spill, 'run-'));
    const instance = await DuckDBInstance.create(':memory:', instanceSettings(options, ownSpill));
    const writer = await instance.connect();
    const aside = await instance.connect();
    try {
      await attachAndRestrict(writer, aside, path, options);
    } catch (error) {
      instance.closeSync();
      await rm(ownSpill, { recursive: true, force: true });
      // The cause is dropped, because DuckDB may quote the statement, which contains the key.
      throw new StoreError(
        'StoreLocked',
        `the Vault's file can't be opened (${kindOf(error)}): check the data key, the httpfs extension, and that no other process holds it`,
      );
    }
    // The file is locked now, so no other process uses the rest.
    for (const name of await readdir(spill))
      if (join(spill, name) !== ownSpill) await rm(join(spill, name), { recursive: true, force: true });
    return new Database(instance, writer, aside, path, options.onRead);
  }

  /**
   * Runs `work` in an exclusive transaction, which rolls back if `work` throws. The commit is on
   * disk when this returns.
   */
  write<T>(work: (sql: Sql) => Promise<T>): Promise<T> {
    return this.#withWriteLock((running) => this.#transact(running, work));
  }
  /**
   * Like `write`, but other writes go on meanwhile. The caller ensures that they change other rows,
   * and that no second such write, `rekey` or `close` runs at the same time.
   */
  async writeAside<T>(work: (sql: Sql) => Promise<T>, committing: Committing): Promise<T> {
    await this.#aside.run(`USE ${this.#name}`);
    try {
      return await this.#withProgress(this.#aside, (running) =>
        this.#transact(running, (sql) => work({ ...sql, isAside: true }), committing),
      );
    } finally {
      await this.#aside.run('USE memory');
    }
  }
  #transact<T>(running: RunningWrite, work: (sql: Sql) => Promise<T>, committing?: Committing): Promise<T> {
    const sql = sqlOn(running.connection, this.#name, () => void running.statements++);
    return this.#trackUntilSettled(transaction(running.connection, 'BEGIN TRANSACTION', () => work(sql), committing));
  }
  #trackUntilSettled<T>(running: Promise<T>): Promise<T> {
    this.#inFlight.add(running);
    return running.finally(() => this.#inFlight.delete(running));
  }
  /**
   * Runs a statement on a copy, with one retry. A transaction that lists tables holds every
   * attached file until it ends, a copy too. DuckDB neither checkpoints nor reopens the copy
   * meanwhile, so the statement is run again afterwards.
   */
  async #runOnCopy(connection: DuckDBConnection, statement: string): Promise<void> {
    await connection.run(statement).catch(async (error: unknown) => {
      if (!/Cannot CHECKPOINT|Unique file handle conflict/.test(String(error))) throw error;
      await Promise.allSettled(this.#inFlight);
      await connection.run(statement);
    });
  }
  get isCheckpointDue(): boolean {
    return (statSync(`${this.#path}.wal`, { throwIfNoEntry: false })?.size ?? 0) >= CHECKPOINT_BYTES;
  }
  /** Throws StoreError. */
  async checkpointIfDue(): Promise<void> {
    if (!this.isCheckpointDue) return;
    await this.#withWriteLock(() => this.#writer.run(`CHECKPOINT ${this.#name}`)).catch((error: unknown) => {
      // DuckDB refuses while a read is older than some update. A later step tries again.
      if (!String(error).includes('Cannot CHECKPOINT')) rethrow(error);
    });
  }
  #withWriteLock<T>(work: (running: RunningWrite) => Promise<T>): Promise<T> {
    return this.#writing.run(() => this.#withProgress(this.#writer, work));
  }
  async #withProgress<T>(connection: DuckDBConnection, work: (running: RunningWrite) => Promise<T>): Promise<T> {
    const running = { connection, startedAt: performance.now(), statements: 0 };
    this.#writes.add(running);
    try {
      return await work(running);
    } finally {
      this.#writes.delete(running);
    }
  }
  /** The progress of the oldest write under way, if there is one. */
  get currentWrite(): WriteProgress | undefined {
    const [oldest] = this.#writes;
    if (!oldest) return undefined;
    const { connection, startedAt, statements: done } = oldest;
    const { percentage, rows_processed: rows } = connection.progress;
    return {
      forMs: performance.now() - startedAt,
      mark: `${startedAt} ${done} ${percentage} ${rows}`,
    };
  }

  /** Runs `work` in a read-only transaction. `what` names the read in the log. */
  read<T>(work: (sql: Sql) => Promise<T>, what = 'other'): Promise<T> {
    return this.#withReader(what, (reader) => this.#readOn(reader, work));
  }
  /**
   * Makes later reads wait for `stored`, and fail if it rejects. `stored` resolves once the
   * database has the revocations that were acknowledged from the journal's copy alone.
   */
  holdReads(stored: Promise<void>): void {
    this.#readsHeld = stored;
  }
  /** Like `read`, for a revocation's lookups. It ignores `holdReads`, so consents may be stale. */
  readAtOnce<T>(work: (sql: Sql) => Promise<T>): Promise<T> {
    return this.#promptReader.turns.run(() => this.#readOn(this.#promptReader, work));
  }
  /** Like `read`, for a single statement, which needs no explicit transaction. */
  readOne<T>(statement: (sql: Sql) => Promise<T>, what = 'other'): Promise<T> {
    return this.#withReader(what, (reader) => this.#withConnection(reader, (sql) => statement(sql).catch(rethrow)));
  }
  #readOn<T>(reader: PooledReader, work: (sql: Sql) => Promise<T>): Promise<T> {
    return this.#withConnection(reader, (sql, on) => transaction(on, 'BEGIN TRANSACTION READ ONLY', () => work(sql)));
  }
  async #withConnection<T>(
    reader: PooledReader,
    work: (sql: Sql, connection: DuckDBConnection) => Promise<T>,
  ): Promise<T> {
    try {
      reader.connection ??= await this.#connect();
      return await this.#trackUntilSettled(work(sqlOn(reader.connection, this.#name), reader.connection));
    } catch (error) {
      closeReader(reader);
      throw error;
    }
  }
  /**
   * Lets `take` copy a consistent view into temporary tables, so that a slow consumer blocks
   * nobody. The tables are encrypted if they spill. The caller must close the result.
   */
  copyToTemporaryTables<T>(take: (sql: Sql) => Promise<T>, what: string): Promise<TemporaryCopy<T>> {
    return this.#withReader(what, async () => {
      const connection = await this.#connect();
      try {
        const taken = await this.#trackUntilSettled(
          transaction(connection, 'BEGIN TRANSACTION', () => take(sqlOn(connection, this.#name))),
        );
        await connection.run('USE memory');
        const turns = new Mutex();
        return {
          taken,
          rows: (sql) => turns.run(() => sqlOn(connection, 'temp').rows(sql)),
          close: () => turns.run(() => Promise.resolve(connection.closeSync())),
        };
      } catch (error) {
        connection.closeSync();
        throw error;
      }
    });
  }
  async #withReader<T>(what: string, work: (reader: PooledReader) => Promise<T>): Promise<T> {
    if (this.#readsHeld) await this.#readsHeld;
    // A read may take minutes, so the others avoid its connection.
    const reader = this.#readers.reduce((best, next) => (next.turns.waiting < best.turns.waiting ? next : best));
    const begun = performance.now();
    try {
      return await reader.turns.run(() => work(reader));
    } finally {
      this.#onRead?.(what, performance.now() - begun);
    }
  }
  async #connect(): Promise<DuckDBConnection> {
    const connection = await this.#instance.connect();
    await connection.run(`USE ${this.#name}`);
    return connection;
  }
  /** Waits for running reads, then closes their connections. */
  async #closeReaders(): Promise<void> {
    for (const reader of [...this.#readers, this.#promptReader])
      await reader.turns.run(() => Promise.resolve(closeReader(reader)));
  }

  /**
   * Copies all committed data to another encrypted file in `store`, while reads and writes
   * continue. `mark` may change the copy before it is closed. The copy is reopened once as a check,
   * and is durable when this returns. Throws StoreError.
   */
  async copyTo(path: string, key: string, mark?: Marking): Promise<void> {
    const connection = await this.#instance.connect();
    try {
      const name = await this.#attachCopy(connection, path, key, mark);
      await connection.run(`DETACH ${name}`);
      await this.#tryToOpen(connection, path, key);
    } finally {
      connection.closeSync();
    }
  }
  async #tryToOpen(connection: DuckDBConnection, path: string, key: string): Promise<void> {
    const name = `vault_${++this.#copies}`;
    try {
      await this.#runOnCopy(connection, attachSql(path, name, key, ', READ_ONLY'));
      await connection.run(`SELECT count(*) FROM ${name}.meta`);
      await connection.run(`DETACH ${name}`);
    } catch (error) {
      // The cause is dropped, because it may quote the key.
      throw new StoreError(codeOf(error), `the store's copy does not open (${kindOf(error)})`);
    }
  }
  /** Copies the database into a new file, and returns the name under which that stays attached. */
  async #attachCopy(connection: DuckDBConnection, path: string, key: string, mark?: Marking): Promise<string> {
    const name = `vault_${++this.#copies}`;
    try {
      await connection.run(attachSql(path, name, key));
      await connection.run(`COPY FROM DATABASE ${this.#name} TO ${name}`);
      if (mark) {
        await connection.run(`USE ${name}`);
        await mark(sqlOn(connection, name));
        await connection.run(`USE memory`);
      }
      await this.#runOnCopy(connection, `CHECKPOINT ${name}`);
      return name;
    } catch (error) {
      await connection.run(`USE ${connection === this.#writer ? this.#name : 'memory'}`);
      await connection.run(`DETACH DATABASE IF EXISTS ${name}`);
      // The cause is dropped, because DuckDB may quote the statement, which contains a key.
      throw new StoreError(codeOf(error), `the store could not be copied (${kindOf(error)})`);
    }
  }

  /**
   * Switches to a new file at `path`, encrypted under `key`, and closes the old one. Writers wait
   * during the copy, but readers do not. `adopt` makes the new file the one that the next start
   * opens. If it throws, nothing changes.
   */
  rekey(path: string, key: string, adopt: () => Promise<void>): Promise<void> {
    return this.#withWriteLock(async () => {
      const before = this.#name;
      const next = await this.#attachCopy(this.#writer, path, key);
      try {
        await adopt();
      } catch (error) {
        await this.#writer.run(`DETACH ${next}`);
        throw error;
      }
      await this.#writer.run(`USE ${next}`);
      this.#name = next;
      this.#path = path;
      // Reads that are still running began in the old file.
      await this.#closeReaders();
      await this.#writer.run(`DETACH ${before}`);
    });
  }

  /** Waits for the writer, then closes the file. */
  async close(): Promise<void> {
    await this.#writing.run(async () => {
      await this.#closeReaders();
      await this.#writer.run(`CHECKPOINT ${this.#name}`);
      this.#aside.closeSync();
      this.#writer.closeSync();
      this.#instance.closeSync();
    });
  }
}
