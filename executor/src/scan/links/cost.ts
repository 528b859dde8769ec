/**
 * The longest time to fill a plan's linked columns (`fill.ts`), in nanoseconds on the reference
 * machine. The timing padding rests on it (rule B4).
 *
 * A linked column comes from a table without people, to which a record refers by row number. A
 * lookup follows that number through its `hops`, which are files that give the row number in the
 * next table. It then reads the file `values`, unless the plan only asks whether a row exists.
 */
import { paddedCount } from '@scs/protocol/core';
import type { ScanColumn } from '../../kernel/columns.ts';
import type { Lookup, SizedFile } from './lookups.ts';

const NS = {
  /** Once for each file in each batch, for each of its rows, and for each of its bytes. */
  query: 10e6,
  row: 200,
  byte: 4,
  /** To hash a byte, if the direct reader searches all of a file's texts in a list. */
  searchedByte: 4,
  /** To pass a record in order, and to reach a place that is not in the processor's cache. */
  inOrder: 5,
  uncached: 20,
};

const ROW_STEP = 2_048;
const MIN_FILE_BYTES = 2 ** 20;
/** A row takes at most 9 bytes in one pass, so this many rows fit a core's cache of 256 KiB. */
const CACHED_ROWS = 2 ** 14;

const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);

const paddedBytes = ({ bytes }: SizedFile): number => 2 ** Math.ceil(Math.log2(Math.max(bytes, MIN_FILE_BYTES)));

/** The time to read a file once. Its rows are padded, and its bytes rounded up to a power of 2. */
const readingNs = (file: SizedFile): number =>
  NS.query + NS.row * paddedCount(file.rows, ROW_STEP) + NS.byte * paddedBytes(file);

/** The time to reach one row's place in an array. */
const reachingNs = ({ rows }: SizedFile): number => (rows <= CACHED_ROWS ? NS.inOrder : NS.uncached);

const isRanked = (column: ScanColumn): boolean => 'view' in column && column.view.kind === 'rank';

interface RunSize {
  readonly records: number;
  readonly batches: number;
}
/** Gives the time to decode one value into these columns. */
type DecodingNs = (columns: readonly ScanColumn[]) => number;

const lookupNs = ({ hops, values, columns }: Lookup, { records, batches }: RunSize, decodingNs: DecodingNs): number => {
  const hopsNs = sumOf(hops.map((hop) => batches * readingNs(hop) + records * reachingNs(hop)));
  // Two passes prepare the records' row numbers, and one writes each column.
  const passesNs = records * NS.inOrder * (2 + columns.length);
  if (!values) return hopsNs + passesNs;

  const mostRowsInUse = Math.min(records, batches * paddedCount(values.rows, ROW_STEP));
  // Texts are ranked among those of their person, so each record costs its own time.
  const decodedValues = columns.some(isRanked) ? records : mostRowsInUse;
  // Each record marks its row and finds its place. Each column then stores and gathers its values.
  const accesses = 2 * records + columns.length * (records + decodedValues);
  const copyingNs = reachingNs(values) * accesses;
  const searchNs = columns.some(({ kind }) => kind === 'listed') ? NS.searchedByte * paddedBytes(values) : 0;
  return hopsNs + passesNs + batches * (readingNs(values) + searchNs) + decodedValues * decodingNs(columns) + copyingNs;
};

export const lookupsNs = (lookups: readonly Lookup[], size: RunSize, decodingNs: DecodingNs): number =>
  sumOf(lookups.map((lookup) => lookupNs(lookup, size, decodingNs)));
