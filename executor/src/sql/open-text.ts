/**
 * Compiles open text (ADR 0115). It stays a VARCHAR, and the hold hides how long each step takes
 * (rule B4). Wherever a plan names texts, the value becomes a listed one, with a code for the rest.
 */
import {
  MAX_TEXT_CHARACTERS,
  patternParts,
  prefixOf,
  UNNAMED_TEXT,
  type Constant,
  type PatternPart,
  type TextFunction,
} from '@scs/protocol/sql';
import type { Terms } from './terms.ts';
import { all, ANY_TEXT, flag, holds, isOpen, sortedTexts, type Value } from './values.ts';

export const cutText = (sql: string): string => `left(${sql}, ${MAX_TEXT_CHARACTERS})`;

/** The attribute `name` holds the text, or SQL's own NULL. */
export const textAttribute = (terms: Terms, name: string): Value => ({
  type: 'text',
  ...ANY_TEXT,
  sql: `coalesce(${name}, '')`,
  known: holds(terms, `${name} IS NOT NULL`),
  attribute: terms.markText(name),
});

const textSql = (terms: Terms, value: string): string =>
  `CAST(${terms.parameters.add({ type: 'text', value })} AS VARCHAR)`;
const listSql = (terms: Terms, values: readonly string[]): string =>
  `(${terms.parameters.add({ type: 'texts', values })}::VARCHAR[])`;

/** A listed text as an open one. */
export const opened = (terms: Terms, value: Value): Value => {
  if (!value.texts) return value;
  const texts = ['', ...value.texts];
  const sql =
    value.low === value.high
      ? textSql(terms, texts[Number(value.low)]!)
      : terms.operand(`${listSql(terms, texts)}[${value.sql} + 1]`);
  return { type: 'text', ...ANY_TEXT, sql, known: value.known };
};

/** So many comparisons take less time than a search. */
const MAX_COMPARED_TEXTS = 4;

/** The text's place among the ascending texts, counted from 1. It is 0 if none equals it. */
const placeOf = (terms: Terms, text: string, texts: readonly string[]): string => {
  if (texts.length <= MAX_COMPARED_TEXTS)
    return ['0', ...texts.map((one, i) => `${i + 1} * ${holds(terms, `${text} = ${textSql(terms, one)}`)}`)].join(
      ' + ',
    );
  const halvings = texts.length.toString(2).length;
  const steps = Array.from({ length: halvings }, (_, i) => 2 ** (halvings - 1 - i));
  const at = (place: string): string => `${list}[least(greatest(${place}, 1), ${texts.length})]`;
  const list = listSql(terms, texts);
  const place = steps.reduce(
    (found, step) => terms.define(`${found} + ${step} * CAST(${text} >= ${at(`${found} + ${step}`)} AS INTEGER)`),
    '0',
  );
  return `least(${place}, ${texts.length}) * ${holds(terms, `${text} = ${at(place)}`)}`;
};

/** An open text as a listed one, which is `UNNAMED_TEXT` unless it is one of the names. */
export const named = (terms: Terms, value: Value, names: readonly Constant[]): Value => {
  if (!isOpen(value)) return value;
  const texts = sortedTexts(names.flatMap((name) => (typeof name === 'string' && name !== UNNAMED_TEXT ? [name] : [])));
  const place = terms.define(placeOf(terms, terms.define(value.sql), texts));
  const code = `(${place} + ${texts.length + 1} * ${holds(terms, `${place} = 0`)}) * ${value.known}`;
  return {
    type: 'text',
    sql: terms.define(code),
    low: 0n,
    high: BigInt(texts.length + 1),
    known: value.known,
    texts: [...texts, UNNAMED_TEXT],
  };
};

/** Every character is written as its number, so nothing of a plan reaches the SQL as it is. */
const regexOf = (part: PatternPart): string => {
  if (typeof part === 'string') return part === '%' ? '.*' : '.';
  return `\\x{${part.character.codePointAt(0)!.toString(16).toUpperCase()}}`;
};

/** DuckDB's own LIKE backtracks, and takes very long for some texts. RE2 never does. */
const like = (terms: Terms, { sql, known }: Value, pattern: string): Value => {
  const parts = patternParts(pattern)!;
  const prefix = prefixOf(parts);
  const matches =
    prefix === undefined
      ? `regexp_full_match(${sql}, '(?s)${parts.map(regexOf).join('')}')`
      : `starts_with(${sql}, ${textSql(terms, prefix)})`;
  return { type: 'boolean', ...flag(all(terms, [terms.define(holds(terms, matches)), known])), known };
};

type Compile = (terms: Terms, args: readonly Value[]) => Value;

/** `write` must keep both NULL and the empty text. */
const ofText =
  (write: (text: string, ...counts: bigint[]) => string): Compile =>
  (terms, [text, ...constants]) => {
    const counts = constants.map(({ low }) => low);
    const { attribute, sql, known } = opened(terms, text!);
    if (attribute)
      return textAttribute(terms, terms.markAttribute(terms.define(write(attribute, ...counts)), Infinity));
    return { type: 'text', ...ANY_TEXT, sql: terms.define(write(sql, ...counts)), known };
  };

export const TEXT_FUNCTIONS: Readonly<Record<TextFunction, Compile>> = {
  lower: ofText((text) => `lower(${text})`),
  upper: ofText((text) => `upper(${text})`),
  trim: ofText((text) => `trim(${text}, ' ')`),
  substring: ofText((text, from, count) => `substring(${text}, ${from}, ${count})`),
  right: ofText((text, count) => `right(${text}, ${count})`),
  length: (terms, [text]) => ({
    type: 'integer',
    sql: terms.define(`CAST(length(${opened(terms, text!).sql}) AS INTEGER)`),
    low: 0n,
    high: BigInt(MAX_TEXT_CHARACTERS),
    known: text!.known,
  }),
  like: (terms, [text, pattern]) => like(terms, opened(terms, text!), pattern!.texts![0]!),
};
