import { expect, test } from 'vitest';
import { quoteFor, storedAnswerTo } from '../../../testing/small-reports.ts';
import { guessedResults, weightsFrom } from './earlier-breakdowns.ts';

const SUM = 'SELECT sum(n) FROM sale WHERE';
const january = (last: number) => `day BETWEEN '2024-01-11' AND '2024-01-${last}'`;

/** The stored table has 1,000 people. Those of its first kind add 16 times as much as others. */
const after = async (where: string, text: string, people: (number | null)[] = [200, 200, 200, 200]) => {
  const histograms = [[null, { edges: [1], values: [1000, 0], deviation: 1 }]];
  const amounts = people.map((count, i) => count && (i === 0 ? 16e8 : 1e8));
  const tasks = [
    await storedAnswerTo(`${SUM} ${where} GROUP BY kind`, { budget: 1 }, [people, amounts], { histograms }),
  ];
  const { report, budgets } = (await quoteFor(text, { budget: 1 })).preparation;
  return { history: { report, tasks }, budgets: [...budgets], key: budgets[0]!.aggregate.sumKeys[1]! };
};

test.each<[string, string, number | undefined, (number | null)[]?]>([
  ['paid', "paid AND kind = 'tea'", 200],
  ['paid', "paid AND kind IN ('tea', 'ice')", 400],
  ['paid', "paid AND kind = 'tea'", 480, [300, 300, 300, 700]],
  ['paid', "paid AND kind = 'tea'", 1000, [900, 900, 900, 900]],
  ['paid', "paid AND kind IN ('tea', 'ice', 'milk')", undefined, [200, null, 200, 200]],
  ['paid', "kind = 'tea'", undefined],
  ['paid', "paid AND n > 0 AND kind = 'tea'", undefined],
  ['paid AND n > 0', "paid AND n > 1 AND kind = 'tea'", undefined],
  ['paid', 'paid AND size = 1', undefined],
  ['paid', "paid AND kind <> 'tea'", undefined],
  [january(20), `${january(30)} AND kind = 'tea'`, 200 * 2 ** 0.6],
  [january(20), "kind = 'tea'", undefined],
])('after a table of %s, %s is guessed to have %s people', async (first, second, guess, people) => {
  const { history, budgets, key } = await after(first, `${SUM} ${second}`, people);
  expect((await guessedResults(history, budgets, [key])).get(key)?.histogram!.values[0]).toEqual(
    guess && expect.closeTo(guess, 0),
  );
  expect((await guessedResults(history, budgets, [])).size).toBe(0);
});

test.each([
  [`${SUM} paid GROUP BY kind`, true],
  [`${SUM} paid AND ${january(20)} GROUP BY code = 'a', kind`, true],
  [`${SUM} NOT paid GROUP BY kind`, false],
  ['SELECT sum(x) FROM sale WHERE paid GROUP BY kind', false],
])('%s gets weights: %s', async (text, gets) => {
  const { history, budgets } = await after('paid', text);
  expect([...(await weightsFrom(history, budgets)).values()]).toMatchObject(gets ? [{ factors: [1, 4, 4, 4] }] : []);
});
