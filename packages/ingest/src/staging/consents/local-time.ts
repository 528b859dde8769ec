/**
 * Converts the local times of consents (rule C4). A subject's latest entry wins, so an ambiguous
 * time is resolved in favour of privacy: a grant gets the earlier instant and a revocation the
 * later one. This applies to times that a clock change repeats or skips, and to dates without a
 * time.
 */
import { ImportError } from '../../import-error.ts';
import { zoneOffsets } from '../../times.ts';

const DAY = 86_400_000;
const STEP = 7 * DAY;

/**
 * Returns a function that gives the zone's UTC offset at an instant, in milliseconds. Throws
 * ImportError TimeZoneUnknown.
 */
const offsetsOf = (timeZone: string): ((instant: number) => number) => {
  try {
    return zoneOffsets(timeZone);
  } catch {
    throw new ImportError(
      'TimeZoneUnknown',
      `there is no time zone ${timeZone}; write --time-zone America/New_York or --time-zone=-05:00`,
    );
  }
};

/**
 * The smallest and largest offsets that may apply from a local time on. `from` is expressed as if
 * it were UTC.
 */
export interface UtcOffsetRange {
  readonly from: number;
  readonly least: number;
  readonly most: number;
}
/** Returns all ranges from 1970 until `now`, in order. Throws ImportError TimeZoneUnknown. */
export const localOffsets = (timeZone: string, now: number): readonly UtcOffsetRange[] => {
  const offsetAt = offsetsOf(timeZone);
  const first = offsetAt(-STEP);
  const ranges: UtcOffsetRange[] = [{ from: -Infinity, least: first, most: first }];
  for (let at = -STEP; at < now + STEP; at += STEP) {
    const before = offsetAt(at);
    const after = offsetAt(at + STEP);
    if (before === after) continue;
    // The offset changes within this week. Bisect to the millisecond.
    let low = at;
    let high = at + STEP;
    while (high - low > 1) {
      const middle = Math.floor((low + high) / 2);
      if (offsetAt(middle) === before) low = middle;
      else high = middle;
    }
    const least = Math.min(before, after);
    const most = Math.max(before, after);
    // Local times between these two points occur twice or not at all.
    ranges.push({ from: high + least, least, most }, { from: high + most, least: after, most: after });
  }
  return ranges;
};

/** Builds a binary search in SQL, so a row is compared with eight of about 200 offsets. */
const offsetSql = (local: string, offsets: readonly UtcOffsetRange[], which: 'least' | 'most'): string => {
  const middle = offsets.length >> 1;
  if (middle === 0) return String(offsets[0]![which]);
  const [earlier, later] = [offsets.slice(0, middle), offsets.slice(middle)].map((half) =>
    offsetSql(local, half, which),
  );
  return `CASE WHEN ${local} < ${offsets[middle]!.from} THEN ${earlier} ELSE ${later} END`;
};
/**
 * Builds the SQL that converts a local time, expressed as if it were UTC, to an instant. Both are
 * in milliseconds.
 */
export const instantSql = (local: string, offsets: readonly UtcOffsetRange[], which: 'least' | 'most'): string =>
  `(${local} - ${offsetSql(local, offsets, which)})`;
