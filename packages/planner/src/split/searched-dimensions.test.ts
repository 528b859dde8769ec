import { expect, test } from 'vitest';
import { planned } from '../testing/few-rows.ts';

test.each([
  ['code, count(*) # ORDER BY 2 DESC LIMIT 3', 3],
  ['code, abs(sum(n)) # ORDER BY count(DISTINCT subject) DESC LIMIT 1', 1],
  ['code, count(*) # ORDER BY 2 DESC LIMIT 101', 100],
  ['code, count(*) # ORDER BY 2 DESC LIMIT 0', 100],
  ['code, count(*) # ORDER BY 2 LIMIT 3', 100],
  ['code, count(*) # ORDER BY 1 DESC LIMIT 3', 100],
  ['code, count(*) # LIMIT 3', 100],
  ['code, sum(n) # ORDER BY 2 DESC LIMIT 3', 100],
  ['count(*) # ORDER BY 1 DESC LIMIT 3', 100],
  ['code, count(*) # ORDER BY 2 DESC LIMIT 3 OFFSET 1', 100],
  ['code, count(*) # ORDER BY 2 DESC FETCH FIRST 3 ROWS WITH TIES', 100],
  ['code, count(*) # HAVING count(*) > 1 ORDER BY 2 DESC LIMIT 3', 100],
  ['code, count(*), rank() OVER () # ORDER BY 2 DESC LIMIT 3', 100],
  ['* FROM (SELECT code, count(*) # ORDER BY 2 DESC LIMIT 3) s', 100],
  // A thousand cells are shared, and two of each text are for NULL and for all others.
  ['count(*) #, i, size', 29],
  ['count(*) #, lower(code), size', 13],
  ['count(*) #, i, size, kind', 10],
])('SELECT %s has room for %i keys', (text, keys) =>
  expect(
    planned(`SELECT ${text.replace('#', 'FROM sale GROUP BY code')}`).aggregates[0]!.dimensions[0]!.cells,
  ).toHaveLength(keys + 2),
);

test('a join across Vaults searches a text first', () =>
  expect(planned('SELECT count(DISTINCT email) FROM sale GROUP BY code').preliminary).toHaveLength(1));
