/**
 * The Vault's store (B2, B3, B5, C2, C4). Each step is one idempotent transaction. The store never
 * contacts the masters: its callers pass in their decisions.
 *
 *   reserve -> recordOpening -> storeOutput -> commit
 *
 * A task that ends earlier returns its reservation (`release`), but only if no slice can have read
 * the snapshot. Otherwise the reservation is spent (`commit`). `tasks/task-steps.ts` explains
 * each step.
 */
import { rm } from 'node:fs/promises';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Usage } from '@scs/protocol/governance';
import { computeOf, type Plan } from '@scs/protocol/plan';
import { currentAddress, type RightsSpec } from '@scs/protocol/resources';
import type { CertifiedValues, ConsentEntry, VaultUse } from '@scs/protocol/rules';
import { RECEIPT_DOMAIN, type SubjectSet } from '@scs/protocol/task';
import type { RecordColumn } from '@scs/ingest/staging';
import type { FileCopy } from '@scs/ingest/staging';
import { incomingKeyOf } from './incoming/encrypted-file.ts';
import { FileServer } from './incoming/file-server.ts';
import { Incoming } from './incoming/incoming.ts';
import { JournalError, type AttachmentFiles, type JournalCopy } from '../journal/copy.ts';
import { attach, NAME_ONLY, type AttachmentPlaces } from './attachments/attach.ts';
import { keepUnpaidAccounts } from './attachments/wallet-files.ts';
import { deleteDiscarded } from './personal-files.ts';
import { isAnyUnnamed } from './subjects/aliases.ts';
import { recordRequest, type RequestEntry } from './statement-requests.ts';
import { bindOnce, type JoinBinding } from './tasks/join-bindings.ts';
import { appendAccessLog, type AccessKind } from './subjects/access-log.ts';
import { WORDS_PER_STEP, type TaskStepContext } from './tasks/attempts.ts';
import { snapshotOfAttempt } from './tasks/commitments.ts';
import type { WriterCache } from './writer-cache.ts';
import { eraseSubject } from './personal-data/erase.ts';
import type { Decision } from './subjects/decision-rows.ts';
import { Decisions } from './subjects/decisions.ts';
import { Database, StoreError, type Sql } from './database/database.ts';
import { keptColumns } from './snapshots/features.ts';
import { leftoverDeletions, pruneExpired } from './retention.ts';
import type { JournalHead } from '../journal/chain.ts';
import { journalHead } from './journaling/table.ts';
import type { ReplayedRecords } from './journaling/entry-kinds.ts';
import { RecordSchema } from './record-schema.ts';
import { membersAt } from './budget/cohorts.ts';
import type { VaultKeys } from './keys.ts';
import { hasSeenReplenishment, replenish, type TaskAge } from './budget/replenish.ts';
import { outputOfTask, reservationOfTask, unfinishedReservations } from './budget/reservations.ts';
import type { Reservation, StoredOutput } from './budget/reservations.ts';
import { RevocationHolds } from './subjects/revocations.ts';
import { isStorageFull } from './database/disk-space.ts';
import { removeUploads } from './database/files.ts';
import { Mutex } from './database/mutex.ts';
import { columnsOf, localColumnsOf, type LocalColumn } from './database/schema.ts';
import { namesToErase } from './subjects/awaited-erasures.ts';
import type { Eraser } from './subjects/erasures.ts';
import { recordBases, type StatedBasis } from './subjects/bases.ts';
import { recordDueReads, type DueReads } from './subjects/due-reads.ts';
import { recordSignInChanges } from './subjects/sign-in.ts';
import { journalNameOf } from './subjects/naming.ts';
import { namesOfErased } from './subjects/twins.ts';
import { sealedPath } from './snapshots/sealed-file.ts';
import type { DataSnapshot, StoredSegment } from './snapshots/segment-rows.ts';
import { RANGE_LIMITS } from './snapshots/segment-writer.ts';
import { snapshotFields } from './snapshots/key-digests.ts';
import { Snapshots } from './snapshots/snapshots.ts';
import { prepareDatabase, recoverStore } from './startup.ts';
import { prepareFolders, type SizeBand, type StoreFolders, type StoreOptions } from './store-options.ts';
import { StoreVolume } from './store-volume.ts';
import { addKey, removeKey, type KeyChange, type KeyChangeOutcome } from './subjects/subject-keys.ts';
import { isUnnamed, recallName, subjectId } from './subjects/subjects.ts';
import { AcceptedKeys, recordKeyChanges } from './accepted-keys.ts';
import { recordTerms, type SavedTerms } from './saved-terms.ts';
import { recordIncidents, Suspensions } from './suspensions.ts';
import { commitTask, endTask, refreshTask, releaseTask, reserveTask, storeTaskOutput } from './tasks/task-steps.ts';
import type { OutputToStore, ReserveOutcome, ReserveRequest, StoreOutputOutcome } from './tasks/task-steps.ts';
import { openTask, type OpenRefusalCode, type OpenRequest } from './tasks/openings.ts';
import { noteDifference, noteUse, saveUse, type CertifiedUse } from './uses/save-use.ts';
import { Writer } from './writer.ts';

/** These steps take as long as their file is large, so they run beside the writer. */
const LONG_STEPS = new Set(['import records', 'import consents', 'import undo']);
/** Besides `consent`, these steps may end a subject's consent. */
const REVOKING_STEPS = new Set(['erase', 'import consents']);

export class VaultStore {
  readonly vault: string;
  readonly enterprise: string | undefined;
  /** The domains that the manifest offers to tasks. */
  readonly domains: readonly string[];
  readonly disclosed: readonly string[];
  readonly sizeBand: SizeBand | undefined;
  /** The manifest states the kind of the subjects' names. */
  readonly hasKind: boolean;
  readonly database: Database;
  readonly keys: VaultKeys;
  readonly folders: StoreFolders;
  /** Lets a slice delay revocations briefly, so that it can store its output. */
  readonly holds = new RevocationHolds();
  readonly acceptedKeys = new AcceptedKeys((changes) =>
    this.#runStep('key-changes', async ({ sql, journal }) => {
      await recordKeyChanges(sql, changes);
      journal('key-changes', { changes });
    }),
  );
  readonly suspensions = new Suspensions(
    (incidents) =>
      this.#runStep('incidents', async ({ sql, journal }) => {
        await recordIncidents(sql, incidents);
        journal('incidents', { incidents });
      }),
    (address) => currentAddress(address, this.acceptedKeys.changes(this.#options.keyChanges)),
  );
  readonly incoming: Incoming;
  readonly #server: FileServer;
  readonly #snapshots: Snapshots;
  readonly #options: StoreOptions;
  readonly #copy: JournalCopy | undefined;
  readonly #writer: Writer;
  readonly #decisions: Decisions;
  readonly #volume: StoreVolume;
  /**
   * Reservations that must read the whole ledger take turns here, because each new reservation
   * makes such a read outdated.
   */
  readonly #readingLedger = new Mutex();
  readonly #schema: RecordSchema;
  readonly now = (): number => (this.#options.now ?? Date.now)();
  /** A restore had left accounts without their names when the store opened. */
  #hasUnnamed = false;

  private constructor(
    options: StoreOptions,
    database: Database,
    keys: VaultKeys,
    folders: StoreFolders,
    server: FileServer,
  ) {
    this.#server = server;
    this.incoming = new Incoming(folders.incoming, incomingKeyOf(keys), server);
    this.#options = options;
    this.vault = options.vault;
    this.enterprise = options.enterprise;
    this.domains = options.domains;
    this.hasKind = options.subjects !== undefined;
    this.disclosed = options.disclosed ?? [];
    this.sizeBand = options.sizeBand;
    this.#schema = new RecordSchema(options, database, (work) => this.write('learn', work));
    this.database = database;
    this.keys = keys;
    this.folders = folders;
    this.#copy = options.journalCopy?.(keys);
    this.#writer = new Writer({ ...options, database, copy: this.#copy, records: () => this.#replayContext() });
    this.#decisions = new Decisions(this.#writer, keys.subjectKey, this.now);
    this.#snapshots = new Snapshots({
      database,
      writer: this.#writer,
      offered: options.domains,
      folders,
      limits: options.rangeLimits ?? RANGE_LIMITS,
      columnsOf: (domain) => snapshotFields(this.catalogue, this.columnsOf(domain)),
      ensureRoom: (bytes) => this.#volume.assertFreeSpace(bytes),
      now: this.now,
      onStep: options.onStep,
    });
    this.#volume = new StoreVolume(options, database, this.#writer, this.#snapshots);
  }

  /**
   * Opens or creates the database, and catches up with the journal's copy (B8). Throws StoreError,
   * OtherGroup or JournalError.
   */
  static async open(options: StoreOptions): Promise<VaultStore> {
    const folders = await prepareFolders(options);
    await using closing = new AsyncDisposableStack();
    const server = closing.use(await FileServer.start());
    const readable = [folders.scratch, folders.incoming, server.url, options.importFolder];
    const database = await Database.open({ ...options, folders: readable.filter((path) => path !== undefined) });
    closing.defer(() => database.close());
    const store = await VaultStore.#initialize(options, database, folders, server);
    closing.move();
    return store;
  }
  static async #initialize(
    options: StoreOptions,
    database: Database,
    folders: StoreFolders,
    server: FileServer,
  ): Promise<VaultStore> {
    const { catalogue, keys } = await prepareDatabase(database, options);
    const store = new VaultStore({ ...options, catalogue }, database, keys, folders, server);
    const records = (): ReplayedRecords => store.#replayContext();
    await recoverStore({ store, options, schema: store.#schema, volume: store.#volume, copy: store.#copy, records });
    store.#hasUnnamed = await database.read(isAnyUnnamed);
    await store.cleanUp();
    return store;
  }

  /** Describes this store's tables, key and files to a replay of the journal. */
  #replayContext(): ReplayedRecords {
    return {
      domains: [...this.storedColumns.keys()],
      catalogue: this.catalogue,
      subjectKey: this.keys.subjectKey,
      attachments: this.#attachmentPlaces(),
    };
  }

  /** Undefined if the journal has no copy. */
  get attachmentFiles(): AttachmentFiles | undefined {
    return this.#copy?.attachments;
  }
  #attachmentPlaces(): AttachmentPlaces | undefined {
    const files = this.attachmentFiles;
    return files && { files, documents: this.folders.documents, columns: this.storedColumns.get(RECEIPT_DOMAIN) };
  }
  /**
   * Within a step, copies an account's name, with a receipt or its keys, into an attachment: a
   * sealed file beside the journal's copy, which outlasts a lost volume (B8).
   */
  async attach(sql: Sql, account: bigint, receipt = NAME_ONLY): Promise<void> {
    const places = this.#attachmentPlaces();
    if (places) await attach(sql, places, account, receipt);
  }
  /** Throws StoreError StorageFull if the journal's copy lacks room. A removal must not call it. */
  async ensureRoomToAttach(): Promise<void> {
    if ((await this.attachmentFiles?.hasRoom()) === false)
      throw new StoreError(
        'StorageFull',
        "the journal's volume has no room for more receipts or keys: raise spec.journal.size",
      );
  }

  /** The attributes of each domain that has records here, whether the manifest offers it or not. */
  get storedColumns(): ReadonlyMap<string, readonly RecordColumn[]> {
    return this.#schema.storedColumns;
  }
  /** The newest catalogue that this Vault knows. Canonical attributes are never removed. */
  get catalogue(): Catalogue {
    return this.#schema.catalogue;
  }
  /** The local attributes whose values the manifest keeps (S3). */
  localColumns(domain: string): readonly LocalColumn[] {
    return localColumnsOf(this.#options.attributes ?? [], domain);
  }
  /** All columns that a record of the domain has here. */
  columnsOf(domain: string): readonly RecordColumn[] {
    return [...columnsOf(this.catalogue, domain), ...this.localColumns(domain)];
  }
  learn(catalogue: Catalogue, isInForce = false): Promise<void> {
    return this.#schema.learn(catalogue, isInForce);
  }

  async close(): Promise<void> {
    await this.#snapshots.close();
    await this.#writer.idle();
    await using _server = this.#server;
    await this.database.close();
  }

  async writeCopy(text: AsyncIterable<string>): Promise<FileCopy> {
    const path = await this.incoming.write(text);
    return { path, remove: path[Symbol.asyncDispose] };
  }

  async journal(): Promise<JournalHead> {
    return this.#writer.head ?? this.database.read(journalHead);
  }
  async reservation(task: string): Promise<Reservation | undefined> {
    const known = this.#writer.readable?.committed(task);
    return known ? known.reservation : this.database.readOne((sql) => reservationOfTask(sql, task));
  }
  async output(task: string): Promise<StoredOutput | undefined> {
    const isKnownAbsent = this.#writer.readable?.committed(task)?.hasOutput === false;
    return isKnownAbsent ? undefined : this.database.readOne((sql) => outputOfTask(sql, task));
  }
  unfinished(): Promise<readonly Reservation[]> {
    return this.database.read(unfinishedReservations);
  }
  /** The subjects that an attempt of a reservation charges. */
  async eligible(of: Pick<Reservation, 'id' | 'attempt'>): Promise<SubjectSet> {
    return (
      this.#writer.readable?.sets.knownCharged(of) ??
      this.database.read((sql) => membersAt(sql, of.id, of.attempt), 'subjects')
    );
  }
  snapshot(id: bigint): Promise<DataSnapshot> {
    return this.#snapshots.byId(id);
  }
  idleSegmentFiles(): Promise<ReadonlySet<string>> {
    return this.#snapshots.idleFiles();
  }
  /** The reservation's snapshot, under the commitment that its slice knows. */
  async snapshotOf(reservation: Reservation): Promise<DataSnapshot> {
    return snapshotOfAttempt(reservation, await this.snapshot(reservation.snapshot));
  }
  segmentPath({ id }: StoredSegment): string {
    return sealedPath(this.folders.sealed, id);
  }

  async reserve(request: ReserveRequest): Promise<ReserveOutcome> {
    await this.#volume.ensureFreeSpace();
    return this.#runStep('reserve', (step) => reserveTask(step, request));
  }

  /**
   * Replenishes a usage's spent budget if the count that the masters certified has passed a multiple of
   * `every` (B2, C5). Every task carries that count, so most calls do nothing.
   */
  async replenish(usage: Usage, count: number, every = 1, age: TaskAge = {}): Promise<void> {
    if (await this.database.readOne((sql) => hasSeenReplenishment(sql, usage, count))) return;
    await this.write('replenish', (sql) => replenish(sql, usage, count, every, age));
  }

  recordOpening(request: OpenRequest): Promise<OpenRefusalCode | undefined> {
    return this.#runStep('open', (step) => openTask(step, request));
  }

  refresh(task: string): Promise<Reservation | undefined> {
    return this.#runStep('refresh', (step) => refreshTask(step, task));
  }

  storeOutput(given: OutputToStore): Promise<StoreOutputOutcome> {
    return this.#runStep('output', (step) => storeTaskOutput(step, given));
  }

  commit(task: string, used: bigint, height?: bigint): Promise<void> {
    return this.#runStep('commit', (step) => commitTask(step, task, used, height));
  }

  /** Returns the binding of that task's join, which is the given one unless it had one (J6). */
  bindJoin(given: JoinBinding): Promise<JoinBinding> {
    return this.#runStep('join', (step) => bindOnce(step, given));
  }

  /** Adds a request for approval, or replaces the one of its number (C5). */
  saveRequest(entry: RequestEntry): Promise<void> {
    return this.#runStep('request', async ({ sql, journal }) => {
      await recordRequest(sql, entry);
      journal('request', entry);
    });
  }

  saveTerms(terms: SavedTerms): Promise<void> {
    return this.#runStep('terms', async ({ sql, journal }) => {
      await recordTerms(sql, terms);
      journal('terms', { terms });
    });
  }

  noteUse(use: VaultUse, isJournaled: boolean): Promise<void> {
    return this.#runStep('use', (step) => noteUse(step, use, isJournaled));
  }
  saveUse(given: CertifiedUse): Promise<void> {
    return this.#runStep('use', (step) => saveUse(step, given));
  }
  noteDifference(task: string, shown: CertifiedValues): Promise<void> {
    return this.#runStep('use', (step) => noteDifference(step, task, shown));
  }

  release(task: string): Promise<void> {
    return this.#runStep('release', (step) => releaseTask(step, task));
  }

  end(task: string): Promise<void> {
    return this.#runStep('end', (step) => endTask(step, task));
  }

  async keptColumns(plan: Plan): ReturnType<typeof keptColumns> {
    return computeOf(plan)?.kept ? this.database.read((sql) => keptColumns(sql, plan, this.now())) : [];
  }

  /** Removes the leftovers of crashes and finished tasks. */
  async cleanUp(): Promise<void> {
    await this.#writer.runUnjournaled('tidy', (sql) => pruneExpired(sql, this.now()));
    for (const deletion of await this.database.read(leftoverDeletions, 'leftovers'))
      await this.#writer.runUnjournaled('tidy', (sql) => sql.run(deletion));
    await this.#snapshots.sweep();
  }
  /**
   * Deletes the files that earlier steps have discarded. A failure of the journal's copy is ignored
   * here, because maintenance reports it and retries.
   */
  async deleteDiscardedFiles(): Promise<void> {
    await deleteDiscarded(this.database, 'document', (id) =>
      rm(sealedPath(this.folders.documents, BigInt(id)), { force: true }),
    );
    await this.deleteDiscardedAttachments().catch((error: unknown) => {
      if (!(error instanceof JournalError)) throw error;
    });
  }
  /** Throws JournalError and StoreError. */
  async deleteDiscardedAttachments(): Promise<void> {
    const files = this.attachmentFiles;
    if (files) await deleteDiscarded(this.database, 'attachment', (id) => files.remove(id));
  }
  /**
   * Cuts new records into segments before a task asks for them, merges segments, and rids them of
   * deleted records (A2, C4). Other work continues meanwhile. Throws StoreError.
   */
  async compact(): Promise<void> {
    try {
      await this.#snapshots.compact();
    } finally {
      await this.#volume.makeRoom();
    }
  }
  /** Completes the journal after an import that was stored but not acknowledged (B8). */
  resumeImport(): Promise<void> {
    return this.#writer.resumeImport();
  }

  /** Stores a grant or a revocation. For a known subject, it does not wait for an import. */
  async consent(entry: ConsentEntry): Promise<void> {
    if (this.holds.isHeld) await this.holds.pass();
    await this.#decisions.record(entry);
  }
  /** The acknowledged revocations that `database.readAtOnce` may not show yet. */
  get bypassed(): readonly Decision[] {
    return this.#writer.bypassed;
  }
  /** Returns whether the Vault knew the subject. A near spelling stops counting, and keeps its records. */
  async erase(subject: string, by: Eraser = 'operator'): Promise<boolean> {
    const known = await this.write('erase', async (sql) => {
      const isErased = await eraseSubject(
        sql,
        subject,
        [...this.storedColumns.keys()],
        this.now(),
        this.keys.subjectKey,
        by,
      );
      await keepUnpaidAccounts(sql, this.attachmentFiles);
      return isErased;
    });
    await this.deleteDiscardedFiles();
    await removeUploads(this.folders.incoming);
    return known;
  }
  /** After a restore, a person who signs in gets their account back before any file names them. */
  async recall(subject: string): Promise<void> {
    const { subjectKey } = this.keys;
    if (!this.#hasUnnamed || !(await this.database.read((sql) => isUnnamed(sql, subject, subjectKey)))) return;
    await this.write('key', async (sql) => {
      const id = await recallName(sql, subject, subjectKey);
      if (id !== undefined) await journalNameOf(sql, subjectKey, id);
    });
  }
  /** Erases the accounts that a restore or an earlier naming has hidden from an erasure (C4). */
  async finishErasures(): Promise<void> {
    for (const find of [namesToErase, namesOfErased])
      for (const name of await this.database.read(find)) await this.erase(name, 'subject');
  }
  /** Replaces the legal bases of the manifest's sources (C4). It does not wait for an import. */
  stateBases(bases: StatedBasis[]): Promise<void> {
    return this.#runStep('bases', async ({ sql, journal, cache }) => {
      await recordBases(sql, { bases });
      journal('bases', { bases });
      cache.noteConsent();
    });
  }
  saveDueReads(reads: DueReads, isJournaled: boolean): Promise<void> {
    return this.#runStep('due-reads', async ({ sql, journal }) => {
      await recordDueReads(sql, reads);
      if (isJournaled) journal('due-reads', { reads });
    });
  }
  /** Lets a key sign requests for the subject (C4). */
  addKey(change: Omit<KeyChange, 'time'>): Promise<KeyChangeOutcome> {
    return this.write('key', async (sql) => {
      const outcome = await addKey(sql, { ...change, time: this.now() }, this.keys.subjectKey);
      if (!outcome.ok) return outcome;
      await this.ensureRoomToAttach();
      await this.attach(sql, (await subjectId(sql, change.subject))!);
      return outcome;
    });
  }
  removeKey(change: Omit<KeyChange, 'time'>): Promise<boolean> {
    return this.write('key', async (sql) => {
      const isRemoved = await removeKey(sql, { ...change, time: this.now() });
      if (isRemoved) await this.attach(sql, (await subjectId(sql, change.subject))!);
      return isRemoved;
    });
  }
  /** Logs an access to a subject's data, for them to see (C4). An unknown subject is ignored. */
  logSubjectAccess(subject: string, what: AccessKind, by: 'subject' | 'operator'): Promise<void> {
    return this.database.write(async (sql) => {
      const account = await subjectId(sql, subject);
      if (account !== undefined) await appendAccessLog(sql, { time: this.now(), what, account, by });
    });
  }

  /** Shows all subjects that the operator changed who can sign in as subject or auditor (C4). */
  logSignInChanges(rights: RightsSpec): Promise<void> {
    return this.database.write((sql) => recordSignInChanges(sql, rights, this.now()));
  }

  rekey(dataKey: string, taken: (file: string) => Promise<void>): Promise<void> {
    return this.#volume.rekey(dataKey, taken);
  }
  withCopy<T>(dataKey: string, mark: (sql: Sql) => Promise<void>, use: (path: string) => Promise<T>): Promise<T> {
    return this.#volume.withCopy(dataKey, mark, use);
  }

  /**
   * Runs `work` in its own transaction. `bytes` is the space that an import needs outside the
   * database.
   */
  async write<T>(step: string, work: (sql: Sql) => Promise<T>, bytes = 0): Promise<T> {
    if (step.startsWith('import')) await this.#volume.ensureFreeSpace(bytes);
    if (REVOKING_STEPS.has(step) && this.holds.isHeld) await this.holds.pass();
    if (!LONG_STEPS.has(step)) return this.#writer.runAlone(step, work);
    return this.#writer.runAside(step, work).catch(async (error: unknown) => {
      // The import's next try gets all the room that there is.
      if (isStorageFull(error)) await this.#snapshots.evict();
      throw error;
    });
  }
  /** For tests: inspects the writer's cache between two steps. */
  inspectCache<T>(work: (cache: WriterCache) => T): Promise<T> {
    return this.#writer.runBatched('look', ({ cache }) => Promise.resolve(work(cache)));
  }

  hasFreeSpace(): Promise<boolean> {
    return this.#volume.makeRoom();
  }

  /**
   * Runs a batched step. A step that calls `takeLedgerTurn` holds `#readingLedger` through all its
   * retries.
   */
  async #runStep<T>(name: string, work: (step: TaskStepContext) => Promise<T>): Promise<T> {
    const ended = Promise.withResolvers<void>();
    let turn: Promise<void> | undefined;
    const context = {
      vault: this.vault,
      snapshots: this.#snapshots,
      prepared: {},
      takeLedgerTurn: () => (turn ??= this.#readingLedger.holdUntil(ended.promise)),
      wordsPerStep: this.#options.wordsPerStep ?? WORDS_PER_STEP,
      now: this.now,
    };
    return this.#writer.runBatched(name, (transaction) => work({ ...transaction, ...context })).finally(ended.resolve);
  }
}
