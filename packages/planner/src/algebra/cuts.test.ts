import { expect, test } from 'vitest';
import { planned } from '../testing/few-rows.ts';

const PAIRS = 'sale a JOIN sale b ON a.subject = b.subject AND a.n + b.n = 3';
const OF_CONTACT = 'c.email = s.email AND cost + size = 3';

test.each([
  [PAIRS, 'fewerRows'],
  [PAIRS.replace('JOIN', 'LEFT JOIN'), undefined],
  [`(SELECT a.subject FROM ${PAIRS} GROUP BY 1 HAVING count(*) < 3) p`, undefined],
  [`person WHERE subject IN (SELECT a.subject FROM ${PAIRS})`, 'fewerRows'],
  [`person WHERE subject NOT IN (SELECT a.subject FROM ${PAIRS})`, undefined],
  [`sale s JOIN contact c ON ${OF_CONTACT}`, 'fewerRows'],
  [`sale s LEFT JOIN contact c ON ${OF_CONTACT}`, undefined],
  [`contact c LEFT JOIN sale s ON ${OF_CONTACT}`, 'fewerRows'],
  [`sale s, LATERAL (SELECT FROM contact c WHERE ${OF_CONTACT} ORDER BY cost LIMIT 1) f`, 'fewerRows'],
  [
    `sale s, LATERAL (SELECT cost FROM contact c WHERE ${OF_CONTACT} ORDER BY cost LIMIT 1) f WHERE f.cost > 1`,
    undefined,
  ],
])('a cut in %s has the effect %s', (from, effect) =>
  expect(planned(`SELECT count(*) FROM ${from}`).aggregates[0]!.clipped).toMatchObject({ effect }),
);
