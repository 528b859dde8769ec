import { existsSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { licenceProblem } from './licences.ts';

const repository = join(import.meta.dirname, '../..');

test('every installed package that is not only for development is open source by its own files', () => {
  const { packages } = JSON.parse(readFileSync(join(repository, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { dev?: true; link?: true }>;
  };
  const shipped = Object.entries(packages)
    .filter(([folder, { dev, link }]) => folder.includes('node_modules/') && !dev && !link)
    .map(([folder]) => folder)
    .filter((folder) => existsSync(join(repository, folder)));
  expect(shipped).toContain('node_modules/@aptos-labs/ts-sdk');
  const problems = shipped.map((folder) => [folder, licenceProblem(join(repository, folder))]);
  expect(problems.filter(([, problem]) => problem !== undefined)).toEqual([]);
});

test.each([
  ['Apache-2.0', 'Apache License\n   Version 2.0, January 2004', undefined],
  ['Apache-2.0', 'Innovation-Enabling Source Code License. Later: Apache License, Version 2.0', 'restricts use'],
  ['MIT', 'All rights reserved.', 'no open-source licence'],
  ['MIT', undefined, undefined],
  ['SEE LICENSE IN LICENSE', undefined, 'has no licence file'],
])('a package that says %s, and whose LICENSE is %j: %s', (license, text, problem) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-licence-'));
  writeFileSync(join(folder.path, 'package.json'), JSON.stringify({ license }));
  if (text !== undefined) writeFileSync(join(folder.path, 'LICENSE'), text);
  expect(licenceProblem(folder.path)).toEqual(problem && expect.stringContaining(problem));
});
