import { expect, test } from 'vitest';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { storedNote } from '../formats/legacy/stored-notes.ts';
import { planReport } from '../plan-report.ts';
import { loadPostgres } from '../postgres/postgres.ts';

const postgres = await loadPostgres();

const codesOf = (text: string, currency = '[EUR, JPY, USD]'): string[] => {
  const table = `table: shop.sale
columns:
  currency: ${currency}
  amount: integer
  amount_usd: integer
  quantity: integer`;
  const catalogue = withTableFile(table, 'shop.yaml', 'CatalogueInvalid');
  const { warnings, notes } = planReport({ text, name: 'it' }, catalogue, postgres).statements[0]!;
  const codes = warnings.map(({ code }) => code);
  // A stored answer has only the sentences.
  expect(notes.map((note) => storedNote(note.text).code)).toEqual(codes);
  return codes;
};

test.each([
  ['sum(amount) FROM sale', true],
  ['percentile_cont(0.5) WITHIN GROUP (ORDER BY amount) FROM sale', true],
  ['avg(x) FROM (SELECT sum(amount * quantity) AS x FROM sale GROUP BY subject) p', true],
  ["sum(amount) FROM sale WHERE currency IN ('EUR', 'USD')", true],
  ["sum(amount) FROM sale WHERE currency <> 'JPY' AND currency IS NOT NULL", true],
  ['sum(amount) FROM sale GROUP BY currency', false],
  ["sum(amount) FROM sale WHERE currency IN ('EUR')", false],
  ["sum(CASE WHEN currency <> 'JPY' THEN amount ELSE amount / 150 END) FROM sale", false],
  ['sum(amount_usd), sum(quantity), count(amount) FROM sale', false],
  ['sum(CASE WHEN amount > 0 THEN 1 END) FROM sale', false],
])('SELECT %s mixes currencies: %s', (text, warns) =>
  expect(codesOf(`SELECT ${text}`)).toEqual(warns ? ['currencies-listed'] : []),
);

test.each([
  ['{ type: text, common: [EUR, USD] }', 1],
  ['[EUR, eur]', 0],
  ['text', 0],
])('a currency of %s gives %d warnings', (currency, count) =>
  expect(codesOf('SELECT sum(amount) FROM sale', currency)).toHaveLength(count),
);
