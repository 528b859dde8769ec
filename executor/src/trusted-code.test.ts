/** An auditor must find each part of the executor on the kernel's page, as trusted or as not. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const page = readFileSync(join(import.meta.dirname, '../../docs/internals/kernel.md'), 'utf8');

test.each(['.', 'kernel'])('kernel.md names every file and folder in executor/src/%s', (folder) => {
  const parts = readdirSync(join(import.meta.dirname, folder), { withFileTypes: true })
    .filter(({ name }) => name !== 'testing' && !name.endsWith('.test.ts') && !name.startsWith('.'))
    .map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name));
  expect(parts.filter((part) => !page.includes(`\`${part}\``))).toEqual([]);
});
