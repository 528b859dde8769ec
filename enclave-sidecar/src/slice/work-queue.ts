/**
 * Passes work from the slice to its executor, one item at a time. Each item has a round number, and
 * results of other rounds are ignored. An executor that restarts gets its work again. `finish`
 * returns only when there is new work or the slice is over, because the pod ends when the executor
 * exits.
 */
import { ChangeNotifier } from '../changes.ts';

export interface WorkItem {
  readonly task: string;
  readonly submitter: string;
  readonly plan: Uint8Array;
  readonly snapshot: string;
  readonly laterSegments?: { readonly path: string; readonly removes: boolean }[];
  readonly linked?: { readonly name: string; readonly path: string }[];
  readonly eligible: string;
  readonly memoryLimitBytes: bigint;
  readonly timeoutMs: number;
  readonly module?: Uint8Array;
  readonly parameters?: number[];
  readonly bandSubjects?: number;
  readonly shareSubjects?: number;
}
/** A work item as the executor receives it. */
export interface GivenWork extends WorkItem {
  readonly round: number;
}
export type WorkResult =
  | {
      readonly kind: 'cells';
      readonly cells: readonly bigint[];
      readonly audience: Uint8Array;
      readonly features?: Uint8Array;
      readonly program: string;
      readonly overran?: true;
    }
  | { readonly kind: 'failed'; readonly code: string; readonly message: string };
export interface WorkReply {
  readonly released: boolean;
  readonly code: string;
  readonly message: string;
}
export interface WorkObserver {
  /** The executor has the work, and begins to read its records. */
  onTaken(): void;
  onOverrun(): Promise<void>;
}
type ExecutorQueueState =
  /** No work is waiting: none has been offered, or it was finished or withdrawn. */
  | { readonly kind: 'idle' }
  | {
      readonly kind: 'offered';
      readonly item: WorkItem;
      readonly take: (result: WorkResult) => void;
      readonly round: number;
    }
  | { readonly kind: 'over'; readonly reply: WorkReply };

const RUN_AGAIN: WorkReply = { released: false, code: 'RunAgain', message: 'There are more subjects to count.' };

/** The executor's side of a queue. */
export type ExecutorDesk = Pick<ExecutorQueue, 'getWork' | 'finish' | 'withdrawn' | 'reportOverrun'>;

export class ExecutorQueue {
  #state: ExecutorQueueState = { kind: 'idle' };
  #nextRound: number;
  /** The observer of the last round. It still hears of an overrun after the work is withdrawn. */
  #observer: WorkObserver | undefined;
  readonly #changes = new ChangeNotifier();

  /**
   * Each sidecar starts at a different round, so results meant for an earlier one are ignored (C2).
   */
  constructor(firstRound: number) {
    this.#nextRound = firstRound;
  }

  #setState(state: ExecutorQueueState): void {
    this.#state = state;
    this.#changes.announce();
  }

  /**
   * Offers work and returns the executor's result. An executor that finished an earlier item is
   * told to run again. If `signal` aborts, the work is withdrawn and the result is undefined.
   */
  offer(item: WorkItem, signal: AbortSignal, observer?: WorkObserver): Promise<WorkResult | undefined> {
    this.#observer = observer;
    return new Promise((resolve) => {
      const round = this.#nextRound++;
      const giveUp = (): void => {
        if (this.#state.kind === 'offered' && this.#state.round === round) this.#setState({ kind: 'idle' });
        resolve(undefined);
      };
      const take = (result: WorkResult): void => {
        signal.removeEventListener('abort', giveUp);
        resolve(result);
      };
      if (signal.aborted) return giveUp();
      signal.addEventListener('abort', giveUp, { once: true });
      this.#setState({ kind: 'offered', item, take, round });
    });
  }

  /** Stops handing out work. Every pending and later call gets `reply`. */
  close(reply: WorkReply = { released: true, code: '', message: '' }): void {
    if (this.#state.kind !== 'over') this.#setState({ kind: 'over', reply });
  }

  /**
   * Waits for work. Returns the final reply if the queue is closed, or undefined if the caller
   * cancels.
   */
  async getWork(signal: AbortSignal): Promise<GivenWork | WorkReply | undefined> {
    while (!signal.aborted) {
      if (this.#state.kind === 'offered') {
        this.#observer?.onTaken();
        return { ...this.#state.item, round: this.#state.round };
      }
      if (this.#state.kind === 'over') return this.#state.reply;
      await this.#changes.next(signal);
    }
    return undefined;
  }

  async reportOverrun(round: number): Promise<void> {
    if (round === this.#nextRound - 1) await this.#observer?.onOverrun();
  }

  /** Resolves when the work of that round is withdrawn or finished, or when the caller cancels. */
  async withdrawn(round: number, signal: AbortSignal): Promise<void> {
    while (!signal.aborted && this.#state.kind === 'offered' && this.#state.round === round)
      await this.#changes.next(signal);
  }

  /**
   * Accepts a round's result, then waits until the slice is over or has new work. Returns undefined
   * if the caller cancels.
   */
  async finish(result: WorkResult, round: number, signal: AbortSignal): Promise<WorkReply | undefined> {
    const before = this.#state;
    if (before.kind === 'offered' && before.round === round) {
      this.#setState({ kind: 'idle' });
      before.take(result);
    }
    while (!signal.aborted) {
      const state: ExecutorQueueState = this.#state;
      if (state.kind === 'over') return state.reply;
      if (state.kind === 'offered' && state.round !== round) return RUN_AGAIN;
      await this.#changes.next(signal);
    }
    return undefined;
  }
}
