/** Free text, whose values nobody lists, and the functions that a plan has for it (ADR 0115). */

/** A plan sees so many characters of a text, which bounds the cost of each step. */
export const MAX_TEXT_CHARACTERS = 128;

/** It is longer than any text of a plan and sorts after all. It stands for those without a name. */
export const UNNAMED_TEXT = '\u{10FFFF}'.repeat(MAX_TEXT_CHARACTERS + 1);

/**
 * The first argument is a free text, and all others are constants. NULL gives NULL.
 *
 *   lower, upper   map each character by Unicode
 *   trim           takes spaces off both ends
 *   length         counts characters
 *   substring      a text, the place of the first character from 1 on, and a count
 *   right          a text and a count
 *   like           a text and a pattern, in which a backslash escapes the next character
 *   splitPart      a text, a delimiter, and the number of a part from 1 on; '' if there is none
 *   replace        a text, a text to seek, and one of no more characters to put in its place
 *   toNumber       the decimal that the text spells, or NULL
 */
export const textFunctions = [
  'lower',
  'upper',
  'trim',
  'length',
  'substring',
  'right',
  'like',
  'splitPart',
  'replace',
  'toNumber',
] as const;
export type TextFunction = (typeof textFunctions)[number];

export const isTextFunction = (op: string): op is TextFunction => textFunctions.some((name) => name === op);

const taking =
  (result: 'text' | 'integer' | 'decimal' | 'boolean', ...wanted: readonly string[]) =>
  (types: readonly string[]) =>
    types.join() === ['text', ...wanted].join() ? result : undefined;

export const TEXT_RESULT_TYPES = {
  lower: taking('text'),
  upper: taking('text'),
  trim: taking('text'),
  length: taking('integer'),
  substring: taking('text', 'integer', 'integer'),
  right: taking('text', 'integer'),
  like: taking('boolean', 'text'),
  splitPart: taking('text', 'text', 'integer'),
  replace: taking('text', 'text', 'text'),
  toNumber: taking('decimal'),
} satisfies Record<TextFunction, unknown>;

export const MAX_SOUGHT_CHARACTERS = 16;

/** The limits keep a search cheap, and let no text grow beyond what a plan sees. */
export const canSeek = (sought: unknown, replacement: unknown = ''): boolean => {
  if (typeof sought !== 'string' || typeof replacement !== 'string') return false;
  const { length } = Array.from(sought);
  return length > 0 && length <= MAX_SOUGHT_CHARACTERS && Array.from(replacement).length <= length;
};

export const isFreeText = ({ type, values }: { readonly type: string; readonly values?: unknown }): boolean =>
  type === 'text' && !values;

export type PatternPart = '%' | '_' | { readonly character: string };

/** Undefined if the pattern ends with a backslash that escapes nothing. */
export const patternParts = (pattern: string): readonly PatternPart[] | undefined => {
  const tokens = pattern.match(/\\.|./gsu) ?? [];
  if (tokens.at(-1) === '\\') return undefined;
  return tokens.map((token) => (token === '%' || token === '_' ? token : { character: token.replace(/^\\/, '') }));
};

/** Each `_` behind a `%` doubles the states that a matcher needs. */
export const MAX_FLOATING_PLACES = 3;

export const floatingPlaces = (parts: readonly PatternPart[]): number =>
  parts.filter((part, i) => part === '_' && parts.lastIndexOf('%', i) >= 0).length;

/** The text with which all matches begin, if the pattern asks for nothing else. */
export const prefixOf = (parts: readonly PatternPart[]): string | undefined => {
  const characters = parts.flatMap((part) => (typeof part === 'string' ? [] : [part.character]));
  return parts.at(-1) === '%' && characters.length === parts.length - 1 ? characters.join('') : undefined;
};
