/** The parts that all stages of `tools/scripts/test.ts` share. */

export interface Skip {
  /** Names a test, a suite or a file. */
  readonly name: string;
  readonly reason: string;
}

export interface Outcome {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  /** One text for each failure, for the summary at the end. */
  readonly failures: readonly string[];
  readonly skips: readonly Skip[];
  /** The test files that ran to their end. */
  readonly files: readonly string[];
}
export const NOTHING: Outcome = { passed: 0, failed: 0, skipped: 0, failures: [], skips: [], files: [] };

export const sumOf = (outcomes: readonly Outcome[]): Outcome =>
  outcomes.reduce(
    (sum, one) => ({
      passed: sum.passed + one.passed,
      failed: sum.failed + one.failed,
      skipped: sum.skipped + one.skipped,
      failures: [...sum.failures, ...one.failures],
      skips: [...sum.skips, ...one.skips],
      files: [...sum.files, ...one.files],
    }),
    NOTHING,
  );

export const say = (line: string): void => void process.stdout.write(`${line}\n`);
export const secondsSince = (startMs: number): number => Math.round((Date.now() - startMs) / 100) / 10;

/** Gives a paragraph for each reason, with the names of what it skipped. */
export const skipTexts = (skips: readonly Skip[]): string[] =>
  [...Map.groupBy(skips, ({ reason }) => reason)].map(([reason, alike]) =>
    [`Skipped: ${reason}`, ...alike.map(({ name }) => `  ↓ ${name}`)].join('\n'),
  );
