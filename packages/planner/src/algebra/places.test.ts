import { expect, test } from 'vitest';
import { lowered } from '../testing/few-rows.ts';
import { placesIn } from './places.ts';

// The column x has two places.
test.each([
  ['n / 2 FROM sale', 0],
  ['abs(-x) + n::numeric - 0.125 FROM sale', 3],
  ['least(greatest(coalesce(x, 0), 0.5), 9) FROM sale', 2],
  ['x * 0.5 FROM sale', 3],
  ['CASE WHEN paid THEN x ELSE 0.5 END FROM sale', 2],
  ['x / 2 FROM sale', Infinity],
  ['t FROM person JOIN (SELECT subject, min(x) m, sum(x * x) t FROM sale WHERE paid GROUP BY 1) s USING (subject)', 4],
])('%s has %d places', (text, places) => {
  const { values, relation } = lowered(`SELECT ${text}`);
  expect(placesIn(values[0]!.expression, relation)).toBe(places);
});
