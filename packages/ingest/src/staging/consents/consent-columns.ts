/**
 * Parses and checks the columns of a file of consents: subject, usage, state and time (C4).
 * `offsets` lists the UTC offsets of the file's time zone, and is undefined if no zone was named.
 * Around a clock change, a local time has two possible offsets, the `least` and the `most`.
 */
import { DAY_MS, quoteLiteral } from '@scs/protocol/core';
import { consentKinds } from '@scs/protocol/resources';
import { EARLIEST_TIME, REAL_TIME_EXPECTED } from '../../consent-mapping.ts';
import { INSTANT_TYPE } from '../../fields.ts';
import { cellOf, regexMatchSql, type CellCheck, type ExpectedField, type FieldReader } from '../columns.ts';
import { instantSql, type UtcOffsetRange } from './local-time.ts';

/** Only these mark a missing value, because a subject named NULL or NA must be able to revoke. */
const markers = ['', '\\N'];
const lowerCellSql = (name: string): string => `lower(${cellOf(name)}::VARCHAR)`;
const enumField = (name: string, choices: readonly string[], says = choices.join(', ')): ExpectedField => {
  const wrong = `(${lowerCellSql(name)} IN (${choices.map(quoteLiteral).join(', ')})) IS NOT TRUE`;
  return {
    name,
    from: name,
    kind: 'string',
    markers,
    read: () => ({ value: lowerCellSql(name), checks: [{ reason: 'ValueUnknown', wrong, says }] }),
  };
};

const DATE_ONLY = '\\s*[0-9]{4}[^0-9][0-9]{1,2}[^0-9][0-9]{1,2}\\s*';
/** Matches a time without an offset, such as `2024-03-01` or `2024/03/01 21:30`. */
const LOCAL_TIME = `${DATE_ONLY}T?[0-9:.\\s]*`;
/** DuckDB needs seconds and no space before an offset. Snowflake and SQL Server write a space. */
const respelled = (cell: string): string => {
  const withoutSpace = `regexp_replace(${cell}, ' (Z|[+-][0-9:]+)$', '\\1')`;
  return `regexp_replace(${withoutSpace}, '([T ][0-9]+:[0-9]+)(Z|[+-][0-9:]+)$', '\\1:00\\2')`;
};
/** Reads a time that has an offset or a zone. */
const zonedSql = (cell: string, type: string): string => {
  const spellings = type === 'VARCHAR' ? [cell, respelled(cell)] : [cell];
  const attempts = spellings.map((text) => `try_cast(${text} AS TIMESTAMPTZ)`);
  return `coalesce(${attempts.join(', ')})`;
};

/** Builds the SQL for the earliest instant that a text may mean, in milliseconds. */
export const earliestSql = (text: string, offsets: readonly UtcOffsetRange[] | undefined): string => {
  const zoned = `epoch_ms(${zonedSql(text, 'VARCHAR')})`;
  if (!offsets) return zoned;
  // The largest offset gives the earliest instant.
  const local = instantSql(`epoch_ms(try_cast(${text} AS TIMESTAMP))`, offsets, 'most');
  return `CASE WHEN ${regexMatchSql(text, LOCAL_TIME)} THEN ${local} ELSE ${zoned} END`;
};

/** The names of a mapping's columns, and what its messages expect of them. */
interface Wording {
  readonly names: Readonly<Record<string, string>>;
  readonly state?: string;
  readonly time?: string;
  readonly zone: string;
}
const PLAIN: Wording = {
  names: {},
  zone: 'a time with its offset from UTC, as 2024-03-01T21:30:00-05:00. If the file has local times, say of which time zone: vault import --consents --time-zone America/New_York',
};

/**
 * Converts a local time to milliseconds. An ambiguous one is the earliest instant for a grant, and
 * the latest for a revocation: for a date, the day's last millisecond.
 */
const localInstantSql = (cell: string, type: string, now: number, offsets: readonly UtcOffsetRange[]): string => {
  const written = `epoch_ms(try_cast(${cell} AS TIMESTAMP))`;
  const isDate = type === 'VARCHAR' ? regexMatchSql(cell, DATE_ONLY) : String(type === 'DATE');
  const earliest = instantSql(written, offsets, 'most');
  const latest = `(${instantSql(written, offsets, 'least')} + CASE WHEN ${isDate} THEN ${DAY_MS - 1} ELSE 0 END)`;
  // A revocation cannot be in the future, so today's date means the present moment.
  const ofRevocation = `greatest(${earliest}, least(${latest}, ${now}))`;
  return `CASE WHEN ${lowerCellSql('state')} = 'revoked' THEN ${ofRevocation} ELSE ${earliest} END`;
};

/** DuckDB reads BST as Bangladesh time, which would move a revocation in London five hours back. */
const abbreviatedZoneCheck = (cell: string): CellCheck => ({
  reason: 'TypeInvalid',
  wrong: `regexp_matches(${cell}, '\\s[A-Za-z]{3,5}\\s*$') AND NOT regexp_matches(${cell}, '(?i)UTC|GMT')`,
  says: 'an offset such as +01:00, or a zone such as Europe/London; abbreviations such as BST or CST stand for several zones',
});

/** Holds for a text that is no time between February 1970 and now. */
export const isUnreadableSql = (text: string, now: number, offsets: readonly UtcOffsetRange[] | undefined): string =>
  `NOT coalesce(${earliestSql(text, offsets)} BETWEEN ${EARLIEST_TIME} AND ${now}, false)`;

/** No zone is further behind UTC. */
const MAX_LAG_MS = DAY_MS / 2;
/** Gives the latest instant that a time in an unknown zone may mean, and NULL for another text. */
export const latestInAnyZoneSql = (text: string, offsets: readonly UtcOffsetRange[] | undefined): string => {
  const lacksZone = offsets ? 'false' : regexMatchSql(text, LOCAL_TIME);
  const written = `epoch_ms(try_cast(regexp_replace(${text}, '[A-Za-z\\s]+$', '') AS TIMESTAMP))`;
  const restOfDay = `if(${regexMatchSql(text, DATE_ONLY)}, ${DAY_MS - 1}, 0)`;
  return `CASE WHEN ${lacksZone} OR ${abbreviatedZoneCheck(text).wrong} THEN ${written} + ${restOfDay} + ${MAX_LAG_MS} END`;
};

/** No zone is further ahead of UTC. */
const MAX_LEAD_MS = 14 * 3_600_000;
/** Like `earliestSql`, also for a time in an unknown zone. */
export const earliestInAnyZoneSql = (text: string, offsets: readonly UtcOffsetRange[] | undefined): string =>
  `${earliestSql(text, offsets)} - if(${latestInAnyZoneSql(text, offsets)} IS NULL, 0, ${MAX_LEAD_MS})`;

const timeReader = (
  type: string,
  now: number,
  offsets: readonly UtcOffsetRange[] | undefined,
  { time, zone }: Wording,
): FieldReader => {
  const cell = cellOf('time');
  const isLocal = type === 'VARCHAR' ? regexMatchSql(cell, LOCAL_TIME) : String(type !== INSTANT_TYPE);
  const zoned = zonedSql(cell, type);
  const instant =
    offsets !== undefined && type !== INSTANT_TYPE
      ? `CASE WHEN ${isLocal} THEN ${localInstantSql(cell, type, now, offsets)} ELSE epoch_ms(${zoned}) END`
      : `epoch_ms(${zoned})`;

  const says = time === undefined ? {} : { says: time };
  const checks: CellCheck[] = [{ reason: 'Missing', wrong: `${cell} IS NULL`, ...says }];
  if (offsets === undefined) checks.push({ reason: 'TypeInvalid', wrong: isLocal, says: zone });
  if (type === 'VARCHAR') checks.push(abbreviatedZoneCheck(cell));
  checks.push(
    { reason: 'TypeInvalid', wrong: `NOT coalesce(isfinite(${zoned}), false)`, ...says },
    {
      reason: 'OutOfRange',
      wrong: `coalesce(NOT ${instant} BETWEEN ${EARLIEST_TIME} AND ${now}, true)`,
      special: { when: `epoch_ms(${zoned}) < ${EARLIEST_TIME}`, says: REAL_TIME_EXPECTED },
      ...says,
    },
  );
  return { value: `make_timestamptz(1000 * ${instant})`, checks };
};

/**
 * Returns the fields of a file of consents. Times after `now` or before February 1970 are rejected,
 * and without `offsets` local ones.
 */
export const consentColumns = (
  now: number,
  offsets: readonly UtcOffsetRange[] | undefined,
  wording = PLAIN,
): readonly ExpectedField[] => {
  const fields: readonly ExpectedField[] = [
    { name: 'subject', from: 'subject', kind: 'name', markers },
    enumField('usage', consentKinds),
    enumField('state', ['granted', 'revoked'], wording.state),
    { name: 'time', from: 'time', kind: 'time', markers, read: (type) => timeReader(type, now, offsets, wording) },
  ];
  return fields.map((field) => ({ ...field, from: wording.names[field.name] ?? field.from }));
};
