/** Operators that try to see the order of the files. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { sum } from '@scs/protocol/testing/sql/sql.ts';
import { Batch, batchBytes, newMemory } from './batch.ts';
import type { ScanColumn } from './columns.ts';
import { fixedSize, packFields, word, type Person, type Word } from './for-operators.ts';
import { Program } from './program.ts';
import { addStatement } from './statements.ts';

/** They need more than one sort, and each has a number that only its highest bit tells from 0. */
const COLUMNS: readonly (ScanColumn & { numbers: readonly number[] })[] = [
  { table: 0, from: 'day', kind: 'day', numbers: [0, 1, -(2 ** 31)] },
  { table: 0, from: 'ward', kind: 'listed', texts: ['a', 'b', 'c', 'd'], numbers: [0, 1, 4] },
  { table: 0, from: 'code', kind: 'text', steps: [], view: { kind: 'compare', text: 'a' }, numbers: [0, 1, -1] },
  ...['a', 'b', 'c', 'd'].map((from) => ({
    table: 0,
    from,
    kind: 'integer' as const,
    numbers: [0, 1, -(2 ** 63)],
  })),
];

const mixed = (a: Word, b: Word): Word => {
  const product = word.multiply(word.add(word.multiply(a, 31), b), 0x9e3779b97f4a7c15n);
  return word.xor(product, word.shiftRight(product, 32));
};
/** A hash of all that a record has. */
const recordAt = (person: Person, row: Word, table = 0): Word =>
  COLUMNS.flatMap((column) => Object.values(person.column({ ...column, table }, row))).reduce((a, b) => mixed(a, b));

/** It reads one column, so that many records tie. */
const wardAt = (person: Person, row: Word, table = 0): Word => person.column({ ...COLUMNS[1]!, table }, row).number;
const byWard = (person: Person) =>
  person.sort(person.records(0), (row) => packFields([{ value: wardAt(person, row), bits: 3 }]));
const computedWards = (person: Person, table = 0) =>
  person.computed(person.records(table), (row) => wardAt(person, row, table));

/** Gives a number for each record of the first table. */
type Operator = (person: Person) => (row: Word) => Word;

const SEEING: Readonly<Record<string, Operator>> = {
  'takes the first record': (person) => () => recordAt(person, 0),
  'computes with its row': (person) => (row) => mixed(recordAt(person, row), row),
  'looks at the next record': (person) => (row) => mixed(recordAt(person, row), recordAt(person, word.add(row, 1))),
  'pairs two tables by their rows': (person) => (row) => mixed(recordAt(person, row), recordAt(person, row, 1)),
  'keeps the last record in a variable': (person) => {
    const last = person.variable(0);
    person.loop(person.records(1), (row) => last.set(recordAt(person, row, 1)));
    return last.get;
  },
  'keeps it in an array, from an inner loop': (person) => {
    const last = person.array(fixedSize(1), 8);
    person.loop(person.records(0), (row) => person.loop(person.records(1), () => last.set(0, recordAt(person, row))));
    return () => last.at(0);
  },
  'reads a running total': (person) => {
    const count = person.fold({ operation: 'sum', words: 1 });
    return (row) => {
      count.add([1]);
      return mixed(recordAt(person, row), count.get()[0]!);
    };
  },
  'takes the first computed number': (person) => {
    const numberAt = computedWards(person);
    return () => numberAt(0);
  },
  'mixes a computed number with its row': (person) => {
    const numberAt = computedWards(person);
    return (row) => mixed(numberAt(row), row);
  },
  'hands its row on as a computed number': (person) => {
    const numberAt = person.computed(person.records(0), (row) => row);
    return (row) => mixed(recordAt(person, row), numberAt(row));
  },
  'gets its row back from numbers of no table': (person) => {
    const numberAt = person.computed(fixedSize(40), (row) => row);
    return (row) => mixed(recordAt(person, row), numberAt(row));
  },
  "reads another table's computed number": (person) => {
    const numberAt = computedWards(person, 1);
    return (row) => mixed(recordAt(person, row), numberAt(row));
  },
  'keeps the last record as a computed number': (person) => {
    const kept: Word[] = [];
    person.loop(person.records(0), (row) => kept.push(person.computed(fixedSize(1), () => recordAt(person, row))(0)));
    return () => kept[0]!;
  },
  'keeps the last record of an inner loop': (person) => () =>
    word.deferred(() => {
      const last = person.variable(0);
      person.loop(person.records(1), (row) => last.set(recordAt(person, row, 1)));
      return last.get();
    }),
  'asks a sort for the row of the least key': (person) => {
    const { rowAt } = byWard(person);
    return () => rowAt(0);
  },
  "asks for the first record's rank": (person) => {
    const rankOf = byWard(person).ranks();
    return () => rankOf(0);
  },
  'adds up only some records': (person) => {
    const total = person.fold({ operation: 'sum', words: 1 });
    person.loop(person.records(0).atMost(2), (row) => total.add([recordAt(person, row)]));
    const [found] = total.get();
    return () => found!;
  },
};

const folding =
  (operation: 'sum' | 'max'): Operator =>
  (person) => {
    const fold = person.fold({ operation, words: 2, places: 3 });
    person.loop(person.records(1), (row) => {
      const record = recordAt(person, row, 1);
      fold.add([record, word.and(record, 8)], word.and(record, 7));
    });
    const found = [0, 1, 2].flatMap((place) => fold.get(place)).reduce((a, b) => mixed(a, b));
    return (row) => mixed(recordAt(person, row), found);
  };
const BLIND: Readonly<Record<string, Operator>> = {
  'reads each record alone': (person) => (row) => recordAt(person, row),
  'has a variable for each record': (person) => (row) =>
    word.deferred(() => {
      const own = person.variable(0);
      person.loop(fixedSize(3), () => own.set(mixed(own.get(), recordAt(person, row))));
      return own.get();
    }),
  "reads its record's computed number": (person) => {
    const numberAt = computedWards(person);
    return (row) => mixed(recordAt(person, row), numberAt(row));
  },
  "reads its record's rank, and sorted keys": (person) => {
    const { ranks, wordsAt } = byWard(person);
    const rankOf = ranks();
    return (row) => mixed(mixed(recordAt(person, row), rankOf(row)), wordsAt(word.add(rankOf(row), 1))[0]!);
  },
  'looks for computed numbers and keys beside its array': (person) => {
    const { at } = person.array(fixedSize(1), 4);
    computedWards(person);
    byWard(person);
    return () => Array.from({ length: 30 }, (_, i) => at(i)).reduce((a, b) => mixed(a, b));
  },
  'adds up all records': folding('sum'),
  'finds the greatest record': folding('max'),
};

const CAPACITY = { records: 40, people: 2, recordsPerPerson: 40 };
/** A cell is the index of a column's number, or 3 for NULL. Many records differ in one cell. */
const aCell = fc.oneof({ arbitrary: fc.constant(0), weight: 3 }, fc.nat(3));
const aRecord = fc.record({ person: fc.nat(1), table: fc.nat(1), cells: fc.tuple(...COLUMNS.map(() => aCell)) });
type File = readonly { person: number; table: number; cells: readonly number[] }[];
const twoOrders = fc
  .array(aRecord, { maxLength: CAPACITY.records, size: 'max' })
  .chain((file) => fc.tuple(fc.constant(file), fc.shuffledSubarray(file, { minLength: file.length })));

const compiled = (operator: Operator) => {
  const program = new Program(['first', 'second']);
  const sums = [sum({ fn: 'count' }, '10000000')];
  const { output } = addStatement(
    program,
    { kind: 'sums', input: 0, dimensions: [], sums, scaledDown: [] },
    (person) => {
      const numberAt = operator(person);
      return { rows: person.records(0), entriesAt: (row) => [{ place: 0, value: [word.and(numberAt(row), 0xffff)] }] };
    },
  );
  const batch = new Batch(program, CAPACITY, newMemory(batchBytes(program, CAPACITY)));
  /** Returns what the file adds to the total, and its steps. */
  const run = (file: File) => {
    for (const [i, { person, table, cells }] of file.entries()) {
      batch.groups[i + 1] = 2 * person + table;
      for (const { column, width, numbers, known } of batch.columns) {
        const index = COLUMNS.findIndex(({ from }) => from === column.from);
        const number = COLUMNS[index]!.numbers[cells[index]!];
        const parts = new Int32Array(BigInt64Array.of(BigInt(number ?? i)).buffer, 0, width / 4);
        known[i + 1] = Number(number !== undefined);
        numbers.set(parts, (i + 1) * parts.length);
      }
    }
    const before = output(batch.memory)[0]!;
    batch.steps = 0;
    batch.arrange(file.length, CAPACITY.people);
    for (const person of [0, 1]) batch.run(person);
    return { added: output(batch.memory)[0]! - before, steps: batch.steps };
  };
  return { program, run };
};

test.each(Object.entries({ ...SEEING, ...BLIND }))(
  'B7, X3: an operator that %s gives the same total in any order, whoever else is there',
  async (_, operator) => {
    const { run } = compiled(operator);
    await fc.assert(
      fc.property(twoOrders, ([file, shuffled]) => {
        const ownOf = (one: number): bigint => run(shuffled.filter(({ person }) => person === one)).added;
        expect(run(shuffled)).toEqual(run(file));
        expect(ownOf(0) + ownOf(1)).toBe(run(file).added);
      }),
    );
  },
);

test.each(Object.entries(BLIND))('an operator that %s pays for no sort', (_, operator) =>
  expect(compiled(operator).program.sortedBy.size).toBe(0),
);
