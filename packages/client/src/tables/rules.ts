/**
 * Reads a column's settings in a table file into its derivation rule, which says how the column's
 * values follow from a stored field. For example, `{ groups: { hot: [tea, coffee] } }` becomes a
 * rule of kind `bucket`. Each function throws LineFault.
 */
import type { DerivationRule } from '@scs/protocol/catalogue';
import { nearestName } from '@scs/protocol/core';
import { entriesOf, integerOf, itemsOf, LineFault, optional, textOf, wordOf, type Item } from './items.ts';

export type Settings = ReadonlyMap<string, Item>;

/** The shortest length of each period, in days. */
export const PERIOD_DAYS: ReadonlyMap<string, number> = new Map(
  Object.entries({ day: 1, week: 7, month: 28, quarter: 90, year: 365 }),
);
/** A list with fractions is stored with places to spare, so that it can grow without an import. */
export const LIST_PLACES = 6;

const TYPES = ['integer', 'decimal', 'boolean', 'date', 'timestamp', 'text', 'key'] as const;
/** Type names from other systems, and what an error suggests in their place. */
const SYNONYMS: readonly { readonly pattern: RegExp; readonly advice: string }[] = [
  { pattern: /^(small|big)?int\d*$/i, advice: 'integer' },
  { pattern: /^(float\d*|double.*|real|numeric.*|number|decimal.*)$/i, advice: '{ type: decimal, places: 2 }' },
  { pattern: /^(string|(var)?char.*)$/i, advice: 'text, or list its values' },
  { pattern: /^bool$/i, advice: 'boolean' },
  { pattern: /^(datetime|timestamp.+)$/i, advice: 'timestamp' },
  { pattern: /^(identifier|email|phone)$/i, advice: '{ identifier: email }, with email, phone or code' },
];

export const typeOf = (item: Item): (typeof TYPES)[number] => {
  const written = textOf(item, 'age: integer');
  const type = TYPES.find((one) => one === written);
  if (type) return type;
  const synonym = SYNONYMS.find(({ pattern }) => pattern.test(written));
  const advice =
    synonym?.advice ?? nearestName(written.toLowerCase(), TYPES) ?? `one of ${TYPES.join(', ')}, or a list in [ ]`;
  throw new LineFault(item, `there is no type ${written}; write ${advice}`);
};

export const placesOf = (settings: Settings, column: Item): number => {
  const item = settings.get('places');
  if (!item)
    throw new LineFault(column, 'a decimal needs its digits after the point, as in { type: decimal, places: 2 }');
  const places = integerOf(item, 'places: 2');
  if (places < 1 || places > 9)
    throw new LineFault(item, 'places runs from 1 to 9; for whole numbers write type: integer');
  return places;
};

const NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?$/;
/** Returns the number's shortest text: `2.5` for `2.50`, `3` for `3.0`, and `0` for `-0`. */
const numberOf = (item: Item): string => {
  if (item.kind !== 'text' || !NUMBER.test(item.text))
    throw new LineFault(item, 'write a number with digits and a point alone, as in 1500 or -0.25');
  return item.text
    .replace(/(\.\d*?)0+$/, '$1')
    .replace(/\.$/, '')
    .replace(/^-0$/, '0');
};

const distinct = (items: readonly Item[], read: (item: Item) => string): string[] => {
  const values = new Set<string>();
  for (const item of items) {
    const value = read(item);
    if (values.has(value))
      throw new LineFault(item, `${value} is listed twice; keep one, and put a text with a comma in quotes`);
    values.add(value);
  }
  return [...values];
};
const listedText = (item: Item): string => {
  if (item.kind !== 'text')
    throw new LineFault(item, 'a list holds single values; put a text with a colon or brackets in quotes');
  if (item.isPlain && /^(null|Null|NULL|~)$/.test(item.text))
    throw new LineFault(
      item,
      `a missing value needs no entry; leave ${item.text} out, or put it in quotes if it is a text`,
    );
  return item.text;
};
export const textsOf = (item: Item): string[] => distinct(itemsOf(item, '[red, green]'), listedText);

/** Without a type, `250.00` could be a number or a code, and only the user knows which. */
const unambiguousNumber = (item: Item): string => {
  const number = numberOf(item);
  if (item.kind === 'text' && item.text !== number)
    throw new LineFault(
      item,
      `${item.text} could be a number or a text; write ${number} for the number, or "${item.text}" for the text`,
    );
  return number;
};

const otherwiseOf = (settings: Settings): { otherwise?: string } =>
  optional(settings, 'otherwise', (item) => textOf(item, 'otherwise: other'));

interface Reading {
  readonly rule: DerivationRule;
  /** The further settings that a column with this rule may have. */
  readonly keys: readonly string[];
}
/** `item` is the value of the setting that chose the reader, and `from` is the field's name. */
type Reader = (item: Item, settings: Settings, from: string) => Reading;
/** The further settings of a column whose values form a fixed set of groups. */
const GROUPED = ['groupable', 'finest'];

/** Reads a list of texts or of numbers. Without a `type`, the way they are written decides. */
const readValues: Reader = (item, settings, from) => {
  const items = itemsOf(item, 'values: [red, green]');
  if (items.length === 0) throw new LineFault(item, 'list at least one value, or write text');
  const typeItem = settings.get('type');
  const type = typeItem && wordOf(typeItem, 'the type of a list', ['text', 'integer', 'decimal']);
  const areNumbers = items.every((one) => one.kind === 'text' && one.isPlain && NUMBER.test(one.text));
  if (type === 'text' || (!type && !areNumbers))
    return {
      rule: { kind: 'values', from, values: textsOf(item), ...otherwiseOf(settings) },
      keys: ['type', 'otherwise', ...GROUPED],
    };
  const numbers = distinct(items, type ? numberOf : unambiguousNumber);
  const looksDecimal = settings.has('places') || numbers.some((number) => number.includes('.'));
  const keys = ['type', 'unit', 'groupable'];
  if (type === 'integer' || (!type && !looksDecimal))
    return { rule: { kind: 'listedNumbers', from, values: numbers }, keys };
  const places = settings.has('places') ? placesOf(settings, item) : LIST_PLACES;
  return { rule: { kind: 'listedNumbers', from, places, values: numbers }, keys: [...keys, 'places'] };
};

const readGroups: Reader = (item, settings, from) => {
  const buckets = [...entriesOf(item, 'groups: { hot: [tea, coffee] }')].map(([name, list]) => ({
    name,
    values: textsOf(list),
  }));
  return { rule: { kind: 'bucket', from, buckets, ...otherwiseOf(settings) }, keys: ['otherwise', ...GROUPED] };
};

const readBands: Reader = (item, settings, from) => {
  const example = '{ below: child, bands: { adult: 18, senior: 65 } }';
  const below = settings.get('below');
  if (!below) throw new LineFault(item, `name the band below the first bound, as in ${example}`);
  const bands = [...entriesOf(item, example)].map(([name, bound]) => ({ name, atLeast: integerOf(bound, example) }));
  return { rule: { kind: 'threshold', from, below: textOf(below, example), bands }, keys: ['below', 'finest'] };
};

const rangeOf = (item: Item): { low: string; high: string } => {
  const [low, high, more] = itemsOf(item, 'range: [0, 110]');
  if (!low || !high || more)
    throw new LineFault(item, 'a range has two numbers without commas in them, as in range: [0, 1500]');
  return { low: numberOf(low), high: numberOf(high) };
};

const readType: Reader = (item, settings, from) => {
  const type = typeOf(item);
  switch (type) {
    case 'integer':
      return settings.has('range')
        ? {
            rule: { kind: 'number', from, ...optional(settings, 'range', rangeOf) },
            keys: ['range', 'heaviest', 'unit', 'key'],
          }
        : { rule: { kind: 'aggregate', from, unit: 'number' }, keys: ['range', 'heaviest', 'unit', 'measure', 'key'] };
    case 'decimal':
      return {
        rule: { kind: 'number', from, places: placesOf(settings, item), ...optional(settings, 'range', rangeOf) },
        keys: ['places', 'range', 'heaviest', 'unit'],
      };
    case 'boolean':
      return { rule: { kind: 'nullableBoolean', from }, keys: ['groupable'] };
    case 'date':
      return { rule: { kind: 'aggregate', from, unit: 'day' }, keys: ['finest', 'period'] };
    case 'timestamp':
      return { rule: { kind: type, from }, keys: ['finest'] };
    case 'text':
      return { rule: { kind: type, from }, keys: ['groupable', 'common', 'key', 'long'] };
    case 'key':
      return { rule: { kind: type, from }, keys: [] };
  }
};

/** The first of these settings that a column has decides its kind. */
export const READERS: Readonly<Record<string, Reader>> = {
  values: readValues,
  groups: readGroups,
  bands: readBands,
  trueFor: (item, _, from) => ({ rule: { kind: 'boolean', from, values: textsOf(item) }, keys: GROUPED }),
  hash: (item, _, from) => ({ rule: { kind: 'hash', from, groups: integerOf(item, 'hash: 10') }, keys: ['finest'] }),
  type: readType,
};
