import { expect, test } from 'vitest';
import type { Catalogue } from './catalogue.ts';
import { withTable } from './tables/change.ts';
import type { ColumnDefinition } from './tables/definition.ts';

const EMPTY: Catalogue = { domains: [], canonicalAttributes: [], queryAttributes: [] };
const TIME: ColumnDefinition = { name: 'x', derivation: { kind: 'timestamp', from: 'x' } };
const TEXT: ColumnDefinition = { name: 'x', derivation: { kind: 'text', from: 'x' } };
const tableOf = (column: ColumnDefinition) => ({ name: 'sale', columns: [column] });

test.each<[ColumnDefinition, Partial<ColumnDefinition>, RegExp]>([
  [TEXT, { sqlType: 'citext', collation: 'de' }, /^$/],
  [TEXT, { sqlType: 'enum' }, /list its values/],
  [TEXT, { sqlType: 'real' }, /does not fit/],
  [TEXT, { timeZone: 'UTC' }, /is no time/],
  [TIME, { collation: 'de' }, /is no text/],
  [TIME, { timeZone: 'UTC' }, /has no timeZone; keep that, or write from:/],
  [TIME, { timeZone: 'UTC', derivation: { kind: 'timestamp', from: 'x_2' } }, /^$/],
  [TEXT, { derivation: { kind: 'values', from: 'x', values: [''] } }, /^$/],
])('a vote gives %j the settings %j only if they fit', (old, settings, fault) => {
  const table = tableOf({ ...old, ...settings });
  const { faults } = withTable(withTable(EMPTY, tableOf(old)).catalogue, table);
  expect(faults.map(({ message }) => message).join()).toMatch(fault);
});
