/** Finds the staged numbers and days that stand for a missing value, such as -99 and 1900-01-01. */
import { mayBeMoney } from '@scs/protocol/catalogue';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Mapping } from '@scs/protocol/resources';
import { cellReader } from '../../cells.ts';
import { FEW_ROWS, isMoreThanFew } from '../../gate/few.ts';
import { codesAmong, codesText, mayBeCode } from '../../guess/missing-codes.ts';
import { isKeyHeading } from '../../guess/person-column.ts';
import { rowsOf } from '../../guess/profile.ts';
import { settingText } from '../../guess/settings.ts';
import { importNote, type ImportNote } from '../../import-note.ts';
import { normalizeName } from '../../spelling.ts';
import type { Extent } from '../cells/checked.ts';
import type { FieldInput } from '../cells/inputs.ts';
import { isPlaceholderDaySql } from '../cells/remarks.ts';
import { asText, type ExpectedField } from '../columns.ts';
import type { Sql } from '../database/sql.ts';

/** Codes lie at the ends of a column's values, so this many are fetched from each end. */
const END_VALUES = 20;
/** Even a few codes refuse a file if they move its mean by this share. They must be unlike any real value, as -99 and 999 are. */
const NOTABLE_SHIFT = 0.01;
const SURE_CODE = /^(-\d\d|-?\d{3})/;
/** A day stands out if it has so many times the rows of the average day. */
const SPIKE = 10;
const MAX_SPELLINGS = 20;

interface Search {
  readonly sql: Sql;
  /** The SQL of the file's rows. */
  readonly source: string;
  readonly entries: Mapping['attributes'];
}
export interface FoundCodes {
  readonly note: ImportNote;
  readonly field: string;
  /** The codes as they are stored, if they refuse the file. */
  readonly stored: readonly string[];
}

/** The advised entry repeats the mapping's own, since it takes its place. */
const codesNote = (
  code: 'missing-codes' | 'rare-codes',
  { from: column, name, of, kind }: ExpectedField,
  { entries }: Search,
  found: { readonly cells: readonly string[]; readonly rows: number },
): ImportNote => {
  const given = entries.find(({ attribute }) => attribute === name || attribute === of?.field);
  const { attribute = of?.field ?? name, column: _, values = [], ...spelling } = given ?? {};
  const missing = [...(given?.missing ?? []), ...found.cells];
  const setting = settingText(attribute, column, { ...spelling, ...(values.length > 0 && { values }), missing });
  // A report outlives an erasure, so a few people's codes are not quoted there.
  if (code === 'rare-codes')
    return importNote(code, {
      column,
    })`column ${column} has ${found.rows} values such as 99 or -1, apart from its others; if they mean "missing", list them in the attribute's missing`;
  const says = {
    text: codesText(found.cells, found.rows, kind === 'integer' ? 'numbers' : 'days'),
    logged: 'has codes such as -99 or 1900-01-01',
  };
  return importNote(code, {
    column,
  })`column ${column} ${says}; if that means "missing", give the mapping ${{ text: setting, logged: "the attribute's missing" }}`;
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
  const shift = codes.reduce((sum, code) => sum + Math.abs(Number(code.stored)) * code.rows, 0);
  // A range limits the harm of a few codes.
  const isClamped = field.of?.limits?.some(({ kind }) => kind === 'OutOfRange') && rows <= FEW_ROWS;
  const movesMean =
    codes.some(({ number }) => SURE_CODE.test(String(number))) && shift > NOTABLE_SHIFT * Number(tally[0]!['size']);
  if (!isMoreThanFew(rows, extent.values) && (isClamped || !movesMean))
    return [{ field: field.name, stored: [], note: codesNote('rare-codes', field, search, { cells: [], rows }) }];
  const stored = codes.map((code) => code.stored);
  const cells = await spellingsOf(search, input, stored);
  return [{ field: field.name, stored, note: codesNote('missing-codes', field, search, { cells, rows }) }];
};

/** A day such as 1970-01-01 is real if it lies among the others, and has no more rows than they do. */
const dayCodes = async (search: Search, { field }: FieldInput): Promise<FoundCodes[]> => {
  const column = quoteIdentifier(field.name);
  const day = field.kind === 'date' ? column : `make_timestamp(${column})::DATE`;
  const days = await search.sql.rows(
    `WITH days AS (SELECT ${day} AS day, count(*) AS rows FROM staged WHERE day IS NOT NULL GROUP BY 1)
     SELECT day::VARCHAR AS day, rows, (SELECT sum(rows) FROM days) AS total
       FROM days, (SELECT min(day) AS first, max(day) AS last, avg(rows) AS usual FROM days WHERE NOT (${isPlaceholderDaySql('day')}))
       WHERE (${isPlaceholderDaySql('day')}) AND strftime(day, '%m-%d') IN ('01-01', '12-30', '12-31')
         AND (rows > ${SPIKE} * usual OR greatest(first - day, day - last) > greatest(last - first, 3650)) ORDER BY 1 LIMIT ${MAX_SPELLINGS}`,
  );
  const rows = days.reduce((sum, one) => sum + Number(one['rows']), 0);
  if (!isMoreThanFew(rows, Number(days[0]?.['total']))) return [];
  const cells = days.map((one) => String(one['day']));
  return [{ field: field.name, stored: [], note: codesNote('missing-codes', field, search, { cells, rows }) }];
};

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
  for (const input of inputs) {
    const { name, from, of, values = [] } = input.field;
    if (!of || values.length > 0) continue;
    const extent = extents.get(name);
    if (extent) found.push(...(await numberCodes(search, input, extent)));
    else if (notes.some(({ code, about }) => code === 'placeholder-days' && about.columns?.[0] === from))
      found.push(...(await dayCodes(search, input)));
  }
  return found;
};
