/** Finds the staged numbers and days that stand for a missing value, such as -99 and 1900-01-01. */
import { mayBeMoney } from '@scs/protocol/catalogue';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Mapping } from '@scs/protocol/resources';
import { cellReader } from '../../cells.ts';
import { FEW_ROWS, isMoreThanFew } from '../../gate/few.ts';
import { codesAmong, codesText, mayBeCode, type CountedNumber } from '../../guess/missing-codes.ts';
import { isKeyHeading } from '../../guess/person-column.ts';
import { rowsOf } from '../../guess/profile.ts';
import { settingText } from '../../guess/settings.ts';
import { importNote, type ImportNote } from '../../import-note.ts';
import { cellNote } from '../../notes.ts';
import { normalizeName } from '../../spelling.ts';
import type { Extent } from '../cells/checked.ts';
import type { FieldInput } from '../cells/inputs.ts';
import { isPlaceholderDaySql } from '../cells/remarks.ts';
import { asText, type ExpectedField } from '../columns.ts';
import type { Sql } from '../database/sql.ts';

/** Codes lie at the ends of a column's values, so this many are fetched from each end. */
const END_VALUES = 20;
/** Even a few codes refuse a file if they move its mean by this share, and are as plain as -99 and 999. */
const NOTABLE_SHIFT = 0.01;
const SURE_CODE = /^(-\d\d|-?\d{3})/;
/** A day stands out if it has so many times the rows of the average day. */
const SPIKE = 10;
/** A day stands alone if no other lies within so many days, except the next ones. A series of decades does not. */
const LONE_DAYS = 4000;
const NEXT_DAYS = 2;
const MAX_SPELLINGS = 20;

interface Search {
  readonly sql: Sql;
  /** The SQL of the file's rows. */
  readonly source: string;
  readonly entries: Mapping['attributes'];
  /** Whether the rows name their people. */
  readonly hasSubjects: boolean;
}
export interface FoundCodes {
  readonly note: ImportNote;
  readonly field: string;
  /** The codes as they are stored, if they refuse the file. */
  readonly stored: readonly string[];
}

/** A report outlives an erasure, so it does not quote the codes. */
const rareCodesNote = (column: string, rows: number): ImportNote => {
  const note = importNote('rare-codes', { column });
  return note`column ${column} has a number such as 99 or -1 in ${rows} of its rows, apart from the others; if it means "missing", list it in the attribute's missing`;
};

/** The advised entry repeats the mapping's own, since it takes its place. */
const codesNote = (field: ExpectedField, { entries }: Search, cells: readonly string[], rows: number): ImportNote => {
  const { from: column, name, of, kind } = field;
  const given = entries.find(({ attribute }) => attribute === name || attribute === of?.field);
  const { attribute = of?.field ?? name, column: _, values = [], ...spelling } = given ?? {};
  const missing = [...(given?.missing ?? []), ...cells];
  const entry = settingText(attribute, column, { ...spelling, ...(values.length > 0 && { values }), missing });
  const found = codesText(cells, rows, kind === 'integer' ? 'numbers' : 'days');
  const says = { text: found, logged: 'has codes such as -99 or 1900-01-01' };
  const advice = { text: `give the mapping ${entry}`, logged: "list them in the attribute's missing" };
  return importNote('missing-codes', { column })`column ${column} ${says}; if that means "missing", ${advice}`;
};

interface NumberColumn {
  /** The numbers at its ends that are no codes. */
  readonly usual: readonly number[];
  /** A range limits the harm of a few codes. */
  readonly isClamped: boolean;
  /** The sum of its absolute values, and their number. */
  readonly size: number;
  readonly values: number;
  /** The number of people who have a code. */
  readonly people: number;
}

/** Whether numbers that stand apart refuse the file. */
const areSurelyCodes = (codes: readonly CountedNumber[], column: NumberColumn): boolean => {
  const { usual, isClamped, size, values, people } = column;
  const least = Math.min(...usual);
  const most = Math.max(...usual);
  // Doses of 1, 2 and 8 are ordinary, and so are ratings of -1, 0 and 1.
  // So is one person's 9 children, however many of her rows repeat them.
  const mayBeReal = ({ number }: CountedNumber): boolean =>
    number === 7 ||
    number === 8 ||
    (number === 9 && people <= FEW_ROWS) ||
    (number === -1 && least === 0 && most === 1);
  if (codes.every(mayBeReal)) return false;
  if (isMoreThanFew(rowsOf(codes), values)) return true;
  if (isClamped && rowsOf(codes) <= FEW_ROWS) return false;
  const isPlain = ({ number }: CountedNumber): boolean =>
    SURE_CODE.test(String(number)) && Math.max(least - number, number - most) > most - least;
  const shift = codes.filter(isPlain).reduce((sum, { number, rows }) => sum + Math.abs(number) * rows, 0);
  return shift > NOTABLE_SHIFT * size;
};

/** A marker is compared as text, so the advice needs the file's own spellings, such as -99,00. */
const spellingsOf = async (
  { sql, source }: Search,
  input: FieldInput,
  stored: readonly string[],
): Promise<string[]> => {
  const digits = stored.map((value) => value.replaceAll(/^-|0+$/g, '')).join('|');
  const cells = await sql.texts(
    `FROM (SELECT DISTINCT ${asText(input.raw, input.type)} AS cell FROM ${source})
       WHERE regexp_full_match(regexp_replace(cell, '\\D', '', 'g'), ${quoteLiteral(`0*(${digits})0*`)}) ORDER BY cell`,
  );
  const { kind, scale, decimal, round, currency } = input.field;
  const read = cellReader({ kind, scale, decimal, round, currency }, input.type);
  const spellings = new Set(cells.map(normalizeName).filter((cell) => stored.includes(read(cell) ?? '')));
  return [...spellings].slice(0, MAX_SPELLINGS);
};

const numberCodes = async (search: Search, input: FieldInput, extent: Extent): Promise<FoundCodes[]> => {
  const { field } = input;
  const unit = 10 ** (field.scale ?? 0);
  // Prices such as 9 and 99 are ordinary.
  const isPrice = mayBeMoney(field.of?.field ?? field.name.split('.').at(-1)!, false);
  const isSuspect = (number: number): boolean => mayBeCode(number) && (!isPrice || number < 0 || number > 1000);
  if (isKeyHeading(field.from) || ![extent.least, extent.most].some((end) => isSuspect(Number(end) / unit))) return [];

  const column = quoteIdentifier(field.name);
  const tally = await search.sql.rows(
    `SELECT value::VARCHAR AS stored, rows, count(*) OVER () AS different, sum(abs(value::DOUBLE) * rows) OVER () AS size
       FROM (SELECT ${column} AS value, count(*) AS rows FROM staged WHERE value IS NOT NULL GROUP BY 1)
       QUALIFY row_number() OVER (ORDER BY value) NOT BETWEEN ${END_VALUES + 1} AND different - ${END_VALUES}`,
  );
  const ends = tally.map(({ stored, rows }) => ({
    stored: String(stored),
    number: Number(stored) / unit,
    rows: Number(rows),
  }));
  const between = { different: Number(tally[0]!['different']) - ends.length, rows: extent.values - rowsOf(ends) };
  const codes = codesAmong(ends, between).filter(({ number }) => isSuspect(number));
  if (codes.length === 0) return [];

  const rows = rowsOf(codes);
  const usual = ends.filter((end) => !codes.includes(end)).map(({ number }) => number);
  const isClamped = field.of?.limits?.some(({ kind }) => kind === 'OutOfRange') === true;
  const size = Number(tally[0]!['size']) / unit;
  const stored = codes.map((code) => code.stored);
  const [people] = await search.sql.texts(
    `SELECT count(DISTINCT ${search.hasSubjects ? 'subject' : 'number'})::VARCHAR FROM staged WHERE ${column} IN (${stored.join(', ')})`,
  );
  if (!areSurelyCodes(codes, { usual, isClamped, size, values: extent.values, people: Number(people) }))
    return [{ field: field.name, stored: [], note: rareCodesNote(field.from, rows) }];
  const cells = await spellingsOf(search, input, stored);
  return [{ field: field.name, stored, note: codesNote(field, search, cells, rows) }];
};

/** A day such as 1970-01-01 is real if it lies among the others, and has no more rows than they do. */
const dayCodes = async (search: Search, { field }: FieldInput): Promise<FoundCodes[]> => {
  const column = quoteIdentifier(field.name);
  const day = field.kind === 'date' ? column : `make_timestamp(${column})::DATE`;
  const rowsWithin = (days: number): string =>
    `sum(rows) OVER (ORDER BY value - DATE '1970-01-01' RANGE BETWEEN ${days} PRECEDING AND ${days} FOLLOWING)`;
  const odd = await search.sql.rows(
    `SELECT value::VARCHAR AS day, rows, sum(rows) OVER () AS total,
         strftime(value, '%m-%d') IN ('01-01', '12-30', '12-31') AS is_round
       FROM (SELECT ${day} AS value, count(*) AS rows FROM staged WHERE ${column} IS NOT NULL GROUP BY 1)
       QUALIFY (${isPlaceholderDaySql('value')})
         AND (rows * (count(*) OVER () - 1) > ${SPIKE} * (total - rows) AND is_round
           OR ${rowsWithin(LONE_DAYS)} = ${rowsWithin(NEXT_DAYS)})
       ORDER BY 1`,
  );
  if (odd.length === 0) return [];
  const total = Number(odd[0]!['total']);
  const days = odd.map((one) => ({ day: String(one['day']), rows: Number(one['rows']), isRound: one['is_round'] }));
  const codes = days.filter(({ rows, isRound }) => isRound === true && rows < total).slice(0, MAX_SPELLINGS);
  const cells = codes.map((code) => code.day);
  const note = isMoreThanFew(rowsOf(codes), total)
    ? codesNote(field, search, cells, rowsOf(codes))
    : cellNote(field, 'placeholder', rowsOf(days));
  return [{ field: field.name, stored: [], note }];
};

const isJudged = ({ field }: FieldInput): boolean => field.of !== undefined && !field.values?.length;
const countsDaysOf = ({ code, about }: ImportNote, { field }: FieldInput): boolean =>
  code === 'placeholder-days' && about.columns?.[0] === field.from;

/** Drops the first count of placeholders, which includes real days, where `missingCodesIn` makes a closer one. */
export const withoutFirstDayCounts = (notes: readonly ImportNote[], inputs: readonly FieldInput[]): ImportNote[] =>
  notes.filter((note) => !inputs.some((input) => isJudged(input) && countsDaysOf(note, input)));

/**
 * Reads a column again only if it may have codes: if its `extents` end in one, or if `notes` has
 * counted placeholders among its days.
 */
export const missingCodesIn = async (
  search: Search,
  inputs: readonly FieldInput[],
  extents: ReadonlyMap<string, Extent>,
  notes: readonly ImportNote[],
): Promise<FoundCodes[]> => {
  const found: FoundCodes[] = [];
  for (const input of inputs.filter(isJudged)) {
    const extent = extents.get(input.field.name);
    if (extent) found.push(...(await numberCodes(search, input, extent)));
    else if (notes.some((note) => countsDaysOf(note, input))) found.push(...(await dayCodes(search, input)));
  }
  return found;
};
