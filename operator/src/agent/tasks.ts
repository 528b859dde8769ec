/** The agent's cache of its enterprise's tasks. Two masters have signed each record (rule N10). */
import { isDeepStrictEqual } from 'node:util';
import type { CertifiedLeaf } from '@scs/protocol/core';
import { taskOfLeaf } from '@scs/protocol/log';
import { isTerminal } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';
import type { MastersPort } from '@scs/proto';
import { errorCode, type Logger } from '@scs/runtime';
import { queueOfPool, type QueuedTask, type WarmPoolId } from './slices/warm-queue.ts';

export interface KnownTask {
  readonly record: TaskRecord;
  readonly heardAt: number;
}
/** Finished tasks stay in the cache up to this size, so that their slices can be cleaned up. */
const MAX_KNOWN = 10_000;
/** A restarted stream lists only unfinished tasks, so a task missing this long may have ended. */
const STALE_AFTER_MS = 60_000;
type Source = Pick<MastersPort, 'watchTasks' | 'getLeaf'>;

/**
 * Drops the other enterprises' Vaults from a wide task (a task over many Vaults) that is not
 * dispatched. They matter only for the order of dispatched tasks, and would fill the cache. The
 * agent reads only its own Vaults' parts in full, so only those have `reservedMicroRho`.
 */
const withoutOutline = (record: TaskRecord): TaskRecord => {
  if (!record.wide || record.state === 'dispatched') return record;
  const { survivors: _, ...rest } = record;
  return { ...rest, parts: record.parts.filter(({ reservedMicroRho }) => reservedMicroRho !== undefined) };
};

export class CertifiedTasks {
  readonly #masters: Source;
  readonly #known = new Map<string, KnownTask>();
  readonly #dispatched = new Map<string, TaskRecord>();
  readonly #queues = new Map<string, { readonly place: WarmPoolId; readonly line: readonly QueuedTask[] }>();
  readonly #now: () => number;
  constructor(masters: Source, now: () => number) {
    this.#masters = masters;
    this.#now = now;
  }

  /** Follows the masters' stream until the signal aborts. `onChange` gets the task's uid. */
  async follow(onChange: (uid: string) => void, signal: AbortSignal, log?: Logger): Promise<void> {
    for await (const leaf of this.#masters.watchTasks({ signal })) {
      try {
        onChange(this.#remember(leaf).record.uid);
      } catch (error) {
        // Don't throw: masters who could end the agent could keep a changed manifest from its
        // Vault.
        log?.warn({ code: errorCode(error) }, 'the masters certified a malformed task');
      }
    }
  }

  get(uid: string): KnownTask | undefined {
    return this.#known.get(uid);
  }

  /** Returns the task, and fetches it if it is unknown or stale, as it may have ended unnoticed. */
  async find(uid: string, signal: AbortSignal): Promise<KnownTask | undefined> {
    const known = this.#known.get(uid);
    if (known && (isTerminal(known.record.state) || this.#now() - known.heardAt < STALE_AFTER_MS)) return known;
    const leaf = await this.#masters.getLeaf(`task/${uid}`, { signal, timeoutMs: 10_000 });
    if (leaf) return this.#remember(leaf);
    // The masters have lost the task in a recovery, so no update will take it out of its queues.
    if (known && this.#known.get(uid) === known) this.#forget(uid);
    return undefined;
  }

  /** Returns a pool's queue. Every waiting slice asks for it, so it is cached until it changes. */
  queueFor(place: WarmPoolId): readonly QueuedTask[] {
    const key = JSON.stringify(place);
    const line = this.#queues.get(key)?.line ?? queueOfPool([...this.#dispatched.values()], place);
    this.#queues.set(key, { place, line });
    return line;
  }

  #remember(leaf: CertifiedLeaf): KnownTask {
    const task = { record: withoutOutline(taskOfLeaf(leaf)), heardAt: this.#now() };
    this.#known.delete(task.record.uid);
    this.#known.set(task.record.uid, task);
    this.#trackDispatch(task.record);
    if (this.#known.size > MAX_KNOWN) this.#forgetOldestFinished();
    return task;
  }

  #forget(uid: string): void {
    this.#known.delete(uid);
    this.#dispatched.delete(uid);
    this.#queues.clear();
  }

  /** Updates the dispatched tasks, and drops each cached queue in which this task has changed. */
  #trackDispatch(record: TaskRecord): void {
    const before = this.#dispatched.get(record.uid);
    const now = record.state === 'dispatched' ? record : undefined;
    if (now) this.#dispatched.set(record.uid, now);
    else this.#dispatched.delete(record.uid);
    const entry = (one: TaskRecord | undefined, place: WarmPoolId): QueuedTask | undefined =>
      one && queueOfPool([one], place)[0];
    for (const [key, { place }] of this.#queues)
      if (!isDeepStrictEqual(entry(before, place), entry(now, place))) this.#queues.delete(key);
  }

  #forgetOldestFinished(): void {
    for (const [uid, { record }] of this.#known) {
      if (!isTerminal(record.state)) continue;
      this.#known.delete(uid);
      return;
    }
  }
}
