/**
 * Schedules the reads of the manifest's sources (rules S1, C5). A source is read when it is new or
 * changed, on its schedule, and again after a failure. Sources are read one at a time, and a failed
 * source does not hold up the others.
 *
 * A read of a table may fetch only its new rows (`isPartial`). A comparison reads all rows, to
 * repair what partial reads have missed.
 */
import { isDeepStrictEqual } from 'node:util';
import { kindOfSource, MAX_SOURCES, type Source, type SourcesReport } from '@scs/protocol/resources';
import { ImportError, LOGGED } from '@scs/ingest';
import { errorCode, type Logger } from '@scs/runtime';
import { ConsentDeadlines, CONSENTS_OVERDUE, overdueMessage } from './import/consent-deadlines.ts';
import { sourceNameOf } from './import/delivery/delivery.ts';
import type { ImportResult, Progress } from './import/import.ts';
import { isRereadDaily } from './import/readers/marks.ts';
import { digestOf, ReplicaBehind, type SourceLocations } from './import/readers/reader.ts';
import { erasedRowsOf } from './import/report.ts';
import { assertNoRival, namesOf } from './import/rival-sources.ts';
import {
  awaitsCover,
  checkSchedule,
  faultOf,
  isComparisonDue,
  isUnread,
  nextReadAt,
  readAfter,
  retryAt,
  statusOf,
  statusOfRemoved,
  timeText,
  type Owing,
  type SourceHistory,
  type SourceState,
} from './import/schedule.ts';
import { readSource, type ReadOptions } from './import/sources.ts';
import { IMPORTING, sourceFailure } from './readiness.ts';
import type { VaultHealthStatus } from './grpc-server.ts';
import { removeFetched } from './store/database/files.ts';
import { Mutex } from './store/database/mutex.ts';
import type { VaultStore } from './store/vault-store.ts';
import type { Catalogues } from './masters/catalogues.ts';
import type { Refusal } from './refusal.ts';
import { replaceOvertaken, waiveRefused } from './import/refused/debts.ts';
import { recordsMarkOf, SourceBases } from './import/source-bases.ts';
import { dropAllLeavers, listAllUncovered } from './import/source-people.ts';
import { STILL_ERASED } from './store/subjects/erasures.ts';
import { dueDeliveries } from './store/imports/refused-deliveries.ts';

export interface LoadingOptions {
  readonly store: VaultStore;
  readonly catalogues: Pick<Catalogues, 'learnInForce'>;
  /** Returns the sources that the manifest has now. */
  readonly sources: () => readonly Source[];
  readonly places: SourceLocations;
  readonly log: Logger;
  readonly now: () => number;
  /** Ends a read. An unfinished import rolls back and runs again at the next start. */
  readonly signal: AbortSignal;
}

export const hasImports = (store: VaultStore): Promise<boolean> => store.database.read((sql) => sql.hasRows('imports'));

const historyOf = async (store: VaultStore, name: string): Promise<SourceHistory | undefined> => {
  const select = 'SELECT decode(value) AS history FROM meta WHERE key = $key';
  const [row] = await store.database.read((sql) => sql.rows(select, { key: `source/${name}` }));
  return row && (JSON.parse(String(row['history'])) as SourceHistory);
};
const saveHistory = (store: VaultStore, { name, history }: SourceState): Promise<void> =>
  store.database.write((sql) =>
    sql.run('INSERT OR REPLACE INTO meta VALUES ($key, encode($history))', {
      key: `source/${name}`,
      history: JSON.stringify(history),
    }),
  );

interface Delivered {
  readonly name: string;
  readonly result: ImportResult;
}
const changedRows = ({ rows, replaced, deleted }: ImportResult): bigint =>
  (rows > replaced ? rows : replaced) + deleted;

type DeliverySummary = NonNullable<SourceHistory['lastDelivery']>;
const MAX_FILE_NAME_LENGTH = 500;

const magnitudeOf = (rows: bigint): DeliverySummary['rows'] => {
  if (rows >= 1_000_000n) return 'millions';
  if (rows >= 1000n) return 'thousands';
  return rows >= 1n ? 'some' : 'none';
};

/**
 * Summarizes a read for the status. The status is seen by more people than the Vault's operator, so
 * it has no counts of records.
 */
const summaryOf = (delivered: readonly Delivered[], now: number): DeliverySummary => {
  const rows = delivered.reduce((sum, { result }) => sum + changedRows(result), 0n);
  const last = delivered.at(-1)!.name.slice(-MAX_FILE_NAME_LENGTH);
  return {
    time: timeText(now),
    what: delivered.length === 1 ? last : `${delivered.length} files, the last ${last}`,
    rows: magnitudeOf(rows),
    hasNotes: delivered.some(({ result }) => result.notes.length + result.unmatched.length > 0),
  };
};

/** The operator's wishes for a read outside of the schedule. */
export interface ReadRequest {
  readonly say: Progress;
  /** Compares all sources whole. */
  readonly compare?: boolean | undefined;
  /** The name of the source that may lose most of its records. */
  readonly confirm?: string | undefined;
}
/**
 * A comparison with one of these errors is retried: the fault is temporary, or waits for the
 * operator. Any other ImportError is reported as a difference.
 */
const RETRIED: ReadonlySet<string> = new Set(['SourceUnavailable', 'SourceShrinks']);

/**
 * Reads what is new, and then all rows if they are to be compared. New rows thus keep coming while
 * a comparison fails.
 */
const readAndCompare = async (
  state: SourceState,
  options: ReadOptions,
  time: number,
  mustCompare: boolean,
): Promise<void> => {
  const { source, digest } = state;
  let outcome = await readSource(source, options);
  if (outcome.isPartial) {
    if (!mustCompare && !isComparisonDue(state, time)) return;
    options.progress(`${state.name}: comparing all rows`, LOGGED);
    outcome = await readSource(source, { ...options, isComparing: true }).catch((error: unknown) => {
      if (!(error instanceof ImportError) || RETRIED.has(error.code)) throw error;
      return { isPartial: false, differs: `not all rows could be compared: ${sourceFailure(error)}` };
    });
  }
  const { differs } = outcome;
  if (differs !== undefined) options.progress(`${state.name}: note: ${differs}`, LOGGED);
  state.history = { ...state.history, compared: { time, digest, differs } };
};

/** Throws ImportError FileMissing unless a source has this name. */
const assertSourceExists = (states: readonly SourceState[], name: string): void => {
  if (states.some(({ source }) => sourceNameOf(source) === name)) return;
  const names = states.map((state) => state.name).join(', ');
  throw new ImportError('FileMissing', `there is no source ${name}; the Vault has ${names}`);
};

const markSucceeded = (state: SourceState, began: number): void => {
  const { source, digest } = state;
  state.history = { ...state.history, lastRead: { time: began, digest } };
  state.failure = undefined;
  state.isClockSetBack = false;
  if (source.consents) state.consentsDueAt = readAfter(source, began);
};

const markFailed = (state: SourceState, error: unknown, began: number, ended: number): void => {
  state.failure = { message: sourceFailure(error), retryAt: retryAt(began, ended) };
  // Keep the earliest due time, so that retries don't postpone the moment when consents are
  // overdue.
  if (!state.source.consents) return;
  const due = state.consentsDueAt ?? began;
  // A replica that lags steadily has answered the reads that were due before its last commit.
  const answered = error instanceof ReplicaBehind ? error.completeUntil : undefined;
  state.consentsDueAt = Math.min(Math.max(due, answered ?? due), began);
};

/** A person's own decisions change the counts in the status too, and no read shows that. */
const RECOUNT_MS = 600_000;

export class SourceLoader {
  readonly #options: LoadingOptions;
  readonly #readLock = new Mutex();
  readonly #statesLock = new Mutex();
  readonly #deadlines: ConsentDeadlines;
  readonly #bases: SourceBases;
  /** The manifest and the records for which the sources' people were last checked. */
  #checked: object | undefined;
  #countedAt = -Infinity;
  #hasListedUncovered = false;
  /** Undefined until the manifest's sources have been looked at once. */
  #states: readonly SourceState[] | undefined;
  /** The sources that have left the manifest while a refused delivery was due. */
  #removed: readonly Owing[] = [];

  constructor(options: LoadingOptions) {
    this.#options = options;
    this.#deadlines = new ConsentDeadlines(options.store);
    this.#bases = new SourceBases(options.store, options.sources);
  }

  /** Ends the legal bases that have left the manifest. A long read keeps `readDue` from doing so. */
  async endBases(): Promise<void> {
    await this.#bases.follow();
  }

  /** Refuses new Tasks while consents are overdue. It waits for no read. */
  async refusal(): Promise<Refusal | undefined> {
    await this.endBases();
    // The store may be from before the manifest's bases, or from a release that listed nobody.
    if (!this.#hasListedUncovered) await listAllUncovered(this.#options.store);
    this.#hasListedUncovered = true;
    const states = this.#states ?? (await this.#statesLock.run(async () => this.#states ?? this.#refreshStates()));
    return overdueMessage([...states, ...this.#removed], this.#options.now()) === undefined
      ? undefined
      : CONSENTS_OVERDUE;
  }

  /** The reason why the Vault lacks something of its sources, if it does. */
  get problem(): Omit<VaultHealthStatus, 'ready'> | undefined {
    const owing = [...(this.#states ?? []), ...this.#removed];
    const overdue = overdueMessage(owing, this.#options.now());
    if (overdue !== undefined) return { reason: 'ConsentsOverdue', message: overdue };
    const indebted = owing.find(({ refused }) => refused?.length);
    if (indebted) return { reason: 'SourceFailed', message: `${faultOf(indebted)}.` };
    const failure = this.#states?.find((state) => state.failure)?.failure;
    if (failure) return { reason: 'SourceFailed', message: `${failure.message}. It is tried again.` };
    if (!this.#states || this.#states.some((state) => isUnread(state) || awaitsCover(state))) return IMPORTING;
    return undefined;
  }
  get report(): SourcesReport | undefined {
    const states = this.#states;
    const now = this.#options.now();
    const digest = digestOf(states?.map(({ source }) => source) ?? []);
    if (!states) return undefined;
    const sources = [...states.map((state) => statusOf(state, now)), ...this.#removed.map(statusOfRemoved)];
    return { digest, sources: sources.slice(0, MAX_SOURCES) };
  }

  /** Takes up the manifest's changes, and reads the sources that are due. */
  readDue(): Promise<void> {
    return this.#readThose((state) => (nextReadAt(state) ?? Infinity) <= this.#options.now());
  }
  /** Reads all sources now. `say` gets every progress line, even those too private for the log. */
  readAll(say: Progress, asked: Omit<ReadRequest, 'say'> = {}): Promise<void> {
    if (this.#states?.some(({ isReading }) => isReading)) say('waiting for the read that is under way');
    return this.#readThose(() => true, { ...asked, say });
  }

  #readThose(isWanted: (state: SourceState) => boolean, request?: ReadRequest): Promise<void> {
    return this.#readLock.run(async () => {
      const { store, signal } = this.#options;
      const before = this.#states;
      await this.#bases.follow();
      const states = await this.#statesLock.run(() => this.#refreshStates());
      await this.#saveDeadlines(states);
      if (request?.confirm !== undefined) assertSourceExists(states, request.confirm);
      for (const state of states) state.readAfterImport = undefined;
      const wanted = await this.#inReadingOrder(states.filter(isWanted));
      for (const state of wanted) {
        const isDaily = !request && !state.source.schedule && !state.failure && !isUnread(state);
        if (!signal.aborted) await this.#read(state, request, isDaily);
      }
      await this.#cover(states, wanted.length > 0, request);
      if (wanted.length > 0 || this.#options.now() - this.#countedAt > RECOUNT_MS)
        await this.#countLeftOut(states, request);
      // A download stays while a source may want to resume it.
      const isSettled = !signal.aborted && !states.some(({ failure }) => failure);
      if (isSettled && (wanted.length > 0 || states.length !== before?.length))
        await removeFetched(store.folders.incoming);
    });
  }

  /** An erased person's new records are stored only after her new consent, so consents then come first. */
  async #inReadingOrder(wanted: readonly SourceState[]): Promise<readonly SourceState[]> {
    const isAnyErased =
      wanted.length > 1 && (await this.#options.store.database.read((sql) => sql.hasRows(STILL_ERASED)));
    return isAnyErased ? wanted.toSorted((a, b) => Number(!a.source.consents) - Number(!b.source.consents)) : wanted;
  }

  /** Rebuilds the states from the manifest's sources, and keeps those of unchanged sources. */
  async #refreshStates(): Promise<readonly SourceState[]> {
    const { store, sources, now } = this.#options;
    const states: SourceState[] = [];
    for (const source of sources()) {
      const baseName = sourceNameOf(source);
      const digest = digestOf(source);
      const sameNameCount = states.filter((state) => sourceNameOf(state.source) === baseName).length;
      const name = sameNameCount === 0 ? baseName : `${baseName} (${sameNameCount + 1})`;
      const known = this.#states?.find((state) => state.name === name && state.digest === digest);
      const history = known?.history ?? (await historyOf(store, name)) ?? { since: now() };
      const seenAt = now();
      const isClockSetBack = (history.lastRead?.time ?? 0) > seenAt;
      states.push(known ?? { name, source, digest, seenAt, history, isClockSetBack });
    }
    await this.#deadlines.takeUp(states, this.#states);
    await this.#takeUpRefused(states);
    this.#states = states;
    return states;
  }
  /** Gives each source its due deliveries. A read or a command may have changed them. */
  async #takeUpRefused(states: readonly SourceState[]): Promise<void> {
    const { store, now } = this.#options;
    const bySource = Map.groupBy(await store.database.read(dueDeliveries), ({ source }) => source);
    for (const state of states) {
      const refused = bySource.get(state.name) ?? [];
      // The file that made the read fail may be passed over now.
      if (state.failure && refused.length < (state.refused?.length ?? 0))
        state.failure = { ...state.failure, retryAt: now() };
      state.refused = refused;
      bySource.delete(state.name);
    }
    this.#removed = Array.from(bySource, ([name, refused]) => ({ name, refused }));
  }

  /**
   * Lets the sources' legal bases cover their new people and usages. A newcomer may be on an opt-out
   * list, so the sources of consents are read first, whatever their schedules.
   */
  async #cover(states: readonly SourceState[], hasRead: boolean, request?: ReadRequest): Promise<void> {
    const { store, signal, now } = this.#options;
    const stating = states.filter(({ source }) => source.grant && source.basis);
    if (stating.length === 0 || signal.aborted) return;
    const all = states.map(({ source }) => source);
    const records = await store.database.read(recordsMarkOf);
    const checked = { records, bases: await this.#bases.follow(), digests: states.map(({ digest }) => digest) };
    const { lastImport } = records;
    const hasChanged = !isDeepStrictEqual(checked, this.#checked);
    if (hasChanged) {
      await listAllUncovered(store);
      await dropAllLeavers(store);
      this.#countedAt = -Infinity;
    }
    for (const state of stating) {
      const missesPeople = state.cover === 'elsewhere' || state.cover === 'partly';
      if (!hasChanged && state.cover && !(hasRead && missesPeople)) continue;
      state.cover = await this.#bases.coverOf(state.source, all, lastImport);
    }
    this.#checked = checked;
    // A source whose own read or cover has failed is tried again with its next read.
    const waiting = stating.filter(({ cover, failure }) => cover === 'waiting' && (hasRead || !failure));
    if (waiting.length === 0) return;

    const consents = states.filter(({ source }) => source.consents);
    const mustWait = (): boolean =>
      signal.aborted || [...consents, ...this.#removed].some((owing) => faultOf(owing) !== undefined);
    for (const state of consents)
      if (!mustWait() && state.readAfterImport !== lastImport) await this.#read(state, request);
    for (const state of waiting) {
      if (mustWait()) return;
      try {
        await this.#bases.cover(state.source, all, lastImport, now());
      } catch (error) {
        markFailed(state, error, now(), now());
        throw error;
      }
      state.cover = await store.database.read((sql) => this.#bases.reachOf(sql, state.source, all));
      this.#countedAt = -Infinity;
    }
  }

  /** Only the operator gets exact counts. From those, a reader of the status could tell when one person objects. */
  async #countLeftOut(states: readonly SourceState[], request: ReadRequest | undefined): Promise<void> {
    const { store, now } = this.#options;
    const all = states.map(({ source }) => source);
    this.#countedAt = now();
    await store.database.read(async (sql) => {
      for (const state of states) {
        const { source } = state;
        const erasedRows = await erasedRowsOf(sql, source.domain ?? '', namesOf(source));
        const { objectors = 0, uncovered = 0 } = source.grant ? await this.#bases.missedBy(sql, source, all) : {};
        state.leftOut = {};
        if (erasedRows > 0) {
          state.leftOut.erasedRows = magnitudeOf(BigInt(erasedRows));
          request?.say(`${state.name}: note: ${erasedRows} rows of erased subjects were left out so far`);
        }
        if (objectors > 0) {
          state.leftOut.objectors = magnitudeOf(BigInt(objectors));
          request?.say(`${state.name}: note: its basis misses ${objectors} subjects who object to another usage`);
        }
        if (uncovered > 0) {
          state.leftOut.uncovered = magnitudeOf(BigInt(uncovered));
          request?.say(
            `${state.name}: note: its basis misses ${uncovered} subjects who also have records without a basis`,
          );
        }
      }
    });
  }

  /** A failure holds up no read, and the next poll tries again. */
  #saveDeadlines(states: readonly SourceState[]): Promise<void> {
    return this.#deadlines
      .save(states)
      .catch((error: unknown) => this.#options.log.warn({ code: errorCode(error) }, 'the due reads are not saved'));
  }

  #progressOf(request: ReadRequest | undefined): Progress {
    const { log, signal } = this.#options;
    return (line, { logged } = {}) => {
      signal.throwIfAborted();
      request?.say(line);
      if (logged !== undefined) log.info({ import: logged === true ? line : logged }, 'import');
    };
  }

  /** Builds the options of one read. It adds each delivery with news to `delivered`. */
  #readOptions(state: SourceState, request: ReadRequest | undefined, delivered: Delivered[]): ReadOptions {
    const { store, places, now, signal } = this.#options;
    const { source, digest } = state;
    const progress = this.#progressOf(request);
    const onDelivery = (name: string, result: ImportResult, isComparing: boolean): void => {
      // Rows that are only read again bring nothing new.
      const mayRepeat = kindOfSource(source)?.repeatsRows === true || isRereadDaily(source) || isComparing;
      if (result.fresh && (!mayRepeat || changedRows(result) > 0n)) delivered.push({ name, result });
    };
    const isConfirmed = request?.confirm === sourceNameOf(source);
    const wasRead = state.history.lastRead?.digest === digest;
    const otherStates = this.#states!.filter((other) => other !== state);
    const others = otherStates.map((other) => other.source);
    const consentRead = source.consents && {
      source: state.name,
      otherSources: otherStates.map(({ name }) => name),
      dueAt: Math.min(state.consentsDueAt ?? Infinity, now()),
    };
    return { store, places, others, progress, signal, now, onDelivery, isConfirmed, wasRead, consentRead };
  }

  /** Reads one source, and records in its state how that went. */
  async #read(state: SourceState, request: ReadRequest | undefined, isDaily = false): Promise<void> {
    const { store, catalogues, log, now, signal } = this.#options;
    const { source } = state;
    const began = now();
    const delivered: Delivered[] = [];
    state.isReading = true;
    state.isGone = false;
    try {
      const { lastImport } = await store.database.read(recordsMarkOf);
      if (source.schedule) checkSchedule(source.schedule);
      const allSources = this.#states!.map((each) => each.source);
      assertNoRival(allSources, this.#states!.indexOf(state));
      // A file is imported only once and its non-canonical columns are skipped, so it must be read
      // with the current catalogue (S1). Consents need none, so no master can hold them up (C2).
      if (!source.consents) await catalogues.learnInForce();
      const options = { ...this.#readOptions(state, request, delivered), isDaily };
      const awaitsWholeRead = source.whole === true && Boolean(state.refused?.length);
      const mustCompare = options.isConfirmed === true || request?.compare === true || awaitsWholeRead;
      if (source.waived) await waiveRefused(store, source.waived, options.progress);
      try {
        await readAndCompare(state, options, began, mustCompare);
      } finally {
        // A refused export that is still in its folder fails the read that brings a newer one.
        const results = delivered.map(({ result }) => result);
        await replaceOvertaken(store, state.name, source, results, options.progress);
      }
      markSucceeded(state, began);
      state.readAfterImport = lastImport;
    } catch (error) {
      if (signal.aborted) return;
      // An owner may delete a file that was meant to be read once, and that must not stop the Vault.
      state.isGone = isDaily && errorCode(error) === 'FileMissing';
      if (state.isGone) markSucceeded(state, began);
      else {
        markFailed(state, error, began, now());
        log.error({ source: state.name, code: errorCode(error) }, 'a source could not be loaded');
      }
    } finally {
      state.isReading = false;
    }
    if (source.consents) await this.#takeUpRefused(this.#states!);
    if (delivered.length > 0) {
      state.history = { ...state.history, lastDelivery: summaryOf(delivered, now()) };
      state.warning = delivered.at(-1)!.result.warning;
    }
    await this.#saveDeadlines(this.#states!);
    await saveHistory(store, state);
  }
}
