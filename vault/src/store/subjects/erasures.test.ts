import { expect, test } from 'vitest';
import { rolledBackTables, type Rows } from '../../testing/subject-tables.ts';
import {
  ERASED_SINCE,
  erasedForSql,
  firstSeen,
  isAnyErased,
  noteReturns,
  recordSeen,
  STILL_ERASED,
} from './erasures.ts';

const { sql, insert, lines } = await rolledBackTables();
const FILE = { domain: 'shop', digest: 'aa' };
/** Account 1 was erased at the entries 2 and 5, before and after the file came. */
const RETURN: Rows = {
  seen_files: "('aa', 4)",
  erasures: '(1, 2, 20, 0), (1, 5, 50, 0)',
  consents: "(1, 'marketing', true, 60)",
};

test.each<[string, boolean, Rows]>([
  ['the subject grants', true, {}],
  ['the subject revokes', false, { consents: "(1, 'marketing', false, 60)" }],
  ['somebody else grants', false, { consents: "(2, 'marketing', true, 60)" }],
  ['a file grants what the subject has revoked', false, { own_revocations: "(1, 'marketing')" }],
  ['a file grants something else', true, { own_revocations: "(1, 'training')" }],
])("C4: if %s, later files bring an erased subject's rows: %s", async (_, hasReturned, rows) => {
  await insert({ ...RETURN, ...rows });
  await noteReturns(sql, 'true');
  await recordSeen(sql, 'bb', 7n);
  const leftOutOf = async (digest: string) => lines(`FROM ${await erasedForSql(sql, { ...FILE, digest })}`);
  const later = hasReturned ? [] : ['1'];
  expect([await leftOutOf('aa'), await leftOutOf('bb'), await leftOutOf('cc')]).toEqual([['1'], later, later]);
});

test('C4: only a grant ends an erasure, and not for the reservations from before it', async () => {
  expect(await isAnyErased(sql)).toBe(false);
  await insert({
    erasures: '(1, 5, 50, 1), (2, 6, 60, 2), (3, 7, 70, 3), (4, 8, 80, 3)',
    consents: "(1, 'marketing', false, 90), (2, 'training', true, 90), (4, 'marketing', true, 90)",
  });
  expect(await isAnyErased(sql)).toBe(true);
  await noteReturns(sql, 'true');
  expect(await lines(`FROM ${STILL_ERASED}`)).toEqual(['1', '3']);
  expect(await lines(`FROM ${ERASED_SINCE}`, { id: 2n })).toEqual(['2', '3', '4']);
});

test('C4: a file is first seen once', async () => {
  await recordSeen(sql, 'bb', 1n);
  expect(await firstSeen(sql, FILE)).toBeUndefined();
  for (const sequence of [3n, 2n, 4n]) await recordSeen(sql, 'aa', sequence);
  expect(await firstSeen(sql, FILE)).toBe(3n);
});
