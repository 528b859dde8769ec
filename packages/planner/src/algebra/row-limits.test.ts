import { expect, test } from 'vitest';
import { tablesOf } from '@scs/protocol/sql';
import { catalogue, lowered } from '../testing/few-rows.ts';
import { largestNorm, mostRows } from './row-limits.ts';

const LIMITS: Record<string, number> = { sale: 4, invoice: 3 };
const tables = tablesOf(catalogue).map((table) =>
  table.name in LIMITS ? { ...table, maxRows: LIMITS[table.name]! } : table,
);

// The column i lies between 1 and 8.
test.each([
  ['i FROM sale', 4, 32],
  ['i - 7 FROM sale', 4, 24],
  ['age FROM person', 1, 100],
  ['wave FROM contact', Infinity, Infinity],
  ['-wave FROM contact', Infinity, Infinity],
  ['count(*) FROM sale GROUP BY subject', 1, 4],
  ['count(DISTINCT n) FROM sale GROUP BY subject', 1, 4],
  ['max(i) FROM sale GROUP BY subject', 1, 8],
  ['sum(i) FILTER (WHERE i < 3) FROM sale GROUP BY subject', 1, 8],
  ['t FROM (SELECT sum(i * 0.5) + 1 t FROM sale GROUP BY subject) p WHERE t > 2', 1, 17],
  ['count(*) FROM sale GROUP BY subject HAVING count(*) >= 4', 1, 4],
  ['i FROM sale JOIN person USING (subject)', 4, 32],
  ['1 FROM sale JOIN invoice USING (subject)', 12, 12],
  ['1 FROM sale a JOIN sale(events => 2) b USING (subject)', 8, 8],
])('SELECT %s has %d rows, which add up to %d', (text, rows, sum) => {
  const { relation, values } = lowered(`SELECT ${text}`, tables);
  const value = values[0]!.expression;
  expect(mostRows(relation)).toBe(rows);
  expect(largestNorm({ fn: 'sum', value }, relation)).toBe(sum);
  expect(largestNorm({ fn: 'people' }, relation)).toBe(Math.sqrt(rows));
});
