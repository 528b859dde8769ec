import { expect, test } from 'vitest';
import { Predictor } from '../formats/predictor.ts';
import { expectMeaning, planned, postgres, refusal } from '../testing/few-rows.ts';
import { textWithScores } from './score-text.ts';

/** With three classes, the last has all effects. */
const aModel = (...classes: string[]): Predictor => {
  const effect = (number: number): number[] => (classes.length > 2 ? [0, 0, number] : [number]);
  return {
    kind: 'predictor',
    label: 'y',
    ...(classes.length > 0 && { classes }),
    intercept: effect(-1),
    columns: [
      { column: 'x', type: 'number', cuts: [0, 2.5], effects: [-60, 1, 2].map(effect), missing: effect(3) },
      { column: 'kind', type: 'text', values: ["it's", 'tea'], effects: [0.1, 0.2].map(effect), missing: effect(0.3) },
    ],
  };
};
const written = (text: string, model: Predictor) =>
  textWithScores({ name: 'it', text, models: new Map([['m', model]]) }, postgres);
const ROWS = "(VALUES (-0.01, 'tea'), (0, 'it''s'), (2.5, 'unseen'), (NULL, NULL)) t(x, kind)";
const SUMS = [-60.8, 0.1, 1.3, 2.3];

test.each<[string, Predictor, (sum: number) => number]>([
  ['score(m)', aModel(), (sum) => sum],
  ['score(m)', aModel('a', 'b'), (sum) => 1 / (1 + Math.exp(-sum))],
  ["score(m, t, 'a')", aModel('a', 'b'), (sum) => 1 / (1 + Math.exp(sum))],
  ["score(m, 'c')", aModel('a', 'b', 'c'), (sum) => Math.exp(sum) / (2 + Math.exp(sum))],
  ["score(m, 'a')", aModel('a', 'b', 'c'), (sum) => 1 / (2 + Math.exp(sum))],
])('%s scores missing and unseen values (%#)', (score, model, link) => {
  const { rows } = postgres.query(written(`SELECT ${score} FROM ${ROWS}`, model));
  expect(rows.flat().map(Number)).toEqual(SUMS.map((sum) => expect.closeTo(link(sum), 9)));
  expectMeaning(written(`SELECT i, round(${score}, 5) FROM sale t`, model));
});

test.each([
  "SELECT kind, avg(score(m, 'b')) FROM sale GROUP BY 1",
  "SELECT score(m, 'b') > 0.5, count(*) FROM sale GROUP BY 1",
  "SELECT floor(10 * score(m, 'b')), count(*) FROM sale GROUP BY 1",
  "SELECT count(*) FILTER (WHERE score(m, 'b') > 0.5) FROM sale",
  "SELECT count(*) FROM sale JOIN person USING (subject) WHERE score(m, 'b') > 0.5",
])('%s is planned', (text) => {
  for (const model of [aModel('a', 'b'), aModel('a', 'b', 'c')])
    expect(planned(written(text, model)).aggregates).toHaveLength(1);
});

test.each([
  ['score(m)', aModel('a', 'b', 'c'), "as in score(m, 'a')"],
  ["score(m, 'B')", aModel('a', 'b'), "It has 'a', 'b'"],
  ["score(m, 'a')", aModel(), 'Write score(m)'],
])('%s is refused with the way that works', (score, model, advice) =>
  expect(() => written(`SELECT ${score}`, model)).toThrow(refusal('SqlInvalid', advice)),
);

test.each([{ cuts: [2.5, 0] }, { cuts: [0] }, { missing: [1, 2] }, { type: 'date' }])(
  'a file with %o is refused',
  (change) => {
    const model = Predictor.parse(aModel());
    expect(Predictor.safeParse({ ...model, columns: [{ ...model.columns[0], ...change }] }).success).toBe(false);
  },
);

test.each([1, 3])('a model of %i scores reads dates and booleans, and keeps six places', (scores) => {
  const effect = (number: number): number[] => [number, 0, 0].slice(0, scores);
  const model: Predictor = {
    kind: 'predictor',
    label: 'y',
    ...(scores > 1 && { classes: ['a', 'b', 'c'] }),
    intercept: effect(0.000_001),
    columns: [
      { column: 'day', type: 'date', cuts: [31], effects: [1, 2].map(effect), missing: effect(3) },
      {
        column: 'paid',
        type: 'boolean',
        values: ['true', 'false'],
        effects: [0.1, 0.2].map(effect),
        missing: effect(0.3),
      },
    ],
  };
  const days = "(VALUES (DATE '1970-01-31', true), (DATE '1970-02-01', false), (NULL, NULL)) t(day, paid)";
  const { rows } = postgres.query(written(`SELECT ${scores > 1 ? "score(m, 'a')" : 'score(m)'} FROM ${days}`, model));
  const link = (sum: number): number => (scores > 1 ? Math.exp(sum) / (2 + Math.exp(sum)) : sum);
  expect(rows.flat().map(Number)).toEqual([1.100_001, 2.200_001, 3.300_001].map((sum) => expect.closeTo(link(sum), 9)));
});
