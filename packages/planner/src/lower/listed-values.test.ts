import { expect, test } from 'vitest';
import { expectMeaning, expectRefusal, lines, lowered, planned } from '../testing/few-rows.ts';

test.each([
  [
    "kind IN ('tea', 'MILK')",
    'value-matches-nothing',
    /^kind has no value 'MILK', so it matches nothing. Did you mean 'milk'\?$/,
  ],
  ["kind IN ('tea', 'xxxxx')", 'value-matches-nothing', /it matches nothing.$/],
  ["kind IN ('tea', 'MILK', 'b', 'b', 'c')", 'value-matches-nothing', /'MILK', 'b', 'c', so these match nothing.$/],
  ['size IN (1, 4, 5, 6, 7)', 'value-matches-nothing', /4, 5, 6 and 1 more, so/],
  ["grade > '9'", 'digits-ordered-as-text', /'10' comes before '9'.* grade::int > 9/],
  ["grade < '10'", 'digits-ordered-as-text', /'9' comes after '10'/],
  ['code::int > 1', 'cast-gives-null', /^code .* no whole number/],
  ['code::numeric > 1', 'cast-gives-null', /is no number/],
])('%s warns with %s', (condition, code, text) =>
  expect(lowered(`SELECT ${condition} FROM sale`).warnings).toMatchObject([
    { code, text: expect.stringMatching(text), about: { columns: condition.split(/\W/, 1) } },
  ]),
);

test.each([
  "kind IN ('tea', NULL)",
  "grade > '1'",
  "grade > '9a'",
  "grade > 'a9'",
  "kind > '9'",
  "code > '9'",
  "size < '10'",
])('%s needs no warning', (condition) => expect(lowered(`SELECT ${condition} FROM sale`).warnings).toEqual([]));

test.each([
  ["kind IN (NULL, ^'Tee')", "Did you mean 'tea'?"],
  ["kind = ^'K'", "Did you mean 'milk'?"],
  ["size <> 2 AND kind = ^'Tee'", "Did you mean 'tea'?"],
  ["kind = ^''", "It has 'tea', 'milk', 'ice'."],
  ['size IN (11, 12)', 'It has 1, 2, 3.'],
])('%s is refused', (condition, hint) =>
  expectRefusal(`SELECT count(*) FROM sale WHERE ${condition}`, 'SqlUnknownName', hint),
);

test.each(
  lines(`
  kind <> 'test'
  'test' != kind
  kind NOT IN ('test', 'void')
  kind NOT IN ('test', NULL)
  kind <> ALL (ARRAY['test'])
  kind NOT IN (VALUES ('test'))
  size NOT IN (11, 12)
  kind IS DISTINCT FROM 'test'
  NOT (kind = 'test' AND paid)
  (kind = 'test') IS NOT TRUE
  NOT (kind LIKE 'test%')
  nullif(kind, '') IS NULL
  kind = 'tea' OR kind = 'test'
  CASE kind WHEN 'tea' THEN true WHEN 'test' THEN false END
  NOT EXISTS (SELECT FROM sale WHERE subject = o.subject AND kind = 'test')
`),
)('%s only warns of the absent value', (condition) => {
  expectMeaning(`SELECT i, ${condition} FROM sale o`);
  const { warnings } = planned(`SELECT count(*) FROM sale o WHERE ${condition}`);
  expect(warnings).toMatchObject([{ code: 'value-matches-nothing' }]);
});
