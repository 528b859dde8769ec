/**
 * Reads a file, or the files of a folder. Each is one delivery. A file that has not changed since
 * it was read is not opened, so a read costs what is new.
 */
import { fileFormats, type Source } from '@scs/protocol/resources';
import {
  formatColumnNames,
  ImportError,
  isEmptyFile,
  isGzipFile,
  LOGGED,
  readFileChunks,
  type FileFormat,
  type FilePlace,
} from '@scs/ingest';
import { sleep } from '@scs/runtime';
import { isDeepStrictEqual } from 'node:util';
import { dataFiles, hasEndingOf, isMarker, mayBeData, mayBeTable } from '@scs/ingest/staging';
import { countSameRecords } from '../../store/imports/import-count.ts';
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
  path: FilePlace,
  format: FileFormat,
  say: Progress,
  how: Delivery,
): Promise<ImportResult> => {
  const isPacked = (format === 'parquet' || format === 'xlsx') && (await isGzipFile(path));
  if (!isPacked) return reading.deliver({ path, format }, say, how);
  say('unpacking', LOGGED);
  await using unpacked = await reading.store.incoming.write(readFileChunks(path));
  return await reading.deliver({ path: unpacked, format }, say, how);
};

interface FileSource {
  readonly reading: Reading;
  readonly files: FileStore;
  readonly format: FileFormat;
}
interface Listing {
  readonly names: readonly string[];
  readonly isFolder: boolean;
  /** For consents: the folder's tables that no source reads. */
  readonly unread?: readonly string[];
}

const isReadBy = (other: Source, source: Source, name: string): boolean => {
  const format = fileFormats.find((one) => one === other.format);
  if (!format || !isDeepStrictEqual(other.s3 ?? other.azure, source.s3 ?? source.azure)) return false;
  return other.path === name || (name.startsWith(folderOf(other)) && hasEndingOf(format, name));
};

const unreadTables = async ({ reading, files }: FileSource, names: readonly string[]): Promise<string[]> => {
  const { source, others } = reading;
  const unread: string[] = [];
  for (const name of names.toSorted())
    if (!others.some((other) => isReadBy(other, source, name)) && (await files.stat(name)).bytes > 0) unread.push(name);
  return unread;
};

const unreadError = (unread: readonly string[], format: FileFormat): ImportError =>
  new ImportError(
    'FormatInvalid',
    `${formatColumnNames(unread.slice(0, 3))} may hold revocations, but this source reads only ${format} files. Replace each by a ${format} file, or add a source with its format and this path. Move a file without consents out of the folder`,
  );

/** Lists the files to read at `path`, which names one file or a folder. */
const listFiles = async (from: FileSource, path: string, say: Progress): Promise<Listing> => {
  const { reading, files, format } = from;
  const { source } = reading;
  const entries = await files.list(path);
  const folder = folderOf(source);
  if (!entries) return { names: [path], isFolder: false };
  const foreign = source.consents ? entries.filter((name) => mayBeTable(name) && !hasEndingOf(format, name)) : [];
  const unread = await unreadTables(
    from,
    foreign.map((name) => folder + name),
  );
  // Before its first read, an empty folder more likely has a wrong path.
  const mayBeEmpty = source.consents && (reading.wasRead || unread.length > 0);
  const isEmpty = entries.every(
    (name) => foreign.includes(name) || (isMarker(name) && !hasEndingOf(format, name)) || !mayBeData(name),
  );
  if (mayBeEmpty && isEmpty) {
    say(`done: the folder has no ${format} file, nothing changed`, LOGGED);
    return { names: [], isFolder: true, unread };
  }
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
      // With one person's row the file would count, so the count would show whether she had one.
      if (source.domain !== undefined) await countSameRecords(store);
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
    const { names, isFolder, unread = [] } = listing;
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
    if (unread.length > 0) await named(path, () => Promise.reject(unreadError(unread, format)));
    return { isPartial: false };
  };
