import { expect, test } from 'vitest';
import { kernelRows } from '../testing/kernel-rows.ts';
import { fixedSize, word } from './for-operators.ts';
import { Program } from './program.ts';

test.each([1, 4, 8] as const)('A2: each index outside of an array of width %i leads to its spare item', (width) => {
  const { program, rowsOf } = kernelRows(3, (person) => {
    const rows = person.records(0);
    const arrays = [person.array(rows, 1), person.array(rows, width), person.array(rows, 8)] as const;
    const [, middle] = arrays;
    for (const index of [-9, -2, -1, 0, 1, 1, 2, 3, 2 ** 32]) middle.set(index, word.add(middle.get(index), 1));
    return { rows: rows.plus(1), valuesAt: (row) => arrays.map(({ at }) => at(row)) };
  });
  expect(program.workspaces(2)).toEqual([3 * (1 + width + 8)]);
  expect(rowsOf(2)).toEqual([1, 2, 6].map((count) => [0, count, 0]));
  expect(rowsOf(0)).toEqual([[0, 9, 0]]);
});

test('a load at a constant index comes after the stores, and `get` sees each of them', () => {
  const { rowsOf } = kernelRows(3, (person) => {
    const { get, set, at } = person.array(fixedSize(1), 4);
    const before = get(0);
    set(0, -5);
    return { rows: fixedSize(1), valuesAt: () => [before, get(0), at(0)] };
  });
  expect([...rowsOf(0), ...rowsOf(0)].flat()).toEqual([0, -5, -5, 0, -5, -5]);
});

test('B4: a routine without arrays has no workspace, and takes no steps to wipe one', () => {
  const program = new Program(['table']);
  program.add(() => undefined);
  expect([program.workspaces(9), program.steps(9)]).toEqual([[0], 4]);
});

test('a computed number and a fold have a place for each row', () => {
  const { rowsOf } = kernelRows(2, (person) => {
    const rows = person.records(0);
    const numberAt = person.computed(rows, (row) => word.subtract(-1_000, row));
    const { add, get } = person.fold({ operation: 'sum', words: 1, places: rows });
    person.loop(rows, (row) => add([numberAt(row)], word.multiply(row, 2)));
    return { rows: rows.plus(1), valuesAt: (row) => [numberAt(row), ...get(row)] };
  });
  expect(rowsOf(3).flat()).toEqual([-1_000, -1_000, -1_001, 0, -1_002, -1_001, 0, -1_002]);
});

test('nine folds of one size stay apart, and take two cache lines for each place', () => {
  const { program, rowsOf } = kernelRows(9, (person) => {
    const rows = person.records(0);
    const folds = Array.from({ length: 9 }, () => person.fold({ operation: 'sum', words: 1, places: rows }));
    for (const [i, { add }] of folds.entries()) add([i + 1], i % 2);
    return { rows, valuesAt: (row) => folds.flatMap(({ get }) => get(row)) };
  });
  expect(program.workspaces(2)).toEqual([3 * 2 * 64]);
  expect(rowsOf(2)).toEqual([
    [1, 0, 3, 0, 5, 0, 7, 0, 9],
    [0, 2, 0, 4, 0, 6, 0, 8, 0],
  ]);
});
