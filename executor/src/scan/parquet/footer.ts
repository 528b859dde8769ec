/** The footer of a Parquet file. All numbers of fields and types are those of parquet.thrift. */
import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { check, Cursor } from './cursor.ts';
import { Struct } from './thrift.ts';

const FILE = { schema: 2, rows: 3, rowGroups: 4 };
const ELEMENT = { type: 1, repetition: 3, name: 4, convertedType: 6, logicalType: 10 };
const ROW_GROUP = { chunks: 1, rows: 3 };
const CHUNK_METADATA = 3;
const CHUNK = { codec: 4, plainBytes: 6, bytes: 7, dataOffset: 9, dictionaryOffset: 11, statistics: 12 };
const STATISTICS = { nulls: 3, greatest: 5 };
const PHYSICAL = { int32: 1, int64: 2, bytes: 6, fixedBytes: 7 };
const CONVERTED = { utf8: 0, date: 6, int32: 17, int64: 18 };
const LOGICAL_UUID = 14;
const OPTIONAL = 1;

/** A file ends with the length of its footer, and "PAR1". */
const TRAILER_BYTES = 8;
const MAGIC = 0x31524150;

/** The types that a Vault stores, by DuckDB's names. */
export type StoredType = 'BIGINT' | 'INTEGER' | 'DATE' | 'VARCHAR' | 'UUID';

/** The pages of one column in one row group. */
export interface Chunk {
  readonly path: string;
  readonly type: StoredType | undefined;
  readonly isNullable: boolean;
  readonly rows: number;
  /** The rows that are not NULL, or all rows if the file does not say. */
  readonly present: number;
  /** The greatest value in Parquet's plain encoding, if the file says. */
  readonly greatest: Buffer | undefined;
  readonly codec: number;
  readonly offset: number;
  readonly bytes: number;
  /** The size without compression. */
  readonly plainBytes: number;
}
export interface RowGroup {
  readonly rows: number;
  readonly chunks: ReadonlyMap<string, Chunk>;
}
export interface Footer {
  readonly rows: number;
  /** A type that no Vault stores is undefined. */
  readonly types: ReadonlyMap<string, StoredType | undefined>;
  readonly rowGroups: readonly RowGroup[];
}

/**
 * Fills `into` from the file. It is synchronous, because reads of memory-backed scratch never wait.
 */
export const readAt = (path: string, offset: number, into: Uint8Array): Cursor => {
  check(offset >= 0, 'the file is too short');
  const file = openSync(path, 'r');
  try {
    check(readSync(file, into, 0, into.length, offset) === into.length, 'the file is too short');
    return new Cursor(into);
  } finally {
    closeSync(file);
  }
};

const typeOf = (element: Struct): StoredType | undefined => {
  const converted = element.has(ELEMENT.convertedType) ? element.number(ELEMENT.convertedType) : undefined;
  const logical = element.has(ELEMENT.logicalType) ? element.struct(ELEMENT.logicalType) : undefined;
  const isBare = converted === undefined && logical === undefined;
  switch (element.number(ELEMENT.type)) {
    case PHYSICAL.int32:
      if (converted === CONVERTED.date) return 'DATE';
      return isBare || converted === CONVERTED.int32 ? 'INTEGER' : undefined;
    case PHYSICAL.int64:
      return isBare || converted === CONVERTED.int64 ? 'BIGINT' : undefined;
    case PHYSICAL.bytes:
      return converted === CONVERTED.utf8 ? 'VARCHAR' : undefined;
    case PHYSICAL.fixedBytes:
      return logical?.has(LOGICAL_UUID) ? 'UUID' : undefined;
    default:
      return undefined;
  }
};

interface SchemaColumn extends Pick<Chunk, 'type' | 'isNullable'> {
  readonly name: string;
}
interface ParquetFile {
  readonly path: string;
  /** The offset of the trailer. */
  readonly end: number;
}

const readMetadata = ({ path, end }: ParquetFile): Struct => {
  const trailer = readAt(path, end, new Uint8Array(TRAILER_BYTES));
  const length = trailer.int32();
  const magic = trailer.int32();
  check(magic === MAGIC && length >= 0 && length <= end, 'the file has no footer');
  return new Struct(readAt(path, end - length, new Uint8Array(length)));
};

const columnOf = (element: Struct): SchemaColumn => {
  const repetition = element.number(ELEMENT.repetition);
  check(repetition <= OPTIONAL, 'a column is nested');
  return { name: element.bytes(ELEMENT.name).toString(), type: typeOf(element), isNullable: repetition === OPTIONAL };
};

const chunkOf = (
  chunk: Struct,
  { type, isNullable }: SchemaColumn,
  rows: number,
  { path, end }: ParquetFile,
): Chunk => {
  const offset = chunk.number(chunk.has(CHUNK.dictionaryOffset) ? CHUNK.dictionaryOffset : CHUNK.dataOffset);
  const bytes = chunk.number(CHUNK.bytes);
  check(offset + bytes <= end, 'a column lies outside of the file');
  const codec = chunk.number(CHUNK.codec);
  const statistics = chunk.has(CHUNK.statistics) ? chunk.struct(CHUNK.statistics) : undefined;
  const present = rows - (statistics?.has(STATISTICS.nulls) ? statistics.number(STATISTICS.nulls) : 0);
  const greatest = statistics?.has(STATISTICS.greatest) ? statistics.bytes(STATISTICS.greatest) : undefined;
  const plainBytes = chunk.number(CHUNK.plainBytes);
  return { path, type, isNullable, rows, present, greatest, codec, offset, bytes, plainBytes };
};

const rowGroupOf = (group: Struct, columns: readonly SchemaColumn[], file: ParquetFile): RowGroup => {
  const rows = group.number(ROW_GROUP.rows);
  const listed = group.structs(ROW_GROUP.chunks);
  check(listed.length === columns.length, 'a row group lacks a column');
  const chunks = new Map<string, Chunk>();
  for (const [i, column] of columns.entries())
    chunks.set(column.name, chunkOf(listed[i]!.struct(CHUNK_METADATA), column, rows, file));
  return { rows, chunks };
};

/** Throws MalformedParquet, also for nested columns, which no snapshot has. */
export const readFooter = (path: string): Footer => {
  const file = { path, end: statSync(path).size - TRAILER_BYTES };
  const metadata = readMetadata(file);
  const [_root, ...elements] = metadata.structs(FILE.schema);
  const columns = elements.map(columnOf);
  const rowGroups = metadata.structs(FILE.rowGroups).map((group) => rowGroupOf(group, columns, file));
  const rows = metadata.number(FILE.rows);
  check(rows === rowGroups.reduce((sum, group) => sum + group.rows, 0), 'the row groups do not add up');
  return { rows, rowGroups, types: new Map(columns.map(({ name, type }) => [name, type])) };
};
