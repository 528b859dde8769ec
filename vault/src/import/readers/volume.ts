/** The files of the import volume. */
import { readFile, realpath, stat } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { ImportError } from '@scs/ingest';
import { listFilesRecursively, MAX_LOG_BYTES, unpackedText } from '@scs/ingest/staging';
import type { FileStore } from './file-store.ts';

/** Resolves a path, and rejects it if links or dots lead outside `folder`. */
export const resolveWithin = async (folder: string, path: string): Promise<string> => {
  const missing = new ImportError('FileMissing', `source ${path} is not on the import volume`);
  const [root, file] = await Promise.all([realpath(folder), realpath(join(folder, path))]).catch(() => {
    throw missing;
  });
  if (file !== root && !file.startsWith(root + sep)) throw missing;
  return file;
};

export const volumeFiles = (folder: string): FileStore => ({
  place: 'volume/',
  list: async (path) => {
    // Spark writes `sales.parquet` as a folder.
    const real = await resolveWithin(folder, path);
    return (await stat(real)).isDirectory() ? listFilesRecursively(real) : undefined;
  },
  stat: async (name) => {
    const found = await stat(await resolveWithin(folder, name), { bigint: true });
    if (!found.isFile()) throw new ImportError('FileMissing', 'there is no such file');
    const { size, mtimeMs, mtimeNs, ctimeNs } = found;
    return { bytes: Number(size), etag: `${size} ${mtimeNs} ${ctimeNs}`, writtenAt: Number(mtimeMs) };
  },
  readText: async (name) => {
    const path = await resolveWithin(folder, name);
    if ((await stat(path)).size > MAX_LOG_BYTES)
      throw new ImportError('FileTooLarge', `${name} has more than ${MAX_LOG_BYTES} bytes`);
    return unpackedText(name, await readFile(path));
  },
  withFile: async (name, _version, _say, use) => use(await resolveWithin(folder, name)),
  forEngine: async (path) => ({ url: await resolveWithin(folder, path), setup: [] }),
});
