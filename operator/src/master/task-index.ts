/**
 * Indexes tasks by state. It follows the log's changes, so that nothing has to scan the state.
 *
 * The records of finished tasks are evicted from memory, so reading them takes the disk.
 */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { awaitedVaults, isTerminal } from '@scs/protocol/rules';
import { isHeld, type TaskRecord } from '@scs/protocol/task';
import type { Log } from './log/log.ts';

/**
 * Returns whether a task uses Vaults and pods. A training counts in place of its rounds. A task
 * does not count while it waits for the approval of Vaults' owners (`hold`) or for absent Vaults to
 * return, which may take days.
 */
const isRunning = (record: TaskRecord): boolean =>
  ['accepted', 'resolving', 'dispatched'].includes(record.state) &&
  !record.spec.round &&
  !(isHeld(record) && record.hold.hasWaited) &&
  awaitedVaults(record).length === 0;

const addTo = <Key>(index: Map<Key, Set<string>>, key: Key, uid: string): void => {
  const uids = index.get(key) ?? new Set<string>();
  uids.add(uid);
  index.set(key, uids);
};

export class TaskIndex {
  readonly #log: Pick<Log, 'state' | 'onDecided'>;
  readonly #unfinished = new Set<string>();
  /** The uids of each namespace's running tasks. */
  readonly #running = new Map<string, Set<string>>();
  readonly #uidsByState = new Map<TaskRecord['state'], Set<string>>();

  constructor(log: Pick<Log, 'state' | 'onDecided'>) {
    this.#log = log;
    const { map } = log.state();
    for (const key of map.keys()) if (!map.isEvicted(key)) this.#update(key);
    log.onDecided(({ touched }) => {
      for (const key of touched) this.#update(key);
    });
  }

  /** Adds the finished tasks to the counts. They are on disk, so a start does not wait for them. */
  async countFinished(signal: AbortSignal): Promise<void> {
    for (const key of this.#log.state().map.keys()) {
      if (signal.aborted) return;
      if (!key.startsWith('task/')) continue;
      this.#update(key);
      await yieldToEventLoop();
    }
  }

  #update(key: string): void {
    if (!key.startsWith('task/')) return;
    const uid = key.slice('task/'.length);
    const record = this.#log.state().head(uid);
    for (const uids of [...this.#uidsByState.values(), ...this.#running.values()]) uids.delete(uid);
    this.#unfinished.delete(uid);
    if (!record) return;
    if (!isTerminal(record.state)) {
      this.#unfinished.add(uid);
      if (isRunning(this.record(uid)!)) addTo(this.#running, record.namespace, uid);
    }
    addTo(this.#uidsByState, record.state, uid);
  }

  record(uid: string): TaskRecord | undefined {
    return this.#log.state().get('task', uid);
  }
  /** Returns undefined for an unknown task. It never reads the disk. */
  hasEnded(uid: string): boolean | undefined {
    if (this.#log.state().map.isEvicted(`task/${uid}`)) return true;
    const record = this.record(uid);
    return record && isTerminal(record.state);
  }
  unfinished(): Iterable<string> {
    return this.#unfinished;
  }
  runningIn(namespace: string): number {
    return this.#running.get(namespace)?.size ?? 0;
  }
  counts(): ReadonlyMap<TaskRecord['state'], ReadonlySet<string>> {
    return this.#uidsByState;
  }
}

/** Returns whether the enterprise has a Vault in the task or may aggregate it. */
export const involvesEnterprise = (record: TaskRecord, enterprise: string): boolean =>
  record.parts.some((p) => p.enterprise === enterprise) || record.aggregators?.includes(enterprise) === true;
