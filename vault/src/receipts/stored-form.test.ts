/** S1: a stored receipt has the catalogue's words, and lines that add up to what was paid. */
import { expect, test } from 'vitest';
import { storedFormOf } from './stored-form.ts';

const VOCABULARY = { merchant: ['Luckin', 'Luckin Coffee'], city: ['York', 'New York'], item: ['coffee', 'mug'] };

test.each<[string, listed: number[], total: number, paid: number[]]>([
  ['equals its lines', [100, 300], 400, [100, 300]],
  ['has a tax', [100, 300], 440, [110, 330]],
  ['has a discount', [100, 300], 200, [50, 150]],
  ['leaves a cent over', [1, 1, 1], 4, [1, 2, 1]],
  ['is 40 % more', [200, 800], 1400, [280, 1120]],
  ['is still more, so that lines are missing', [200, 800], 1401, [200, 800, 401]],
  ['has no lines', [], 250, [250]],
  ['is nothing, without lines', [], 0, [0]],
  ['is nothing, for free lines', [0, 0], 0, [0, 0]],
])('a total that %s', (_, listed, total, paid) => {
  const { items } = storedFormOf({ total, items: listed.map((cents) => ({ name: 'tea', cents })) }, VOCABULARY);
  expect(items).toEqual(paid.map((cents, i) => ({ name: i < listed.length ? 'tea' : undefined, cents })));
});

test('a name becomes the longest value in it, and an item its last', () => {
  const items = [{ name: 'COFFEE MUG', quantity: 2, cents: 9 }];
  expect(storedFormOf({ merchant: 'LUCKIN COFFEE LTD', city: 'NEW YORK, NY', total: 9, items }, VOCABULARY)).toEqual({
    merchant: 'Luckin Coffee',
    city: 'New York',
    total: 9,
    items: [{ name: 'mug', quantity: 2, cents: 9 }],
  });
});

test('a text without a value of the catalogue stays as it is', () => {
  const contents = { merchant: 'Corner Shop', city: 'Leeds', total: 9, items: [{ name: 'Bun', cents: 9 }] };
  expect(storedFormOf(contents, VOCABULARY)).toEqual(contents);
});
