/**
 * Reads a file, or the files of a folder. Each is one delivery. A file that has not changed since
 * it was read is not opened, so a read costs what is new.
 */
import { randomUUID } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ImportError, isEmptyFile, LOGGED, readFileChunks, readFileStart, type FileFormat } from '@scs/ingest';
import { sleep } from '@scs/runtime';
import { dataFiles, mayBeData, tablesOfOtherFormats } from '@scs/ingest/staging';
import type { Delivery, Progress } from '../import.ts';
import { folderOf, type FileStore, type FileVersion } from './file-store.ts';
import { markSetter, marksUnder, setMark, writeMarks } from './marks.ts';
import { fileStoreOf } from './open-files.ts';
import type { Reading, SourceReader } from './reader.ts';

/** A scheduled read may meet a file on the volume while it is written. It must rest this long. */
const REST_MS = 5000;

const awaitRest = async (files: FileStore, name: string, { writtenAt, etag }: FileVersion, signal: AbortSignal) => {
  const remainingMs = writtenAt === undefined ? 0 : writtenAt + REST_MS - Date.now();
  if (remainingMs <= 0) return;
  await sleep(Math.min(remainingMs, REST_MS), signal);
  if ((await files.stat(name)).etag !== etag) throw new ImportError('FileChanged', 'the file is still being written');
};

/** An object with `Content-Encoding: gzip` arrives packed, but some formats need random access. */
const deliverUnpacked = async (reading: Reading, path: string, format: FileFormat, say: Progress, how: Delivery) => {
  const isPacked = (format === 'parquet' || format === 'xlsx') && (await readFileStart(path)).startsWith('\x1f\x8b');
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

export const readFiles =
  (format: FileFormat): SourceReader =>
  async (reading) => {
    const { store, source, scope, named, signal } = reading;
    const { path = '', schedule, takenBack = [] } = source;
    const files = fileStoreOf(reading);
    const listing = await named(path, async (say) => {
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
    });
    if (!listing) return undefined;
    const { names, isFolder, unread } = listing;
    const prefix = `${scope} ${files.place}`;
    const marks = await marksUnder(store, prefix + path);
    const unmark = (name: string) => writeMarks(store, (sql) => setMark(sql, prefix + name, undefined));
    let unchangedFiles = 0;
    for (const name of names)
      await named(name, async (say) => {
        if (takenBack.includes(name)) return void (marks.has(prefix + name) && (await unmark(name)));
        const version = await files.stat(name);
        if (marks.get(prefix + name) === version.etag) return void unchangedFiles++;
        if (schedule) await awaitRest(files, name, version, signal);
        const setTo = await markSetter(store, prefix + name);
        const result = await files.withFile(name, version, say, async (local) =>
          isFolder && (await isEmptyFile(local))
            ? say('note: not read, because it is empty', LOGGED)
            : deliverUnpacked(reading, local, format, say, { name, alongside: names }),
        );
        if (!result?.takenBack) await writeMarks(store, setTo(version.etag));
      });
    if (unchangedFiles > 0)
      await named(path, async (say) =>
        say(
          `done: ${isFolder ? `${unchangedFiles} of its files were` : 'this file was'} imported before, nothing changed`,
          LOGGED,
        ),
      );
    const differs = unread && `only ${format} files are read, so revocations in ${unread} have no effect`;
    return { isPartial: false, differs };
  };
