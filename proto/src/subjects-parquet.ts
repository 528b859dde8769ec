/**
 * Writes subject IDs as a Parquet file with the one BIGINT column `subject`, which is how an
 * executor takes them. The sidecar has no database, and one uncompressed page needs none. The field
 * numbers are those of parquet.thrift, in Thrift's compact protocol.
 *
 *   "PAR1" | page header | values | footer | the footer's length | "PAR1"
 */
import { utf8 } from '@scs/protocol/core';

/** A value in Thrift's compact protocol. */
interface Encoded {
  readonly type: number;
  readonly bytes: readonly number[];
}
/** Thrift's compact type IDs. */
const I32 = 5;
const I64 = 6;
const BINARY = 8;
const LIST = 9;
const STRUCT = 12;
/** Members of Parquet's enumerations. */
const INT64 = 2;
const REQUIRED = 0;
const DATA_PAGE = 0;
const PLAIN = 0;
const RLE = 3;
const UNCOMPRESSED = 0;
const MAGIC = utf8('PAR1');
const VALUE_BYTES = 8;
const FOOTER_LENGTH_BYTES = 4;

/** Seven bits in each byte, the lowest first. The eighth bit says that another byte follows. */
const varint = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))];
/** Signed numbers are zigzag-encoded, and none here is negative. */
const zigzag = (value: number): number[] => varint(2 * value);
const nibbles = (high: number, low: number): number => high * 16 + low;

const i32 = (value: number): Encoded => ({ type: I32, bytes: zigzag(value) });
const i64 = (value: number): Encoded => ({ type: I64, bytes: zigzag(value) });
const text = (value: string): Encoded => ({ type: BINARY, bytes: [...varint(value.length), ...utf8(value)] });
const list = (itemType: number, ...items: readonly Encoded[]): Encoded => ({
  type: LIST,
  bytes: [nibbles(items.length, itemType), ...items.flatMap(({ bytes }) => bytes)],
});

/**
 * Takes the fields by their numbers. Each begins with a byte: the step from the last field's
 * number, and the type. A zero ends the struct.
 */
const struct = (fields: Readonly<Record<number, Encoded>>): Encoded => {
  const bytes: number[] = [];
  let lastNumber = 0;
  for (const [number, field] of Object.entries(fields)) {
    bytes.push(nibbles(Number(number) - lastNumber, field.type), ...field.bytes);
    lastNumber = Number(number);
  }
  return { type: STRUCT, bytes: [...bytes, 0] };
};

const pageHeader = (count: number): Encoded => {
  const dataPageHeader = struct({
    1: i32(count), // num_values
    2: i32(PLAIN), // encoding
    3: i32(RLE), // definition_level_encoding
    4: i32(RLE), // repetition_level_encoding
  });
  return struct({
    1: i32(DATA_PAGE), // type
    2: i32(VALUE_BYTES * count), // uncompressed_page_size
    3: i32(VALUE_BYTES * count), // compressed_page_size
    5: dataPageHeader,
  });
};

const rowGroup = (count: number, pageBytes: number): Encoded => {
  const columnMetaData = struct({
    1: i32(INT64), // type
    2: list(I32, i32(PLAIN)), // encodings
    3: list(BINARY, text('subject')), // path_in_schema
    4: i32(UNCOMPRESSED), // codec
    5: i64(count), // num_values
    6: i64(pageBytes), // total_uncompressed_size
    7: i64(pageBytes), // total_compressed_size
    9: i64(MAGIC.length), // data_page_offset
  });
  const columnChunk = struct({
    2: i64(0), // file_offset
    3: columnMetaData,
  });
  return struct({
    1: list(STRUCT, columnChunk), // columns
    2: i64(pageBytes), // total_byte_size
    3: i64(count), // num_rows
  });
};

const fileMetaData = (count: number, pageBytes: number): Encoded => {
  const root = struct({
    4: text('schema'), // name
    5: i32(1), // num_children
  });
  const column = struct({
    1: i32(INT64), // type
    3: i32(REQUIRED), // repetition_type
    4: text('subject'), // name
  });
  const rowGroups = count === 0 ? list(STRUCT) : list(STRUCT, rowGroup(count, pageBytes));
  return struct({
    1: i32(1), // version
    2: list(STRUCT, root, column), // schema
    3: i64(count), // num_rows
    4: rowGroups,
  });
};

export const subjectsParquet = (ids: Uint32Array): Uint8Array => {
  const valuesLength = VALUE_BYTES * ids.length;
  const header = pageHeader(ids.length).bytes;
  const footer = fileMetaData(ids.length, header.length + valuesLength).bytes;
  const valuesAt = MAGIC.length + header.length;
  const footerAt = valuesAt + valuesLength;
  const footerEnd = footerAt + footer.length;

  const file = Buffer.alloc(footerEnd + FOOTER_LENGTH_BYTES + MAGIC.length);
  file.set([...MAGIC, ...header]);
  file.set(footer, footerAt);
  file.writeUInt32LE(footer.length, footerEnd);
  file.set(MAGIC, file.length - MAGIC.length);
  // The values are little-endian, and their upper four bytes stay zero.
  const values = new DataView(file.buffer, file.byteOffset + valuesAt, valuesLength);
  for (let i = 0; i < ids.length; i++) values.setUint32(VALUE_BYTES * i, ids[i]!, true);
  return file;
};
