/**
 * Aggregates a person's rows with folds. A fold is an array of totals that ignore the order of the
 * rows, so the kernel need not sort the records. A place is a group's index in that array. The
 * parameter `like` is a sample that gives the values' type and range.
 */
import {
  addIntegers,
  resized,
  word,
  type Integer,
  type Person,
  type Size,
  type Word,
} from '../../kernel/for-operators.ts';
import { sameKind, type Value } from '../values.ts';
import { literal, spanning, subtractIntegers, totalRange, whole, wordsIn, ZERO, type Range } from '../whole.ts';

export type Reduction = 'sum' | 'min' | 'max';

export const resultRange = (fn: Reduction, like: Value): Range => {
  if (fn === 'sum') return totalRange(like);
  // A boolean or a listed text is 0 where it is NULL, so its range must include 0.
  return like.type === 'boolean' || like.texts ? spanning(like, ZERO) : like;
};

export interface Total {
  readonly add: (value: Value, place?: Word) => void;
  readonly result: (place?: Word) => Value;
}

/** Says whether a flag is set in any row of a place. */
export const anyRow = (
  person: Person,
  places: Size | number,
): { readonly add: (isSet: Word, place?: Word) => void; readonly get: (place?: Word) => Word } => {
  const count = person.fold({ operation: 'sum', words: 1, places });
  return { add: (isSet, place) => count.add([isSet], place), get: (place) => word.isLess(0, count.get(place)[0]!) };
};

/** Keeps the value that all rows of a place share. The maximum of equal values is that value. */
export const commonValue = (person: Person, like: Value, places: Size): Total => {
  const numbers = person.fold({ operation: 'max', words: like.words.length, places });
  const known = typeof like.known === 'number' ? undefined : anyRow(person, places);
  return {
    add: (value, place) => {
      numbers.add(value.words, place);
      known?.add(value.known, place);
    },
    result: (place) => ({ ...like, words: numbers.get(place), known: known?.get(place) ?? like.known }),
  };
};

/** The sum, least or greatest of the values that are not NULL. They are no free texts or keys. */
export const total = (person: Person, fn: Reduction, like: Value, places: Size | number = 1): Total => {
  const range = resultRange(fn, like);
  const words = wordsIn(range);
  // A fold has only `sum` and `max`, and begins at 0. So the least and the greatest value are each
  // found as the greatest distance from the other end of the range.
  const origin = resized(literal({ sum: 0n, min: range.high, max: range.low }[fn]).words, words);
  const distanceOf = (number: Integer): Integer => {
    if (fn === 'sum') return number;
    return fn === 'min' ? subtractIntegers(origin, number) : subtractIntegers(number, origin);
  };
  const distances = person.fold({ operation: fn === 'sum' ? 'sum' : 'max', words, places });
  const known = anyRow(person, places);
  return {
    add: (value, place) => {
      const distance = distanceOf(resized(value.words, words)).map((part) => word.select(value.known, part, 0));
      distances.add(distance, place);
      known.add(value.known, place);
    },
    result: (place) => {
      const number = (fn === 'min' ? subtractIntegers : addIntegers)(origin, distances.get(place));
      return sameKind(like, whole(number, range), known.get(place));
    },
  };
};
