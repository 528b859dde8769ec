/** The clock of the machine, and its speed as measured on public numbers (rule B4, ADR 0100). */
import type { LockedDatabase } from './locked-database.ts';

export interface Machine {
  /** The milliseconds of a monotonic clock. */
  readonly now: () => number;
  /** How many times as long as the reference machine this one takes. */
  readonly slowness: (database: LockedDatabase) => Promise<number>;
}

const PROBE = {
  sql: 'SELECT sum(n) FROM (SELECT sum(i) AS n FROM range(50000) AS t(i) GROUP BY hash(i) % 4096)',
  parameters: [],
};
const PROBE_MS = 3;
/** The fastest run counts, so that a moment's load makes no task wait. */
const PROBES = 3;
/** A measure beyond these limits is more likely a stall or a fluke than the machine's speed. */
const [FASTEST, SLOWEST] = [0.5, 4];

export const thisMachine: Machine = {
  now: () => performance.now(),
  slowness: async (database) => {
    let leastMs = Infinity;
    for (let run = 0; run < PROBES; run++) {
      const began = performance.now();
      await database.rows(PROBE);
      leastMs = Math.min(leastMs, performance.now() - began);
    }
    return Math.min(SLOWEST, Math.max(FASTEST, leastMs / PROBE_MS));
  },
};
