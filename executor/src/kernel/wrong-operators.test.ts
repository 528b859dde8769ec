/** A wrong operator can spoil an answer. It can't pass a bound, fail, or see anybody else. */
import { describe, expect, test } from 'vitest';
import { outputVectors, unitsOf, type Statement } from '@scs/protocol/sql';
import { aQueryPlan } from '@scs/protocol/testing/plans.ts';
import { column, sum } from '@scs/protocol/testing/sql/sql.ts';
import { numberAt, run, type Records } from '../testing/run-program.ts';
import type { Batch } from './batch.ts';
import { double, fixedSize, word, type Entry, type Person, type Word } from './for-operators.ts';
import { Program } from './program.ts';
import { addQuery } from './query-cells.ts';
import { addRow } from './rows.ts';
import { addStatement } from './statements.ts';

const scrambled = (number: Word): Word => word.multiply(number, 0x9e3779b97f4a7c15n);

type Wrong = (person: Person) => (row: Word) => Entry;
const WRONG: Readonly<Record<string, Wrong>> = {
  'puts every row into one cell': () => () => ({ place: 1, value: [1] }),
  'names cells that do not exist': (person) => (row) => ({
    place: word.subtract(numberAt(person, row), 4),
    value: [5],
  }),
  'overflows its sums': (person) => (row) => ({
    place: word.and(row, 3),
    value: [scrambled(row), scrambled(numberAt(person, row))],
    bytes: [scrambled(row)],
  }),
  'gives negative counts': () => (row) => ({ place: word.and(row, 1), value: [-3] }),
  'divides by zero': (person) => (row) => ({
    place: double.toSigned(double.divide(0, 0)),
    value: [word.add(word.divide(100, numberAt(person, row)), word.divide(row, 0))],
  }),
  "reads beyond its person's rows": (person) => (row) => ({
    place: word.and(row, 3),
    value: [[-1, 1, 45, 2 ** 40].reduce<Word>((total, by) => word.add(total, numberAt(person, word.add(row, by))), 0)],
  }),
  'leaves a note for the next person': (person) => {
    const notes = person.array(person.records(0).plus(1), 8);
    const found = notes.get(0);
    notes.set(0, 7);
    return () => ({ place: word.and(found, 3), value: [1] });
  },
  'leaves a note in a fold, outside of its places': (person) => {
    const notes = person.fold({ operation: 'sum', words: 1, places: 2 });
    const [found] = notes.get(5);
    for (const place of [-1, 5, 9]) notes.add([1], place);
    return () => ({ place: word.and(found!, 3), value: [1] });
  },
  'reads and writes outside of its arrays': (person) => {
    person.array(fixedSize(3), 1);
    const array = person.array(person.records(0), 8);
    const seen = person.variable(0);
    person.loop(fixedSize(4_000), (turn) => seen.set(word.or(seen.get(), array.get(word.subtract(turn, 2_000)))));
    return (row) => {
      for (const index of [word.subtract(0, row), word.multiply(row, 3), scrambled(row)]) array.set(index, 1);
      return { place: word.isEqual(seen.get(), 0), value: [word.add(word.lookup([1n, 2n], scrambled(row)), 1)] };
    };
  },
};

const value = column('x');
const cells = { input: 0, dimensions: [{ value, cells: ['1', '2', '3', '4'] }] };
const people = sum({ fn: 'people' }, '1');
const STATEMENTS: Readonly<Record<string, Statement>> = {
  sums: {
    kind: 'sums',
    ...cells,
    sums: [
      people,
      sum({ fn: 'count' }, '2.5', { sharedFactor: 0 }),
      sum({ fn: 'sum', value }, '900', { sharedFactor: 0 }),
    ],
    scaledDown: [{ sums: [1, 2], weight: 1 }],
  },
  norms: { kind: 'lengths', ...cells, histograms: [{ of: { fn: 'sum', value }, edges: ['1', '10'], weight: 1 }] },
  keys: {
    kind: 'sums',
    input: 0,
    dimensions: [],
    sums: [people, sum({ fn: 'sketch', value, buckets: 3 }, '2')],
    scaledDown: [],
  },
};

const ANN: Records = Array.from({ length: 40 }, (_, i) => (i % 7 === 0 ? null : i % 11));
const BEFORE: Records = [5, 6, 0];
const AFTER: Records = [7, null, 4, 4, 4];

describe.each(Object.entries(WRONG))('B4, B7: an operator that %s', (_, wrong) => {
  test.each(Object.entries(STATEMENTS))(
    "adds to %s only its own person's numbers, within their bounds",
    (_name, statement) => {
      const program = new Program(['table']);
      const { output } = addStatement(program, statement, (person) => {
        const entryAt = wrong(person);
        return { rows: person.records(0), entriesAt: (row) => [entryAt(row), entryAt(row), entryAt(row)] };
      });
      const [own = [], others = [], all] = [[ANN], [BEFORE, AFTER], [BEFORE, ANN, AFTER]].map((some) =>
        output(run(program, some).memory),
      );

      expect(own.some(Boolean)).toBe(true);
      expect(all).toEqual(others.map((number, i) => number + own[i]!));
      for (const { offset, size, length } of outputVectors({ statements: [statement] })) {
        const squares = own.slice(offset, offset + size).reduce((total, number) => total + number ** 2n, 0n);
        expect(squares).toBeLessThanOrEqual(unitsOf(length).bound ** 2n);
      }
      expect(run(program, [ANN]).steps).toBe(program.steps(ANN.length));
    },
  );
});

test('B7: the row of a fit or a join stays within its ranges', () => {
  const program = new Program(['table']);
  const ranges = Array.from({ length: 3 }, () => ({ low: -1, high: 9 }));
  const rowIn = addRow(program, ranges, () => [2n ** 62n, -5, 3]);
  expect([...rowIn(run(program, [ANN]).memory)]).toEqual([9, -1, 3]);
});

test('S8, B7: a person enters no more cells of a query than allowed, with clamped totals', () => {
  const plan = aQueryPlan({
    group: { cells: ['a', 'b', 'c'].map((label) => ({ label })) },
    measures: [{ kind: 'sum', column: 'x', low: 0, high: 10 }],
    cellsPerSubject: 2,
  });
  const program = new Program(['table']);
  const { output } = addQuery(program, plan, () => () => ({ isPresent: -1, totals: [1e15] }));
  expect(output(run(program, [ANN]).memory)).toEqual([1n, 1n, 0n, 10n, 10n, 0n]);
});

test('B7: a word from a loop that has ended is refused before any record is read', () => {
  const leaving = (person: Person): Word[] => {
    const kept: Word[] = [];
    person.loop(fixedSize(1), (turn) => kept.push(word.add(turn, 1)));
    return kept;
  };
  expect(() => addRow(new Program(['table']), [{ low: 0, high: 1 }], leaving)).toThrow(/outside of its loop/);
});

test('B4: a routine with more local variables than V8 allows is refused while it is compiled', () => {
  const runWith = (variables: number): Batch => {
    const program = new Program(['table']);
    program.add((person) => Array.from({ length: variables }, () => person.variable(0)));
    return run(program, []);
  };
  expect(() => runWith(49_997)).not.toThrow();
  expect(() => runWith(49_998)).toThrow(expect.objectContaining({ code: 'TooLarge' }));
});

test('B4: the program does not run for a person above the cap', () => {
  expect(() => run(new Program(['table']), [[...ANN, ...ANN]])).toThrow(/no room/);
});
