import { expect, test } from 'vitest';
import { tablesOf } from '@scs/protocol/sql';
import { catalogue, postgres } from './testing/few-rows.ts';
import { withConditions, withTableNames } from './table-conditions.ts';

test.each([
  ['SELECT FROM sale, person, other', 'SELECT FROM (SELECT * FROM sale WHERE paid) AS "sale", person, other'],
  [
    "SELECT (1) FROM sale /* ) */ (vaults => 'a/b') s",
    "SELECT (1) FROM (SELECT * FROM sale /* ) */ (vaults => 'a/b') WHERE paid) s",
  ],
  [
    'WITH sale AS (SELECT FROM sale s), b AS (TABLE sale) TABLE sale',
    'WITH sale AS (SELECT FROM (SELECT * FROM sale WHERE paid) s), b AS (TABLE sale) TABLE sale',
  ],
  ['WITH RECURSIVE sale AS (TABLE sale) TABLE sale', 'WITH RECURSIVE sale AS (TABLE sale) TABLE sale'],
  [
    'WITH w AS (WITH sale AS (SELECT) TABLE sale) SELECT FROM sale s',
    'WITH w AS (WITH sale AS (SELECT) TABLE sale) SELECT FROM (SELECT * FROM sale WHERE paid) s',
  ],
])('a condition on the sales of %s', (text, changed) =>
  expect(
    withConditions(text, tablesOf(catalogue), ({ name }) => (name === 'sale' ? 'paid' : undefined), postgres),
  ).toBe(changed),
);

test.each([
  ['t, other', 'x "t", other'],
  ['db . s . t a', 'x  a'],
  ['ONLY /* c */ s.t', 'x "t"'],
  ['ONLY (t), other', 'x "t", other'],
  ['t /* c */ *', 'x "t"'],
  ['(t CROSS JOIN u)', '(x "t" CROSS JOIN u)'],
  ['(WITH t AS (SELECT) TABLE t) s', '(WITH t AS (SELECT) TABLE t) s'],
])('FROM %s becomes FROM %s', (from, changed) =>
  expect(withTableNames(`SELECT FROM ${from}`, ({ relname }) => (relname === 't' ? 'x' : undefined), postgres)).toBe(
    `SELECT FROM ${changed}`,
  ),
);
