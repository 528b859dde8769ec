import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { bundleProgram } from '../../tools/images/oci/build-image.ts';
import { imageSpec } from '../../tools/images/specs.ts';

/**
 * Writes the Vault's program into `folder` as its image has it, and returns its path. It starts
 * in half the time that the sources need.
 */
export const bundleVault = async (folder: string): Promise<string> => {
  const program = join(folder, 'main.mjs');
  await mkdir(folder, { recursive: true });
  await writeFile(program, await bundleProgram(await imageSpec('scs-vault')));
  await symlink(join(import.meta.dirname, '../../node_modules'), join(folder, 'node_modules'));
  return program;
};
