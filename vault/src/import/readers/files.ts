/**
 * Reads a file, or the files of a folder. Each is one delivery. A file that has not changed since
 * it was read is not opened, so a read costs what is new.
 */
import { randomUUID } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ImportError, isEmptyFile, isGzipFile, LOGGED, readFileChunks, type FileFormat } from '@scs/ingest';
import { sleep } from '@scs/runtime';
import { dataFiles, mayBeData, tablesOfOtherFormats } from '@scs/ingest/staging';
import type { Delivery, ImportResult, Progress } from '../import.ts';
import { folderOf, type FileStore, type FileVersion } from './file-store.ts';
import { marksUnder, setMark, writeMarks } from './marks.ts';
import { fileStoreOf } from './open-files.ts';
import type { Reading, SourceReader } from './reader.ts';

/** A scheduled read may meet a file on the volume while it is written. It must rest this long. */
const REST_MS = 5000;

const awaitRest = async (
  files: FileStore,
  name: string,
  { writtenAt, etag }: FileVersion,
  signal: AbortSignal,
): Promise<void> => {
  const remainingMs = writtenAt === undefined ? 0 : writtenAt + REST_MS - Date.now();
  if (remainingMs <= 0) return;
  await sleep(Math.min(remainingMs, REST_MS), signal);
  if ((await files.stat(name)).etag !== etag) throw new ImportError('FileChanged', 'the file is still being written');
};

/** An object with `Content-Encoding: gzip` arrives packed, but some formats need random access. */
const deliverUnpacked = async (
  reading: Reading,
  path: string,
  format: FileFormat,
  say: Progress,
  how: Delivery,
): Promise<ImportResult> => {
  const isPacked = (format === 'parquet' || format === 'xlsx') && (await isGzipFile(path));
  if (!isPacked) return reading.deliver({ path, format }, say, how);
  const unpacked = join(reading.store.folders.incoming, randomUUID());
  try {
    say('unpacking', LOGGED);
    await writeFile(unpacked, readFileChunks(path), { mode: 0o600 });
    return await reading.deliver({ path: unpacked, format }, say, how);
  } finally {
    await rm(unpacked, { force: true });
  }
};

interface FileSource {
  readonly reading: Reading;
  readonly files: FileStore;
  readonly format: FileFormat;
}
interface Listing {
  readonly names: readonly string[];
  readonly isFolder: boolean;
  /** For consents: a text that names the folder's tables of other formats. */
  readonly unread?: string | undefined;
}

/** Lists the files to read at `path`, which names one file or a folder. */
const listFiles = async ({ reading, files, format }: FileSource, path: string, say: Progress): Promise<Listing> => {
  const { source } = reading;
  const entries = await files.list(path);
  const folder = folderOf(source);
  if (!entries) return { names: [path], isFolder: false };
  // Before its first read, an empty folder more likely has a wrong path.
  if (source.consents && reading.wasRead && !entries.some(mayBeData)) {
    say('done: the folder is empty, nothing changed', LOGGED);
    return { names: [], isFolder: true };
  }
  const unread = source.consents && tablesOfOtherFormats(entries, format);
  const names = await dataFiles(entries, format, (name) => files.readText(folder + name), say);
  return { names: names.map((name) => folder + name), isFolder: true, unread };
};

/** Returns the key of a file's mark, which holds the ETag that the file had when it was read. */
const markKey = ({ reading, files }: FileSource, name: string): string => `${reading.scope} ${files.place}${name}`;

/** Imports one file and marks it as read, unless it is unchanged or listed as taken back. */
const readIfChanged = async (
  from: FileSource & Listing,
  marks: ReadonlyMap<string, string>,
  name: string,
  say: Progress,
): Promise<'read' | 'unchanged' | 'taken back'> => {
  const { reading, files, format, names, isFolder } = from;
  const { store, source, signal } = reading;
  const key = markKey(from, name);
  if (source.takenBack?.includes(name)) {
    if (marks.has(key)) await writeMarks(store, (sql) => setMark(sql, key, undefined));
    return 'taken back';
  }
  const version = await files.stat(name);
  if (marks.get(key) === version.etag) return 'unchanged';
  if (source.schedule || reading.isDaily) await awaitRest(files, name, version, signal);
  const result = await files.withFile(name, version, say, async (path) => {
    if (isFolder && (await isEmptyFile(path))) {
      say('note: not read, because it is empty', LOGGED);
      return undefined;
    }
    return deliverUnpacked(reading, path, format, say, { name, etag: version.etag, alongside: names });
  });
  if (result?.takenBack) return 'taken back';
  await writeMarks(store, (sql) => setMark(sql, key, version.etag));
  return 'read';
};

export const readFiles =
  (format: FileFormat): SourceReader =>
  async (reading) => {
    const { store, source, named } = reading;
    const { path = '' } = source;
    const from: FileSource = { reading, files: fileStoreOf(reading), format };
    const listing = await named(path, (say) => listFiles(from, path, say));
    if (!listing) return undefined;
    const { names, isFolder, unread } = listing;
    const listed = { ...from, ...listing };
    const marks = await marksUnder(store, markKey(from, path));
    let unchangedFiles = 0;
    for (const name of names) {
      const outcome = await named(name, (say) => readIfChanged(listed, marks, name, say));
      if (outcome === 'unchanged') unchangedFiles++;
    }
    if (unchangedFiles > 0) {
      const filesWere = isFolder ? `${unchangedFiles} of its files were` : 'this file was';
      await named(path, async (say) => say(`done: ${filesWere} imported before, nothing changed`, LOGGED));
    }
    const differs = unread && `only ${format} files are read, so revocations in ${unread} have no effect`;
    return { isPartial: false, differs };
  };
