import { createReadStream, statSync } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { pack, type Header, type Pack } from 'tar-stream';

/**
 * An archive entry. The owner defaults to root, and times are zero so that archives are
 * reproducible.
 */
export type TarEntry = { path: string; mode: number; owner?: number } & (
  | { folder: true }
  | { link: string }
  | { file: string }
  | { bytes: Buffer }
);

export const textEntry = (path: string, text: string, mode = 0o644): TarEntry => ({
  path,
  mode,
  bytes: Buffer.from(text),
});

const READ_BYTES = 1 << 20;

const headerOf = (entry: TarEntry): Partial<Header> & { name: string } => {
  const { path: name, mode, owner = 0 } = entry;
  const common = { name, mode, uid: owner, gid: owner, mtime: new Date(0) };
  if ('folder' in entry) return { ...common, type: 'directory', name: name.endsWith('/') ? name : `${name}/` };
  if ('link' in entry) return { ...common, type: 'symlink', linkname: entry.link };
  return { ...common, type: 'file', size: 'file' in entry ? statSync(entry.file).size : entry.bytes.length };
};

const contentOf = (entry: TarEntry): Readable =>
  'file' in entry
    ? createReadStream(entry.file, { highWaterMark: READ_BYTES })
    : Readable.from('bytes' in entry ? [entry.bytes] : []);

const addEntries = async (archive: Pack, entries: readonly TarEntry[]): Promise<void> => {
  for (const entry of entries) {
    try {
      const sink = archive.entry(headerOf(entry));
      await pipeline(contentOf(entry), sink);
    } catch (cause) {
      throw new Error(
        `${entry.path} could not be archived: ${cause instanceof Error ? cause.message : String(cause)}`,
        { cause },
      );
    }
  }
  archive.finalize();
};

/**
 * Yields the archive in chunks, with the entries in the given order. Throws if a file changes size
 * meanwhile.
 */
export async function* tarOf(entries: readonly TarEntry[]): AsyncGenerator<Uint8Array> {
  const archive = pack();
  const adding = addEntries(archive, entries);
  adding.catch(() => archive.destroy());
  try {
    yield* archive as AsyncIterable<Uint8Array>;
  } catch (error) {
    // The stream's own error does not name the entry.
    await adding;
    throw error;
  }
  await adding;
}

/**
 * Sorts entries by path and adds each parent folder before its content. Throws on duplicate paths.
 */
export const withParentFolders = (entries: readonly TarEntry[]): TarEntry[] => {
  const byPath = new Map<string, TarEntry>();
  for (const entry of entries) {
    if (byPath.has(entry.path)) throw new Error(`two entries for ${entry.path}`);
    byPath.set(entry.path, entry);
  }
  for (const { path } of entries) {
    for (let at = path.indexOf('/'); at > 0; at = path.indexOf('/', at + 1)) {
      const folder = path.slice(0, at);
      if (!byPath.has(folder)) byPath.set(folder, { path: folder, mode: 0o755, folder: true });
    }
  }
  return [...byPath.values()].toSorted((a, b) => (a.path < b.path ? -1 : 1));
};
