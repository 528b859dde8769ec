/**
 * Decides when this master proposes a block. The masters have a turn order for each height. Once
 * commands are due, the first may propose at once, and each later one waits one timeout longer.
 */
import type { Command } from '@scs/protocol/log';
import { backoffMs, monotonic, type Clock } from '@scs/runtime';
import type { BlockProposer } from './blocks/block-proposer.ts';
import type { WaitingCommands } from './blocks/waiting-commands.ts';
import type { PeerMonitor } from './peer-monitor.ts';
import type { RegisterWatch } from './register-watch.ts';
import type { Replica } from './replica.ts';

interface ProposalSchedulerOptions {
  readonly index: number;
  readonly replica: Pick<Replica, 'height'>;
  readonly commands: WaitingCommands;
  readonly proposer: BlockProposer;
  readonly watch: RegisterWatch;
  readonly peerMonitor: PeerMonitor;
  /** Returns the masters in the order in which they may propose the next block. */
  readonly turnOrder: () => readonly number[];
  readonly onFailure: (thrown: unknown) => void;
  readonly clock: Clock;
  readonly random: () => number;
  readonly signal: AbortSignal;
}

/**
 * A turn lapses after the longer of two times: `ms`, and `anchorings` times as long as the register
 * typically takes to accept a signed block.
 */
const TURN_TIMEOUT = { ms: 2_000, anchorings: 3 } as const;
/** Undecided commands are forwarded this often, because the other masters may have missed them. */
const FORWARD_INTERVAL_MS = 500;
const MAX_FORWARDED = 200;
/** The turn timer restarts after this much idle time. Callers retry a late command sooner. */
const QUIET_MS = 10_000;
/** The backoff between unsigned proposals. Each one stays on disk until its signature expires. */
const REPROPOSE_BACKOFF = { baseMs: 50, capMs: 5_000 };

export class ProposalScheduler {
  readonly #options: ProposalSchedulerOptions;
  /** When work was first and last pending on top of the last block, on the monotonic clock. */
  #dueSince = -Infinity;
  #dueAt = -Infinity;
  #forwardedAt = -Infinity;
  /** The decided height on top of which a proposal is under way. */
  #proposingAfter: bigint | undefined;
  /** The number of refused proposals at this height. */
  #refusals = 0;

  constructor(options: ProposalSchedulerOptions) {
    this.#options = options;
  }

  /** Proposes at once in this master's turn, or later if the others let their turns lapse. */
  proposeIfDue(): void {
    const { index, replica, commands, proposer, watch, peerMonitor } = this.#options;
    // A block for the next height has both signatures, and the register may still accept it.
    if (watch.expects(replica.height() + 1n)) return;
    const due = proposer.due();
    if (due.length === 0 && commands.size() === 0) return;
    const dueMs = this.#markDue();
    if (dueMs >= FORWARD_INTERVAL_MS) this.#forwardAgain(due);
    if (!this.mayPropose(index) || peerMonitor.allUnreachable() || proposer.shouldLinger(due, dueMs)) return;
    this.#proposeInBackground(dueMs);
  }

  /** Whether the master's turn to propose has come. Calling this marks work as pending. */
  mayPropose(master: number): boolean {
    const { watch, turnOrder } = this.#options;
    const timeoutMs = Math.max(TURN_TIMEOUT.ms, TURN_TIMEOUT.anchorings * watch.typicalAnchoringMs());
    const dueMs = this.#markDue();
    return dueMs >= turnOrder().indexOf(master) * timeoutMs;
  }

  wasDueWithin(ms: number): boolean {
    return monotonic(this.#options.clock) - this.#dueAt <= ms;
  }

  blockDecided(): void {
    this.#dueAt = -Infinity;
    this.#refusals = 0;
  }

  /** Records that work is pending and returns for how long it has been. */
  #markDue(): number {
    const now = monotonic(this.#options.clock);
    if (now - this.#dueAt > QUIET_MS) this.#dueSince = now;
    this.#dueAt = now;
    return now - this.#dueSince;
  }

  #forwardAgain(due: readonly Command[]): void {
    const { commands, peerMonitor, clock } = this.#options;
    const now = monotonic(clock);
    if (now - this.#forwardedAt < FORWARD_INTERVAL_MS) return;
    this.#forwardedAt = now;
    const withCallers = commands.withCallers().map(({ command }) => command);
    peerMonitor.forward([...withCallers, ...due].slice(0, MAX_FORWARDED));
  }

  /** The caller does not wait, because peers may be slow and another block may win meanwhile. */
  #proposeInBackground(dueMs: number): void {
    const { replica, proposer, onFailure, clock, random, signal } = this.#options;
    const height = replica.height();
    if (this.#proposingAfter === height) return;
    this.#proposingAfter = height;
    void proposer
      .next(dueMs)
      .then(async (outcome) => {
        if (outcome !== 'refused') return;
        this.#refusals += 1;
        await clock.sleep(backoffMs(this.#refusals, REPROPOSE_BACKOFF, random), signal);
      })
      .catch(onFailure)
      .finally(() => {
        if (this.#proposingAfter === height) this.#proposingAfter = undefined;
      });
  }
}
