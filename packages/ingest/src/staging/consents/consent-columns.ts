/** The columns of a file of consents (rule C4). */
import { quoteLiteral } from '@scs/protocol/core';
import { consentKinds } from '@scs/protocol/resources';
import { EARLIEST_TIME, REAL_TIME_EXPECTED } from '../../consent-mapping.ts';
import { INSTANT_TYPE } from '../../fields.ts';
import { cellOf, regexMatchSql, type CellCheck, type ExpectedField, type FieldReader } from '../columns.ts';
import { instantSql, type UtcOffsetRange } from './local-time.ts';

/** Only these mark a missing value, because a subject named NULL or NA must be able to revoke. */
const markers = ['', '\\N'];
const choiceOf = (name: string): string => `lower(${cellOf(name)}::VARCHAR)`;
const choice = (name: string, choices: readonly string[], says = choices.join(', ')): ExpectedField => {
  const wrong = `(${choiceOf(name)} IN (${choices.map(quoteLiteral).join(', ')})) IS NOT TRUE`;
  return {
    name,
    from: name,
    kind: 'string',
    markers,
    read: () => ({ value: choiceOf(name), checks: [{ reason: 'ValueUnknown', wrong, says }] }),
  };
};

const A_DATE = '\\s*[0-9]{4}[^0-9][0-9]{1,2}[^0-9][0-9]{1,2}\\s*';
/** Matches a time without an offset, such as `2024-03-01` or `2024/03/01 21:30`. */
const LOCAL_TIME = `${A_DATE}T?[0-9:.\\s]*`;
/** DuckDB needs seconds and no space before an offset. Snowflake and SQL Server write a space. */
const respelled = (cell: string): string =>
  `regexp_replace(regexp_replace(${cell}, ' (Z|[+-][0-9:]+)$', '\\1'), '([T ][0-9]+:[0-9]+)(Z|[+-][0-9:]+)$', '\\1:00\\2')`;
/** Builds the SQL for the earliest instant that a text may mean, in milliseconds. */
export const earliestSql = (text: string, offsets: readonly UtcOffsetRange[] | undefined): string => {
  const zoned = `epoch_ms(coalesce(try_cast(${text} AS TIMESTAMPTZ), try_cast(${respelled(text)} AS TIMESTAMPTZ)))`;
  const local = offsets && instantSql(`epoch_ms(try_cast(${text} AS TIMESTAMP))`, offsets, 'most');
  return local ? `CASE WHEN ${regexMatchSql(text, LOCAL_TIME)} THEN ${local} ELSE ${zoned} END` : zoned;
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
  zone: 'a time with its offset from UTC, as 2024-03-01T21:30:00-05:00. If the file has local times, say of which time zone: import --consents --time-zone America/New_York',
};
/**
 * Reads a consent's time. An ambiguous local time is the earliest instant for a grant, and the
 * latest for a revocation: for a date, the day's last millisecond.
 */
const timeOf = (
  type: string,
  now: number,
  offsets: readonly UtcOffsetRange[] | undefined,
  { time, zone }: Wording,
): FieldReader => {
  const cell = cellOf('time');
  const isLocal = type === 'VARCHAR' ? regexMatchSql(cell, LOCAL_TIME) : String(type !== INSTANT_TYPE);
  const spellings = type === 'VARCHAR' ? [cell, respelled(cell)] : [cell];
  const zoned = `coalesce(${spellings.map((text) => `try_cast(${text} AS TIMESTAMPTZ)`).join(', ')})`;
  let instant = `epoch_ms(${zoned})`;
  if (offsets !== undefined && type !== INSTANT_TYPE) {
    const written = `epoch_ms(try_cast(${cell} AS TIMESTAMP))`;
    const isDate = type === 'VARCHAR' ? regexMatchSql(cell, A_DATE) : String(type === 'DATE');
    const earliest = instantSql(written, offsets, 'most');
    const latest = `(${instantSql(written, offsets, 'least')} + CASE WHEN ${isDate} THEN 86399999 ELSE 0 END)`;
    // A revocation cannot be in the future, so today's date means the present moment.
    const local = `CASE WHEN ${choiceOf('state')} = 'revoked' THEN greatest(${earliest}, least(${latest}, ${now})) ELSE ${earliest} END`;
    instant = `CASE WHEN ${isLocal} THEN ${local} ELSE ${instant} END`;
  }
  const withoutOffset: CellCheck = { reason: 'TypeInvalid', wrong: isLocal, says: zone };
  // DuckDB reads BST as Bangladesh time, which would move a revocation in London five hours back.
  const abbreviated: CellCheck = {
    reason: 'TypeInvalid',
    wrong: `regexp_matches(${cell}, '\\s[A-Za-z]{3,5}\\s*$') AND NOT regexp_matches(${cell}, '(?i)UTC|GMT')`,
    says: 'an offset such as +01:00, or a zone such as Europe/London; abbreviations such as BST or CST stand for several zones',
  };
  const says = time === undefined ? {} : { says: time };
  return {
    value: `make_timestamptz(1000 * ${instant})`,
    checks: [
      { reason: 'Missing', wrong: `${cell} IS NULL`, ...says },
      ...(offsets === undefined ? [withoutOffset] : []),
      ...(type === 'VARCHAR' ? [abbreviated] : []),
      { reason: 'TypeInvalid', wrong: `NOT coalesce(isfinite(${zoned}), false)`, ...says },
      {
        reason: 'OutOfRange',
        wrong: `coalesce(NOT ${instant} BETWEEN ${EARLIEST_TIME} AND ${now}, true)`,
        special: { when: `epoch_ms(${zoned}) < ${EARLIEST_TIME}`, says: REAL_TIME_EXPECTED },
        ...says,
      },
    ],
  };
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
    choice('usage', consentKinds),
    choice('state', ['granted', 'revoked'], wording.state),
    { name: 'time', from: 'time', kind: 'time', markers, read: (type) => timeOf(type, now, offsets, wording) },
  ];
  return fields.map((field) => ({ ...field, from: wording.names[field.name] ?? field.from }));
};
