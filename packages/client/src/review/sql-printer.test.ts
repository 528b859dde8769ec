import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { loadPostgres } from '@scs/planner/postgres';
import { withTableFile } from '../tables/table-file.ts';
import { markQuoted } from '@scs/planner/marks';
import { SqlPrinter } from './sql-printer.ts';

const TABLE = `table: clinic.patient
columns:
  sex: [М, Ж]
  band: [18–64, 65+]
`;
const postgres = await loadPostgres();
const catalogue = withTableFile(TABLE, 'tables.yaml', 'CatalogueInvalid');
const printer = new SqlPrinter(catalogue, postgres);

test.each([
  ['select 1 /* WHERE a */ from t -- WHERE b', 'SELECT 1 FROM t'],
  ['SELECT 1 FROM t WHERE\u00a0adult', 'SELECT 1 FROM t AS "where\\u{a0}adult"'],
  ['SELECT 1 FROM t WHERE\u3164adult', 'SELECT 1 FROM t AS "where\\u{3164}adult"'],
  ["SELECT 'a' -- AND adult\n'b', $x$'$x$", "SELECT 'ab', ''''"],
  ['WITH "a AS (TABLE t), b" AS (SELECT 1) SELECT 1', 'WITH "a AS (TABLE t), b" AS (SELECT 1) SELECT 1'],
  ['SELECT 1 AS \u0455\u0435\u0445', 'SELECT 1 AS "\\u{455}\\u{435}\\u{445}"'],
  ['SELECT 1 AS a, 2 AS \u0430', 'SELECT 1 AS a, 2 AS "\\u{430}"'],
  ["SELECT 'М', '18–64', 1 AS сахар", `SELECT 'М', '18–64', 1 AS "сахар"`],
])('%j is shown as %s', (text, shown) => expect(printer.statement(text)).toBe(shown));

test.each([
  ['insul\u0456n', 'insul\\u{456}n'],
  ['диaбет', 'ди\\u{61}бет'],
  ['\u042150', '\\u{421}50'],
  ['\u13aaIDS', '\\u{13aa}IDS'],
  ['H\u200dIV\ufe0f', 'H\\u{200d}IV\\u{fe0f}'],
  ['a\u202eb', 'a\\u{202e}b'],
  ['a  b\tc\nd', 'a \\u{20}b\\u{9}c\\u{a}d'],
  ['x\u2019 AND y = \u2018z', 'x\\u{2019} AND y = \\u{2018}z'],
  ['COVID\u201119', 'COVID\\u{2011}19'],
  ['\uff28IV \ufb01t', '\\u{ff28}IV \\u{fb01}t'],
  ['cafe\u0301', 'cafe\\u{301}'],
])('the value %j is marked as %s', (value, shown) =>
  expect(printer.condition(`x<>'${value}'`)).toBe(`x <> '${shown}'`),
);

test.each([
  ...'größe ağırlık tuổi œdème возраст ηλικία տարիք גיל العمر आयु อายุ 年齢 나이 ᏣᎳᎩ'.split(' '),
  ...'B型肝炎 ２型糖尿病 уровень_hba1c TNFα ΔT μg µg kg/m² Crohn’s oʻgʻil'.split(' '),
  'кофе с молоком',
  'نسخه\u200cها',
  'ශ්\u200dරී',
])('%s is not marked, as a name or as a value', (word) =>
  expect(printer.condition(`"${word}"='${word}'`)).toBe(`"${word}" = '${word}'`),
);

test('the marks give back the exact text', async () => {
  const unit = fc.oneof(
    fc.constantFrom('a', 'e', ' ', 'а', 'ж', 'α', '\u0301', '’', '\u200c'),
    fc.nat(0x1ffff).map((code) => String.fromCodePoint(code)),
  );
  const unmarked = (text: string) =>
    text.replaceAll(/\\u\{([\da-f]+)\}/g, (_, code: string) => String.fromCodePoint(parseInt(code, 16)));
  await fc.assert(
    fc.property(fc.string({ unit }), (text) => unmarked(markQuoted(text)) === text),
    { numRuns: 500 },
  );
});

test("if the deparser loses a clause, the statement's own words are shown", () => {
  const faulty = new SqlPrinter(catalogue, {
    ...postgres,
    deparse: (node) => postgres.deparse(node).replace(' LIMIT 1', ''),
  });
  expect(faulty.statements("select 'é'; select $$'$$, 'a' -- c\n'b' /* d */ from t x\u00a0y limit 1")).toEqual([
    "SELECT 'é'",
    `select '''', 'ab' from t "x\\u{a0}y" limit 1`,
  ]);
});
