/**
 * The functions and patterns of free text (ADR 0115). Where the values are known, as those of a
 * list or under WHERE code IN (...), `evaluate` takes any function instead.
 */
import type { A_Expr, Node } from 'libpg-query';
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
import { booleanValue, call, constant, constantIn, integer, isWhole, not, or, type Value } from '../algebra/value.ts';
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

const textIn = (value: Value | undefined): string | undefined => {
  const text = value && (value.type === 'text' || value.type === 'unknown') ? constantIn(value.expression) : undefined;
  return typeof text === 'string' ? text : undefined;
};
const numberIn = (value: Value | undefined): number =>
  value && isWhole(value.type) ? Number(constantIn(value.expression) ?? Number.NaN) : Number.NaN;
const asCount = (count: number, least = 0): Expression =>
  integer(Math.max(least, Math.min(count, MAX_TEXT_CHARACTERS + 1)));
const asText = (expression: Expression): Value => ({ expression, type: 'text' });

/** Undefined if the plan can't compute it for these further arguments. */
type Translation = (text: Expression, others: readonly Value[]) => Value | undefined;

const plain =
  (op: TextFunction): Translation =>
  (text, others) =>
    others.length === 0 ? { expression: call(op, text), type: op === 'length' ? 'integer' : 'text' } : undefined;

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

const escaped = (text: string): string => text.replaceAll(/[\\%_]/g, '\\$&');

const FUNCTIONS = new Map<string, Translation>([
  ['lower', plain('lower')],
  ['upper', plain('upper')],
  ['btrim', plain('trim')],
  ['length', plain('length')],
  ['char_length', plain('length')],
  ['character_length', plain('length')],
  ['substring', substring],
  ['substr', substring],
  ['split_part', splitPart],
  ['replace', replace],
  ['left', (text, [count]) => textPart(text, 1, numberIn(count))],
  [
    'right',
    (text, [count]) => (numberIn(count) >= 0 ? asText(call('right', text, asCount(numberIn(count)))) : undefined),
  ],
  [
    'starts_with',
    (text, [given]) => {
      const prefix = textIn(given);
      return prefix === undefined
        ? undefined
        : booleanValue(call('like', text, constant('text', `${escaped(prefix)}%`)));
    },
  ],
]);

/** Undefined unless the node calls one of these functions on free text. */
export const freeTextFunction = (node: Node, scope: Scope): Value | undefined => {
  const functionCall = as('FuncCall', node);
  const translation = functionCall && FUNCTIONS.get(functionName(functionCall));
  const [first, ...others] = functionCall?.args ?? [];
  const text = translation && first && translate(first, scope);
  if (!text || !isOpenValue(text, scope)) return undefined;
  return translation(
    text.expression,
    others.map((other) => translate(other, scope)),
  );
};

/** A slice maps one character at a time, so a Greek word has no final sigma there. */
const lowered = (text: string): string =>
  text.replaceAll(/./gsu, (one) => String.fromCodePoint(one.toLowerCase().codePointAt(0)!));

/** Undefined unless it is LIKE or ILIKE of free text, alone or with ANY or ALL of an array. */
export const freeTextPattern = ({ kind, name, lexpr, rexpr }: A_Expr, scope: Scope): Value | undefined => {
  const operator = lastName(name);
  if (!/^!?~~\*?$/.test(operator) || !lexpr || !rexpr) return undefined;
  const text = translate(lexpr, scope);
  if (!isOpenValue(text, scope)) return undefined;
  const isOfArray = kind === 'AEXPR_OP_ANY' || kind === 'AEXPR_OP_ALL';
  const nodes = isOfArray ? as('A_ArrayExpr', rexpr)?.elements : [rexpr];
  if (!nodes) throw notForFreeText('LIKE', rexpr);
  const tests = nodes.map((node) => {
    const pattern = textIn(translate(node, scope));
    if (pattern === undefined) throw notForFreeText('LIKE', node);
    const parts = patternParts(pattern);
    if (!parts) throw new Refusal('SqlInvalid', 'The pattern ends with a backslash. Write two for one.', node);
    if (floatingPlaces(parts) > MAX_FLOATING_PLACES) {
      const message = `A pattern has at most ${MAX_FLOATING_PLACES} _ behind a %. Write \\_ for the character itself, or test length() too.`;
      throw new Refusal('SqlTooLarge', message, node);
    }
    const matches = operator.endsWith('*')
      ? call('like', call('lower', text.expression), constant('text', lowered(pattern)))
      : call('like', text.expression, constant('text', pattern));
    return operator.startsWith('!') ? not(matches) : matches;
  });
  return booleanValue(kind === 'AEXPR_OP_ALL' && tests.length > 1 ? call('and', ...tests) : or(...tests));
};
