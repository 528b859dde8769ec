/** The memory of a run. It follows from the program and the range's padded sizes (rule B4). */
import { paddedCount } from '@scs/protocol/core';
import { batchBytes, type Capacity } from '../kernel/batch.ts';
import type { Program } from '../kernel/program.ts';
import type { RangeSizes } from './files.ts';
import { rankingBytes } from './text-ranks.ts';

/** The memory that a slice gives the kernel. Its container has as much again for all else. */
export const SLICE_MEMORY_BYTES = 512 * 1024 ** 2;
/** Addresses are signed numbers of 32 bits. */
const MAX_MEMORY_BYTES = 2 ** 31 - 1;

export const paddedSizes = ({ records, subjects }: RangeSizes): RangeSizes => ({
  records: paddedCount(records, 8_192),
  subjects: paddedCount(subjects, 1_024),
});

/**
 * The memory of a scan's whole result. DuckDB's result has at most 16 bytes for a value, and its
 * chunks may be copies.
 */
const resultBytes = ({ columns }: Program, records: number): number =>
  2 *
  records *
  columns
    .values()
    .reduce((bytes, { column, width }) => bytes + 1 + (column.kind === 'integer' || width === 4 ? width : 16), 5);

export interface RunCapacity extends Capacity {
  /** Set if the records come as a stream, because a whole result of DuckDB has no room. */
  readonly isStreamed: boolean;
  /** Set if the records come straight from their pages, and DuckDB reads none. */
  readonly isDirect?: boolean;
}

export const bytesOf = (program: Program, capacity: RunCapacity): number =>
  batchBytes(program, capacity) +
  (capacity.isStreamed || capacity.isDirect ? rankingBytes : resultBytes)(program, capacity.records);

/**
 * The largest batches that fit, or undefined if even one person might not. Without a cap, all
 * records of the range could be one person's.
 */
export const capacityOf = (
  program: Program,
  { records, subjects }: RangeSizes,
  memoryBytes: number,
  recordCap = Infinity,
): RunCapacity | undefined => {
  const recordsPerPerson = Math.min(records, recordCap);
  const fits = (capacity: RunCapacity): boolean =>
    bytesOf(program, capacity) <= Math.min(memoryBytes, MAX_MEMORY_BYTES);
  const whole = { records, people: subjects, recordsPerPerson, isStreamed: false };
  if (rankingBytes(program, 1) === 0 && fits(whole)) return whole;
  for (let batchRecords = records; ; batchRecords = Math.max(recordsPerPerson, Math.floor(0.75 * batchRecords))) {
    const capacity = { ...whole, records: batchRecords, isStreamed: true };
    if (fits(capacity)) return capacity;
    if (batchRecords === recordsPerPerson) return undefined;
  }
};

/**
 * The most batches that so many records can need. Any two in a row hold more than one could. Each
 * batch may decode all records, because a small segment has everybody in one row group.
 */
export const mostBatches = (records: number, capacity: Capacity): number =>
  records <= capacity.records
    ? 1
    : Math.ceil(records / Math.max(capacity.records - capacity.recordsPerPerson, capacity.records / 2));
