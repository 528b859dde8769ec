/** The two ways to decode a range have this in common: direct/, and engine-reader.ts. */
import type { Batch, BatchColumn } from '../kernel/batch.ts';
import type { ScanColumn } from '../kernel/columns.ts';
import type { Program } from '../kernel/program.ts';
import { lookupsOf } from './links/lookups.ts';
import type { Columns } from '../statement.ts';

/** The places from `first` up to, but without, `end`, except those that are skipped. */
export interface Places {
  readonly first: number;
  readonly end: number;
  readonly skipped: readonly number[];
}

export interface RangeReader {
  /** The number of records of the subject at each place. */
  count(): Promise<Int32Array>;
  /** Fills the batch's columns and groups with these subjects' records, and counts those. */
  decode(places: Places): Promise<number>;
}

/** The columns that are read from the segments. */
export const scannedColumns = (program: Program): readonly ScanColumn[] => {
  const linked = new Set(lookupsOf(program).flatMap(({ columns }) => columns));
  return Array.from(program.columns.values(), ({ column }) => column).filter((column) => !linked.has(column));
};

export const scannedOfTable = (program: Program, batch: Batch, table: number): readonly BatchColumn[] => {
  const scanned = new Set(scannedColumns(program));
  return batch.columns.filter(({ column }) => column.table === table && scanned.has(column));
};

/** If each key that the plan reads is a BIGINT, each is its own digest. */
export const areKeysNumbers = ({ columns }: Program, types: Columns): boolean =>
  columns.values().every(({ column }) => column.kind !== 'key' || types.get(column.from) === 'BIGINT');
