/**
 * The forgotten tasks whose objects in the cluster are to be checked, and when (rule T9). The queue
 * is on disk, because a time to live may end a year after its task was forgotten.
 *
 * A task is forgotten once its record has moved from the masters' state into the archive.
 */
import { textOf, type SqliteFile } from '../log/storage/sqlite-file.ts';

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS checks (uid TEXT PRIMARY KEY, at INTEGER NOT NULL) STRICT;
  CREATE INDEX IF NOT EXISTS checks_by_time ON checks (at);
`;
/** A check that fails, or that a crash cuts off, is repeated after this time. */
const RETRY_MS = 60_000;

export interface TaskCheck {
  readonly uid: string;
  /** Ends the check, unless another was asked for meanwhile. */
  done(): void;
}

export class CheckQueue {
  readonly #file: SqliteFile;
  constructor(file: SqliteFile) {
    this.#file = file;
    file.schema(SCHEMA);
  }

  /** `at` is a wall-clock time in milliseconds. A task keeps the earliest that it is given. */
  add(uids: readonly string[], at: number): void {
    this.#file.transaction(false, () => {
      for (const uid of uids)
        this.#file.run(
          'INSERT INTO checks VALUES (?, ?) ON CONFLICT (uid) DO UPDATE SET at = min(at, excluded.at)',
          uid,
          Math.ceil(at),
        );
    });
  }

  /** Returns the check that has been due for longest. Equal times keep their order. */
  take(now: number): TaskCheck | undefined {
    const row = this.#file.get('SELECT uid FROM checks WHERE at <= ? ORDER BY at, rowid LIMIT 1', now);
    if (!row) return undefined;
    const uid = textOf(row, 'uid');
    // Postpone the row, so that the check repeats unless `done` is called. If `add` lowers the time
    // meanwhile, `done` matches no row and the new check stays.
    const again = Math.ceil(now) + RETRY_MS;
    const write = (sql: string): void => this.#file.transaction(false, () => this.#file.run(sql, again, uid));
    write('UPDATE checks SET at = ? WHERE uid = ?');
    return { uid, done: () => write('DELETE FROM checks WHERE at = ? AND uid = ?') };
  }
}
