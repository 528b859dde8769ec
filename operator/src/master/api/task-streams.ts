/**
 * Implements WatchTasks, which streams leaves: tasks' records with their Merkle proofs. Leaves are
 * built when they are sent, so each has the latest certified root and repeated changes are
 * coalesced. A stream queues at most one entry per task, and is closed if its client stops reading.
 *
 * A wide task asks many Vaults, and has a part for each. A stream gets a wide task only when its
 * stage (`stageOf`) changes, or the part of a Vault that the client has named. Otherwise each
 * Vault's step would be sent to every other Vault.
 */
import { create } from '@bufbuild/protobuf';
import { status, type ServerWritableStream } from '@grpc/grpc-js';
import { CertifiedLeafSchema, leafToWire, type CertifiedLeaf, type WatchTasksRequest } from '@scs/proto';
import { digest, encodeCanonical } from '@scs/protocol/core';
import { partPiece, pieceKey, readsVault } from '@scs/protocol/log';
import { hasStarted, isTerminal } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import { monotonic, type Clock } from '@scs/runtime';
import type { Log } from '../log/log.ts';
import { involvesEnterprise, type TaskIndex } from '../task-index.ts';
import { invalid, resourceExhausted } from './call-error.ts';

type Call = ServerWritableStream<WatchTasksRequest, CertifiedLeaf>;
interface Stream {
  readonly call: Call;
  /** Undefined for a master, which sees all tasks. */
  readonly enterprise: string | undefined;
  readonly reads: (vault: string) => boolean;
  /** The uids of the tasks that are still to be sent. */
  readonly pending: Set<string>;
  /** Set while the call's buffer is full. */
  blockedSince: number | undefined;
}
const ALL_TASKS = '';
/** A task's uid, or empty for all tasks. */
const UID = /^[0-9a-f-]{0,64}$/;
const MAX_BLOCKED_MS = 30_000;
const POLL_MS = 1_000;
const MAX_STREAMS_PER_CALLER = 4_096;

const MAX_NAMED_VAULTS = 64;

/**
 * A digest of the fields that every reader of a wide task acts on. It drops or summarizes the
 * fields that list Vaults. It also leaves out the deadline, which moves with each Vault's step.
 */
const stageOf = (record: TaskRecord): string => {
  const {
    parts: _parts,
    leftOut: _leftOut,
    survivors,
    maskSet,
    reviews: _reviews,
    deadline: _deadline,
    ...head
  } = record;
  const set = [survivors?.length ?? 0, maskSet?.number ?? 0, maskSet?.stage ?? ''];
  return digest('stage', encodeCanonical([head, set, hasStarted(record)]));
};

export class TaskStreams {
  readonly #log: Pick<Log, 'leaf' | 'height'>;
  readonly #tasks: TaskIndex;
  readonly #clock: Clock;
  /** The streams that watch all tasks, and those that watch one task, by its uid. */
  readonly #watchingAll = new Set<Stream>();
  readonly #watchingOne = new Map<string, Set<Stream>>();
  readonly #countByCaller = new Map<string, number>();
  /** The stage of each unfinished wide task that all of its streams were last told of. */
  readonly #stages = new Map<string, string>();
  /** All streams share the leaves that were built at the current height. */
  #leaves = { height: -1n, byUid: new Map<string, CertifiedLeaf | undefined>() };

  constructor(log: Pick<Log, 'leaf' | 'height' | 'onDecided'>, tasks: TaskIndex, clock: Clock) {
    this.#log = log;
    this.#tasks = tasks;
    this.#clock = clock;
    log.onDecided(({ touched }) => {
      const uids = touched.filter((key) => key.startsWith('task/')).map((key) => key.slice('task/'.length));
      // Agents assign pods to one block's tasks in this order, so they must arrive in it.
      if (uids.length > 0) setImmediate(() => this.#changed(uids.toSorted(), touched));
    });
  }

  /** Throws CallError if the uid is invalid or the caller has too many streams. */
  open(call: Call, identity: string, enterprise: string | undefined): void {
    if (!UID.test(call.request.uid)) throw invalid('no such task');
    if (call.request.vaults.length > MAX_NAMED_VAULTS) throw invalid('too many Vaults');
    const count = this.#countByCaller.get(identity) ?? 0;
    if (count >= MAX_STREAMS_PER_CALLER) throw resourceExhausted('too many streams');
    this.#countByCaller.set(identity, count + 1);
    const { uid } = call.request;
    const stream: Stream = {
      call,
      enterprise,
      reads: readsVault(call.request),
      pending: new Set(),
      blockedSince: undefined,
    };
    this.#watchersOf(uid).add(stream);
    call.on('close', () => this.#close(stream, identity, uid));
    call.on('cancelled', () => call.end());
    call.on('drain', () => {
      stream.blockedSince = undefined;
      this.#sendPending(stream);
    });
    const initialTasks = uid === ALL_TASKS ? this.#tasks.unfinished() : [uid];
    for (const task of initialTasks) if (this.#maySee(stream, task)) stream.pending.add(task);
    this.#sendPending(stream);
  }

  /** Ends all streams while this master is isolated, so that clients switch to another master. */
  async endWhile(isAlone: () => boolean, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const streams = isAlone()
        ? [this.#watchingAll, ...this.#watchingOne.values()].flatMap((group) => [...group])
        : [];
      for (const { call } of streams) call.end();
      await this.#clock.sleep(POLL_MS, signal);
    }
  }

  #watchersOf(uid: string): Set<Stream> {
    if (uid === ALL_TASKS) return this.#watchingAll;
    const watchers = this.#watchingOne.get(uid) ?? new Set<Stream>();
    this.#watchingOne.set(uid, watchers);
    return watchers;
  }

  #close(stream: Stream, identity: string, uid: string): void {
    const watchers = this.#watchersOf(uid);
    watchers.delete(stream);
    if (watchers.size === 0) this.#watchingOne.delete(uid);
    this.#countByCaller.set(identity, Math.max(0, (this.#countByCaller.get(identity) ?? 1) - 1));
  }

  #maySee({ enterprise }: Stream, uid: string): boolean {
    const record = this.#tasks.record(uid);
    return record !== undefined && (enterprise === undefined || involvesEnterprise(record, enterprise));
  }

  /** Returns the Vaults whose parts changed, or undefined if the change concerns every reader. */
  #changedVaults(uid: string, touched: readonly string[]): readonly string[] | undefined {
    const record = this.#tasks.record(uid);
    if (!record?.wide) return undefined;
    const before = this.#stages.get(uid);
    const stage = stageOf(record);
    if (isTerminal(record.state)) this.#stages.delete(uid);
    else this.#stages.set(uid, stage);
    if (stage !== before) return undefined;
    const prefix = pieceKey(uid, partPiece(''));
    return touched.filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));
  }

  #changed(uids: readonly string[], touched: readonly string[]): void {
    const dirty = new Set<Stream>();
    for (const uid of uids) {
      const vaults = this.#changedVaults(uid, touched);
      for (const stream of [...this.#watchingAll, ...(this.#watchingOne.get(uid) ?? [])]) {
        if (!this.#maySee(stream, uid)) continue;
        if (vaults && !vaults.some(stream.reads)) continue;
        stream.pending.add(uid);
        dirty.add(stream);
      }
    }
    for (const stream of dirty) this.#sendPending(stream);
  }

  /** Writes the stream's pending tasks until its buffer is full. */
  #sendPending(stream: Stream): void {
    const { call, pending } = stream;
    if (call.destroyed || call.writableEnded) return;
    if (stream.blockedSince !== undefined) {
      // Emit an error, because a client is never told of a destroyed stream and would wait forever.
      if (monotonic(this.#clock) - stream.blockedSince > MAX_BLOCKED_MS)
        call.emit(
          'error',
          Object.assign(resourceExhausted('the stream is not read'), { code: status.RESOURCE_EXHAUSTED }),
        );
      return;
    }
    for (const uid of pending) {
      pending.delete(uid);
      const leaf = this.#leafOf(uid);
      if (leaf && !call.write(leaf)) {
        stream.blockedSince = monotonic(this.#clock);
        return;
      }
    }
  }

  #leafOf(uid: string): CertifiedLeaf | undefined {
    if (this.#leaves.height !== this.#log.height()) this.#leaves = { height: this.#log.height(), byUid: new Map() };
    if (!this.#leaves.byUid.has(uid)) {
      const leaf = this.#log.leaf(`task/${uid}`);
      this.#leaves.byUid.set(uid, leaf && create(CertifiedLeafSchema, leafToWire(leaf)));
    }
    return this.#leaves.byUid.get(uid);
  }

  count(): number {
    return [...this.#countByCaller.values()].reduce((a, b) => a + b, 0);
  }
}
