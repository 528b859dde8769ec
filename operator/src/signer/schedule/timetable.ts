/** The times of `spec.schedule` in `spec.timeZone`, and when a question's next run is due. */
import { Cron } from 'croner';
import { ScsError } from '@scs/client/core';
import { DAY_MS, remembered } from '@scs/protocol/core';
import type { QuestionRecord } from '../records.ts';

export type Timing = Pick<QuestionRecord, 'schedule' | 'timeZone'>;

export interface Timetable {
  /** Differs if the times may differ. */
  readonly key: string;
  /** Names the days, and the number of times on each. A moved hour keeps it. */
  readonly pace: string;
  /** The first time after `afterMs`, or Infinity. */
  readonly next: (afterMs: number) => number;
  /** The number of times between these two, without either. */
  readonly count: (afterMs: number, beforeMs: number) => number;
}

const MINUTE_MS = 60_000;
const HOURS_A_DAY = 24;
const NICKNAMES: Readonly<Record<string, string>> = {
  '@hourly': '0 * * * *',
  '@daily': '0 0 * * *',
  '@weekly': '0 0 * * 0',
  '@monthly': '0 0 1 * *',
};

const nextOf = (pattern: string, timezone?: string): Timetable['next'] => {
  const cron = new Cron(pattern, { sloppyRanges: true, ...(timezone === undefined ? { utcOffset: 0 } : { timezone }) });
  return (afterMs) => cron.nextRun(new Date(afterMs))?.getTime() ?? Infinity;
};

/** Swedish writes dates and times as ISO 8601 does. Throws RangeError for an unknown zone. */
const formatIn = remembered(
  (timeZone: string) => new Intl.DateTimeFormat('sv-SE', { timeZone, dateStyle: 'short', timeStyle: 'medium' }),
);

/** The time that the zone's clocks show, as if it were UTC. */
const wallClockMs = (timeMs: number, timeZone: string | undefined): number =>
  timeZone === undefined ? timeMs : Date.parse(`${formatIn(timeZone).format(timeMs).replace(' ', 'T')}Z`);

export const dayIn = (timeMs: number, timeZone: string | undefined): string =>
  new Date(wallClockMs(timeMs, timeZone)).toISOString().slice(0, 'YYYY-MM-DD'.length);

/** The milliseconds since midnight that a schedule's first two fields name. */
const timesOfDay = (minuteAndHour: string): number[] => {
  const next = nextOf(`${minuteAndHour} * * *`);
  const times: number[] = [];
  for (let timeMs = next(DAY_MS - MINUTE_MS); timeMs < 2 * DAY_MS; timeMs = next(timeMs)) times.push(timeMs - DAY_MS);
  return times;
};

/** Counts by whole days, because stepping through the times of `* * * * *` would take minutes. */
const counterOf = (times: readonly number[], days: string, timeZone: string | undefined): Timetable['count'] => {
  const nextDay = nextOf(`0 0 ${days}`);
  const isRunDay = remembered((dayMs: number) => nextDay(dayMs - MINUTE_MS) === dayMs);
  return (afterMs, beforeMs) => {
    const [fromMs, untilMs] = [wallClockMs(afterMs, timeZone), wallClockMs(beforeMs, timeZone)];
    let runs = 0;
    for (let dayMs = fromMs - (fromMs % DAY_MS); dayMs < untilMs; dayMs += DAY_MS) {
      if (!isRunDay(dayMs)) continue;
      const isWhole = dayMs > fromMs && dayMs + DAY_MS <= untilMs;
      runs += isWhole ? times.length : times.filter((ms) => dayMs + ms > fromMs && dayMs + ms < untilMs).length;
    }
    // A schedule of each hour also runs in the hour that the clocks repeat.
    const repeatsAnHour = beforeMs - afterMs - (untilMs - fromMs) > MINUTE_MS;
    return runs + (repeatsAnHour ? Math.floor(times.length / HOURS_A_DAY) : 0);
  };
};

export const timetableByKey = remembered((key: string): Timetable | undefined => {
  const [schedule, timeZone] = JSON.parse(key) as [string, string?];
  const fields = (NICKNAMES[schedule] ?? schedule).split(/ +/);
  try {
    const find = nextOf(fields.join(' '), timeZone);
    let known = { afterMs: 0, nextMs: find(0) };
    // Each poll asks for the same time, which takes a millisecond in a time zone.
    const next = (afterMs: number): number => {
      if (afterMs < known.afterMs || afterMs >= known.nextMs) known = { afterMs, nextMs: find(afterMs) };
      return known.nextMs;
    };
    if (known.nextMs === Infinity) return undefined;
    const [times, days] = [timesOfDay(fields.slice(0, 2).join(' ')), fields.slice(2).join(' ')];
    return { key, pace: `${times.length} on ${days}`, next, count: counterOf(times, days, timeZone) };
  } catch {
    return undefined;
  }
});

/** Returns undefined without a schedule, and for one that names no time. */
export const timetableOf = ({ schedule, timeZone }: Timing): Timetable | undefined =>
  schedule === undefined
    ? undefined
    : timetableByKey(JSON.stringify(timeZone === undefined ? [schedule] : [schedule, timeZone]));

/** The timetable's time that is nearest to this one. */
export const nearestTo = ({ next }: Timetable, timeMs: number): number => {
  const aheadMs = next(timeMs - 1) - timeMs;
  return next(timeMs - aheadMs - 1);
};

export const timingProblem = (timing: Timing): ScsError | undefined => {
  const { schedule, timeZone } = timing;
  if (schedule === undefined || timetableOf(timing)) return undefined;
  return new ScsError(
    'ScheduleInvalid',
    timetableOf({ schedule })
      ? `spec.timeZone "${timeZone}" is no time zone. Write a name such as Europe/Berlin.`
      : `spec.schedule "${schedule}" names no time. Write minute, hour, day, month and weekday, as in "0 6 * * 1" for Mondays at 06:00.`,
  );
};

/**
 * The start of the period after the present run's. A time that has passed means that a run is due. The first step fixes
 * `current_date`, so counting from a later one would leave that step's period without an answer of its own.
 */
export const nextRunOf = (record: QuestionRecord, nowMs: number): number | undefined => {
  const { steps, rescheduled } = record;
  const timetable = timetableOf(record);
  const signedAtMs = steps[0]?.signedAtMs ?? nowMs;
  // A change that seems to lie ahead was seen by a wrong clock.
  const isPending = rescheduled && rescheduled.atMs <= nowMs && signedAtMs < rescheduled.nextRunMs;
  return timetable && (isPending ? rescheduled.nextRunMs : timetable.next(signedAtMs));
};

/**
 * The first run under changed times. They count from the change, with these exceptions for a Monday's run:
 * - It has run at 06:00, and is moved to 07:00 at half past six. It is not repeated.
 * - It is moved from 07:00 to 06:00 at half past six. It runs at once.
 * - It was due already. It stays due, unless its new time comes within a day.
 */
const firstRunMs = ({ next }: Timetable, signedAtMs: number, formerMs: number | undefined, nowMs: number): number => {
  const firstMs = next(Math.max(nowMs, signedAtMs));
  if (formerMs === undefined) return firstMs;
  const secondMs = next(firstMs);
  if (formerMs <= nowMs) return firstMs - formerMs < Math.min(DAY_MS, (secondMs - firstMs) / 2) ? firstMs : formerMs;
  const missedMs = next(Math.max(formerMs - DAY_MS, (signedAtMs + formerMs) / 2));
  if (missedMs <= nowMs) return missedMs;
  return firstMs - signedAtMs < Math.min(formerMs, secondMs) - firstMs ? secondMs : firstMs;
};

/** A slip in the times leaves a running schedule as it was, so that it keeps its share and loses no due run. */
export const withTiming = (record: QuestionRecord, timing: Timing, nowMs: number): QuestionRecord => {
  const changed = { ...record, ...timing };
  const timetable = timetableOf(timing);
  const signedAtMs = record.steps[0]?.signedAtMs;
  if (signedAtMs !== undefined && timingProblem(timing)) return record;
  if (!timetable || signedAtMs === undefined || timetable.key === timetableOf(record)?.key) return changed;
  const nextRunMs = firstRunMs(timetable, signedAtMs, nextRunOf(record, nowMs), nowMs);
  return { ...changed, rescheduled: { atMs: nowMs, nextRunMs } };
};
