/** A master that cannot start has no metrics or condition, so its last line must explain why. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import { openMasterFile } from '../log/storage/sqlite-disk.ts';
import { describeStartupFailure } from './startup-failure.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-no-start-'));
afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

test('N2: a damaged volume is told by its code and its runbook', () => {
  const file = join(folder, 'log.db');
  writeFileSync(file, 'this is not a database, however long one looks at it '.repeat(100));
  const start = (): string => {
    try {
      openMasterFile({ file, genesis: digestOf('genesis'), master: 0 }).disk.close();
      return 'it started';
    } catch (error) {
      return describeStartupFailure(error);
    }
  };
  expect(start()).toMatch(/^DiskCorrupt: .*log\.db.* See docs\/troubleshooting\.md#diskcorrupt\.$/);
});
test('anything else in its own words', () => {
  expect([new Error('no such Secret'), 'odd'].map(describeStartupFailure)).toEqual(['no such Secret', 'odd']);
});
