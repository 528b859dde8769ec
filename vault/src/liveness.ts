/**
 * The Vault's liveness check. Its loops write every few seconds. During a long store step, such as
 * an import or a re-encryption, they wait, and count as alive while that step makes progress.
 */

/** The progress of the current write transaction. */
export interface WriteProgress {
  /** How long the write has been running. */
  readonly forMs: number;
  /** Changes whenever the write makes progress. */
  readonly mark: string;
}
export interface LivenessOptions {
  /** Returns Unix time in milliseconds. */
  readonly now: () => number;
  /** Returns the Unix time at which the loops last made progress. */
  readonly loopsAt: () => number;
  /** Returns the progress of the write that is under way, if there is one. */
  readonly turn: () => WriteProgress | undefined;
}
const STUCK_MS = 90_000;
/** Shorter steps do not delay the loops, so their progress does not count. */
const LONG_MS = 30_000;
/**
 * How long a step may show no progress. A statement reports no progress while it sorts, builds and
 * syncs, which takes about 6 s for 8 million rows.
 */
const SILENT_MS = 600_000;

export class Liveness {
  readonly #options: LivenessOptions;
  #mark: string | undefined;
  /** The last time at which a long step was seen to make progress or to end. */
  #movedAt = -Infinity;
  constructor(options: LivenessOptions) {
    this.#options = options;
  }

  /** Must be called repeatedly, because it measures progress since the previous call. */
  isAlive(): boolean {
    const now = this.#options.now();
    const turn = this.#options.turn();
    const mark = turn && turn.forMs >= LONG_MS ? turn.mark : undefined;
    // The end of a step also counts as progress, because the loops run next.
    if (mark !== this.#mark) this.#movedAt = now;
    this.#mark = mark;
    return (
      now - this.#options.loopsAt() < STUCK_MS || now - this.#movedAt < (mark === undefined ? STUCK_MS : SILENT_MS)
    );
  }
}
