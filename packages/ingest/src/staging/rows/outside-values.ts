/** Decides whether the values outside a column's range or list refuse a file. */
import { quoteIdentifier } from '@scs/protocol/core';
import type { ImportAttribute, ValueLimit } from '../../attributes.ts';
import { findingLine, type Finding } from '../../findings.ts';
import { FEW_ROWS, isMoreThanFew } from '../../gate/few.ts';
import { toYamlFlow } from '../../guess/settings.ts';
import { importNote, type ImportNote } from '../../import-note.ts';
import { sentence, type Sentence } from '../../progress.ts';
import { storedSql } from '../cells/not-null.ts';
import type { Sql } from '../database/sql.ts';
import { listSql, type OutsideRules } from './listed-values.ts';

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

type Limit<Kind> = ValueLimit & { readonly kind: Kind };

const isCodeSql = ({ attribute, codes = [] }: Outside): string =>
  codes.length > 0 ? `${quoteIdentifier(attribute.name)} IN (${codes.join()})` : 'false';

const outsideNote = ({ finding }: Outside, says: string, choices: Sentence): ImportNote => {
  const { column } = finding;
  const found = { text: findingLine({ ...finding, says }), logged: `column ${column}: values ${says}` };
  return importNote('values-outside', { column })`${found}; ${choices}`;
};

const unlistedNotes = async (sql: Sql, outside: Outside, limit: Limit<'NotListed'>): Promise<ImportNote[]> => {
  const { attribute, finding, rows } = outside;
  // The table's author has decided where the unlisted values go.
  if (!limit.isPartial && limit.otherwise !== 'NULL') return [];
  const value = quoteIdentifier(attribute.name);
  const isUnlistedCode = `${isCodeSql(outside)} AND ${value} NOT IN ${listSql(limit.values.map(storedSql(attribute)))}`;
  const [row] = await sql.rows(
    `SELECT count(${value}) AS total, count(*) FILTER (${isUnlistedCode}) AS codes FROM ${rows}`,
  );
  if (!isMoreThanFew(finding.rows - Number(row!['codes']), Number(row!['total']))) return [];
  const choices = sentence`add them to the table's list, or translate them by the attribute's values; to count them as ${limit.otherwise}, give the mapping dropOutside: ${toYamlFlow([limit.column])}`;
  return [outsideNote(outside, 'are not listed', choices)];
};

/** A range becomes public, so its end is rounded outward, to one digit. */
const roundedEnd = (end: number, round: (number: number) => number): number => {
  const step = 10 ** Math.floor(Math.log10(Math.abs(end) || 1));
  return Number((round(end / step) * step).toPrecision(1));
};

const outOfRangeNotes = async (sql: Sql, outside: Outside, limit: Limit<'OutOfRange'>): Promise<ImportNote[]> => {
  const { attribute, rows } = outside;
  const { column, low, high } = limit;
  const value = quoteIdentifier(attribute.name);
  const numbers = `SELECT ${value} / ${10 ** (attribute.places ?? 0)} AS number FROM ${rows} WHERE ${value} IS NOT NULL AND NOT ${isCodeSql(outside)}`;
  const [row = {}] = await sql.rows(
    `SELECT count(*) AS total, count(*) FILTER (excess > 0) AS outside, min(number) AS least, max(number) AS most,
         sum(excess) > ${NOTABLE_SHIFT} * sum(abs(number)) AS shifts
       FROM (SELECT number, greatest(${low}::DOUBLE - number, number - (${high})::DOUBLE, 0) AS excess FROM (${numbers}))`,
  );
  const [total = 0, count = 0, least = 0, most = 0] = ['total', 'outside', 'least', 'most'].map((name) =>
    Number(row[name]),
  );
  if (!isMoreThanFew(count, total) && !(count > FEW_ROWS && row['shifts'] === true)) return [];

  const wider = [
    least < Number(low) ? roundedEnd(least, Math.floor) : low,
    most > Number(high) ? roundedEnd(most, Math.ceil) : high,
  ];
  const range = { text: `range: [${wider.join(', ')}]`, logged: 'a wider range' };
  const columns = toYamlFlow([column]);
  const dropping = attribute.notNull?.length
    ? ''
    : `; to store them as missing, give the mapping dropOutside: ${columns}`;
  const choices = sentence`if they have another unit, convert them by mapping.computed; to count them as they are, give the table's column ${range}; to count them as the nearer end, give the mapping clampOutside: ${columns}${dropping}`;
  return [outsideNote(outside, `are outside ${low} to ${high}`, choices)];
};

/** Returns one note at most. */
export const outsideNotes = async (sql: Sql, outside: Outside, rules: OutsideRules): Promise<ImportNote[]> => {
  const { limit, finding } = outside;
  if (finding.rows <= FEW_ROWS || rules.dropOutside?.includes(limit.column)) return [];
  if (limit.kind === 'NotListed') return unlistedNotes(sql, outside, limit);
  return rules.clampOutside?.includes(limit.column) ? [] : outOfRangeNotes(sql, outside, limit);
};
