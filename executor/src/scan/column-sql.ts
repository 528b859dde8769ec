/**
 * Builds the DuckDB expressions that turn stored columns into the numbers that a compiled plan
 * reads (rules S1, X3). A text first goes through steps, such as `lower`, and then a view makes a
 * number of it, such as its length. A key is a column such as a visit's ID.
 *
 * Each expression reads one cell of one record, and none can fail. Column names are quoted, and
 * every text of a plan is a parameter or is written in hexadecimal.
 */
import { hash } from 'node:crypto';
import { quoteIdentifier } from '@scs/protocol/core';
import { MAX_TEXT_CHARACTERS, patternParts, prefixOf, TABLE_COLUMN, type PatternPart } from '@scs/protocol/sql';
import {
  BILLIONTHS_OFFSET,
  TEXT_WORD_BYTES,
  type ScanColumn,
  type TextStep,
  type TextView,
} from '../kernel/columns.ts';
import type { Program } from '../kernel/program.ts';
import { SqlParameters, type Columns } from '../statement.ts';
import { GROUP_OF } from './hash-groups.ts';
import { INLINE_BYTES } from './vectors.ts';

/**
 * A list of up to this many texts is searched, and a longer one is joined. For so few, the search
 * is faster even in a file without a dictionary.
 */
export const MAX_SEARCHED = 4;

/** Keys are ordered by so many of their bytes, and then by their MD5 digest. */
const ORDERED_KEY_BYTES = 128;
const MD5_BYTES = 16;
/** The most bytes of a value that is ranked. */
export const RANKED_BYTES = { text: 4 * MAX_TEXT_CHARACTERS, key: ORDERED_KEY_BYTES + MD5_BYTES };

const MAX_BIGINT = 2n ** 63n - 1n;
/** A hash keeps 53 of its 64 bits, so that a double can hold it. */
const DROPPED_HASH_BITS = 11;
/** Spaces fill a text up to at least 255 bytes, rounded up to whole words. */
const PADDING_SPACES = 259;

/** A text is written in hexadecimal, so nothing of a plan reaches the SQL as it is. */
const constantSql = (value: number | string): string =>
  typeof value === 'number' ? String(value) : `decode(unhex('${Buffer.from(value).toString('hex')}'))`;

/** Wraps the SQL of a text in the call of each step, as in `lower(trim(text,' '))`. */
export const withSteps = (text: string, steps: readonly TextStep[]): string => {
  let sql = text;
  for (const [name, ...constants] of steps) {
    const args = name === 'trim' ? ["' '"] : constants.map(constantSql);
    sql = `${name}(${[sql, ...args].join()})`;
  }
  return sql;
};

/** Casts to BIGINT. An unsigned number that is too large saturates, since its cast would fail. */
const bigintSql = (cell: string, type: string | undefined): string => {
  const bounded = type === 'UBIGINT' ? `if(${cell} > ${MAX_BIGINT}, ${MAX_BIGINT}, ${cell})` : cell;
  return `CAST(${bounded} AS BIGINT)`;
};

/**
 * A number of five bytes. The first four begin the text's MD5 digest. The fifth is the text's
 * length (255 at most) XOR the fourth byte.
 */
const fingerprintSql = (text: string): string => {
  const digest = `CAST('0x' || left(md5(${text}), 8) AS BIGINT)`;
  return `256 * ${digest} + xor(least(strlen(${text}), 255), ${digest} & 255)`;
};

/** The bytes of a text's word at an index, as a number whose highest byte is the first. */
const textWordSql = (text: string, index: number): string => {
  const first = index * TEXT_WORD_BYTES + 1;
  const last = (index + 1) * TEXT_WORD_BYTES;
  const bytes = `encode(${text} || repeat(' ', ${PADDING_SPACES}))[${first}:${last}]`;
  return `CAST('0x' || hex(${bytes}) AS BIGINT)`;
};

/**
 * SQL that parses the text `t` as a number. `NUMBER` is the accepted syntax, `UNITS` the whole part
 * and `FRACTION` the rest: '-12.5' gives -12 and -0.5. Only a text with an exponent is read as one
 * double. Any other is split at its point, which keeps the whole part exact.
 */
const NUMBER = String.raw` *[+-]?(\d{1,18}(\.\d{0,20})?|\.\d{1,20})([eE][+-]?\d{1,2})? *`;
const DOUBLE = 'TRY_CAST(t AS DOUBLE)';
const HAS_EXPONENT = "contains(t, 'e') OR contains(t, 'E')";
const UNITS = `if(${HAS_EXPONENT}, TRY_CAST(trunc(${DOUBLE}) AS BIGINT), TRY_CAST(split_part(t, '.', 1) AS BIGINT))`;
const FRACTION = `if(${HAS_EXPONENT}, if(abs(${DOUBLE}) < 1e18, ${DOUBLE} % 1, NULL),
  TRY_CAST(if(contains(t, '-'), '-0.', '0.') || split_part(t, '.', 2) AS DOUBLE))`;

/**
 * SQL that gives `part` of a numeric text, and 0 for any other text. `part` reads the text as `t`,
 * so that it is computed once. A cast to DECIMAL would be shorter, but takes over 100 microseconds
 * for some texts.
 */
const numberSql = (text: string, part: string): string =>
  `coalesce(list_transform([${text}], lambda t: if(regexp_full_match(t, '${NUMBER}'), ${part}, NULL))[1], 0)`;

/**
 * Translates a part of a LIKE pattern into RE2. Every character is written as its number, so
 * nothing of a plan reaches the SQL as it is.
 */
const regexOf = (part: PatternPart): string => {
  if (typeof part === 'string') return part === '%' ? '.*' : '.';
  return `\\x{${part.character.codePointAt(0)!.toString(16).toUpperCase()}}`;
};

/**
 * Returns the salt of the texts' identities. A free text of up to 12 bytes is its own identity, and
 * a longer one has 96 bits of a salted SHA-256. The salt covers every text that the plan supplies.
 * So a submitter who finds a collision changes the salt by writing it into the plan, and a replay
 * has the same salt.
 */
export const saltOf = ({ columns, publicColumns }: Program): string => {
  // Integer columns are left out, so that the row numbers of linked tables don't change the salt.
  const names = [...columns].flatMap(([name, { column }]) => (column.kind === 'integer' ? [] : name));
  return hash('sha256', JSON.stringify([...names, ...publicColumns.keys()]), 'base64url').slice(0, 16);
};

/** Builds the expressions of one query, whose rows are named `r`. */
export class ColumnSql {
  readonly parameters = new SqlParameters();
  /** JOIN clauses that must follow the rows in FROM. None adds or drops a row. */
  readonly joins: string[] = [];
  readonly #salt: string;

  constructor(salt: string) {
    this.#salt = salt;
  }

  /**
   * Returns the expression that decodes a column. With `areKeysNumbers`, each key that the plan
   * reads is a BIGINT, and so its own digest.
   */
  column(column: ScanColumn, types: Columns, areKeysNumbers: boolean): string {
    const type = types.get(column.from);
    const cell = `r.${quoteIdentifier(column.from)}`;
    const text = `CAST(${cell} AS VARCHAR)`;
    switch (column.kind) {
      case 'day':
      case 'identifier':
        return cell;
      case 'integer':
        return bigintSql(cell, type);
      case 'hashGroup':
        return `${GROUP_OF}(${text}, ${this.#textParameter(column.key)}, ${column.groups})`;
      case 'listed':
        return this.#place(text, column);
      case 'text':
      case 'key':
        if (column.view.kind === 'isPresent') return this.view(cell, column.view);
        if (column.kind === 'text') return this.view(this.textOf(column.from, column.steps), column.view);
        if (areKeysNumbers && column.view.kind === 'digest') return cell;
        // The keys of two tables may differ in their type, so they are compared as texts.
        return this.#keyView(cell, !types.has(TABLE_COLUMN) && /INT/.test(type!), column.view);
    }
  }

  textOf(from: string, steps: readonly TextStep[]): string {
    return withSteps(`left(CAST(r.${quoteIdentifier(from)} AS VARCHAR), ${MAX_TEXT_CHARACTERS})`, steps);
  }

  /**
   * Returns the expression for a view of a text. An identity, a digest and a rank come as a BLOB,
   * which the scan turns into the number.
   */
  view(text: string, view: TextView): string {
    switch (view.kind) {
      case 'rank':
        return `encode(${text})`;
      case 'identity':
      case 'identityEnd': {
        const digest = `unhex(left(sha256(${constantSql(this.#salt)} || ${text}), ${2 * INLINE_BYTES}))`;
        return `if(strlen(${text}) <= ${INLINE_BYTES}, encode(${text}), ${digest})`;
      }
      case 'digest':
        return `if(strlen(${text}) <= ${INLINE_BYTES}, encode(${text}), unhex(md5(${text}))[1:${INLINE_BYTES}])`;
      case 'isPresent':
        return `CAST(${text} IS NOT NULL AS INTEGER)`;
      case 'length':
        return `CAST(length(${text}) AS INTEGER)`;
      case 'units':
        return numberSql(text, UNITS);
      case 'billionths':
        return numberSql(text, `TRY_CAST(${FRACTION} * 1e9 + ${BILLIONTHS_OFFSET} AS INTEGER)`);
      case 'hash':
        return `CAST(md5_number_lower(${text}) >> ${DROPPED_HASH_BITS} AS BIGINT)`;
      case 'fingerprint':
        return fingerprintSql(text);
      case 'bytes':
        return textWordSql(text, view.word);
      case 'compare': {
        const other = this.#textParameter(view.text);
        return `CAST(${text} > ${other} AS INTEGER) - CAST(${text} < ${other} AS INTEGER)`;
      }
      case 'place':
        return this.#place(text, view);
      case 'like':
        return `CAST(${this.#like(text, patternParts(view.pattern)!)} AS INTEGER)`;
    }
  }

  #textParameter(value: string): string {
    return `CAST(${this.parameters.add(value)} AS VARCHAR)`;
  }

  #keyView(cell: string, isNumber: boolean, view: TextView): string {
    const text = `CAST(${cell} AS VARCHAR)`;
    if (view.kind !== 'rank') return this.view(text, view);
    // Adding 2^65 gives every 64-bit number twenty digits, so the texts sort as the numbers do.
    if (isNumber) return `encode(CAST(CAST(${cell} AS HUGEINT) + ${2n ** 65n} AS VARCHAR))`;
    const cut = `encode(${text})[1:${ORDERED_KEY_BYTES}] || unhex(md5(${text}))`;
    return `if(strlen(${text}) <= ${ORDERED_KEY_BYTES}, encode(${text}), ${cut})`;
  }

  /**
   * Matches a LIKE pattern without LIKE. DuckDB's own LIKE backtracks, and takes very long for some
   * texts. RE2 never does.
   */
  #like(text: string, parts: readonly PatternPart[]): string {
    const prefix = prefixOf(parts);
    return prefix === undefined
      ? `regexp_full_match(${text}, '(?s)${parts.map(regexOf).join('')}')`
      : `starts_with(${text}, ${this.#textParameter(prefix)})`;
  }

  /** Returns the expression for a text's position in a list, from 1 on, or NULL. */
  #place(text: string, { texts }: { readonly texts: readonly string[] }): string {
    if (new Set(texts).size < texts.length) throw new RangeError('a text is listed twice');
    const list = `${this.parameters.add(texts)}::VARCHAR[]`;
    if (texts.length <= MAX_SEARCHED) return `list_position(${list}, ${text})`;
    const alias = `listed${this.joins.length}`;
    const table = `SELECT unnest(${list}) AS value, CAST(unnest(range(${texts.length})) + 1 AS INTEGER) AS place`;
    this.joins.push(`LEFT JOIN (${table}) ${alias} ON ${text} = ${alias}.value`);
    return `${alias}.place`;
  }
}
