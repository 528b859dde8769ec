/**
 * Adds the time at which each Vault released its output to a Task's status. The record has only the
 * height of that block. So a time is read from the log once, and the status keeps it from then on.
 */
import type { Block } from '@scs/protocol/log';
import type { TaskStatus } from '@scs/protocol/resources';
import type { TaskRecord } from '@scs/protocol/task';
import { BoundedMap } from '@scs/runtime';

type BlockSource = (height: bigint) => Promise<Block | undefined>;

const withTimes = (status: TaskStatus, times: ReadonlyMap<string, string | undefined>): TaskStatus => ({
  ...status,
  vaults: status.vaults?.map((part) => {
    const releasedAt = times.get(part.vault);
    return releasedAt === undefined ? part : { ...part, releasedAt };
  }),
});
const timesIn = (status: TaskStatus | undefined) =>
  new Map(status?.vaults?.map(({ vault, releasedAt }) => [vault, releasedAt]));

/** Copies the release times that the Task's current status shows into the wanted status. */
export const withShownTimes = (wanted: TaskStatus, shown: TaskStatus | undefined): TaskStatus =>
  withTimes(wanted, timesIn(shown));

export class ReleaseTimes {
  readonly #blockAt: BlockSource;
  /** Caches the blocks' times, because one block decides the releases of many Vaults and tasks. */
  readonly #byHeight = new BoundedMap<bigint, string | undefined>(1_024);

  constructor(blockAt: BlockSource) {
    this.#blockAt = blockAt;
  }

  async addMissing(status: TaskStatus, { parts }: TaskRecord): Promise<TaskStatus> {
    const times = timesIn(status);
    for (const { vault, release } of parts)
      if (release && times.get(vault) === undefined) times.set(vault, await this.#timeOf(release.height));
    return withTimes(status, times);
  }

  async #timeOf(height: bigint): Promise<string | undefined> {
    if (this.#byHeight.has(height)) return this.#byHeight.get(height);
    // A status must not wait for a damaged archive, which has its own check.
    const block = await this.#blockAt(height).catch(() => undefined);
    const time = block && new Date(block.time).toISOString();
    this.#byHeight.set(height, time);
    return time;
  }
}
