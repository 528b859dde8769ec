/**
 * A person's row on one side of a join across Vaults, in the fields of `rowLayout`
 * (docs/design/joins.md, "The oblivious joiner"). The row has a fixed width. It carries an identifier, by which the
 * joiner matches people, and a fixed number of slots for the person's groups of each partial aggregate.
 */
import type { CarriedColumn, PartialShape } from '@scs/proto';
import type { Aggregate } from '@scs/protocol/sql';
import { word, type Person, type Word } from '../kernel/for-operators.ts';
import { compileAggregate } from './groups/aggregate.ts';
import { indexAmong } from './expressions.ts';
import { ONE_ROW, type Frame, type Row } from './frames.ts';
import { column } from './lowering.ts';
import { compileRelation, type PersonPart } from './relations.ts';
import { total } from './groups/totals.ts';
import type { Value } from './values.ts';
import { all, clamp, HALF_WORD_MASK, isEqual, masked, not, whole, wordOf, ZERO } from './whole.ts';

const DIGESTS = { low: -(2n ** 127n), high: 2n ** 127n - 1n };

/**
 * The least identifier of all the person's records, whatever the plan's conditions. It comes as
 * four numbers of 32 bits, which are zeros if there is none.
 */
export const identifierOf = (person: Person, tables: number, from: string): readonly Word[] => {
  const digestAt = (table: number, row: Word): Value => {
    const words = [0, 1].map((part) => person.column({ kind: 'identifier', word: part, table, from }, row).number);
    const digest = whole(words, DIGESTS);
    return { type: 'integer', ...digest, known: not(isEqual(digest, ZERO)) };
  };
  const least = total(person, 'min', digestAt(0, 0));
  for (let table = 0; table < tables; table++)
    person.loop(person.records(table), (row) => least.add(digestAt(table, row)));
  const leastDigest = least.result();
  return masked(leastDigest, leastDigest.known).words.flatMap((part) => [
    word.and(part, HALF_WORD_MASK),
    word.shiftRight(part, 32),
  ]);
};

/** Converts a value to the integer that the joiner gets: clamped, or a text's index in its list. */
const carried = (value: Value, { low, high, texts }: CarriedColumn): Value => {
  const range = { low: BigInt(low), high: BigInt(high) };
  if (!texts || value.type !== 'text') return { type: 'integer', ...clamp(value, range), known: value.known };
  const index = indexAmong(value, texts);
  return { type: 'integer', ...whole([index], range), known: all(value.known, word.isLess(index, texts.length)) };
};

const carriedRow = (row: Row, shape: PartialShape): Row => {
  const columns = new Map<string, Value>();
  for (const carriedColumn of shape.columns) {
    const name = carriedColumn.column;
    columns.set(name, carried(row.columns.get(name)!, carriedColumn));
  }
  return { ...row, exists: row.live, columns };
};

/**
 * Groups the rows again by their carried keys. Keys that differ can be carried as one, such as two
 * texts that the plan does not name.
 */
const regrouped = (person: Person, frame: Frame, shape: PartialShape): Frame => {
  const carriedFrame: Frame = { ...frame, at: (index) => carriedRow(frame.at(index), shape) };
  if (frame.rows === ONE_ROW) return carriedFrame;
  const keys = shape.columns.slice(0, shape.keys).map(({ column: name }) => name);
  const aggregates = shape.columns.slice(shape.keys).map(({ column: name, fn }): Aggregate => ({
    name,
    fn: fn === 'min' || fn === 'max' ? fn : 'sum',
    value: column(name),
  }));
  return compileAggregate(person, carriedFrame, { keys, aggregates });
};

const countLive = (person: Person, frame: Frame): Word => {
  const count = person.variable(0);
  person.loop(frame.rows, (index) => count.set(word.add(count.get(), frame.at(index).live)));
  return count.get();
};

/**
 * Returns a slot's fields. Slot 0 has the last of the `count` groups, slot 1 the group before it,
 * and so on. A slot without a group has zeros.
 */
const slotFields = (groups: Frame, count: Word, slot: number, shape: PartialShape): Word[] => {
  const { columns } = groups.at(word.subtract(count, slot + 1));
  return shape.columns.map((carriedColumn) => {
    const value = carried(columns.get(carriedColumn.column)!, carriedColumn);
    const field = word.select(value.known, wordOf(value), carriedColumn.ifNull ?? carriedColumn.low);
    return word.select(word.isLess(slot, count), field, 0);
  });
};

/**
 * Returns the person's number of groups, and then the fields of the `shape.limit` groups with the
 * greatest keys. `input` is the index of the relation that gives the groups.
 */
export const partialFields = (
  person: Person,
  part: PersonPart,
  input: number,
  shape: PartialShape,
): readonly Word[] => {
  const readers = shape.columns.map((carriedColumn) => ({ value: column(carriedColumn.column) }));
  const groups = regrouped(person, compileRelation(person, part, input, readers), shape);
  const count = countLive(person, groups);
  const slots = Array.from({ length: shape.limit }, (_, slot) => slotFields(groups, count, slot, shape));
  return [count, ...slots.flat()];
};
