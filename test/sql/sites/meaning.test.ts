/** A trial answers by site, and DuckDB answers the same text over the pooled files. */
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { afterAll, expect, test } from 'vitest';
import type { PrintableAnswer } from '@scs/client/sql';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { fileRecords, Trial, type TrialOptions } from '@scs/trial';
import { csv, written } from '@scs/trial/internal/testing/exports.ts';

const PEOPLE = { east: 900, north: 1500, west: 1200 };
const filesOf = ([site, people]: [string, number], at: number): [string, string][] => [
  [
    `${site}/patient.csv`,
    csv('patient_id,sex,age', people, (i) => [i, i % (3 + at) === 0 ? 'F' : 'M', 20 + 10 * at + (i % 41)]),
  ],
  [
    `${site}/visit.csv`,
    csv('patient_id,ward,days', people + 300 * at, (i) => [1 + (i % (people - 200)), i % 5 < 2 ? 'a' : 'b', i % 3]),
  ],
];
const folder = written(Object.fromEntries(Object.entries(PEOPLE).flatMap(filesOf)));
const records = await fileRecords({ data: folder.data });
const instance = await DuckDBInstance.create();
const duckDb = await instance.connect();
afterAll(() => {
  duckDb.closeSync();
  instance.closeSync();
  records[Symbol.dispose]();
  folder[Symbol.dispose]();
});
for (const table of ['patient', 'visit']) {
  const sites = Object.keys(PEOPLE).map(
    (site) =>
      `SELECT * REPLACE ('${site}' || patient_id AS patient_id), '${site}/main' AS vault
       FROM read_csv('${join(folder.path, site, table)}.csv', auto_type_candidates = ['bigint', 'varchar'])`,
  );
  await duckDb.run(`CREATE TABLE ${table} AS ${sites.join(' UNION ALL ')}`);
}

const ask = (text: string, options: TrialOptions = {}, over = records): Promise<PrintableAnswer> =>
  new Trial(over).ask({ text, name: 'it' }, { budget: 90, noise: false, ...options });
const codesOf = ({ warnings, tables }: PrintableAnswer): string[] =>
  [...warnings, ...tables.flatMap(({ notes }) => notes)].map(({ code }) => code);

const JOINED =
  'SELECT p.vault, sex, sum(days) FROM patient p JOIN visit v USING (patient_id) GROUP BY 1, 2 ORDER BY 1, 2';

test.each<[string, string?]>([
  ['SELECT vault, count(*), avg(age) FROM patient GROUP BY vault ORDER BY 2 DESC'],
  ['SELECT sex, vault, count(*) FROM patient GROUP BY 1, 2 HAVING count(*) > 350 ORDER BY vault DESC, sex LIMIT 2'],
  ['SELECT vault, sex, GROUPING(vault), count(*) FROM patient GROUP BY CUBE (vault, sex) ORDER BY 1, 2'],
  ['SELECT vault, 100.0 * count(*) / sum(count(*)) OVER () FROM patient GROUP BY 1 ORDER BY 1'],
  ['SELECT vault, 100.0 * count(*) / (SELECT count(*) FROM patient) FROM patient GROUP BY 1 ORDER BY 1'],
  ["SELECT split_part(vault, '/', 1), count(*) FROM patient GROUP BY vault HAVING vault <> 'east/main' ORDER BY 1"],
  ["SELECT count(*) FROM patient WHERE sex = 'F' AND vault = 'west/main'"],
  ["SELECT vault, count(*) FROM patient WHERE vault IN ('east/main', 'west/main') GROUP BY ROLLUP (vault) ORDER BY 1"],
  ["SELECT avg(n) FROM (SELECT count(*) n FROM visit WHERE vault = 'north/main' GROUP BY patient_id) p"],
  [
    'SELECT site, avg(n) FROM (SELECT vault site, count(*) n FROM visit GROUP BY 1, patient_id) p GROUP BY 1 ORDER BY 1',
  ],
  ['WITH old AS (SELECT * FROM patient WHERE age > 50) SELECT vault, count(*) FROM old GROUP BY 1 ORDER BY 1'],
  [JOINED],
  [
    `SELECT vault, avg(n) FROM (SELECT p.vault, count(*) n FROM patient p JOIN visit USING (patient_id)
     WHERE p.vault IN ('east/main', 'west/main') GROUP BY p.vault, patient_id) s GROUP BY 1 ORDER BY 1`,
  ],
  [JOINED.replace('p.vault', 'vault'), JOINED],
  ['SELECT vault, count(*) FROM patient JOIN visit USING (vault, patient_id) GROUP BY 1 ORDER BY 1'],
  [
    `SELECT p.vault, count(ward) FROM patient p LEFT JOIN visit v ON v.vault = p.vault AND v.patient_id = p.patient_id
     GROUP BY 1 ORDER BY 1`,
  ],
  [
    `SELECT vault, 1.0 * visits / people FROM (SELECT vault, count(*) people FROM patient GROUP BY 1) p
     JOIN (SELECT vault, count(*) visits FROM visit GROUP BY 1) v USING (vault) ORDER BY 1`,
  ],
  ['SELECT vault, count(*) FROM patient WHERE age > (SELECT avg(age) FROM patient) GROUP BY 1 ORDER BY 1'],
])('%s', async (text, plain = text) => {
  const answer = await ask(text);
  const expected = (await duckDb.runAndReadAll(plain)).getRowsJS();
  const { rows } = answer.tables[0]!.result;
  expect(rows).toHaveLength(expected.length);
  for (const [i, row] of rows.entries())
    for (const [j, { text: shown, trial }] of row.entries()) {
      const truth = expected[i]![j];
      if (!trial) expect(shown).toBe(truth === null ? null : `${truth as string}`);
      else {
        expect(trial.truth).toBeCloseTo(Number(truth), 4);
        expect(Math.abs(Number(shown) / Number(truth) - 1)).toBeLessThan(0.02);
      }
    }
  expect(codesOf(answer).filter((code) => /differs|not-independent|part-of|incomplete/.test(code))).toEqual([]);
});

test('all sites together cost what one does, and each has the noise of one Vault', async () => {
  const [bySite, alone] = await Promise.all(
    ['GROUP BY vault', "WHERE vault = 'east/main'"].map((end) =>
      ask(`SELECT count(*) FROM patient ${end}`, { budget: 10 }),
    ),
  );
  expect(bySite!.tasks.map(({ site }) => site)).toEqual(['east/main', 'north/main', 'west/main']);
  expect(bySite!.trial!.budget).toBe(alone!.trial!.budget);
  expect(bySite!.tables[0]!.result.rows[0]![0]!.interval).toEqual(alone!.tables[0]!.result.rows[0]![0]!.interval);
});

if (LONG_RUN)
  test("the intervals of sites' shares and differences hold", async () => {
    const text = `SELECT vault, sex, count(*), count(*) - lag(count(*), 3) OVER (ORDER BY vault, sex)
    FROM patient GROUP BY GROUPING SETS ((vault, sex), (vault)) ORDER BY 1, 2`;
    const { tables } = await ask(text, { noise: 'normal', runs: 60, seed: 1 });
    const coverages = tables[0]!.result.rows.slice(3).map((row) => row[3]!.trial!.coverage!);
    expect(coverages.reduce((a, b) => a + b) / coverages.length).toBeGreaterThan(0.9);
  });

test('a site with too few people is suppressed, and the others are shown', async () => {
  const people = (count: number) => csv('id,age', count, (i) => [i, 20 + (i % 50)]);
  using files = written({ 'large.csv': people(2000), 'tiny.csv': people(5) });
  using own = await fileRecords({ data: files.data });
  const { result } = (await ask('SELECT vault, count(*), avg(age) FROM patient GROUP BY 1', {}, own)).tables[0]!;
  expect(result.rows.map(([vault, count]) => [vault!.text, count!.text])).toEqual([['large/main', '2000']]);
  expect(result.suppressed).toEqual([['tiny/main']]);
});

test("one file's name for a table of several is refused, with the ways to ask one file and all", async () => {
  const people = (count: number) => csv('id,age', count, (i) => [i, 20 + (i % 50)]);
  using files = written({ 'north.csv': people(700), 'south_end.csv': people(500) });
  using own = await fileRecords({ data: files.data });
  const counted = async (from: string) => {
    const { tables } = await ask(`SELECT count(*) ${from}`, {}, own);
    return tables[0]!.result.rows.map(([count]) => count!.text);
  };
  const refusal = String(await counted('FROM south_end').catch((error: Error) => error.message));
  const [ofOne, ofAll] = refusal.match(/FROM \w+(\(.*'\))?/g)!;
  expect(await counted(ofOne)).toEqual(['500']);
  expect(await counted(ofAll!)).toEqual(['1200']);
  expect(await counted('FROM south_end GROUP BY vault')).toEqual(['700', '500']);
  expect(await counted('FROM patient')).toEqual(['1200']);
});
