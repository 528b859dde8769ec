import { expect, test } from 'vitest';
import { kernelRows } from '../testing/kernel-rows.ts';
import { fixedSize, packFields, word } from './for-operators.ts';

const MAX_ROWS = 70;
const MIXED = Array.from({ length: MAX_ROWS }, (_, i) => (i * i * 7 + (i >> 2)) % 16);
const KEYS = { mixed: MIXED, falling: MIXED.toSorted((a, b) => b - a), equal: MIXED.map(() => 15) };

test.each([
  ['mixed', [1], 1],
  ['falling', [1], 1],
  ['equal', [1], 1],
  ['mixed', [33], 1],
  ['mixed', [34], 2],
  ['mixed', [61], 2],
  ['mixed', [62, 64], 3],
] as const)('X3: %s keys with %j bits between their halves are sorted stably, and ranked', (name, gaps, words) => {
  const keys = KEYS[name];
  const { program, rowsOf } = kernelRows(3, (person) => {
    const rows = person.records(0);
    const { rowAt, wordsAt, ranks } = person.sort(rows, (row) => {
      const key = word.lookup(keys.map(BigInt), row);
      const between = gaps.map((bits) => ({ value: 0, bits }));
      return packFields([{ value: word.shiftRight(key, 2), bits: 2 }, ...between, { value: key, bits: 2 }]);
    });
    const rankOf = ranks();
    return { rows, valuesAt: (i) => [rowAt(i), word.shiftRight(wordsAt(i)[0]!, 62), rankOf(i)] };
  });
  expect(program.workspaces(9)).toEqual([10 * (2 * 8 * words + 4)]);
  for (let count = MAX_ROWS; count >= 0; count--) {
    const sorted = [...keys.slice(0, count).entries()].toSorted(([, a], [, b]) => a - b);
    const rankOf = (row: number): number => sorted.findIndex(([, key]) => key === keys[row]);
    expect(rowsOf(count)).toEqual(sorted.map(([row, key], i) => [row, key >> 2, rankOf(i)]));
  }
});

test("B7: a key can neither change nor show its row's index, and no position shows unsorted keys", () => {
  const { rowsOf } = kernelRows(2, (person) => {
    const { rowAt, wordsAt } = person.sort(person.records(0), () => ({ words: [-1], bits: 1 }));
    return { rows: fixedSize(8), valuesAt: (i) => [rowAt(word.subtract(i, 2)), ...wordsAt(word.subtract(i, 2))] };
  });
  const none = [0, 0];
  const [first, second, third] = [0, 1, 2].map((row) => [row, -(2 ** 27)]);
  expect(rowsOf(3)).toEqual([none, none, first, second, third, none, none, none]);
  expect(rowsOf(2)).toEqual([none, none, first, second, none, none, none, none]);
});
