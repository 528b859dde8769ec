import { expect, test } from 'vitest';
import { histogramEdges } from '@scs/statistics/internal/answer/clipping/histogram.ts';
import type { AskOptions } from '../../../api/options.ts';
import { ScsError } from '../../../errors.ts';
import { quoteFor, storedAnswerTo, storedWith } from '../../../testing/small-reports.ts';
import { failureOf, stub } from '../../../testing/stubs.ts';
import { storedTables, typicalCell } from './earlier-results.ts';

const COUNT = 'SELECT count(*) FROM person';
const SUM = 'SELECT sum(n) AS total FROM sale';

test.each<[AskOptions, number, boolean]>([
  [{ budget: 1.26 }, 1000, true],
  [{ budget: 1.28 }, 1000, false],
  [{ budget: 1, fresh: true }, 1000, false],
  [{ within: 19.7 }, 1000, true],
  [{ within: 19.5 }, 1000, false],
  [{}, 180, true],
  [{}, 170, false],
  [{ within: '5%' }, 380, true],
  [{ within: '5%' }, 370, false],
  [{ questions: 5 }, 50, true],
])('under %j, a count of %i ±19.6 from 1 percent of the budget is reused: %s', async (options, people, isStored) =>
  expect((await quoteFor(COUNT, options, [await storedAnswerTo(COUNT, { budget: 1 }, [[people]])])).isStored).toBe(
    isStored,
  ),
);

test.each([
  [50, 2, true],
  [60, 2, false],
  [50, 4, false],
])(
  'a sum with the bound 50 serves the bound %i, if it has the noise of %i Vaults: %s',
  async (total, vaults, isStored) => {
    const stored = await storedAnswerTo(SUM, { budget: 1, bounds: { total: 50 } }, [], { vaults });
    expect((await quoteFor(SUM, { budget: 1, bounds: { total } }, [stored])).isStored).toBe(isStored);
  },
);

test('a statement is reused whole or not at all', async () => {
  const stored = [await storedAnswerTo(COUNT, { budget: 9 }, [[1000]])];
  expect((await quoteFor(`${COUNT};${SUM}`, { budget: 1 }, stored)).requests.map(({ text }) => text)).toEqual([
    SUM,
    SUM,
  ]);
  expect((await quoteFor(`${COUNT} GROUP BY ROLLUP (age)`, { budget: 1 }, stored)).preparation.reused.size).toBe(0);
});

test.each([
  [{ budget: 4 }, 5000, 1],
  [{ budget: 5 }, 5000, 2],
  [{ budget: 1, fresh: true }, 5000, 2],
  [{ budget: 1 }, 0, 2],
])('under %j, a histogram of %i people from a budget of 1 leaves %i Tasks', async (options, people, tasks) => {
  const stored = storedWith((await quoteFor(SUM, { budget: 1 })).requests[0]!, [[0, 0, 0, 0, people]]);
  const { requests, cost } = await quoteFor(SUM, options, [stored]);
  expect([requests.length, requests.at(-1)!.histograms !== undefined, 100 * cost.rho]).toEqual([
    tasks,
    tasks === 1,
    expect.closeTo(options.budget, 2),
  ]);
});

test.each<[string, AskOptions, number[][] | undefined]>([
  ['age < 4', { within: 41 }, [[0, 1, 2, 3]]],
  ['age < 4', { within: 38 }, undefined],
  ['age < 4', { within: '1.1%' }, [[0, 1, 2, 3]]],
  ['age < 4', { within: '0.9%' }, undefined],
  ['age < 4', { budget: 1 }, undefined],
  ['age < 2 GROUP BY age', {}, [[0], [1]]],
  ['age < 5', {}, undefined],
])('%s under %j follows from these of four cells of 1,000 ±19.6: %j', async (rest, options, members) => {
  const stored = await storedAnswerTo(`${COUNT} WHERE age < 4 GROUP BY age`, { budget: 1 }, [[1000, 1000, 1000, 1000]]);
  const [answer] = (await quoteFor(`${COUNT} WHERE ${rest}`, options, [stored])).preparation.reused.values();
  expect(answer?.rollUp?.members).toEqual(members);
  expect(answer?.rollUp?.hiddenPeople).toEqual(members && expect.closeTo(39.6, 1));
});

test.each([
  ['count(*)', 'count(*)', '', true],
  ['count(*)', 'count(*)', ' WHERE n > 0', false],
  ['count(*)', 'count(n)', '', false],
  ['count(DISTINCT bill)', 'count(DISTINCT bill)', '', false],
  ['count(DISTINCT bill)', 'count(DISTINCT bill)', ' WHERE size = 1', true],
])('%s by size gives %s%s: %s', async (first, second, where, isStored) => {
  const edges = histogramEdges('count', Infinity).map(Number);
  const histograms = [[null, { edges, values: [36_000, ...edges.map(() => 0)], deviation: 1 }]];
  const cells = [9000, 9000, 9000, 9000];
  const stored = await storedAnswerTo(`SELECT ${first} FROM sale GROUP BY size`, { budget: 50 }, [cells, cells], {
    histograms,
  });
  expect((await quoteFor(`SELECT ${second} FROM sale${where}`, {}, [stored])).isStored).toBe(isStored);
});

test.each([
  ["'2024-03-01' AND '2024-03-29'", 1],
  ["'2024-03-01' AND '2024-03-15'", 0],
])('January tells about the days between %s: %i', async (days, results) => {
  const stored = await storedAnswerTo(`${SUM} WHERE day BETWEEN '2024-01-01' AND '2024-01-30'`, { budget: 50 }, [
    [1000],
    [1e9],
  ]);
  const { earlier } = (await quoteFor(`${SUM} WHERE day BETWEEN ${days}`, { budget: 1 }, [stored])).preparation;
  expect([...earlier.values()]).toEqual(Array.from({ length: results }, () => ({ cellSize: expect.closeTo(1e9, -1) })));
});

test.each([
  [[1, 7, null], 4],
  [[1, 1], 3],
  [[null], 3],
])('with a noise of 3, the typical cell of %j is %i', (values, size) =>
  expect(typicalCell(stub({ sums: [{ values, deviation: 3 }] }), 0)).toBe(size),
);

test.each([
  ['Forbidden', false, 'none'],
  ['Interrupted', false, 'Interrupted'],
  ['Interrupted', true, 'none'],
] as const)(
  "another question's Task that fails as %s (running: %s) gives the failure %s",
  async (code, isRunning, failure) => {
    const task = {
      ...(await storedAnswerTo(COUNT, { budget: 1 }, [])),
      isRunning,
      open: () => Promise.reject(new ScsError(code, '')),
    };
    expect(await failureOf(storedTables([task])[0]!.open)).toContain(failure);
  },
);

test('an accuracy costs what it takes, or is refused with one in reach', async () => {
  expect((await quoteFor(COUNT, { within: 19.6 })).cost.rho).toBeCloseTo(0.01, 4);
  expect((await quoteFor(SUM, { within: 1e6, budget: 30 })).cost.rho).toBeCloseTo(0.3, 4);
  expect(await failureOf(() => quoteFor(COUNT, { within: 10, budget: 1 }))).toMatch(
    /^AccuracyUnreachable.* --within 21 /,
  );
  for (const within of [5, '5%'] as const)
    expect(await failureOf(() => quoteFor('SELECT stddev(n) FROM sale', { within }))).toMatch(/^Usage/);
});
