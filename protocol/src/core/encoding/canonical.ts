/**
 * The canonical encoding is JSON with sorted keys, no spaces and only integers (rule X2). A bigint
 * is written "#123", and a string that starts with "#" gets a second one. State, commands and
 * blocks use it. Data that Move also reads uses BCS instead (E3).
 */
import { equalBytes, fromUtf8, utf8 } from './bytes.ts';

export type Canonical =
  | null
  | boolean
  | number
  | bigint
  | string
  | readonly Canonical[]
  | { readonly [key: string]: Canonical | undefined };

/**
 * Matches text that JSON need not escape: no quotes, backslashes, control characters or surrogates.
 */
const PLAIN = /^[ !#-[\]-\ud7ff\ue000-\uffff]*$/;
const quoted = (text: string): string => (PLAIN.test(text) ? `"${text}"` : JSON.stringify(text));

const isSorted = (keys: readonly string[]): boolean => {
  for (let i = 1; i < keys.length; i++) if (keys[i - 1]! > keys[i]!) return false;
  return true;
};

const writeList = (items: readonly Canonical[]): string => {
  let text = '[';
  for (let i = 0; i < items.length; i++) text += i === 0 ? write(items[i]) : `,${write(items[i])}`;
  return `${text}]`;
};
const writeObject = (object: { readonly [key: string]: Canonical | undefined }): string => {
  const keys = Object.keys(object);
  let text = '';
  // Without a comparator, `toSorted` orders by UTF-16 code units.
  for (const key of isSorted(keys) ? keys : keys.toSorted()) {
    const value = object[key];
    if (value === undefined) continue;
    const separator = text === '' ? '' : ',';
    text += `${separator}${quoted(key)}:${write(value)}`;
  }
  return `{${text}}`;
};

/**
 * This is a hot path for the masters, so it uses loops and one string rather than arrays of parts.
 */
const write = (value: Canonical | undefined): string => {
  switch (typeof value) {
    case 'string':
      return quoted(value.startsWith('#') ? `#${value}` : value);
    case 'bigint':
      return `"#${value}"`;
    case 'number':
      if (!Number.isSafeInteger(value) || Object.is(value, -0)) throw new RangeError(`not a safe integer: ${value}`);
      return String(value);
    case 'boolean':
      return String(value);
    case 'undefined':
      throw new RangeError('undefined has no canonical form');
    default:
      if (value === null) return 'null';
      return Array.isArray(value)
        ? writeList(value)
        : writeObject(value as { readonly [key: string]: Canonical | undefined });
  }
};

/**
 * Encodes a value canonically, omitting undefined fields. Throws RangeError on floats and on
 * undefined list items.
 */
export const encodeCanonical = (value: unknown): Uint8Array => utf8(write(value as Canonical));

const hasBackslashInKey = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  Object.entries(value).some(([key, item]) => key.includes('\\') || hasBackslashInKey(item));

/** Matches a JSON string with its quotes, and then the colon if that string is a key. */
const STRING_OR_KEY = /("[^"\\]*(?:\\.[^"\\]*)*")(\s*:)?/g;

/** Parses `{"a":5,"b":6}` as `{"0":5,"1":6}`, and then puts the real keys back. */
const parseWithNumberedKeys = (text: string): unknown => {
  const keys: unknown[] = [];
  const numbered = text.replaceAll(STRING_OR_KEY, (match, literal: string, colon?: string) => {
    if (!colon) return match;
    const number = keys.length;
    keys.push(JSON.parse(literal));
    return `"${number}":`;
  });
  return JSON.parse(numbered, (_, item: unknown): unknown => {
    if (typeof item !== 'object' || item === null || Array.isArray(item)) return item;
    return Object.fromEntries(Object.entries(item).map(([number, field]) => [keys[Number(number)], field]));
  });
};

/**
 * Works around a bug in JSON.parse of Node 24. Once that has read `{"a":1,"\\":1}`, it reads
 * `{"a":1,"\n":1}` as the same: it compares keys that it knows with the text before unescaping.
 * Such a wrong key always has a backslash.
 */
const parseJson = (text: string): unknown => {
  const value: unknown = JSON.parse(text);
  const mayHaveWrongKey = text.includes('\\') && hasBackslashInKey(value);
  return mayHaveWrongKey ? parseWithNumberedKeys(text) : value;
};

/** A bigint has no leading zeros and at most 78 digits, which is enough for 256 bits. */
const ENCODED_BIGINT = /^#(?:0|-?[1-9]\d{0,77})$/;
const reviveString = (text: string): string | bigint => {
  if (!text.startsWith('#')) return text;
  if (text.startsWith('##')) return text.slice(1);
  if (!ENCODED_BIGINT.test(text)) throw new RangeError('malformed integer');
  return BigInt(text.slice(1));
};
/** Converts encoded bigints in place. A reviver in JSON.parse is several times slower. */
const revive = (value: unknown): unknown => {
  if (typeof value === 'string') return reviveString(value);
  if (typeof value !== 'object' || value === null) return value;
  const items = value as Record<string, unknown>;
  for (const key of Object.keys(items)) {
    const item = items[key];
    if (typeof item === 'string') {
      if (item.startsWith('#')) items[key] = reviveString(item);
    } else revive(item);
  }
  return value;
};

/**
 * Decodes and parses the bytes, and checks that the result encodes to the same bytes. Otherwise
 * fields that the schema drops or fills in would escape the digest. Throws RangeError, SyntaxError
 * or the errors of `parse`.
 */
export const decodeCanonicalAs = <T>(parse: (value: unknown) => T, bytes: Uint8Array): T => {
  const text = fromUtf8(bytes);
  const value = parse(revive(parseJson(text)));
  if (write(value as Canonical) !== text) throw new RangeError('not in canonical form');
  return value;
};

/** Decodes without checks. Use it only for bytes from `encodeCanonical`, such as local state. */
export const decodeTrusted = (bytes: Uint8Array): unknown => revive(parseJson(fromUtf8(bytes)));

/** Inverts `encodeCanonical`. Throws RangeError or SyntaxError on non-canonical input. */
export const decodeCanonical = (bytes: Uint8Array): unknown => decodeCanonicalAs((value) => value, bytes);

export const isCanonicallyEqual = (a: unknown, b: unknown): boolean =>
  equalBytes(encodeCanonical(a), encodeCanonical(b));
