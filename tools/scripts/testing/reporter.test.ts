import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { OUTCOME_VARIABLE } from './reporter.ts';
import { root } from './repository.ts';
import type { Outcome } from './stage.ts';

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

test('tests whose set-up failed count as failed, and so do a failed tear-down and a file that does not load', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-reporter-'));
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder.path, `${name}.test.mjs`), text);
  const outcomeFile = join(folder.path, 'outcome.json');
  const reporter = join(import.meta.dirname, 'reporter.ts');
  spawnSync(
    process.execPath,
    [join(root, 'node_modules/vitest/vitest.mjs'), 'run', '--globals', `--reporter=${reporter}`],
    {
      cwd: folder.path,
      env: { ...process.env, [OUTCOME_VARIABLE]: outcomeFile },
    },
  );

  const outcome = JSON.parse(readFileSync(outcomeFile, 'utf8')) as Outcome;
  expect(outcome).toMatchObject({ passed: 3, failed: 5, skipped: 1 });
  expect(outcome.failures.map((failure) => failure.split('\n')[1] ?? '').toSorted()).toEqual([
    'Error: no browser',
    'Error: no such module',
    'Error: still running',
    'Error: wrong',
  ]);
});
