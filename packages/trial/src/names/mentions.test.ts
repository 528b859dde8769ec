import { expect, test } from 'vitest';
import { Mentions } from './mentions.ts';

test.each([
  ['SELECT Größe', 'GRÖßE', true],
  ['SELECT ages', 'age', false],
  ['FROM "Order Items"', 'order_items', true],
  ['FROM db.archive  .  orders', 'archive_orders', true],
  ['FROM ONLY (archive.orders)', 'only_archive_orders', true],
  ['FROM ONLY orders', 'only_orders', true],
  ['FROM orders', 'only_orders', false],
])('%s names %s: %s', (text, name, names) => expect(new Mentions(text).names(name)).toBe(names));

test.each([
  ['FROM  "a"', true],
  ['b JOIN /* the other */ a', true],
  ['FROM -- this one\na', true],
  ['SELECT a FROM ab', false],
])('%j reads a: %s', (text, reads) => expect(new Mentions(text).reads('a')).toBe(reads));
test.each([
  ['x.one  =  yy.two AND x.a = y.b', true],
  ['two=y.one', true],
  ['x.one = y.b AND x.a = y.two', false],
  ['x.one < y.two', false],
])('%s compares the columns: %s', (text, compares) => expect(new Mentions(text).compares('one', 'two')).toBe(compares));

test.each([
  'SELECT  *',
  'SELECT t.*',
  'DISTINCT ON (a) *  FROM t',
  'a NATURAL JOIN b',
  'FROM s.visit vv(a, b)',
  'FROM a,visit  AS  v (a)',
  "JOIN visit(vaults => 'a') v(a)",
  'JOIN visit  (events => 12) v(a)',
  '',
])('%j may use unnamed columns', (text) => expect(new Mentions(text, true).needsAllColumns()).toBe(true));
test.each(['SELECT count(*), a * b FROM t', 'FROM a JOIN b USING (id)', 'SELECT a, b IN (1, 2)'])(
  '%s names its columns',
  (text) =>
    expect([new Mentions(text, true).needsAllColumns(), new Mentions(text).needsAllColumns()]).toEqual([false, true]),
);

test('only an unknown word can be a misspelling', () =>
  expect(new Mentions('SELECT weigt, city').nearMisses(['weight', 'city', 'diagnosis'])).toEqual(['weight']));

test('another statement must answer each earlier question alike', () => {
  const mentions = new Mentions('SELECT a FROM t');
  expect([mentions.names('a'), mentions.names('b'), mentions.reads('a')]).toEqual([true, false, false]);
  expect(['SELECT a, c', 'SELECT a, b', 'SELECT c', 'FROM a'].map((text) => mentions.holdFor(text))).toEqual([
    true,
    false,
    false,
    false,
  ]);
});
