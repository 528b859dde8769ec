/**
 * A person's own days may be compared freely, but the comparison hands the bounds of one day on to
 * the other (rule S2). With `first >= D`, the condition `day = first AND day <= D` names one day.
 */
import { formatDay } from './constants.ts';
import { INSTANT, remainingDays, tooFine, type Cut, type Origin } from './granularity.ts';

/** Bounds are handed on through so many comparisons in a row, which limits the checker's work. */
const MAX_CHAIN = 4;

/** Throws if the bounds that comparisons hand on leave a range that is too short. */
export const checkGaps = (cuts: readonly Cut[]): void => {
  const gaps = cuts.filter((cut) => cut.kind === 'gap');
  if (gaps.length === 0) return;
  const ofOrigins = Map.groupBy(cuts, ({ origin }) => origin);
  const bounds = new Map(Array.from(ofOrigins, ([origin, cutsOfOrigin]) => [origin, remainingDays(cutsOfOrigin)]));
  const boundsOf = (origin: Origin) => bounds.get(origin) ?? { from: -Infinity, until: Infinity };
  for (let round = 0; round < MAX_CHAIN; round++)
    for (const { origin, earlier, days } of gaps) {
      const after = boundsOf(origin);
      const before = boundsOf(earlier);
      bounds.set(origin, { ...after, from: Math.max(after.from, before.from + days) });
      bounds.set(earlier, { ...before, until: Math.min(before.until, after.until - days) });
    }
  for (const { origin, earlier, path } of gaps)
    for (const side of [origin, earlier]) {
      const { from, until } = boundsOf(side);
      if (from >= until || until - from >= side.column.minimumDays - 2 * INSTANT) continue;
      const first = Math.floor(from);
      const end = Math.ceil(until);
      const days = `${end - first} day(s) from ${formatDay(first)} to ${formatDay(end - 1)}`;
      throw tooFine(side.column, `with the bounds of the other day, this sets apart the ${days}; widen them`, path);
    }
};
