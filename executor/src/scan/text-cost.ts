/**
 * The time to read the stored texts of a range, on the reference machine (rule B4). A text can have
 * thousands of bytes, and few do. So each kind of text has an allowance, within which no value
 * changes this time. Beyond it, the time doubles when the texts of all records together do.
 */
import type { ExecutionContext } from '../execution-context.ts';
import type { ScanColumn } from '../kernel/columns.ts';
import type { Program } from '../kernel/program.ts';
import { mostBatches, paddedSizes, type RunCapacity } from './capacity.ts';
import { readingsOf } from './direct/cost.ts';
import type { Chunk } from './parquet/footer.ts';
import { storedValuesOf } from './parquet/pages.ts';
import { scannedColumns } from './reader.ts';

/** To read or digest a byte, to begin a key's digest, and to search a text in a list. */
const NS = { byte: 4, digest: 1_000, search: 80 };
/** DuckDB only decompresses the texts of other batches, which takes this share of their time. */
const PASSING_SHARE = 1 / 4;
/** The allowance for a free text or a key. */
const BYTES_PER_RECORD = 128;
/** The allowance for a column with a list. It covers 5,000 values of 24 bytes in each row group. */
const LISTED_NS = { perRecord: 8, least: 10e6 };

/** Doubles the allowance until it covers `needed`. */
const doubledUpTo = (allowance: number, needed: number): number =>
  allowance * 2 ** Math.max(0, Math.ceil(Math.log2(needed / allowance)));

const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, number) => sum + number, 0);

/** The most columns that any one table has. A record has only the columns of its own table. */
const mostOfOneTable = (columns: readonly ScanColumn[]): number =>
  Math.max(0, ...Array.from(Map.groupBy(columns, ({ table }) => table).values(), ({ length }) => length));

export const textsNs = (program: Program, execution: ExecutionContext, capacity: RunCapacity): number => {
  const { footers, columns: types } = execution;
  const { records } = paddedSizes(execution.sizes);
  const rowGroups = footers.segments.flatMap((segment) => segment.rowGroups);
  const chunksOf = ({ from }: ScanColumn): Chunk[] => rowGroups.flatMap(({ chunks }) => chunks.get(from) ?? []);
  const columns = scannedColumns(program).filter(({ kind, from }) => kind === 'text' || types.get(from) !== 'BIGINT');

  const listedNs = readingsOf(columns.filter(({ kind }) => kind === 'listed')).map((column) => {
    const stored = chunksOf(column).map(storedValuesOf);
    const ns = sumOf(stored.map(({ count, bytes }) => NS.search * count + NS.byte * bytes));
    return doubledUpTo(Math.max(LISTED_NS.least, LISTED_NS.perRecord * records), ns);
  });

  const viewed = columns.filter((column) => 'view' in column);
  const textColumns = [...new Map(viewed.map((column) => [`${column.table} ${column.from}`, column])).values()];
  const bytes = sumOf(textColumns.flatMap(chunksOf).map(({ plainBytes }) => plainBytes));
  const bytesNs =
    textColumns.length === 0
      ? 0
      : NS.byte * doubledUpTo(BYTES_PER_RECORD * records * mostOfOneTable(textColumns), bytes);
  const digestsNs = NS.digest * records * mostOfOneTable(textColumns.filter(({ kind }) => kind === 'key'));
  const readings = 1 + (mostBatches(records, capacity) - 1) * (capacity.isDirect ? 1 : PASSING_SHARE);
  return readings * (sumOf(listedNs) + bytesNs + digestsNs);
};
