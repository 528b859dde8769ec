/**
 * Divides the short test files by their measured CPU time. `make test` runs the fast tier. `make test-long` runs the
 * slow one, and CI always runs both.
 */
import { matchesGlob } from 'node:path';
import type { SecondsByFile } from './times.ts';

/** The cheapest files get this much CPU time together. So more tests never make `make test` longer. */
export const CHEAP_FILES_SECONDS = 200;

/** These are in the fast tier whatever they cost. */
export const NAMED = {
  budget: [
    'protocol/src/rules/budget/replenishment.test.ts',
    'vault/src/store/budget/ledger.test.ts',
    'vault/src/store/tasks/task-steps.test.ts',
  ],
  consent: [
    'vault/src/import/delivery/consents.test.ts',
    'vault/src/store/subjects/decisions.test.ts',
    'vault/src/store/subjects/revocation-race.test.ts',
  ],
  money: [
    'operator/src/master/settlement/effects.test.ts',
    'protocol/src/rules/challenges/challenge-money.test.ts',
    'vault/src/dividends/dividends.test.ts',
  ],
  contracts: ['contracts/**'],
  'one Task on pods': ['test/e2e/one-task.test.ts'],
  // This package has no cheap file.
  Python: ['packages/python/tests/package.test.ts'],
} satisfies Record<string, readonly string[]>;

export interface Tiers {
  readonly fast: readonly string[];
  readonly slow: readonly string[];
}

const isNamed = (file: string): boolean =>
  Object.values(NAMED).some((patterns) => patterns.some((pattern) => matchesGlob(file, pattern)));

/** A file that has no time yet counts as free, so a new file starts in the fast tier. */
export const tiersOf = (files: readonly string[], seconds: SecondsByFile, budget = CHEAP_FILES_SECONDS): Tiers => {
  const secondsOf = (file: string): number => seconds[file] ?? 0;
  const cheapestFirst = files
    .filter((file) => !isNamed(file))
    .toSorted()
    .toSorted((a, b) => secondsOf(a) - secondsOf(b));
  const slow = new Set<string>();
  let total = 0;
  for (const file of cheapestFirst) {
    total += secondsOf(file);
    if (total > budget) slow.add(file);
  }
  return { fast: files.filter((file) => !slow.has(file)), slow: files.filter((file) => slow.has(file)) };
};
