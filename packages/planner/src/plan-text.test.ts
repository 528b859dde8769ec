import { expect, test } from 'vitest';
import { encodeSqlPlan, tableOf } from '@scs/protocol/sql';
import { generatedPlan } from '@scs/protocol/testing/sql/sql-generator.ts';
import { attributionPlan } from '@scs/protocol/testing/sql/sql-join.ts';
import { column, constant, DOMAIN, planOf, project, scan, sqlCatalogue, sum } from '@scs/protocol/testing/sql/sql.ts';
import { describePlan, operatorText } from './plan-text.ts';

test('a column that has the name of another is shown with its source', () => {
  const plan = planOf(
    [scan('spend'), project(0, { age: column('spend') })],
    [{ value: column('age'), cells: Array.from({ length: 500 }, (_, i) => String(i)) }],
    [sum({ fn: 'count' }, '3')],
  );
  const { summary, lines } = describePlan(encodeSqlPlan(plan));
  expect(summary).toBe('report on retail.purchase (spend), in 500 cells');
  expect(lines).toEqual([
    '#0 scan spend',
    '#1 of #0: project age = spend',
    'sums of #1',
    expect.stringMatching(/^ {2}cells age: 0, 1, .*, 23 and 476 more$/),
    '  people(), bound 1, weight 1',
    '  count(), bound 3, weight 1',
  ]);
});

test('a join names its identifier and all of its tables', () =>
  expect(describePlan(encodeSqlPlan(attributionPlan(2))).summary).toMatch(
    /^join by person\.email of brand\.contact \(.+\) and retail\.purchase \(.+\), in \d+ cells$/,
  ));

test('no name and no text begins a line, steers a terminal or ends its quotes', () => {
  const text = `a'"\n\u001b[2J\u202e`;
  const plan = planOf([scan(text), project(0, { [text]: constant('text', text) })]);
  const { summary, lines } = describePlan(encodeSqlPlan({ ...plan, domain: text }));
  expect([summary, ...lines].join('')).toMatch(/^[ -~]+$/);
  expect(lines[1]).toBe(String.raw`#1 of #0: project "a'""\u{a}\u{1b}[2J\u{202e}" = 'a''"\u{a}\u{1b}[2J\u{202e}'`);
});

test('generated plans have a line for each relation, and no two have the same text', () => {
  const table = tableOf(sqlCatalogue(), DOMAIN)!;
  const plans = new Map(
    Array.from({ length: 60 }, (_, seed) => generatedPlan(seed, table)).map((plan) => [encodeSqlPlan(plan), plan]),
  );
  const texts = [...plans].map(([encoded, { relations }]) => {
    const { lines } = describePlan(encoded);
    expect(lines.filter((line) => line.startsWith('#'))).toHaveLength(relations.length);
    return lines.join('\n');
  });
  expect(texts.join()).not.toMatch(/undefined|\[object/);
  expect(new Set(texts).size).toBe(plans.size);
});

test.each(['', '{}', '['.repeat(1000)])('what is no plan is called so', (text) =>
  expect(describePlan(text)).toEqual({ summary: 'report whose plan is not valid', lines: [] }),
);

// An owner approves these lines, so each field of an operator must show in them.
test.each<[Parameters<typeof operatorText>[0], string]>([
  [{ op: 'scan', table: 'b', columns: [] }, 'scan of b:'],
  [
    { op: 'aggregate', keys: ['k'], aggregates: [{ name: 'n', fn: 'max', value: column('x'), filter: column('c') }] },
    'aggregate by (person, k) n = max(x) where c',
  ],
  [
    {
      op: 'join',
      on: [
        { left: 'a', right: 'b' },
        { left: 'c', right: 'd', orNull: true },
      ],
      matched: 'm',
    },
    'left join on (person, a = b, c same as d), m = matched',
  ],
  [{ op: 'product', on: [] }, 'product on (person)'],
  [
    { op: 'product', on: [{ left: 'a', right: 'b' }], limit: 8, paired: 'p' },
    'product on (person, a = b), limit 8, and each row alone, p = paired',
  ],
  [
    { op: 'pair', kind: 'inner', on: constant('boolean', null), order: [], matched: 'm' },
    'pair inner on NULL, m = matched',
  ],
  [
    {
      op: 'pair',
      kind: 'first',
      on: column('c'),
      order: [{ column: 'd', descending: true, nullsFirst: false }],
      matched: 'm',
    },
    'pair first on c, order (d descending), m = matched',
  ],
  [{ op: 'carried', carry: 1, side: 0 }, 'partial aggregate 1 of side 0'],
  [
    { op: 'carried', carry: 1, side: 0, vault: 'v', clipped: 'c' },
    'partial aggregate 1 of side 0, v = its Vault, c = groups were left out',
  ],
  [
    {
      op: 'window',
      partition: [column('k')],
      order: [{ value: column('d'), descending: false, nullsFirst: true }],
      functions: [
        { name: 'r', fn: 'rank', frame: { start: null, end: null, peers: false } },
        { name: 'n', fn: 'count', filter: column('c'), frame: { start: null, end: 0, peers: true } },
        { name: 's', fn: 'sum', value: column('x'), frame: { start: -1, end: null, peers: false } },
      ],
    },
    'window by (person, k) order (d nulls first) r = rank(), n = count() of peers first to 0 where c, s = sum(x) of rows -1 to last',
  ],
])('operator %# shows all its fields', (operator, text) => expect(operatorText(operator)).toBe(text));
