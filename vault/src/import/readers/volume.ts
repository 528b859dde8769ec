/** The files of the import volume. */
import { constants, open, readFile, realpath, stat } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { ImportError } from '@scs/ingest';
import { listFilesRecursively, MAX_LOG_BYTES, unpackedText } from '@scs/ingest/staging';
import { errorCode } from '@scs/runtime';
import type { FileStore } from './file-store.ts';

/** Returns a handler that throws the file system's error about `path` as an ImportError. */
const failedAt =
  (path: string) =>
  (error: unknown): never => {
    const code = errorCode(error);
    if (code === 'ENOENT' || code === 'ENOTDIR')
      throw new ImportError('FileMissing', `source ${path} is not on the import volume`);
    throw new ImportError(
      'FileUnreadable',
      code === 'EACCES'
        ? `user ${process.geteuid?.()} may not read ${path} on the import volume (${code}); let it read the files, and enter and list their folders up to the volume's root`
        : `the import volume fails at ${path} (${code})`,
    );
  };

/** Resolves a path, and rejects it if links or dots lead outside `folder`. Throws ImportError. */
export const resolveWithin = async (folder: string, path: string): Promise<string> => {
  const [root, file] = await Promise.all([realpath(folder), realpath(join(folder, path))]).catch(failedAt(path));
  if (file !== root && !file.startsWith(root + sep))
    throw new ImportError('FileMissing', `source ${path} leads out of the import volume`);
  return file;
};

/** Opens the file once, so that a missing right is named. Without O_NONBLOCK, a pipe would hold the read for ever. */
const readableWithin = async (folder: string, name: string): Promise<string> => {
  const path = await resolveWithin(folder, name);
  await using _ = await open(path, constants.O_RDONLY | constants.O_NONBLOCK).catch(failedAt(name));
  return path;
};

export const volumeFiles = (folder: string): FileStore => ({
  place: 'volume/',
  list: async (path) => {
    // Spark writes `sales.parquet` as a folder.
    const real = await resolveWithin(folder, path);
    return (await stat(real)).isDirectory() ? listFilesRecursively(real).catch(failedAt(path)) : undefined;
  },
  stat: async (name) => {
    const found = await stat(await resolveWithin(folder, name), { bigint: true });
    if (!found.isFile()) throw new ImportError('FileMissing', 'there is no such file');
    const { size, mtimeMs, mtimeNs, ctimeNs } = found;
    return { bytes: Number(size), etag: `${size} ${mtimeNs} ${ctimeNs}`, writtenAt: Number(mtimeMs) };
  },
  readText: async (name) => {
    const path = await readableWithin(folder, name);
    if ((await stat(path)).size > MAX_LOG_BYTES)
      throw new ImportError('FileTooLarge', `${name} has more than ${MAX_LOG_BYTES} bytes`);
    return unpackedText(name, await readFile(path));
  },
  withFile: async (name, _version, _say, use) => use(await readableWithin(folder, name)),
  forEngine: async (path) => ({ url: await resolveWithin(folder, path), setup: [] }),
});
