/** A shop with a few business customers: from `table new` over the import's check to each format of the answer. */
import { expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { onlyTightens } from '@scs/protocol/catalogue';
import { answerCsv } from '@scs/client/internal/sql/output/csv.ts';
import { answerOf } from '@scs/client/internal/sql/output/json.ts';
import { answerLines } from '@scs/client/internal/sql/output/text.ts';
import { planReport } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { tableFileText, withTableFile } from '@scs/client/tables';
import { fileRecords, inferFromFiles, studyPolicy, Trial } from '@scs/trial';
import { written, type Files } from '@scs/trial/internal/testing/exports.ts';
import { seededRandom } from '../purchases.ts';

const catalogueOf = (text: string) => withTableFile(text, 'sale.yaml', 'Usage');

/** `rowsOf` gives a customer's number of rows, and the factor on their amounts. */
const sales = (people: number, rowsOf: (person: number) => readonly [rows: number, times: number]): Files => {
  const { int } = seededRandom(people);
  const lines = Array.from({ length: people }, (_, person) => {
    const [rows, times] = rowsOf(person);
    return Array.from({ length: rows }, () => `${person + 1},${((times * int(1000, 5000)) / 100).toFixed(2)}`);
  });
  return { 'sale.csv': ['customer_id,amount', ...lines.flat()].join('\n') };
};

const SHOP = sales(3000, (person) => (person % 100 === 0 ? [30, 2.3] : [1, 1]));
const SALES = { text: 'SELECT sum(amount) AS sales FROM sale', name: 'statement' };

const proposed = async (files: Files) => {
  using folder = written(files);
  const [table] = await inferFromFiles('sale', folder.data, { isProposal: true });
  return { text: tableFileText([table!.definition]), notes: table!.notes };
};

const importNotes = async (files: Files, table: string): Promise<string[]> => {
  using folder = written(files);
  using records = await fileRecords({ data: folder.data, catalogue: catalogueOf(table) });
  return textsOf(records.notes.filter(({ code }) => code === 'beyond-heaviest'));
};

const asked = async (files: Files, table: string | undefined, runs?: number) => {
  using folder = written(files);
  using records = await fileRecords({ data: folder.data, ...(table && { catalogue: catalogueOf(table) }) });
  return await new Trial(records, studyPolicy()).ask(SALES, { seed: 'shop', ...(runs && { runs }) });
};

const codesOf = ({ tables }: Awaited<ReturnType<typeof asked>>): string[] => tables[0]!.notes.map(({ code }) => code);

test("the proposed table passes its own import, and a total's interval holds in 36 of 40 runs", async () => {
  const { text } = await proposed(SHOP);
  expect(await importNotes(SHOP, text)).toEqual([]);
  const answer = await asked(SHOP, text, 40);
  expect(answer.tables[0]!.result.rows[0]![0]!.trial!.coverage).toBeGreaterThanOrEqual(36 / 40);
  expect(codesOf(answer)).not.toContain('heavy-people-unchecked');
});

test('a reader gets the clipped value first and by its name, and a program gets the total in its place', async () => {
  const answer = await asked(SHOP, undefined);
  const now = new Date();
  const { clipped, trial, interval } = answer.tables[0]!.result.rows[0]![0]!;
  expect(clipped!.interval!.high).toBeLessThan(trial!.truth!);
  expect(interval!.high).toBeGreaterThan(trial!.truth!);
  expect(codesOf(answer)).toContain('clipped-value-leads');

  const heading = answerLines(answer, now, { isBrief: true }).find((line) => line.includes('95 %'));
  expect(heading).toMatch(/^sales, up to [\d.]+ a person +95 % +sales +95 % +truth$/);
  const { columns, rows } = answerOf(answer, now).statements[0]!;
  expect(columns.map(({ name }) => name)).toEqual(['sales']);
  expect(rows[0]!['sales']).toHaveProperty(
    'high',
    expect.toSatisfy((high: number) => high > trial!.truth!),
  );
  const [heads, fields] = answerCsv(answer)
    .split('\n')
    .map((line) => line.split(','));
  expect(Number(fields![heads!.indexOf('sales_high')])).toBeGreaterThan(trial!.truth!);
});

test('a table without the declaration answers, and warns by default', async () => {
  const answer = await asked(
    SHOP,
    'table: sale\nmaxRows: 30\nsubject: customer_id\ncolumns: { amount: { type: decimal, places: 2, range: [0, 150] } }',
  );
  expect(answerLines(answer, new Date(), { isBrief: true }).join('\n')).toContain(
    'The interval of sum(amount) can miss',
  );
});

test('an import beyond the declaration is kept, and following its note ends the note', async () => {
  const tableWith = (rows: string, amount: string): string =>
    `table: sale\n${rows}\nsubject: customer_id\ncolumns: { amount: { type: decimal, places: 2, ${amount} } }`;
  const low = tableWith('heaviest: 4%', 'heaviest: 4%');
  const advised = (await importNotes(SHOP, low)).map((note) => /propose (heaviest: \d+%)/.exec(note)![1]!);
  expect(advised).toHaveLength(2);
  const raised = tableWith(advised[0]!, advised[1]!);
  expect(await importNotes(SHOP, raised)).toEqual([]);
  // No owner must accept such a vote.
  expect(onlyTightens(catalogueOf(low), catalogueOf(raised), ['sale'])).toBe(true);
});

test.each<[string, Files, boolean]>([
  ['one person', sales(1000, (person) => [1, person === 0 ? 400 : 1]), true],
  ['too few people', sales(99, () => [1, 1]), false],
])('no declaration is proposed that would tell of %s', async (_, files, isNoted) => {
  const { text, notes } = await proposed(files);
  expect(text).not.toContain('heaviest');
  expect(notes.some(({ code }) => code === 'heaviest-left-out')).toBe(isNoted);
});

const TABLES = `table: sale
heaviest: 6%
columns:
  price: { type: integer, heaviest: 10% }
  refund: { type: integer, heaviest: 40% }
  weight: integer
---
table: customer
rows: one-per-subject
joins: [sale]
columns: { age: { type: integer, heaviest: 4% } }`;

test.each([
  ['count(*) FROM sale WHERE weight > 1', 6],
  ['sum(price) FROM sale', 10],
  ['sum(price - refund) FROM sale', 40],
  ['sum(weight) FROM sale', undefined],
  ['sum(price * weight) FROM sale', undefined],
  ['sum(2 * n) FROM (SELECT sum(price) AS n, sum(refund) AS r FROM sale GROUP BY subject) p', 10],
  ['sum(n) FROM (SELECT count(refund) AS n FROM sale GROUP BY subject) p', 6],
  ['sum(age) FROM customer', 4],
  ['sum(age) FROM customer JOIN sale USING (subject)', 6],
])('SELECT %s goes by the declaration %s', async (rest, heaviest) => {
  const report = planReport({ text: `SELECT ${rest}`, name: 'statement' }, catalogueOf(TABLES), await loadPostgres());
  expect(report.statements[0]!.aggregates[0]!.sums.at(-1)!.heaviest).toBe(heaviest);
});

test.each([
  ['heaviest: 8\ncolumns: { x: integer }', 'as in heaviest: 8%'],
  ['heaviest: 3%\ncolumns: { x: integer }', 'from 4 to 100'],
  ['rows: one-per-subject\nheaviest: 8%\ncolumns: { x: integer }', 'give it to a column'],
  ['columns: { x: { type: text, heaviest: 8% } }', 'heaviest'],
])('a table with %j is refused', (lines, advice) => expect(() => catalogueOf(`table: sale\n${lines}`)).toThrow(advice));
