/**
 * Counts the expensive things that `make test` does, and limits them. Seconds depend on the machine,
 * but these counts don't, so a count over its limit can fail a run.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';

/** `scripts/test.ts` names a file here, to which the tests' processes append. */
export const TALLY_VARIABLE = 'SCS_TEST_TALLY';

/** A test that would exceed one of these belongs in `make test-long`. */
export const LIMITS = {
  'API servers started': 6,
  'Tasks on pods': 16,
  'Helm upgrades': 0,
} as const;
export type Counted = keyof typeof LIMITS;

export const tally = (what: Counted, times = 1): void => {
  const file = process.env[TALLY_VARIABLE];
  if (file) appendFileSync(file, `${what}\n`.repeat(times));
};

export interface Count {
  readonly what: string;
  readonly count: number;
  readonly limit: number;
}

export const readTally = (file: string): Count[] => {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  return Object.entries(LIMITS).map(([what, limit]) => ({
    what,
    count: lines.filter((line) => line === what).length,
    limit,
  }));
};
