/** A SQLite file with WAL, cached statements and nested transactions. Errors are DiskErrors. */
import { DatabaseSync, type StatementSync, type SQLOutputValue } from 'node:sqlite';
import { DiskError, type DiskErrorCode } from './disk.ts';

const FAULT_BY_RESULT_CODE: Readonly<Record<number, DiskErrorCode>> = {
  5: 'DiskInUse', // SQLITE_BUSY
  8: 'DiskFailed', // SQLITE_READONLY
  10: 'DiskFailed', // SQLITE_IOERR
  11: 'DiskCorrupt', // SQLITE_CORRUPT
  13: 'DiskFull', // SQLITE_FULL
  14: 'DiskFailed', // SQLITE_CANTOPEN
  26: 'DiskCorrupt', // SQLITE_NOTADB
};
/** The lowest byte of an extended result code is the primary one. */
const PRIMARY_CODE_MASK = 0xff;

const isSqliteError = (error: unknown): error is Error & { readonly errcode: number } =>
  error instanceof Error && 'errcode' in error && typeof error.errcode === 'number';

/** Runs `work`, and turns SQLite's errors into DiskErrors. */
export const guarded = <T>(file: string, work: () => T): T => {
  try {
    return work();
  } catch (error) {
    if (!isSqliteError(error)) throw error;
    const code = FAULT_BY_RESULT_CODE[error.errcode & PRIMARY_CODE_MASK];
    if (code) throw new DiskError(code, `${file}: ${error.message}`, { cause: error });
    throw error;
  }
};

export type Row = Record<string, SQLOutputValue>;
export const bytesOf = (row: Row, column: string): Uint8Array => {
  const value = row[column];
  if (!(value instanceof Uint8Array)) throw new DiskError('DiskCorrupt', `column ${column} is not bytes`);
  return value;
};
export const textOf = (row: Row, column: string): string => {
  const value = row[column];
  if (typeof value !== 'string') throw new DiskError('DiskCorrupt', `column ${column} is not text`);
  return value;
};
export const integerOf = (row: Row, column: string): bigint => {
  const value = row[column];
  if (typeof value !== 'bigint') throw new DiskError('DiskCorrupt', `column ${column} is not an integer`);
  return value;
};

type Value = string | bigint | number | Uint8Array | null;

export class SqliteFile {
  readonly path: string;
  readonly #db: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();
  #inTransaction = false;
  #writeFailure: DiskError | undefined;
  #closed = false;

  /** Opens or creates the file and locks it for this process. Throws DiskError. */
  constructor(path: string) {
    this.path = path;
    this.#db = guarded(path, () => {
      const db = new DatabaseSync(path, { timeout: 2_000 });
      try {
        db.exec(
          'PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA trusted_schema = OFF;',
        );
        return db;
      } catch (error) {
        db.close();
        throw error;
      }
    });
  }

  /**
   * Runs a write. After a failed write or sync, the kernel may drop the data, so all later writes
   * fail too.
   */
  #write(work: () => void): void {
    if (this.#writeFailure) throw this.#writeFailure;
    try {
      guarded(this.path, work);
    } catch (error) {
      if (error instanceof DiskError && error.code === 'DiskFailed') this.#writeFailure = error;
      throw error;
    }
  }
  #prepare(sql: string): StatementSync {
    let statement = this.#statements.get(sql);
    if (!statement) {
      statement = this.#db.prepare(sql);
      statement.setReadBigInts(true);
      this.#statements.set(sql, statement);
    }
    return statement;
  }
  get(sql: string, ...values: Value[]): Row | undefined {
    return guarded(this.path, () => this.#prepare(sql).get(...values));
  }
  all(sql: string, ...values: Value[]): readonly Row[] {
    return guarded(this.path, () => this.#prepare(sql).all(...values));
  }
  /** Streams rows, for tables that do not fit into memory. */
  *each(sql: string): Generator<Row> {
    const rows = guarded(this.path, () => this.#prepare(sql).iterate());
    const next = () => guarded(this.path, () => rows.next());
    try {
      for (let row = next(); !row.done; row = next()) yield row.value;
    } finally {
      rows.return?.();
    }
  }
  run(sql: string, ...values: Value[]): void {
    this.#write(() => this.#prepare(sql).run(...values));
  }
  schema(sql: string): void {
    this.#write(() => this.#db.exec(sql));
  }

  /**
   * Runs `work` atomically. If not `durable`, it becomes durable with the next durable write,
   * because the WAL is synced in order. A nested transaction joins the outer one.
   */
  transaction(durable: boolean, work: () => void): void {
    if (this.#inTransaction) return work();
    if (!durable) this.schema('PRAGMA synchronous = NORMAL');
    this.#inTransaction = true;
    try {
      this.run('BEGIN IMMEDIATE');
      try {
        work();
        this.run('COMMIT');
      } catch (error) {
        this.#rollBack();
        throw error;
      }
    } finally {
      this.#inTransaction = false;
      if (!durable && !this.#writeFailure) this.schema('PRAGMA synchronous = FULL');
    }
  }
  /**
   * A full disk may already have ended the transaction. A failed ROLLBACK would hide that cause.
   */
  #rollBack(): void {
    if (this.#db.isTransaction && !this.#writeFailure) this.run('ROLLBACK');
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#statements.clear();
    this.#db.close();
  }
}
