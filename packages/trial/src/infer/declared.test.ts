import { expect, test } from 'vitest';
import { noteOf } from '@scs/protocol/core';
import { INSTANT_TYPE, type DatabaseType } from '@scs/ingest';
import { evidenceOf, outcomeOf } from '../testing/tables.ts';
import { asDeclared } from './declared.ts';
import type { Evidence, InferredColumn } from './inferred-column.ts';

/** There is a file for each of the `types`. */
const columnOf = (
  types: (DatabaseType | undefined)[],
  { cell = '1', isProposal = false, type = 'VARCHAR', given = {} } = {},
): Evidence => {
  const inFiles = types.map(
    (declared) => declared && { name: 'x', sql: 'x', type, declared, given: { values: [], ...given } },
  );
  const column = evidenceOf('x', { [cell]: 10 }, { isProposal, inFiles: inFiles as Evidence['inFiles'] });
  return { ...column, written: column.written.map((own) => ({ ...own, type, given })) };
};
const inferredAs = (kind: string, more = {}) =>
  ({ rule: { kind, from: 'x', ...more }, hints: { common: ['1'] }, notes: [] }) as InferredColumn;
const numeric = (scale?: number): DatabaseType => ({ sqlType: 'numeric', scale });

test.each([
  [[4], '1', false, 1, 1],
  [[4], '1', true, 1, 4],
  [[2, 4, 3], '1', true, 1, 4],
  [[2, undefined], '1', true, 1, 6],
  [[8], '1', false, 6, 8],
  [[12], '1', true, 1, 9],
  [[12], '9999999999', true, 1, 7],
  [[12], '-10000000000', true, 1, 6],
  [[12], '1e15', true, 3, 3],
])('the scales %j, with %s (proposal: %s), turn %i places into %i', (scales, cell, isProposal, found, places) =>
  expect(
    asDeclared(columnOf(scales.map(numeric), { cell, isProposal }), inferredAs('number', { places: found })),
  ).toEqual({ ...inferredAs('number', { places }), hints: {} }),
);

test.each([
  [6, true, 'listedNumbers values-changed cells-rounded'],
  [9, false, 'listedNumbers values-changed'],
  [9, true, 'number values-changed'],
  [10, true, 'number values-changed cells-rounded'],
])('a list of scale %i (rounded: %s) becomes %s', (scale, isRounded, outcome) => {
  const notes = [noteOf('values-changed', ''), ...(isRounded ? [noteOf('cells-rounded', '')] : [])];
  expect(
    outcomeOf(asDeclared(columnOf([numeric(scale)]), { ...inferredAs('listedNumbers', { places: 6 }), notes })),
  ).toBe(outcome);
});

const ENUM = { sqlType: 'enum', labels: ['b', 'a'] };

test.each<[string, (DatabaseType | undefined)[], object, object]>([
  ['number', [undefined], {}, {}],
  ['number', [{}], {}, {}],
  ['number', [numeric(2)], {}, { declared: { sqlType: 'numeric' } }],
  ['number', [numeric(2)], { scale: 2 }, {}],
  ['listedNumbers', [{ sqlType: 'integer' }], {}, { declared: { sqlType: 'integer' } }],
  ['text', [{ sqlType: 'integer' }], {}, { declared: {} }],
  ['values', [numeric()], {}, { declared: { sqlType: 'other' } }],
  ['text', [{ collation: 'de' }], {}, { declared: { collation: 'de' } }],
  ['text', [{ sqlType: 'citext' }], {}, { declared: { sqlType: 'citext' }, hints: {} }],
  [
    'text',
    [ENUM, ENUM],
    {},
    { ...inferredAs('values', { values: ['b', 'a'] }), declared: { sqlType: 'enum' }, hints: undefined },
  ],
  ['text', [ENUM, undefined], {}, { declared: { sqlType: 'other' } }],
  ['text', [ENUM], { values: [{ from: 'a', to: 'c' }] }, { declared: { sqlType: 'other' } }],
  ['key', [{ sqlType: 'uuid' }], {}, {}],
])('%s of the types %j, mapped by %j', (kind, types, given, changes) =>
  expect(asDeclared(columnOf(types, { given }), inferredAs(kind))).toEqual({ ...inferredAs(kind), ...changes }),
);

test('a float stays one with places too', () =>
  expect(asDeclared(columnOf([{ sqlType: 'real' }]), inferredAs('number', { places: 1 })).declared).toEqual({
    sqlType: 'real',
  }));

test.each<[DatabaseType[], string]>([
  [[ENUM, { ...ENUM, labels: ['a', 'b'] }], 'text types-differ'],
  [[numeric(), { sqlType: 'real' }], 'text types-differ'],
  [[{}, { hasNonFinite: true }], 'text infinity-as-null'],
])('%j give %s', (types, outcome) => expect(outcomeOf(asDeclared(columnOf(types), inferredAs('text')))).toBe(outcome));

test.each([
  ['aggregate', 'DATE', true, 'CET', 'aggregate', undefined],
  ['aggregate', 'TIMESTAMP', false, 'CET', 'aggregate', undefined],
  ['aggregate', 'TIMESTAMP', true, 'CET', 'timestamp', undefined],
  ['aggregate', INSTANT_TYPE, false, undefined, 'aggregate', 'UTC'],
  ['aggregate', INSTANT_TYPE, false, 'CET', 'timestamp', 'CET'],
  ['timestamp', INSTANT_TYPE, false, 'CET', 'timestamp', 'CET'],
  ['key', INSTANT_TYPE, true, 'CET', 'key', undefined],
])('%s from a %s (proposal: %s) in the zone %s becomes %s', (kind, type, isProposal, zone, becomes, timeZone) =>
  expect(asDeclared(columnOf([{}], { type, isProposal }), inferredAs(kind), zone)).toEqual({
    ...inferredAs(becomes),
    declared: timeZone && { timeZone },
  }),
);
