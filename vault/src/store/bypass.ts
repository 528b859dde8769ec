/**
 * DuckDB takes no write while it commits an import or makes a checkpoint. A revocation then goes to the journal's copy
 * alone, and is acknowledged from there (rules B8, C2). The writer stores it before any other step, and a start after a
 * crash replays it.
 */
import { entryAfter, type JournalEntry, type JournalHead } from '../journal/chain.ts';
import type { JournalCopy } from '../journal/copy.ts';
import { AppendBuffer } from './database/append-buffer.ts';
import { StoreError, type Database, type Sql } from './database/database.ts';
import { Mutex } from './database/mutex.ts';
import { journalHead, journalRow } from './journaling/table.ts';
import { addDecision, journaledDecision, type Decision } from './subjects/decision-rows.ts';

const entriesAfter = (head: JournalHead, decisions: readonly Decision[]): JournalEntry[] => {
  const entries: JournalEntry[] = [];
  for (const decision of decisions) {
    const previous = entries.at(-1) ?? head;
    entries.push(entryAfter(previous, 'consent', journaledDecision(decision)));
  }
  return entries;
};

export class Bypass {
  readonly #database: Database;
  readonly #copy: JournalCopy;
  /** Runs the revocations one by one after `open`, and then the write of `close`. */
  readonly #turns = new Mutex();
  readonly #opened = Promise.withResolvers<void>();
  /** Settles when `close` has written the revocations to the database, or has failed to. */
  readonly #stored = Promise.withResolvers<void>();
  readonly #entries: JournalEntry[] = [];
  #revocations: readonly Decision[] = [];
  #isClosed = false;

  constructor(database: Database, copy: JournalCopy) {
    this.#database = database;
    this.#copy = copy;
    void this.#turns.holdUntil(this.#opened.promise);
    // This only prevents an unhandled rejection. `close` reports the failure.
    this.#stored.promise.catch(() => undefined);
  }

  /** The revocations that are in the copy, and may be missing in the database. */
  get revocations(): readonly Decision[] {
    return this.#revocations;
  }

  /** Lets revocations through. The caller must hold the writer until `close` has returned. */
  open(): void {
    this.#opened.resolve();
  }

  /**
   * Makes the revocations that `find` returns durable. Returns false if they must take the way
   * through the writer, which also reports any fault.
   */
  revoke(find: (sql: Sql) => Promise<readonly Decision[]>): Promise<boolean> {
    return this.#turns.run(async () => {
      if (this.#isClosed) return false;
      return this.#append(find).catch(() => false);
    });
  }
  async #append(find: (sql: Sql) => Promise<readonly Decision[]>): Promise<boolean> {
    const { decisions, before } = await this.#database.readAtOnce(async (sql) => ({
      decisions: await find(sql),
      before: this.#entries.at(-1) ?? (await journalHead(sql)),
    }));
    // A decision depends on the one before it, which the database does not show yet.
    const isRepeated = decisions.some((decision) => this.#hasRevoked(decision));
    if (decisions.length === 0 || isRepeated) return false;

    const entries = entriesAfter(before, decisions);
    await this.#copy.append(before, entries);
    this.#entries.push(...entries);
    this.#revocations = [...this.#revocations, ...decisions];
    this.#database.holdReads(this.#stored.promise);
    return true;
  }
  #hasRevoked({ id, usage }: Decision): boolean {
    return this.#revocations.some((earlier) => earlier.id === id && earlier.usage === usage);
  }

  /**
   * Stores the revocations. If that fails, it throws StoreError StoreBroken, and so does every
   * later read, since it would show a consent that has ended.
   */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#turns
      .run(() => this.#store())
      .then(this.#stored.resolve, (error: unknown) =>
        this.#stored.reject(new StoreError('StoreBroken', "the store is behind its journal's copy", error)),
      );
    return this.#stored.promise;
  }
  async #store(): Promise<void> {
    if (this.#entries.length === 0) return;
    await this.#database.write((sql) => {
      const buffer = new AppendBuffer(sql);
      for (const revocation of this.#revocations) addDecision(buffer, revocation);
      for (const entry of this.#entries) buffer.add('journal', journalRow(entry, 'consent'));
      return buffer.flush();
    });
  }
}
