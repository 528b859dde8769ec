import { expect, test } from 'vitest';
import { noteOf, textsOf } from '@scs/protocol/core';
import {
  bloodPressure,
  designWith,
  fitRows,
  followUp,
  savedFitOf,
} from '@scs/statistics/internal/fit/testing/studies.ts';
import { allNotesOfFit, notesOn, plainFit } from './answer.ts';
import { countText } from './output/figures.ts';
import { estimate, LOGISTIC, SURVIVAL } from '../testing/made-up-answers.ts';

test('a legacy regression names its ranges only if it is not to be trusted', () => {
  const { design, sample } = bloodPressure;
  const statistics = savedFitOf(designWith({ kind: 'linear', method: undefined }, ...design.columns), sample(500, 1));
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

const { fit: logistic, statistics: fitted } = LOGISTIC;
const NO_TERMS = { ...SURVIVAL.statistics, curves: [], trusted: false };
const interacting = {
  ...logistic,
  columns: [
    { name: 'age', low: '0', high: '9' },
    { name: 'ill', values: ['false', 'true'], interacts: ['age'] },
    { name: 'y', values: ['a', 'b'] },
  ],
};

test.each<[string, ...Parameters<typeof notesOn>]>([
  ['interval-meaning reference-values auc-in-sample', logistic, { ...fitted, trusted: false }],
  ['interval-meaning interaction-meaning auc-in-sample', interacting, fitted],
  ['wide-ranges interval-meaning interaction-meaning auc-in-sample', interacting, { ...fitted, trusted: false }],
  ['hazard-ratio-meaning', { ...interacting, kind: 'cox' }, NO_TERMS],
  ['interval-meaning curve-steps hazard-ratio-meaning', SURVIVAL.fit, SURVIVAL.statistics],
  ['interval-meaning curve-steps', SURVIVAL.fit, { ...NO_TERMS, curves: SURVIVAL.statistics.curves.slice(1) }],
])('a fit has only the notes that apply: %s', (codes, fit, statistics) => {
  expect(
    notesOn(fit, statistics)
      .map(({ code }) => code)
      .join(' '),
  ).toBe(`${codes} interval-meaning`);
});

test.each([
  ['poisson', '12 above'],
  ['linear', '12 from'],
] as const)('a weighted %s fit states its limits, and rounds their shares outward', (kind, limit) => {
  const removed = estimate(0.0234, 0.0119, 0.0341);
  const notesWith = (more: object) =>
    notesOn({ kind, label: 'y', time: 't' }, { ...NO_TERMS, weighting: { removed, skewed: [], ...more } }).slice(1);
  expect(notesWith({})).toMatchObject([
    { code: 'people-weighted', text: expect.stringContaining('2.3 % (1.1 to 3.5)') },
  ]);
  expect(
    notesWith({ skewed: ['a', 'b'], residuals: { limit: 12, clipped: removed }, longestExposure: 3 }).slice(1),
  ).toMatchObject([
    { code: 'intervals-widened', about: { terms: ['a', 'b'] }, text: expect.stringContaining('a, b') },
    { code: 'residuals-clipped', about: { columns: ['y'] }, text: expect.stringContaining(limit) },
    { code: 'exposure-clipped', about: { columns: ['t'] } },
  ]);
});

test("the library's fit has texts, and the verdict before its first problem", () => {
  const notes = (...texts: string[]) => texts.map((text) => noteOf('not-converged', text));
  const statistics = { ...fitted, problems: notes('B', 'C'), cautions: notes('D') };
  const answer = {
    ...LOGISTIC,
    warnings: notes('A'),
    notes: notes('E'),
    statistics,
    withoutNoise: statistics,
    runs: [],
  };
  const warnings = ['A', 'Do not trust this fit. B', 'C', 'D'];
  expect(plainFit(answer, new Date(0))).toMatchObject({
    warnings,
    formula: 'died ~ sex',
    cautions: ['D'],
    notes: ['E'],
    withoutNoise: { problems: ['B', 'C'] },
    runs: [],
  });
  expect(plainFit(SURVIVAL, new Date(0))).not.toHaveProperty('formula');
  expect(textsOf(allNotesOfFit({ ...answer, fileNotes: notes('F') }, new Date(0)))).toEqual(['F', ...warnings, 'E']);
});
