/** Runs pytest once, and counts each of its test functions as a test. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { python3 } from '../../../tools/scripts/host/interpreter.ts';
import { tryRun } from '../../../tools/scripts/host/run.ts';
import { repository } from '../../../tools/demo/folders.ts';
import { pythonEnvironment } from '../testing/environment.ts';

const FOLDER = 'packages/python/tests';
/** These plan and answer SQL in the plugin, which takes most of the time. */
const SLOW = /test_the_notebook_tries|test_a_trial_/;
const all = readdirSync(join(repository, FOLDER))
  .filter((file) => /^test_\w+\.py$/.test(file))
  .flatMap((file) =>
    [...readFileSync(join(repository, FOLDER, file), 'utf8').matchAll(/^def (test_\w+)/gm)].map(
      ([, name]) => `${file}::${name}`,
    ),
  );
const names = soak({ short: all.filter((name) => !SLOW.test(name)), long: all });

let printed: string;
beforeAll(async () => {
  const env = await pythonEnvironment(join(repository, 'cli/src/main.ts'));
  const { stdout, stderr } = await tryRun(
    python3(),
    ['-m', 'pytest', '--quiet', '--color=no', '-rA', ...names.map((name) => `${FOLDER}/${name}`)],
    {
      cwd: repository,
      env,
      timeoutMs: 500_000,
    },
  );
  printed = stdout + stderr;
});

test.each(names)('%s', (name) => {
  const outcomes = printed.matchAll(new RegExp(`^([A-Z]+) ${FOLDER}/${name}\\b`, 'gm'));
  expect([...new Set([...outcomes].map(([, outcome]) => outcome))], printed).toEqual(['PASSED']);
});
