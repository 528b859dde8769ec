/** SQL that parses a timestamp. */
import { quoteLiteral } from '@scs/protocol/core';
import {
  COMPACT_DAY,
  COUNT,
  formsOf,
  ISO_TIME,
  NUMERIC_DATE_FORMATS,
  NUMERIC_OFFSET,
  OFFSET_AT_END,
  offsetPatterns,
  withoutOffset,
} from '../spelling.ts';
import { INSTANT_TYPE, isTime, type ImportField } from '../fields.ts';

/** Tests for the common form 2024-03-01 21:30:00, which has no room for an offset. */
const isPlainSql = (text: string): string => `${text} LIKE '_____________:__:__'`;
/** Builds the SQL of a final offset such as -05:30 in microseconds, 60,000,000 for each minute. */
export const offsetMicrosSql = (text: string): string => {
  const part = (group: number): string => `regexp_extract(${text}, ${quoteLiteral(NUMERIC_OFFSET)}, ${group})`;
  return `(${part(1)} || '60000000')::BIGINT * (60 * ${part(2)}::BIGINT + ('0' || ${part(3)})::BIGINT)`;
};

/**
 * Builds the SQL that parses a time by a format, ignoring its offset. DuckDB reads a year of two
 * digits as 1969 to 2068. `latestYear` moves that window.
 */
export const strptimeSql = (text: string, format: string, latestYear: number | undefined): string => {
  const local = withoutOffset(format) === format ? text : `regexp_replace(${text}, ${quoteLiteral(OFFSET_AT_END)}, '')`;
  const attempts = formsOf(format).map(
    (form) => `try_strptime(${local}, ${quoteLiteral(withoutOffset(form))})::TIMESTAMP`,
  );
  const time = `coalesce(${attempts.join(', ')})`;
  return latestYear === undefined ? time : `(${time} - to_centuries(ceil((year(${time}) - ${latestYear}) / 100)::INT))`;
};

/**
 * Returns a TIMESTAMP on the clock of the mapping's time zone, and a condition that holds if the
 * cell is malformed. `text` is the cell as text.
 */
export const clockSql = (
  { dateFormat, timeZone, latestYear }: ImportField,
  { cell, text, type }: Readonly<Record<'cell' | 'text' | 'type', string>>,
): readonly [value: string, misshapen: string] => {
  const inZone = (instant: string): string => `try(timezone(${quoteLiteral(timeZone ?? 'UTC')}, ${instant}))`;
  const differsFrom = (pattern: string): string => `NOT regexp_full_match(${text}, ${quoteLiteral(pattern)})`;
  if (isTime(type)) return [type === INSTANT_TYPE ? inZone(cell) : `try_cast(${cell} AS TIMESTAMP)`, 'false'];
  const numericFormat = NUMERIC_DATE_FORMATS.get(dateFormat);
  if (numericFormat) {
    const micros = `try(round((try_cast(${text} AS DOUBLE) - ${numericFormat.zero}) * ${numericFormat.unit})::BIGINT * 1000)`;
    return [
      numericFormat.instant ? inZone(`make_timestamptz(${micros})`) : `try(make_timestamp(${micros}))`,
      differsFrom(COUNT),
    ];
  }
  const format = dateFormat ?? (type === 'VARCHAR' ? undefined : COMPACT_DAY);
  const { utc, other } = timeZone === undefined || type !== 'VARCHAR' ? {} : offsetPatterns(format);
  const moved = (clock: string): string => {
    const when = (pattern: string | undefined, offset: string): string =>
      pattern === undefined
        ? ''
        : `WHEN regexp_matches(${text}, ${quoteLiteral(pattern)}) THEN ${inZone(`make_timestamptz(epoch_us(${clock}) - ${offset})`)}`;
    return utc === undefined ? clock : `CASE ${when(utc, '0')} ${when(other, offsetMicrosSql(text))} ELSE ${clock} END`;
  };
  if (format === undefined) {
    const local = `try_cast(regexp_extract(${text}, '^.{10}(.[0-9]+:[0-9:.]+)?') AS TIMESTAMP)`;
    return [
      `CASE WHEN ${isPlainSql(text)} THEN try_cast(${text} AS TIMESTAMP) ELSE ${moved(local)} END`,
      differsFrom(ISO_TIME),
    ];
  }
  return [moved(strptimeSql(text, format, latestYear)), format === COMPACT_DAY ? `strlen(${text}) <> 8` : 'false'];
};
