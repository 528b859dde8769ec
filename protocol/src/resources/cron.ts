/**
 * The times of a schedule, for a Task and for a source alike. They are a CronJob's, except when the clocks change. A
 * time that the clocks skip then runs at their change, and one that they repeat runs once. A schedule that names every
 * hour follows the clocks.
 *
 * A wall time is the time that a zone's clocks show, as if it were UTC. All times are in milliseconds.
 */
import { DAY_MS } from '../core/dates.ts';
import { remembered } from '../core/remembered.ts';
import { BACKWARD_RANGE, CRON_FIELDS, FIVE_FIELDS, NICKNAMES, type CronField } from './cron-syntax.ts';

export interface CronTimes {
  /** The fields for day, month and weekday, as written. */
  readonly days: string;
  readonly timesADay: number;
  /** The first time after `afterMs`. */
  readonly next: (afterMs: number) => number;
  /** The number of times between these two, without either. */
  readonly count: (afterMs: number, beforeMs: number) => number;
}

/** Gives the wall time at a time. */
type WallClock = (timeMs: number) => number;

const MINUTE_MS = 60_000;
const HOURS_A_DAY = 24;
/** 29 February can take eight years to come. */
const HORIZON_MS = 9 * 365 * DAY_MS;

const startOfDay = (wallMs: number): number => Math.floor(wallMs / DAY_MS) * DAY_MS;

/** The zone's offsets from UTC around a day, and the time at which the later one begins. */
interface Offsets {
  readonly earlierMs: number;
  readonly laterMs: number;
  readonly changeMs: number;
}
const offsetsAround = (dayMs: number, wallClock: WallClock): Offsets => {
  const offsetAt = (timeMs: number): number => wallClock(timeMs) - timeMs;
  let [beforeMs, changeMs] = [dayMs - DAY_MS, dayMs + 2 * DAY_MS];
  const [earlierMs, laterMs] = [offsetAt(beforeMs), offsetAt(changeMs)];
  if (earlierMs === laterMs) return { earlierMs, laterMs, changeMs };
  while (changeMs - beforeMs > MINUTE_MS) {
    const middleMs = beforeMs + Math.floor((changeMs - beforeMs) / MINUTE_MS / 2) * MINUTE_MS;
    if (offsetAt(middleMs) === earlierMs) beforeMs = middleMs;
    else changeMs = middleMs;
  }
  return { earlierMs, laterMs, changeMs };
};

/** Turns a day's wall times into times, in ascending order. */
const timesAt = (walls: readonly number[], offsets: Offsets, isHourly: boolean): readonly number[] => {
  const { earlierMs, laterMs, changeMs } = offsets;
  if (earlierMs === laterMs) return walls.map((wallMs) => wallMs - earlierMs);
  const times = walls.flatMap((wallMs) => {
    const [firstMs, secondMs] = [wallMs - earlierMs, wallMs - laterMs];
    const shown = [...(firstMs < changeMs ? [firstMs] : []), ...(secondMs >= changeMs ? [secondMs] : [])];
    return isHourly ? shown : [shown[0] ?? changeMs];
  });
  return [...new Set(times)].toSorted((a, b) => a - b);
};

const valuesOf = (text: string, { least, most, names }: CronField): readonly number[] => {
  const numberOf = (word: string): number => (names.includes(word) ? least + names.indexOf(word) : Number(word));
  const values = new Set<number>();
  for (const item of text.split(',')) {
    const [range = '', step] = item.split('/');
    const [first = least, end] = /^[*?]$/.test(range) ? [least, most] : range.split('-').map(numberOf);
    // `5/20` means `5-59/20`.
    const last = end ?? (step === undefined ? first : most);
    for (let value = first; value <= last; value += Number(step ?? 1)) values.add(value);
  }
  return [...values].toSorted((a, b) => a - b);
};

/** If both day and weekday are restricted, either may match. A step of 1 is no restriction, but any other is. */
const isUnrestricted = (text = ''): boolean => /(^|,)[*?](\/0*1)?(,|$)/.test(text);

const timesOf = (fields: readonly string[], wallClock: WallClock): CronTimes => {
  const [minutes = [], hours = [], days = [], months = [], weekdays = []] = CRON_FIELDS.map((field, i) =>
    valuesOf(fields[i]!.toLowerCase(), field),
  );
  const sinceMidnight = hours.flatMap((hour) => minutes.map((minute) => (60 * hour + minute) * MINUTE_MS));
  const needsBoth = isUnrestricted(fields[2]) || isUnrestricted(fields[4]);
  const offsetsOn = remembered((dayMs: number) => offsetsAround(dayMs, wallClock));
  const timesOn = (dayMs: number): readonly number[] => {
    const date = new Date(dayMs);
    const [isDay, isWeekday] = [days.includes(date.getUTCDate()), weekdays.includes(date.getUTCDay())];
    if (!months.includes(date.getUTCMonth() + 1) || !(needsBoth ? isDay && isWeekday : isDay || isWeekday)) return [];
    const walls = sinceMidnight.map((ms) => dayMs + ms);
    return timesAt(walls, offsetsOn(dayMs), hours.length === HOURS_A_DAY);
  };
  // The signer counts the same days again and again.
  const runsOn = remembered((dayMs: number) => timesOn(dayMs).length);
  // No zone is a day away from UTC.
  const firstDay = (timeMs: number): number => startOfDay(timeMs) - DAY_MS;
  return {
    days: fields.slice(2).join(' '),
    timesADay: sinceMidnight.length,
    next: (afterMs) => {
      for (let dayMs = firstDay(afterMs); dayMs < afterMs + HORIZON_MS; dayMs += DAY_MS) {
        const nextMs = timesOn(dayMs).find((timeMs) => timeMs > afterMs);
        if (nextMs !== undefined) return nextMs;
      }
      return Infinity;
    },
    count: (afterMs, beforeMs) => {
      let runs = 0;
      for (let dayMs = firstDay(afterMs); dayMs < beforeMs + DAY_MS; dayMs += DAY_MS) {
        const isWhole = dayMs - DAY_MS > afterMs && dayMs + 2 * DAY_MS < beforeMs;
        runs += isWhole ? runsOn(dayMs) : timesOn(dayMs).filter((ms) => ms > afterMs && ms < beforeMs).length;
      }
      return runs;
    },
  };
};

/** Returns undefined for a schedule that names no time. */
export const parseCron = (schedule: string, wallClock: WallClock): CronTimes | undefined => {
  const text = NICKNAMES.get(schedule) ?? schedule;
  if (!new RegExp(FIVE_FIELDS, 'i').test(text) || new RegExp(BACKWARD_RANGE, 'i').test(text)) return undefined;
  const times = timesOf(text.split(/ +/), wallClock);
  return times.next(Date.UTC(2024, 0)) === Infinity ? undefined : times;
};
