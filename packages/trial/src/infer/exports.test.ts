/** Ordinary exports in a trial that infers their tables. Each case has its right value. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { withFinding } from '@scs/client/internal/sql/asking/preliminary.ts';
import { loadPostgres } from '@scs/client/postgres';
import { temporaryFolder } from '@scs/executor/testing/parquet.ts';
import { planReport } from '@scs/planner';
import { fileRecords, Trial } from '../index.ts';
import { catalogueOf } from '../testing/tables.ts';

const PEOPLE = 2000;
const csv = (headings: string, count: number, row: (i: number) => readonly (string | number | bigint)[]): string =>
  [headings, ...Array.from({ length: count }, (_, i) => row(i + 1).join())].join('\n');

const FILES = {
  customer: csv('customer_id,first_name,snomed,joined,seen', PEOPLE, (i) => [
    i,
    `F${i}`,
    41234011000001104n + BigInt(i % 3),
    `${2150 + (i % 2)}-03-15`,
    `day ${i} of 2023`,
  ]),
  // Two of the 200 films are rented, and they share their title.
  rental: csv('rental_id,customer_id,film_id', PEOPLE, (i) => [5000 + i, i, i % 4 === 0 ? 1 : 151]),
  film: csv('film_id,title,author', 200, (i) => [i, `T${i % 150}`, i < 9 ? 'Mary Smith' : 'John Lee']),
  film_tag: 'film_id,tag_id\n1,7\n1,8\n151,7\n3,8',
  payment: csv('payment_id,customer_id,rental_id,amount', PEOPLE, (i) => [i, i, i === 2 ? 5001 : 5000 + i, 3]),
  lab: csv('rental_id,test,listed,free', 2 * PEOPLE, (i) => [
    5000 + Math.ceil(i / 2),
    ...(i % 2 === 0 ? ['glucose', 70 + (i % 20), -i / 8] : ['smoking', 'never', 'never']),
  ]),
};

const closing = new DisposableStack();
let trial: Trial;
let notesOfLoad: readonly string[];
beforeAll(async () => {
  const folder = closing.use(temporaryFolder()).path;
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, `${name}.csv`), text);
  const statement = CASES.map(([text]) => text).join(';');
  const records = closing.use(await fileRecords({ data: [folder], statement: `${statement}; SELECT seen, author` }));
  trial = new Trial(records);
  notesOfLoad = textsOf(records.notes);
});
afterAll(() => closing.dispose());

const CASES: [text: string, rows: (string | number)[][], note?: RegExp][] = [
  ['SELECT sum(amount) FROM payment JOIN rental USING (rental_id)', [[5997]]],
  [
    'SELECT tag_id, count(*) FROM rental JOIN film_tag USING (film_id) GROUP BY 1 ORDER BY 1',
    [
      [7, 2000],
      [8, 500],
    ],
  ],
  [
    'SELECT f.title, count(*) FROM rental r JOIN film f ON f.film_id = r.film_id GROUP BY f.film_id ORDER BY 2',
    [
      ['T1', 500],
      ['T1', 1500],
    ],
  ],
  ["SELECT count(*) FROM (SELECT customer_id, concat(first_name, ' ') AS who FROM customer) c", [[2000]]],
  ["SELECT avg(listed::numeric) FROM lab WHERE test = 'glucose'", [[79]], /gives NULL for 'never'/],
  ['SELECT count(free::int), count(*) FILTER (WHERE free::numeric >= -1.25) FROM lab', [[500, 5]], /is no number/],
  ['SELECT count(*) FROM customer WHERE snomed = 41234011000001105', [[667]]],
  ['SELECT count(*) FROM customer WHERE snomed::bigint > 41234011000001105', [[667]]],
  [
    'SELECT extract(year FROM joined), count(*) FROM customer GROUP BY 1 ORDER BY 1',
    [
      [2150, 1000],
      [2151, 1000],
    ],
  ],
];

test.each(CASES)('%s', async (text, rows, note) => {
  const { tables } = await trial.ask({ text, name: 'statement' }, { noise: false, seed: 1 });
  const shown = tables[0]!.result.rows.map((row) =>
    row.map((value) => Number((value.clipped ?? value).text) || value.text),
  );
  expect(shown).toEqual(
    rows.map((row) => row.map((one): unknown => (typeof one === 'number' ? expect.closeTo(one, 1) : one))),
  );
  expect(
    textsOf(tables[0]!.notes)
      .filter((one) => one.includes('NULL for'))
      .join(),
  ).toMatch(note ?? /^$/);
});

test("a row that names another person's is noted", () =>
  expect(notesOfLoad.join()).toContain("In 1 of the rows of payment, rental_id names another person's row of rental"));

test('a join of tables that find their person through a link raises no alarm about 64 events', async () => {
  const text = 'SELECT count(*) FROM lab a JOIN lab b USING (rental_id)';
  const { notes, result } = (await trial.ask({ text, name: 'statement' }, { seed: 1 })).tables[0]!;
  expect(textsOf(notes).join()).not.toContain('64 events');
  expect(result.rows[0]![0]!.interval!.low).toBeGreaterThan(6000);
});

test('a film whose title the search has missed keeps its row', async () => {
  const text =
    'SELECT f.film_id, title, count(*) FROM rental JOIN film f USING (film_id) WHERE f.film_id BETWEEN 1 AND 159 GROUP BY 1';
  // The trial sees that only two films are rented, and needs no search for so few.
  expect((await trial.plan({ text, name: 'statement' })).statements[0]!.preliminary).toEqual([]);
  const titles = Array.from({ length: 150 }, (_, i) => `T${i}`).join();
  const catalogue = catalogueOf(
    `table: film\nrows: without-people\nkey: film_id\ncolumns: { film_id: integer, title: [${titles}] }`,
    'table: rental\nlinks: { film_id: film }\ncolumns: { film_id: integer }',
  );
  const report = planReport({ text, name: 'statement' }, catalogue, await loadPostgres());
  const missed = await withFinding(report, report.statements[0]!.preliminary![0]!.id, { rows: [] });
  const { aggregates, postProcessing } = missed.statements[0]!;
  expect(aggregates[0]!.dimensions.map(({ cells }) => cells.length)).toEqual([159]);
  const cells = JSON.stringify([{ key0: 151, value0: 1500 }]);
  expect((await loadPostgres()).query(postProcessing.sql, [cells]).rows).toEqual([['151', '(other)', '1500']]);
});

test('a trial lists the names in a table without people', async () => {
  const { table } = (await trial.tables()).find((one) => one.table.name === 'film')!;
  expect(table.columns.find(({ name }) => name === 'author')?.values).toEqual(['John Lee', 'Mary Smith']);
});

test('a text that holds a noised number gets a note', async () => {
  const { tables } = await trial.ask({ text: "SELECT count(*) || ' people' AS size FROM customer", name: 'statement' });
  expect(textsOf(tables[0]!.notes).join()).toContain('size depends on noise');
});

const planWhere = (condition: string) =>
  trial.plan({ text: `SELECT count(*) FROM customer WHERE ${condition}`, name: 'statement' });

test.each([
  ["seen >= '2023-07-01'", true],
  ["'01-JUL-23' < left(seen, 9)", true],
  ["seen BETWEEN '7/1/2023' AND '8/1/2023'", true],
  ["seen > to_char(date '2023-07-01', 'YYYYMMDD')", true],
  ["snomed > '2023-07'", true],
  ["snomed NOT BETWEEN '2023-01-01' AND '2023-07-01'", true],
  ["seen BETWEEN '250.00' AND 'E11'", false],
  ["seen = '2023-07-01'", false],
])('whether %s orders a text against a date: %s', async (condition, isWarned) => {
  const { warnings } = (await planWhere(condition)).statements[0]!;
  expect(textsOf(warnings).join().includes('not as a date')).toBe(isWarned);
});

test.each([
  ["seen >= date '2023-07-01'", 'seen is text. To compare days'],
  ['snomed > 41234011000001105', 'Write snomed::bigint'],
  ['snomed::int > 5', 'out of range'],
  ['true GROUP BY snomed::bigint', 'Group by a text itself'],
])('WHERE %s is refused', (condition, advice) => expect(planWhere(condition)).rejects.toThrow(advice));
