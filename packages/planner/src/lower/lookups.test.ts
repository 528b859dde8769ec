import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, refusal } from '../testing/few-rows.ts';

test.each(
  lines(`
  v.* FROM sale JOIN (VALUES ('tea', 1), ('ice', 2.5), (NULL, 3), (NULL, 4)) v(kind, r) USING (kind)
  r FROM sale LEFT JOIN (VALUES (7, 'a'), (7, 'b'), (2.5, 'c'), (0, 'd')) v(k, r) ON n = k AND r > 'a' AND i > 1
  r FROM sale JOIN (VALUES ('tea', 1, 1), ('tea', 2, 2), ('milk', 1, 3), ('ice', NULL, 4)) v(kind, size, r) USING (kind, size)
  k FROM sale JOIN (VALUES (date '2024-02-29'), ('2024-01-01')) v(k) ON k = at
  k FROM sale JOIN (VALUES (date '2024-02-29'), ('2024-01-01')) v(k) ON k = day
  g.g FROM sale JOIN generate_series(1, 3) g ON g + 1 = i AND g < n
  EXISTS (SELECT FROM (VALUES ('12'), ('12')) v(code) WHERE code = s.code) FROM sale s
  (SELECT r + i FROM (VALUES (7, 2), (0, 9)) v(k, r) WHERE k = n AND r > i) FROM sale
  (SELECT n FROM (VALUES (1), (2)) v(n) WHERE n = 2) FROM sale
  generate_series.* FROM sale JOIN generate_series(1, 3) ON generate_series = size
  r FROM sale JOIN (VALUES (2.5, true), (2, false)) v(x, r) USING (x)
  r FROM sale LEFT JOIN (VALUES (1, 1, 'a'), (2, 2, 'b'), (3, 2, 'c'), (3, 1, 'd'), (NULL, 3, 'e'), (5, NULL, 'f')) v(i, size, r) USING (i, size)
  k FROM sale JOIN (VALUES (timestamp '2021-03-01 12:00'), ('2024-01-01')) v(k) ON k = day
  r FROM sale JOIN (VALUES (1, timestamp '2024-01-01'), (2, '2021-03-01 12:00'), (3, NULL)) v(size, r) USING (size)
  NOT EXISTS (SELECT FROM (VALUES (7, NULL), (0, 9)) v(k, r) WHERE k = n AND r > i) FROM sale
  (SELECT n + 1 FROM (VALUES (100, 7), (200, 2)) v(n, k) WHERE k = s.n) FROM sale s GROUP BY subject, i, n, n + 1
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT i, ${text}`));

test.each([
  ['SqlUnsupported', '1 FROM sale JOIN (VALUES (1), (1)) v(n) USING (n)'],
  ['SqlUnsupported', '1 FROM sale JOIN (VALUES (1), (2)) v(k) ON n < k'],
  ['SqlUnsupported', '1 FROM sale JOIN (VALUES (true), (false)) v(paid) USING (paid)'],
  ['SqlUnsupported', "1 FROM sale JOIN (VALUES (1, interval '1 day')) v(n) USING (n)"],
  ['SqlUnsupported', 'EXISTS (SELECT FROM (VALUES (7, 1), (7, 2)) v(k, r) WHERE k = n AND r > i) FROM sale'],
  ['SqlTooLarge', '1 FROM sale JOIN generate_series(1, 9000) g ON g = n'],
  ['SqlUnknownName', '1 FROM sale JOIN (VALUES (1), (2)) v(k) USING (n)'],
  ['SqlInvalid', '1 FROM sale JOIN (VALUES (1), (2)) v(code) USING (code)'],
  ['SqlInvalid', '(SELECT k, k FROM (VALUES (1)) v(k) WHERE k = n) FROM sale'],
  ['SqlUnsupported', "1 FROM sale JOIN (VALUES (1, interval '12 hours'), (2, '1 day')) v(n) USING (n)"],
  ['SqlUnsupported', "1 FROM sale JOIN (VALUES (1, interval '1 month 1 hour')) v(n) USING (n)"],
  ['SqlUnsupported', "EXISTS (SELECT FROM (VALUES (interval '1 hour'), ('1 day')) v(k) WHERE k = at - day) FROM sale"],
])('%s: %s', (code, text) => expect(() => lowered(`SELECT ${text}`)).toThrow(refusal(code)));
