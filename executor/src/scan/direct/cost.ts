/**
 * The longest time to decode a range straight from its Parquet pages, in nanoseconds on the
 * reference machine. The timing padding rests on it (rule B4). The benchmark `decoding` checks each
 * weight, and text-cost.ts adds the time of the texts' bytes.
 */
import type { ScanColumn } from '../../kernel/columns.ts';
import type { Program } from '../../kernel/program.ts';
import { mostBatches, type RunCapacity } from '../capacity.ts';
import type { RangeSizes } from '../files.ts';
import { scannedColumns } from '../reader.ts';

const NS = {
  /** To find a record's person, and to list the record. */
  record: 30,
  /** To test a record for one table, if the plan reads several. */
  table: 4,
  /** To read and index an eligible subject. */
  subject: 40,
  /** To pass a NULL in a column of another table. */
  otherColumn: 2,
  /** To translate a record's text into its position in one of the plan's lists. */
  list: 4,
  /** To open a column in the most segments that a range can have, and for each listed text. */
  column: 4e6,
  listedText: 2_500,
};
/** The time to decode one value, by the kind of column. `hashGroup` is never read directly. */
const VALUE_NS = { integer: 25, day: 20, identifier: 40, hashGroup: Infinity, listed: 15, text: 25, key: 25 };

const sumOf = <T>(items: readonly T[], nsOf: (item: T) => number): number =>
  items.reduce((sum, item) => sum + nsOf(item), 0);

/** Returns one column for each read. All lists of a stored column share one read. */
export const readingsOf = (columns: readonly ScanColumn[]): readonly ScanColumn[] => {
  const readings = new Map<string | ScanColumn, ScanColumn>();
  for (const column of columns) {
    const key = column.kind === 'listed' ? `${column.table} ${column.from}` : column;
    readings.set(key, column);
  }
  return [...readings.values()];
};

/**
 * The time to decode one record of `table`. Tables can share a row group, so the other tables'
 * reads also pass over this record. Those cost in full if `table` reads the same stored column.
 */
const recordNs = (columns: readonly ScanColumn[], table: number): number => {
  const tableColumns = columns.filter((column) => column.table === table);
  const stored = new Set(tableColumns.map(({ from }) => from));
  const valuesNs = sumOf(readingsOf(columns), ({ from, kind }) => (stored.has(from) ? VALUE_NS[kind] : NS.otherColumn));
  const listsNs = sumOf(tableColumns, ({ kind }) => (kind === 'listed' ? NS.list : 0));
  return valuesNs + listsNs;
};

const openingNs = (column: ScanColumn, batches: number): number =>
  batches * NS.column + (column.kind === 'listed' ? NS.listedText * column.texts.length : 0);

export const directScanNs = (program: Program, { records, subjects }: RangeSizes, capacity: RunCapacity): number => {
  const { tables } = program;
  const columns = scannedColumns(program);
  const slowestRecordNs = Math.max(...tables.map((_, table) => recordNs(columns, table)));
  const personAndTableNs = NS.record + (tables.length === 1 ? 0 : VALUE_NS.listed + NS.table * tables.length);
  const batches = mostBatches(records, capacity);
  // With several batches, a first pass counts each person's records.
  const passes = batches === 1 ? 1 : batches + 1;
  const allRecordsNs = records * (passes * personAndTableNs + batches * slowestRecordNs);
  return allRecordsNs + subjects * NS.subject + sumOf(columns, (column) => openingNs(column, batches));
};
