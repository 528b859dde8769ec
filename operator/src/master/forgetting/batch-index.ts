/**
 * Records which archive batches this master has, and which of them holds an item (rule T9). An
 * archive batch has the items, such as `task/UID`, that one command took out of the state.
 *
 * The index shares the live log's SQLite file, so an archive batch is stored in one transaction
 * with the block that made it. If the archive is in a bucket, only this index grows on the master's
 * volume, by some 20 bytes for each item.
 */
import { sha3, utf8 } from '@scs/protocol/core';
import { itemOf } from '@scs/protocol/rules';
import { bytesOf, integerOf, textOf, type Row, type SqliteFile } from '../log/storage/sqlite-file.ts';
import type { ArchiveBatch, ArchiveBatchId } from './batch-file.ts';

/**
 * An archive batch is in one of these states:
 * - unseen: Only its root is known, from the state or from the next archive batch.
 * - unfiled: Its bytes are in the table `unfiled`.
 * - filed: Its file is in the archive.
 * - lost: Its file is gone or damaged. Its items stay in the index.
 */
type BatchState = 'unseen' | 'unfiled' | 'filed' | 'lost';

/**
 * Stored names say `fold` for an archive batch. `folds` lists the batches, and `folded` maps an
 * item's hash to the number of its batch.
 */
const SCHEMA = `
  CREATE TABLE IF NOT EXISTS folds (number INTEGER PRIMARY KEY, root TEXT NOT NULL, state TEXT NOT NULL) STRICT;
  CREATE INDEX IF NOT EXISTS folds_by_state ON folds (state);
  CREATE TABLE IF NOT EXISTS unfiled (number INTEGER PRIMARY KEY, bytes BLOB NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS folded (item INTEGER NOT NULL, fold INTEGER NOT NULL, PRIMARY KEY (item, fold)) STRICT, WITHOUT ROWID;
`;
const idOf = (row: Row): ArchiveBatchId => ({ number: Number(integerOf(row, 'number')), root: textOf(row, 'root') });
/** An item's key in the index. Nobody chooses the name of an item, so 64 bits tell them apart. */
const hashOf = (item: string): bigint => new DataView(sha3(utf8(item)).buffer).getBigInt64(0);

export class BatchIndex {
  readonly #file: SqliteFile;
  constructor(file: SqliteFile) {
    this.#file = file;
    file.schema(SCHEMA);
  }

  /** Adds an archive batch, with its bytes if its file is still to be written. */
  add(batch: ArchiveBatch, unfiled?: Uint8Array): void {
    const { number, root, previous, entries } = batch;
    this.#file.run('INSERT OR REPLACE INTO folds VALUES (?, ?, ?)', number, root, unfiled ? 'unfiled' : 'filed');
    if (unfiled) this.#file.run('INSERT OR REPLACE INTO unfiled VALUES (?, ?)', number, unfiled);
    // An item can have several entries. Only the entry whose key names the item is indexed.
    for (const { key } of entries)
      if (itemOf(key) === key) this.#file.run('INSERT OR IGNORE INTO folded VALUES (?, ?)', hashOf(key), number);
    this.expect({ number: number - 1, root: previous });
  }
  /** Notes the root of an archive batch, so that it can be fetched if it is not here. */
  expect({ number, root }: ArchiveBatchId): void {
    if (number > 0 && !this.at(number)) this.#file.run("INSERT INTO folds VALUES (?, ?, 'unseen')", number, root);
  }
  mark({ number }: ArchiveBatchId, state: 'filed' | 'lost'): void {
    this.#file.transaction(true, () => {
      this.#file.run('UPDATE folds SET state = ? WHERE number = ?', state, number);
      this.#file.run('DELETE FROM unfiled WHERE number = ?', number);
    });
  }

  at(number: number): ArchiveBatchId | undefined {
    const row = this.#file.get('SELECT * FROM folds WHERE number = ?', number);
    return row && idOf(row);
  }
  holding(item: string): ArchiveBatchId | undefined {
    const row = this.#file.get(
      'SELECT number, root FROM folded JOIN folds ON number = fold WHERE item = ? ORDER BY fold LIMIT 1',
      hashOf(item),
    );
    return row && idOf(row);
  }
  /** Returns the oldest archive batch in that state with a number above `after`. */
  next(state: BatchState, after = 0): ArchiveBatchId | undefined {
    const row = this.#file.get(
      'SELECT * FROM folds WHERE state = ? AND number > ? ORDER BY number LIMIT 1',
      state,
      after,
    );
    return row && idOf(row);
  }
  /** Lists some archive batches that are to be fetched, the newest first. */
  wanted(): readonly ArchiveBatchId[] {
    return this.#file
      .all("SELECT * FROM folds WHERE state IN ('unseen', 'lost') ORDER BY number DESC LIMIT 16")
      .map(idOf);
  }
  count(state: BatchState): number {
    return Number(integerOf(this.#file.get('SELECT count(*) AS n FROM folds WHERE state = ?', state) ?? {}, 'n'));
  }
  unfiled({ number }: ArchiveBatchId): Uint8Array | undefined {
    const row = this.#file.get('SELECT bytes FROM unfiled WHERE number = ?', number);
    return row && bytesOf(row, 'bytes');
  }
}
