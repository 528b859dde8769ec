/**
 * Counts the expensive things that `make test` does, and limits them. Seconds depend on the
 * machine, but these counts don't, so a count over its limit can fail a run.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { NOTHING, type Outcome } from './stage.ts';

/** `tools/scripts/test.ts` names a file here, to which the tests' processes append. */
export const TALLY_VARIABLE = 'SCS_TEST_TALLY';

/** A test that would exceed one of these belongs in `make test-long`. */
export const LIMITS = {
  'API servers started': 5,
  'Tasks on pods': 16,
  'Helm upgrades': 0,
} as const;
export type Counted = keyof typeof LIMITS;

export const tally = (what: Counted, times = 1): void => {
  const file = process.env[TALLY_VARIABLE];
  if (file) appendFileSync(file, `${what}\n`.repeat(times));
};

/** Holds the counts against their limits. All of them together count as one test. */
export const checkTally = (file: string): { readonly lines: readonly string[]; readonly outcome: Outcome } => {
  const entries = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : [];
  const counts = Object.entries(LIMITS).map(([what, limit]) => ({
    what,
    limit,
    count: entries.filter((entry) => entry === what).length,
  }));
  const failures = counts
    .filter(({ count, limit }) => count > limit)
    .map(
      ({ what, count, limit }) => `✗ ${what}: ${count}, where the limit is ${limit}\nMove a test to make test-long.`,
    );
  return {
    lines: counts.map(
      ({ what, count, limit }) => `${String(count).padStart(7)} of ${String(limit).padStart(2)}  ${what}`,
    ),
    outcome: failures.length === 0 ? { ...NOTHING, passed: 1 } : { ...NOTHING, failed: 1, failures },
  };
};
