/**
 * Chooses how many records a run decodes at once (a batch), so that it fits into memory. The choice
 * follows only from the compiled plan and from the rounded-up numbers of records and subjects, so
 * it reveals no value (rule B4).
 */
import { paddedCount } from '@scs/protocol/core';
import { batchBytes, type Capacity } from '../kernel/batch.ts';
import type { Program } from '../kernel/program.ts';
import type { RangeSizes } from './files.ts';
import { rankingBytes } from './text-ranks.ts';

/** The memory for running a plan in a slice. The container has as much again for all else. */
export const SLICE_MEMORY_BYTES = 512 * 1024 ** 2;
/** Addresses are signed numbers of 32 bits. */
const MAX_MEMORY_BYTES = 2 ** 31 - 1;
/** A batch that does not fit shrinks by this factor for the next try. */
const SHRINK_FACTOR = 0.75;
/** In DuckDB's result: the widest value, a value's NULL flag, and a record's subject number. */
const RESULT_BYTES = { widestValue: 16, nullFlag: 1, subject: 4 };

export const paddedSizes = ({ records, subjects }: RangeSizes): RangeSizes => ({
  records: paddedCount(records, 8_192),
  subjects: paddedCount(subjects, 1_024),
});

/** The memory of a scan's whole result. It counts twice, because DuckDB's chunks may be copies. */
const resultBytes = ({ columns }: Program, records: number): number => {
  let recordBytes = RESULT_BYTES.nullFlag + RESULT_BYTES.subject;
  for (const { column, width } of columns.values()) {
    const valueBytes = column.kind === 'integer' || width === 4 ? width : RESULT_BYTES.widestValue;
    recordBytes += RESULT_BYTES.nullFlag + valueBytes;
  }
  return 2 * records * recordBytes;
};

export interface RunCapacity extends Capacity {
  /** Set if the records come as a stream, because a whole result of DuckDB has no room. */
  readonly isStreamed: boolean;
  /** Set if the records come straight from their pages, and DuckDB reads none. */
  readonly isDirect?: boolean;
}

export const bytesOf = (program: Program, capacity: RunCapacity): number => {
  const batch = batchBytes(program, capacity);
  if (capacity.isStreamed || capacity.isDirect) return batch + rankingBytes(program, capacity.records);
  return batch + resultBytes(program, capacity.records);
};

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
  const ranksTexts = rankingBytes(program, 1) !== 0;
  if (!ranksTexts && fits(whole)) return whole;
  let batchRecords = records;
  for (;;) {
    const capacity = { ...whole, records: batchRecords, isStreamed: true };
    if (fits(capacity)) return capacity;
    if (batchRecords === recordsPerPerson) return undefined;
    batchRecords = Math.max(recordsPerPerson, Math.floor(SHRINK_FACTOR * batchRecords));
  }
};

/**
 * The most batches that so many records can need. A batch ends only when the next person does not
 * fit. So it lacks at most one person's records, and any two batches in a row exceed one batch's
 * capacity. Each batch may decode all records, because a small file has everybody in one row group.
 */
export const mostBatches = (records: number, capacity: Capacity): number => {
  if (records <= capacity.records) return 1;
  const leastMeanRecords = Math.max(capacity.records - capacity.recordsPerPerson, capacity.records / 2);
  return Math.ceil(records / leastMeanRecords);
};
