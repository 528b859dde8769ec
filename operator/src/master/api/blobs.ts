/**
 * Stores tasks' sealed blobs (rules M3, M5, H5). The decided task limits what may be stored. At
 * least two masters hold each blob, and it is dropped with its task.
 *
 * A slice blob comes from the enclave that computes one Vault's part. Its mailbox names the
 * recipient, such as the aggregator enclave. A result blob comes from the aggregator.
 */
import { EventEmitter, once } from 'node:events';
import { equalBytes } from '@scs/protocol/core';
import { MAX_OUTPUT_VALUES } from '@scs/protocol/plan';
import { blobDigest, mailboxOf, MAX_JOIN_BLOB_BYTES, MAX_JOIN_CHUNKS, type TaskRecord } from '@scs/protocol/task';
import { errorFields, type Logger } from '@scs/runtime';
import type { Disk, StoredBlob } from '../log/storage/disk.ts';
import { involvesEnterprise, type TaskIndex } from '../task-index.ts';
import { denied, invalid, unavailableError, resourceExhausted } from './call-error.ts';

/** The blob API of another master. */
export interface BlobPeer {
  readonly index: number;
  storeBlob(task: string, name: string, bytes: Uint8Array): Promise<void>;
  /** Returns undefined if the peer does not have the blob. */
  fetchBlob(task: string, name: string): Promise<Uint8Array | undefined>;
}

/** A slice blob has output and evidence. A result must fit into a ConfigMap with its proof. */
const MAX_BLOB_BYTES = { slice: 256 * 1024 + 32 * MAX_OUTPUT_VALUES, result: 600 * 1024 } as const;
/** A task can have several candidate results, because a restarted aggregator seals again. */
const MAX_RESULTS = 16;
/** Limits concurrent copies per peer. Nobody waits for a slow peer, so there is no backpressure. */
const MAX_COPYING = 32;
/**
 * How long a read waits for a missing blob. The aggregator and the slices learn at the same time
 * which slices take part, so the aggregator may ask before they have uploaded.
 */
const AWAITED_MS = 500;

type BlobName =
  | { readonly kind: 'slice'; readonly vault: string; readonly mailbox: string; readonly isOfJoin: boolean }
  | { readonly kind: 'result'; readonly digest: string };
/** `slice/NAMESPACE/VAULT/MAILBOX`. A join adds `/key`, `/digest` or the number of a chunk. */
const SLICE_NAME = /^slice\/([a-z0-9-]{1,63}\/[a-z0-9.-]{1,63})\/([0-9a-f]{64})(?:\/(key|digest|0|[1-9]\d?))?$/;
/** `result/DIGEST`. */
const RESULT_NAME = /^result\/([0-9a-f]{64})$/;

const parseName = (name: string): BlobName | undefined => {
  const slice = SLICE_NAME.exec(name);
  if (slice) {
    const [, vault = '', mailbox = '', part] = slice;
    return Number(part) > MAX_JOIN_CHUNKS ? undefined : { kind: 'slice', vault, mailbox, isOfJoin: part !== undefined };
  }
  const result = RESULT_NAME.exec(name);
  return result ? { kind: 'result', digest: result[1]! } : undefined;
};

const maxBytesOf = (name: BlobName): number =>
  name.kind === 'slice' && name.isOfJoin ? MAX_JOIN_BLOB_BYTES : MAX_BLOB_BYTES[name.kind];
/**
 * Whether the task accepts this kind of blob in its state. The rows of a join are sent again when a
 * challenge replays it.
 */
const takesBlob = ({ state, plan }: TaskRecord, name: BlobName): boolean =>
  name.kind === 'slice' && name.isOfJoin
    ? plan?.kind === 'join' && (state === 'dispatched' || state === 'challenged')
    : state === 'dispatched';

/**
 * Returns whether the blob is in the mailbox that the aggregator waits for. The mailbox changes
 * with the aggregator's enclave, and with the set of slices that mask their outputs together.
 */
const isForCurrentMailbox = (record: TaskRecord, name: BlobName | undefined): boolean =>
  name?.kind === 'slice' && name.mailbox === mailboxOf(record);

/** Throws CallError unless this enterprise may upload the blob at this point. */
const mustOwn = (enterprise: string, record: TaskRecord, name: BlobName): void => {
  if (name.kind === 'result') {
    if (record.aggregators?.[record.aggregator ?? 0] !== enterprise)
      throw denied('another enterprise aggregates this task');
    return;
  }
  const part = record.parts.find((p) => p.vault === name.vault);
  if (part?.enterprise !== enterprise) throw denied(`${name.vault} is not a Vault of yours in this task`);
  if (!isForCurrentMailbox(record, name))
    throw unavailableError('that is not the current aggregator’s seal key and set, as far as this master knows');
};

/**
 * Resolves with the first defined result, without waiting for a stalled peer, or with undefined if
 * there is none. The promises must not reject.
 */
const firstDefined = <T>(asked: readonly Promise<T | undefined>[]): Promise<T | undefined> => {
  const { promise, resolve } = Promise.withResolvers<T | undefined>();
  for (const one of asked) void one.then((found) => found !== undefined && resolve(found));
  void Promise.all(asked).then(() => resolve(undefined));
  return promise;
};

export class Blobs {
  readonly #disk: Disk;
  readonly #tasks: TaskIndex;
  readonly #peers: readonly BlobPeer[];
  readonly #logger: Logger;
  readonly #copying = new Map<BlobPeer, number>();
  /** Emits `task/name` of each blob that is stored. */
  readonly #arrivals = new EventEmitter().setMaxListeners(0);
  constructor(disk: Disk, tasks: TaskIndex, peers: readonly BlobPeer[], logger: Logger) {
    this.#disk = disk;
    this.#tasks = tasks;
    this.#peers = peers;
    this.#logger = logger;
  }

  /** Validates and stores an enterprise's blob, and copies it to the peers. Throws CallError. */
  async put(enterprise: string, task: string, name: string, bytes: Uint8Array): Promise<string> {
    const { record, parsed } = this.#validate(task, name, bytes);
    mustOwn(enterprise, record, parsed);
    const existingSlice = parsed.kind === 'slice' ? this.local(task, name) : undefined;
    this.#disk.transaction(true, () => {
      if (parsed.kind === 'slice') this.#dropOtherMailboxes(task, parsed);
      // No result is decided yet, so drop the old ones to make room for the current aggregator.
      else if (this.#countOtherResults(task, name) >= MAX_RESULTS) this.#disk.dropBlobs(task, 'result/');
      this.#store({ task, name, bytes });
    });
    // Callers upload each slice blob to two masters, and the first has already copied it. Results
    // are kept for a long time, so both masters copy them.
    if (existingSlice && equalBytes(existingSlice, bytes)) return blobDigest(bytes);
    const stored = await firstDefined(this.#peers.map((peer) => this.#copyTo(peer, task, name, bytes)));
    if (!stored) throw unavailableError('no other master could store the blob');
    return blobDigest(bytes);
  }

  async #copyTo(peer: BlobPeer, task: string, name: string, bytes: Uint8Array): Promise<true | undefined> {
    const underWay = this.#copying.get(peer) ?? 0;
    if (underWay >= MAX_COPYING) return undefined;
    this.#copying.set(peer, underWay + 1);
    try {
      await peer.storeBlob(task, name, bytes);
      return true;
    } catch (thrown) {
      this.#logger.info({ peer: peer.index, ...errorFields(thrown) }, 'a blob could not be copied to a peer');
      return undefined;
    } finally {
      this.#copying.set(peer, (this.#copying.get(peer) ?? 1) - 1);
    }
  }

  /** Stores an untrusted peer's blob within limits, never replacing one. Throws CallError. */
  take(task: string, name: string, bytes: Uint8Array): string {
    const { record, parsed } = this.#validate(task, name, bytes);
    if (parsed.kind === 'result' && this.#countOtherResults(task, name) >= MAX_RESULTS)
      throw resourceExhausted('too many results of one task');
    // The two masters that received a slice blob sync it. This copy is synced with the next block.
    this.#disk.transaction(parsed.kind === 'result', () => this.#storeIfAbsent(record, parsed, { task, name, bytes }));
    return blobDigest(bytes);
  }

  /** Drops the Vault's blobs for other mailboxes than this one and the `spared` one. */
  #dropOtherMailboxes(task: string, { vault, mailbox }: Extract<BlobName, { kind: 'slice' }>, spared?: string): void {
    for (const { name } of this.#disk.blobSizes(task)) {
      const other = parseName(name);
      if (other?.kind === 'slice' && other.vault === vault && other.mailbox !== mailbox && other.mailbox !== spared)
        this.#disk.dropBlobs(task, name);
    }
  }

  /**
   * Stores a blob unless it exists. A Vault has at most two mailboxes: the current one, and one
   * that we may not know yet.
   */
  #storeIfAbsent(record: TaskRecord, parsed: BlobName, blob: StoredBlob): void {
    const { task, name } = blob;
    if (this.#disk.blob(task, name)) return;
    if (parsed.kind === 'slice' && !isForCurrentMailbox(record, parsed))
      this.#dropOtherMailboxes(task, parsed, mailboxOf(record));
    this.#store(blob);
  }
  #store(blob: StoredBlob): void {
    this.#disk.putBlob(blob);
    this.#arrivals.emit(`${blob.task}/${blob.name}`);
  }

  #countOtherResults(task: string, name: string): number {
    return this.#disk.blobSizes(task).filter((b) => b.name !== name && b.name.startsWith('result/')).length;
  }

  #validate(task: string, name: string, bytes: Uint8Array): { record: TaskRecord; parsed: BlobName } {
    const parsed = parseName(name);
    if (!parsed) throw invalid('no such kind of blob');
    if (bytes.length === 0 || bytes.length > maxBytesOf(parsed))
      throw invalid(`a ${parsed.kind} blob has at most ${maxBytesOf(parsed)} bytes`);
    if (parsed.kind === 'result' && parsed.digest !== blobDigest(bytes)) throw invalid('name and content do not agree');
    const record = this.#tasks.record(task);
    if (!record || !takesBlob(record, parsed))
      throw unavailableError('the task takes no blobs now, as far as this master knows');
    if (parsed.kind === 'slice' && !record.parts.some((p) => p.vault === parsed.vault))
      throw invalid('no such Vault in the task');
    return { record, parsed };
  }

  /** Returns undefined if no master has it. Throws CallError if the caller is not in the task. */
  async get(enterprise: string, task: string, name: string): Promise<Uint8Array | undefined> {
    const record = this.#tasks.record(task);
    if (!record || !involvesEnterprise(record, enterprise)) throw denied('you have no part in that task');
    if (isForCurrentMailbox(record, parseName(name)) && !this.local(task, name))
      // If it does not arrive in time, another master may still have it.
      await once(this.#arrivals, `${task}/${name}`, { signal: AbortSignal.timeout(AWAITED_MS) }).catch(() => undefined);
    return this.find(task, name);
  }
  local(task: string, name: string): Uint8Array | undefined {
    return this.#disk.blob(task, name);
  }

  /** Returns the local blob, or fetches it from a peer and stores it. */
  async find(task: string, name: string): Promise<Uint8Array | undefined> {
    const here = this.local(task, name);
    if (here || !parseName(name)) return here;
    const bytes = await firstDefined(this.#peers.map((peer) => this.#fetchFrom(peer, task, name)));
    if (bytes) this.#keepFetched(task, name, bytes);
    return bytes;
  }

  /** Stores a fetched blob only within the usual limits, so that a peer cannot fill the disk. */
  #keepFetched(task: string, name: string, bytes: Uint8Array): void {
    const record = this.#tasks.record(task);
    const parsed = parseName(name);
    if (!record || !parsed) return;
    if (this.#mayKeepFetched(record, parsed, { task, name }))
      this.#storeIfAbsent(record, parsed, { task, name, bytes });
  }

  #mayKeepFetched(record: TaskRecord, parsed: BlobName, { task, name }: Pick<StoredBlob, 'task' | 'name'>): boolean {
    if (parsed.kind === 'slice') return takesBlob(record, parsed) && isForCurrentMailbox(record, parsed);
    const hasRoom = takesBlob(record, parsed) && this.#countOtherResults(task, name) < MAX_RESULTS;
    return hasRoom || parsed.digest === record.sealedResult;
  }

  async #fetchFrom(peer: BlobPeer, task: string, name: string): Promise<Uint8Array | undefined> {
    try {
      const bytes = await peer.fetchBlob(task, name);
      const parsed = parseName(name);
      if (!bytes || !parsed || bytes.length > maxBytesOf(parsed)) return undefined;
      if (parsed.kind === 'result' && parsed.digest !== blobDigest(bytes)) return undefined;
      return bytes;
    } catch (thrown) {
      this.#logger.info({ peer: peer.index, ...errorFields(thrown) }, 'a blob could not be fetched from a peer');
      return undefined;
    }
  }

  /**
   * Drops finished tasks' slice blobs at once, and their results when the Task is deleted. The
   * result of a forgotten task stays until it is in the archive.
   */
  collectGarbage(objectExists: (uid: string) => boolean, mayBeForgotten = (_uid: string) => false): void {
    for (const task of this.#disk.blobTasks()) {
      const ended = this.#tasks.hasEnded(task);
      const isInState = ended !== undefined;
      const isStillNeeded = isInState ? !ended : mayBeForgotten(task);
      if (isStillNeeded) continue;
      if (ended && objectExists(task)) this.#disk.dropBlobs(task, 'slice/');
      else this.#disk.dropBlobs(task);
    }
  }
}
