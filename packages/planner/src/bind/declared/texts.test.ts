import { expect, test } from 'vitest';
import { declaredRow } from '../../testing/declared.ts';
import { refusal } from '../../testing/few-rows.ts';

const selected = declaredRow(
  `tier: { values: [low, high], sqlType: enum }, login: { type: text, sqlType: citext },
  team: { values: [Red, blue], sqlType: citext, collation: en_US }, twin: { values: [Red, red], sqlType: citext },
  code: { type: text, sqlType: char(12) }, slot: { type: text, sqlType: time }, plain: text`,
  "'low' tier, 'Ann-B' login, 'Red' team, 'Red' twin, 'a' code, '09:00:00' slot, 'ann-b' plain",
);

test.each([
  ['login, team, twin', 'Ann-B,Red,Red'],
  ['DISTINCT login, team, twin', 'ann-b,Red,red'],
  [
    "login = 'ANN-b', login IN ('x', 'ANN-B'), login = plain, team = 'RED', team > 'Green', plain = 'ANN-B'",
    't,t,f,t,t,f',
  ],
  [
    "login LIKE 'AN%', login NOT LIKE 'AN%', login ILIKE 'AN%', login ~ 'NN', login !~ 'NN', plain ~ 'NN'",
    't,f,t,t,f,f',
  ],
  [
    "login::text, login || 'x', split_part(login, '-', 1), concat(login, 'x'), coalesce(login, 'x')",
    'Ann-B,Ann-Bx,Ann,Ann-Bx,ann-b',
  ],
  ["least(login, 'BO'), greatest(team, 'green'), least(team, 'zinc'), least(login, 'bo')", 'ann-b,red,red,ann-b'],
  [
    "least(slot, '8:30'), coalesce(nullif(code, 'a'), 'b ') = 'b', CASE WHEN false THEN slot ELSE '9:00' END = slot",
    '08:30:00,t,t',
  ],
  ["slot = '9:00', slot < time '9:30', slot = slot, code = 'a  ', plain = 'ann-b '", 't,t,t,t,f'],
  ["octet_length(code), length(code), length(concat_ws('-', code, plain)), length(format('%s', code))", '12,1,18,12'],
  ["code LIKE 'a %', code NOT LIKE 'a', code LIKE '%a', code LIKE 'a_%', code ~ 'a$'", 't,t,f,t,f'],
  [
    `tier < 'high', greatest(tier, 'high'), tier = ANY (SELECT tier FROM t), tier::text COLLATE "C" < 'high'`,
    't,high,t,f',
  ],
])('%s gives %s', (list, cells) => expect(selected(list)).toEqual({ cells, warnings: [] }));

test.each([
  ["tier > 'mid'", 'SqlUnknownName', "It has 'low', 'high'."],
  ['tier > ALL (SELECT tier FROM t)', 'SqlUnsupported', 'is an enum'],
  ['tier <= ANY (SELECT tier FROM t)', 'SqlUnsupported', 'is an enum'],
  ['percentile_disc(0.5) WITHIN GROUP (ORDER BY tier)', 'SqlUnsupported', 'is an enum'],
  ["login SIMILAR TO 'a%'", 'SqlUnsupported', 'SIMILAR TO'],
  ["regexp_replace(login, 'a', '')", 'SqlUnsupported', 'ignores the case'],
  ["slot = 'noon'", 'SqlInvalid', 'noon'],
])('%s gives %s', (list, code, reason) => expect(() => selected(list)).toThrow(refusal(code, reason)));

test.each([
  ['sv_SE', 'ä, z', 'max(x)', true],
  ['de_DE', 'ä, z', 'max(x)', false],
  ['und-u-kn', 'a9, a10', 'max(x)', false],
  ['und-u-kn-false', 'a9, a10', 'max(x)', true],
  ['en_US', 'a, P', "x < 'z'", true],
  ['en_US', 'a, P', "x BETWEEN 'b' AND 'z'", false],
])('under %s, the values %s allow %s: %s', (collation, values, list, isAllowed) => {
  const ask = () => declaredRow(`x: { values: [${values}], collation: ${collation} }`, "'a' x")(list);
  if (isAllowed) expect(ask().warnings).toEqual([]);
  else expect(ask).toThrow(refusal('SqlUnsupported', `the collation ${collation}`));
});
