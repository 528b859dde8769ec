/** The times of `spec.schedule` in `spec.timeZone`, and when a question's next run is due. */
import { ScsError } from '@scs/client/core';
import { DAY_MS, remembered } from '@scs/protocol/core';
import { CRON_ADVICE, parseCron, ZONE_ADVICE, type CronTimes } from '@scs/protocol/resources';
import { wallClockIn } from '@scs/runtime';
import type { QuestionRecord } from '../records.ts';

export type Timing = Pick<QuestionRecord, 'schedule' | 'timeZone'>;

export interface Timetable extends Pick<CronTimes, 'next' | 'count'> {
  /** Differs if the times may differ. */
  readonly key: string;
  /** Names the days, and the number of times on each. A moved hour keeps it. */
  readonly pace: string;
}

export const dayIn = (timeMs: number, timeZone: string | undefined): string =>
  new Date(wallClockIn(timeZone)!(timeMs)).toISOString().slice(0, 'YYYY-MM-DD'.length);

export const timetableByKey = remembered((key: string): Timetable | undefined => {
  const [schedule, timeZone] = JSON.parse(key) as [string, string?];
  const wallClock = wallClockIn(timeZone);
  const times = wallClock && parseCron(schedule, wallClock);
  if (!times) return undefined;
  return { key, pace: `${times.timesADay} on ${times.days}`, next: times.next, count: times.count };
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
      ? `spec.timeZone "${timeZone}" is no time zone: ${ZONE_ADVICE}.`
      : `spec.schedule "${schedule}" names no time: ${CRON_ADVICE}.`,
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
