/**
 * Writes subject IDs as a Parquet file with the one BIGINT column `subject`, which is how an
 * executor takes them. The sidecar has no database, and one uncompressed page needs none. The field
 * numbers are those of parquet.thrift, in Thrift's compact protocol.
 */
import { utf8 } from '@scs/protocol/core';

type Field = readonly [number: number, type: number, bytes: readonly number[]];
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

const varint = (value: number): number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))];
/** Signed numbers are zigzag-encoded, and none here is negative. */
const zigzag = (value: number): number[] => varint(2 * value);
const text = (value: string): number[] => [...varint(value.length), ...utf8(value)];
const list = (type: number, ...items: readonly number[][]): number[] => [items.length * 16 + type, ...items.flat()];
/** Each field begins with a byte: the step from the last field's number, and the type. */
const struct = (...fields: readonly Field[]): number[] => [
  ...fields.flatMap(([number, type, bytes], i) => [(number - (fields[i - 1]?.[0] ?? 0)) * 16 + type, ...bytes]),
  0,
];

/** PageHeader: type, plain and stored bytes, and the values' count and encodings. */
const pageHeader = (count: number): number[] =>
  struct(
    [1, I32, zigzag(DATA_PAGE)],
    [2, I32, zigzag(8 * count)],
    [3, I32, zigzag(8 * count)],
    [5, STRUCT, struct([1, I32, zigzag(count)], [2, I32, zigzag(PLAIN)], [3, I32, zigzag(RLE)], [4, I32, zigzag(RLE)])],
  );

const footer = (count: number, pageBytes: number): number[] => {
  // ColumnMetaData: type, encodings, path, codec, values, plain and stored bytes, page offset.
  const column = struct(
    [1, I32, zigzag(INT64)],
    [2, LIST, list(I32, zigzag(PLAIN))],
    [3, LIST, list(BINARY, text('subject'))],
    [4, I32, zigzag(UNCOMPRESSED)],
    [5, I64, zigzag(count)],
    [6, I64, zigzag(pageBytes)],
    [7, I64, zigzag(pageBytes)],
    [9, I64, zigzag(MAGIC.length)],
  );
  const rowGroup = struct(
    [1, LIST, list(STRUCT, struct([2, I64, zigzag(0)], [3, STRUCT, column]))],
    [2, I64, zigzag(pageBytes)],
    [3, I64, zigzag(count)],
  );
  const schema = list(
    STRUCT,
    struct([4, BINARY, text('schema')], [5, I32, zigzag(1)]),
    struct([1, I32, zigzag(INT64)], [3, I32, zigzag(REQUIRED)], [4, BINARY, text('subject')]),
  );
  const rowGroups = count === 0 ? list(STRUCT) : list(STRUCT, rowGroup);
  // FileMetaData: version, schema, rows, row groups.
  return struct([1, I32, zigzag(1)], [2, LIST, schema], [3, I64, zigzag(count)], [4, LIST, rowGroups]);
};

export const subjectsParquet = (ids: Uint32Array): Uint8Array => {
  const valueBytes = 8 * ids.length;
  const header = Uint8Array.from(pageHeader(ids.length));
  const metadata = Uint8Array.from(footer(ids.length, header.length + valueBytes));
  const valuesAt = MAGIC.length + header.length;
  const file = Buffer.alloc(valuesAt + valueBytes + metadata.length + 4 + MAGIC.length);
  file.set([...MAGIC, ...header]);
  file.set(metadata, valuesAt + valueBytes);
  file.writeUInt32LE(metadata.length, valuesAt + valueBytes + metadata.length);
  file.set(MAGIC, file.length - MAGIC.length);
  const values = new DataView(file.buffer, file.byteOffset + valuesAt, valueBytes);
  for (let i = 0; i < ids.length; i++) values.setUint32(8 * i, ids[i]!, true);
  return file;
};
