/** A shop's usual exports and questions. Each expected value follows from how the rows are made. */
import { afterAll, describe, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { tableFileText, withTableFile } from '@scs/client/tables';
import { fileRecords, inferFromFiles, Trial } from '../index.ts';
import { csv, tried, written } from '../testing/exports.ts';

/** 600 customers have two invoices each, with two lines each. */
const lineOf = (row: number) => {
  const invoice = Math.ceil(row / 2);
  const isYen = invoice % 4 === 0;
  return {
    customerid: (invoice % 600) + 1,
    invoiceno: `${invoice % 10 === 0 ? 'C' : ''}${5000 + invoice}`,
    receipt_no: `${invoice % 10 === 0 ? 'R' : 'S'}${invoice}`,
    Name: `#${1000 + invoice}`,
    beleg: 70_000 + invoice,
    points: invoice ** 2,
    invoice_month: `2025-0${(invoice % 3) + 1}-01 00:00:00`,
    product: row % 2 === 0 ? 'tea' : row % 4 === 1 ? 'cake' : `rare ${row}`,
    amount: isYen ? 900 : 10,
    quantity: 2,
    Currency: isYen ? 'jpy' : 'usd',
    market: isYen ? 'east' : 'west',
    page: `https://shop.example/${'x'.repeat(row % 2 === 0 ? 130 : 1)}/${row % 500}?cpc`,
  };
};
const folder = written({ 'lines.csv': csv(Object.keys(lineOf(1)).join(), 2400, (row) => Object.values(lineOf(row))) });
const records = await fileRecords({ data: folder.data });
afterAll(() => {
  records[Symbol.dispose]();
  folder.remove();
});

const ask = async (text: string) => {
  const { tables } = await new Trial(records).ask({ text, name: 'The statement' }, { budget: 90, noise: false });
  const { result, notes } = tables[0]!;
  const rows = result.rows.map((row) => row.map((cell) => cell.trial?.truth ?? cell.text).join(' '));
  return { rows, codes: notes.map(({ code }) => code), said: textsOf(notes).join('\n') };
};

test.each([
  [
    "SELECT count(DISTINCT invoiceno), count(DISTINCT name), count(DISTINCT beleg) FROM lines WHERE invoiceno NOT LIKE 'C%'",
    ['1080 1080 1080'],
  ],
  [
    "SELECT avg(n) FROM (SELECT receipt_no, sum(quantity) AS n FROM lines WHERE receipt_no LIKE 'S%' GROUP BY 1) r",
    ['4'],
  ],
  [
    "SELECT count(*) FROM lines a JOIN (SELECT DISTINCT name FROM lines WHERE product = 'cake') b USING (name)",
    ['1200'],
  ],
  [
    "SELECT invoice_month, count(DISTINCT customerid) FROM lines WHERE invoice_month BETWEEN '2025-01-15' AND '2025-03-01' GROUP BY 1 ORDER BY 1",
    ['2025-02-01 200', '2025-03-01 200'],
  ],
  ['SELECT product, count(*) FROM lines GROUP BY 1 ORDER BY 1 LIMIT 2', ['cake 600', 'tea 1200']],
  ["SELECT count(*) FROM lines WHERE product LIKE 'rare%'", ['600']],
])('%s', async (statement, expected) => {
  const { rows, codes, said } = await ask(statement);
  expect(rows).toEqual(expected);
  for (const code of ['differs-without-noise', 'truth-not-independent', 'keys-searched'])
    expect(codes, said).not.toContain(code);
  expect(codes.includes('common-values-only')).toBe(statement.startsWith('SELECT product'));
});

test.each([
  ['SELECT sum(amount) FROM lines', true],
  ["SELECT avg(s) FROM (SELECT sum(amount) AS s FROM lines WHERE currency IN ('jpy', 'usd') GROUP BY subject) c", true],
  ["SELECT sum(amount) FROM lines WHERE currency = 'usd'", false],
  ['SELECT market, sum(amount) FROM lines GROUP BY 1', false],
  ["SELECT sum(CASE currency WHEN 'jpy' THEN amount / 150 ELSE amount END) FROM lines", false],
  ['SELECT sum(quantity) FROM lines', false],
])('%s mixes currencies: %s', async (statement, isMixed) => {
  const { codes, said } = await ask(statement);
  expect(said.includes('amount in several currencies (JPY, USD)'), said).toBe(isMixed);
  expect(codes).not.toContain('units-not-compared');
  expect(codes).not.toContain('currencies-listed');
});

test('a pattern that would miss the end of a long text is refused, and the advice works', async () => {
  expect(records.notes.filter(({ code }) => code === 'text-cut').map(({ about }) => about.columns)).toEqual([['page']]);
  await expect(ask("SELECT count(*) FROM lines WHERE page LIKE '%cpc%'")).rejects.toThrow('Write left(page, 128)');
  const { codes } = await ask("SELECT count(*) FROM lines WHERE left(page, 128) LIKE '%cpc%'");
  expect(codes).not.toContain('differs-without-noise');
});

test('a proposal has the hints, and no rare value', async () => {
  const [table] = await inferFromFiles('lines', folder.data, { isProposal: true });
  const text = tableFileText([table!.definition]);
  const hints = withTableFile(text, 'inferred', 'Invalid').queryAttributes.map((one) => [
    one.name,
    one.common ?? one.period ?? one.key ?? one.long,
  ]);
  expect(Object.fromEntries(hints)).toEqual({
    invoiceno: true,
    receipt_no: true,
    name: true,
    beleg: true,
    page: true,
    invoice_month: 'month',
    product: ['tea', 'cake'],
  });
  expect(text).toContain('beleg: { type: integer, key: true }');
  expect(table!.notes.map(({ code }) => code)).toEqual(
    expect.arrayContaining(['several-currencies', 'read-as-periods']),
  );
});

describe('orders of guests', () => {
  const orders = (guest: string) => ({
    'orders.csv': csv('order_id,customer_id,total', 500, (i) => (i > 300 ? [i, guest, 'open'] : [i, i, 30])),
  });
  const proposed = async (guest: string) => {
    using own = written(orders(guest));
    return (await inferFromFiles('orders', own.data, { isProposal: true }))[0]!;
  };

  test('without a customer are counted and left out, whatever their other cells hold', async () => {
    const { value, said } = await tried(orders(''), 'SELECT sum(total) FROM orders');
    expect(value, said).toBe(9000);
    expect(said).toContain('left out 200 rows without a person in column customer_id');
    expect((await proposed('')).mappings[0]?.unmatched).toBe('skip');
  });

  test('under a placeholder are named', async () => {
    const { notes, mappings } = await proposed('0');
    expect(textsOf(notes).join()).toContain('customer_id has "0" in 200 rows');
    expect(mappings[0]?.unmatched).toBe('refuse');
  });
});

test.each([
  ['each shop counts its customers from 1', (i: number) => [i % 3, Math.floor(i / 3)], true],
  ['customers buy in several shops', (i: number) => [i % 3, i % 50], false],
  ['a few customers have changed their shop', (i: number) => [i % 3, i % 281], false],
])('a key is in doubt or not where %s', async (_, row, isPartial) => {
  using own = written({ 'list.csv': csv('shop_id,customer_id', 300, row) });
  const [table] = await inferFromFiles('list', own.data);
  expect(table!.notes.some(({ code }) => code === 'person-key-partial')).toBe(isPartial);
});

test.each([';', '|'])('lists with %s in a cell are no columns', async (separator) => {
  const list = (i: number): string => Array.from({ length: 2 + (i % 25) }, (_, k) => `topic${k}`).join(separator);
  using own = written({ 'contacts.csv': csv('user_id,interests', 100, (i) => [i, list(i)]) });
  const [table] = await inferFromFiles('contacts', own.data);
  expect(table!.definition.columns.map(({ name }) => name)).toEqual(['interests']);
});

test.each(['customers', 'orders'])(
  'a new customer_id for each order is warned of, when %s are asked',
  async (table) => {
    const files = {
      'shop/customers.csv': csv('customer_id,customer_unique_id,state', 600, (i) => [`c${i}`, `u${i % 580}`, 'north']),
      'shop/orders.csv': csv('order_id,customer_id,total', 600, (i) => [i, `c${i}`, 5]),
    };
    const people = `SELECT count(DISTINCT subject) FROM ${table}`;
    const subject = /protected only with --subject (\w+)/.exec((await tried(files, people)).said)?.[1];
    expect(await tried(files, people, { subject })).toEqual({ value: 580, said: '' });
  },
);

test('an empty answer says that plain SQL has rows of rare values', async () => {
  const { rows, codes } = await ask('SELECT product, count(*) FROM lines GROUP BY 1 HAVING count(*) = 1');
  expect(rows).toEqual([]);
  expect(codes).toContain('differs-without-noise');
});
