/** A person's row on one side of a join across Vaults, in the fields of `rowLayout` (ADR 0079). */
import type { CarriedColumn, PartialShape } from '@scs/proto';
import type { Aggregate } from '@scs/protocol/sql';
import { word, type Person, type Word } from '../kernel/for-operators.ts';
import { compileAggregate } from './groups/aggregate.ts';
import { indexAmong } from './expressions.ts';
import { ONE_ROW, type Frame } from './frames.ts';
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

/**
 * Groups the rows again by their carried keys. Keys that differ can be carried as one, such as two
 * texts that the plan does not name.
 */
const pooled = (person: Person, frame: Frame, { keys, columns }: PartialShape): Frame => {
  const at: Frame['at'] = (index) => {
    const row = frame.at(index);
    const values = columns.map(
      (carriedColumn) =>
        [carriedColumn.column, carried(row.columns.get(carriedColumn.column)!, carriedColumn)] as const,
    );
    return { ...row, exists: row.live, columns: new Map(values) };
  };
  if (frame.rows === ONE_ROW) return { ...frame, at };
  const aggregates = columns.slice(keys).map(({ column: name, fn }): Aggregate => ({
    name,
    fn: fn === 'min' || fn === 'max' ? fn : 'sum',
    value: column(name),
  }));
  return compileAggregate(
    person,
    { ...frame, at },
    { keys: columns.slice(0, keys).map((carriedColumn) => carriedColumn.column), aggregates },
  );
};

/** The number of groups of a partial aggregate, and then its greatest groups. */
export const partialFields = (
  person: Person,
  part: PersonPart,
  input: number,
  shape: PartialShape,
): readonly Word[] => {
  const readers = shape.columns.map((carriedColumn) => ({ value: column(carriedColumn.column) }));
  const groups = pooled(person, compileRelation(person, part, input, readers), shape);
  const counter = person.variable(0);
  person.loop(groups.rows, (index) => counter.set(word.add(counter.get(), groups.at(index).live)));
  const count = counter.get();
  const slots = Array.from({ length: shape.limit }, (_, slot) => {
    const { columns } = groups.at(word.subtract(count, slot + 1));
    return shape.columns.map((carriedColumn) => {
      const value = carried(columns.get(carriedColumn.column)!, carriedColumn);
      return word.select(
        word.isLess(slot, count),
        word.select(value.known, wordOf(value), carriedColumn.ifNull ?? carriedColumn.low),
        0,
      );
    });
  });
  return [count, ...slots.flat()];
};
