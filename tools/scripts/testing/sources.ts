/** Reads the checkout's TypeScript files, to find out which tests import what. */
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ResolvePackage, Sources } from './affected.ts';
import { allFiles, root } from './repository.ts';

export const readSources = (): Sources => {
  const code = allFiles().filter((file) => /\.tsx?$/.test(file));
  return new Map(code.map((file) => [file, readFileSync(join(root, file), 'utf8')]));
};

export const resolvePackage: ResolvePackage = (specifier) => {
  try {
    return relative(root, fileURLToPath(import.meta.resolve(specifier)));
  } catch {
    // The text is no import, or the check of imports reports it.
    return undefined;
  }
};
