import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

test('each entry point lists its exports, so that what a file exports for its test stays in the package', () => {
  const root = join(import.meta.dirname, '../..');
  const files = globSync(['{*,packages/*}/src/**/index.ts', '{*,packages/*}/src/entry-points/*.ts'], { cwd: root });
  expect(files).toContain('protocol/src/core/index.ts');
  expect(files.filter((file) => /^export (type )?\*/m.test(readFileSync(join(root, file), 'utf8')))).toEqual([]);
});
