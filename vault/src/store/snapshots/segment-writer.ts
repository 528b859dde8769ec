/**
 * Writes the rows of a query as sealed segments (rule A2). A segment passes through the
 * memory-backed scratch as plain Parquet, so its size is bounded whatever the size of the Vault.
 */
import { randomBytes } from 'node:crypto';
import { rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { TABLE_COLUMN, type LinkedFile } from '@scs/protocol/sql';
import { segmentFormat } from '@scs/proto';
import { writeLinkedFile } from '@scs/ingest/staging';
import { packSubjectIds } from '../../journal/subject-ids.ts';
import { StoreError, type Sql } from '../database/database.ts';
import { numberedRecords } from '../links/numberings.ts';
import { lastAccount } from '../subjects/accounts.ts';
import { held, withMadeUpValuesSql, type HoldClock } from './kept-hold.ts';
import { padKeptFeatures } from './kept-padding.ts';
import type { KeptColumn } from './read-set.ts';
import { sealedPath, sealFile } from './sealed-file.ts';
import type { NewSegment, StoredLinkedFile, StoredRange } from './segment-rows.ts';

export interface SnapshotFolders {
  /** A memory-backed folder that briefly holds plaintext. */
  readonly scratch: string;
  /** The folder of sealed files on the volume. */
  readonly sealed: string;
}
/** The most that a range holds when it is cut. It may then grow to twice as much. */
export interface RangeLimits {
  readonly rows: number;
  readonly bytes: number;
}
export const RANGE_LIMITS: RangeLimits = { rows: 2_000_000, bytes: 16 * 1024 ** 2 };

export type Bounds = Pick<StoredRange, 'from' | 'below'>;
export const withinSql = ({ from, below }: Bounds): string => `subject >= ${from} AND subject < ${below}`;
/** Builds a query of the rows within the bounds. */
type RowSource = (bounds: Bounds) => string;

export interface CutContext {
  /** A reading transaction. */
  readonly sql: Sql;
  readonly folders: SnapshotFolders;
  readonly limits: RangeLimits;
  /** The kept features among the columns: numbers per subject that a submitter's program chose. */
  readonly kept: readonly KeptColumn[];
  /** Set if the rows are of several tables. Each table's rows then lie together. */
  readonly hasTables?: boolean;
  /** Unix time in milliseconds. */
  readonly time: number;
  readonly clock: HoldClock;
  /** Called before a file is sealed. It throws if the volume has no room or the store closes. */
  readonly beforeSealing: (id: bigint, bytes: number) => Promise<void>;
  readonly onStep: ((step: string) => void) | undefined;
}

const SCRATCH_FULL = "the Vault's scratch is too small for a segment; raise spec.resources.scratchMiB";
/** A segment did not fit into scratch. That ends the transaction, so a retry needs a new one. */
export class ScratchFull extends StoreError {
  constructor() {
    super('StorageFull', SCRATCH_FULL, undefined);
  }
}
/** Checks whether the file itself did not fit, as opposed to DuckDB's spill files on the volume. */
const isFullAt = (path: string, error: unknown): boolean =>
  error instanceof Error &&
  (error.message.includes(path) || 'syscall' in error) &&
  /No space left on device/i.test(error.message);

interface Written {
  readonly rows: number;
  readonly subjects: Uint32Array;
}

/** Writes plain Parquet, and returns its number of rows and its subjects. Throws ScratchFull. */
const writeParquet = async ({ sql, kept, hasTables }: CutContext, rows: string, path: string): Promise<Written> => {
  const bySubject = hasTables ? `${quoteIdentifier(TABLE_COLUMN)}, subject` : 'subject';
  // With kept features, sorting puts a subject's equal values side by side and fixes how the
  // records compress. Delta encoding would let those values take more than their padding.
  const order = kept.length === 0 ? bySubject : 'ALL';
  const version = kept.length === 0 ? 'V2' : 'V1';
  try {
    const [copied] = await sql.rows(
      `COPY (FROM (${rows}) ORDER BY ${order}) TO ${quoteLiteral(path)} (${segmentFormat(version)})`,
    );
    const subjects = await sql.numbers(`SELECT DISTINCT subject::UINTEGER FROM ${quoteLiteral(path)} ORDER BY 1`);
    if (kept.length > 0) await padKeptFeatures(sql, path, kept, subjects.length);
    return { rows: Number(copied!['Count']), subjects };
  } catch (error) {
    throw isFullAt(path, error) ? new ScratchFull() : error;
  }
};

/**
 * Like `writeParquet`, but its duration must not reveal the kept features' values. It first times a
 * trial write with made-up values. `held` then pads the real write to a multiple of that time.
 * Returns undefined if the file is too large.
 */
const writeWithTimingPadding = async (
  context: CutContext,
  rows: string,
  path: string,
  mostBytes: number,
): Promise<Written | undefined> => {
  const { clock, kept } = context;
  const began = clock.now();
  await writeParquet(context, withMadeUpValuesSql(rows, kept), path);
  const madeUpMs = clock.now() - began;
  // Padding gives both files one size.
  if ((await stat(path)).size > mostBytes) return undefined;
  await rm(path);
  return held(clock, madeUpMs, () => writeParquet(context, rows, path));
};

/** Seven random bytes always fit a BIGINT that is not negative. */
const ID_BYTES = 7;

/** Lets `write` fill a file in scratch, and seals it. Returns undefined if it is too large. */
const writeSealed = async (
  context: CutContext,
  write: (path: string) => Promise<Written | undefined>,
  mostBytes = Infinity,
): Promise<(NewSegment & { readonly digest: string }) | undefined> => {
  const { folders, time } = context;
  const id = BigInt(`0x${randomBytes(ID_BYTES).toString('hex')}`);
  const plain = join(folders.scratch, `${id}.parquet`);
  try {
    const written = await write(plain);
    const { size: bytes } = await stat(plain);
    if (!written || bytes > mostBytes) return undefined;
    await context.beforeSealing(id, bytes);
    const sealed = await sealFile(plain, sealedPath(folders.sealed, id));
    context.onStep?.('segment:sealed');
    return { id, ...sealed, bytes, time, rows: written.rows, subjects: packSubjectIds(written.subjects) };
  } finally {
    await rm(plain, { force: true });
  }
};

/** Writes and seals one segment. Returns undefined if the segment would exceed `mostBytes`. */
export const writeSegment = (
  context: CutContext,
  rows: string,
  mostBytes = Infinity,
): Promise<NewSegment | undefined> =>
  writeSealed(
    context,
    (path) =>
      context.kept.length > 0
        ? writeWithTimingPadding(context, rows, path, mostBytes)
        : writeParquet(context, rows, path),
    mostBytes,
  );

export const sealLinkedFile = async (context: CutContext, file: LinkedFile): Promise<StoredLinkedFile> => {
  const segment = await writeSealed(context, async (path) => {
    try {
      return { rows: await writeLinkedFile(context.sql, file, numberedRecords, path), subjects: new Uint32Array() };
    } catch (error) {
      // Narrower ranges would not help, so this is no ScratchFull.
      throw isFullAt(path, error) ? new StoreError('StorageFull', SCRATCH_FULL, undefined) : error;
    }
  });
  return { ...segment!, name: file.name };
};

/** Writes a segment of tombstones, which hide all earlier rows of the selected subjects. */
export const writeTombstones = async (context: CutContext, subjects: string): Promise<NewSegment> => {
  const segment = await writeSegment(
    { ...context, kept: [], hasTables: false },
    `SELECT DISTINCT subject FROM (${subjects})`,
  );
  return { ...segment!, removes: true };
};

/** Ranges are cut between groups of subjects, of which a Vault has at most this many. */
const MAX_GROUPS = 65_536;
/** Subjects with adjacent IDs, beginning at `from`, and the number of their rows. */
interface Group {
  readonly from: number;
  readonly rows: number;
}
const countGroups = async (sql: Sql, rows: string): Promise<Group[]> => {
  const width = Math.floor(Number(await lastAccount(sql)) / MAX_GROUPS) + 1;
  const groups: Group[] = [];
  await sql.sums(
    `SELECT (subject // ${width} * ${width})::UINTEGER, count(*) FROM (${rows}) GROUP BY 1 ORDER BY 1`,
    {},
    (from, count) => groups.push({ from, rows: Number(count) }),
  );
  return groups;
};

/** Takes groups from `first` on, at least one, until they have `wantedRows`. `end` is exclusive. */
const takeGroups = (groups: readonly Group[], first: number, wantedRows: number): { end: number; rows: number } => {
  let end = first + 1;
  let rows = groups[first]?.rows ?? 0;
  while (end < groups.length && rows < wantedRows) {
    rows += groups[end]!.rows;
    end++;
  }
  return { end, rows };
};

/**
 * Writes all rows within the bounds, as ranges of about equal size with one segment each. `counted`
 * may be a cheaper query that has as many rows for each subject.
 */
export const writeRanges = async (
  context: CutContext,
  source: RowSource,
  bounds: Bounds,
  counted = source(bounds),
): Promise<StoredRange[]> => {
  const groups = await countGroups(context.sql, counted);
  const ranges: StoredRange[] = [];
  let rowsLeft = groups.reduce((sum, { rows }) => sum + rows, 0);
  let mostRows = context.limits.rows;
  let first = 0;
  let from = bounds.from;
  while (from < bounds.below) {
    const rangesLeft = Math.ceil(rowsLeft / mostRows);
    const { end, rows } = takeGroups(groups, first, rowsLeft / rangesLeft);
    const below = groups[end]?.from ?? bounds.below;
    // A single group can't be split, so it may have any size.
    const mostBytes = end === first + 1 ? Infinity : context.limits.bytes;
    const segment = await writeSegment(context, source({ from, below }), mostBytes);
    if (!segment) {
      // The file was too large, so try again with half the rows.
      mostRows = Math.min(mostRows, rows) / 2;
      continue;
    }
    ranges.push({ from, below, segments: [segment] });
    first = end;
    from = below;
    rowsLeft -= rows;
  }
  return ranges;
};
