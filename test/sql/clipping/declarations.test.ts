/** The planner's conclusions from the tables' row limits. */
import { expect, test } from 'vitest';
import { planReport } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { withTableFile } from '@scs/client/tables';
import { limitUnder, withLimit } from '@scs/statistics/internal/answer/row-limit.ts';

const postgres = await loadPostgres();
const aggregateOf = (text: string, limit = 'maxRows: 5') => {
  const tables = `table: sale
${limit}
columns: { email: { identifier: email }, sold: date, price: { type: integer, range: [-10, 100] }, weight: integer }
---
table: contact
rows: one-per-subject
columns: { email: { identifier: email, joins: [sale] }, mailed: date }`;
  return planReport({ text, name: 'statement' }, withTableFile(tables, 'tables.yaml', 'Usage'), postgres).statements[0]!
    .aggregates[0]!;
};

test.each([
  ['count(*) FROM sale', 5],
  ['sum(price) FROM sale', 500],
  ['sum(price) FROM sale WHERE price < 0', 50],
  ['sum(weight) FROM sale', undefined],
  ['sum(2 * n) FROM (SELECT count(*) AS n FROM sale GROUP BY subject) p', 10],
  ['sum(n) FROM (SELECT count(*) AS n FROM sale GROUP BY subject) p WHERE n > 5', undefined],
  ['count(*) FROM sale a JOIN sale b USING (subject)', 25],
  ['sum(price) FROM contact JOIN sale USING (email)', 500],
])('with five rows a person, SELECT %s has the limit %s', (rest, norm) =>
  expect(aggregateOf(`SELECT ${rest}`).sums[1]!.declared?.norm).toBe(norm),
);

test('a limit changes neither the plan nor its cells, so stored answers and approvals hold', () => {
  const text = 'SELECT least(n, 9), sum(n) FROM (SELECT count(*) AS n FROM sale GROUP BY subject) p GROUP BY 1';
  expect(aggregateOf(text).key).toBe(aggregateOf(text, '').key);
});

const LATER = 'SELECT FROM sale s WHERE s.email = c.email AND sold - mailed BETWEEN 0 AND 13';

test.each([
  ['contact JOIN sale USING (email) WHERE sold > mailed', 'maxRows: 16', 'none'],
  ['contact JOIN sale USING (email) WHERE sold > mailed', 'maxRows: 17', 'fewerRows'],
  [`contact c WHERE NOT EXISTS (${LATER})`, '', undefined],
  ['contact c LEFT JOIN sale s ON s.email = c.email AND sold > mailed WHERE sold IS NULL', '', undefined],
  ['sale a JOIN sale b USING (subject)', 'maxRows: 64', 'none'],
  ['sale a JOIN sale b USING (subject)', '', 'fewerRows'],
])('a cut of events in %s with "%s" has the effect %s', (from, limit, effect) =>
  expect(aggregateOf(`SELECT count(*) FROM ${from}`, limit).clipped).toMatchObject({ effect }),
);

test("a join's limit allows for all Vaults of a side, and yields to people who share an identifier", () => {
  const sum = withLimit({ declared: { norm: 1, rows: 1, tables: 1 } }, { vaults: 2, sides: 1 });
  const withBeyond = (people: number) => ({ edges: [1, 2, 4], values: [900, 500, people, 0], deviation: 10 });
  expect([20, 200].map((people) => limitUnder(sum, withBeyond(people)))).toEqual([2, Infinity]);
});

test.each(['maxRows: 1', 'maxRows: 2.5', 'maxRows: 3\nrows: one-per-subject'])('%j is refused at its line', (limit) =>
  expect(() => aggregateOf('SELECT 1', limit)).toThrow('at sale.maxRows, line 2'),
);
