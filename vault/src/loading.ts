/**
 * Reads the manifest's sources (rules S1, C5): each when it is new or changed, on its schedule, and
 * again after a failure. One is read at a time, and one that fails holds up no other.
 */
import type { Source, SourcesReport } from '@scs/protocol/resources';
import { errorCode, type Logger } from '@scs/runtime';
import { sourceNameOf } from './import/delivery/delivery.ts';
import type { ImportResult, Progress } from './import/import.ts';
import { isRereadDaily } from './import/readers/marks.ts';
import { digestOf, type SourceLocations } from './import/readers/reader.ts';
import { assertNoRival } from './import/rival-sources.ts';
import {
  isUnread,
  nextReadAt,
  nextTime,
  retryAt,
  statusOf,
  timeText,
  type SourceHistory,
  type SourceState,
} from './import/schedule.ts';
import { readSource } from './import/sources.ts';
import { IMPORTING, sourceFailure } from './readiness.ts';
import type { VaultHealthStatus } from './grpc-server.ts';
import { removeFetched } from './store/database/files.ts';
import { Mutex } from './store/database/mutex.ts';
import type { VaultStore } from './store/vault-store.ts';
import type { Catalogues } from './tasks/catalogues.ts';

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

export const hasImports = (store: VaultStore): Promise<boolean> =>
  store.database.read(async (sql) => (await sql.rows('SELECT 1 FROM imports LIMIT 1')).length > 0);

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
/** The status is seen by more people than the Vault's operator, so it has no counts of records. */
const summaryOf = (delivered: readonly Delivered[], now: number): NonNullable<SourceHistory['lastDelivery']> => {
  const rows = delivered.reduce((sum, { result }) => sum + changedRows(result), 0n);
  const last = delivered.at(-1)!.name.slice(-500);
  return {
    time: timeText(now),
    what: delivered.length === 1 ? last : `${delivered.length} files, the last ${last}`,
    rows: (['none', 'some', 'thousands', 'millions'] as const)[
      [1n, 1000n, 1_000_000n].filter((n) => rows >= n).length
    ]!,
    hasNotes: delivered.some(({ result }) => result.notes.length + result.unmatched.length > 0),
  };
};

export class SourceLoader {
  readonly #options: LoadingOptions;
  readonly #turns = new Mutex();
  #states: readonly SourceState[] | undefined;

  constructor(options: LoadingOptions) {
    this.#options = options;
  }

  /** The reason why the Vault lacks something of its sources, if it does. */
  get problem(): Omit<VaultHealthStatus, 'ready'> | undefined {
    const failure = this.#states?.find((state) => state.failure)?.failure;
    if (failure) return { reason: 'SourceFailed', message: `${failure.message}. It is tried again.` };
    return (this.#states?.some(isUnread) ?? true) ? IMPORTING : undefined;
  }
  get report(): SourcesReport | undefined {
    const [states, now] = [this.#states, this.#options.now()];
    const digest = digestOf(states?.map(({ source }) => source) ?? []);
    return states && { digest, sources: states.map((state) => statusOf(state, now)) };
  }

  /** Takes up the manifest's changes, and reads the sources that are due. */
  readDue(): Promise<void> {
    return this.#readThose((state) => (nextReadAt(state) ?? Infinity) <= this.#options.now());
  }
  /** Reads all sources now, and tells the operator what the log may not. */
  readAll(say: Progress): Promise<void> {
    if (this.#states?.some(({ isReading }) => isReading)) say('waiting for the read that is under way');
    return this.#readThose(() => true, say);
  }

  #readThose(isWanted: (state: SourceState) => boolean, say?: Progress): Promise<void> {
    return this.#turns.run(async () => {
      const { store, signal } = this.#options;
      const [before, states] = [this.#states, await this.#follow()];
      const wanted = states.filter(isWanted);
      for (const state of wanted) if (!signal.aborted) await this.#read(state, say);
      // A download stays while a source may want to resume it.
      const isSettled = !signal.aborted && !states.some(({ failure }) => failure);
      if (isSettled && (wanted.length > 0 || states.length !== before?.length))
        await removeFetched(store.folders.incoming);
    });
  }

  async #follow(): Promise<readonly SourceState[]> {
    const { store, sources, now } = this.#options;
    const states: SourceState[] = [];
    for (const source of sources()) {
      const [given, digest] = [sourceNameOf(source), digestOf(source)];
      const twins = states.filter((state) => sourceNameOf(state.source) === given).length;
      const name = twins === 0 ? given : `${given} (${twins + 1})`;
      const known = this.#states?.find((state) => state.name === name && state.digest === digest);
      const history = known?.history ?? (await historyOf(store, name)) ?? { since: now() };
      states.push(known ?? { name, source, digest, seenAt: now(), history });
    }
    return (this.#states = states);
  }

  async #read(state: SourceState, say: Progress | undefined): Promise<void> {
    const { store, catalogues, places, log, now, signal } = this.#options;
    const { source, digest } = state;
    const [began, delivered] = [now(), [] as Delivered[]];
    const progress = (line: string): void => {
      signal.throwIfAborted();
      say?.(line);
      // Only the operator may see which rows were left out, through the admin socket.
      if (!line.includes(': left out: '))
        log.info({ import: line.replaceAll(/\d+ (of \d+ )?(rows|records|subjects)/g, '$2') }, 'import');
    };
    const onDelivery = (name: string, result: ImportResult): void => {
      // Rows that are only read again bring nothing new.
      const mayRepeat = source.postgres !== undefined || isRereadDaily(source);
      if (result.fresh && (!mayRepeat || changedRows(result) > 0n)) delivered.push({ name, result });
    };
    state.isReading = true;
    try {
      if (source.schedule) nextTime(source.schedule, began);
      const all = this.#states!.map((each) => each.source);
      assertNoRival(all, this.#states!.indexOf(state));
      // A file is imported only once and its non-canonical columns are skipped, so it must be read
      // with the current catalogue (S1).
      await catalogues.learnInForce();
      await readSource(source, { store, places, progress, signal, onDelivery });
      state.history = { ...state.history, lastRead: { time: began, digest } };
      state.failure = undefined;
    } catch (error) {
      if (signal.aborted) return;
      state.failure = { message: sourceFailure(error), retryAt: retryAt(began, now()) };
      log.error({ source: state.name, code: errorCode(error) }, 'a source could not be loaded');
    } finally {
      state.isReading = false;
    }
    if (delivered.length > 0) state.history = { ...state.history, lastDelivery: summaryOf(delivered, now()) };
    await saveHistory(store, state);
  }
}
