/** Decides whether the values outside a column's range or list refuse a file. */
import { quoteIdentifier } from '@scs/protocol/core';
import type { ImportAttribute, ValueLimit } from '../../attributes.ts';
import { findingLine, type Finding } from '../../findings.ts';
import { FEW_ROWS, isMoreThanFew } from '../../gate/few.ts';
import { toYamlFlow } from '../../guess/settings.ts';
import { importNote, type ImportNote } from '../../import-note.ts';
import { storedSql } from '../cells/not-null.ts';
import type { Sql } from '../database/sql.ts';
import type { OutsideRules } from './listed-values.ts';

/** Even a small share of values refuses a file, if clamping them would change their column's sum by this share. */
const NOTABLE_SHIFT = 0.05;

interface Outside {
  readonly attribute: ImportAttribute;
  readonly limit: ValueLimit;
  readonly finding: Finding;
  /** The SQL of the staged rows. */
  readonly rows: string;
  /** These stored values refuse the file already, as codes for a missing value. */
  readonly codes: readonly string[] | undefined;
}

const changesAnswers = async (sql: Sql, { attribute, limit, finding, rows, codes = [] }: Outside): Promise<boolean> => {
  const value = quoteIdentifier(attribute.name);
  const stored = storedSql(attribute);
  const isCode = codes.length > 0 ? `${value} IN (${codes.join()})` : 'false';
  if (limit.kind === 'NotListed') {
    const isUnlistedCode =
      codes.length > 0 ? `${isCode} AND ${value} NOT IN (${limit.values.map(stored).join()})` : 'false';
    const [row] = await sql.rows(
      `SELECT count(${value}) AS total, count(*) FILTER (${isUnlistedCode}) AS codes FROM ${rows}`,
    );
    return isMoreThanFew(finding.rows - Number(row!['codes']), Number(row!['total']));
  }
  const [row] = await sql.rows(
    `SELECT count(*) AS total, count(*) FILTER (excess > 0) AS outside, sum(excess) > ${NOTABLE_SHIFT} * sum(abs(number)) AS shifts FROM (
       SELECT ${value}::DOUBLE AS number, greatest(${stored(limit.low)} - ${value}::DOUBLE, ${value}::DOUBLE - (${stored(limit.high)}), 0) AS excess
       FROM ${rows} WHERE ${value} IS NOT NULL AND NOT ${isCode})`,
  );
  const outside = Number(row!['outside']);
  return isMoreThanFew(outside, Number(row!['total'])) || (outside > FEW_ROWS && row!['shifts'] === true);
};

const choicesFor = ({ limit, attribute }: Outside): string => {
  const columns = toYamlFlow([limit.column]);
  if (limit.kind === 'NotListed')
    return `add them to the table's list, or translate them by the attribute's values; to count them as ${limit.otherwise}, give the mapping dropOutside: ${columns}`;
  const dropping = attribute.notNull?.length
    ? ''
    : `; to store them as missing, give the mapping dropOutside: ${columns}`;
  return `widen the table's range, or convert their unit by mapping.computed; to count them as the nearer end, give the mapping clampOutside: ${columns}${dropping}`;
};

/** Returns one note at most. */
export const outsideNotes = async (sql: Sql, outside: Outside, rules: OutsideRules): Promise<ImportNote[]> => {
  const { limit, finding } = outside;
  const { column } = limit;
  const isClamped = limit.kind === 'OutOfRange' && rules.clampOutside?.includes(column);
  // The table's author has decided where the unlisted values go.
  const hasCatchAll = limit.kind === 'NotListed' && !limit.isPartial && limit.otherwise !== 'NULL';
  const isDecided = isClamped || hasCatchAll || rules.dropOutside?.includes(column);
  if (isDecided || finding.rows <= FEW_ROWS || !(await changesAnswers(sql, outside))) return [];
  const says = limit.kind === 'OutOfRange' ? `are outside ${limit.low} to ${limit.high}` : 'are not listed';
  const found = { text: findingLine({ ...finding, says }), logged: `column ${column}: values ${says}` };
  return [importNote('values-outside', { column })`${found}; ${choicesFor(outside)}`];
};
