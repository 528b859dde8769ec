import { expect, test } from 'vitest';
import { heldSubjects } from './range-counter.ts';

test.each([
  ['within their share of the band', 1_000, [0, 1, 999, 1_000], 1_000],
  ['who have revoked', 0, [1, 2, 16], 16],
  ['who have revoked', 0, [3_841, 4_096], 4_096],
  ['beyond the band', 1_000, [1_025, 1_100, 1_152], 1_152],
])('B4: for subjects %s (%i), a module is held as long for any of %j', (_who, share, counts, held) => {
  expect(counts.map((subjects) => heldSubjects(share, subjects))).toEqual(counts.map(() => held));
});
