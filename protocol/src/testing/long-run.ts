/**
 * Only `make test-long` runs these:
 *
 * - the files named `*.long.test.ts`;
 * - the tests under `if (LONG_RUN)`, which `make test` never declares and so doesn't count;
 * - each soak test at its full length.
 *
 * To run one file that way: `SCS_TEST_LONG=1 npx vitest run FILE`.
 */
export const LONG_RUN = process.env['SCS_TEST_LONG'] === '1';

/** Chooses a soak test's length or cases, as in `soak({ short: 300, long: 20_000 })`. */
export const soak = <T>(lengths: { readonly short: T; readonly long: T }): T =>
  LONG_RUN ? lengths.long : lengths.short;
