/** Decides when a source is due and when it is late, and writes its status. */
import {
  CRON_ADVICE,
  kindOfSource,
  parseCron,
  ZONE_ADVICE,
  type CronTimes,
  type Schedule,
  type Source,
  type SourceStatus,
} from '@scs/protocol/resources';
import { DAY_MS } from '@scs/protocol/core';
import { wallClockIn } from '@scs/runtime';
import { ImportError } from '@scs/ingest';
import type { RefusedDelivery } from '../store/imports/refused-deliveries.ts';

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
  /** The last read lay in the future at `seenAt`, and no read has succeeded since. */
  isClockSetBack?: boolean;
  /** For consents: the time of the first due read that has not succeeded. It may lie ahead. */
  consentsDueAt?: number | undefined;
  /** For consents: the refused deliveries that are still due, the oldest first. */
  refused?: readonly RefusedDelivery[];
  /** For consents that were read in this round: the last import of records before that read. */
  readAfterImport?: bigint | undefined;
  /** For consents without a schedule: the last daily read found no file. */
  isGone?: boolean;
  /** For a source with a legal basis: whether it covers all its people. It is undefined until that was checked. */
  cover?: 'waiting' | 'made' | 'partly' | 'elsewhere';
  leftOut?: NonNullable<SourceStatus['leftOut']>;
  /** The last delivery's warning that a later one may be refused. */
  warning?: string | undefined;
  isReading?: boolean;
  failure?: { readonly message: string; readonly retryAt: number } | undefined;
}
const HOUR_MS = 3_600_000;
const SLACK_MS = 300_000;
/** A read of consents that has been due this long is reported, although it has not failed. */
const SLOW_READ_MS = HOUR_MS / 2;
const RETRY_MS = { least: 30_000, most: HOUR_MS / 2 };
/** The pause after a failed read is this many times as long as the read was. */
const RETRY_FACTOR = 10;
const DEFAULT_OVERDUE_HOURS = 24;
const DEFAULT_COMPARE_HOURS = 24;
/** The limit that `SourceStatus` sets for a message. */
const MAX_MESSAGE_LENGTH = 1024;

const timesOf = ({ cron, timeZone }: Schedule): CronTimes | undefined => {
  const wallClock = wallClockIn(timeZone);
  return wallClock && parseCron(cron, wallClock);
};
/** Throws ImportError ScheduleInvalid. */
export const checkSchedule = (schedule: Schedule): void => {
  if (timesOf(schedule)) return;
  const { cron, timeZone } = schedule;
  throw new ImportError(
    'ScheduleInvalid',
    timesOf({ cron })
      ? `${timeZone} is no time zone; ${ZONE_ADVICE}`
      : `schedule "${cron}" names no time; ${CRON_ADVICE}`,
  );
};

/** Whether a first read is owed: after a change, after the clock was set back, or without a schedule after each start. */
export const isUnread = ({ source, digest, seenAt, isClockSetBack, history: { lastRead } }: SourceState): boolean =>
  lastRead?.digest !== digest || isClockSetBack === true || (!source.schedule && lastRead.time < seenAt);
/** A list of objections must not go unread, so consents without a schedule are read daily. */
export const readAfter = ({ schedule, consents }: Source, lastRead: number): number | undefined => {
  // An invalid schedule is due at once, so that its read fails and says why.
  if (schedule) return timesOf(schedule)?.next(lastRead) ?? lastRead;
  return consents && lastRead + DAY_MS;
};
/** Returns when the read is due that has not yet succeeded, or undefined if there will be none. */
export const dueAt = (state: SourceState): number | undefined => {
  const { source, history, seenAt } = state;
  if (isUnread(state)) return seenAt;
  return readAfter(source, history.lastRead!.time);
};
export const nextReadAt = (state: SourceState): number | undefined =>
  state.failure?.retryAt ?? state.consentsDueAt ?? dueAt(state);

const MAY_BE_OVERWRITTEN =
  'revocations are lost if this file is overwritten before it is read. Give each file of changes its own name in a folder, whose path ends in /, or set whole: true if the file always has all decisions';
/** The chart's policy `scs-check-sources` refuses such a source, but a Vault may be older than the policy. */
export const mayBeOverwritten = (source: Source | undefined): boolean =>
  source?.consents !== undefined &&
  kindOfSource(source)?.name === 'files' &&
  !source.whole &&
  !source.path?.endsWith('/');

/** A source, or the refused deliveries of one that has left the manifest. */
export type Owing = Pick<SourceState, 'name' | 'consentsDueAt' | 'refused' | 'failure'> & { readonly source?: Source };
export const owedSince = ({ consentsDueAt = Infinity, refused }: Owing): number =>
  Math.min(consentsDueAt, Number(refused?.[0]?.time ?? Infinity));
/** Returns the time from which the Vault takes no new Task, unless the source is read before. */
export const overdueAt = (owing: Owing): number =>
  owedSince(owing) + (owing.source?.overdueAfterHours ?? DEFAULT_OVERDUE_HOURS) * HOUR_MS;
/** Whether a source that was read in parts is to be compared whole. */
export const isComparisonDue = ({ source, digest, history: { compared } }: SourceState, now: number): boolean => {
  const hours = source.schedule?.compareAfterHours ?? DEFAULT_COMPARE_HOURS;
  if (hours === 0) return false;
  // Scheduled reads begin a little earlier on one day than on another.
  return compared?.digest !== digest || now - compared.time > hours * HOUR_MS - SLACK_MS;
};
/**
 * Returns the time of the next attempt. A read that fails after much work waits longer, so that
 * retries do not burden a database.
 */
export const retryAt = (began: number, failed: number): number =>
  failed + Math.min(RETRY_MS.most, Math.max(RETRY_MS.least, RETRY_FACTOR * (failed - began)));

/** Says why a source is late, or returns undefined. */
const lateness = (state: SourceState, now: number): string | undefined => {
  const { source, history, isReading, failure } = state;
  const dueTime = state.consentsDueAt ?? dueAt(state) ?? now;
  const isCatchingUp = isReading && !failure;
  if (now - dueTime > HOUR_MS && !isCatchingUp) return 'a read has been due for over an hour';
  const hours = source.schedule?.lateAfterHours;
  if (hours === undefined) return undefined;
  const quietSince = history.lastDelivery ? Date.parse(history.lastDelivery.time) : history.since;
  return now - quietSince > hours * HOUR_MS ? `nothing new has come for over ${hours} hours` : undefined;
};

const MAX_NAMED = 3;
const MAX_NAME_LENGTH = 60;
const refusedText = (refused: readonly RefusedDelivery[], isRemoved: boolean): string => {
  const named = refused
    .slice(0, MAX_NAMED)
    .map(({ id, file, time }) => `${id} (${file.slice(-MAX_NAME_LENGTH).toWellFormed()} of ${timeText(Number(time))})`);
  if (refused.length > MAX_NAMED) named.push(`and ${refused.length - MAX_NAMED} more`);
  return [
    `Refused consents may hold revocations, and are still due: ${named.join(', ')}`,
    'Deliver those rows again, corrected',
    isRemoved
      ? 'Their source was removed or renamed, so no whole export replaces them'
      : 'If each export has all decisions, revocations included, set whole: true in the source',
    `To go on without them, add waived: [${refused[0]!.id}] to ${isRemoved ? 'any source of consents' : 'the source'}, or run vault import --waive ${refused[0]!.id}`,
  ].join('. ');
};
/** Says what keeps a source from being current, without a final full stop. */
export const faultOf = ({ name, source, failure, refused }: Owing): string | undefined => {
  if (mayBeOverwritten(source)) return `${name}: ${MAY_BE_OVERWRITTEN}`;
  if (!refused?.length) return failure?.message;
  const debt = refusedText(refused, source === undefined);
  return failure ? `${failure.message.slice(0, MAX_MESSAGE_LENGTH - debt.length - 2)}. ${debt}` : debt;
};

export const awaitsCover = ({ source, cover = 'waiting' }: SourceState): boolean =>
  source.grant !== undefined && cover === 'waiting';
const COVER_WAITS = 'its basis covers no new person or usage until every source of consents has been read';
const COVERS_NOBODY =
  "its basis covers nobody, because the table's records came by a command or another source; run vault import --grant with the same files";
const MISSES_FILES =
  'its basis misses the people of files that came under another name of a source; run vault import --grant with those files';
const MISSES_PEOPLE =
  'its basis misses the people who also have records without one, because a Task reads all records of a person. Give each source of records the same grant, and run vault import --grant with the files that came by a command. Or remove those records by vault import --undo';

const FILE_GONE = 'its file is gone, so no new revocation arrives from it; put the file back, or remove the source';

const phaseOf = (state: SourceState): SourceStatus['state'] => {
  if (faultOf(state) !== undefined) return 'Failed';
  if (state.isReading) return 'Reading';
  return isUnread(state) || awaitsCover(state) ? 'Waiting' : 'Current';
};

/** Whether a due read of consents has failed or is slow, so that it may become overdue. */
const areConsentsAtRisk = ({ consentsDueAt = Infinity, failure, refused = [] }: SourceState, now: number): boolean =>
  refused.length > 0 || consentsDueAt <= (failure ? now : now - SLOW_READ_MS);

export const timeText = (time: number): string => `${new Date(time).toISOString().slice(0, 19)}Z`;
export const statusOf = (state: SourceState, now: number): SourceStatus => {
  const { name, source, history, cover, leftOut } = state;
  const message = faultOf(state) ?? (cover === 'waiting' ? `${name}: ${COVER_WAITS}` : undefined);
  const late = lateness(state, now);
  const next = nextReadAt(state);
  const differs = history.compared?.digest === state.digest ? history.compared.differs : undefined;
  const status: SourceStatus = { name, state: phaseOf(state) };
  if (late !== undefined) status.late = late;
  if (mayBeOverwritten(source)) status.overdueTime = timeText(state.seenAt);
  else if (areConsentsAtRisk(state, now)) status.overdueTime = timeText(overdueAt(state));
  if (differs !== undefined) status.differs = differs.slice(0, MAX_MESSAGE_LENGTH);
  else if (cover === 'elsewhere' && !state.failure) status.differs = COVERS_NOBODY;
  else if (cover === 'partly' && !state.failure) status.differs = MISSES_FILES;
  if (state.isGone) status.warning = FILE_GONE;
  else if (state.warning !== undefined) status.warning = state.warning;
  else if (leftOut?.uncovered) status.warning = MISSES_PEOPLE;
  if (leftOut && Object.keys(leftOut).length > 0) status.leftOut = leftOut;
  if (message !== undefined) status.message = message.slice(0, MAX_MESSAGE_LENGTH);
  if (history.lastRead) status.lastReadTime = timeText(history.lastRead.time);
  if (next !== undefined) status.nextReadTime = timeText(next);
  if (history.lastDelivery) status.lastDelivery = history.lastDelivery;
  return status;
};

export const statusOfRemoved = (owing: Owing): SourceStatus => ({
  name: owing.name,
  state: 'Failed',
  overdueTime: timeText(overdueAt(owing)),
  message: faultOf(owing)!,
});
