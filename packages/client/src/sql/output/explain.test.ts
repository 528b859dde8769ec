import { expect, test } from 'vitest';
import { withBars } from '../../testing/made-up-answers.ts';
import { quoteFor, storedAnswerTo } from '../../testing/small-reports.ts';
import { containing, stub } from '../../testing/stubs.ts';
import { errorText, explainLines, explanationOf, manifestLines } from './explain.ts';

const COUNT = 'SELECT count(*) AS n FROM person';
const linesOf = async (...given: Parameters<typeof quoteFor>) => withBars(explainLines(await quoteFor(...given)));

test('a count at a rho of 0.02 has a noise of √50', async () => {
  expect(await linesOf(COUNT, { budget: 2 })).toEqual([
    'Tasks|1',
    'Vaults|a/a, b/b; 2 must answer',
    expect.stringMatching(/^price\|[\d.]+ SYM$/),
    "budget|2% of this period's budget; 100% is left",
    containing('privacy loss|at most'),
    expect.stringMatching(/^suppressed.* 20$/),
    '',
    `-- ${COUNT}`,
    '1 cell',
    containing('column|'),
    'n|±13.9 people, where one person adds at most 1',
  ]);
  const quote = await quoteFor(COUNT, { budget: 2, maxFee: '1' });
  expect(explanationOf(quote)).toMatchObject({
    tasks: [{ purpose: 'answer', epsilon: '0.2' }],
    vaults: ['a/a', 'b/b'],
    budget: { rho: 0.02, epochRho: 1, leftRho: 1 },
    warnings: [containing('1 SYM')],
    statements: [
      {
        sql: COUNT,
        cells: 1,
        storedIn: [],
        warnings: [],
        columns: [{ isSum: true, sums: [{ timesBound: expect.closeTo(13.86, 1) }] }],
      },
    ],
  });
  expect(
    withBars(explainLines({ ...quote, quoteContext: { ...quote.quoteContext, availability: undefined } })).slice(1, 4),
  ).toEqual([containing('2 of the largest'), containing('price|at most'), "budget|2% of this period's budget"]);
});

test.each([
  [COUNT, {}, /^Tasks\|1$/],
  [COUNT, { within: '5%' }, /\|2: .* how many people.*; both cost [\d.]+ SYM and share/],
  ['SELECT sum(n) FROM sale', {}, /\|2: .* the bounds.*; both/],
  ['SELECT code, sum(n) FROM sale GROUP BY 1', {}, /\|4: two find .* the bounds.*; all cost/],
  [`${COUNT} WHERE age > (SELECT avg(age) FROM person)`, {}, /up to \d: preliminary ones answer a subquery,.*; all/],
] as const)('the Tasks of %s under %j share its budget', async (text, options, line) => {
  const quote = await quoteFor(text, { budget: 10, ...options });
  expect(withBars(manifestLines(quote))[0]).toMatch(line);
  expect(quote.cost.rho).toBeCloseTo(0.1, 4);
});

test('a target makes the cost a limit, and a mean names both of its sums', async () => {
  const lines = await linesOf('SELECT paid, avg(n) FROM sale GROUP BY 1', { quorum: 3 });
  expect(lines).toEqual(
    expect.arrayContaining([
      containing('price|at most'),
      containing('budget|at most 10%'),
      'target error|5 to 8% of a typical cell',
      containing('warning|2 Vaults can answer'),
      '3 cells',
    ]),
  );
  expect(lines.slice(-2)).toEqual([
    expect.stringMatching(/^avg\|from count\(n\) ±.* times the most/),
    expect.stringMatching(/^and\|sum\(n\)/),
  ]);
});

test('a stored answer has its own error', async () =>
  expect(await linesOf(COUNT, {}, [await storedAnswerTo(COUNT, { budget: 2 }, [[1000]])])).toEqual(
    expect.arrayContaining([
      containing('Tasks|none'),
      '1 cell, stored in task/earlier',
      containing('±13.9 people (about 1.4% '),
    ]),
  ));

test('an error may have neither unit nor bound', () => expect(errorText(stub({ halfWidth: 5 }))).toBe('±5'));
