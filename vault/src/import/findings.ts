/** Counts the values that questions will not see as they are stored (`ingest/src/findings.ts`). */
import { scaledNumber } from '@scs/protocol/catalogue';
import {
  COMMONEST_VALUES,
  foldValue,
  limitFinding,
  NEGLIGIBLE,
  type Finding,
  type ImportAttribute,
  type Tally,
  type ValueLimit,
} from '@scs/ingest';
import { quoteIdentifier, quoteLiteral, type Sql } from '../store/database/database.ts';

/**
 * Counts the values of `column` in the table expression `from`. The condition `counts` is tested
 * once for each distinct `value`.
 */
export const tallyOf = async (sql: Sql, from: string, column: string, counts = 'true'): Promise<Tally> => {
  const found = await sql.rows(
    `SELECT value::VARCHAR AS text, rows::DOUBLE AS rows, (sum(rows) OVER ())::DOUBLE AS total
       FROM (SELECT min(${column}) AS value, count(*) AS rows FROM ${from} WHERE ${column} IS NOT NULL GROUP BY ${column})
       WHERE ${counts} ORDER BY rows DESC, text LIMIT ${COMMONEST_VALUES}`,
  );
  return {
    rows: Number(found[0]?.['total'] ?? 0),
    commonest: found.map((row) => ({ value: String(row['text']), rows: Number(row['rows']) })),
  };
};

const listSql = (texts: readonly string[]): string => `(SELECT unnest([${texts.join(', ')}]))`;
export const findingOf = async (
  sql: Sql,
  from: string,
  attribute: ImportAttribute,
  limit: ValueLimit,
): Promise<Finding> => {
  const column = quoteIdentifier(attribute.name);
  const stored = (value: string): string =>
    attribute.type === 'string' ? quoteLiteral(value) : String(scaledNumber(value, attribute.places));
  if (limit.kind === 'OutOfRange') {
    const outside = `(FROM ${from} WHERE ${column} NOT BETWEEN ${stored(limit.low)} AND ${stored(limit.high)})`;
    return limitFinding(limit, attribute, await tallyOf(sql, outside, column));
  }
  const folded = `regexp_replace(lower(value), ${quoteLiteral(NEGLIGIBLE)}, '', 'g')`;
  const isNear = limit.isPartial ? `${folded} IN ${listSql(limit.values.map(foldValue).map(quoteLiteral))}` : 'true';
  const isUnlisted = `value NOT IN ${listSql(limit.values.map(stored))} AND ${isNear}`;
  return limitFinding(limit, attribute, await tallyOf(sql, from, column, isUnlisted));
};
