/** Recognizes the numbers of invoices and orders by their values, whatever their heading. */
import { mayBeMoney } from '@scs/protocol/catalogue';
import { noteOf } from '@scs/protocol/core';
import { isPersonHeading, isPresent, wordsOf } from '@scs/ingest';
import type { Evidence, InferredColumn } from './inferred-column.ts';
import { QUANTITY_WORD } from './numbers.ts';
import { personalByContent, personalByHeading } from './personal.ts';

export const KEY_NOTE = noteOf('column-is-key', 'is a key: no two people share a value');

/** A key needs this many distinct values. Fewer values could be unshared by mere chance. */
const MIN_VALUES = 200;
/**
 * Numbers count as serial if random numbers would collide at least this often. With ten expected
 * collisions, the chance of seeing none is e^-10, or 1 in 22,000.
 */
const MIN_EXPECTED_PAIRS = 10;
/** A word with a digit, perhaps after a word of letters: "A-17" or "Invoice 17". */
const CODE = /^(\p{L}+ )?\S*\d\S*$/u;
/** Captures what stands before a number: "C" in C536379, and "" in 536379. */
const PREFIXED_NUMBER = /^(\D*)\d+$/;
const FRACTION = /^-?\d+[.,]\d+$/;
/** Numbers of so many digits, all of one length, are codes even if they lie far apart. */
const CODE_DIGITS = 7;

const cellsOf = ({ values }: Evidence): string[] => values.map(({ value }) => value).filter(isPresent);

const mayBeKey = ({ isShared, isDisclosed, distinct, heading }: Evidence): boolean =>
  !isShared && !isDisclosed && distinct >= MIN_VALUES && !isPersonHeading(heading);

const namesQuantity = ({ name, heading }: Evidence): boolean => {
  const words = wordsOf(heading);
  // A final "number" is ignored: "invoice number" is a key, while "number of items" is a count.
  const telling = words.at(-1)?.startsWith('num') ? words.slice(0, -1) : words;
  return mayBeMoney(name, false) || telling.some((word) => QUANTITY_WORD.test(word));
};

/** Whether numbers that no two people share were handed out, and don't just happen to differ. */
const hasSerialNumbers = (column: Evidence): boolean => {
  if (namesQuantity(column)) return false;
  const cells = cellsOf(column);
  if (!cells.every((cell) => /^\d+$/.test(cell))) return false;
  if (cells.every(({ length }) => length >= CODE_DIGITS && length === column.longest)) return true;
  const span = Math.max(...cells.map(Number)) - Math.min(...cells.map(Number));
  // As in the birthday problem, n random numbers within a span have n² / (2 × span) equal pairs.
  const expectedPairs = column.distinct ** 2 / (2 * span);
  return expectedPairs >= MIN_EXPECTED_PAIRS;
};

/** Whether most texts look like codes. Not all must, since a random code may have no digit. */
const hasCodes = (column: Evidence): boolean => {
  const cells = cellsOf(column);
  const isPersonal = personalByHeading(column.heading)?.isLeftOut || personalByContent(column.values)?.isLeftOut;
  return !isPersonal && 2 * cells.filter((cell) => CODE.test(cell)).length > cells.length;
};

/**
 * Whether the numbers have different prefixes, which may carry a meaning. For example, a C may mark
 * the number of a cancelled invoice.
 */
export const hasTellingPrefixes = (column: Evidence): boolean => {
  if (!mayBeKey(column) || column.written.length !== 1) return false;
  const prefixes = column.written[0]!.cells.map((cell) => PREFIXED_NUMBER.exec(cell)?.[1]);
  const allAreNumbered = !prefixes.includes(undefined);
  return allAreNumbered && new Set(prefixes).size > 1;
};

/**
 * Marks a column of serial numbers or codes as a key. The column keeps its type, so that a
 * statement can still match or compare its values.
 */
export const withKeyHint = (column: Evidence, inferred: InferredColumn): InferredColumn => {
  const { rule } = inferred;
  if (!mayBeKey(column)) return inferred;
  // Fractions suggest measurements that became text because of a cell such as "pending". Their
  // values may be unique too, but they are no key.
  const hasFractions = cellsOf(column).some((cell) => FRACTION.test(cell));
  if (rule?.kind === 'text' && !hasFractions && hasCodes(column))
    return { rule, hints: { key: true }, notes: [KEY_NOTE] };
  if (rule?.kind !== 'number' || rule.places || !hasSerialNumbers(column)) return inferred;
  // A range would clamp the numbers of later deliveries to one value.
  const keyRule = column.isProposal ? { kind: rule.kind, from: rule.from } : rule;
  return { ...inferred, rule: keyRule, hints: { key: true }, notes: [...inferred.notes, KEY_NOTE] };
};
