import { expect, test } from 'vitest';
import { rolledBackTables, type Rows } from '../../testing/subject-tables.ts';
import {
  ERASED_SINCE,
  firstSeen,
  hasReturned,
  isAnyErased,
  recordReturned,
  recordSeen,
  returnsSoFar,
  STILL_ERASED,
} from './erasures.ts';

const { sql, insert, lines } = await rolledBackTables();
const FILE = { domain: 'shop', digest: 'aa' };
/** Account 1 was erased at the entries 2 and 5, before and after the file came. */
const RETURN: Rows = {
  imports: "('records', 'shop', 'aa', 4)",
  erasures: '(1, 2, 20, 0), (1, 5, 50, 0)',
  consents: "(1, 'marketing', true, 60)",
};

test.each<[string, boolean, Rows]>([
  ['the subject grants', true, {}],
  ['the subject revokes', false, { consents: "(1, 'marketing', false, 60)" }],
  ['somebody else grants', false, { consents: "(2, 'marketing', true, 60)" }],
  ['the file is no older than the erasure', false, { imports: "('records', 'shop', 'aa', 5)" }],
  [
    'only other files came',
    false,
    { imports: "('consents', 'shop', 'aa', 4), ('records', 'bank', 'aa', 4), ('records', 'shop', 'bb', 4)" },
  ],
  ['the rows came again', false, { later_records: "('shop', 'aa', 1, 0), ('shop', 'aa', 1, 6)" }],
  [
    'other rows came again',
    true,
    { later_records: "('bank', 'aa', 1, 6), ('shop', 'bb', 1, 6), ('shop', 'aa', 2, 6)" },
  ],
  [
    'a later file left them out',
    true,
    { imports: "('records', 'shop', 'aa', 6)", later_records: "('shop', 'aa', 1, 0)" },
  ],
])("C4: if %s, an erased subject's rows are due: %s", async (_, isDue, rows) => {
  await insert({ ...RETURN, ...rows });
  expect(await hasReturned(sql, FILE)).toBe(isDue);
  await recordReturned(sql, FILE, 9n);
  expect(await lines('FROM later_records WHERE sequence = 9')).toEqual(isDue ? ['shop aa 1 9'] : []);
});

test('C4: only a grant ends an erasure, and not for the reservations from before it', async () => {
  expect(await isAnyErased(sql)).toBe(false);
  await insert({
    erasures: '(1, 5, 50, 1), (2, 6, 60, 2), (3, 7, 70, 3), (4, 8, 80, 3)',
    consents: "(1, 'marketing', false, 90), (2, 'training', true, 90), (4, 'marketing', true, 90)",
  });
  expect(await isAnyErased(sql)).toBe(true);
  expect(await lines(`FROM ${STILL_ERASED}`)).toEqual(['1 5', '3 7']);
  expect(await returnsSoFar(sql)).toBe('2 14');
  expect(await lines(`FROM ${ERASED_SINCE}`, { id: 2n })).toEqual(['2', '3', '4']);
});

test('C4: a file is first seen once', async () => {
  await recordSeen(sql, 'bb', 1n);
  expect(await firstSeen(sql, FILE)).toBeUndefined();
  for (const sequence of [3n, 2n, 4n]) await recordSeen(sql, 'aa', sequence);
  expect(await firstSeen(sql, FILE)).toBe(3n);
});
