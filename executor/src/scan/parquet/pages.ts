/**
 * Reads the pages of a column as values and codes. A row's code is the place of its value from 1
 * on, or 0 for NULL. A page without a dictionary brings its own values, one for each row that has
 * one. The values decide the encoding, so this reads every one that DuckDB can choose (rule B4).
 */
import zlib from 'node:zlib';
import { SLICE_MEMORY_BYTES } from '../capacity.ts';
import type { Buffers } from './buffers.ts';
import { check, Cursor, MalformedParquet, SLACK_BYTES } from './cursor.ts';
import { readCodes, readDeltas, readDeltaTexts, readPlainInt32, readPlainInt64, readPlainTexts } from './encodings.ts';
import { readAt, type Chunk, type StoredType } from './footer.ts';
import { Struct } from './thrift.ts';

/** The numbers of fields and of enumerations' members in parquet.thrift. */
const HEADER = { kind: 1, plainBytes: 2, bytes: 3, data: 5, dictionary: 7 };
const CONTENT = { count: 1, encoding: 2, levelEncoding: 3 };
const DICTIONARY_PAGE = 2;
const ENCODING = { plain: 0, plainDictionary: 2, runs: 3, deltas: 5, deltaTexts: 6, dictionary: 8 };
const CODEC = { none: 0, zstd: 6 };
const UUID_BYTES = 16;

/** A list of eligible subjects is one row group. Those of a segment have about 122,880 rows. */
const MAX_ROWS = 2 ** 24;

type Decode = (cursor: Cursor, into: Int32Array, buffers: Buffers) => void;
const DECODERS: Readonly<Record<StoredType, Readonly<Record<number, Decode>>>> = {
  BIGINT: { [ENCODING.plain]: readPlainInt64, [ENCODING.deltas]: readDeltas },
  INTEGER: { [ENCODING.plain]: readPlainInt32, [ENCODING.deltas]: readDeltas },
  DATE: { [ENCODING.plain]: readPlainInt32, [ENCODING.deltas]: readDeltas },
  VARCHAR: { [ENCODING.plain]: (cursor, into) => readPlainTexts(cursor, into), [ENCODING.deltaTexts]: readDeltaTexts },
  UUID: { [ENCODING.plain]: (cursor, into) => readPlainTexts(cursor, into, UUID_BYTES) },
};

/** Whether `PageReader` supports the chunk. The writer's options decide this, and no value does. */
export const isReadable = ({ codec, rows }: Chunk): boolean =>
  rows <= MAX_ROWS && (codec === CODEC.none || codec === CODEC.zstd);

/** DuckDB's headers have about 25 bytes. */
const MAX_HEADER_BYTES = 1_024;

/** The size of a chunk's dictionary, or else of all its values. It reads none of them. */
export const storedValuesOf = (chunk: Chunk): { readonly count: number; readonly bytes: number } => {
  const header = new Struct(readAt(chunk.path, chunk.offset, new Uint8Array(Math.min(chunk.bytes, MAX_HEADER_BYTES))));
  return header.has(HEADER.dictionary)
    ? { count: header.struct(HEADER.dictionary).number(CONTENT.count), bytes: header.number(HEADER.plainBytes) }
    : { count: chunk.present, bytes: chunk.plainBytes };
};

export interface Values {
  readonly count: number;
  /** Two numbers for each value, as encodings.ts describes them. */
  readonly pairs: Int32Array;
  readonly page: Cursor;
}
/** The arguments are valid only during the call. */
export interface PageVisitor {
  readonly values: (values: Values) => void;
  /** The codes are those of the rows from `first` on, and refer to the latest values. */
  readonly codes: (codes: Int32Array, first: number) => void;
}

const decompress = (stored: Uint8Array, bytes: number): Uint8Array => {
  if (bytes > SLICE_MEMORY_BYTES) throw new RangeError('Out of Memory: a page is too large');
  // With this size, the output is one buffer of its own.
  const chunkSize = Math.max(bytes + SLACK_BYTES, Buffer.poolSize);
  try {
    const plain = zlib.zstdDecompressSync(stored, { chunkSize, maxOutputLength: bytes + 1 });
    check(plain.length === bytes, 'a page has another size');
    return plain;
  } catch (cause) {
    throw new MalformedParquet("a page can't be decompressed", { cause });
  }
};

/** Whether the levels are one run of so many 1s, as in a page without NULL. */
const isRunOfOnes = (levels: Cursor, rows: number): boolean =>
  rows > 0 && levels.varint() === 2 * rows && levels.byte() === 1;

export class PageReader {
  readonly #buffers: Buffers;
  /** Holds the bytes of the current chunk. */
  #stored = new Uint8Array();
  /** The number of values in the current dictionary, or 0 once other values have replaced it. */
  #dictionarySize = 0;

  constructor(buffers: Buffers) {
    this.#buffers = buffers;
  }

  /**
   * Passes each page's values and codes to the visitor. The chunk must be readable. Throws
   * MalformedParquet.
   */
  read(chunk: Chunk, visitor: PageVisitor): void {
    const cursor = this.#load(chunk);
    this.#dictionarySize = 0;
    for (let first = 0; first < chunk.rows;) {
      const header = new Struct(cursor);
      const isDictionary = header.number(HEADER.kind) === DICTIONARY_PAGE;
      const content = header.struct(isDictionary ? HEADER.dictionary : HEADER.data);
      const count = content.number(CONTENT.count);
      check(count <= chunk.rows - first, 'a page has too many rows');
      const stored = cursor.take(header.number(HEADER.bytes));
      const isCompressed = chunk.codec !== CODEC.none;
      const page = new Cursor(isCompressed ? decompress(stored, header.number(HEADER.plainBytes)) : stored);
      if (isDictionary) {
        visitor.values(this.#values(chunk, page, ENCODING.plain, count));
        this.#dictionarySize = count;
      } else {
        visitor.codes(this.#readDataPage(chunk, page, content, visitor), first);
        first += count;
      }
      // Freed at once, a page's memory serves the next one too.
      if (isCompressed && page.bytes.buffer instanceof ArrayBuffer) page.bytes.buffer.transfer(0);
    }
  }

  #load({ path, offset, bytes, rows }: Chunk): Cursor {
    check(rows <= this.#buffers.codes.length, 'a row group has too many rows');
    if (this.#stored.length < bytes + SLACK_BYTES) this.#stored = new Uint8Array(2 * bytes + SLACK_BYTES);
    return readAt(path, offset, this.#stored.subarray(0, bytes));
  }

  /** Returns each row's code. If the page has values of its own, the visitor gets them first. */
  #readDataPage(chunk: Chunk, page: Cursor, content: Struct, visitor: PageVisitor): Int32Array {
    const buffers = this.#buffers;
    const rows = content.number(CONTENT.count);
    const present = chunk.isNullable ? this.#readLevels(page, content) : rows;
    const codes = buffers.codes.subarray(0, present);
    const encoding = content.number(CONTENT.encoding);
    const hasOwnValues = encoding !== ENCODING.dictionary && encoding !== ENCODING.plainDictionary;
    if (hasOwnValues) {
      visitor.values(this.#values(chunk, page, encoding, present));
      this.#dictionarySize = 0;
      buffers.loops.ascend(present, codes.byteOffset, 1);
    } else if (present > 0) {
      readCodes(page, codes, buffers, { bits: page.byte(), limit: this.#dictionarySize, offset: 1 });
    }
    if (present >= rows) return codes;
    // A page stores no codes for NULLs. Their levels are 0, so put the codes in place of the 1s.
    const levels = buffers.levels.subarray(0, rows);
    buffers.loops.spread(rows, codes.byteOffset, levels.byteOffset);
    return levels;
  }

  /** A row's definition level is 1 if it has a value. Returns the number of such rows. */
  #readLevels(page: Cursor, content: Struct): number {
    check(content.number(CONTENT.levelEncoding) === ENCODING.runs, 'the levels have an unknown encoding');
    const levels = this.#buffers.levels.subarray(0, content.number(CONTENT.count));
    const stored = page.take(page.int32());
    if (isRunOfOnes(new Cursor(stored), levels.length)) return levels.length;
    return readCodes(new Cursor(stored), levels, this.#buffers, { bits: 1, limit: 2, offset: 0 });
  }

  #values({ type }: Chunk, page: Cursor, encoding: number, count: number): Values {
    const decode = type && DECODERS[type][encoding];
    check(decode !== undefined, 'the values have an unknown encoding');
    const pairs = this.#buffers.pairs.subarray(0, 2 * count);
    if (count > 0) decode(page, pairs, this.#buffers);
    return { count, pairs, page };
  }
}
