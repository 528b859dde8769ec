/** Most front ends have no flags, so the libraries' messages name a setting by `mention`. */
import { globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';

const PACKAGES = resolve(import.meta.dirname, '../../packages');
const COMMENT = /^\s*(\/\/|\/?\*).*/gm;
/** A whole command can be followed from anywhere. It ends with its sentence. */
const COMMAND = /\bkubectl .*?(\. |$)/gm;
const FLAG = /(?<![\w-])--(?:[a-z][a-z-]+|\$\{\w+\})/g;

const flagsIn = (source: string): string[] => [
  ...new Set(source.replaceAll(COMMENT, '').replaceAll(COMMAND, '').match(FLAG)),
];

test.each([
  ["'Raise --max-fee.'", ['--max-fee']],
  ['`--${name} is wrong`', ['--${name}']],
  ["'See kubectl symphony fit --help. Give --until.'", ['--until']],
  ['// Parses --bound.', []],
  ["msg`Raise ${mention('budget')}.`", []],
])('%s names %j', (source, flags) => expect(flagsIn(source)).toEqual(flags));

const NO_MESSAGES = /\.test\.|\/(testing|gen)\/|eager-kernels/;
/** Accounts, keys, proofs, models' files and imports are no part of asking a question. */
const OFF_THE_PATH =
  /^client\/src\/(chain|keys|masters|verify|spec-train\/for-scoring)|^trial\/src\/(import|postgres)\//;

/** Only commands show these. Python's studies and trials run commands too. */
const OF_THE_PLUGIN = {
  'client/src/fit/output/explain.ts': ['--fresh'],
  'client/src/printing/read-result.ts': ['--genesis'],
  'client/src/sql/output/closing-line.ts': ['--notes'],
  'client/src/study/old-keys.ts': ['--old-keys'],
  'client/src/study/output.ts': ['--notes'],
  'client/src/submit/resolve-task.ts': ['--vaults'],
  'client/src/task/sign-task.ts': ['--name'],
  'client/src/text-options.ts': ['--${name}'],
  'trial/src/files/settings.ts': ['--mapping'],
};

test('no message between a question and its answer names a flag in plain text', () => {
  const files = globSync('{planner,statistics,trial,client}/src/**/*.ts', { cwd: PACKAGES });
  const found = files
    .filter((file) => !NO_MESSAGES.test(file) && !OFF_THE_PATH.test(file))
    .map((file) => [file, flagsIn(readFileSync(resolve(PACKAGES, file), 'utf8'))] as const)
    .filter(([, flags]) => flags.length > 0);
  expect(Object.fromEntries(found)).toEqual(OF_THE_PLUGIN);
});
