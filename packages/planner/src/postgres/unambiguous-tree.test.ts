import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { loadPostgres } from './postgres.ts';

const postgres = await loadPostgres();
const printed = (text: string): string => postgres.deparse(postgres.parse(text)[0]!.stmt!);
const treeOf = (text: string): string =>
  JSON.stringify(postgres.parse(text), (key, value: unknown) => (/location|list_(start|end)/.test(key) ? 0 : value));

test.each([
  'SELECT (NOT (a)) IS NULL',
  'SELECT (a OR b) IS NOT TRUE',
  'SELECT (a AND b) IN (false)',
  'WITH "Top ten" AS (SELECT 1) SELECT rank() OVER "By age" FROM "Top ten" WINDOW "By age" AS (ORDER BY a)',
  'SELECT 1 FROM (a JOIN b USING (c)) "j WHERE adult"',
])('%s is printed as it is', (text) => expect(printed(text)).toBe(text));

const FORMS = [
  ...'+ - * / % ^ || & ~ = < <> AND OR LIKE'.split(' ').map((operator) => `? ${operator} ?`),
  '- ?',
  'NOT ?',
  '? IS NULL',
  '? IS NOT TRUE',
  '? IS DISTINCT FROM ?',
  '? NOT BETWEEN ? AND ?',
  '?::text',
  '? IN (?, ?)',
  '? IN (SELECT ?)',
  '? > ALL (SELECT ?)',
  '? = ANY (?)',
  'nullif(?, ?)',
  'CASE WHEN ? THEN ? END',
];

test('a printed expression has the tree that it was printed from', async () => {
  const nested = (depth: number): fc.Arbitrary<string> => {
    if (depth === 0) return fc.constantFrom('a', 'b', '-1');
    const operands = fc.array(nested(depth - 1), { minLength: 3, maxLength: 3 });
    return fc
      .tuple(fc.constantFrom(...FORMS), operands)
      .map(([form, parts]) => parts.reduce((text, part) => text.replace('?', `(${part})`), form));
  };
  const keepsTree = (expression: string): void => {
    const text = `SELECT ${expression}`;
    expect(treeOf(printed(text)) === treeOf(text), printed(text)).toBe(true);
  };
  await fc.assert(fc.property(fc.oneof(nested(2), nested(3)), keepsTree), { numRuns: 1000 });
});
