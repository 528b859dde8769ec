import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { SubjectSet } from './subject-set.ts';

const id = fc.integer({ min: 0, max: 200 });
const ascending = (ids: readonly number[]): number[] => ids.toSorted((a, b) => a - b);

test('a set of subjects behaves like a list of their IDs', () =>
  fc.assert(
    fc.property(fc.uniqueArray(id), fc.uniqueArray(id), id, id, (some, others, from, below) => {
      const left = some.filter((each) => !others.includes(each));
      const set = SubjectSet.of(some).without(SubjectSet.of(others));
      expect([...set.ids()]).toEqual(ascending(left));
      expect([...set.ids(from, below)]).toEqual(ascending(left).filter((each) => each >= from && each < below));
      expect([set.size, set.has(from)]).toEqual([left.length, left.includes(from)]);
      expect(set.digest()).toBe(SubjectSet.of(left).digest());
      expect(set.digest() === SubjectSet.of(some).digest()).toBe(left.length === some.length);
    }),
  ));
