/** Recognizes the numbers of invoices and orders by their values, whatever their heading. */
import { mayBeMoney } from '@scs/protocol/catalogue';
import { noteOf } from '@scs/protocol/core';
import { isPersonHeading, isPresent, wordsOf } from '@scs/ingest';
import type { Evidence, InferredColumn } from './inferred-column.ts';
import { QUANTITY_WORD } from './numbers.ts';
import { personalByContent, personalByHeading } from './personal.ts';

export const KEY_NOTE = noteOf('column-is-key', 'is a key: no two people share a value');

/** Among fewer values, it says little that no two people share one. */
const MIN_VALUES = 200;
/** Where chance should make so many pairs of numbers equal, it makes none once in 22,000. */
const MIN_EXPECTED_PAIRS = 10;
const CODE = /^(\p{L}+ )?\S*\d\S*$/u;
/** Numbers of so many digits, all of one length, are codes even if they lie far apart. */
const CODE_DIGITS = 7;

const cellsOf = ({ values }: Evidence): string[] => values.map(({ value }) => value).filter(isPresent);

const mayBeKey = ({ isShared, isDisclosed, distinct, heading }: Evidence): boolean =>
  !isShared && !isDisclosed && distinct >= MIN_VALUES && !isPersonHeading(heading);

const hasSerialNumbers = (column: Evidence): boolean => {
  const { name, heading, distinct } = column;
  // The word "number" ends the heading of a key, and begins that of a count.
  const words = wordsOf(heading).filter((word, i, all) => i < all.length - 1 || !word.startsWith('num'));
  if (mayBeMoney(name, false) || words.some((word) => QUANTITY_WORD.test(word))) return false;
  const cells = cellsOf(column);
  if (!cells.every((cell) => /^\d+$/.test(cell))) return false;
  if (cells.every(({ length }) => length >= CODE_DIGITS && length === column.longest)) return true;
  const span = Math.max(...cells.map(Number)) - Math.min(...cells.map(Number));
  return distinct ** 2 / (2 * span) >= MIN_EXPECTED_PAIRS;
};

/** A random code may happen to have no digit. */
const hasCodes = (column: Evidence): boolean => {
  const cells = cellsOf(column);
  const isPersonal = personalByHeading(column.heading)?.isLeftOut || personalByContent(column.values)?.isLeftOut;
  return !isPersonal && 2 * cells.filter((cell) => CODE.test(cell)).length > cells.length;
};

/** A letter before some of the numbers has a meaning, as the C of a cancelled invoice. */
export const hasTellingPrefixes = (column: Evidence): boolean => {
  const prefixes = new Set(column.written.flatMap(({ cells }) => cells).map((cell) => /^(\D*)\d+$/.exec(cell)?.[1]));
  return mayBeKey(column) && column.written.length === 1 && prefixes.size > 1 && !prefixes.has(undefined);
};

/** The column keeps its type, so that a statement can still match or compare its values. */
export const withKeyHint = (column: Evidence, inferred: InferredColumn): InferredColumn => {
  const { rule } = inferred;
  if (!mayBeKey(column)) return inferred;
  // Measurements that a stray cell has made text differ from person to person too.
  const hasFractions = cellsOf(column).some((cell) => /^-?\d+[.,]\d+$/.test(cell));
  if (rule?.kind === 'text' && !hasFractions && hasCodes(column))
    return { rule, hints: { key: true }, notes: [KEY_NOTE] };
  if (rule?.kind !== 'number' || rule.places || !hasSerialNumbers(column)) return inferred;
  // A range would clamp the numbers of later deliveries to one value.
  const open = column.isProposal ? { kind: rule.kind, from: rule.from } : rule;
  return { ...inferred, rule: open, hints: { key: true }, notes: [...inferred.notes, KEY_NOTE] };
};
