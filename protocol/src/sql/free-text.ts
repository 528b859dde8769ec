/** Free text, whose values nobody lists, and the limits of its functions (docs/design/plans.md, "Free text"). */

/** A plan sees so many characters of a text, which bounds the cost of each step. */
export const MAX_TEXT_CHARACTERS = 128;

/** Stands for every text that the plan does not name. It is longer than any, and sorts last. */
export const UNNAMED_TEXT = '\u{10FFFF}'.repeat(MAX_TEXT_CHARACTERS + 1);

export const MAX_SOUGHT_CHARACTERS = 16;

/**
 * Whether `replace` or `splitPart` may search for this text. The limits keep a search cheap, and
 * let no text grow beyond what a plan sees.
 */
export const canSeek = (sought: unknown, replacement: unknown = ''): boolean => {
  if (typeof sought !== 'string' || typeof replacement !== 'string') return false;
  const { length } = Array.from(sought);
  return length > 0 && length <= MAX_SOUGHT_CHARACTERS && Array.from(replacement).length <= length;
};

export const isFreeText = ({ type, values }: { readonly type: string; readonly values?: unknown }): boolean =>
  type === 'text' && !values;

export type PatternPart = '%' | '_' | { readonly character: string };

/**
 * Splits a LIKE pattern into wildcards and literal characters. Undefined if the pattern ends with a
 * backslash that escapes nothing.
 */
export const patternParts = (pattern: string): readonly PatternPart[] | undefined => {
  const tokens = pattern.match(/\\.|./gsu) ?? [];
  if (tokens.at(-1) === '\\') return undefined;
  return tokens.map((token) => (token === '%' || token === '_' ? token : { character: token.replace(/^\\/, '') }));
};

/** Each `_` behind a `%` doubles the states that a matcher needs. */
export const MAX_FLOATING_PLACES = 3;

/** Counts the `_` wildcards that come after a `%`. */
export const floatingPlaces = (parts: readonly PatternPart[]): number =>
  parts.filter((part, i) => part === '_' && parts.lastIndexOf('%', i) >= 0).length;

/** The text with which all matches begin, if the pattern asks for nothing else. */
export const prefixOf = (parts: readonly PatternPart[]): string | undefined => {
  const characters = parts.flatMap((part) => (typeof part === 'string' ? [] : [part.character]));
  return parts.at(-1) === '%' && characters.length === parts.length - 1 ? characters.join('') : undefined;
};
