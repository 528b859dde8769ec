import { expect, test } from 'vitest';
import { mayBeNonFinite, meaningOf, type ColumnType } from './types.ts';

const digits = (precision: number, scale: number) => ({ modifier: precision * 65_536 + scale });

test.each<[string, Partial<ColumnType>, object]>([
  ['bool int8 date timestamp timestamptz text varchar name', {}, {}],
  ['varchar', { modifier: 3 }, {}],
  ['int2 int4', {}, { sqlType: 'integer', scale: 0 }],
  ['float4', {}, { sqlType: 'real' }],
  ['float8', {}, { sqlType: 'float8' }],
  ['citext', {}, { sqlType: 'citext' }],
  ['uuid', {}, { sqlType: 'uuid' }],
  ['inet bpchar', {}, { sqlType: 'other' }],
  ['bpchar', { modifier: 1 }, { sqlType: 'char(1)' }],
  ['mood', { labels: ['sad'] }, { sqlType: 'enum', labels: ['sad'] }],
  ['numeric', {}, { sqlType: 'numeric' }],
  ['numeric', digits(2, 2), { sqlType: 'numeric', scale: 2 }],
  ['numeric', digits(2, 3), { sqlType: 'numeric' }],
  ['text', { locale: 'C.UTF-8' }, {}],
  ['text', { locale: 'C.utf8' }, {}],
  ['text', { locale: 'cs_CZ' }, { collation: 'cs_CZ' }],
  ['text', { locale: 'es_EC' }, { collation: 'es_EC' }],
])('%s with %j means %j', (names, more, meaning) => {
  for (const name of names.split(' ')) expect(meaningOf({ name, modifier: -5, ...more })).toEqual(meaning);
});

test('only fractional types have NaN', () =>
  expect(['int8', 'text', 'numeric', 'float4', 'float8'].map((name) => mayBeNonFinite({ name, modifier: -5 }))).toEqual(
    [false, false, true, true, true],
  ));
