/**
 * Proposes that an epoch's finished items be forgotten once their retention time has passed (rule
 * T9). The rules check each item, so this only has to find them. An item is a record of the
 * state, such as a task or a settlement batch. To forget it is to move it into the archive.
 */
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import { retentionMs, type Genesis } from '@scs/protocol/governance';
import type { State } from '@scs/protocol/log';
import { epochOfFinished, isEpochPastRetention, nextArchiveBatch, policyInForce } from '@scs/protocol/rules';
import { errorFields, type Clock, type Logger } from '@scs/runtime';
import type { Log } from '../log/log.ts';
import { isSettlementShown } from '../projection/settlement-object.ts';

export interface BatchProposerOptions {
  readonly log: Pick<Log, 'state' | 'onDecided' | 'propose' | 'isPrimary'>;
  readonly genesis: Genesis;
  readonly clock: Clock;
  readonly logger: Logger;
}
interface FinishedItems {
  /** Each item with its rank. */
  readonly ranks: Map<string, number>;
  /** The wall-clock time before which the epoch is not tried again. */
  notBefore: number;
}

const EVERY_MS = 2_000;
/**
 * A master other than the primary proposes this much later. It is also the longest pause before the
 * items that could not be forgotten are tried again.
 */
const PATIENCE_MS = 3_600_000;
const KEYS_PER_TURN = 200;

/**
 * Items are forgotten in the order of this rank. A training goes before its rounds, the tasks of
 * one settlement batch stay together, and all other items go last.
 */
const rankOf = (state: State, item: string): number => {
  if (!item.startsWith('task/')) return Number.MAX_SAFE_INTEGER;
  const { training, batch } = state.head(item.slice('task/'.length))!;
  return training ? -1 : Number(batch ?? 0n);
};

export class BatchProposer {
  readonly #options: BatchProposerOptions;
  readonly #byEpoch = new Map<number, FinishedItems>();

  constructor(options: BatchProposerOptions) {
    this.#options = options;
    options.log.onDecided(({ touched }) => touched.forEach((key) => this.#noteIfFinished(key)));
  }

  /** Runs until the signal aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#options;
    let hasRead = false;
    while (!signal.aborted) {
      try {
        if (!hasRead) await this.readState(signal);
        hasRead = true;
        await this.proposeDue(signal);
      } catch (error) {
        logger.error(errorFields(error), 'finished tasks could not be forgotten; it is tried again');
      }
      await clock.sleep(EVERY_MS, signal);
    }
  }

  /** Finds the items that had finished before this master started. */
  async readState(signal: AbortSignal): Promise<void> {
    let keys = 0;
    for (const key of this.#options.log.state().map.keys()) {
      keys += 1;
      if (keys % KEYS_PER_TURN === 0) await yieldToEventLoop();
      if (signal.aborted) return;
      this.#noteIfFinished(key);
    }
  }
  #noteIfFinished(item: string): void {
    const state = this.#options.log.state();
    const epoch = epochOfFinished(state, item);
    if (epoch === undefined) return;
    const items = this.#byEpoch.get(epoch) ?? { ranks: new Map(), notBefore: 0 };
    items.ranks.set(item, rankOf(state, item));
    this.#byEpoch.set(epoch, items);
  }

  /** Proposes one archive batch after the other, until nothing is due or a proposal fails. */
  async proposeDue(signal: AbortSignal): Promise<void> {
    const { log, genesis, clock } = this.#options;
    const retryAfterMs = Math.min(PATIENCE_MS, retentionMs(policyInForce({ genesis, state: log.state() })));
    const oldestFirst = [...this.#byEpoch].toSorted(([a], [b]) => a - b);
    for (const [epoch, items] of oldestFirst) {
      const followerDelayMs = log.isPrimary() ? 0 : PATIENCE_MS;
      const time = clock.now() - followerDelayMs;
      if (clock.now() < items.notBefore) continue;
      if (!isEpochPastRetention(epoch, { genesis, state: log.state(), time })) continue;
      const hasSucceeded = await this.#forgetAll(items, time, signal);
      if (!hasSucceeded) return;
      for (const item of items.ranks.keys()) if (!log.state().map.has(item)) items.ranks.delete(item);
      items.notBefore = clock.now() + retryAfterMs;
      if (items.ranks.size === 0) this.#byEpoch.delete(epoch);
    }
  }

  /** Returns false if a proposal failed. Skips settlements that still have a Kubernetes object. */
  async #forgetAll({ ranks }: FinishedItems, time: number, signal: AbortSignal): Promise<boolean> {
    const { log, genesis } = this.#options;
    let remaining = [...ranks]
      .toSorted(([, a], [, b]) => a - b)
      .map(([item]) => item)
      .filter((item) => !isSettlementShown(log.state(), item));
    while (!signal.aborted) {
      const command = nextArchiveBatch(remaining, { genesis, state: log.state(), time });
      if (!command) return true;
      const outcome = await log.propose(command);
      if (!outcome.ok) return false;
      const lastForgotten = command.items.at(-1)!;
      remaining = remaining.slice(remaining.indexOf(lastForgotten) + 1);
    }
    return false;
  }
}
