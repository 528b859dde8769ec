import { addAbortListener } from 'node:events';

/** The port for time. Programs wait and read the time through it, so that tests never sleep. */
export interface Clock {
  /** Returns wall-clock milliseconds since 1970. It can jump when the machine's clock is set. */
  now(): number;
  /** Returns monotonic milliseconds. Without it, `monotonic(clock)` falls back on `now`. */
  monotonic?(): number;
  /** Resolves after `ms`, or when `signal` aborts. It never rejects, so check the signal. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}

/** Use this for durations that must survive a clock change, such as leases and inactivity. */
export const monotonic = (clock: Clock): number => clock.monotonic?.() ?? clock.now();

/** A timer with a longer delay would fire at once. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/** An abort reason for waking a sleeper. Without a reason, each abort builds a costly exception. */
export const WOKEN = 'woken';

export const sleep: Clock['sleep'] = (ms, signal) =>
  new Promise((resolve) => {
    const wake = (): void => {
      clearTimeout(timer);
      listener?.[Symbol.dispose]();
      resolve();
    };
    const timer = setTimeout(wake, Math.min(Math.max(ms, 0), MAX_TIMER_MS));
    const listener = signal && addAbortListener(signal, wake);
  });

export const realClock: Clock = { now: () => Date.now(), monotonic: () => performance.now(), sleep };
