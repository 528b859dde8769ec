import { expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { bloodPressure, designWith, fitRows, followUp } from '@scs/statistics/internal/fit/testing/studies.ts';
import { notesOn } from './answer.ts';
import { countText } from './output/figures.ts';

test('a legacy regression names its ranges only if it is not to be trusted', async () => {
  const { design, sample } = bloodPressure;
  const statistics = await fitRows(
    designWith({ kind: 'linear', method: undefined }, ...design.columns),
    sample(500, 1),
  );
  const notes = (trusted: boolean) =>
    textsOf(notesOn({ kind: 'linear', columns: [...design.columns] }, { ...statistics, trusted })).join();
  expect(notes(false)).toContain('pressure from 70 to 200.');
  expect(notes(true)).not.toContain('ranges');
});

test('a hazard ratio says which times it leaves out', async () => {
  const statistics = await fitRows(followUp.design, followUp.sample(500, 1));
  expect(textsOf(notesOn({ kind: 'survival' }, statistics)).join()).toContain('A hazard ratio leaves out');
});

test.each([
  [{ value: 1495, low: 1495, high: 1495 }, '1,495'],
  [{ value: 8, low: 0, high: 21 }, '8 ±13'],
])('the count %j reads %s', (count, text) => expect(countText(count)).toBe(text));
