/**
 * Learns from a Parquet file what DuckDB does not tell: whether its pages match their checksums,
 * which timestamps are INT96, and why a column of a whole file can't be read.
 */
import { crc32 } from 'node:zlib';
import {
  parquetMetadataAsync,
  type AsyncBuffer,
  type ColumnMetaData,
  type FileMetaData,
  type RowGroup,
} from 'hyparquet';
import { deserializeTCompactProtocol } from 'hyparquet/src/thrift.js';
import { openBytes, type FileBytes, type FilePlace } from './bytes.ts';
import type { FileColumn } from '../fields.ts';
import { otherFormatError, ENCRYPTED_PARQUET, readFileStart, unreadableFileError } from './text.ts';
import { importNote, type ImportNote } from '../import-note.ts';
import { assertNotTooWide } from './width.ts';

export interface ParquetFacts {
  /** A sentence for `import --check`. */
  readonly description: string;
  readonly notes: readonly ImportNote[];
  /** The stored bytes of the largest row group, or Infinity if they are unknown. */
  readonly groupBytes: number;
  /** The facts about columns, by names such as `customer.id`. */
  readonly columns: ReadonlyMap<string, Pick<FileColumn, 'isInt96' | 'problem'>>;
}
const CODECS = ['UNCOMPRESSED', 'SNAPPY', 'GZIP', 'BROTLI', 'ZSTD', 'LZ4_RAW'];
const ENCRYPTED = "it is encrypted by Parquet's modular encryption; export it without";
/**
 * The lengths to try when reading a page's header, which may hold two long values as statistics.
 */
const HEADER_BYTES = [1024, 16 * 1024 ** 2];

const problemOf = ({ codec, encodings, type }: ColumnMetaData): string | undefined => {
  if (!CODECS.includes(codec))
    return `is compressed by the codec ${codec}, which a Vault can't read; write it with SNAPPY, ZSTD or LZ4_RAW`;
  return encodings?.includes('BYTE_STREAM_SPLIT') && type !== 'FLOAT' && type !== 'DOUBLE'
    ? 'has the encoding BYTE_STREAM_SPLIT, which a Vault reads of floats only; write it without'
    : undefined;
};

/** The bytes that follow a page's header. `checksum` is a number if the writer stored one. */
interface Page {
  readonly start: number;
  readonly size: number;
  readonly checksum: unknown;
}

/**
 * Parses a page's header. Fields 3 and 4 of a PageHeader are the size of the page as stored, and
 * its CRC-32.
 */
const pageAt = async (file: FileBytes, position: number): Promise<Page | undefined> => {
  for (const length of HEADER_BYTES) {
    const bytes = await file.read(position, length);
    const reader = { view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length), offset: 0 };
    try {
      const { field_3: size, field_4: checksum } = deserializeTCompactProtocol(reader) as Record<string, unknown>;
      if (typeof size === 'number' && size >= 0) return { start: position + reader.offset, size, checksum };
    } catch {
      // The header may be longer.
    }
  }
  return undefined;
};

const damagedPageError = (chunk: ColumnMetaData): Error => {
  const column = chunk.path_in_schema.join('.').slice(0, 60);
  return unreadableFileError('parquet', `it is damaged: a page of column ${column} does not match its checksum`);
};

/**
 * Checks each page's checksum, and returns whether the file has checksums. A writer gives them to
 * all pages or to none. Throws ImportError at a mismatch.
 */
const verifyPages = async (file: FileBytes, chunks: readonly ColumnMetaData[]): Promise<boolean> => {
  let hasChecksums = false;
  for (const chunk of chunks.filter(({ num_values: values }) => values > 0n)) {
    let at = Number(chunk.dictionary_page_offset || chunk.data_page_offset);
    const end = at + Number(chunk.total_compressed_size);
    while (at < end) {
      const page = await pageAt(file, at);
      if (!hasChecksums && typeof page?.checksum !== 'number') return false;
      hasChecksums = true;
      if (!page) throw damagedPageError(chunk);
      if (typeof page.checksum === 'number') {
        // The header stores the checksum as a signed 32-bit integer.
        const signedChecksum = crc32(await file.read(page.start, page.size)) | 0;
        if (signedChecksum !== page.checksum) throw damagedPageError(chunk);
      }
      at = page.start + page.size;
    }
  }
  return hasChecksums;
};

const storedBytesOf = ({ columns }: RowGroup): number =>
  columns.reduce((sum, { meta_data: chunk }) => sum + Number(chunk?.total_compressed_size ?? 0), 0);

const asAsyncBuffer = (file: FileBytes): AsyncBuffer => ({
  byteLength: file.size,
  slice: async (start, end = file.size) => new Uint8Array(await file.read(start, end - start)).buffer,
});

/** Throws ImportError if the file is no Parquet, is encrypted or too wide, or fails its checksums. */
export const inspectParquet = async (path: FilePlace): Promise<ParquetFacts> => {
  const start = await readFileStart(path);
  if (ENCRYPTED_PARQUET.test(start)) throw unreadableFileError('parquet', ENCRYPTED);
  if (!start.startsWith('PAR1'))
    throw (
      otherFormatError(start, 'parquet') ??
      unreadableFileError('parquet', 'it does not begin as Parquet does; if it is text, set format: csv')
    );
  await using file = await openBytes(path);
  const metadata: FileMetaData | undefined = await parquetMetadataAsync(asAsyncBuffer(file), {
    geoparquet: false,
  }).catch(() => undefined);
  // If the metadata can't be parsed here, the reader of the rows decides whether it is damaged.
  if (!metadata)
    return {
      description: 'Parquet.',
      notes: [importNote('checksums-unchecked')`the file's checksums are not checked`],
      groupBytes: Infinity,
      columns: new Map(),
    };
  assertNotTooWide(metadata.schema.filter(({ type }) => type !== undefined).length);
  const columnChunks = metadata.row_groups.flatMap((group) => group.columns);
  if (columnChunks.some(({ crypto_metadata: key }) => key)) throw unreadableFileError('parquet', ENCRYPTED);
  const chunks = columnChunks.flatMap(({ meta_data: chunk }) => chunk ?? []);
  const columns = new Map<string, Pick<FileColumn, 'isInt96' | 'problem'>>();
  for (const chunk of chunks) {
    const name = chunk.path_in_schema.join('.');
    columns.set(name, { isInt96: chunk.type === 'INT96', problem: columns.get(name)?.problem ?? problemOf(chunk) });
  }
  const description = (await verifyPages(file, chunks))
    ? 'Parquet whose pages match their checksums.'
    : 'Parquet without checksums, so a changed value within a page would not be noticed.';
  const groupBytes = metadata.row_groups.reduce((most, group) => Math.max(most, storedBytesOf(group)), 0);
  return { description, notes: [], groupBytes, columns };
};

/** Matches control characters. Text has none, while the bytes of nearly every hash include some. */
export const CONTROL_CHARACTER = '[\\x00-\\x08\\x0e-\\x1f]';
const SHORTEST_ID = 8;
/**
 * Decides how a column of bytes is read. Old writers store text as bytes, and others store hashes
 * or UUIDs, whose values all have one length. `least` and `most` are lengths in bytes.
 */
export const bytesReading = (
  name: string,
  values: { readonly isUtf8: boolean; readonly hasControls: boolean; readonly least: number; readonly most: number },
): Pick<FileColumn, 'type' | 'note' | 'problem'> & { readonly isHex: boolean } => {
  const isBinary = !values.isUtf8 || values.hasControls;
  const isHex = isBinary && values.least === values.most && values.least >= SHORTEST_ID;
  if (isHex)
    return {
      type: 'VARCHAR',
      isHex,
      note: importNote('bytes-as-hex', { column: name })`column ${name} has bytes, which are read as hex in lower case`,
    };
  const problem = values.isUtf8 ? undefined : 'has bytes that are neither text in UTF-8 nor ids of one length';
  return { type: 'VARCHAR', isHex, problem };
};
