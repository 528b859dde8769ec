/**
 * Replaces a small file atomically and durably, so a crash leaves either the old or the new
 * content.
 */
import { open, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

export const writeDurably = async (path: string, bytes: string | Uint8Array): Promise<void> => {
  await writeFile(`${path}.partial`, bytes, { mode: 0o600, flush: true });
  await rename(`${path}.partial`, path);
  await using folder = await open(dirname(path));
  await folder.sync();
};
