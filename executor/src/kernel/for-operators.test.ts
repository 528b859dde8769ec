/** The words, sizes and sorts that operators build on, at their edges. */
import { describe, expect, test } from 'vitest';
import { numberAt, run, type Records } from '../testing/run-program.ts';
import {
  addIntegers,
  double,
  fixedSize,
  packFields,
  precedes,
  resized,
  toDouble,
  word,
  type Person,
  type Size,
  type Word,
} from './for-operators.ts';
import { Program } from './program.ts';

/** Computes the words for a person who comes after another. */
const computed = (operator: (person: Person) => readonly Word[], records: Records = []): bigint[] => {
  const program = new Program(['table']);
  const results = program.region(16);
  let count = 0;
  program.add((person, routine) => {
    for (const result of operator(person)) routine.write(results.store(count++, result));
  });
  return [...results.words(run(program, [[77, 78], records]).memory).subarray(0, count)];
};

const sumAndDifference = (a: Word, b: Word): Word[] => [word.add(a, b), word.subtract(a, b)];

test.each<[string, () => readonly Word[], bigint[]]>([
  ['constants keep their sign', () => [63, 64, -64, -65, 2n ** 63n], [63n, 64n, -64n, -65n, -(2n ** 63n)]],
  ['a constant flag selects', () => [word.select(1, 5, 6), word.select(0, 5, 6)], [5n, 6n]],
  ['a computed flag selects', () => [0, 1].map((a) => word.select(word.isEqual(a, 0), 5, 6)), [5n, 6n]],
  ['least and greatest read the sign', () => [word.least(-1, 1), word.greatest(-1, 1)], [-1n, 1n]],
  ['a constant divisor of 0 is 1', () => [2, 0, 2n ** 64n].map((by) => word.divide(7, by)), [3n, 7n, 7n]],
  ['a computed divisor of 0 is 1', () => [2, 0].map((by) => word.divide(7, word.add(by, 0))), [3n, 7n]],
  ['a lookup stays in its table', () => [0, 1, 3, -1].map((i) => word.lookup([5n, 6n, 7n], i)), [5n, 6n, 7n, 7n]],
  [
    'tables stay apart',
    () => [word.lookup([1n, 23n], 0), word.lookup([12n, 3n], 0), word.lookup([], 4)],
    [1n, 12n, 0n],
  ],
  ['a call has several results', () => [0, 1].map((i) => word.call(sumAndDifference, [7, 2], i)), [9n, 5n]],
  ['an integer grows with its sign', () => [...resized([-2], 2), ...resized([2], 2)], [-2n, -1n, 2n, 0n]],
  ['an integer is cut to its lower word', () => resized([3, 4], 1), [3n]],
  ['a sum of one word wraps around', () => addIntegers([-1], [3, 9]), [2n]],
  ['a sum of two words carries', () => addIntegers([-1, 4], [3, 10]), [2n, 15n]],
  ['a sum of two words borrows', () => addIntegers([0, 4], [-1]), [-1n, 3n]],
  ['bits combine', () => [word.and(12, 10), word.or(12, 10), word.xor(12, 10)], [8n, 14n, 6n]],
  ['the first word orders first', () => [precedes([1, 9], [2, 0]), precedes([-1, 0], [1, 9])], [1n, 0n]],
  ['the second word breaks a tie', () => [precedes([1, 2], [1, 3]), precedes([1, 2], [1, 2])], [1n, 0n]],
])('X3: %s', (_, words, expected) => expect(computed(words)).toEqual(expected));

test('X3: an integer of one or two words becomes a double', () => {
  const bits = computed(() => [
    toDouble([-3]),
    toDouble([-3, -1]),
    toDouble([2 ** 40 + 6, 0]),
    toDouble([0, 3]),
    double.of(0.5),
  ]);
  expect([...new Float64Array(BigInt64Array.from(bits).buffer)]).toEqual([-3, -3, 2 ** 40 + 6, 3 * 2 ** 64, 0.5]);
});

describe('B4: a size', () => {
  test.each<[string, (records: Size) => Size, number[]]>([
    ['plus 2', (records) => records.plus(2), [2, 3, 6, 7]],
    ['squared', (records) => records.times(records), [0, 1, 16, 25]],
    ['times 0', (records) => records.times(0), [0, 0, 0, 0]],
    ['up to 4', (records) => records.atMost(4), [0, 1, 4, 4]],
    ['in doublings', (records) => records.doublings, [0, 0, 2, 3]],
  ])('%s is foretold as it is computed', (_, sizeOf, expected) => {
    const sizes = [0, 1, 4, 5].map((count) => sizeOf(fixedSize(count)));
    expect(sizes.map((size) => size.at(0))).toEqual(expected);
    expect(computed(() => sizes.map((size) => size.word)).map(Number)).toEqual(expected);
  });

  test.each([-1, 0.5, 2 ** 53, NaN])('of %d is refused', (count) => expect(() => fixedSize(count)).toThrow(/a count/));

  test('that could wrap around is refused', () =>
    expect(() =>
      fixedSize(2 ** 52)
        .times(2)
        .at(0),
    ).toThrow(/too large/));
});

test("A2: a NULL and a row beyond the person's own read as 0", () =>
  expect(computed((person) => [-1, 0, 1, 2].map((row) => numberAt(person, row)), [5, null])).toEqual([0n, 0n, 5n, 0n]));

test('arrays lie side by side, and only those of one byte have no sign', () => {
  const read = computed((person) => {
    const arrays = ([1, 4, 8] as const).map((width) => person.array(fixedSize(2), width));
    for (const array of arrays) array.set(1, -2);
    return arrays.flatMap((array) => [array.get(0), array.at(1)]);
  });
  expect(read).toEqual([0n, 254n, 0n, -2n, 0n, -2n]);
});

test.each([
  ['sum', [0n, 0n, 9n, 3n]],
  ['max', [0n, 0n, 1n, 2n]],
] as const)('a fold by %s has one spare place for all that it lacks', (operation, expected) => {
  const read = computed((person) => {
    const fold = person.fold({ operation, words: 2, places: 1 });
    fold.add([3, 1], 1);
    fold.add([1, 2], 2);
    fold.add([5], -1);
    return [...fold.get(), ...fold.get(1)];
  });
  expect(read).toEqual(expected);
});

test.each([
  [[4, 8], 12, [0x2120_0000_0000_0000n]],
  [[56, 8], 64, [0x1212n]],
  [[60, 8], 68, [0x121n, 0x2000_0000_0000_0000n]],
  [[64, 64], 128, [0x12n, 0x12n]],
])('fields of %j bits are packed from the highest bit on', (widths, total, expected) => {
  const { words, bits } = packFields(widths.map((width) => ({ value: 0x12, bits: width })));
  expect(bits).toBe(total);
  expect(computed(() => words)).toEqual(expected);
});

test.each([4, 37, 38, 64])('a sort by a key of %i bits keeps the order of equal keys', (bits) => {
  const keys = [5n, 2n, 9n, 2n, 0n, 5n, 3n];
  const rows = computed((person) => {
    const { rowAt } = person.sort(fixedSize(7), (row) => packFields([{ value: word.lookup(keys, row), bits }]));
    return keys.map((_, position) => rowAt(position));
  });
  expect(rows).toEqual([4n, 1n, 3n, 6n, 0n, 5n, 2n]);
});
