import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { importsOnFolderCycles } from './folder-cycles.ts';
import { allFiles, root } from './testing/repository.ts';

test('a cycle of three folders is found, though its files form none', () => {
  const sources = new Map([
    ['p/src/a/one.ts', "import { x } from '../b/one.ts'; import { y } from '../d/one.ts';"],
    ['p/src/b/deep/two.ts', "export { x } from '../../c/one.ts';"],
    ['p/src/c/two.ts', "await import('../a/two.ts');"],
  ]);
  expect(importsOnFolderCycles(sources)).toEqual([
    'p/src/a/one.ts imports p/src/b/one.ts',
    'p/src/b/deep/two.ts imports p/src/c/one.ts',
    'p/src/c/two.ts imports p/src/a/two.ts',
  ]);
});

test('the folders of each package form no cycle', () => {
  const files = allFiles().filter((file) => /\/src\/.*\.ts$/.test(file) && !/\.test\.ts$|\/testing\//.test(file));
  expect(files).toContain('packages/client/src/index.ts');
  const sources = new Map(files.map((file) => [file, readFileSync(join(root, file), 'utf8')]));
  expect(importsOnFolderCycles(sources)).toEqual([]);
});
