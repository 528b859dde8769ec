/** A database and a folder, in which files are read as a Vault reads them. Nothing of it lasts. */
import { randomUUID } from 'node:crypto';
import { addAbortListener } from 'node:events';
import { rm, stat, writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join, resolve } from 'node:path';
import { DuckDBInstance, type DuckDBConnection } from '@duckdb/node-api';
import { fileReadError } from '@scs/client/core';
import { ScsError } from '@scs/client/errors';
import {
  ConvertibleFileError,
  formatOfFile,
  ImportError,
  ownersMessage,
  isEmptyFile,
  textRows,
  type FileColumn,
} from '@scs/ingest';
import {
  openTable,
  sqlOn,
  type FileCopy,
  type OpenTable,
  type Sql,
  type TableHost,
  type TableRequest,
} from '@scs/ingest/staging';
import { privateFolder, type PrivateFolder } from './private-folder.ts';

/** Each thread needs memory of its own. With four, ten million rows take more than 1 GiB. */
export const THREADS = Math.min(2, availableParallelism());
/** Beyond this, DuckDB writes to the folder. Each column of a file needs buffers. */
const memoryLimit = (columns: number): string => `${128 + THREADS * (64 + 4 * columns)}MiB`;

/** For `catch`: throws an error of reading as a ScsError that names the file. */
export const inFile =
  (path: string) =>
  (cause: unknown): never => {
    if (cause instanceof ConvertibleFileError) throw new ScsError(cause.code, `${path}: ${cause.messageFor(path)}.`);
    if (cause instanceof ImportError) throw new ScsError(cause.code, `${path}: ${ownersMessage(cause, '.')}`);
    throw fileReadError(cause, path, 'a file of records');
  };

export class Scratch implements TableHost, Disposable {
  readonly sql: Sql;
  readonly database: TableHost['database'] = { read: (work) => work(this.sql) };
  readonly signal: AbortSignal;
  readonly #interrupting: Disposable;
  readonly #folder: PrivateFolder;
  readonly #instance: DuckDBInstance;
  readonly #connection: DuckDBConnection;
  #files = 0;
  #widest = 0;

  private constructor(
    folder: PrivateFolder,
    instance: DuckDBInstance,
    connection: DuckDBConnection,
    signal: AbortSignal,
  ) {
    this.signal = signal;
    this.#interrupting = addAbortListener(signal, () => connection.interrupt());
    this.#folder = folder;
    this.#instance = instance;
    this.#connection = connection;
    this.sql = sqlOn(connection, 'memory', () => signal.throwIfAborted());
  }

  /** `signal` makes the work that is under way fail. Throws ScsError. */
  static async open(signal = new AbortController().signal): Promise<Scratch> {
    using closing = new DisposableStack();
    const folder = closing.use(privateFolder());
    const instance = await DuckDBInstance.create(':memory:', {
      temp_directory: join(folder.path, 'spill'),
      memory_limit: memoryLimit(0),
      threads: String(THREADS),
      autoinstall_known_extensions: 'false',
      autoload_known_extensions: 'false',
      // In DuckDB 1.5.5 this optimizer gives wrong rows when the arms of a UNION ALL share a join.
      disabled_optimizers: 'common_subplan',
    });
    const scratch = new Scratch(folder, instance, await instance.connect(), signal);
    closing.move();
    return scratch;
  }

  async writeCopy(text: AsyncIterable<string>): Promise<FileCopy> {
    const path = join(this.#folder.path, randomUUID());
    await writeFile(path, text, { mode: 0o600 });
    return { path, remove: () => rm(path, { force: true }) };
  }

  /** A trial keeps no reserve, so a full disk shows when a write fails. */
  hasFreeSpace(): Promise<boolean> {
    this.signal.throwIfAborted();
    return Promise.resolve(true);
  }

  /** Returns a path in the folder that no file has yet. */
  newPath(ending: string): string {
    return join(this.#folder.path, `${++this.#files}.${ending}`);
  }

  /** Raises the memory limit to suit the widest table so far. */
  async makeRoomFor({ columns }: { readonly columns: readonly unknown[] }): Promise<void> {
    this.#widest = Math.max(this.#widest, columns.length);
    await this.sql.run(`SET memory_limit = '${memoryLimit(this.#widest)}'`);
  }

  /**
   * Opens a file of any format that a Vault reads. The folders in a part's `name` may add columns.
   * `inFile` explains what it throws.
   */
  async read(path: string, request: Pick<TableRequest, 'rules' | 'onColumns'>, name = ''): Promise<OpenTable> {
    // A pipe could be read only once.
    if (!(await stat(path)).isFile()) throw new ScsError('FileUnreadable', `${path} is no plain file. Save it as one.`);
    if (await isEmptyFile(path))
      throw new ScsError('FormatInvalid', `${path} is empty. It needs a line of column names, and rows below it.`);
    const file = { path: resolve(path), format: await formatOfFile(path) };
    const opened = await openTable(this, { ...request, file, name }, () => undefined);
    await this.makeRoomFor(opened.table);
    return opened;
  }

  /** Reads no more of a file than its columns need. It throws as `read` does. */
  async columnsOf(path: string, rules: Pick<TableRequest['rules'], 'csv' | 'sheet'>): Promise<readonly FileColumn[]> {
    const format = (await stat(path)).isFile() ? await formatOfFile(path) : undefined;
    if (format && format !== 'parquet') return (await textRows({ path, format }, [], rules)).columns;
    return (await this.read(path, { rules })).table.columns;
  }

  [Symbol.dispose](): void {
    using _ = this.#folder;
    this.#interrupting[Symbol.dispose]();
    this.#connection.closeSync();
    this.#instance.closeSync();
  }
}
