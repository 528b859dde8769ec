import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { cachedProgram } from '../../tools/demo/bundles.ts';

/**
 * Writes the Vault's program into `folder` as its image has it, and returns its path. It starts
 * in half the time that the sources need.
 */
export const bundleVault = async (folder: string): Promise<string> => {
  const program = join(folder, 'main.mjs');
  await mkdir(folder, { recursive: true });
  await writeFile(program, await cachedProgram('scs-vault'));
  await symlink(join(import.meta.dirname, '../../node_modules'), join(folder, 'node_modules'));
  return program;
};
