import { expect, test } from 'vitest';
import { placeholderNotes, placeholdersAmong } from './placeholders.ts';

test.each([
  ['0:20 7:10', ['0']],
  ['0:19 7:1', []],
  ['0:21 7:11', []],
  ['7:90 -1:60 8:30', ['-1']],
  ['1/0:50 2/0:40 2/10:20', ['1/0', '2/0']],
  ['Guest@shop.example:40 99999:30 guest7:15', ['Guest@shop.example', '99999']],
  ['walk-in-store-7:30 8:15', ['walk-in-store-7']],
  ['4711:50 7:5', ['4711']],
  ['4711:49 7:1', []],
  ['4711:59 7:6', []],
])('in 1,000 rows, the heaviest names %s have the placeholders %j', (heaviest, expected) => {
  const counted = heaviest.split(' ').map((one) => ({ name: one.split(':')[0]!, rows: Number(one.split(':')[1]) }));
  expect(placeholdersAmong(counted, 1000).map(({ name }) => name)).toEqual(expected);
});

test("a Vault's log gets neither the name nor its rows", () => {
  const [note] = placeholderNotes('card', [{ name: '9999', rows: 25 }], 100);
  expect(note?.text).toContain('"9999" in 25 rows');
  expect(note?.logged).not.toMatch(/\d/);
});
