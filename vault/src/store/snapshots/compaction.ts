/**
 * Merges the segments of a range. Unfinished tasks keep the old files (H5), so every merge costs
 * room on the volume. The large first segment is therefore rewritten only if the range has doubled
 * or outgrown its limits, or if deleted records are due to leave it (C4).
 *
 * A segment with `removes` holds tombstones, which hide their subjects' rows in earlier segments.
 */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fromHex, quoteLiteral } from '@scs/protocol/core';
import { rowsOf } from './changes.ts';
import { openSealed } from './sealed-file.ts';
import type { StoredRange, StoredSegment } from './segment-rows.ts';
import {
  withinSql,
  writeRanges,
  writeTombstones,
  writeSegment,
  type CutContext,
  type RangeLimits,
} from './segment-writer.ts';

/** Deleted records leave the current segments within a day. The last hour is left for the work. */
const PURGE_AFTER_MS = 23 * 3_600_000;
/** With more segments than this, the small ones are merged. */
export const MAX_SEGMENTS = 6;
/** A range with at most this share of the row limit is cheap to rewrite. */
const CHEAP_SHARE = 1 / 16;
/** A range is rewritten once it exceeds a limit by this factor. */
const MAX_OVERSIZE = 1.5;

/** Checks whether the range holds deleted records, and whether it is time to be rid of them. */
export const isPurgeDue = ({ segments }: StoredRange, now: number): boolean =>
  segments.some(({ removes, time }) => removes && now - time >= PURGE_AFTER_MS);
/** Checks whether the range holds deleted records, and is so small that a rewrite costs nothing. */
export const isCheapToPurge = ({ segments }: StoredRange, limits: RangeLimits): boolean =>
  segments.some(({ removes }) => removes) && rowsOf(segments) <= limits.rows * CHEAP_SHARE;

/** Returns the index from which the range's segments should be merged by size, if any. */
export const mergeStart = ({ segments }: StoredRange, limits: RangeLimits): number | undefined => {
  if (segments.length === 1) return undefined;
  const rows = rowsOf(segments);
  const bytes = segments.reduce((sum, segment) => sum + segment.bytes, 0);
  const hasDoubled = rows >= 2 * segments[0]!.rows;
  const isOversized = rows > MAX_OVERSIZE * limits.rows || bytes > MAX_OVERSIZE * limits.bytes;
  if (hasDoubled || isOversized) return 0;
  return segments.length > MAX_SEGMENTS ? partialMergeStart(segments) : undefined;
};

/** Chooses where a merge begins that leaves the first segment alone. */
const partialMergeStart = (segments: readonly StoredSegment[]): number => {
  // A segment is merged once the later ones are half as large, so each row is rewritten only a
  // logarithmic number of times.
  const outgrown = segments.findIndex(
    (segment, i) => i > 0 && !segment.removes && segment.rows <= 2 * rowsOf(segments.slice(i + 1)),
  );
  // A merge may write two segments, tombstones and records, so it must take at least three.
  const latestStart = MAX_SEGMENTS - 2;
  let start = outgrown < 0 ? latestStart : Math.min(outgrown, latestStart);
  // Tombstones right before the start are merged too.
  while (segments[start - 1]!.removes) start--;
  return start;
};

/** Builds a query of the rows that count. `path` gives the plain file of a segment. */
const liveRowsSql = (segments: readonly StoredSegment[], path: (segment: StoredSegment) => string): string =>
  segments
    .flatMap((segment, i) => {
      if (segment.removes) return [];
      const laterTombstones = segments.slice(i + 1).filter(({ removes }) => removes);
      const without =
        laterTombstones.length === 0 ? '' : `ANTI JOIN ${readSql(laterTombstones.map(path))} USING (subject)`;
      return [`SELECT * FROM ${readSql([path(segment)])} r ${without}`];
    })
    .join(' UNION ALL ');
const readSql = (paths: readonly string[]): string =>
  `read_parquet([${paths.map(quoteLiteral).join(', ')}], hive_partitioning = false)`;

/** Returns the ranges that replace `range`: several, if a merge from index 0 on had to split it. */
export const mergeSegments = async (
  context: CutContext,
  range: StoredRange,
  start: number,
): Promise<readonly StoredRange[]> => {
  const { scratch, sealed } = context.folders;
  const merging = range.segments.slice(start);
  const path = ({ id }: StoredSegment): string => join(scratch, `merging-${id}.parquet`);
  try {
    for (const segment of merging)
      await writeFile(path(segment), openSealed({ ...segment, key: fromHex(segment.key) }, sealed), { mode: 0o600 });
    const live = liveRowsSql(merging, path);
    if (start === 0) return await writeRanges(context, (bounds) => `FROM (${live}) WHERE ${withinSql(bounds)}`, range);
    const segments = range.segments.slice(0, start);
    const tombstones = merging.filter(({ removes }) => removes);
    const [oldest] = tombstones;
    if (oldest) {
      // The merged tombstones keep the oldest time, so that the purge is not put off.
      const subjects = `FROM ${readSql(tombstones.map(path))}`;
      segments.push(await writeTombstones({ ...context, time: oldest.time }, subjects));
    }
    if (live !== '') segments.push((await writeSegment(context, live))!);
    return [{ ...range, segments }];
  } finally {
    for (const segment of merging) await rm(path(segment), { force: true });
  }
};
