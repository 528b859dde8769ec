import { expect, test } from 'vitest';
import { readColumn, readField } from './columns.ts';
import { readDocuments } from './items.ts';

const itemOf = (text: string) => readDocuments(text).documents[0]!;

test.each<[string, object, object?]>([
  ['integer', { kind: 'aggregate', unit: 'number' }],
  [
    '{ type: integer, range: [-0.0, 100], unit: kg, key: true }',
    { kind: 'number', range: { low: '0', high: '100' } },
    { unit: 'kg', key: true },
  ],
  [
    '{ type: integer, measure: { low: -1, high: 9, grid: [0, 9] } }',
    { kind: 'aggregate', unit: 'number' },
    { measure: { low: -1, high: 9, grid: [0, 9] } },
  ],
  [
    '{ type: decimal, places: 9, range: [-0.2500, 1.05], unit: m }',
    { kind: 'number', places: 9, range: { low: '-0.25', high: '1.05' } },
    { unit: 'm' },
  ],
  [
    '{ type: boolean, groupable: false, nullable: false }',
    { kind: 'nullableBoolean' },
    { groupable: false, nullable: false },
  ],
  [
    '{ type: date, finest: week, period: month }',
    { kind: 'aggregate', unit: 'day' },
    { granularity: { minimumDays: 7 }, period: 'month' },
  ],
  [
    '{ type: timestamp, finest: 14, timeZone: Europe/Rome }',
    { kind: 'timestamp' },
    { granularity: { minimumDays: 14 }, timeZone: 'Europe/Rome' },
  ],
  [
    '{ type: text, common: [a], key: false, groupable: true, collation: en_US }',
    { kind: 'text' },
    { common: ['a'], collation: 'en_US' },
  ],
  ['{ type: key, from: y, description: " A key. " }', { kind: 'key', from: 'y' }, { description: 'A key.' }],
  ['[1, 20]', { kind: 'listedNumbers', values: ['1', '20'] }],
  ['[1, 2.5]', { kind: 'listedNumbers', places: 6, values: ['1', '2.5'] }],
  ['{ values: [1], places: 1 }', { kind: 'listedNumbers', places: 1, values: ['1'] }],
  ['{ values: [1.0], type: decimal }', { kind: 'listedNumbers', places: 6, values: ['1'] }],
  ['{ values: ["1"], type: integer }', { kind: 'listedNumbers', values: ['1'] }],
  ['[1, 02]', { kind: 'values', values: ['1', '02'] }],
  ['[1, "2"]', { kind: 'values', values: ['1', '2'] }],
  ['["null", nullable, no]', { kind: 'values', values: ['null', 'nullable', 'no'] }],
  [
    '{ values: [1], type: text, otherwise: z, finest: 2 }',
    { kind: 'values', values: ['1'], otherwise: 'z' },
    { granularity: { minimumBuckets: 2 } },
  ],
  ['{ groups: { g: [a] }, otherwise: z }', { kind: 'bucket', buckets: [{ name: 'g', values: ['a'] }], otherwise: 'z' }],
  ['{ below: a, bands: { b: 18 } }', { kind: 'threshold', below: 'a', bands: [{ name: 'b', atLeast: 18 }] }],
  ['{ trueFor: [y] }', { kind: 'boolean', values: ['y'] }],
  ['{ hash: 10 }', { kind: 'hash', groups: 10 }],
])('the column %s', (text, rule, more) =>
  expect(readColumn('x', itemOf(text))).toEqual({ name: 'x', derivation: { from: 'x', ...rule }, ...more }),
);

test.each([
  ['email', 'uid2'],
  ['phone', 'google'],
  ['email', 'meta'],
])('an identifier of %s under %s', (kind, normalization) => {
  const text = `identifier: ${kind}\nnormalization: ${normalization}\ndescription: d`;
  expect(readColumn('x', itemOf(`${text}\njoins: a.b`))).toEqual({
    name: 'x',
    description: 'd',
    form: { kind, normalization },
    joins: ['a.b'],
  });
  expect(readField('x', itemOf(text))).toEqual({
    name: 'x',
    description: 'd',
    type: 'identifier',
    identifier: { kind, normalization },
  });
});

test.each([
  ['text', { type: 'string' }],
  ['key', { type: 'string' }],
  ['{ type: decimal, places: 2, directlyQueryable: true }', { type: 'decimal', places: 2, directlyQueryable: true }],
])('the field %s', (text, field) => expect(readField('x', itemOf(text))).toEqual({ name: 'x', ...field }));

test.each([
  ['BIGINT', 'write integer'],
  ['float64', 'places: 2'],
  ['varchar(20)', 'write text'],
  ['bool', 'write boolean'],
  ['datetime', 'write timestamp'],
  ['phone', 'identifier: email'],
  ['DATE', 'write date'],
  ['point', 'integer, decimal'],
  ['decimal', 'places: 2'],
  ['{ type: decimal, places: 0 }', '1 to 9'],
  ['{ type: decimal, places: 10 }', '1 to 9'],
  ['{ type: integer, range: [1] }', '[0, 1500]'],
  ['{ type: integer, range: [0, 1,500] }', '[0, 1500]'],
  ['{ type: integer, range: [0, 1e3] }', '-0.25'],
  ['[]', 'text'],
  ['[a, a]', 'twice'],
  ['[a: b]', 'quotes'],
  ['[a, ~]', 'leave ~ out'],
  ['[250.00]', '"250.00"'],
  ['{ bands: { a: 1 } }', 'below: child'],
  ['{ type: text, unit: kg }', 'unit'],
  ['{ type: timestamp, timeZone: Mars }', 'America/New_York'],
  ['{ unit: kg }', 'type: integer'],
])('the refusal of %s offers %s', (text, advice) => expect(() => readColumn('x', itemOf(text))).toThrow(advice));
