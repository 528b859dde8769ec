import { expect, test } from 'vitest';
import { expectMeaning, lines, lowered, refusal } from '../testing/few-rows.ts';

test.each(
  lines(`
  lower(code), upper(code), trim(code), length(code), char_length(code), character_length(code)
  substring(code, 2), substr(code, 2, 2), substr(code, -1, 4), substr(code, -5, 2), left(code, 0), left(code, 3)
  right(code, 2), right(code, 0), split_part(code, '.', 1), split_part(code, '.'::text, 2), replace(code, '1', '')
  starts_with(code, 'E_'), code LIKE 'E_1%', code NOT LIKE '1%', code ILIKE '%E%', code NOT ILIKE 'e%'
  code LIKE ANY (ARRAY['E%', '%2']), code LIKE ALL (ARRAY['E%', '%9']), code NOT LIKE ALL (ARRAY['E%'])
  left(kind, -1), replace(kind, 'e', 'ee')
`),
)('as in PostgreSQL: %s', (text) => expectMeaning(`SELECT i, ${text} FROM sale`));

test.each([
  ['SqlUnsupported', "btrim(code, 'E')"],
  ['SqlUnsupported', 'left(code, -1)'],
  ['SqlUnsupported', 'right(code, -1)'],
  ['SqlUnsupported', 'substr(code, n)'],
  ['SqlUnsupported', "substring(code, '1')"],
  ['SqlUnsupported', "split_part(code, '.', -1)"],
  ['SqlUnsupported', "split_part(code, '', 1)"],
  ['SqlUnsupported', "replace(code, 'e', 'ee')"],
  ['SqlUnsupported', "replace(code, 'e', code)"],
  ['SqlUnsupported', 'starts_with(code, 1)'],
  ['SqlUnsupported', 'code LIKE code'],
  ['SqlUnsupported', "code LIKE ANY ('{a}')"],
  ['SqlUnsupported', "code ~ 'E'"],
  ['SqlInvalid', "code LIKE 'a\\'"],
])('%s: %s', (code, text) => expect(() => lowered(`SELECT ${text} FROM sale`)).toThrow(refusal(code)));
