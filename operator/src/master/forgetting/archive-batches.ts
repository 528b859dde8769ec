/**
 * The part of a master's archive that holds what the state has forgotten (rule T9;
 * docs/design/agreement.md, "Retention"). An archive batch is stored with its block, and becomes a file afterwards. The
 * file is read back before the stored bytes go, so a crash at any point only repeats a step.
 *
 * An item, such as `task/UID`, stands for the entries of the state that are forgotten together.
 * `batch-index.ts` lists the states of an archive batch, which stored names call a `fold`.
 */
import { equalBytes, RecentCache, type Certificate, type CertifiedLeaf, type Committee } from '@scs/protocol/core';
import type { State } from '@scs/protocol/log';
import { forgottenIn, itemOf } from '@scs/protocol/rules';
import { ArchiveError } from '../log/archive/archive-file.ts';
import type { ArchiveStore } from '../log/archive/archive-store.ts';
import type { Log } from '../log/log.ts';
import { leafIn } from '../log/replica.ts';
import type { SqliteFile } from '../log/storage/sqlite-file.ts';
import { CheckQueue } from './check-queue.ts';
import {
  certifiedLeafOf,
  decodeArchiveBatch,
  encodeArchiveBatch,
  batchFileName,
  archiveBatchOf,
  packArchiveBatch,
  unpackArchiveBatch,
  verifyProofs,
  type ArchiveBatch,
  type ArchivedEntry,
  type ArchiveBatchId,
} from './batch-file.ts';
import { BatchIndex } from './batch-index.ts';

export interface ArchiveBatchesOptions {
  readonly file: SqliteFile;
  readonly store: ArchiveStore;
  /** The digest of the genesis, in hex. */
  readonly genesis: string;
  readonly committee: Committee;
}
/** A state with the proofs of its entries. */
export type CertifiedView = Pick<Log, 'state' | 'leaf'>;

/** Returns the log as it is now. Later blocks, which may forget entries, don't change the view. */
export const viewNow = (log: Pick<Log, 'state' | 'certificate'>): CertifiedView => {
  const state = log.state();
  const certificate = log.certificate();
  return { state: () => state, leaf: (key) => leafIn(state, certificate, key) };
};

interface OpenBatch {
  readonly certificate: Certificate;
  readonly items: ReadonlyMap<string | undefined, readonly ArchivedEntry[]>;
}
/** Tasks that settled together lie in neighbouring archive batches, and are asked for in a row. */
const RECENT_BATCHES = 2;
/** The API server's clock, which dates a Task, may be this far ahead of the log's time. */
const CLOCK_MARGIN_MS = 600_000;

const tasksOf = ({ entries }: ArchiveBatch): string[] =>
  entries.flatMap(({ key }) => (key.startsWith('task/') ? [key.slice('task/'.length)] : []));

export class ArchiveBatches {
  /** The forgotten tasks whose objects in the cluster are to be compared with their records. */
  readonly checks: CheckQueue;
  readonly #options: ArchiveBatchesOptions;
  readonly #index: BatchIndex;
  readonly #recent = new RecentCache<OpenBatch>(RECENT_BATCHES);
  /** Files are opened one after the other, so that many callers can't fill the memory. */
  #opening: Promise<unknown> = Promise.resolve();

  constructor(options: ArchiveBatchesOptions) {
    this.#options = options;
    this.#index = new BatchIndex(options.file);
    this.checks = new CheckQueue(options.file);
  }

  /** Stores the items of a decided command. The caller's transaction also stores the block. */
  keep(items: readonly string[], before: State, certificate: Certificate): void {
    const batch = archiveBatchOf(items, before, certificate);
    this.#add(batch, encodeArchiveBatch(batch));
  }
  /**
   * Indexes an archive batch, and queues the checks of its tasks. The checks of a newer archive
   * batch come first, because a new master has all older ones to work off.
   */
  #add(batch: ArchiveBatch, unfiled?: Uint8Array): void {
    this.#options.file.transaction(false, () => {
      this.#index.add(batch, unfiled);
      // A negative time is due at once, and sorts a higher number first.
      this.checks.add(tasksOf(batch), -batch.number);
    });
  }

  /**
   * Writes the file of one stored archive batch. Returns false if none waits. Rejects with
   * DiskError.
   */
  async fileNext(): Promise<boolean> {
    const id = this.#index.next('unfiled');
    const plain = id && this.#index.unfiled(id);
    if (!id || !plain) return false;
    await this.#write(id, await packArchiveBatch(plain));
    this.#index.mark(id, 'filed');
    return true;
  }
  async #write(id: ArchiveBatchId, content: Uint8Array): Promise<void> {
    const { store } = this.#options;
    await store.put(batchFileName(id), content);
    const readBack = await store.get(batchFileName(id));
    if (!readBack || !equalBytes(readBack, content))
      throw new ArchiveError('ArchiveDamaged', `${batchFileName(id)} is another right after it was written`);
  }

  /** Whether the index has the task, or has yet to learn of some archive batches. */
  mayHold(uid: string, state: State): boolean {
    return this.holds(uid) || this.#countUnseen(state) > 0;
  }
  holds(uid: string): boolean {
    return this.#index.holding(`task/${uid}`) !== undefined;
  }
  /**
   * Whether a Task that the state lacks may have been admitted before. A master that is still
   * fetching archive batches can rule that out only for a Task that is newer than all forgotten
   * ones.
   */
  mayHaveForgotten(
    { uid = '', creationTimestamp = '' }: { uid?: string; creationTimestamp?: string },
    state: State,
  ): boolean {
    const isNewer = Date.parse(creationTimestamp) > forgottenIn(state).admittedUntil + CLOCK_MARGIN_MS;
    return isNewer ? this.holds(uid) : this.mayHold(uid, state);
  }
  /** Counts the missing archive batches whose items the index has never had. */
  #countUnseen(state: State): number {
    return this.missing(state) - this.#index.count('lost');
  }
  /** Returns the number of the state's archive batches that this master lacks. */
  missing(state: State): number {
    return forgottenIn(state).folds - this.#index.count('filed') - this.#index.count('unfiled');
  }

  /**
   * Returns the view with the forgotten `items` put back from the archive. Items that the index
   * lacks are skipped. Rejects with ArchiveError if a file is gone or damaged, and with the store's
   * errors.
   */
  async recall(view: CertifiedView, items: Iterable<string>): Promise<CertifiedView> {
    const recalledByKey = new Map<string, { readonly entry: ArchivedEntry; readonly certificate: Certificate }>();
    const live = view.state();
    for (const item of items) {
      if (live.map.has(item)) continue;
      const id = this.#index.holding(item);
      if (!id) continue;
      const { certificate, items: held } = await this.#open(id);
      for (const entry of held.get(item) ?? []) recalledByKey.set(entry.key, { entry, certificate });
    }
    let state = live;
    for (const { entry } of recalledByKey.values()) state = state.putRaw(entry.key, entry.value);
    const leaf = (key: string): CertifiedLeaf | undefined => {
      const recalled = recalledByKey.get(key);
      return recalled ? certifiedLeafOf(recalled.entry, recalled.certificate) : view.leaf(key);
    };
    return { state: () => state, leaf };
  }
  #open(id: ArchiveBatchId): Promise<OpenBatch> {
    const opened = this.#opening.then(async () => {
      const known = this.#recent.get(id.root);
      if (known) return known;
      const { certificate, entries } = await this.#read(id);
      return this.#recent.keep(id.root, { certificate, items: Map.groupBy(entries, ({ key }) => itemOf(key)) });
    });
    this.#opening = opened.catch(() => undefined);
    return opened;
  }
  /** On ArchiveError, the archive batch counts as lost until `fill` has fetched it. */
  async #read(id: ArchiveBatchId): Promise<ArchiveBatch> {
    try {
      const plain = this.#index.unfiled(id);
      if (plain) return decodeArchiveBatch(id, plain);
      const content = await this.#options.store.get(batchFileName(id));
      if (!content) throw new ArchiveError('ArchiveMissing', `${batchFileName(id)} is missing`);
      return await unpackArchiveBatch(id, content);
    } catch (error) {
      if (error instanceof ArchiveError) this.#index.mark(id, 'lost');
      throw error;
    }
  }

  /**
   * Rereads the file after that number, or the first, and queues the checks of its tasks. Returns
   * its number, or 0 if there is none. Rejects with ArchiveError.
   */
  async recheck(after: number): Promise<number> {
    const id = this.#index.next('filed', after) ?? this.#index.next('filed');
    if (id) this.checks.add(tasksOf(await this.#read(id)), 0);
    return id?.number ?? 0;
  }

  /** Returns an archive batch's file for another master, which checks it. */
  async content(number: number): Promise<Uint8Array | undefined> {
    const id = this.#index.at(number);
    return id && this.#options.store.get(batchFileName(id));
  }
  /**
   * Lists some archive batches that this master lacks and can check. The state names the last root,
   * and each archive batch names the one before, so they are fetched backwards.
   */
  wanted(state: State): readonly ArchiveBatchId[] {
    const { folds: number, root } = forgottenIn(state);
    this.#index.expect({ number, root });
    return this.#index.wanted();
  }
  /**
   * Takes in a wanted archive batch from an untrusted file. Rejects with ArchiveError or DiskError.
   */
  async fill(id: ArchiveBatchId, content: Uint8Array, isStored = false): Promise<void> {
    const batch = await unpackArchiveBatch(id, content);
    verifyProofs(batch, this.#options.genesis, this.#options.committee);
    if (!isStored) await this.#write(id, content);
    this.#add(batch);
  }
}
