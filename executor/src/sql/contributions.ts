/**
 * The last step of a statement: each row's cell, and what it adds there. The kernel does the rest.
 */
import {
  binCount,
  cellCount,
  DECIMAL_ONE,
  FINGERPRINT_BYTES,
  isKeyBits,
  parseDecimal,
  runsOf,
  type Contribution,
  type KeyBits,
  type Statement,
} from '@scs/protocol/sql';
import {
  contributionsOf,
  TEXT_WORD_BYTES,
  word,
  type Entry,
  type StatementOperators,
  type Word,
} from '../kernel/for-operators.ts';
import { modulo } from './dates.ts';
import { compileExpression, indexAmong } from './expressions.ts';
import { argumentIn, type Row } from './frames.ts';
import { viewOf } from './free-text.ts';
import { compileRelation, type PersonPart } from './relations.ts';
import { mapped, rankAmong } from './search.ts';
import { distinctValues, onceForEach } from './sorting.ts';
import type { Value } from './values.ts';
import { all, masked, totalRange, whole, wordOf } from './whole.ts';

/** A row outside of the public cells gets their number. */
const cellOf = (statement: Statement, { columns }: Row): Word => {
  let cell: Word = 0;
  let isInside: Word = 1;
  for (const { value, cells } of statement.dimensions) {
    const index = indexAmong(compileExpression(columns, value), cells);
    if (statement.dimensions.length === 1) return index;
    cell = word.add(word.multiply(cell, cells.length), index);
    isInside = all(isInside, word.isLess(index, cells.length));
  }
  return word.select(isInside, cell, cellCount(statement));
};

/** The least number of the value's type that reaches each edge. */
const edgeNumbers = ({ type }: Value, edges: readonly string[]): readonly bigint[] =>
  edges.map((text) => {
    const edge = parseDecimal(text)!;
    return type === 'decimal' ? edge : edge / DECIMAL_ONE + BigInt(edge % DECIMAL_ONE > 0n);
  });

/** The text's run, and the bytes that it adds there (protocol/src/sql/key-search.ts). */
const bitsOf = (of: KeyBits, text: Value): Pick<Entry, 'place' | 'bytes'> => {
  const fingerprint = viewOf(text, { kind: 'fingerprint' });
  if (of.fn === 'sketch') {
    const bytes = [word.shiftLeft(wordOf(fingerprint), 8 * (TEXT_WORD_BYTES - FINGERPRINT_BYTES))];
    return { place: modulo(wordOf(fingerprint), of.buckets), bytes };
  }
  const length = Math.ceil(Math.max(...runsOf(of)) / TEXT_WORD_BYTES);
  return {
    place: mapped(fingerprint, new Map(of.fingerprints.map((one, run) => [BigInt(one), run])), -1),
    bytes: Array.from({ length }, (_, i) => wordOf(viewOf(text, { kind: 'bytes', word: i }))),
  };
};

const entryOf = (of: Contribution, cell: Word, value: Value): Entry => {
  const counts = value.known;
  if (of.fn === 'histogram') {
    const bin = rankAmong(value, edgeNumbers(value, of.edges));
    return { place: word.add(word.multiply(cell, binCount(of)), bin), value: [counts] };
  }
  if (of.fn !== 'sum') return { place: cell, value: [counts] };
  const { words } = whole(masked(value, counts).words, totalRange(value));
  return { place: cell, value: words, isDecimal: value.type === 'decimal' };
};

export const statementOperators =
  (part: PersonPart, statement: Statement): StatementOperators =>
  (person) => {
    const contributions = contributionsOf(statement);
    const { rows, at } = compileRelation(person, part, statement.input, [...statement.dimensions, ...contributions]);
    const cells = { low: 0n, high: BigInt(cellCount(statement)) };
    const placedAt = (of: Contribution, index: Word) => ({
      place: whole([cellOf(statement, at(index))], cells),
      value: argumentIn(at(index), of),
    });
    const entries = contributions.map((of): ((index: Word, cell: Word) => Entry) => {
      if (of.fn === 'countDistinct') {
        const distinctAt = distinctValues(person, rows, (index) => placedAt(of, index));
        return (position) => {
          const { place, isNew } = distinctAt(position);
          return { place, value: [isNew], usesRow: true };
        };
      }
      if (!isKeyBits(of)) return (index, cell) => entryOf(of, cell, argumentIn(at(index), of));
      const isFirst = onceForEach(person, rows, (index) => {
        const { place, value } = placedAt(of, index);
        return { keys: [place], value };
      });
      return (index) => ({ ...bitsOf(of, argumentIn(at(index), of)), value: [isFirst(index)] });
    });
    const entriesAt = (index: Word): Entry[] => {
      const cell = cellOf(statement, at(index));
      return entries.map((entryAt) => entryAt(index, cell));
    };
    return { rows, entriesAt };
  };
