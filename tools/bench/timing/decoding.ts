/**
 * Checks that the executor's timing padding covers a scan of the values that take longest to
 * decode. The padding adds up a weight for each decoded column. The program here only decodes and
 * computes nothing, so no allowance for the kernel hides a weight that is too low.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import type { PlanInputs } from '@scs/executor';
import type { Decoding } from '@scs/executor/internal/kernel/columns.ts';
import { Program } from '@scs/executor/internal/kernel/program.ts';
import { StartedDatabase } from '@scs/executor/internal/locked-database.ts';
import { EXECUTOR_V8_FLAGS, slownessOf, thisMachine } from '@scs/executor/internal/machine.ts';
import { prepare } from '@scs/executor/internal/prepare.ts';
import { beginHold } from '@scs/executor/internal/release-time.ts';
import { bytesOf, paddedSizes } from '@scs/executor/internal/scan/capacity.ts';
import { footersOf, inputPaths, sizesOf } from '@scs/executor/internal/scan/files.ts';
import { aComputePlan } from '@scs/executor/testing/compute-plans.ts';
import { temporaryFolder, writeQuery } from '@scs/executor/testing/parquet.ts';
import { MAX_RANGE_SEGMENTS, subjectsParquet, type OpenedSegment } from '@scs/proto';
import { MAX_TABLES, TABLE_COLUMN } from '@scs/protocol/sql';
import { say } from '../../scripts/host/progress.ts';
import { digits, median } from '../figures.ts';
import { processorMs } from '../machine.ts';
import type { BenchReport } from '../report.ts';
import { largePeople } from './large-people.ts';

const LIMITS = { memoryBytes: 2 ** 29, threads: 1, timeoutMs: 600_000 };
const PLAN = aComputePlan({
  program: { kind: 'features', features: [] },
  output: { kind: 'features', name: 'none', names: [], expiresSeconds: 1 },
});
/** A file has this many copies of the tested column, so that its weight dominates the padding. */
const COPIES = 4;

interface Case {
  /** The SQL for the column's value in row `i`. */
  readonly value?: string;
  readonly decodings?: readonly Decoding[];
  /** Without it, each person has 100 records. */
  readonly recordsEach?: number;
  /** The share of the people who are eligible. Without it, all are. */
  readonly eligible?: number;
  /** A slow case has only this share of the records. */
  readonly size?: number;
  /** Each table has its own columns. Each person has records in all segments. */
  readonly tables?: number;
  readonly segments?: number;
  /** Set if every other segment (file) is a tombstone, which lists subjects with deleted rows. */
  readonly hasTombstones?: boolean;
  /** Set if a batch has room for a third of the records at most. */
  readonly isSplit?: boolean;
}

const hex = (length: number): string => `left(repeat(md5(i::VARCHAR), ${Math.ceil(length / 32)}), ${length})`;
const INTEGER: readonly Decoding[] = [{ kind: 'integer' }];
const LIST: readonly Decoding[] = [{ kind: 'listed', texts: Array.from({ length: 4_000 }, (_, i) => String(i)) }];
const KEY: readonly Decoding[] = [{ kind: 'key', steps: [], view: { kind: 'digest' } }];
/** A free text makes DuckDB decode. */
const TEXT: readonly Decoding[] = [{ kind: 'text', steps: [], view: { kind: 'compare', text: 'a' } }];
const WIDE_INTEGERS = { value: 'if(hash(i, 1) % 9 = 0, NULL, hash(i % 30000) >> 1)::BIGINT', decodings: INTEGER };
const LONG_TEXTS = { value: hex(120), decodings: TEXT };
const SCATTERED = { tables: 3, segments: MAX_RANGE_SEGMENTS };
const FEW = { ...SCATTERED, tables: MAX_TABLES, size: 1 / 300 };

const CASES: Readonly<Record<string, Case>> = {
  'people of 100 records': {},
  'people of one record': { recordsEach: 1 },
  'people of one record, a tenth eligible': { recordsEach: 1, eligible: 0.1 },
  'people of one record, few eligible': { recordsEach: 1, eligible: 0.001 },
  'integers of 63 bits, some NULL': WIDE_INTEGERS,
  'integers in a full dictionary': { value: '(hash(hash(i) % 24000) >> 9)::BIGINT', decodings: INTEGER },
  'integers in runs of four': { value: 'if(i // 4 % 2 = 0, NULL, hash(i // 4) % 9999)::BIGINT', decodings: INTEGER },
  'days that all differ': { value: "DATE '1900-01-01' + (hash(i) % 99999)::INTEGER", decodings: [{ kind: 'day' }] },
  'days in runs of four': {
    value: "DATE '1900-01-01' + if(i // 4 % 2 = 0, NULL, hash(i // 4) % 9999)::INTEGER",
    decodings: [{ kind: 'day' }],
  },
  'listed texts in runs of four': { value: 'if(i // 4 % 2 = 0, NULL, hash(i // 4) % 8000)::VARCHAR', decodings: LIST },
  identifiers: { value: 'md5(i::VARCHAR)::UUID', decodings: [{ kind: 'identifier', word: 1 }], size: 1 / 2 },
  'short texts without a dictionary, most listed': {
    value: `if(hash(i, 1) % 3 = 0, ${hex(4)}, (hash(i) % if(hash(i, 2) % 2 = 0, 100, 1500))::VARCHAR)`,
    decodings: LIST,
  },
  'unlisted texts of 63 bytes': { value: hex(63), decodings: LIST, size: 1 / 4 },
  'ten lists of one column': {
    value: '(hash(i) % 20)::VARCHAR',
    decodings: Array.from({ length: 10 }, (_, i) => ({ kind: 'listed', texts: [String(i)] })),
    size: 1 / 2,
  },
  'keys of 13 bytes': { value: hex(13), decodings: KEY, size: 1 / 16 },
  'keys of 127 bytes': { value: hex(127), decodings: KEY, size: 1 / 16 },
  'keys of 1,020 bytes': { value: hex(1_020), decodings: KEY, size: 1 / 64 },
  'scattered integers': { ...WIDE_INTEGERS, ...SCATTERED, size: 1 / 2 },
  'scattered integers, in batches': { ...WIDE_INTEGERS, ...SCATTERED, isSplit: true, size: 1 / 2 },
  'scattered keys, in batches': { value: hex(120), decodings: KEY, ...SCATTERED, isSplit: true, size: 1 / 64 },
  'few scattered integers': { ...WIDE_INTEGERS, ...FEW },
  'scattered texts, in batches, through DuckDB': { ...LONG_TEXTS, ...SCATTERED, isSplit: true, size: 1 / 16 },
  'few scattered texts, through DuckDB': { ...LONG_TEXTS, ...FEW },
  'few scattered texts and tombstones, through DuckDB': { ...LONG_TEXTS, ...FEW, hasTombstones: true },
};

const RECORD_CAP = 100;

const tablesOf = ({ tables = 1 }: Case): string[] => Array.from({ length: tables }, (_, table) => `t${table}`);
const columnsOf = (table: string): string[] => Array.from({ length: COPIES }, (_, i) => `${table}_${i}`);

/** Row `i` goes to the segments by turns, and within a segment to the tables by turns. */
const segmentSql = (records: number, scenario: Case, segment: number): string => {
  const { value = '0', recordsEach = RECORD_CAP, tables = 1, segments = 1 } = scenario;
  const columns = tablesOf(scenario).flatMap((table) =>
    columnsOf(table).map((name) => `if(owner = '${table}', value, NULL) AS ${name}`),
  );
  const rows = `SELECT i, 't' || i // ${segments} % ${tables} AS owner, ${value} AS value
    FROM range(${segment}, ${records}, ${segments}) t(i)`;
  const selected = `SELECT i // ${recordsEach} AS subject, ${columns.join()}`;
  return tables === 1
    ? `${selected} FROM (${rows})`
    : `${selected}, owner AS "${TABLE_COLUMN}" FROM (${rows}) ORDER BY owner, i`;
};

const writeInputs = async (folder: string, records: number, scenario: Case): Promise<PlanInputs> => {
  const { recordsEach = RECORD_CAP, eligible = 1, segments = 1, hasTombstones = false } = scenario;
  const subjects = Uint32Array.from({ length: records / recordsEach }, (_, i) => i);
  const eligibleFile = join(folder, 'eligible.parquet');
  writeFileSync(eligibleFile, subjectsParquet(subjects.filter(() => Math.random() < eligible)));
  const written: OpenedSegment[] = [];
  for (let segment = 0; segment < segments; segment++) {
    const removes = hasTombstones && segment % 2 === 1;
    const rows = removes ? `SELECT ${segment}::BIGINT AS subject` : segmentSql(records, scenario, segment);
    written.push({ path: await writeQuery(join(folder, `segment-${segment}.parquet`), rows), removes });
  }
  return { snapshot: written[0]!.path, laterSegments: written.slice(1), eligible: eligibleFile };
};

/** Builds a program that only decodes. `placeOf` adds a column to those that the scan reads. */
const programOf = (scenario: Case): Program => {
  const program = new Program(tablesOf(scenario));
  for (const [table, name] of program.tables.entries())
    for (const from of columnsOf(name))
      for (const decoding of scenario.decodings ?? []) program.placeOf({ ...decoding, from, table });
  return program;
};

const bytesForAThird = (program: Program, files: PlanInputs): number => {
  const { records, subjects } = paddedSizes(sizesOf(footersOf(files)));
  return bytesOf(program, { records: records / 3, people: subjects, recordsPerPerson: RECORD_CAP, isStreamed: true });
};

interface ScanTimes {
  /** CPU time. */
  readonly workMs: number;
  /** The padding on the reference machine. */
  readonly referencePaddingMs: number;
  /** The factor by which this machine's padding is longer. */
  readonly slowness: number;
}

const timeScan = async (files: PlanInputs, scenario: Case): Promise<ScanTimes> => {
  const program = programOf(scenario);
  const memoryBytes = scenario.isSplit ? bytesForAThird(program, files) : LIMITS.memoryBytes;
  using database = await (await StartedDatabase.start()).lock(inputPaths(files), LIMITS);
  const job = { program, collect: () => ({ result: () => undefined }) };
  const plan = { ...PLAN, recordCap: RECORD_CAP };
  const prepared = await prepare({ ...LIMITS, memoryBytes, database, plan, files }, () => job);
  if (!prepared.ok) throw new Error(prepared.fault.message);
  using ready = prepared.value;
  // The work is measured in CPU time, so other load must not lengthen the padding either.
  const slowness = await slownessOf(database, 1);
  // This computes `publicMs`, the padded time. A slowness of 1 is the reference machine's.
  using hold = await beginHold(ready, { now: thisMachine.now, slowness: () => Promise.resolve(1) });
  const began = processorMs();
  await ready.finish();
  return { workMs: processorMs() - began, referencePaddingMs: hold.publicMs, slowness };
};

const medianScan = async (files: PlanInputs, scenario: Case, runs: number): Promise<ScanTimes> => {
  const samples: ScanTimes[] = [];
  while (samples.length < runs) samples.push(await timeScan(files, scenario));
  return {
    workMs: median(samples.map(({ workMs }) => workMs)),
    referencePaddingMs: samples[0]!.referencePaddingMs,
    slowness: median(samples.map(({ slowness }) => slowness)),
  };
};

const perRecord = (ms: number, records: number): string => `${digits((1e6 * ms) / records)} ns`;

interface Size {
  readonly records: number;
  readonly runs: number;
  /** Whether the times may fail the benchmark. Those of a small or busy run are too unreliable. */
  readonly hasVerdict: boolean;
}

/** Throws if a scan takes longer than its padding. */
export const decoding = async ({ records, runs, hasVerdict }: Size): Promise<BenchReport> => {
  setFlagsFromString(EXECUTOR_V8_FLAGS);
  using folder = temporaryFolder();
  const rows: string[][] = [];
  const overruns: string[] = [];
  for (const [label, scenario] of Object.entries(CASES)) {
    const count = Math.ceil(records * (scenario.size ?? 1));
    const files = await writeInputs(folder.path, count, scenario);
    const { workMs, referencePaddingMs, slowness } = await medianScan(files, scenario, runs);
    const paddingMs = slowness * referencePaddingMs;
    const usedShare = `${Math.round((100 * workMs) / paddingMs)} %`;
    const row = [label, perRecord(workMs, count), perRecord(paddingMs, count), digits(slowness, 2), usedShare];
    rows.push(row);
    say(`    ${row.join(' | ')}`);
    if (workMs > paddingMs) overruns.push(label);
  }
  if (hasVerdict && overruns.length > 0)
    throw new Error(`The scan overran its padding: ${overruns.join('; ')}. Is the machine busy?`);
  return {
    name: 'decoding',
    work: [
      `Up to ${records.toLocaleString('en')} records with ${COPIES} equal columns are read directly, unless the case names DuckDB. ` +
        `Scattered records lie in ${SCATTERED.segments} segments and ${SCATTERED.tables} tables, or ${FEW.tables} if they are few. ` +
        `Times are CPU times for one record, as the median of ${runs}. The padding includes the machine's slowness.`,
    ],
    tables: [{ head: ['values', 'work', 'padding', 'slowness', 'used'], rows }, await largePeople(runs)],
  };
};
