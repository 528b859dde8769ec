/**
 * Limits each sender's Tasks without a result (rule N12). Such a Task is free for its sender, but
 * its blocks cost the masters gas.
 *
 * A sender is a Kubernetes user in a namespace. The API server vouches for both, whereas a rejected
 * Task may name any submitter. Each master counts from the decided blocks, so all three agree.
 */
import type { Command, State } from '@scs/protocol/log';
import { isTerminal } from '@scs/protocol/rules';
import type { TaskRecord } from '@scs/protocol/task';

export const SENDER_RATE = { atOnce: 128, everyMs: 600_000 } as const;
/** A bucket that takes longer than this to drain has no place left. */
const FULL_BACKLOG_MS = (SENDER_RATE.atOnce - 1) * SENDER_RATE.everyMs;

export interface Sender {
  readonly namespace: string;
  readonly user: string;
}

const PAID_STATES = new Set<TaskRecord['state']>(['verifying', 'awaiting_settlement', 'challenged', 'completed']);
const keyOf = ({ namespace, user }: Sender): string => `${namespace}/${user}`;

export class SenderLimits {
  /** Each sender has a leaky bucket. This is the log time at which it will be empty. */
  readonly #emptyAt = new Map<string, number>();
  /** The senders of the Tasks that may still get a result, by uid. */
  readonly #open = new Map<string, string>();
  /** When a result last freed a place of a sender that had none. */
  readonly #freedAt = new Map<string, number>();

  /** Returns how many more of the sender's Tasks may be admitted now. */
  left(sender: Sender, nowMs: number): number {
    const backlogMs = Math.max(0, (this.#emptyAt.get(keyOf(sender)) ?? 0) - nowMs);
    return SENDER_RATE.atOnce - Math.ceil(backlogMs / SENDER_RATE.everyMs);
  }

  /** Returns when the sender's limit last let go, or will. A result frees a place, and time does. */
  hasRoomSince(sender: Sender): number {
    const key = keyOf(sender);
    const drainsAt = (this.#emptyAt.get(key) ?? -Infinity) - FULL_BACKLOG_MS;
    return Math.max(drainsAt, this.#freedAt.get(key) ?? -Infinity);
  }

  /** An admission takes a place, and a result gives it back. `state` is the one after the block. */
  decided(commands: readonly Command[], state: State): void {
    const { time } = state.must('meta');
    for (const [sender, emptyAt] of this.#emptyAt) if (emptyAt <= time) this.#emptyAt.delete(sender);
    for (const command of commands)
      if (command.type === 'task.admit' && !this.#open.has(command.uid)) this.#take(command.uid, keyOf(command), time);
    for (const [uid, sender] of this.#open) {
      const taskState = state.head(uid)?.state;
      const isPaid = taskState !== undefined && PAID_STATES.has(taskState);
      if (isPaid) this.#giveBack(sender, time);
      if (isPaid || taskState === undefined || isTerminal(taskState)) this.#open.delete(uid);
    }
  }

  #take(uid: string, sender: string, time: number): void {
    const { atOnce, everyMs } = SENDER_RATE;
    // Blocks from before the limit, or from a master that has just started, must not lock a sender out for days.
    this.#emptyAt.set(sender, Math.min((this.#emptyAt.get(sender) ?? time) + everyMs, time + atOnce * everyMs));
    this.#open.set(uid, sender);
  }

  #giveBack(sender: string, time: number): void {
    const emptyAt = this.#emptyAt.get(sender);
    if (emptyAt === undefined) return;
    if (emptyAt - time > FULL_BACKLOG_MS) this.#freedAt.set(sender, time);
    this.#emptyAt.set(sender, emptyAt - SENDER_RATE.everyMs);
  }
}
