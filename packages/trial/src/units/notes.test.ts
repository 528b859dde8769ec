import { afterAll, expect, test } from 'vitest';
import { loadPostgres } from '@scs/client/postgres';
import { Scratch } from '../files/scratch.ts';
import type { StoredTable } from '../records.ts';
import { aTable } from '../testing/tables.ts';
import { unitNotes } from './notes.ts';

const postgres = await loadPostgres();
const scratch = await Scratch.open();
afterAll(() => scratch[Symbol.dispose]());

type Site = [value: number, unit: string, rows?: number];
/** The sites have these values in the rows of kind `a`, and agree in those of kind `b`. */
const notesOf = async (text: string, sites: Site[], [value, unit] = ['value', 'unit']) => {
  const table = aTable(`${value}: integer, ${unit}: text, kind: [a, b]`);
  const fields = [value, unit, 'kind'].map(
    (name) => `"${table.columns.find((one) => one.name === name)!.attribute.derivation.from}"`,
  );
  const stored: StoredTable[] = [];
  for (const [i, [number, name, rows = 30]] of sites.entries()) {
    const path = scratch.newPath('parquet');
    await scratch.sql.run(
      `COPY (FROM range(${rows}) p(subject), (VALUES (${number}, nullif('${name}', ''), 'a'), (1, 'CHF', 'b')) v(${fields.join()})) TO '${path}'`,
    );
    stored.push({ vault: `s${i}/main`, table: 't', path });
  }
  return unitNotes(text, { scratch, postgres, tables: [table], stored });
};
const DIFFER = {
  code: 'units-differ',
  about: { columns: ['value'], sites: expect.arrayContaining(['s0/main', 's1/main']) },
};

test.each<[Site, Site, boolean]>([
  [[100, 'mg'], [110, 'g'], true],
  [[100, 'mEq/L'], [104, 'mmol/L'], false],
  [[100, 'µg'], [110, '[MCG]'], false],
  [[100, ''], [110, 'g'], false],
  [[100, 'g'], [110, ''], false],
  [[5, ''], [90, ''], true],
  [[5, '', 29], [90, ''], false],
])('%j and %j differ: %s', async (a, b, differ) =>
  expect(await notesOf("SELECT avg(value) FROM t WHERE kind = 'a'", [a, b])).toMatchObject(differ ? [DIFFER] : []),
);

test.each([
  ["SELECT avg(value) FROM t WHERE kind <> 'a'", false],
  ["SELECT avg(value) FILTER (WHERE kind = 'b') FROM t", false],
  ["SELECT kind, avg(value) FILTER (WHERE kind = 'b') FROM t GROUP BY 1", true],
  ["SELECT count(*) FROM t WHERE kind = 'a' AND value > 50", true],
  ["WITH k AS (SELECT 'b' AS x) SELECT avg(value) FROM t JOIN k ON x = kind", false],
  ["SELECT (SELECT avg(value) FROM t WHERE kind = o.x) FROM (SELECT 'a' AS x) o", true],
  ['SELECT count(*) FROM t', false],
])('%s reads the rows that differ: %s', async (text, differ) => {
  const note = { ...DIFFER, text: expect.stringMatching(/kind is a: .* 1230 mg in s0\/main, 5 g in s1\/main/) };
  expect(
    await notesOf(text, [
      [1234, 'mg'],
      [5, 'g'],
    ]),
  ).toMatchObject(differ ? [note] : []);
});

test.each([
  ['SELECT sum(r.price) FROM t r', true],
  ["SELECT sum(price) FROM t WHERE currency <> 'USD'", true],
  ["SELECT sum(price) FROM t WHERE currency = 'EUR'", false],
  ['SELECT sum(price) FROM t GROUP BY currency', false],
  ['SELECT kind, sum(price) FROM t GROUP BY 1', false],
  ["SELECT sum(price) FROM t WHERE kind IN ('a', 'b')", true],
  ["SELECT sum(x) FROM (SELECT CASE currency WHEN 'EUR' THEN price END AS x FROM t) s", false],
  ["SELECT sum(price) FROM (SELECT * FROM t) s WHERE currency = 'EUR'", false],
  ["SELECT sum(price * r) FROM t JOIN (VALUES ('EUR', 1), ('CHF', 2)) v(c, r) ON c = currency", false],
])('%s mixes currencies: %s', async (text, mixes) => {
  const note = {
    code: 'several-currencies',
    about: { columns: ['price', 'currency'] },
    text: expect.stringMatching(/CHF.+EUR/),
  };
  expect(await notesOf(text, [[5, 'EUR']], ['price', 'currency'])).toMatchObject(mixes ? [note] : []);
});

test('a comparison that fails is noted', async () =>
  expect(await notesOf('SELECT avg(value) FROM t', [])).toMatchObject([{ code: 'units-not-compared' }]));
