/**
 * The functions and patterns of free text (docs/design/plans.md, "Free text"). Where the values are known, as those of
 * a list or under WHERE code IN (...), `evaluate` takes any function instead.
 */
import type { A_Expr, Node } from 'libpg-query';
import { quoteIdentifier } from '@scs/protocol/core';
import {
  canSeek,
  floatingPlaces,
  MAX_FLOATING_PLACES,
  MAX_SOUGHT_CHARACTERS,
  MAX_TEXT_CHARACTERS,
  patternParts,
  type Expression,
  type TextFunction,
} from '@scs/protocol/sql';
import { as, functionName, lastName } from '../postgres/syntax-tree.ts';
import { valuesOf } from '../algebra/facts.ts';
import {
  booleanValue,
  call,
  constant,
  constantIn,
  integer,
  isWhole,
  not,
  or,
  quotedConstant,
  type Value,
} from '../algebra/value.ts';
import { translate, type Scope } from '../bind/scope.ts';
import { Refusal } from '../refusal.ts';

/** Whether the value is free text, whose possible values are not known. */
export const isOpenValue = ({ type, expression, isVault }: Value, scope: Scope): boolean =>
  type === 'text' && !isVault && !valuesOf(expression, scope.relation.facts).points;

const DATE_READERS = ['to_date()', 'to_timestamp()'];

export const notForFreeText = (name: string, at: object): Refusal =>
  new Refusal(
    'SqlUnsupported',
    DATE_READERS.includes(name)
      ? `${name} can't be computed on free text. Import the column as a time, by a mapping such as attributes: [{ attribute: COLUMN, column: COLUMN, dateFormat: "%d.%m.%Y %H:%M" }], and leave out ${name}.`
      : `${name} can't be computed on free text in this form. It takes comparisons, IN, LIKE, ILIKE, starts_with, lower, upper, trim, length, left, right, substring, split_part and replace, each with constants. The last two seek 1 to ${MAX_SOUGHT_CHARACTERS} characters, and can't lengthen a text. Or name the values with WHERE ... IN (...).`,
    at,
  );

/** Undefined unless the value is a constant text. */
const textIn = (value: Value | undefined): string | undefined => {
  if (!value || (value.type !== 'text' && value.type !== 'unknown')) return undefined;
  const text = constantIn(value.expression);
  return typeof text === 'string' ? text : undefined;
};

/** NaN unless the value is a constant whole number. */
const numberIn = (value: Value | undefined): number =>
  value && isWhole(value.type) ? Number(constantIn(value.expression) ?? Number.NaN) : Number.NaN;

/** Clamps a length or a position. All that lie beyond the longest text mean the same. */
const asCount = (count: number, least = 0): Expression =>
  integer(Math.max(least, Math.min(count, MAX_TEXT_CHARACTERS + 1)));

const asText = (expression: Expression): Value => ({ expression, type: 'text' });

/** Undefined if the plan can't compute it for these further arguments. */
type Translation = (text: Expression, others: readonly Value[]) => Value | undefined;

const unary =
  (op: TextFunction): Translation =>
  (text, others) => {
    if (others.length > 0) return undefined;
    return { expression: call(op, text), type: op === 'length' ? 'integer' : 'text' };
  };

/** A substring. Places before the first character count toward its length, as in PostgreSQL. */
export const textPart = (text: Expression, from: number, count: number): Value | undefined =>
  Number.isInteger(from) && count >= 0
    ? asText(call('substring', text, asCount(from, 1), asCount(count + Math.min(0, from - 1))))
    : undefined;
const substring: Translation = (text, [from, count]) =>
  textPart(text, numberIn(from), count ? numberIn(count) : Infinity);

const splitPart: Translation = (text, [delimiter, place]) =>
  delimiter && canSeek(textIn(delimiter)) && numberIn(place) >= 1
    ? asText(call('splitPart', text, delimiter.expression, asCount(numberIn(place))))
    : undefined;

const replace: Translation = (text, [sought, replacement]) =>
  sought && replacement && canSeek(textIn(sought), textIn(replacement) ?? null)
    ? asText(call('replace', text, sought.expression, replacement.expression))
    : undefined;

const left: Translation = (text, [count]) => textPart(text, 1, numberIn(count));

const right: Translation = (text, [count]) =>
  numberIn(count) >= 0 ? asText(call('right', text, asCount(numberIn(count)))) : undefined;

const escapedForLike = (text: string): string => text.replaceAll(/[\\%_]/g, '\\$&');

const startsWith: Translation = (text, [given]) => {
  const prefix = textIn(given);
  if (prefix === undefined) return undefined;
  return booleanValue(call('like', text, constant('text', `${escapedForLike(prefix)}%`)));
};

const FUNCTIONS = new Map<string, Translation>([
  ['lower', unary('lower')],
  ['upper', unary('upper')],
  ['btrim', unary('trim')],
  ['length', unary('length')],
  ['char_length', unary('length')],
  ['character_length', unary('length')],
  ['substring', substring],
  ['substr', substring],
  ['split_part', splitPart],
  ['replace', replace],
  ['left', left],
  ['right', right],
  ['starts_with', startsWith],
]);

/** Undefined unless the node calls one of these functions on free text. */
export const freeTextFunction = (node: Node, scope: Scope): Value | undefined => {
  const functionCall = as('FuncCall', node);
  const translation = functionCall && FUNCTIONS.get(functionName(functionCall));
  const [first, ...others] = functionCall?.args ?? [];
  if (!translation || !first) return undefined;
  const text = translate(first, scope);
  if (!isOpenValue(text, scope)) return undefined;
  const values = others.map((other) => translate(other, scope));
  const result = translation(text.expression, values);
  const { source, sql } = text.textPart ?? { source: text.source, sql: quoteIdentifier(text.source?.name ?? '') };
  if (!result || !source) return result;
  const name = quoteIdentifier(functionName(functionCall));
  return { ...result, textPart: { source, sql: `${name}(${[sql, ...values.map(quotedConstant)].join(', ')})` } };
};

/**
 * Lowers a pattern one character at a time, as the executor lowers the text. On a whole word,
 * toLowerCase() would write a Greek final sigma, which would then not match.
 */
const lowered = (text: string): string =>
  text.replaceAll(/./gsu, (one) => String.fromCodePoint(one.toLowerCase().codePointAt(0)!));

/** The parser writes LIKE as `~~`. A `!` before it stands for NOT, and a `*` after it for ILIKE. */
const LIKE_OPERATOR = /^!?~~\*?$/;

/** Reads a constant pattern. Throws Refusal unless a plan can match it. */
const checkedPattern = (node: Node, scope: Scope): string => {
  const pattern = textIn(translate(node, scope));
  if (pattern === undefined) throw notForFreeText('LIKE', node);
  const parts = patternParts(pattern);
  if (!parts) throw new Refusal('SqlInvalid', 'The pattern ends with a backslash. Write two for one.', node);
  if (floatingPlaces(parts) > MAX_FLOATING_PLACES) {
    const message = `A pattern has at most ${MAX_FLOATING_PLACES} _ behind a %. Write \\_ for the character itself, or test length() too.`;
    throw new Refusal('SqlTooLarge', message, node);
  }
  return pattern;
};

const likeTest = (text: Expression, operator: string, pattern: string): Expression => {
  const matches = operator.endsWith('*')
    ? call('like', call('lower', text), constant('text', lowered(pattern)))
    : call('like', text, constant('text', pattern));
  return operator.startsWith('!') ? not(matches) : matches;
};

/** Undefined unless it is LIKE or ILIKE of free text, alone or with ANY or ALL of an array. */
export const freeTextPattern = ({ kind, name, lexpr, rexpr }: A_Expr, scope: Scope): Value | undefined => {
  const operator = lastName(name);
  if (!LIKE_OPERATOR.test(operator) || !lexpr || !rexpr) return undefined;
  const text = translate(lexpr, scope);
  if (!isOpenValue(text, scope)) return undefined;
  const isOfArray = kind === 'AEXPR_OP_ANY' || kind === 'AEXPR_OP_ALL';
  const nodes = isOfArray ? as('A_ArrayExpr', rexpr)?.elements : [rexpr];
  if (!nodes) throw notForFreeText('LIKE', rexpr);
  const tests = nodes.map((node) => likeTest(text.expression, operator, checkedPattern(node, scope)));
  return booleanValue(kind === 'AEXPR_OP_ALL' && tests.length > 1 ? call('and', ...tests) : or(...tests));
};
