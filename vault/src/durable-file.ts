/**
 * Replaces a file atomically and durably, so a crash leaves either the old or the new
 * content.
 */
import { open, rename, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

export const writeDurably = async (
  path: string,
  bytes: string | Uint8Array | AsyncIterable<Uint8Array>,
): Promise<void> => {
  await writeFile(`${path}.partial`, bytes, { mode: 0o600, flush: true });
  await rename(`${path}.partial`, path);
  await flushFolder(dirname(path));
};

/** Makes the names of a folder's files durable. */
export const flushFolder = async (path: string): Promise<void> => {
  await using folder = await open(path);
  await folder.sync();
};
