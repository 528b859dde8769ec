import { expect, test } from 'vitest';
import type { LookupRows } from '../refusal.ts';
import { catalogue, postgres, refusal } from '../testing/few-rows.ts';
import { withLookups } from './lookup-text.ts';

const written = (text: string, cell = "it's") => {
  const k: LookupRows = {
    columns: [
      { name: 't', type: 'text' },
      { name: 'd', type: 'date' },
      { name: 'n', type: 'number' },
    ],
    rows: [
      [cell, null, '1.5'],
      [null, '2024-02-28', '2'],
    ],
  };
  return withLookups(text, new Map([['k', k]]), catalogue, postgres)?.text;
};

test.each([
  ['/* c */ SELECT t, d + 1, n * 2 FROM k', "it's,,3.0 ,2024-02-29,4"],
  ['WITH RECURSIVE w AS (SELECT n FROM k) TABLE w', '1.5 2'],
  ['SELECT count(*) FROM k', '2'],
])('%s runs without the file', (text, rows) => expect(postgres.query(written(text)!).rows.join(' ')).toBe(rows));

test('only what the statement names goes into its text', () => {
  expect(written('SELECT n FROM s.k, sale')).toBeUndefined();
  expect(written('SELECT (SELECT n FROM sale) FROM k')).not.toMatch(/1\.5|2024|it'/);
  expect(written('SELECT t FROM k', 'x'.repeat(128))).toContain('x'.repeat(128));
});

test.each([
  ['SqlTooLarge', 'SELECT t FROM k', 'x'.repeat(129)],
  ['SqlTooLarge', 'SELECT t FROM k', 'a\nb'],
  ['SqlInvalid', 'WITH k AS (SELECT 1) TABLE k', ''],
])('%s: %s', (code, text, cell) => expect(() => written(text, cell)).toThrow(refusal(code)));
