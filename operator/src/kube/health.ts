import { Registry, collectDefaultMetrics } from 'prom-client';
import {
  realClock,
  serveHealth,
  type Clock,
  type HealthOptions as ServerOptions,
  type HealthServer,
} from '@scs/runtime';

/** A loop that must keep moving. The pod is restarted when it stands still for `maxAgeMs`. */
export interface LivenessCheck {
  readonly name: string;
  /** Returns a time, of which only the changes count. */
  readonly lastProgressAt: () => number;
  readonly maxAgeMs: number;
}

export interface ReadinessCheck {
  readonly name: string;
  readonly ready: () => boolean;
}

export interface HealthOptions extends ServerOptions {
  readonly registry?: Registry;
  readonly clock?: Clock;
}

export interface Health extends HealthServer {
  readonly registry: Registry;
  /** Adds a loop to /livez. The returned function removes it. */
  watchLoop(check: LivenessCheck): () => void;
  /** Adds a check to /readyz. The returned function removes it. */
  require(check: ReadinessCheck): () => void;
}

/** Creates a registry with Node's metrics for memory, event loop lag and garbage collection. */
export function createRegistry(): Registry {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  return registry;
}

/**
 * The interval at which loops are checked. A loop's age counts the checks that found it unchanged.
 * A process that gets no CPU time checks late too, so it does not seem stuck.
 */
const CHECK_INTERVAL_MS = 1_000;

interface WatchedLoop extends LivenessCheck {
  /** The value of `lastProgressAt` at the last check, and for how long it has been the same. */
  seen?: number;
  stillMs: number;
}

async function trackProgress(loops: ReadonlySet<WatchedLoop>, clock: Clock, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    for (const loop of loops) {
      const progress = loop.lastProgressAt();
      loop.stillMs = progress === loop.seen ? loop.stillMs + CHECK_INTERVAL_MS : 0;
      loop.seen = progress;
    }
    await clock.sleep(CHECK_INTERVAL_MS, signal);
  }
}

/** Serves /livez, /readyz and /metrics. Rejects if the port is taken. */
export async function startHealth(options: HealthOptions): Promise<Health> {
  const { clock = realClock, registry = createRegistry(), ...address } = options;
  const loops = new Set<WatchedLoop>();
  const conditions = new Set<ReadinessCheck>();
  const register = <C>(set: Set<C>, check: C): (() => void) => {
    set.add(check);
    return () => set.delete(check);
  };
  const server = await serveHealth(
    {
      stuck: () =>
        [...loops]
          .filter((loop) => loop.stillMs > loop.maxAgeMs)
          .map((loop) => `${loop.name}: no progress for more than ${loop.maxAgeMs} ms`),
      unready: () => [...conditions].filter((c) => !c.ready()).map((c) => `${c.name}: not ready`),
      metrics: () => registry.metrics(),
    },
    address,
  );
  const closing = new AbortController();
  const checking = trackProgress(loops, clock, closing.signal);
  return {
    ...server,
    close: async () => {
      closing.abort();
      await Promise.all([checking, server.close()]);
    },
    registry,
    watchLoop: (check) => register(loops, { ...check, stillMs: 0 }),
    require: (check) => register(conditions, check),
  };
}
