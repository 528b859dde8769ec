import { expect, test } from 'vitest';
import { quoteFor, storedAnswerTo } from '../../../testing/small-reports.ts';
import { weightsFrom } from './earlier-breakdowns.ts';

const SUM = 'SELECT sum(n) FROM sale WHERE';
const JANUARY = "day BETWEEN '2024-01-11' AND '2024-01-20'";

/** In the stored table, people of the first kind add 16 times as much as others. */
const afterTable = async (text: string) => {
  const vectors = [
    [200, 200, 200, 200],
    [16e8, 1e8, 1e8, 1e8],
  ];
  const tasks = [await storedAnswerTo(`${SUM} paid GROUP BY kind`, { budget: 1 }, vectors)];
  const { report, budgets } = (await quoteFor(text, { budget: 1 })).preparation;
  return { history: { report, tasks }, budgets: [...budgets] };
};

test.each([
  [`${SUM} paid GROUP BY kind`, true],
  [`${SUM} paid AND ${JANUARY} GROUP BY code = 'a', kind`, true],
  [`${SUM} NOT paid GROUP BY kind`, false],
  ['SELECT sum(x) FROM sale WHERE paid GROUP BY kind', false],
])('%s gets weights: %s', async (text, gets) => {
  const { history, budgets } = await afterTable(text);
  expect([...(await weightsFrom(history, budgets)).values()]).toMatchObject(gets ? [{ factors: [1, 4, 4, 4] }] : []);
});
