/** Streams the XML parts of an Excel workbook (ECMA-376), which is a ZIP archive. */
import { Readable } from 'node:stream';
import { crc32 } from 'node:zlib';
import { SaxesParser } from 'saxes';
import { fromRandomAccessReaderPromise, RandomAccessReader, type Entry, type ZipFile } from 'yauzl';
import { openBytes, piecesOf, type FileBytes, type FilePlace } from './bytes.ts';
import { MAX_ROW_LENGTH } from './csv.ts';
import { ImportError } from '../import-error.ts';
import { unreadableFileError } from './text.ts';

/** Names of elements and attributes come without their prefixes, which differ between writers. */
export interface XmlVisitor {
  readonly open?: (name: string, attribute: (name: string) => string | undefined) => void;
  readonly text?: (text: string) => void;
  readonly close?: (name: string) => void;
}
export interface WorkbookParts {
  readonly close: () => void;
  /** Yields after each piece of the part. */
  readonly stream: (name: string, maxBytes: number, visitor: XmlVisitor) => AsyncGenerator<void, void>;
  /** Visits a whole part. It does nothing if `name` is undefined. */
  readonly read: (name: string | undefined, visitor: XmlVisitor) => Promise<void>;
}
/** The limit of the parts that are held in memory. */
const MAX_HELD_BYTES = 128 * 1024 ** 2;
const MAX_PARTS = 10_000;

const withoutPrefix = (name: string): string => name.slice(name.indexOf(':') + 1);
/** Reports any error as a damaged file, except an ImportError or an error of the file system. */
const refusal = (error: unknown): unknown => {
  const isOfFileSystem =
    error instanceof Error && 'code' in error && /^E(NOENT|ACCES|IO|MFILE)$/.test(String(error.code));
  if (error instanceof ImportError || isOfFileSystem) return error;
  return unreadableFileError('xlsx', 'it is cut short or damaged');
};

interface Archive {
  readonly zip: ZipFile;
  /** By their names in lower case. */
  readonly entries: ReadonlyMap<string, Entry>;
}

const PIECE_BYTES = 64 * 1024;
class ArchiveReader extends RandomAccessReader {
  readonly #file: FileBytes & AsyncDisposable;

  constructor(file: FileBytes & AsyncDisposable) {
    super();
    this.#file = file;
  }
  override _readStreamForRange(start: number, end: number): Readable {
    return Readable.from(piecesOf(this.#file, PIECE_BYTES, start, end), { objectMode: false });
  }
  /** The inherited method does not count the bytes, so it would miss that a file is cut short. */
  override read(buffer: Buffer, offset: number, length: number, position: number, done: ReadCallback): void {
    this.#file.read(position, length).then((bytes) => done(null, bytes.copy(buffer, offset)), done);
  }
  override close(done: (error: Error | null) => void): void {
    this.#file[Symbol.asyncDispose]().then(() => done(null), done);
  }
}
type ReadCallback = (error: Error | null, bytesRead?: number) => void;

const openArchive = async (path: FilePlace): Promise<Archive> => {
  const entries = new Map<string, Entry>();
  const file = await openBytes(path);
  const zip = await fromRandomAccessReaderPromise(new ArchiveReader(file), file.size, { autoClose: false }).catch(
    async (error: unknown) => {
      await file[Symbol.asyncDispose]();
      throw refusal(error);
    },
  );
  try {
    if (zip.entryCount > MAX_PARTS) throw unreadableFileError('xlsx', `it has more than ${MAX_PARTS} parts`);
    for await (const entry of zip.eachEntry()) entries.set(entry.fileName.toLowerCase(), entry);
    if (!entries.has('xl/workbook.xml'))
      throw unreadableFileError('xlsx', 'it is a ZIP archive without a workbook; unpack it, or save it as .xlsx');
  } catch (error) {
    zip.close();
    throw refusal(error);
  }
  return { zip, entries };
};

const readableEntry = ({ entries }: Archive, name: string, maxBytes: number): Entry => {
  const entry = entries.get(name.toLowerCase());
  if (!entry) throw unreadableFileError('xlsx', `it is damaged: it lacks ${name.slice(0, 60)}`);
  if (entry.isEncrypted()) throw unreadableFileError('xlsx', 'it is encrypted; save it without a password');
  if (entry.uncompressedSize > maxBytes)
    throw new ImportError('FileTooLarge', `${name} has more than ${maxBytes} bytes; save the sheet as CSV`);
  return entry;
};

const streamPart = async function* (
  archive: Archive,
  name: string,
  maxBytes: number,
  { open, text, close }: XmlVisitor,
): AsyncGenerator<void, void> {
  const entry = readableEntry(archive, name, maxBytes);
  const parser = new SaxesParser();
  const decoder = new TextDecoder('utf-8', { fatal: true });
  let checksum = 0;
  let bytesSinceTag = 0;
  parser.on('opentag', ({ name: element, attributes }) => {
    bytesSinceTag = 0;
    const attribute = (wanted: string): string | undefined =>
      attributes[wanted] ?? Object.entries(attributes).find(([key]) => withoutPrefix(key) === wanted)?.[1];
    open?.(withoutPrefix(element), attribute);
  });
  if (close) parser.on('closetag', (tag) => close(withoutPrefix(tag.name)));
  if (text) for (const event of ['text', 'cdata'] as const) parser.on(event, text);
  try {
    for await (const piece of (await archive.zip.openReadStreamPromise(entry)) as AsyncIterable<Buffer>) {
      checksum = crc32(piece, checksum);
      bytesSinceTag += piece.length;
      if (bytesSinceTag > MAX_ROW_LENGTH) throw unreadableFileError('xlsx', `a cell has over ${MAX_ROW_LENGTH} bytes`);
      parser.write(decoder.decode(piece, { stream: true }));
      yield;
    }
    parser.close();
    if (checksum !== entry.crc32) throw unreadableFileError('xlsx', `${name} does not match its checksum`);
  } catch (error) {
    throw refusal(error);
  }
};

/** Opens the archive, which the caller must close. Throws ImportError. */
export const openWorkbook = async (path: FilePlace): Promise<WorkbookParts> => {
  const archive = await openArchive(path);
  return {
    stream: (name, maxBytes, visitor) => streamPart(archive, name, maxBytes, visitor),
    read: async (name, visitor) => {
      if (name === undefined) return;
      for await (const _ of streamPart(archive, name, MAX_HELD_BYTES, visitor)) continue;
    },
    close: () => archive.zip.close(),
  };
};
