/**
 * Pads a segment that has kept features (rule B4). These are numbers per subject that an earlier
 * task stored. A submitter's program chose their values, so it also chose how well they compress.
 * Unpadded, the file's size would count subjects without noise.
 */
import { open } from 'node:fs/promises';
import { quoteLiteral } from '@scs/protocol/core';
import { keptColumn } from '@scs/protocol/plan';
import { type Sql } from '../database/database.ts';
import type { KeptColumn } from './read-set.ts';

/**
 * The space reserved for one subject's value, however often it repeats. Random values use up to
 * half of it.
 */
const VALUE_BYTES = 32;
/** The space reserved for the page headers and footer entry of one column in one row group. */
const CHUNK_BYTES = 2048;
/** A Parquet file ends with the length of its footer and four magic bytes. */
const TRAILER_BYTES = 8;

/**
 * Pads the file to a size that does not depend on any kept value. Its rows must be sorted by
 * subject, and `subjects` is the number of those.
 */
export const padKeptFeatures = async (
  sql: Sql,
  path: string,
  kept: readonly KeptColumn[],
  subjects: number,
): Promise<void> => {
  const names = kept.map(({ name }) => quoteLiteral(keptColumn(name))).join(', ');
  const [row] = await sql.rows(
    `SELECT coalesce(sum(total_compressed_size) FILTER (path_in_schema NOT IN (${names})), 0)::BIGINT AS records, count(*) AS chunks
       FROM parquet_metadata(${quoteLiteral(path)})`,
  );
  // `records` is the bytes of the ordinary columns. `room` is the allowance for everything else:
  // the kept values, and the overhead of each column chunk and of eight more.
  const room = subjects * kept.length * VALUE_BYTES + (Number(row!['chunks']) + 8) * CHUNK_BYTES;
  await padParquet(path, Number(row!['records']), room);
};

/**
 * Inserts zeros before the footer. Readers find the footer from the end and the data by offsets, so
 * zeros may lie between them.
 */
const padParquet = async (path: string, recordBytes: number, room: number): Promise<void> => {
  await using file = await open(path, 'r+');
  const { size } = await file.stat();
  const { buffer: trailer } = await file.read(Buffer.alloc(TRAILER_BYTES), 0, TRAILER_BYTES, size - TRAILER_BYTES);
  const footer = Buffer.alloc(trailer.readUInt32LE(0) + TRAILER_BYTES);
  await file.read(footer, 0, footer.length, size - footer.length);
  // If the reserved space is too small, the size grows by whole multiples of it.
  const padded = recordBytes + Math.ceil((size - recordBytes) / room) * room;
  await file.truncate(size - footer.length);
  await file.write(footer, 0, footer.length, padded - footer.length);
};
