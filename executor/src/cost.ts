/**
 * Estimates the longest time that a job takes on one core of the reference machine. The executor delays its answer
 * accordingly, so that the time reveals nothing (rule B4; docs/design/side-channels.md, "Timing padding").
 *
 * A job has two parts. The scan decodes the records in batches, through DuckDB or directly from the
 * files (`isDirect`). The kernel then runs the plan's routines for each person, in memory called
 * the workspace. The kernel's steps are counted. The time of a step and the times of DuckDB's
 * decoding are measured, on the values that take longest. The constants are in nanoseconds.
 */
import { MAX_RANGE_SEGMENTS } from '@scs/proto';
import { floatingPlaces, patternParts, prefixOf } from '@scs/protocol/sql';
import type { Job } from './execution-context.ts';
import type { ScanColumn, TextStep, TextView } from './kernel/columns.ts';
import type { Program } from './kernel/program.ts';
import { lookupsNs } from './scan/links/cost.ts';
import { lookupsOf } from './scan/links/lookups.ts';
import { mostBatches, type RunCapacity } from './scan/capacity.ts';
import { MAX_SEARCHED, RANKED_BYTES } from './scan/column-sql.ts';
import { directScanNs } from './scan/direct/cost.ts';
import type { RangeSizes } from './scan/files.ts';
import { scannedColumns } from './scan/reader.ts';

const NS = {
  step: 0.2,
  /** To wipe a byte of the workspace, and to touch a byte for the first time. */
  wipedByte: 0.1,
  freshByte: 1.5,
  /** To read a byte in random order, if the workspace exceeds the processor's cache. */
  uncachedByte: 1,
  /** To wait for the row of one probe of a binary search. */
  miss: 30,
  /** To find a record's person. */
  record: 50,
  /** To skip a record of another table. */
  otherTable: 5,
  person: 100,
  /** To call one routine. */
  routine: 40,
  /** Once for each query, and for each of its columns and listed texts. */
  query: 5e6,
  column: 1e6,
  listedText: 2_500,
  /** For each segment in each query, and for each column in its footer. */
  segment: 500_000,
  segmentColumn: 50_000,
  /** To read one byte of the kernel's totals, or to fill one of its tables. */
  regionByte: 30,
};

const CACHE_BYTES = 8 * 1024 ** 2;
/** DuckDB writes row groups of so many records. */
const ROW_GROUP = 122_880;

/** The time to decode one value, by the kind of column. */
const COLUMN_NS = { integer: 40, day: 25, identifier: 70, hashGroup: 35, listed: 35, text: 35, key: 35 };
/** Replaces `COLUMN_NS.listed` for a list of more than `MAX_SEARCHED` texts. */
const JOINED_NS = 70;

/**
 * The times to cut one text to its maximum length, to apply a text function to it (a step), and to
 * turn it into a number (a view). They hold for texts that all differ, share a long prefix, and
 * have 128 characters of 4 bytes.
 */
const CUT_NS = 700;
const STEP_NS: Readonly<Record<TextStep[0], number>> = {
  lower: 3_000,
  upper: 3_000,
  trim: 1_500,
  split_part: 4_000,
  replace: 4_500,
  substring: 1_700,
  right: 1_200,
};
const VIEW_NS: Readonly<Record<TextView['kind'], number>> = {
  isPresent: 0,
  compare: 100,
  length: 200,
  place: 500,
  like: 1_500,
  identity: 4_500,
  identityEnd: 0,
  /** scan/text-cost.ts adds the time of each byte, for keys that are texts. */
  digest: 20,
  hash: 2_000,
  fingerprint: 2_500,
  bytes: 500,
  rank: 3_000,
  units: 4_000,
  billionths: 4_000,
};
/** The extra time of LIKE for each `_` behind a `%`. */
const FLOATING_PLACE_NS = 1_000;
/** To compare two texts, and for each of their bytes. */
const COMPARISON_NS = { once: 60, byte: 0.5 };

const sumOf = (numbers: Iterable<number>): number => [...numbers].reduce((sum, number) => sum + number, 0);

const viewNs = (kind: 'text' | 'key', view: TextView, comparisons: number): number => {
  if (view.kind === 'rank')
    return VIEW_NS.rank + comparisons * (COMPARISON_NS.once + COMPARISON_NS.byte * RANKED_BYTES[kind]);
  if (view.kind !== 'like') return VIEW_NS[view.kind];
  const parts = patternParts(view.pattern)!;
  return prefixOf(parts) === undefined ? VIEW_NS.like + FLOATING_PLACE_NS * floatingPlaces(parts) : VIEW_NS.compare;
};

/** The time to decode one record of a table. `comparisons` are those that rank one text. */
const decodingNs = (columns: readonly ScanColumn[], comparisons: number): number => {
  // Several views of one transformed text pay for the transformation once.
  const transformNsByText = new Map<string, number>();
  let ns = 0;
  for (const column of columns) {
    const isLongList = column.kind === 'listed' && column.texts.length > MAX_SEARCHED;
    ns += isLongList ? JOINED_NS : COLUMN_NS[column.kind];
    if (!('view' in column)) continue;
    const { kind, from, steps, view } = column;
    ns += viewNs(kind, view, comparisons);
    if (kind === 'text' && view.kind !== 'isPresent') {
      const transformNs = CUT_NS + sumOf(steps.map(([name]) => STEP_NS[name]));
      transformNsByText.set(JSON.stringify([from, steps]), transformNs);
    }
  }
  return ns + sumOf(transformNsByText.values());
};

const listedTextCount = (column: ScanColumn): number => {
  const decoding = 'view' in column ? column.view : column;
  return 'texts' in decoding ? decoding.texts.length : 0;
};

const setUpNs = (columns: readonly ScanColumn[]): number =>
  sumOf(columns.map((column) => NS.column + NS.listedText * listedTextCount(column)));

/** The comparisons that rank one text: the logarithm of the most texts that one person can have. */
const comparisonsOf = ({ columns, publicColumns }: Program, { recordsPerPerson }: RunCapacity): number => {
  const publicTexts = sumOf(publicColumns.values().map(({ region }) => region.length));
  return Math.log2(recordsPerPerson * (1 + columns.size) * (1 + publicTexts));
};

/** The time to look up the columns of linked files. */
const linksNs = (program: Program, { records }: RangeSizes, capacity: RunCapacity): number => {
  const lookups = lookupsOf(program);
  const batches = mostBatches(records, capacity);
  return (
    batches * setUpNs(lookups.flatMap(({ columns }) => columns)) +
    lookupsNs(lookups, { records, batches }, (columns) => decodingNs(columns, comparisonsOf(program, capacity)))
  );
};

/** The time that DuckDB takes to scan and decode a range. */
const engineScanNs = (program: Program, { records }: RangeSizes, capacity: RunCapacity): number => {
  const columns = scannedColumns(program);
  const comparisons = comparisonsOf(program, capacity);
  const tables = program.tables.length;
  const decodingNsByTable = program.tables.map((_, index) => {
    const tableColumns = columns.filter(({ table }) => table === index);
    return decodingNs(tableColumns, comparisons);
  });
  const recordNs = NS.record + NS.otherTable * (tables - 1) + Math.max(...decodingNsByTable);
  const batches = mostBatches(records, capacity);
  const batchNs = NS.query * tables + setUpNs(columns);
  // DuckDB skips whole row groups, so a batch reads up to two more.
  const readAgainNs = Math.min(records, 2 * ROW_GROUP) * sumOf(columns.map(({ kind }) => COLUMN_NS[kind]));
  const splittingNs = batches === 1 ? 0 : records * NS.record + batches * readAgainNs;
  return records * recordNs + batches * batchNs + splittingNs;
};

/**
 * The time that DuckDB adds if a range lies in many small segments. It opens each for each table,
 * and can skip no records of other batches. A Vault refuses no plan for this time.
 */
export const scatteredNs = (program: Program, { records }: RangeSizes, capacity: RunCapacity): number => {
  if (capacity.isDirect) return 0;
  const tables = program.tables.length;
  const columns = scannedColumns(program);
  const batches = mostBatches(records, capacity);
  const nsByStoredColumn = new Map(columns.map(({ from, kind }) => [from, COLUMN_NS[kind]]));
  const openingNs = MAX_RANGE_SEGMENTS * tables * (NS.segment + NS.segmentColumn * nsByStoredColumn.size);
  const passingNs = NS.record + NS.otherTable * tables + sumOf(nsByStoredColumn.values());
  return batches * openingNs + (batches - 1) * records * passingNs;
};

/** The highest cost of a person with `from` records or more, up to the next sample. */
interface CostSample {
  readonly from: number;
  readonly cost: number;
}
const SAMPLE_GROWTH = 1.05;

/** Samples a rising cost in intervals that grow by 5%, each at its upper end. */
const sampleCost = (costAt: (records: number) => number, maxRecords: number): CostSample[] => {
  const samples: CostSample[] = [];
  let from = 0;
  while (from <= maxRecords) {
    const to = Math.min(maxRecords, Math.floor(from * SAMPLE_GROWTH));
    samples.push({ from, cost: costAt(to) });
    from = to + 1;
  }
  return samples;
};

/**
 * Bounds the sum of a rising cost over all people, however the records are spread among them. If a
 * line `perPerson + perRecord * n` lies above the cost of n records, the sum is at most
 * `subjects * perPerson + records * perRecord`. This tries each sampled cost as `perPerson`, with
 * the least slope that stays above all samples, and takes the best.
 */
export const boundOverPeople = (
  costAt: (records: number) => number,
  { records, subjects }: RangeSizes,
  maxRecordsPerPerson: number,
): number => {
  const samples = sampleCost(costAt, maxRecordsPerPerson);
  const samplesWithRecords = samples.slice(1);
  const bounds = samples.map(({ cost: perPerson }) => {
    let perRecord = 0;
    for (const { from, cost } of samplesWithRecords) perRecord = Math.max(perRecord, (cost - perPerson) / from);
    return subjects * perPerson + records * perRecord;
  });
  return Math.min(...bounds);
};

/** The time of the cache misses in joins' binary searches, if a person's keys are random. */
export const searchesNs = (program: Program, sizes: RangeSizes, { recordsPerPerson }: RunCapacity): number =>
  program.misses(recordsPerPerson) === 0
    ? 0
    : NS.miss * boundOverPeople((records) => program.misses(records), sizes, recordsPerPerson);

/** The time to call one routine and to use its workspace, apart from its steps. */
const routineNs = (workspaceBytes: number): number => {
  const uncachedBytes = Math.max(0, workspaceBytes - CACHE_BYTES);
  return NS.routine + NS.wipedByte * workspaceBytes + NS.uncachedByte * uncachedBytes;
};

/** The time to read a range, to run the program for all its people, and to set up its memory. */
export const worstCaseMs = (
  { program, nsPerPerson = 0 }: Job<unknown>,
  sizes: RangeSizes,
  capacity: RunCapacity,
): number => {
  const personNs = (records: number): number =>
    NS.person + nsPerPerson + NS.step * program.steps(records) + sumOf(program.workspaces(records).map(routineNs));
  const scanNs = capacity.isDirect ? directScanNs : engineScanNs;
  // A direct run touches its memory before the padded time begins.
  const freshBytes = capacity.isDirect ? 0 : Math.max(0, ...program.workspaces(capacity.recordsPerPerson));
  const memoryNs = NS.freshByte * freshBytes + NS.regionByte * program.regionBytes;
  const readingNs = scanNs(program, sizes, capacity) + linksNs(program, sizes, capacity);
  const peopleNs = boundOverPeople(personNs, sizes, capacity.recordsPerPerson);
  return (readingNs + peopleNs + memoryNs) / 1e6;
};
