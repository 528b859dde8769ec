import { expect, test } from 'vitest';
import { evidenceOf, type Counts } from '../testing/tables.ts';
import { categoryNotes, scaleNotes } from './sites.ts';

const noting = (code: string, fact: RegExp | undefined) => (fact ? [{ code, text: expect.stringMatching(fact) }] : []);

test.each<[Counts[], RegExp | undefined]>([
  [
    [
      { f: 40, m: 10 },
      { f: 40, male: 10 },
    ],
    /0\.csv.*"m".*1\.csv.*"male".*from: male.*keepOthers: true/,
  ],
  [[{ c: 10, b: 10, a: 10, d: 10 }, { e: 10 }], /"a", "b", "c", [^"]/],
  [
    [
      { f: 41, m: 10 },
      { f: 40, male: 10 },
    ],
    undefined,
  ],
  [
    [
      { f: 10, m: 9 },
      { f: 10, male: 10 },
    ],
    undefined,
  ],
  [[{ f: 10, m: 10 }, { f: 10 }], undefined],
  [[{ ice: 10, tea: 20, Tea: 10 }], /from: Tea, to: tea/],
  [[{ tea: 20, Tea: 9 }], undefined],
  [[{ '1 ': 10, 1: 10 }], undefined],
])('the categories of %j', (files, fact) => {
  const column = evidenceOf('x', files);
  expect(categoryNotes(column, column.values)).toMatchObject(noting('values-differ', fact));
});

test.each<[Counts[], RegExp | undefined]>([
  [
    [
      { 100: 3, 123: 2, 150: 5 },
      { 4: 3, 5: 4, 6: 3 },
    ],
    /\b5 in 1\.csv.* 120 in 0\.csv/,
  ],
  [[{ 100: 9 }, { 5: 10 }], undefined],
  [[{ 5: 3, 100: 7 }, { 5: 10 }], undefined],
])('the scales of %j', (files, fact) => {
  const column = evidenceOf('x', files);
  const numbers = column.values
    .map((one) => ({ ...one, number: Number(one.value) }))
    .toSorted((a, b) => a.number - b.number);
  expect(scaleNotes(column, numbers)).toMatchObject(noting('scales-differ', fact));
});
