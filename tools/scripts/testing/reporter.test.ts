import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { OUTCOME_VARIABLE } from './reporter.ts';
import { root } from './repository.ts';
import type { Outcome } from './stage.ts';
import { runnerSettings } from './test-environment.ts';

const FILES = {
  plain: `test('passes', () => {}); test('fails', () => { throw new Error('wrong'); }); test.skip('skipped', () => {});`,
  'set-up': `
    describe('outer', () => {
      beforeAll(() => { throw new Error('no browser'); });
      test('one', () => {});
      describe('inner', () => { test('two', () => {}); });
    });
    test('beside it', () => {});`,
  'tear-down': `afterAll(() => { throw new Error('still running'); }); test('passes', () => {});`,
  unloadable: `throw new Error('no such module');`,
};

const WITHOUT_PROGRAM = {
  'in-test': `test('needs it', start); test('passes', () => {}); test('fails', () => { throw new Error('wrong'); });`,
  'in-set-up': `
    let server;
    beforeAll(async () => { server = await start(); });
    afterAll(() => server.stop());
    test('one', () => {});
    describe('inner', () => { test('two', () => {}); });`,
  'at-load': `await start(); test('one', () => {});`,
};
const FIXTURE = `
  import { installing } from ${JSON.stringify(join(root, 'tools/scripts/host/unavailable.ts'))};
  const start = () => installing('psql', () => Promise.reject(new Error('offline')));`;

const outcomeOf = (files: Readonly<Record<string, string>>, settings: object): Outcome => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-reporter-'));
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(folder.path, `${name}.test.mjs`), FIXTURE + text);
  const reporters = [join(import.meta.dirname, 'reporter.ts')];
  const config = { test: { globals: true, isolate: false, maxWorkers: 1, reporters, ...settings } };
  writeFileSync(join(folder.path, 'vitest.config.mjs'), `export default ${JSON.stringify(config)};`);
  const outcomeFile = join(folder.path, 'outcome.json');
  spawnSync(process.execPath, [join(root, 'node_modules/vitest/vitest.mjs'), 'run'], {
    cwd: folder.path,
    env: { ...process.env, [OUTCOME_VARIABLE]: outcomeFile },
  });
  return JSON.parse(readFileSync(outcomeFile, 'utf8')) as Outcome;
};

test('tests that lack a program are skipped, counted and named', () => {
  const outcome = outcomeOf(WITHOUT_PROGRAM, runnerSettings({}));
  expect(outcome).toMatchObject({ passed: 1, failed: 1, skipped: 4 });
  expect(outcome.skips.map(({ name }) => basename(name)).toSorted()).toEqual([
    'at-load.test.mjs > the whole file',
    'in-set-up.test.mjs',
    'in-test.test.mjs > needs it',
  ]);
  for (const { reason } of outcome.skips) expect(reason).toBe('psql could not be installed.\noffline');
});

test('in CI, tests that lack a program fail', () => {
  expect(outcomeOf(WITHOUT_PROGRAM, runnerSettings({ CI: 'true' }))).toMatchObject({
    passed: 1,
    failed: 5,
    skipped: 0,
  });
});

test('tests whose set-up failed count as failed, and so do a failed tear-down and a file that does not load', () => {
  const outcome = outcomeOf(FILES, runnerSettings({}));
  expect(outcome).toMatchObject({ passed: 3, failed: 5, skipped: 1 });
  expect(outcome.failures.map((failure) => failure.split('\n')[1] ?? '').toSorted()).toEqual([
    'Error: no browser',
    'Error: no such module',
    'Error: still running',
    'Error: wrong',
  ]);
});
