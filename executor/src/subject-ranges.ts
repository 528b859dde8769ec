/**
 * Runs a plan over ranges of subjects so that it fits in memory (rule B4). Each subject lies in
 * exactly one range, so the sum does not depend on the split. The number of ranges follows from the
 * plan and the size bands. A range that still runs out of memory is halved, so success never
 * depends on who matches the query.
 */
import type { Plan } from '@scs/protocol/plan';
import { isWithin, numbersIn, type Input, type SubjectRange } from './sql/records.ts';
import type { LockedDatabase } from './locked-database.ts';
import type { ExecutionContext } from './execution-context.ts';
import { integer, SqlParameters } from './statement.ts';

export const isOutOfMemory = (thrown: unknown): boolean =>
  thrown instanceof Error && /Out of Memory/i.test(thrown.message);

export const segmentPaths = ({ snapshot, laterSegments = [] }: Input): readonly string[] => [
  snapshot,
  ...laterSegments.map(({ path }) => path),
];

/** Counts the rows of Parquet files. */
export const countParquetRows = async (database: LockedDatabase, ...files: readonly string[]): Promise<number> => {
  const sql = 'SELECT CAST(sum(num_rows) AS VARCHAR) FROM parquet_file_metadata($1)';
  const [[count] = ['0']] = await database.rows({ sql, parameters: [{ type: 'texts', values: files }] });
  return Number(count);
};

/** The bytes per subject and per record that a program's statement needs beyond a plain count. */
export interface Weight {
  readonly subject: number;
  readonly record: number;
  /** The bytes of a report's groups, for so many subjects and records. */
  readonly groups?: (people: number, records: number) => number;
  /** The bytes that one subject's pairs can take. No split makes them fewer. */
  readonly pairs?: (records: number) => number;
}

/** Upper bounds on DuckDB's bytes per subject, per subject in a cell, and per measure in a cell. */
const SUBJECT_BYTES = 200;
const TOTAL_BYTES = 150;
const MEASURE_BYTES = 50;
/** Rounds a size up to the next power of two. */
const band = (size: number): number => 2 ** Math.ceil(Math.log2(Math.max(1, size)));

/**
 * Returns the number of ranges, a power of two. It depends only on public values: the plan, the
 * memory limit and the files' size bands.
 */
export const rangesFor = (
  { measures = [], group }: Pick<Plan, 'measures' | 'group'>,
  {
    subjects,
    records,
    memoryBytes,
  }: { readonly subjects: number; readonly records: number; readonly memoryBytes: number },
  weight: Weight = { subject: 0, record: 0 },
): number => {
  const people = band(subjects);
  const totals = measures.length === 0 ? 0 : Math.min(band(records), people * group.cells.length);
  const needed =
    people * (SUBJECT_BYTES + weight.subject) +
    band(records) * weight.record +
    (weight.groups?.(people, band(records)) ?? 0) +
    totals * (TOTAL_BYTES + measures.length * MEASURE_BYTES);
  return Math.min(people, band(needed / (memoryBytes / 2)));
};

/** The first subject of each part of a range. */
const firstSubjects = async (
  { database, files, columns }: ExecutionContext,
  whole: SubjectRange,
  parts: number,
): Promise<readonly string[]> => {
  if (files.lastSubject !== undefined) {
    const { from, below } = numbersIn(whole, files.lastSubject);
    const firsts = Array.from({ length: parts }, (_, i) => from + Math.floor((i * (below - from)) / parts));
    return [...new Set(firsts)].map(String);
  }
  const parameters = new SqlParameters();
  const eligible = parameters.add({ type: 'text', value: files.eligible });
  const among = `SELECT subject, ntile(${integer(parts, parameters)}) OVER (ORDER BY subject) AS part
  FROM read_parquet(${eligible}) WHERE ${isWithin(whole, columns.get('subject')!, parameters)}`;
  const sql = `SELECT CAST(min(subject) AS VARCHAR) FROM (${among}) GROUP BY part ORDER BY part`;
  return (await database.rows({ sql, parameters: parameters.list })).map(([first]) => String(first));
};

/**
 * Splits a range into parts with about equally many eligible subjects. There are fewer parts if
 * there are too few subjects.
 */
const splitRange = async (
  execution: ExecutionContext,
  whole: SubjectRange,
  parts: number,
): Promise<readonly SubjectRange[]> => {
  if (parts === 1) return [whole];
  const [, ...bounds] = await firstSubjects(execution, whole, parts);
  return [...bounds, undefined].map((below, i) => ({
    ...whole,
    ...(i > 0 && { from: bounds[i - 1]! }),
    ...(below !== undefined && { below }),
  }));
};

/**
 * Calls `work` for each range in ascending order. If `work` runs out of memory, it must keep no
 * partial result. A single subject that runs out of memory is retried once with `alone` set, and
 * then the error is thrown.
 */
export const forEachRange = async (
  execution: ExecutionContext,
  work: (subjects: SubjectRange, alone: boolean) => Promise<void>,
  weight?: Weight,
): Promise<void> => {
  const { database, files, plan, memoryBytes } = execution;
  const [subjects, records] = [
    await countParquetRows(database, files.eligible),
    await countParquetRows(database, ...segmentPaths(files)),
  ];
  // A condition could decide whether a subject's pairs fit, so the worst case decides beforehand.
  if ((weight?.pairs?.(band(records)) ?? 0) > memoryBytes / 2)
    throw new Error("Out of Memory: one subject's pairs may not fit");
  execution.onSplit?.((sizes) => rangesFor(plan, { ...sizes, memoryBytes }, weight));
  const waiting = [...(await splitRange(execution, {}, rangesFor(plan, { subjects, records, memoryBytes }, weight)))];
  for (let next = waiting.shift(); next; next = waiting.shift())
    try {
      await work(next, false);
    } catch (thrown) {
      if (!isOutOfMemory(thrown)) throw thrown;
      const halves = await splitRange(execution, next, 2);
      if (halves.length < 2) await work(next, true);
      else waiting.unshift(...halves);
    }
};
