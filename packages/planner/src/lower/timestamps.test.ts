import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, refusal } from '../testing/few-rows.ts';

test.each(
  lines(`
  at - day, day - at, at - date '2024-01-01', at + interval '2 days', interval '1 hour' + at, day + interval '1 hour'
  at + interval '1 month', at - interval '1 month 1 hour', at::timestamptz + interval '1 hour', at + i * interval '1 day'
  (at - day) * 2, 0.5 * (at - day), (at - day) / 4, at - day + interval '1 day', interval '1 day' - (at - day)
  i * interval '1 day' - interval '3 days', x * interval '1 day', i * interval '1 day' / 2
  i * interval '10 days' < interval '1 month 10 days', i * interval '241 hours' = interval '1 month 3 hours'
  date_trunc('hour', at), date_trunc('minute', at::timestamptz), date_trunc('second', at)
  extract(hour FROM at), extract(minute FROM at), extract(second FROM at), extract(day FROM at), extract(epoch FROM at)
  extract(day FROM at - day), extract(hour FROM at - day), extract(epoch FROM at - day), extract(epoch FROM i * interval '1 day')
  extract(month FROM age(at, '2024-01-31 11:00')), extract(month FROM age('2024-01-31 11:00', at))
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT i, ${text} FROM sale`));

test.each([
  ['SqlUnsupported', 'at + at'],
  ['SqlUnsupported', 'at + 1'],
  ['SqlUnsupported', "at * interval '1 day'"],
  ['SqlUnsupported', "interval '1 day' - at"],
  ['SqlUnsupported', '1 / (at - day)'],
  ['SqlUnsupported', "at - day + interval '1 month'"],
  ['SqlUnsupported', "n * interval '1 month'"],
  ['SqlUnsupported', "date_trunc('decade', at)"],
])('%s: %s', (code, text) => expect(() => lowered(`SELECT ${text} FROM sale`)).toThrow(refusal(code)));
