/**
 * Tells whether the group is idle, in which case a master asks its chain node only every few minutes
 * (docs/design/settlement.md, "Requests to the node"). This affects only speed and cost. A group without a chain is
 * never idle.
 */
import { leafKinds } from '@scs/protocol/core';
import type { Command, State } from '@scs/protocol/log';
import { economyIn } from '@scs/protocol/rules';
import { monotonic, type Clock } from '@scs/runtime';

/** A group is idle after this long without a command that somebody asked for. */
export const QUIET_MS = 300_000;
/** The masters give these commands to themselves, whether or not anybody uses the group. */
const HOUSEKEEPING: ReadonlySet<Command['type']> = new Set(['tick', 'chain.observed', 'records.forget']);

/**
 * Whether the blockchain has caught up with the masters: it has settled every batch of Tasks, and
 * has taken every leaf (a numbered record for its contracts) of each kind.
 */
const hasLandedAll = (state: State): boolean => {
  const { chain, nextBatch } = state.must('meta');
  const { landed, next } = economyIn(state);
  return chain?.settled === nextBatch - 1n && leafKinds.every((kind) => landed[kind] === next[kind] - 1n);
};

export interface ActivityOptions {
  readonly state: () => State;
  /** The commands that wait for a block. */
  readonly pending: () => readonly Command[];
  /** The number of Tasks that wait to be admitted. */
  readonly waiting: () => number;
  readonly clock: Clock;
}

export class Activity {
  readonly #options: ActivityOptions;
  #activeAt: number;
  constructor(options: ActivityOptions) {
    this.#options = options;
    this.#activeAt = monotonic(options.clock);
  }

  note(commands: readonly Command[]): void {
    if (commands.some(({ type }) => !HOUSEKEEPING.has(type))) this.#activeAt = monotonic(this.#options.clock);
  }

  isIdle(): boolean {
    const { state, pending, waiting, clock } = this.#options;
    this.note(pending());
    return monotonic(clock) - this.#activeAt >= QUIET_MS && waiting() === 0 && hasLandedAll(state());
  }
}
