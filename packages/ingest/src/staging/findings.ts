/**
 * Counts the values that questions will not see as the file has them: those outside a column's
 * range or list (its limits), and those that lose precision. `../findings.ts` writes the messages.
 * The table `checked` has all rows of the file, and `staged` has the valid ones.
 */
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import {
  COMMONEST_VALUES,
  droppedFinding,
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
import { preciseColumn, type CheckedRows } from './cells/checked.ts';
import { storedSql } from './cells/not-null.ts';
import { droppingSql, isOutsideSql, listSql, recasingOf, type OutsideRules } from './rows/listed-values.ts';
import { outsideNotes } from './rows/outside-values.ts';
import { importNote, type ImportNote } from '../import-note.ts';
import { scaledNumber } from '@scs/protocol/catalogue';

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
    const outside = `(FROM ${from} WHERE ${isOutsideSql(attribute, limit)})`;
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
  if (limit.kind === 'OutOfRange') return isOutsideSql(attribute, limit);
  return limit.values.length > MAX_SCANNED_VALUES
    ? 'true'
    : `NOT list_contains([${limit.values.map(stored).join(', ')}], ${column})`;
};
/**
 * Returns the limits that a staged value may exceed. Most limits hold. In a wide file, one pass
 * over all of them saves a statement for each.
 */
const suspectLimits = async (
  sql: Sql,
  attributes: readonly ImportAttribute[],
  extents: CheckedRows['extents'],
): Promise<ReadonlySet<ValueLimit>> => {
  const holds = ({ name, places }: ImportAttribute, limit: ValueLimit): boolean => {
    const extent = extents.get(name);
    if (limit.kind !== 'OutOfRange' || !extent) return false;
    return extent.least >= scaledNumber(limit.low, places) && extent.most <= scaledNumber(limit.high, places);
  };
  const limits = attributes
    .flatMap((attribute) => (attribute.limits ?? []).map((limit) => ({ attribute, limit })))
    .filter(({ attribute, limit }) => !holds(attribute, limit));
  if (limits.length <= MAX_NARROW_FIELDS) return new Set(limits.map(({ limit }) => limit));
  // Each test gives its limit's index or NULL. The query collects the indexes as `place`.
  const tests = limits.map(({ attribute, limit }, i) => `CASE WHEN ${mayExceedSql(attribute, limit)} THEN ${i} END`);
  const rows = await sql.rows(
    `SELECT DISTINCT place FROM (SELECT unnest([${tests.join(', ')}]) AS place FROM staged) WHERE place >= 0`,
  );
  return new Set(rows.map(({ place }) => limits[Number(place)]!.limit));
};

export interface FittedValues {
  readonly findings: readonly Finding[];
  readonly notes: readonly ImportNote[];
  /** By attribute: the SQL that must replace its value in `staged`. */
  readonly fitted: ReadonlyMap<string, string>;
}
interface Fitting extends Pick<CheckedRows, 'extents' | 'tooPrecise'> {
  readonly rules: OutsideRules;
  /** By attribute: the stored codes for a missing value. They have a note of their own. */
  readonly codes: ReadonlyMap<string, readonly string[]>;
}

const fitAttribute = async (
  sql: Sql,
  attribute: ImportAttribute,
  limits: readonly ValueLimit[],
  { rules, codes }: Fitting,
): Promise<Omit<FittedValues, 'fitted'> & { readonly value: string | undefined }> => {
  const findingsIn = async (rows: string) => {
    const found = [];
    for (const limit of limits) found.push({ limit, finding: await findingOf(sql, rows, attribute, limit) });
    return found.filter(({ finding }) => finding.rows > 0);
  };
  const asWritten = await findingsIn('staged');
  const recasing = attribute.type === 'string' && asWritten.length > 0 ? await recasingOf(sql, attribute) : undefined;
  const rows = recasing ? `(SELECT ${recasing.sql} AS ${quoteIdentifier(attribute.name)} FROM staged)` : 'staged';
  const found = recasing ? await findingsIn(rows) : asWritten;

  const column = attribute.field ?? attribute.name;
  const recased = importNote('values-recased', { column });
  const notes = recasing
    ? [
        recased`column ${column}: ${recasing.rows} ${recasing.rows === 1 ? 'value is' : 'values are'} stored in the list's letter case`,
      ]
    : [];
  for (const outside of found)
    notes.push(...(await outsideNotes(sql, { ...outside, attribute, rows, codes: codes.get(attribute.name) }, rules)));
  const findings = found.map(({ limit, finding }) =>
    limit.kind === 'OutOfRange' && rules.dropOutside?.includes(limit.column) ? droppedFinding(finding, limit) : finding,
  );
  return { findings, notes, value: recasing?.sql ?? (found.length > 0 ? droppingSql(attribute, rules) : undefined) };
};

/** Reads `staged` and `checked`. Throws ImportError MappingInvalid. */
export const fitValues = async (
  sql: Sql,
  attributes: readonly ImportAttribute[],
  fitting: Fitting,
): Promise<FittedValues> => {
  const suspects = await suspectLimits(sql, attributes, fitting.extents);
  const findings: Finding[] = [];
  const notes: ImportNote[] = [];
  const fitted = new Map<string, string>();
  for (const attribute of attributes) {
    const limits = (attribute.limits ?? []).filter((limit) => suspects.has(limit));
    const own = await fitAttribute(sql, attribute, limits, fitting);
    findings.push(...own.findings);
    notes.push(...own.notes);
    if (own.value !== undefined) fitted.set(attribute.name, own.value);
    if (!fitting.tooPrecise.includes(attribute.name)) continue;
    const tally = await tallyOf(sql, '(FROM checked WHERE wrong IS NULL)', preciseColumn(attribute.name));
    if (tally.rows > 0) findings.push(precisionFinding(attribute, tally));
  }
  return { findings, notes, fitted };
};
