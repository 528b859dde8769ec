import { expect, test } from 'vitest';
import { loadPostgres } from '@scs/client/postgres';
import { aTable } from '../testing/tables.ts';
import { plainStatement } from './statement.ts';

const postgres = await loadPostgres();
const table = { ...aTable('n: integer, code: text', 'shop.t'), subject: 'card' };
const plain = (text: string) => plainStatement(`SELECT ${text}`, [table], postgres);
const normalized = (text: string) => postgres.deparse(postgres.parse(text)[0]!.stmt!);

test.each([
  ['sample_avg(n), max(n) FROM t', 'avg(n), max(n) FROM t', ['sample_avg']],
  [
    'sample_median(binned(n, 1, 2)) FROM t',
    'percentile_cont(0.5) WITHIN GROUP (ORDER BY n) FROM t',
    ['sample_median', 'binned'],
  ],
  ["code = 250, code IN (0, 1.50, 'x'), n = 1 FROM t", "code = '250', code IN ('0', '1.50', 'x'), n = 1 FROM t", []],
  ['subject, vault FROM shop.t', 'subject, vault FROM "shop.t" t', ['card', 'vault']],
  ["n FROM t(vaults => 'a/b', events => 2) x", 'n FROM chosen_14 x', ['vaults', 'events']],
])('SELECT %s is SELECT %s', (text, meant, words) => {
  expect(normalized(plain(text).text)).toBe(normalized(`SELECT ${meant}`));
  expect(plain(text).ownWords).toEqual(words.map((word) => expect.stringContaining(word)));
});

test('plain SQL keeps its text', () =>
  expect(plain('n  from t, other')).toMatchObject({ text: 'SELECT n  from t, other', reads: [{ name: 't', table }] }));

test.each([
  ['code FROM t', true],
  ['* FROM t x', false],
  ['DISTINCT n FROM t', false],
  ['DISTINCT * FROM t', true],
  ['a FROM t x(a), t y', true],
  ['1 FROM t NATURAL JOIN t x', true],
  ['a FROM (SELECT * FROM t) s(a)', true],
  ['1 FROM (WITH w(a) AS (SELECT * FROM t) SELECT a FROM w) s', true],
])('SELECT %s needs the column code: %s', (text, needs) => expect(plain(text).needsColumn('code')).toBe(needs));
