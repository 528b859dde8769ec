/**
 * Builds remarks, which are tests for cells that are valid but may be misread, such as the day
 * 1900-01-01 or amounts in several currencies. They run in the pass that checks the cells, and lead
 * to notes for the user.
 */
import { quoteLiteral } from '@scs/protocol/core';
import { cellNote, currenciesNote, type CellNote } from '../../notes.ts';
import { INSTANT_TYPE, isTime, type ImportField } from '../../fields.ts';
import { isAmount, PLACEHOLDER_DAYS, TIME_OF_DAY } from '../../spelling.ts';
import { unmovedInstants } from '../../remarks.ts';
import type { ImportNote } from '../../import-note.ts';
import { cellOf, currencySql, isInexactSql } from '../columns.ts';

export interface Remark {
  /** An SQL expression over a row's cells and values. */
  readonly ofRow: string;
  /** Builds the SQL that counts it over all rows. The note is made unless that count is 0. */
  readonly count: (column: string) => string;
  readonly note: (count: bigint) => ImportNote;
}
const counted = (field: ImportField, note: CellNote, ofRow: string): Remark => ({
  ofRow,
  count: (column) => `count_if(${column})`,
  note: (rows) => cellNote(field, note, rows),
});
/**
 * Detects several currencies in a column. `currency` is an SQL expression, which is NULL or empty
 * where a row names none.
 */
export const currencyRemark = (column: string, currency: string, how: 'signs' | 'names'): Remark => ({
  ofRow: `nullif(${currency}, '')`,
  count: (currencies) => `(min(${currencies}) <> max(${currencies}))::BIGINT`,
  note: () => currenciesNote(column, how),
});

/** Searches only the texts that are longer than a day's 10 characters, and so may have a time. */
const timeMatchesSql = (cell: string, pattern: string): string =>
  `CASE WHEN strlen(${cell}) > 10 THEN regexp_matches(${cell}, ${quoteLiteral(pattern)}) END`;

/** Undefined for a type in which no time of day is looked for. */
const hasTimeOfDaySql = (cell: string, type: string): string | undefined => {
  if (type === INSTANT_TYPE) return 'true';
  if (type === 'VARCHAR') return timeMatchesSql(cell, TIME_OF_DAY);
  return isTime(type) && type !== 'DATE' ? `try(${cell}::TIMESTAMP <> ${cell}::DATE)` : undefined;
};

/**
 * Builds SQL that is NULL unless storing the cell loses precision. For a decimal with too many
 * places, it gives the cell as text. For a date with a time of day, it gives an empty text, because
 * those are only counted. Undefined if neither applies to the field.
 */
export const tooPreciseSql = (field: ImportField, type: string, value: string): string | undefined => {
  const cell = cellOf(field.name);
  if (!field.of || field.values?.length) return undefined;
  if (field.places !== undefined) return `CASE WHEN ${isInexactSql(field, cell, type)} THEN ${cell}::VARCHAR END`;
  if (field.kind !== 'date') return undefined;
  const hasTime = hasTimeOfDaySql(cell, type);
  return hasTime === undefined ? undefined : `CASE WHEN ${hasTime} AND ${value} IS NOT NULL THEN '' END`;
};

/**
 * De-identified data may have real dates that were shifted into the far future. If a column has
 * more different days there than this, they don't count as placeholders.
 */
const MAX_FUTURE_PLACEHOLDERS = 3;
/** Holds for days such as 1900-01-01 and 9999-12-31, which often stand for "none". */
export const isPlaceholderDaySql = (day: string): string => {
  const { upTo, from, others } = PLACEHOLDER_DAYS;
  return [`${day} <= '${upTo}'`, `${day} >= '${from}'`, ...others.map((other) => `${day} = '${other}'`)].join(' OR ');
};
const placeholderRemark = (field: ImportField, day: string): Remark => {
  const { from, shiftedUpTo } = PLACEHOLDER_DAYS;
  return {
    ofRow: `CASE WHEN ${isPlaceholderDaySql(day)} THEN ${day} END`,
    count: (column) => {
      const future = `CASE WHEN ${column} BETWEEN '${from}' AND '${shiftedUpTo}' THEN ${column} END`;
      return `count(${column}) - if(approx_count_distinct(${future}) > ${MAX_FUTURE_PLACEHOLDERS}, count(${future}), 0)`;
    },
    note: (rows) => cellNote(field, 'placeholder', rows),
  };
};

/** Returns the remarks that apply to a field. `value` is the SQL of the parsed cell. */
export const remarksOn = (field: ImportField, type: string, value: string): readonly Remark[] => {
  const cell = cellOf(field.name);
  if (field.identifier) return [counted(field, 'unidentified', `${cell} IS NOT NULL AND ${value} IS NULL`)];
  const remarks: Remark[] = [];
  if (field.kind === 'date' || field.kind === 'timestamp') {
    const day = field.kind === 'date' ? value : `try(make_timestamp(${value})::DATE)`;
    remarks.push(placeholderRemark(field, day));
    const unmoved = unmovedInstants(field, type);
    if (unmoved) remarks.push(counted(field, unmoved.note, timeMatchesSql(cell, unmoved.pattern)));
  } else if (isAmount(field) && !field.values?.length) {
    if (field.round && field.places === undefined)
      remarks.push(counted(field, 'rounded', isInexactSql(field, cell, type)));
    if (type === 'VARCHAR') remarks.push(currencyRemark(field.from, currencySql(cell), 'signs'));
  }
  return remarks;
};
