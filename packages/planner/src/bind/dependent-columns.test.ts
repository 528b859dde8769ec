import { expect, test } from 'vitest';
import { expectMeaning, lowered, refusal } from '../testing/few-rows.ts';

const grouped = (column: string, from: string, keys: string): string =>
  `SELECT ${column}, count(*) FROM ${from} GROUP BY subject, ${keys}`;

test.each([
  ['age', 'sale JOIN person USING (subject)', 'kind'],
  ['nights', 'stay', 's'],
  ['name', 'stay JOIN ward USING (w)', 'w'],
  ['region', 'stay JOIN ward USING (w) JOIN land x ON x.l = ward.l', 'w'],
  ['region', 'stay, land WHERE home = l', 'home'],
  ['region', 'stay LEFT JOIN land ON home = l', 'home'],
  ['name', 'stay LEFT JOIN ward USING (w)', 'w'],
])('%s in %s follows from %s', (column, from, key) =>
  expectMeaning(grouped(column, from, key), grouped(column, from, `${key}, ${column}`)),
);

test.each([
  ['nights', 'stay', 'w'],
  ['nights', 'stay WHERE w < s', 'w'],
  ['t', 'stay JOIN tag USING (w)', 'w'],
  ['home', 'stay LEFT JOIN land ON home = l', 'l'],
  ['region', 'stay LEFT JOIN land ON home = l AND nights > 1', 'home'],
  ['name', 'stay LEFT JOIN ward x(k) ON w = k AND nights = beds', 'w'],
])('%s in %s does not follow from %s', (column, from, key) =>
  expect(() => lowered(grouped(column, from, key))).toThrow(refusal('SqlInvalid', 'several values')),
);
