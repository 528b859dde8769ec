/**
 * Brings a read set's ranges up to the records in the database, without changing a sealed file. A
 * read set names the data that a task reads. A range is a span of subject IDs, and its records lie
 * in segments, which are immutable, encrypted files. To cut a range is to write it from the
 * database.
 *
 * Inputs:
 * - the ranges of the last snapshot, each with its segments, oldest first;
 * - the version of each domain when that snapshot was cut;
 * - the records, each with the version that added it;
 * - the table `record_removals`, which says who lost records at which version.
 *
 * A tombstone names a subject, and hides all their rows in earlier segments. After a full delete,
 * such as an erasure, that is enough. After a partial delete, the subject's remaining records must
 * be written again behind the tombstone. A change in another domain of the read set counts as a
 * partial delete, because the subject's rows hold values from there.
 *
 * Steps:
 * 1. Count each range's new records, tombstones and partial deletes. Most ranges have none.
 * 2. If a range has tombstones, append a segment of them.
 * 3. If it has new records or partial deletes, append a segment with the new records and the
 *    remaining ones.
 * 4. If that would make the range too large, cut it again from the database, into as many ranges as
 *    it needs.
 *
 * For example, Ann's jam is deleted, Bob is erased, and Cem buys rum:
 *
 *   before  [Ann tea, Ann jam, Bob ale]
 *   after   [Ann tea, Ann jam, Bob ale] [tombstones: Ann, Bob] [Ann tea, Cem rum]
 *
 * `compaction.ts` later merges the segments, and drops the hidden rows.
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { SUBJECT_ID_LIMIT } from '@scs/protocol/task';
import { type Sql } from '../database/database.ts';
import { recordsTable, VERSION_COLUMN } from '../database/schema.ts';
import { decodeReadSet, domainsOfReadSet, readSetRowsSql, recordsOfReadSet } from './read-set.ts';
import type { Basis, StoredRange } from './segment-rows.ts';
import {
  withinSql,
  writeRanges,
  writeTombstones,
  writeSegment,
  type Bounds,
  type CutContext,
} from './segment-writer.ts';

const VERSION = quoteIdentifier(VERSION_COLUMN);
const EVERYBODY: Bounds = { from: 0, below: SUBJECT_ID_LIMIT };

export const cutReadSet = (
  context: CutContext,
  readSet: string,
  { columns }: Basis,
  bounds = EVERYBODY,
): Promise<readonly StoredRange[]> => {
  // No link adds a row, so the rows are counted without following any.
  const counted = readSetRowsSql(recordsOfReadSet(readSet), columns, bounds);
  return writeRanges(context, (within) => readSetRowsSql(readSet, columns, within), bounds, counted);
};

/** The queries for what has changed in a read set since a snapshot. */
interface Changes {
  readonly newRecords: (table: string) => string;
  /** Selects the subject of each new record of any table. */
  readonly newSubjects: string;
  /** Selects the subjects who need a tombstone. */
  readonly tombstones: (bounds: Bounds) => string;
  /** Selects those among them who may have records left. */
  readonly partialDeletes: (bounds: Bounds) => string;
  /** Selects the records that those subjects had in the snapshot and still have. */
  readonly remainingRecords: (table: string, bounds: Bounds) => string;
}
const changesSince = (readSet: string, { versions }: Basis): Changes => {
  const { tables, crossed } = decodeReadSet(readSet);
  const otherDomains = [...new Set(crossed.map(({ domain }) => domain))];
  const versionOf = (domain: string): bigint | undefined => versions[domainsOfReadSet(readSet).indexOf(domain)];

  const tombstones = (bounds: Bounds): string => {
    const within = withinSql(bounds);
    const deletes = (domain: string): string =>
      `FROM record_removals WHERE domain = ${quoteLiteral(domain)} AND version > ${versionOf(domain)} AND ${within}`;
    // A tombstone hides the subject's rows of all tables, and the others may still have some.
    const isFull = tables.length === 1 ? 'whole' : 'false';
    const inTables = tables.map((table) => `SELECT subject, ${isFull} AS is_full_delete ${deletes(table)}`);
    const inOtherDomains = otherDomains.flatMap((domain) => [
      `SELECT subject, false ${deletes(domain)}`,
      `SELECT subject, false FROM ${recordsTable(domain)} WHERE ${VERSION} > ${versionOf(domain)} AND ${within}`,
    ]);
    return [...inTables, ...inOtherDomains].join(' UNION ALL ');
  };
  const partialDeletes = (bounds: Bounds): string =>
    `SELECT subject FROM (${tombstones(bounds)}) WHERE NOT is_full_delete`;
  // Records of earlier releases have no version.
  const remainingRecords = (table: string, bounds: Bounds): string =>
    `FROM ${recordsTable(table)} SEMI JOIN (${partialDeletes(bounds)}) USING (subject)
       WHERE coalesce(${VERSION}, 0) <= ${versionOf(table)}`;
  const newRecords = (table: string): string => `FROM ${recordsTable(table)} WHERE ${VERSION} > ${versionOf(table)}`;
  const newSubjects = tables.map((table) => `SELECT subject ${newRecords(table)} AND subject >= 0`).join(' UNION ALL ');
  return { newRecords, newSubjects, tombstones, partialDeletes, remainingRecords };
};

/** Counts the rows of a query in each range. */
const countByRange = async (sql: Sql, rows: string, ranges: readonly Bounds[]): Promise<readonly number[]> => {
  // A binary search in SQL finds the index of a subject's range.
  const place = (first: number, end: number): string => {
    if (end - first === 1) return String(first);
    const middle = (first + end) >>> 1;
    return `CASE WHEN subject < ${ranges[middle]!.from} THEN ${place(first, middle)} ELSE ${place(middle, end)} END`;
  };
  const counts = ranges.map(() => 0);
  await sql.sums(
    `SELECT (${place(0, ranges.length)})::UINTEGER, count(*) FROM (${rows}) GROUP BY 1`,
    {},
    (i, count) => {
      counts[i] = Number(count);
    },
  );
  return counts;
};

interface ChangeCounts {
  readonly newRecords: number;
  readonly tombstones: number;
  readonly partialDeletes: number;
}
/** Step 1. Each query runs once for all ranges. */
const countChanges = async (
  sql: Sql,
  changes: Changes,
  ranges: readonly Bounds[],
): Promise<readonly ChangeCounts[]> => {
  const newRecords = await countByRange(sql, changes.newSubjects, ranges);
  const tombstones = await countByRange(sql, changes.tombstones(EVERYBODY), ranges);
  const hasTombstones = tombstones.some((count) => count > 0);
  const partialDeletes = hasTombstones ? await countByRange(sql, changes.partialDeletes(EVERYBODY), ranges) : [];
  return ranges.map((_, i) => ({
    newRecords: newRecords[i] ?? 0,
    tombstones: tombstones[i] ?? 0,
    partialDeletes: partialDeletes[i] ?? 0,
  }));
};

export const rowsOf = (segments: StoredRange['segments']): number => segments.reduce((sum, { rows }) => sum + rows, 0);

/** `ranges` reflect `before`, and the result reflects the transaction of `context`. */
export const addChanges = async (
  context: CutContext,
  readSet: string,
  before: Basis,
  ranges: readonly StoredRange[],
): Promise<readonly StoredRange[]> => {
  const { sql, limits } = context;
  const changes = changesSince(readSet, before);
  const counts = await countChanges(sql, changes, ranges);

  /** Steps 2 and 3. Returns undefined if the range would grow too large. */
  const appendSegments = async (range: StoredRange, count: ChangeCounts): Promise<StoredRange | undefined> => {
    const segments = [...range.segments];
    if (count.newRecords > 0 && rowsOf(segments) + count.newRecords > 2 * limits.rows) return undefined;

    if (count.tombstones > 0) segments.push(await writeTombstones(context, changes.tombstones(range)));
    if (count.newRecords === 0 && count.partialDeletes === 0) return { ...range, segments };

    const rows = readSetRowsSql(readSet, before.columns, range, (table) => {
      const remaining = count.partialDeletes > 0 ? [changes.remainingRecords(table, range)] : [];
      return `(${[changes.newRecords(table), ...remaining].join(' UNION ALL ')})`;
    });
    const segment = await writeSegment(context, rows, limits.bytes);
    if (!segment) return undefined;
    if (segment.rows > 0) segments.push(segment);
    return { ...range, segments };
  };

  const updated: StoredRange[] = [];
  for (const [i, range] of ranges.entries()) {
    const appended = await appendSegments(range, counts[i]!);
    if (appended) updated.push(appended);
    else updated.push(...(await cutReadSet(context, readSet, before, range))); // Step 4.
  }
  return updated;
};
