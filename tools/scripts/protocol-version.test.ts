/** A genesis copied from an example or a page must use the newest protocol version. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const root = join(import.meta.dirname, '../..');
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const newest = /NEWEST_PROTOCOL : (\d+);/.exec(read('protocol/src/core/protocol-version.ts'))?.[1];
const files = globSync(
  ['README.md', 'docs/*.md', 'docs/*/*.md', 'examples/**/*.{yaml,md}', 'charts/*/{README.md,values.yaml}'],
  {
    cwd: root,
  },
);

test('every example and page that names a protocolVersion names the newest', () => {
  const named = files.flatMap((file) =>
    [...read(file).matchAll(/protocolVersion(?:: |` \| `)(\d+)/g)].map(([, version]) => [file, version]),
  );
  expect(named.length).toBeGreaterThan(2);
  expect(named.filter(([, version]) => version !== newest)).toEqual([]);
});

test('every example of a genesis names one', () => {
  const examples = files.filter((file) => /^recoveryKeys:/m.test(read(file)));
  expect(examples).toContain('examples/demo/genesis.yaml');
  expect(examples.filter((file) => !/^protocolVersion:/m.test(read(file)))).toEqual([]);
});
