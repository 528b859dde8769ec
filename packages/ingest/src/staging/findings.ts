/**
 * Counts the values that questions will not see as the file has them: those outside a column's
 * range or list (its limits), and those that lose precision. `../findings.ts` writes the messages.
 * The table `checked` has all rows of the file, and `staged` has the valid ones.
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import {
  COMMONEST_VALUES,
  foldValue,
  limitFinding,
  NEGLIGIBLE,
  precisionFinding,
  type Finding,
  type Tally,
} from '../findings.ts';
import type { ImportAttribute, ValueLimit } from '../attributes.ts';
import type { Sql } from './database/sql.ts';
import { MAX_NARROW_FIELDS } from './cells/batches.ts';
import { preciseColumn } from './cells/checked.ts';
import { storedSql } from './cells/not-null.ts';

/**
 * Counts the values of `column` in the table expression `from`. The condition `counts` is tested
 * once for each distinct `value`.
 */
const tallyOf = async (sql: Sql, from: string, column: string, counts = 'true'): Promise<Tally> => {
  const commonest = await sql.rows(
    `SELECT value::VARCHAR AS text, rows::DOUBLE AS rows, (sum(rows) OVER ())::DOUBLE AS total
       FROM (SELECT min(${column}) AS value, count(*) AS rows FROM ${from} WHERE ${column} IS NOT NULL GROUP BY ${column})
       WHERE ${counts} ORDER BY rows DESC, text LIMIT ${COMMONEST_VALUES}`,
  );
  return {
    rows: Number(commonest[0]?.['total'] ?? 0),
    commonest: commonest.map((row) => ({ value: String(row['text']), rows: Number(row['rows']) })),
  };
};

const listSql = (texts: readonly string[]): string => `(SELECT unnest([${texts.join(', ')}]))`;
/** Counts the values in `from` that lie outside a column's range or list. */
export const findingOf = async (
  sql: Sql,
  from: string,
  attribute: ImportAttribute,
  limit: ValueLimit,
): Promise<Finding> => {
  const column = quoteIdentifier(attribute.name);
  const stored = storedSql(attribute);
  if (limit.kind === 'OutOfRange') {
    const outside = `(FROM ${from} WHERE ${column} NOT BETWEEN ${stored(limit.low)} AND ${stored(limit.high)})`;
    return limitFinding(limit, attribute, await tallyOf(sql, outside, column));
  }
  // A partial list is meant to leave values out. Only near misses count then, such as "Coffee" for
  // the listed "coffee".
  const folded = `regexp_replace(lower(value), ${quoteLiteral(NEGLIGIBLE)}, '', 'g')`;
  const isNear = limit.isPartial ? `${folded} IN ${listSql(limit.values.map(foldValue).map(quoteLiteral))}` : 'true';
  const isUnlisted = `value NOT IN ${listSql(limit.values.map(stored))} AND ${isNear}`;
  return limitFinding(limit, attribute, await tallyOf(sql, from, column, isUnlisted));
};

/** A longer list is searched faster by a join, which `findingOf` makes. */
const MAX_SCANNED_VALUES = 50;
const mayExceedSql = (attribute: ImportAttribute, limit: ValueLimit): string => {
  const column = quoteIdentifier(attribute.name);
  const stored = storedSql(attribute);
  if (limit.kind === 'OutOfRange') return `${column} NOT BETWEEN ${stored(limit.low)} AND ${stored(limit.high)}`;
  return limit.values.length > MAX_SCANNED_VALUES
    ? 'true'
    : `NOT list_contains([${limit.values.map(stored).join(', ')}], ${column})`;
};
/**
 * Returns the limits that a staged value may exceed. Most limits hold. In a wide file, one pass
 * over all of them saves a statement for each.
 */
const suspectLimits = async (sql: Sql, attributes: readonly ImportAttribute[]): Promise<ReadonlySet<ValueLimit>> => {
  const limits = attributes.flatMap((attribute) => (attribute.limits ?? []).map((limit) => ({ attribute, limit })));
  if (limits.length <= MAX_NARROW_FIELDS) return new Set(limits.map(({ limit }) => limit));
  // Each test gives its limit's index or NULL. The query collects the indexes as `place`.
  const tests = limits.map(({ attribute, limit }, i) => `CASE WHEN ${mayExceedSql(attribute, limit)} THEN ${i} END`);
  const rows = await sql.rows(
    `SELECT DISTINCT place FROM (SELECT unnest([${tests.join(', ')}]) AS place FROM staged) WHERE place >= 0`,
  );
  return new Set(rows.map(({ place }) => limits[Number(place)]!.limit));
};

/** Reads `staged` and `checked`. `tooPrecise` names the attributes that have a rounded cell. */
export const findingsOf = async (
  sql: Sql,
  attributes: readonly ImportAttribute[],
  tooPrecise: readonly string[],
): Promise<readonly Finding[]> => {
  const suspects = await suspectLimits(sql, attributes);
  const findings: Finding[] = [];
  for (const attribute of attributes) {
    for (const limit of attribute.limits ?? [])
      if (suspects.has(limit)) findings.push(await findingOf(sql, 'staged', attribute, limit));
    if (!tooPrecise.includes(attribute.name)) continue;
    const tally = await tallyOf(sql, '(FROM checked WHERE wrong IS NULL)', preciseColumn(attribute.name));
    findings.push(precisionFinding(attribute, tally));
  }
  return findings.filter(({ rows }) => rows > 0);
};
