/**
 * Most cells have the plainest spelling of their type, such as 42, 4.99 or 2024-03-01. Such a cell
 * is parsed once, and skips the checks of `columns.ts`, each of which would parse it again.
 */
import { dayMarkers, isAmount } from '../../spelling.ts';
import type { ImportField } from '../../fields.ts';
import { cellOf, plainDecimalSql, regexMatchSql } from '../columns.ts';

/** With three places, an amount such as 1.250 could have a mark between its thousands. */
const MAX_AMOUNT_PLACES = 2;
const FLAGS = { true: 1, false: 0, True: 1, False: 0, 1: 1, 0: 0 };

const plainNumberSql = (field: ImportField, cell: string): string | undefined => {
  const whole = `try_cast(${cell} AS BIGINT)`;
  if (!isAmount(field)) return `CASE WHEN ${whole}::VARCHAR = ${cell} THEN ${whole} END`;
  const { scale = 0, places, decimal } = field;
  if (decimal === 'comma' || scale === 0 || (places === undefined && scale > MAX_AMOUNT_PLACES)) return undefined;
  const { isPlain, value } = plainDecimalSql(cell, scale);
  return `CASE WHEN ${isPlain} THEN ${value} END`;
};

/**
 * Builds the SQL of the value of a plain cell, which is NULL for any other. A plain cell passes all
 * checks, and is not too precise. Returns undefined if the field has no plain spelling.
 */
export const plainValueSql = (field: ImportField, type: string): string | undefined => {
  if (type !== 'VARCHAR' || field.values?.length) return undefined;
  const cell = cellOf(field.name);
  if (field.kind === 'integer') return plainNumberSql(field, cell);
  if (field.kind === 'boolean') {
    const cases = Object.entries(FLAGS).map(([text, flag]) => `WHEN '${text}' THEN ${flag}`);
    return `(CASE ${cell} ${cases.join(' ')} END)::BIGINT`;
  }
  if (field.kind !== 'date' || field.dateFormat !== undefined || dayMarkers(field.markers).length > 0) return undefined;
  return `CASE WHEN ${regexMatchSql(cell, '[1-9][0-9]{3}-[0-9]{2}-[0-9]{2}')} THEN try_cast(${cell} AS DATE) END`;
};
