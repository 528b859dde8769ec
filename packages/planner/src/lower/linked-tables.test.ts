import { expect, test } from 'vitest';
import { expectMeaning, expectRefusal, lines, planned } from '../testing/few-rows.ts';

test.each(
  lines(`
  * FROM stay JOIN ward USING (w)
  * FROM ward, stay WHERE ward.w = stay.w AND beds = nights
  * FROM stay LEFT JOIN ward USING (w) LEFT JOIN land USING (l)
  * FROM stay LEFT JOIN land ON l = home AND region = 'south'
  * FROM stay JOIN ward x(w, home) USING (w, home)
  * FROM stay LEFT JOIN ward x(k) ON beds = nights AND w = k
  * FROM stay LEFT JOIN ward x(k) ON w = k AND beds > 2 LEFT JOIN land USING (l)
  s, region FROM stay LEFT JOIN (land JOIN ward ON ward.l = land.l AND beds > 2) ON ward.w = stay.w
  s, x.* FROM stay LEFT JOIN (SELECT DISTINCT w, name, coalesce(beds, 0) b, 1 one FROM ward WHERE l < 9) x USING (w)
  * FROM stay JOIN (SELECT w, beds + 4 nights FROM ward) x USING (w, nights)
  q.* FROM (WITH x(k, r) AS (SELECT w, region FROM ward, land WHERE ward.l = land.l) SELECT s, x.r FROM stay JOIN x ON k = w) q
  k, c, name FROM (SELECT w k, count(*) c FROM stay WHERE s > 1 GROUP BY subject, w) g JOIN ward ON w = k
  a.s, b.s, name FROM stay a LEFT JOIN stay b ON a.subject = b.subject AND a.s < b.s LEFT JOIN ward ON ward.w = b.w
  s, EXISTS (SELECT FROM ward WHERE w = stay.w AND beds >= nights), (SELECT beds + s FROM ward WHERE w = stay.w) FROM stay
  s FROM stay WHERE w IN (SELECT w FROM ward WHERE beds > 2)
  s, name FROM stay, ward x(k) WHERE (w = k AND beds = nights) OR (k = w AND s = 2)
  * FROM stay JOIN tag USING (w)
  * FROM stay LEFT JOIN tag USING (w)
  * FROM stay JOIN tag x(k) ON k = w AND t > home
  * FROM stay LEFT JOIN tag x(k) ON k = w AND t > home
  s, region FROM stay JOIN tag USING (w) JOIN land ON l = t
  s, t, one FROM stay JOIN (SELECT *, 1 one FROM tag) x USING (w)
  s, a.t, b.t FROM stay JOIN (tag a JOIN tag b ON a.w = b.w) ON a.w = stay.w
  s, EXISTS (SELECT FROM tag JOIN land ON l = t WHERE w = stay.w AND region IS NULL) FROM stay
  a.s, b.nights FROM stay a JOIN stay b USING (s)
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT ${text}`));

test.each([
  ['^ward', 'Join it to tag USING (w), or to stay USING (w).'],
  ['stay WHERE w NOT IN (SELECT w FROM ward)', 'Write NOT EXISTS'],
  ['stay WHERE s = (SELECT t FROM tag WHERE w = stay.w)', 'gives several rows'],
  ['stay JOIN ^land ON l = nights', 'stay ON home = l'],
  ['stay JOIN ^ward ON beds = stay.w', 'along a declared link'],
  ['stay JOIN ward ON ward.w = stay.w + 1', 'along a declared link'],
  ['stay JOIN (SELECT w FROM ward, land) x USING (w)', 'along a declared link'],
  ['(SELECT max(w) w FROM stay GROUP BY subject) g JOIN ward USING (w)', 'along a declared link'],
  ['stay JOIN (TABLE ward LIMIT 1) x USING (w)', 'may filter them'],
  ['stay JOIN (TABLE ward OFFSET 1) x USING (w)', 'may filter them'],
  ['stay JOIN (SELECT DISTINCT ON (l) w FROM ward) x USING (w)', 'may filter them'],
  ['stay JOIN (SELECT w FROM tag GROUP BY w) x USING (w)', 'may filter them'],
  ['stay JOIN (SELECT w, abs(l), rank() OVER () FROM ward) x USING (w)', 'may filter them'],
  ['stay JOIN (SELECT w FROM ward JOIN land USING (l)) x USING (w)', 'may filter them'],
  ['stay JOIN (SELECT w FROM ward NATURAL JOIN land) x USING (w)', 'may filter them'],
  ['stay JOIN (SELECT w FROM ward LEFT JOIN land ON land.l = ward.l) x USING (w)', 'may filter them'],
])('FROM %s is refused', (from, reason) => expectRefusal(`SELECT count(*) FROM ${from}`, 'SqlUnsupported', reason));

test('a link to a table without people ties no person', () =>
  expectRefusal('SELECT count(*) FROM stay a JOIN stay b USING (w)', 'SqlMixesPeople'));

test.each(
  lines(`
  JOIN (SELECT DISTINCT w FROM tag) x USING (w)
  LEFT JOIN (SELECT DISTINCT w, 1 one FROM tag WHERE t > 1) x USING (w)
  JOIN (SELECT DISTINCT w, nullif(t / 2, 1) half FROM tag) x USING (w)
  JOIN (SELECT DISTINCT w, nullif(t, t) t FROM tag) x USING (w)
  JOIN (SELECT DISTINCT w, t home FROM tag) x USING (w, home)
  JOIN (SELECT DISTINCT w, region FROM tag JOIN land ON l = t) x USING (w)
  JOIN (SELECT DISTINCT a.* FROM tag a JOIN tag b ON a.w = b.w) x USING (w)
  JOIN (SELECT DISTINCT w k FROM tag) x ON k = w JOIN ward ON ward.w = k
`),
)('DISTINCT merges the matches of a bridge table: %s', (join) => {
  expectMeaning(`SELECT * FROM stay ${join}`);
  expect(() => planned(`SELECT count(*) FROM stay ${join}`)).not.toThrow();
});
