/**
 * Follows the latest certified record of one task from the masters (rule N6). The record arrives as
 * a leaf of the masters' state, whose proof their client has already verified.
 */
import type { CertifiedLeaf } from '@scs/protocol/core';
import type { Genesis, Policy } from '@scs/protocol/governance';
import { decodeRecord, taskOfLeaf, type TaskReading } from '@scs/protocol/log';
import type { TaskRecord } from '@scs/protocol/task';
import type { MastersPort } from '@scs/proto';
import { errorCode } from '@scs/runtime';
import { ChangeNotifier } from './changes.ts';
import { backOff } from './back-off.ts';
import { readLeaf, type LeafReader } from './read-leaf.ts';

/** A task that ended while no master was reachable has left the stream, so it is also polled. */
const POLL_INTERVAL_MS = 15_000;

export class TaskView {
  /** The policy at the task's admission (G1). It is set before the first record. */
  policy: Policy | undefined;
  #height = -1n;
  #record: TaskRecord | undefined;
  readonly #changes = new ChangeNotifier();

  get latest(): TaskRecord | undefined {
    return this.#record;
  }

  take(leaf: CertifiedLeaf): void {
    const { height } = leaf.certificate.head;
    if (height <= this.#height) return;
    this.#height = height;
    this.#record = taskOfLeaf(leaf);
    this.#changes.announce();
  }

  /** Waits for a record that matches. Returns undefined if `signal` aborts. */
  async until(fits: (record: TaskRecord) => boolean, signal: AbortSignal): Promise<TaskRecord | undefined> {
    while (!signal.aborted) {
      if (this.#record && fits(this.#record)) return this.#record;
      await this.#changes.next(signal);
    }
    return undefined;
  }
}

interface TaskFollowOptions extends LeafReader {
  readonly masters: MastersPort;
  readonly genesis: Genesis;
  readonly task: string;
  /** A Vault's `namespace/name`, or the address of an aggregator's enterprise. */
  readonly subject: string;
}
/** Returns the policy of that version, or undefined if the signal aborts. */
export const policyFor = async (
  { policyVersion }: Pick<TaskRecord, 'policyVersion'>,
  following: TaskFollowOptions,
): Promise<Policy | undefined> =>
  policyVersion === following.genesis.policy.version
    ? following.genesis.policy
    : readLeaf(following, `policy/${policyVersion}`, (value) => decodeRecord('policy', value).policy);
const acceptLeaf = async (view: TaskView, leaf: CertifiedLeaf, following: TaskFollowOptions): Promise<void> => {
  const policy = view.policy ?? (await policyFor(taskOfLeaf(leaf), following));
  if (!policy) return;
  view.policy = policy;
  view.take(leaf);
};

/**
 * Selects what to read of a wide task, which asks so many Vaults that its record is split. An
 * enclave follows only its own Vault's part, and the set of slices that mask their outputs
 * together.
 */
const readingOf = ({ subject }: TaskFollowOptions): TaskReading => ({
  vaults: [subject],
  attestations: true,
  set: true,
});

const watch = async (view: TaskView, following: TaskFollowOptions): Promise<void> => {
  const { masters, task, signal } = following;
  for await (const leaf of masters.watchTasks({ uid: task, reading: readingOf(following), signal }))
    if (leaf.key === `task/${task}`) await acceptLeaf(view, leaf, following);
};
const pollTask = async (view: TaskView, following: TaskFollowOptions): Promise<void> => {
  const { masters, task, clock, log, signal } = following;
  for (let failures = 0; !signal.aborted;) {
    try {
      const leaf = await masters.getLeaf(`task/${task}`, { reading: readingOf(following), signal });
      if (leaf) await acceptLeaf(view, leaf, following);
      failures = 0;
      await clock.sleep(POLL_INTERVAL_MS, signal);
    } catch (error) {
      if (signal.aborted) return;
      log.warn({ code: errorCode(error) }, 'the task could not be looked up');
      await backOff(failures++, { clock, signal });
    }
  }
};

/** Follows the task until `signal` aborts, and then resolves `ended`. */
export const followTask = (
  following: TaskFollowOptions,
): { readonly view: TaskView; readonly ended: Promise<unknown> } => {
  const view = new TaskView();
  return { view, ended: Promise.all([watch(view, following), pollTask(view, following)]) };
};
