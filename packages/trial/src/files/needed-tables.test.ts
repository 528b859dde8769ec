import { expect, test } from 'vitest';
import { Mentions } from '../names/mentions.ts';
import { declaring } from '../testing/tables.ts';
import type { TablePlace } from './discovery.ts';
import { neededTables } from './needed-tables.ts';

const HEADINGS = {
  customer: 'id age',
  sale: 'id customer_id shop_id',
  line: 'sale_id units',
  shop: 'id city',
  memo: 'customer_id topic',
  card: 'card_no colour',
  swipe: 'card_no shop_id',
};
const needed = (text: string, subject?: string, mapped = '', more = {}) => {
  const places = Object.entries(HEADINGS).map(([name, headings]): TablePlace => ({
    name,
    path: name,
    headings: headings.split(' '),
    ...more,
  }));
  return [...neededTables(places, new Mentions(`SELECT ${text}`, true), subject, ({ name }) => name === mapped)]
    .toSorted()
    .join(' ');
};

test.each([
  ['1 FROM unknown', undefined, 'card customer line memo sale shop swipe'],
  ['1 FROM sale', undefined, 'customer sale'],
  ['customer_id FROM memo', undefined, 'customer memo'],
  ['1 FROM line', undefined, 'customer line sale'],
  ['shop_id FROM sale', undefined, 'card customer sale shop swipe'],
  ['* FROM sale', undefined, 'card customer sale shop swipe'],
  ['1 FROM customer', undefined, 'customer memo sale'],
  ['1 FROM customer', 'customer.id', 'customer'],
  ['1 FROM sale', 'customer.id', 'customer sale'],
  ['1 FROM swipe', 'Card No', 'customer swipe'],
  ['1 FROM swipe', 'card.card_no', 'card customer swipe'],
])('SELECT %s with the subject %s opens %s', (text, subject, tables) => expect(needed(text, subject)).toBe(tables));

test('a mapped table and a declared parent are opened too', () => {
  expect(needed('1 FROM memo', undefined, 'shop')).toBe('customer memo shop');
  expect(
    needed('1 FROM memo', undefined, '', declaring({ foreignKeys: [{ table: 'sale', columns: [], to: [] }] })),
  ).toBe('customer memo sale');
});
