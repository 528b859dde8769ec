import { expect, test } from 'vitest';
import { estimate } from '@scs/client/testing/made-up-answers.ts';
import { endsText, inPercent, intervalCell, marginText, numberText, pCell } from './cells.ts';

test("a double's own error moves no end and no margin", () => {
  expect([
    endsText(estimate(0, 0.29, 0.56), 2),
    marginText(estimate(0.07, 0, 0.1), 2),
    numberText(-0.01, 1),
    numberText(Infinity),
  ]).toEqual(['0.29 to 0.56', '±0.07', '0.0', 'unbounded']);
});

test('a cell says what is missing or marked', () => {
  expect(
    [
      pCell(null),
      pCell(NaN),
      intervalCell(null),
      intervalCell(inPercent({ ...estimate(0.05, 0.001, 2), noiseOnly: true })),
    ].map(({ text }) => text),
  ).toEqual(['', '', 'not estimable', '5 (0 to 200, may be biased)']);
});
