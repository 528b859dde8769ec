import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { SubjectSet } from '@scs/protocol/task';
import { nextChange } from '../budget/cohorts.ts';
import { intersection, SubjectBits, wordCount, wordOf, wordsOfIds } from './subject-bits.ts';

const id = fc.nat(200);
const ids = fc.uniqueArray(id, { maxLength: 120, size: 'max' }).map((some) => some.toSorted((a, b) => a - b));

test('a range is removed to the bit', () =>
  fc.assert(
    fc.property(ids, id, id, (some, from, length) => {
      const left = new SubjectBits()
        .add(some)
        .removeRange(from, from + length)
        .toSet();
      expect([...left.ids()]).toEqual(some.filter((one) => one < from || one >= from + length));
    }),
  ));

test("B5: a cohort's changes lead to the wanted members, and name nobody twice", () =>
  fc.assert(
    fc.property(ids, ids, fc.integer({ min: 1, max: 8 }), (before, after, words) => {
      const joined = new Array<number>();
      const gone = new Array<number>();
      let members = SubjectSet.of(before);
      for (let change; (change = nextChange(members, SubjectSet.of(after), words)); members = change.members) {
        joined.push(...change.joined);
        gone.push(...change.gone);
      }
      expect(joined).toEqual(after.filter((one) => !before.includes(one)));
      expect(gone).toEqual(before.filter((one) => !after.includes(one)));
    }),
  ));

test('a set and its words of 32 bits give each other', () => {
  const members = [0, 9, 18, 31, 65];
  const set = SubjectSet.of(members);
  expect([0, 1, 2, 3].map((word) => wordOf(set, word))).toEqual([0x80_04_02_01, 0, 2, 0]);
  expect(wordCount(set)).toBe(3);
  expect(Object.fromEntries(wordsOfIds(Uint32Array.from(members)))).toEqual({ 0: 0x80_04_02_01, 2: 2 });

  const bits = new SubjectBits().add([1]);
  bits.addWord(0, 0x80_04_02_01);
  bits.addWord(2, 0x80_00_00_02);
  expect([...bits.toSet().ids()]).toEqual([0, 1, 9, 18, 31, 65, 95]);
});

test('a set under construction leaves the one that it began with alone', () => {
  const start = SubjectSet.of([1, 2, 7]);
  const changed = new SubjectBits(start).remove([2, 3, 800]).add([8]).toSet();
  expect([...start.ids()]).toEqual([1, 2, 7]);
  expect([...changed.ids()]).toEqual([1, 7, 8]);
  expect([...intersection(start, changed).ids()]).toEqual([1, 7]);
});
