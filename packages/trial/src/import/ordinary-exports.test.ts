/** Ordinary exports need no setting and get no needless warning. A faulty one gets its cause. */
import { expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { withTableFile } from '@scs/client/tables';
import { inferFromFiles } from '../index.ts';
import { csv, tried, written } from '../testing/exports.ts';

const N = 200;

test('a column that a join has exported twice is read once', async () => {
  const file = csv('patient_id,score,age,patient_id,score', N, (i) => [i, i % 2, 40, i, i % 2]);
  expect(await tried({ 't.csv': file }, 'SELECT sum(score + age) FROM t')).toMatchObject({ value: 8100 });
});

test('two columns of one name are refused if a single cell differs', async () => {
  const file = csv('patient_id,score,score', N, (i) => [i, i % 2, i === N ? 1 : i % 2]);
  expect(await tried({ 't.csv': file }, 'SELECT sum(score) FROM t')).toEqual({
    said: expect.stringContaining('two columns called score'),
  });
});

test('a word among decimals is not blamed on the decimal mark alone', async () => {
  const table = '{ table: t, subject: id, columns: { cost: { type: decimal, places: 2, range: [0, 10] } } }';
  const catalogue = withTableFile(table, 't.yaml', 'CatalogueInvalid');
  const file = csv('id,cost', N, (i) => [i, i === 7 ? 'Infinity' : '2.50']);
  const { said } = await tried({ 't.csv': file }, 'SELECT sum(cost) FROM t', { catalogue });
  expect(said).toMatch(/row 7.*correct a cell that has words/);
});

const proposed = async (name: string, text: string, options = {}) => {
  using folder = written({ [name]: text });
  return (await inferFromFiles('t', folder.data, { isProposal: true, ...options }))[0]!;
};

test.each([
  [',Response', 'refuse'],
  [',Open-Ended Response', 'refuse'],
  [',Yes', 'skip'],
])("a survey's row %j below the header gives unmatched: %s", async (second, unmatched) => {
  const file = csv(`Respondent ID,Do you cook?\n${second}`, 40, (i) => [i, i % 2 ? 'Yes' : 'No']);
  const { mappings } = await proposed('t.csv', file, { subject: 'Respondent ID' });
  expect(mappings[0]!.unmatched).toBe(unmatched);
});

test("a table file has no column for a JSON key that is one person's id", async () => {
  const lines = Array.from({ length: 30 }, (_, i) =>
    JSON.stringify({ user_id: i, plan: { tier: 'gold' }, cards: { [`c${i}x`]: { limit: 5 } } }),
  );
  const { definition, notes } = await proposed('t.jsonl', lines.join('\n'));
  expect(definition.columns.map(({ name }) => name)).toEqual(['plan_tier']);
  expect(textsOf(notes).filter((text) => text.includes('cards.'))).toHaveLength(1);
});

test.each([
  [1, { value: 2 * N }],
  [10, { said: expect.stringContaining('has 9 in 20 rows') }],
])('a 9 apart from the other numbers, in 20 rows of %i people', async (people, outcome) => {
  const file = csv('patient_id,children', 2 * N, (i) => (i <= 20 ? [1000 + (i % people), 9] : [i % 150, i % 4]));
  expect(await tried({ 't.csv': file }, 'SELECT count(children) FROM t')).toMatchObject(outcome);
});

test.each([
  ['1880-01-01', []],
  ['1753-01-01', [expect.stringContaining('1 rows have a day such as')]],
])('among births in the 19th century, %s is noted only if it lies apart', async (day, notes) => {
  const file = csv('patient_id,born', N, (i) => [i, i === 1 ? day : `${1860 + (i % 80)}-03-1${i % 7}`]);
  const { value, said } = await tried({ 't.csv': file }, 'SELECT count(born) FROM t');
  expect([value, said.split('\n').filter((line) => line.includes('a day such as'))]).toEqual([N, notes]);
});
