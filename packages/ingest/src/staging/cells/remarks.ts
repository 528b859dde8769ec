/** Finds values that map but may not mean what is stored, in the pass that checks the cells. */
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

/**
 * Builds the SQL of the cell as text where it is more precise than its attribute, if it can be.
 * The times of dates are only counted, so their text is empty.
 */
export const tooPreciseSql = (field: ImportField, type: string, value: string): string | undefined => {
  const cell = cellOf(field.name);
  if (!field.of || field.values?.length) return undefined;
  if (field.places !== undefined) return `CASE WHEN ${isInexactSql(field, cell, type)} THEN ${cell}::VARCHAR END`;
  if (field.kind !== 'date' || type === 'DATE') return undefined;
  const when = (hasTime: string): string => `CASE WHEN ${hasTime} AND ${value} IS NOT NULL THEN '' END`;
  if (isTime(type)) return when(type === INSTANT_TYPE ? 'true' : `try(${cell}::TIMESTAMP <> ${cell}::DATE)`);
  return type === 'VARCHAR'
    ? when(`CASE WHEN strlen(${cell}) > 10 THEN regexp_matches(${cell}, ${quoteLiteral(TIME_OF_DAY)}) END`)
    : undefined;
};

/** With more different days in the far future, the dates have been shifted there. */
const MAX_FUTURE_PLACEHOLDERS = 3;
const placeholderRemark = (field: ImportField, day: string): Remark => {
  const { upTo, from, shiftedUpTo, others } = PLACEHOLDER_DAYS;
  const tests = [`<= '${upTo}'`, `>= '${from}'`, ...others.map((other) => `= '${other}'`)];
  return {
    ofRow: `CASE WHEN ${tests.map((test) => `${day} ${test}`).join(' OR ')} THEN ${day} END`,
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
  if (field.kind === 'date' || field.kind === 'timestamp') {
    const ownDay = field.kind === 'date' ? value : `try(make_timestamp(${value})::DATE)`;
    const [note, pattern] = unmovedInstants(field, type) ?? [];
    const isUnmoved = `CASE WHEN strlen(${cell}) > 10 THEN regexp_matches(${cell}, ${quoteLiteral(pattern ?? '')}) END`;
    return [placeholderRemark(field, ownDay), ...(note ? [counted(field, note, isUnmoved)] : [])];
  }
  if (!isAmount(field) || field.values?.length) return [];
  return [
    ...(field.round && field.places === undefined ? [counted(field, 'rounded', isInexactSql(field, cell, type))] : []),
    ...(type === 'VARCHAR' ? [currencyRemark(field.from, currencySql(cell), 'signs')] : []),
  ];
};
