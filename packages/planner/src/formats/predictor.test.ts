import { expect, test } from 'vitest';
import { predict, Predictor, type PredictorColumn, type RawValue } from './predictor.ts';

const common = { column: 'x', effects: [[1], [2]], missing: [3] };
const NUMBER: PredictorColumn = { ...common, type: 'number', cuts: [2.5] };
const DATE: PredictorColumn = { ...common, type: 'date', cuts: [31] };
const TEXT: PredictorColumn = { ...common, type: 'text', values: ['null', 'undefined'] };
const BOOLEAN: PredictorColumn = { ...common, type: 'boolean', values: ['false', 'true'] };
const aModel = (...columns: PredictorColumn[]): Predictor => ({
  kind: 'predictor',
  label: 'y',
  intercept: [10],
  columns,
});

test.each<[PredictorColumn, RawValue[], number[]]>([
  [NUMBER, [2.49, 2.5, '7', NaN, 'text', null, undefined], [11, 12, 12, 13, 13, 13, 13]],
  [DATE, ['1970-01-31', '1970-02-01', 'never', null], [11, 12, 13, 13]],
  [TEXT, ['null', 'undefined', 'other', null, undefined], [11, 12, 13, 13, 13]],
  [BOOLEAN, [false, true, 'true', null], [11, 12, 12, 13]],
])('each value adds the effect of its bin (%#)', (column, values, scores) =>
  expect(values.flatMap((x) => predict(Predictor.parse(aModel(column)), { x }))).toEqual(scores),
);

test.each([
  [['a', 'b'], [Math.log(3)], [0.25, 0.75]],
  [['a', 'b'], [1_000], [0, 1]],
  [
    ['a', 'b', 'c'],
    [1_000 + Math.LN2, 1_000, 1_000],
    [0.5, 0.25, 0.25],
  ],
])('the classes %j with the scores %j have the chances %j', (classes, intercept, chances) => {
  const zeros = intercept.map(() => 0);
  const model = Predictor.parse({
    ...aModel({ ...NUMBER, effects: [zeros, zeros], missing: zeros }),
    classes,
    intercept,
  });
  expect(predict(model, { x: 1 })).toEqual(chances.map((chance) => expect.closeTo(chance, 9)));
});

test.each<[string, object]>([
  ['equal cuts', aModel({ ...NUMBER, cuts: [1, 1], effects: [[1], [2], [3]] })],
  ['a date cut within a day', aModel({ ...DATE, cuts: [1, 1.5], effects: [[1], [2], [3]] })],
  ['a repeated value', aModel({ ...TEXT, values: ['a', 'a'] })],
  ['more values than effects', aModel({ ...TEXT, values: ['a', 'b', 'a'] })],
  ['no value', aModel({ ...TEXT, values: [], effects: [] })],
  ['a boolean that is neither', aModel({ ...BOOLEAN, values: ['true', 'yes'] })],
  ['a column without a name', aModel({ ...NUMBER, column: '' })],
  ['no column', aModel()],
  ['65 columns', aModel(...Array.from({ length: 65 }, () => NUMBER))],
  ['one class', { ...aModel(NUMBER), classes: ['a'] }],
  ['one score for three classes', { ...aModel(NUMBER), classes: ['a', 'b', 'c'] }],
  ['two intercepts', { ...aModel(NUMBER), intercept: [1, 2] }],
])('a file with %s is refused', (_, file) => expect(Predictor.safeParse(file).success).toBe(false));
