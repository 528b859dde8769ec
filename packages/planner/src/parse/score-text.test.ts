import { expect, test } from 'vitest';
import type { FittedModel, ModelTerm, ModelTree } from '../formats/model-file.ts';
import { postgres, refusal } from '../testing/few-rows.ts';
import { textWithScores } from './score-text.ts';

const terms: ModelTerm[] = [
  { column: 'x', range: [0, 10] },
  { column: 'k', value: "it's" },
];
const common = { label: 'y', terms, intercept: 1 };
const linear = (...coefficients: number[]): FittedModel => ({ kind: 'linear', ...common, coefficients });
const trees = (...all: ModelTree[]): FittedModel => ({ kind: 'trees', ...common, trees: all });
const split = (term: number, above: number): ModelTree => ({ term, above, no: -1, yes: 2 });
const logistic = (x: number) => 1 / (1 + Math.exp(-x));
const written = (list: string, model: FittedModel) =>
  textWithScores(
    {
      name: 'it',
      models: new Map([['m', model]]),
      text: `SELECT ${list} FROM (VALUES (-5, 'a'), (4, 'it''s'), (50, 'a'), (1, NULL)) t(x, k)`,
    },
    postgres,
  );

test.each<[FittedModel, number[]]>([
  [linear(0.5, -2), [1, 1, 6]],
  [linear(1.25e-9, 0), [1, 1.000000005, 1.0000000125]],
  [{ kind: 'logistic', ...common, coefficients: [0.5, -3] }, [1, 0, 6].map(logistic)],
  [trees(split(0, 4), split(1, 0.5)), [-1, 2, 2].map(logistic)],
  [trees(split(0, 0)), [0, 3, 3].map(logistic)],
  [trees(split(0, -1), split(0, 10)), [2, 2, 2].map(logistic)],
])('model %# scores clamped values, and no incomplete row', (model, scores) =>
  expect(postgres.query(written('score(m)', model)).rows.map(([score]) => score && Number(score))).toEqual([
    ...scores.map((score) => expect.closeTo(score, 11)),
    null,
  ]),
);

test('a score keeps the name of its column', () =>
  expect(
    postgres
      .query(written('abs(1), SCORE (m, t), score (m) AS own, score (m) + 1', linear(1, 1)))
      .fields.map(({ name }) => name),
  ).toEqual(['abs', 'score', 'own', '?column?']));

test.each([
  ['SqlInvalid', 'score()', linear(1, 1)],
  ['SqlInvalid', 'score(m, 1)', linear(1, 1)],
  ['SqlInvalid', 'score(m, t, t)', linear(1, 1)],
  ['SqlUnknownName', 'score(other)', linear(1, 1)],
  ['SqlInvalid', 'score(m)', linear(1)],
  ['SqlInvalid', 'score(m)', trees(1, split(2, 0))],
  ['SqlTooLarge', 'score(m)', trees(...Array<ModelTree>(1000).fill(split(0, 4)))],
])('%s: %s', (code, list, model) => expect(() => written(list, model)).toThrow(refusal(code)));
