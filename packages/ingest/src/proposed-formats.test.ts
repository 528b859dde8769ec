import { expect, test } from 'vitest';
import type { ImportAttribute } from './attributes.ts';
import type { Spelling } from './guess/settings.ts';
import { proposeReading } from './proposed-formats.ts';

const CENTS: ImportAttribute = { name: 'purchase.cents', type: 'integer' };

/** The settings that the proposed mapping has for a text column of amounts. */
const proposedFor = (cells: readonly string[], given: Spelling) => {
  const column = { name: 'amount', heading: 'amount', type: 'VARCHAR', cells };
  const profile = { shapes: [], values: [], rows: 3, distinct: 3, variety: 3, isShared: false, longest: 4 };
  const habits = { markers: [], hasDecimalComma: false, isDayFirst: false };
  const { spelling, doubts } = proposeReading(
    CENTS,
    { ...column, profile, words: ['amount'] },
    { ...column, habits, given },
  );
  return { settings: { ...given, ...spelling }, doubts: doubts.map(({ code }) => code) };
};

test('whole amounts beside a wrong cell are taken for whole units, with a doubt', () => {
  expect(proposedFor(['499', '1250', 'oops'], {})).toEqual({
    settings: { scale: 2, decimal: 'point' },
    doubts: ['reading-unsure'],
  });
});

test.each([0, 3])("a wrong cell does not make the proposal replace the user's scale %i", (scale) => {
  expect(proposedFor(['499', '1250', 'oops'], { scale })).toEqual({
    settings: { scale, decimal: 'point' },
    doubts: [],
  });
});
