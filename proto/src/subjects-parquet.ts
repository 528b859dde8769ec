/**
 * Writes subject IDs as a Parquet file with the one BIGINT column `subject`, which is how an
 * executor takes them. The sidecar has no database, and one uncompressed page needs none. The field
 * numbers are those of parquet.thrift, in Thrift's compact protocol.
 */
import { utf8 } from '@scs/protocol/core';

type Field = readonly [number: number, type: number, bytes: readonly number[]];
const I32 = 5;
const I64 = 6;
const BINARY = 8;
const LIST = 9;
const STRUCT = 12;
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
const whole = (value: number): number[] => varint(2 * value);
const text = (value: string): number[] => [...varint(value.length), ...utf8(value)];
const list = (type: number, ...items: readonly number[][]): number[] => [items.length * 16 + type, ...items.flat()];
const struct = (...fields: readonly Field[]): number[] => [
  ...fields.flatMap(([number, type, bytes], i) => [(number - (fields[i - 1]?.[0] ?? 0)) * 16 + type, ...bytes]),
  0,
];

const pageHeader = (count: number): number[] =>
  struct(
    [1, I32, whole(DATA_PAGE)],
    [2, I32, whole(8 * count)],
    [3, I32, whole(8 * count)],
    [5, STRUCT, struct([1, I32, whole(count)], [2, I32, whole(PLAIN)], [3, I32, whole(RLE)], [4, I32, whole(RLE)])],
  );

const footer = (count: number, pageBytes: number): number[] => {
  const column = struct(
    [1, I32, whole(INT64)],
    [2, LIST, list(I32, whole(PLAIN))],
    [3, LIST, list(BINARY, text('subject'))],
    [4, I32, whole(UNCOMPRESSED)],
    [5, I64, whole(count)],
    [6, I64, whole(pageBytes)],
    [7, I64, whole(pageBytes)],
    [9, I64, whole(MAGIC.length)],
  );
  const rowGroup = struct(
    [1, LIST, list(STRUCT, struct([2, I64, whole(0)], [3, STRUCT, column]))],
    [2, I64, whole(pageBytes)],
    [3, I64, whole(count)],
  );
  const schema = list(
    STRUCT,
    struct([4, BINARY, text('schema')], [5, I32, whole(1)]),
    struct([1, I32, whole(INT64)], [3, I32, whole(REQUIRED)], [4, BINARY, text('subject')]),
  );
  const rowGroups = count === 0 ? list(STRUCT) : list(STRUCT, rowGroup);
  return struct([1, I32, whole(1)], [2, LIST, schema], [3, I64, whole(count)], [4, LIST, rowGroups]);
};

export const subjectsParquet = (ids: Uint32Array): Uint8Array => {
  const valueBytes = 8 * ids.length;
  const header = Uint8Array.from(pageHeader(ids.length));
  const metadata = Uint8Array.from(footer(ids.length, header.length + valueBytes));
  const first = MAGIC.length + header.length;
  const file = Buffer.alloc(first + valueBytes + metadata.length + 4 + MAGIC.length);
  file.set([...MAGIC, ...header]);
  file.set(metadata, first + valueBytes);
  file.writeUInt32LE(metadata.length, first + valueBytes + metadata.length);
  file.set(MAGIC, file.length - MAGIC.length);
  const values = new DataView(file.buffer, file.byteOffset + first, valueBytes);
  for (let i = 0; i < ids.length; i++) values.setUint32(8 * i, ids[i]!, true);
  return file;
};
