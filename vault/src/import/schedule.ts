/** Decides when a source is due and when it is late, and writes its status. */
import { Cron } from 'croner';
import type { Schedule, Source, SourceStatus } from '@scs/protocol/resources';
import { ImportError } from '@scs/ingest';

/** The facts about a source that outlast a restart. Times are in milliseconds. */
export interface SourceHistory {
  /** The time at which the Vault first saw the source. */
  readonly since: number;
  /** The start of the last read that succeeded, and the digest of the source at that time. */
  readonly lastRead?: { readonly time: number; readonly digest: string };
  readonly lastDelivery?: NonNullable<SourceStatus['lastDelivery']>;
  /** The last read of all rows, the source's digest then, and what it could not repair. */
  readonly compared?: { readonly time: number; readonly digest: string; readonly differs?: string | undefined };
}
export interface SourceState {
  readonly name: string;
  readonly source: Source;
  readonly digest: string;
  /** The time at which this process first saw the source as it is. */
  readonly seenAt: number;
  history: SourceHistory;
  /** For consents: the time of the first due read that has not succeeded. It may lie ahead. */
  consentsDueAt?: number | undefined;
  isReading?: boolean;
  failure?: { readonly message: string; readonly retryAt: number } | undefined;
}
const HOUR_MS = 3_600_000;
const SLACK_MS = 300_000;
/** A read of consents that has been due this long is reported, although it has not failed. */
const SLOW_READ_MS = HOUR_MS / 2;
const RETRY_MS = { least: 30_000, most: HOUR_MS / 2 };

/** Returns the schedule's next time after `after`. Throws ImportError ScheduleInvalid. */
export const nextTime = ({ cron, timeZone = 'UTC' }: Schedule, after: number): number => {
  try {
    return new Cron(cron.replaceAll(/ +/g, ' '), { timezone: timeZone }).nextRun(new Date(after))!.getTime();
  } catch {
    throw new ImportError(
      'ScheduleInvalid',
      `schedule "${cron}" in time zone ${timeZone} names no time; write it as "30 2 * * *" and Europe/Berlin`,
    );
  }
};

/** Whether a first read is owed: after a change, or without a schedule after each start. */
export const isUnread = ({ source, digest, seenAt, history: { lastRead } }: SourceState): boolean =>
  lastRead?.digest !== digest || (!source.schedule && lastRead.time < seenAt);
/** Returns when the read is due that has not yet succeeded, or undefined if there will be none. */
export const dueAt = (state: SourceState): number | undefined => {
  const { source, history, seenAt } = state;
  return isUnread(state) ? seenAt : source.schedule && nextTime(source.schedule, history.lastRead!.time);
};
export const nextReadAt = (state: SourceState): number | undefined =>
  state.failure?.retryAt ?? state.consentsDueAt ?? dueAt(state);
/** Returns the time from which the Vault takes no new Task, unless the source is read before. */
export const overdueAt = ({ source, consentsDueAt = Infinity }: SourceState): number =>
  consentsDueAt + (source.overdueAfterHours ?? 24) * HOUR_MS;
/** Whether a source that was read in parts is to be compared whole (ADR 0106). */
export const isComparisonDue = ({ source, digest, history: { compared } }: SourceState, now: number): boolean => {
  const hours = source.schedule?.compareAfterHours ?? 24;
  if (hours === 0) return false;
  // Scheduled reads begin a little earlier on one day than on another.
  return compared?.digest !== digest || now - compared.time > hours * HOUR_MS - SLACK_MS;
};
/**
 * Returns the time of the next attempt. A read that fails after much work waits longer, so that
 * retries do not burden a database.
 */
export const retryAt = (began: number, failed: number): number =>
  failed + Math.min(RETRY_MS.most, Math.max(RETRY_MS.least, 10 * (failed - began)));

/** Says why a source is late, or returns undefined. */
const lateness = (state: SourceState, now: number): string | undefined => {
  const { source, history, isReading, failure } = state;
  if (now - (state.consentsDueAt ?? dueAt(state) ?? now) > HOUR_MS && (failure || !isReading))
    return 'a read has been due for over an hour';
  const hours = source.schedule?.lateAfterHours;
  const last = history.lastDelivery ? Date.parse(history.lastDelivery.time) : history.since;
  return hours !== undefined && now - last > hours * HOUR_MS
    ? `nothing new has come for over ${hours} hours`
    : undefined;
};

export const timeText = (time: number): string => `${new Date(time).toISOString().slice(0, 19)}Z`;
export const statusOf = (state: SourceState, now: number): SourceStatus => {
  const { name, history, isReading, failure } = state;
  const late = lateness(state, now);
  const next = nextReadAt(state);
  const differs = history.compared?.digest === state.digest ? history.compared.differs : undefined;
  const { consentsDueAt = Infinity } = state;
  const isAtRisk = consentsDueAt <= (failure ? now : now - SLOW_READ_MS);
  const resting = isUnread(state) ? 'Waiting' : 'Current';
  return {
    name,
    state: failure ? 'Failed' : isReading ? 'Reading' : resting,
    ...(late !== undefined && { late }),
    ...(isAtRisk && { overdueTime: timeText(overdueAt(state)) }),
    ...(differs !== undefined && { differs: differs.slice(0, 1024) }),
    ...(failure && { message: failure.message.slice(0, 1024) }),
    ...(history.lastRead && { lastReadTime: timeText(history.lastRead.time) }),
    ...(next !== undefined && { nextReadTime: timeText(next) }),
    ...(history.lastDelivery && { lastDelivery: history.lastDelivery }),
  };
};
