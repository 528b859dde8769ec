/** The timing padding and the memory limit rest on what a program foretells (rule B4). */
import { describe, expect, test } from 'vitest';
import { numberAt } from '../testing/run-program.ts';
import { Batch, batchBytes, newMemory } from './batch.ts';
import { bitsOf, widthOf, type Decoding, type PublicColumn, type TextView } from './columns.ts';
import { fixedSize, word, type Person, type Word } from './for-operators.ts';
import { Program } from './program.ts';
import { Routine } from './routine.ts';
import { addRow } from './rows.ts';

type Operator = (person: Person) => unknown;
const programOf = (operator: Operator): Program => {
  const program = new Program(['first', 'second']);
  program.add(operator);
  return program;
};
const computing =
  (compute: (value: Word) => Word): Operator =>
  (person) =>
    person.variable(compute(person.variable(7).get()));
const doubled = (value: Word): Word[] => [word.add(value, value)];

// A loop and a call take 30 steps, and each pass through a block 4.
test.each<[string, number, Operator]>([
  ['an addition', 1, computing((x) => word.add(x, 1))],
  ['an addition that is used twice', 1 + 2, computing((x) => word.multiply(word.add(x, 1), word.add(x, 1)))],
  ['a division by a constant', 10, computing((x) => word.divide(x, 3))],
  ['a division by a value', 102, computing((x) => word.divide(3, x))],
  ['a choice', 2, computing((x) => word.select(x, 5, 6))],
  ['a choice that the plan decides', 0, computing((x) => word.select(1, word.select(0, 4, word.select(x, 5, 5)), 6))],
  ['a call', 30 + 4 + 1, computing((x) => word.call(doubled, [x]))],
  ['placing and wiping a fold', 9 + 100, (person) => person.fold({ operation: 'sum', words: 1, places: 50 })],
  ['ten additions', 30 + 10 * 5, (person) => person.loop(fixedSize(10), (i) => person.variable(word.add(i, 1)))],
  [
    'the same addition in ten turns',
    31 + 10 * 4,
    (person) => person.loop(fixedSize(10), () => person.variable(word.add(2, 1))),
  ],
])('B4: %s takes %i steps', (_, steps, operator) => expect(programOf(operator).steps(0)).toBe(4 + steps));

test('B4: a workspace has the bytes of its arrays, each with a spare item', () => {
  const program = programOf((person) => [person.array(person.records(0), 8), person.array(fixedSize(8), 1)]);
  expect([0, 7, 8].flatMap((records) => program.workspaces(records))).toEqual([17, 73, 81]);
  expect(programOf(() => undefined).workspaces(8)).toEqual([0]);
});

test('B4: cache misses are counted in each turn, apart from the steps', () => {
  const program = programOf((person) => person.loop(person.records(0), (row) => person.variable(word.uncached(row))));
  expect([program.misses(7), program.steps(7)]).toEqual([
    7,
    programOf((person) => person.loop(person.records(0), person.variable)).steps(7),
  ]);
});

test.each([-1, 0.5, NaN])('B4: %d is no size', (count) => expect(() => fixedSize(count)).toThrow('a size is a count'));

test('B4: a routine has at most 400,000 registers', () => {
  const routine = new Routine(new Program([]), 0);
  for (let i = 0; i < 400_000; i++) routine.register(0, false);
  expect(() => routine.register(0, false)).toThrow(expect.objectContaining({ code: 'TooLarge' }));
});

test('B4: 50,000 values that are needed one after the other share their local variables', () => {
  const reading: Operator = (person) => Array.from({ length: 50_000 }, person.variable(0).get);
  expect(() => programOf(reading)).not.toThrow();
});

const viewed = (view: TextView): Decoding => ({ kind: 'text', steps: [], view });

test.each<[Decoding, number, number]>([
  [{ kind: 'integer' }, 8, 64],
  [{ kind: 'day' }, 4, 32],
  [{ kind: 'listed', texts: ['a', 'b', 'c'] }, 4, 2],
  [viewed({ kind: 'place', texts: ['a', 'b', 'c', 'd'] }), 4, 3],
  [viewed({ kind: 'isPresent' }), 4, 2],
  [viewed({ kind: 'like', pattern: 'a' }), 4, 2],
  [viewed({ kind: 'compare', text: 'a' }), 4, 2],
  [viewed({ kind: 'identity' }), 8, 64],
  [viewed({ kind: 'identityEnd' }), 4, 32],
])('the column %j takes %i bytes, and is sorted by %i bits', (column, bytes, bits) =>
  expect([widthOf(column), bitsOf(column)]).toEqual([bytes, bits]),
);

test('a column is decoded once, in whichever order its fields are given', () => {
  const program = new Program(['table']);
  program.placeOf({ kind: 'day', table: 0, from: 'x' });
  program.placeOf({ from: 'x', kind: 'day', table: 0 });
  program.placeOf({ from: 'y', kind: 'day', table: 0 });
  expect(Array.from(program.columns.values(), ({ column }) => column.from)).toEqual(['x', 'y']);
});

// With the bit for NULL, a day takes 33 bits of a key, an integer 65, and each list 2 or 3.
test.each<[number, string[], number[]]>([
  [229, ['a'], [17 * (4 * 16 + 4), 0]],
  [230, ['a', 'b'], [17 * (4 * 16 + 4), 17 * (16 + 4), 0]],
])('B4: a sort by %i bits has the workspace of four words at most', (_, texts, workspaces) => {
  const kinds = ['integer', 'integer', 'day', 'day'] as const;
  const columns: Decoding[] = [
    ...kinds.map((kind) => ({ kind })),
    ...Array.from({ length: 9 }, () => viewed({ kind: 'isPresent' })),
    ...[['a'], ['a'], texts].map((listed) => viewed({ kind: 'place', texts: listed })),
  ];
  const program = programOf((person) =>
    columns.map((column, i) => person.variable(person.column({ ...column, table: 0, from: `c${i}` }, 0).number)),
  );
  expect(program.workspaces(16)).toEqual(workspaces);
});

test('B7: a routine that is added after the steps were asked for gets its sort', () => {
  const program = new Program(['table']);
  expect(program.steps(1)).toBe(0);
  program.add((person) => person.variable(numberAt(person, 0)));
  expect(program.workspaces(1)).toHaveLength(2);
});

describe('a batch', () => {
  const capacity = { records: 8, people: 3, recordsPerPerson: 3 };
  const arranged = (groups: readonly number[], people: number, program = new Program(['first', 'second'])): Batch => {
    const batch = new Batch(program, capacity, newMemory(batchBytes(program, capacity)));
    batch.groups.set(groups, 1);
    batch.arrange(groups.length, people);
    return batch;
  };

  test('lists records by person and table, and caps a person over all tables', () => {
    const batch = arranged([0, 5, 2, 2, 4, 3, 5, 3], 3);
    expect([0, 1, 2].map((person) => [...batch.recordsOf(person, 0)])).toEqual([[1], [3, 4], [5]]);
    expect([0, 1, 2].map((person) => [...batch.recordsOf(person, 1)])).toEqual([[], [6, 8], [2, 7]]);
    expect([0, 1, 2].map((person) => batch.isCapped(person))).toEqual([false, true, false]);
  });

  test.each([-1, 4, 5])('of two people refuses a record of the group %i', (group) =>
    expect(() => arranged([0, group], 2)).toThrow(/belongs to nobody/),
  );

  test('has room for its records and the NULL record, in whole words', () => {
    const program = new Program(['first', 'second']);
    program.placeOf({ kind: 'integer', table: 0, from: 'x' });
    const parts = { starts: 32, order: 40, groups: 40, numbers: 72, known: 16 };
    expect(batchBytes(program, capacity) - program.regionBytes).toBe(Object.values(parts).reduce((a, b) => a + b));
    expect(arranged([], 0, program).columns).toMatchObject([{ numbers: { length: 18 }, known: { length: 9 } }]);
    expect([65_536, 65_537].map((bytes) => newMemory(bytes).buffer.byteLength)).toEqual([65_536, 131_072]);
  });

  test('A2: lets no operator read beyond a public column', () => {
    const texts: PublicColumn = { texts: ['a', 'bc'], steps: [], view: { kind: 'length' } };
    const indexes = [0, 1, 2, -1];
    const ranges = indexes.map(() => ({ low: 0, high: 9 }));
    const program = new Program(['table']);
    const rowIn = addRow(program, ranges, (person) => indexes.map((index) => person.publicColumn(texts, index)));
    const batch = arranged([], 1, program);
    program.publicPlaceOf(texts).words(batch.memory).set([1n, 2n]);
    batch.run(0);
    expect([...rowIn(batch.memory)]).toEqual([1, 2, 2, 2]);
  });
});
