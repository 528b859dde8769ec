/**
 * Honours a hosted node's Retry-After (RFC 9110, 10.2.3). If a node answers 429 without a time,
 * pauses begin with the second consecutive refusal and then double.
 */
import { monotonic, realClock, type Clock } from '@scs/runtime';

/** The request was not sent, because the node asked for a pause. */
export class RateLimited extends Error {
  override readonly name = 'RateLimited';
}
interface Answer {
  readonly status: number;
  readonly headers?: unknown;
}
export interface RateLimitOptions {
  /** The longest total wait per request. The default of 0 suits callers that retry themselves. */
  readonly patienceMs?: number;
  readonly onWait?: (seconds: number) => void;
  readonly signal?: AbortSignal | undefined;
  readonly clock?: Clock;
}

const MIN_PAUSE_MS = 1_000;
const MAX_GUESSED_PAUSE_MS = 30_000;
/** Aptos Labs uses five-minute windows. A wrong header must not silence a master for longer. */
const MAX_PAUSE_MS = 300_000;

/** Returns NaN if the answer has no Retry-After. */
const retryAfterMsOf = ({ headers }: Answer, now: number): number => {
  const value =
    typeof headers === 'object' && headers !== null && 'retry-after' in headers ? String(headers['retry-after']) : '';
  return /^\d+$/.test(value) ? Number(value) * 1_000 : Date.parse(value) - now;
};

/** Returns a wrapper for all requests to one node. It throws RateLimited or the request's error. */
export const honorRetryAfter = ({ patienceMs = 0, onWait, signal, clock = realClock }: RateLimitOptions = {}) => {
  let quietUntil = -Infinity;
  let guessMs = 0;
  const isRefusal = (answer: Answer): boolean => {
    const asked = retryAfterMsOf(answer, clock.now());
    const now = monotonic(clock);
    if (answer.status !== 429 && (answer.status !== 503 || Number.isNaN(asked))) {
      guessMs = 0;
      return false;
    }
    const pause = Number.isNaN(asked) ? guessMs : Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, asked));
    // Concurrent refusals count as one.
    if (quietUntil <= now) guessMs = Math.min(MAX_GUESSED_PAUSE_MS, Math.max(MIN_PAUSE_MS, 2 * guessMs));
    quietUntil = Math.max(quietUntil, now + pause);
    return true;
  };
  return async <T extends Answer>(request: () => Promise<T>): Promise<T> => {
    const deadline = monotonic(clock) + patienceMs;
    for (;;) {
      const left = quietUntil - monotonic(clock);
      if (left > 0) {
        const seconds = Math.ceil(left / 1_000);
        if (quietUntil > deadline)
          throw new RateLimited(`the node limits how often it is asked, and wants a pause of ${seconds} s`);
        onWait?.(seconds);
        await clock.sleep(left, signal);
        signal?.throwIfAborted();
      }
      const answer = await request();
      if (!isRefusal(answer) || patienceMs === 0) return answer;
    }
  };
};
