/**
 * Compiles GROUP BY with folds. A fold is an array of totals that the kernel provides, and a place
 * is a group's index in it. Each row adds to the totals at its group's place. The order of the rows
 * can't matter, so the kernel need not sort the records first (rules B4, X3).
 */
import type { Aggregate } from '@scs/protocol/sql';
import { fixedSize, type Person, type Size, type Word } from '../../kernel/for-operators.ts';
import { argumentIn, type Frame, type Row } from '../frames.ts';
import { distinctValues, leadingBits, packed, sortRows } from '../sorting.ts';
import { anyRow, commonValue, total } from './totals.ts';
import { saturated, type Value } from '../values.ts';
import { flag, totalRange, whole, wordOf, ZERO, type Whole } from '../whole.ts';

/** Rows with equal keys share a place, and greater keys have later places. Some stay empty. */
export interface Places {
  readonly count: Size;
  readonly of: (row: Word) => Whole;
}

export const ONE_PLACE: Places = { count: fixedSize(1), of: () => ZERO };

/** With more columns, the folds of a person with many rows miss the cache, and a sort is faster. */
export const MAX_FOLDED_COLUMNS = 4;
/**
 * Packed keys of up to this many bits serve directly as places. The limit is low, because even an
 * empty place costs some steps for every person.
 */
const MAX_PLACE_BITS = 4;

/** Places each row by its packed keys if they are short, and otherwise by its rank among them. */
export const placesByKeys = (person: Person, rows: Size, keysAt: (row: Word) => readonly Whole[]): Places => {
  const { bits } = packed(keysAt(0));
  if (bits > MAX_PLACE_BITS) return { count: rows, of: sortRows(person, rows, keysAt).ranks() };
  return { count: fixedSize(2 ** bits), of: (row) => leadingBits(packed(keysAt(row)).words, bits) };
};

interface Column {
  readonly add?: (row: Row, place: Word) => void;
  readonly result: (place: Word) => Value;
}

const countColumn = (person: Person, input: Frame, places: Places, aggregate: Aggregate): Column => {
  const counts = person.fold({ operation: 'sum', words: 1, places: places.count });
  const result = (place: Word): Value => saturated('integer', whole(counts.get(place), totalRange(flag(1))), 1);
  if (aggregate.fn === 'count')
    return { add: (row, place) => counts.add([argumentIn(row, aggregate).known], place), result };
  const distinctAt = distinctValues(person, input.rows, (index) => ({
    place: places.of(index),
    value: argumentIn(input.at(index), aggregate),
  }));
  person.loop(input.rows, (position) => {
    const { isNew, place } = distinctAt(position);
    counts.add([isNew], place);
  });
  return { result };
};

const aggregateColumn = (person: Person, input: Frame, places: Places, aggregate: Aggregate): Column => {
  const { fn } = aggregate;
  if (fn === 'count' || fn === 'countDistinct') return countColumn(person, input, places, aggregate);
  const totals = total(person, fn, argumentIn(input.at(0), aggregate), places.count);
  return {
    add: (row, place) => totals.add(argumentIn(row, aggregate), place),
    result: (place) => {
      const value = totals.result(place);
      return fn === 'sum' ? saturated(value.type, value, value.known) : value;
    },
  };
};

/**
 * Returns the function that reads the group at a place. The rows of a place must agree in the
 * columns `common`. No aggregate may be the least or the greatest of free texts or keys.
 */
export const groupedTotals = (
  person: Person,
  input: Frame,
  places: Places,
  common: readonly string[],
  aggregates: readonly Aggregate[] = [],
): ((place: Word) => Row) => {
  const columns = new Map<string, Column>();
  for (const name of common) {
    const { add, result } = commonValue(person, input.at(0).columns.get(name)!, places.count);
    columns.set(name, { add: (row, place) => add(row.columns.get(name)!, place), result });
  }
  for (const aggregate of aggregates) columns.set(aggregate.name, aggregateColumn(person, input, places, aggregate));
  const exists = anyRow(person, places.count);
  const live = anyRow(person, places.count);
  person.loop(input.rows, (index) => {
    const row = input.at(index);
    const place = wordOf(places.of(index));
    for (const { add } of columns.values()) add?.(row, place);
    exists.add(row.exists, place);
    live.add(row.live, place);
  });
  return (place) => ({
    columns: new Map(Array.from(columns, ([name, { result }]) => [name, result(place)])),
    exists: exists.get(place),
    live: live.get(place),
    ties: [],
  });
};
