/**
 * Reads a record's columns as SQL values. A column's rule says how it derives from a stored field,
 * and which values it may have. The rule is enforced here, whatever was stored (rules S1, X3).
 *
 * `known` is 0 for NULL, and `masked(x, flag)` is x where the flag is 1, and else 0. The decoding
 * `listed` gives a text's place in a list from 1 on, or 0 if the list lacks the text.
 */
import { groupNames, scaledNumber } from '@scs/protocol/catalogue';
import { DECIMAL_DIGITS, type ColumnSource } from '@scs/protocol/sql';
import { word, type Decoding, type Person, type Word } from '../kernel/for-operators.ts';
import { pointerRange } from './free-text.ts';
import { ascending, lookUp, mapped, rankAmong } from './search.ts';
import { boolean, codesOf, DAYS, sortedTexts, TIMESTAMPS, type Value } from './values.ts';
import { all, clamp, literal, masked, ONE_WORD, spanning, times, whole, wordOf, type Range } from './whole.ts';

type Rule<Kind> = Extract<ColumnSource['derivation'], { kind: Kind }>;
type Read = (decoding: Decoding) => ReturnType<Person['column']>;

const integerIn = (range: Range, read: Read): Value => {
  const { number, known } = read({ kind: 'integer' });
  const clamped = clamp(whole([number], ONE_WORD), range);
  // A NULL is read as 0, and must stay 0 even if the clamp has moved it.
  const keepsZero = range.low <= 0n && range.high >= 0n;
  return { type: 'integer', ...masked(clamped, keepsZero ? 1 : known), known };
};

const listedInteger = (listed: readonly bigint[], read: Read): Value => {
  const stored = integerIn(ONE_WORD, read);
  const isListed = mapped(stored, new Map(listed.map((number) => [number, 1])), 0);
  const known = all(stored.known, isListed);
  const range = spanning(...listed.map(literal));
  return { type: 'integer', ...masked(whole(stored.words, range), known), known };
};

/** A number as it is stored, in units of its last decimal place. */
const storedNumber = (rule: Rule<'number' | 'listedNumbers'>, read: Read): Value => {
  const scaled = (text: string): bigint => scaledNumber(text, rule.places);
  if (rule.kind === 'listedNumbers') return listedInteger(rule.values.map(scaled), read);
  if (!rule.range) return integerIn(ONE_WORD, read);
  return integerIn({ low: scaled(rule.range.low), high: scaled(rule.range.high) }, read);
};

const declaredNumber = (rule: Rule<'number' | 'listedNumbers'>, read: Read): Value => {
  const stored = storedNumber(rule, read);
  if (!rule.places) return stored;
  return { ...stored, type: 'decimal', ...times(stored, literal(10n ** BigInt(DECIMAL_DIGITS - rule.places))) };
};

const day = (read: Read): Value => {
  const stored = read({ kind: 'day' });
  // One unsigned comparison checks both ends of the range.
  const isInCalendar = word.isBelow(word.subtract(stored.number, DAYS.low), DAYS.high - DAYS.low + 1n);
  const known = all(stored.known, isInCalendar);
  return { type: 'date', ...masked(whole([stored.number], DAYS), known), known };
};

/** The text `labels[index]` of the rule. A label that is undefined stands for NULL. */
const labelled = (rule: ColumnSource['derivation'], index: Word, labels: readonly (string | undefined)[]): Value => {
  const texts = sortedTexts(groupNames(rule));
  const codes = codesOf(texts);
  const table = labels.map((label) => BigInt(label === undefined ? 0 : codes.get(label)!));
  const code = wordOf(lookUp(index, table));
  const known = labels.includes(undefined) ? word.isLess(0, code) : 1;
  return { type: 'text', words: [code], low: 0n, high: BigInt(texts.length), known, texts };
};

const inGroup = (rule: Rule<'threshold' | 'hash'>, group: Word, known: Word): Value =>
  labelled(rule, word.select(known, word.add(group, 1), 0), [undefined, ...groupNames(rule)]);

const isOneOf = (texts: readonly string[], read: Read): Value =>
  boolean(word.isLess(0, read({ kind: 'listed', texts }).number));

/** The tests of `scannedEquality`. Their key is a value's words, which its copies share. */
const scanTests = new WeakMap<Value['words'], (text: string) => Word | undefined>();

/**
 * A flag from the scan for `value = text`, if the value is a record's own listed text. Most
 * statements ask for one value of a long list, and need not find all others.
 */
export const scannedEquality = (value: Value, text: string): Word | undefined => scanTests.get(value.words)?.(text);

const listedText = (rule: Rule<'values' | 'bucket'>, read: Read): Value => {
  const labels = new Map(
    rule.kind === 'bucket'
      ? rule.buckets.flatMap(({ name, values }) => values.map((value) => [value, name]))
      : sortedTexts(rule.values).map((value) => [value, value]),
  );
  const placeAmong = (texts: readonly string[]): Word => read({ kind: 'listed', texts }).number;
  const value = labelled(rule, placeAmong([...labels.keys()]), [rule.otherwise, ...labels.values()]);
  if (rule.kind === 'values')
    scanTests.set(value.words, (text) =>
      labels.has(text) && text !== rule.otherwise ? placeAmong([text]) : undefined,
    );
  return value;
};

/** Returns a source's value in one record. `table` is the index of the source's table. */
export const sourceValue = (person: Person, source: ColumnSource, table: number, row: Word): Value => {
  const { derivation: rule, hashKey = '' } = source;
  const { from } = rule;
  const read: Read = (decoding) => person.column({ ...decoding, table, from }, row);
  // A link without a field asks only whether the linked row exists. Read that as a flag, because an
  // integer would take 64 bits in each sort of the records.
  if (source.linked && !source.linked.field) return isOneOf(['1'], read);
  switch (rule.kind) {
    case 'number':
    case 'listedNumbers':
      return declaredNumber(rule, read);
    case 'nullableBoolean':
      return { ...integerIn({ low: 0n, high: 1n }, read), type: 'boolean' };
    case 'timestamp':
      return { ...integerIn(TIMESTAMPS, read), type: 'timestamp' };
    case 'aggregate':
      return rule.unit === 'day' ? day(read) : integerIn(ONE_WORD, read);
    case 'boolean':
      return isOneOf(sortedTexts(rule.values), read);
    case 'values':
    case 'bucket':
      return listedText(rule, read);
    case 'threshold': {
      const stored = integerIn(ONE_WORD, read);
      const edges = rule.bands.map(({ atLeast }) => BigInt(atLeast)).toSorted(ascending);
      return inGroup(rule, rankAmong(stored, edges), stored.known);
    }
    case 'hash': {
      const { number, known } = read({ kind: 'hashGroup', key: hashKey, groups: rule.groups });
      return inGroup(rule, number, known);
    }
    case 'text':
    case 'key': {
      const { kind } = rule;
      // Nearly every use of a key needs its digest anyway.
      const known =
        kind === 'key'
          ? read({ kind, steps: [], view: { kind: 'digest' } }).known
          : read({ kind, steps: [], view: { kind: 'isPresent' } }).number;
      const open = { person, origins: [{ of: { kind, table, from }, steps: [] }] };
      return { type: kind, ...whole([row], pointerRange(1)), known, open };
    }
  }
};
