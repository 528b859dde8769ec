/**
 * The scan: a snapshot's records with one column for each source, in which texts have become codes
 * (rules S1, X3). Column names are quoted, and every text of a plan is a parameter.
 */
import { groupNames } from '@scs/protocol/catalogue';
import { TABLE_COLUMN, type ColumnSource } from '@scs/protocol/sql';
import { rangeRowsSql, type OpenedSegment } from '@scs/proto';
import { GROUP_OF } from '../hash-groups.ts';
import { quote, type Columns, type SqlParameters } from '../statement.ts';
import { dateAttribute, TYPICAL_DAYS } from './dates.ts';
import { cutText, textAttribute } from './open-text.ts';
import { BIGINT, decodedNumber, isStoredNumber, storedValue } from './stored-numbers.ts';
import type { Terms } from './terms.ts';
import { codesOf, holds, literal, sortedTexts, type Value } from './values.ts';

/** The subjects from `from` on and below `below`, as texts. Without both it is all subjects. */
export interface SubjectRange {
  readonly from?: string;
  readonly below?: string;
}
export interface Input {
  /** The first segment, and those that follow it. */
  readonly snapshot: string;
  readonly laterSegments?: readonly OpenedSegment[];
  readonly eligible: string;
  /** A 0 or 1 for each subject from `from` on: 1 for the eligible. It begins and ends with 0. */
  readonly mask?: { readonly from: bigint; readonly bits: string };
  /** Set if the subjects are 1 to this number, and all are eligible. No slice sets it. */
  readonly lastSubject?: number;
  readonly subjects?: SubjectRange;
}

/** The ends of a range of the subjects from 1 to `last`. */
export const numbersIn = ({ from, below }: SubjectRange, last: number): Readonly<Record<'from' | 'below', number>> => ({
  from: Number(from ?? 1),
  below: Number(below ?? last + 1),
});

/** The range as a condition on the column `subject`, which has that type. */
export const isWithin = ({ from, below }: SubjectRange, type: string, parameters: SqlParameters): string => {
  const bound = (value: string): string => `CAST(${parameters.add({ type: 'text', value })} AS ${type})`;
  const low = from === undefined ? [] : [`subject >= ${bound(from)}`];
  const high = below === undefined ? [] : [`subject < ${bound(below)}`];
  return ['TRUE', ...low, ...high].join(' AND ');
};

/** The column `c<index>` of the records as a value. */
export const sourceValue = (terms: Terms, { derivation }: ColumnSource, index: number): Value => {
  const attribute = `c${index}`;
  if (derivation.kind === 'text') return textAttribute(terms, terms.markAttribute(attribute, Infinity));
  if (isStoredNumber(derivation)) return storedValue(terms, derivation, attribute);
  if (derivation.kind === 'aggregate' && derivation.unit === 'day')
    return dateAttribute(terms, terms.markAttribute(attribute, TYPICAL_DAYS), attribute);
  if (derivation.kind === 'aggregate' || derivation.kind === 'key') {
    const nullable = {
      ...BIGINT,
      attribute: terms.markAttribute(attribute, Infinity),
      known: holds(terms, `${attribute} IS NOT NULL`),
    };
    return derivation.kind === 'key'
      ? { type: 'key', sql: attribute, ...nullable }
      : { type: 'integer', sql: `coalesce(${attribute}, 0)`, ...nullable };
  }
  if (derivation.kind === 'boolean')
    return { type: 'boolean', sql: terms.markAttribute(attribute, 2), low: 0n, high: 1n, known: '1', attribute };
  const texts = sortedTexts(groupNames(derivation));
  const known =
    'otherwise' in derivation && derivation.otherwise !== undefined ? '1' : holds(terms, `${attribute} > 0`);
  return {
    type: 'text',
    sql: terms.markAttribute(attribute, texts.length + 1),
    low: 0n,
    high: BigInt(texts.length),
    known,
    texts,
    attribute,
  };
};

export interface Scan {
  readonly columns: Columns;
  readonly input: Input;
  readonly parameters: SqlParameters;
  /** All SQL that reads the records. */
  readonly readers: string;
}

interface Decoded {
  readonly sql: string;
  readonly join?: string;
}

/**
 * So many comparisons take less time than a search, and a search of so many values less than a
 * join.
 */
const MAX_COMPARED_VALUES = 1;
const MAX_SEARCHED_VALUES = 16;
/**
 * A column whose values are all listed has a dictionary in its file. DuckDB then searches once for
 * each entry of the dictionary, which is faster than a join for each record.
 */
const MAX_SEARCHED_DICTIONARY = 512;

const listedCode = (
  text: string,
  listed: ReadonlyMap<string, number>,
  otherwise: number,
  alias: string,
  parameters: SqlParameters,
  maxSearched = MAX_SEARCHED_VALUES,
): Decoded => {
  if (listed.size === 0) return { sql: String(otherwise) };
  if (listed.size <= MAX_COMPARED_VALUES && otherwise === 0) {
    const is = (value: string): string =>
      `CAST(${text} IS NOT DISTINCT FROM ${parameters.add({ type: 'text', value })} AS INTEGER)`;
    return { sql: Array.from(listed, ([value, code]) => `${code} * ${is(value)}`).join(' + ') };
  }
  const values = `${parameters.add({ type: 'texts', values: [...listed.keys()] })}::VARCHAR[]`;
  const codes = [...listed.values()];
  if (listed.size > maxSearched) {
    const table = `SELECT unnest(${values}) AS value, unnest(${parameters.add({ type: 'integers', values: codes })}::INTEGER[]) AS code`;
    return {
      sql: `coalesce(${alias}.code, ${otherwise})`,
      join: `LEFT JOIN (${table}) ${alias} ON ${text} = ${alias}.value`,
    };
  }
  const position = `list_position(${values}, ${text})`;
  return {
    sql: `coalesce(${codes.every((code, i) => code === i + 1) ? position : `[${codes.join(', ')}][${position}]`}, ${otherwise})`,
  };
};

/** The codes that `readers` compare a column with, if they do nothing else with it. */
const comparedCodes = (readers: string, index: number): ReadonlySet<number> | undefined => {
  const uses = [...readers.matchAll(new RegExp(`\\bc${index}\\b(?: = ([1-9]\\d*) AS)?`, 'g'))].map(([, code]) =>
    Number(code),
  );
  return uses.some(Number.isNaN) ? undefined : new Set(uses);
};

const decoded = (
  { derivation, hashKey = '' }: ColumnSource,
  index: number,
  { columns, readers, parameters }: Scan,
): Decoded => {
  const [type, alias] = [columns.get(derivation.from), `l${index}`];
  const column = `r.${quote(derivation.from)}`;
  const text = `CAST(${column} AS VARCHAR)`;
  const labels = groupNames(derivation);
  const codes = codesOf(sortedTexts(labels));
  const byPlace = (place: string): Decoded => ({
    sql: `coalesce([${labels.map((label) => codes.get(label)).join(', ')}][${place} + 1], 0)`,
  });
  switch (derivation.kind) {
    case 'number':
    case 'listedNumbers':
    case 'nullableBoolean':
    case 'timestamp':
      return decodedNumber(derivation, column, alias, parameters);
    case 'text':
      return { sql: cutText(text) };
    case 'key':
      // The keys of two tables may differ in their type, and a conversion to a number could fail.
      return { sql: columns.has(TABLE_COLUMN) && type !== 'UUID' ? text : column };
    case 'aggregate':
      if (derivation.unit === 'day')
        return { sql: `CASE WHEN ${column} BETWEEN DATE '0001-01-01' AND DATE '9999-12-31' THEN ${column} END` };
      return {
        sql: `CAST(${type === 'UBIGINT' ? `CASE WHEN ${column} > ${BIGINT.high} THEN ${BIGINT.high} ELSE ${column} END` : column} AS BIGINT)`,
      };
    case 'threshold':
      return byPlace(
        derivation.bands
          .map(({ atLeast }) => `CAST(${column} >= ${literal(BigInt(atLeast)).sql} AS INTEGER)`)
          .join(' + '),
      );
    case 'hash':
      return byPlace(`${GROUP_OF}(${text}, ${parameters.add({ type: 'text', value: hashKey })}, ${derivation.groups})`);
    case 'boolean':
      return listedCode(text, new Map(derivation.values.map((value) => [value, 1])), 0, alias, parameters);
    case 'values':
    case 'bucket': {
      const buckets =
        derivation.kind === 'bucket' ? derivation.buckets : derivation.values.map((name) => ({ name, values: [name] }));
      const listed = buckets.flatMap(({ name, values }) => values.map((value) => [value, codes.get(name)!] as const));
      const otherwise = derivation.otherwise === undefined ? 0 : codes.get(derivation.otherwise)!;
      // Most statements ask for a few values of a long list, and need not find all others.
      const compared = comparedCodes(readers, index);
      const needed = !compared || compared.has(otherwise) ? listed : listed.filter(([, code]) => compared.has(code));
      const isComplete = derivation.kind === 'values' && otherwise === 0 && needed === listed;
      const maxSearched = isComplete ? MAX_SEARCHED_DICTIONARY : MAX_SEARCHED_VALUES;
      const inOrder = new Map(needed.toSorted(([, a], [, b]) => a - b));
      return listedCode(text, inOrder, otherwise, alias, parameters, maxSearched);
    }
  }
};

/** A query of the eligible subjects' rows. No expression of a plan sees any other (rule A2). */
const eligibleRows = (input: Input, parameters: SqlParameters): string => {
  const { snapshot, laterSegments = [], eligible, mask, lastSubject } = input;
  const text = (value: string): string => parameters.add({ type: 'text', value });
  const segments = [{ path: snapshot }, ...laterSegments];
  if (lastSubject !== undefined) return rangeRowsSql(segments, text);
  if (!mask)
    return `SELECT * FROM (${rangeRowsSql(segments, text)}) SEMI JOIN read_parquet(${text(eligible)}) USING (subject)`;
  const place = `least(greatest(subject - (${mask.from}), 0), ${mask.bits.length - 1})`;
  // DuckDB moves a condition that could fail into a scan only if it stands right beside that scan.
  return rangeRowsSql(segments, text, `get_bit(CAST(${text(mask.bits)} AS BIT), CAST(${place} AS INTEGER)) = 1`);
};

/** One of a plan's tables. `table` is undefined for the plan's domain, as in scans and sources. */
export interface ScannedTable {
  readonly table: string | undefined;
  readonly name: string;
}

/**
 * A query of the records in the input's range. The snapshot's columns must fit the sources. Without
 * `of`, it has the records of all tables.
 */
export const recordsQuery = (sources: readonly ColumnSource[], scan: Scan, of?: ScannedTable): string => {
  const { columns, input, parameters } = scan;
  const rows = eligibleRows(input, parameters);
  const parts = sources.flatMap((source, i) =>
    source.table === of?.table ? [{ ...decoded(source, i, scan), i }] : [],
  );
  const selected = ['r.subject AS subject', ...parts.map(({ sql, i }) => `${sql} AS c${i}`)];
  const isOwn =
    of && columns.has(TABLE_COLUMN)
      ? ` AND r.${quote(TABLE_COLUMN)} = ${parameters.add({ type: 'text', value: of.name })}`
      : '';
  const range = isWithin(input.subjects ?? {}, columns.get('subject')!, parameters);
  return `SELECT ${selected.join(', ')} FROM (${rows}) r ${parts.flatMap(({ join }) => join ?? []).join(' ')} WHERE ${range}${isOwn}`;
};

/**
 * A query of the eligible subjects in the input's range, each with its place among them from 0 on.
 */
export const peopleQuery = ({ columns, input, parameters }: Omit<Scan, 'readers'>): string => {
  if (input.lastSubject !== undefined) {
    const { from, below } = numbersIn(input.subjects ?? {}, input.lastSubject);
    return `SELECT range AS subject, CAST(range - ${from} AS INTEGER) AS place FROM range(${from}, ${below})`;
  }
  const path = parameters.add({ type: 'text', value: input.eligible });
  const range = isWithin(input.subjects ?? {}, columns.get('subject')!, parameters);
  return `SELECT subject, CAST(row_number() OVER (ORDER BY subject) - 1 AS INTEGER) AS place FROM read_parquet(${path}) WHERE ${range}`;
};
