/**
 * The machine's clock, and its speed relative to the reference machine. The executor scales its timing padding by that
 * speed, so the speed is measured without any record (rule B4; docs/design/side-channels.md, "Timing padding").
 */
import { LockedDatabase } from './locked-database.ts';

export interface Machine {
  /** The milliseconds of a monotonic clock. */
  readonly now: () => number;
  /** The CPU time of all threads of this process. Without it, all time counts as CPU time. */
  readonly cpuMs?: () => number;
  /** How many times as long as the reference machine this one takes. */
  readonly slowness: () => Promise<number>;
}

/**
 * The first three flags make V8 compile WebAssembly completely and once, before it sees a record.
 * Otherwise one subject's records could decide whether a function is compiled, and how long that
 * takes (B4). Without the third, V8 also aborts at a module whose functions call each other. With
 * the other two, a range's buffers start no garbage collection of their own, because run-memory.ts
 * counts them.
 */
export const EXECUTOR_V8_FLAGS =
  '--no-liftoff --no-wasm-lazy-compilation --no-wasm-deopt --external-memory-accounted-in-global-limit --heap-growing-percent=100';

const PROBE = {
  sql: 'SELECT sum(n) FROM (SELECT sum(i) AS n FROM range(50000) AS t(i) GROUP BY hash(i) % 4096)',
  parameters: [],
};
/** The probe's time on the reference machine. */
const PROBE_MS = 3;
/** The fastest run counts, so that a moment's load makes no task wait. */
const PROBES = 3;
/**
 * Other load stretches the probe's elapsed time, which counts up to this multiple of its CPU time.
 * Under heavier load, a plan may overrun its padded time.
 */
const MAX_LOAD = 1.5;
/** A measure beyond these limits is more likely a fluke than the machine's speed. */
export const FASTEST = 0.5;
const SLOWEST = 4;

const cpuMs = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
};

const probeMs = async (database: LockedDatabase, maxLoad: number): Promise<number> => {
  const began = performance.now();
  const cpuBegan = cpuMs();
  await database.rows(PROBE);
  return Math.min(performance.now() - began, maxLoad * (cpuMs() - cpuBegan));
};

/** Times a fixed query, and returns that time as a multiple of the reference machine's. */
export const slownessOf = async (database: LockedDatabase, maxLoad = MAX_LOAD): Promise<number> => {
  let leastMs = Infinity;
  for (let run = 0; run < PROBES; run++) leastMs = Math.min(leastMs, await probeMs(database, maxLoad));
  return Math.min(SLOWEST, Math.max(FASTEST, leastMs / PROBE_MS));
};

/** It may read no file, so it holds no record, and can serve all tasks of the process. */
let probeDatabase: LockedDatabase | undefined;

export const thisMachine: Machine = {
  now: () => performance.now(),
  cpuMs,
  slowness: async () => {
    probeDatabase ??= new LockedDatabase([], { memoryBytes: 64 * 1024 ** 2, threads: 1 });
    await probeDatabase.open();
    return slownessOf(probeDatabase);
  },
};
