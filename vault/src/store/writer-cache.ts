/**
 * The writer's in-memory cache, which saves a task's steps from querying the database. It holds
 * unfinished reservations, sets of subjects, the records' versions and the journal's head. The
 * database is authoritative: the cache is loaded from it, follows each write, and is discarded when
 * a transaction fails. Amounts are in micro-rho.
 *
 * The cache does not grow with the number of past tasks. Finished tasks go into a Bloom filter, and
 * a possible match is looked up in the database.
 */
import { isJournalLost } from './journaling/replay.ts';
import type { Sql } from './database/database.ts';
import { EMPTY_JOURNAL_HEAD } from '../journal/chain.ts';
import { journalHead } from './journaling/table.ts';
import { odometers } from './budget/odometers.ts';
import { latestSteps } from './budget/cohorts.ts';
import { highestCharges, lastReservations } from './budget/ledger.ts';
import { BloomFilter } from './database/bloom-filter.ts';
import { QuotaUses } from './budget/quota-uses.ts';
import { sourcesOfReadSet } from './snapshots/read-set.ts';
import { reservationOf, reservationOfTask, type Reservation } from './budget/reservations.ts';
import { allRecordVersions } from './records.ts';
import { SubjectSets } from './subject-sets.ts';
import { isAnyUnnamed } from './subjects/aliases.ts';

/** The number of IDs taken from the database's sequence at a time. */
const ID_BATCH_SIZE = 64;
/** The page size for loading finished reservations. */
const PAGE_ROWS = 10_000;

/** Flushes the buffered rows and returns the transaction, so that its statements see them. */
export type FlushedSql = () => Promise<Sql>;
type Ended = Pick<Reservation, 'task' | 'submitter' | 'nonce'>;
const nonceOf = ({ submitter, nonce }: Pick<Ended, 'submitter' | 'nonce'>): string => `${submitter} ${nonce}`;
const taskKey = (task: string): string => `task ${task}`;
const nonceKey = (nonce: string): string => `nonce ${nonce}`;

/** A task's state in this Vault. */
export interface CachedTask {
  readonly reservation: Reservation | undefined;
  readonly hasOutput: boolean;
}

export class WriterCache {
  head = EMPTY_JOURNAL_HEAD;
  #consentsAt = 0n;
  #versions: ReadonlyMap<string, bigint> = new Map();
  #highestCharges = new Map<string, bigint>();
  #lastReservations = new Map<string, bigint>();
  readonly uses: QuotaUses;
  readonly sets: SubjectSets;
  /** The operator has declared the journal lost, which leaves no budget to spend (B8). */
  readonly lost: boolean;
  /** The unfinished reservations, by task. */
  readonly #reservations = new Map<string, Reservation>();
  /** The submitters and nonces of the unfinished reservations (N5). */
  readonly #nonces = new Set<string>();
  /** The tasks and nonces of finished reservations. */
  readonly #endedFilter = new BloomFilter();
  #odometers = new Map<string, bigint>();
  readonly #tasksWithOutput = new Set<string>();
  /** The last committed state of the tasks that the current transaction changes. */
  readonly #committedStates = new Map<string, CachedTask>();
  /** Numbers taken from the database's sequence and not used yet, the highest first. */
  #spareNumbers: bigint[] = [];
  #isEveryoneNamed = false;

  private constructor(sets: SubjectSets, uses: QuotaUses, lost: boolean) {
    this.sets = sets;
    this.uses = uses;
    this.lost = lost;
  }

  static async read(sql: Sql): Promise<WriterCache> {
    const sets = new SubjectSets(await latestSteps(sql));
    const cache = new WriterCache(sets, await QuotaUses.read(sql), await isJournalLost(sql));
    await cache.catchUp(sql);
    cache.#highestCharges = await highestCharges(sql);
    cache.#lastReservations = await lastReservations(sql);
    cache.#odometers = await odometers(sql);
    for (const row of await sql.rows('SELECT * FROM reservations WHERE NOT ended ORDER BY id'))
      cache.#add(reservationOf(row));
    for (const row of await sql.rows('SELECT task FROM outputs')) cache.#tasksWithOutput.add(String(row['task']));
    await cache.#loadEnded(sql);
    return cache;
  }
  async #loadEnded(sql: Sql): Promise<void> {
    let after = -1n;
    for (;;) {
      const rows = await sql.rows(
        `SELECT id, task, submitter, nonce FROM reservations WHERE ended AND id > $after::BIGINT ORDER BY id LIMIT ${PAGE_ROWS}`,
        { after },
      );
      for (const row of rows)
        this.#addEnded({ task: String(row['task']), submitter: String(row['submitter']), nonce: String(row['nonce']) });
      if (rows.length < PAGE_ROWS) return;
      after = rows.at(-1)!['id'] as bigint;
    }
  }

  /**
   * Refreshes the cache after steps that changed consents, records or keys, but no reservations or
   * charges.
   */
  async catchUp(sql: Sql): Promise<void> {
    this.head = await journalHead(sql);
    this.#consentsAt = this.head.sequence;
    this.#versions = await allRecordVersions(sql);
  }

  /** Returns the reservation of an unfinished task. */
  reservation(task: string): Reservation | undefined {
    return this.#reservations.get(task);
  }
  /** Returns the reservation of any task, finished or not. */
  async findReservation(flushed: FlushedSql, task: string): Promise<Reservation | undefined> {
    const known = this.#reservations.get(task);
    if (known) return known;
    if (!this.#mayHaveEnded(task)) return undefined;
    return reservationOfTask(await flushed(), task);
  }
  /** Checks whether another task of the submitter used the nonce (N5). */
  async isNonceUsed(flushed: FlushedSql, submitter: string, nonce: string): Promise<boolean> {
    const submitterNonce = nonceOf({ submitter, nonce });
    if (this.#nonces.has(submitterNonce)) return true;
    if (!this.#endedFilter.mightContain(nonceKey(submitterNonce))) return false;
    const sql = await flushed();
    return sql.hasRows('reservations WHERE submitter = $submitter AND nonce = $nonce', { submitter, nonce });
  }
  /** This Vault's public odometer for a usage, over all tables (B4). It bounds every subject's privacy loss. */
  odometer(usage: string): bigint {
    return this.#odometers.get(usage) ?? 0n;
  }
  hasOutput(task: string): boolean {
    return this.#tasksWithOutput.has(task);
  }
  addOutput(task: string): void {
    this.#saveCommittedState(task);
    this.#tasksWithOutput.add(task);
  }
  /** Returns the version of each domain that a read set reads. */
  versions(readSet: string): readonly bigint[] {
    return sourcesOfReadSet(readSet).map((domain) => this.#versions.get(domain) ?? 0n);
  }
  /** No journal entry after this one has changed a consent. */
  get consentsAt(): bigint {
    return this.#consentsAt;
  }
  /** Notes that the journal's last entry has changed a consent. */
  noteConsent(): void {
    this.#consentsAt = this.head.sequence;
  }
  /** No subject is charged more than this for the usage. It may come from a ledger, so it refuses nothing. */
  highestCharge(usage: string): bigint {
    return this.#highestCharges.get(usage) ?? 0n;
  }
  lastReservation(usage: string): bigint | undefined {
    return this.#lastReservations.get(usage);
  }

  /**
   * Checks whether every account that is not erased has its name. The check reads all consents, so
   * a yes is kept. Only a replay of the journal can end it, and the writer then loads a new cache.
   */
  async isEveryoneNamed(sql: Sql): Promise<boolean> {
    this.#isEveryoneNamed ||= !(await isAnyUnnamed(sql));
    return this.#isEveryoneNamed;
  }

  async nextNumber(sql: Sql): Promise<bigint> {
    if (this.#spareNumbers.length === 0) {
      const rows = await sql.rows(`SELECT nextval('numbers') AS id FROM range(${ID_BATCH_SIZE})`);
      this.#spareNumbers = rows.map((row) => row['id'] as bigint).toSorted((a, b) => Number(b - a));
    }
    return this.#spareNumbers.pop()!;
  }

  reserve(reservation: Reservation, time: number): void {
    this.#add(reservation);
    this.uses.add({ ...reservation, time });
    this.#charge(reservation, reservation.ask);
    this.#lastReservations.set(reservation.usage, reservation.id);
  }
  /** Replaces a reservation after its attempt, snapshot or consent receipt changed. */
  replace(reservation: Reservation): void {
    this.#saveCommittedState(reservation.task);
    this.#reservations.set(reservation.task, reservation);
  }
  /** Turns the reservation into `used` spent budget, which is zero if it is released (B2). */
  settle(known: Reservation, state: 'committed' | 'released', used: bigint): void {
    this.#charge(known, used - known.ask);
    this.uses.settle(known.submitter, known.task, state);
    this.replace({ ...known, state, used });
    this.sets.forgetCharged(known.id);
  }
  end(task: string): void {
    const known = this.#reservations.get(task);
    if (!known || known.state === 'reserved') return;
    this.#saveCommittedState(task);
    this.#reservations.delete(task);
    this.#nonces.delete(nonceOf(known));
    this.#addEnded(known);
    this.#tasksWithOutput.delete(task);
  }
  /** For tests: the number of cached entries that belong to tasks. */
  get size(): number {
    return this.#reservations.size + this.#nonces.size + this.#tasksWithOutput.size + this.sets.size + this.uses.size;
  }

  /**
   * Returns a task's last committed state, for concurrent readers. Returns undefined if the caller
   * must query the database.
   */
  committed(task: string): CachedTask | undefined {
    const cached = this.#committedStates.get(task) ?? this.#cachedTask(task);
    if (!cached.reservation && this.#mayHaveEnded(task)) return undefined;
    return cached;
  }
  /** Marks the current transaction as committed. */
  commit(): void {
    this.#committedStates.clear();
  }
  #cachedTask(task: string): CachedTask {
    return { reservation: this.#reservations.get(task), hasOutput: this.#tasksWithOutput.has(task) };
  }
  #saveCommittedState(task: string): void {
    if (!this.#committedStates.has(task)) this.#committedStates.set(task, this.#cachedTask(task));
  }

  #add(reservation: Reservation): void {
    this.#saveCommittedState(reservation.task);
    this.#reservations.set(reservation.task, reservation);
    this.#nonces.add(nonceOf(reservation));
  }
  #mayHaveEnded(task: string): boolean {
    return this.#endedFilter.mightContain(taskKey(task));
  }
  #addEnded(ended: Ended): void {
    this.#endedFilter.add(taskKey(ended.task));
    this.#endedFilter.add(nonceKey(nonceOf(ended)));
  }
  #charge(reservation: Reservation, by: bigint): void {
    this.#odometers.set(reservation.usage, this.odometer(reservation.usage) + by);
    this.#highestCharges.set(reservation.usage, this.highestCharge(reservation.usage) + by);
  }
}
