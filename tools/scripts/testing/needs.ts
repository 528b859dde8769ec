/**
 * The tests that not every platform can run. A run counts them as skipped there, and says why. A
 * test that only needs a program is not listed: its fixture throws `Unavailable`.
 */
import { matchesGlob } from 'node:path';
import { unmet } from '../host/needs.mjs';

type Need = Parameters<typeof unmet>[0];

const NEEDS: readonly (readonly [Need, files: string])[] = [
  // Kubernetes, Helm, the images' libraries and Debian's packages are pinned for this platform.
  ['linux-x64', '{test/{integration,e2e,group,kata},tools/{cluster,images}}/**'],
  // These run an executable and a wheel that were built for it.
  ['linux-x64', '{cli/build,packages/python/tests/install}{,.long}.test.ts'],
  // These test the images, and what only a kubelet enforces.
  ['containers', 'test/e2e/**/*.long.test.ts'],
];

/** Says why this machine can't run the file, if it can't. */
export const unmetNeedOf = (file: string, whyNot = unmet): string | undefined =>
  NEEDS.filter(([, files]) => matchesGlob(file, files))
    .map(([need]) => whyNot(need))
    .find((reason) => reason !== undefined);

/** Gives a text such as `12 in vault, 3 in test/e2e`. */
export const countByFolder = (tests: readonly string[]): string =>
  [...Map.groupBy(tests, (test) => test.split('/', /^(packages|tools|test)\//.test(test) ? 2 : 1).join('/'))]
    .map(([folder, files]) => `${files.length} in ${folder}`)
    .join(', ');

/** Gives a line for each reason to skip some of the files. */
export const skipNotices = (files: readonly string[], whyNot = unmet): string[] =>
  [...Map.groupBy(files, (file) => unmetNeedOf(file, whyNot))].flatMap(([reason, skipped]) =>
    reason === undefined ? [] : [`Skipped test files: ${countByFolder(skipped)}. ${reason}`],
  );
