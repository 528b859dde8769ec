/**
 * The last step of a statement: each row's cell, and what it adds there. The kernel does the rest.
 * A cell is one combination of the dimensions' values, and a contribution is one aggregate. For
 * `SELECT city, sum(spend)`, a row's entry has its city's cell as place and its spend as value.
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
  type Person,
  type StatementOperators,
  type Word,
} from '../kernel/for-operators.ts';
import { modulo } from './dates.ts';
import { compileExpression, indexAmong } from './expressions.ts';
import { argumentIn, type Frame, type Row } from './frames.ts';
import { viewOf } from './free-text.ts';
import { compileRelation, type PersonPart } from './relations.ts';
import { mapped, rankAmong } from './search.ts';
import { distinctValues, onceForEach } from './sorting.ts';
import type { Value } from './values.ts';
import { all, masked, totalRange, whole, wordOf, type Whole } from './whole.ts';

/** Returns the index of a row's cell, or the number of cells if the row is in none. */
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

/** Converts a histogram's edges to the value's type. For integers, the edge 2.5 becomes 3. */
const edgeNumbers = ({ type }: Value, edges: readonly string[]): readonly bigint[] =>
  edges.map((text) => {
    const edge = parseDecimal(text)!;
    if (type === 'decimal') return edge;
    const roundsUp = edge % DECIMAL_ONE > 0n;
    return edge / DECIMAL_ONE + BigInt(roundsUp);
  });

/**
 * Returns a text's entry in the search for common texts (protocol/src/sql/key-search.ts). The place
 * selects a run of sums, which has one sum for each bit of `bytes`:
 * - a `sketch` adds the text's fingerprint, a short hash, to the run of the fingerprint's bucket;
 * - a `spelling` adds the text itself to the run of its fingerprint, if the plan lists that.
 */
const bitsOf = (contribution: KeyBits, text: Value): Pick<Entry, 'place' | 'bytes'> => {
  const fingerprint = viewOf(text, { kind: 'fingerprint' });
  if (contribution.fn === 'sketch') {
    const bytes = [word.shiftLeft(wordOf(fingerprint), 8 * (TEXT_WORD_BYTES - FINGERPRINT_BYTES))];
    return { place: modulo(wordOf(fingerprint), contribution.buckets), bytes };
  }
  const length = Math.ceil(Math.max(...runsOf(contribution)) / TEXT_WORD_BYTES);
  return {
    place: mapped(fingerprint, new Map(contribution.fingerprints.map((one, run) => [BigInt(one), run])), -1),
    bytes: Array.from({ length }, (_, i) => wordOf(viewOf(text, { kind: 'bytes', word: i }))),
  };
};

const entryOf = (contribution: Contribution, cell: Word, value: Value): Entry => {
  const isCounted = value.known;
  if (contribution.fn === 'histogram') {
    const bin = rankAmong(value, edgeNumbers(value, contribution.edges));
    return { place: word.add(word.multiply(cell, binCount(contribution)), bin), value: [isCounted] };
  }
  if (contribution.fn !== 'sum') return { place: cell, value: [isCounted] };
  const { words } = whole(masked(value, isCounted).words, totalRange(value));
  return { place: cell, value: words, isDecimal: value.type === 'decimal' };
};

/** Gives a contribution's entry for the row at an index, whose cell is `cell`. */
type EntryAt = (index: Word, cell: Word) => Entry;

const compileContribution = (
  person: Person,
  statement: Statement,
  { rows, at }: Frame,
  contribution: Contribution,
): EntryAt => {
  const cells = { low: 0n, high: BigInt(cellCount(statement)) };
  const cellAt = (index: Word): Whole => whole([cellOf(statement, at(index))], cells);
  const valueAt = (index: Word): Value => argumentIn(at(index), contribution);
  if (contribution.fn === 'countDistinct') {
    // These entries come in sorted order, so each brings its own cell.
    const distinctAt = distinctValues(person, rows, (index) => ({ place: cellAt(index), value: valueAt(index) }));
    return (position) => {
      const { place, isNew } = distinctAt(position);
      return { place, value: [isNew], usesRow: true };
    };
  }
  if (isKeyBits(contribution)) {
    const isFirst = onceForEach(person, rows, (index) => ({ keys: [cellAt(index)], value: valueAt(index) }));
    return (index) => ({ ...bitsOf(contribution, valueAt(index)), value: [isFirst(index)] });
  }
  return (index, cell) => entryOf(contribution, cell, valueAt(index));
};

export const statementOperators =
  (part: PersonPart, statement: Statement): StatementOperators =>
  (person) => {
    const contributions = contributionsOf(statement);
    const input = compileRelation(person, part, statement.input, [...statement.dimensions, ...contributions]);
    const compiled = contributions.map((contribution) => compileContribution(person, statement, input, contribution));
    const entriesAt = (index: Word): Entry[] => {
      const cell = cellOf(statement, input.at(index));
      return compiled.map((entryAt) => entryAt(index, cell));
    };
    return { rows: input.rows, entriesAt };
  };
