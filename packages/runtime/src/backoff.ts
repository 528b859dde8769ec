/** Exponential backoff from `baseMs` to `capMs`. Jitter subtracts up to half, to spread retries. */
export interface Backoff {
  readonly baseMs: number;
  readonly capMs: number;
}

/** Returns the delay after `failures` failures, counted from 1. `random` returns [0, 1). */
export function backoffMs(failures: number, { baseMs, capMs }: Backoff, random: () => number = Math.random): number {
  const full = Math.min(capMs, baseMs * 2 ** Math.min(Math.max(failures, 1) - 1, 30));
  return Math.round(full * (0.5 + random() / 2));
}
