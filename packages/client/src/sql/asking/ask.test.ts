import { expect, test } from 'vitest';
import { postgres } from '@scs/planner/internal/testing/few-rows.ts';
import type { AskOptions } from '../../api/options.ts';
import { quoteFor, storedWith } from '../../testing/small-reports.ts';
import { failureOf } from '../../testing/stubs.ts';
import { ask } from './ask.ts';
import type { TaskRequest } from './runner.ts';

/** Each Task gets the next of the `results`. */
const asked = async (
  text: string,
  results: Parameters<typeof storedWith>[1][],
  options: AskOptions = { budget: 10 },
) => {
  let count = 0;
  const run = async (request: TaskRequest) =>
    (await storedWith(request, results[count++]!, { task: `t${count}`, histograms: request.histograms }).open())!;
  return ask((await quoteFor(text, options)).preparation, { stored: async () => [], run }, postgres);
};
const BY_AGE = 'FROM person WHERE age < 3 GROUP BY age';

test.each([
  ['count(*)', [100, 200, 300], []],
  ['count(*)', [100, null, 300], [{ code: 'cells-suppressed', text: expect.stringMatching(/\(1\).* below 20\.$/) }]],
  ['sum(count(*)) OVER () AS total', [100, null, 300], [{ code: 'cells-suppressed', about: { columns: ['total'] } }]],
  ["count(*) || '!' AS loud", [100, 200, 300], [{ code: 'noised-text', about: { columns: ['loud'] } }]],
])('the notes on %s of %j', async (column, counts, notes) =>
  expect(await asked(`SELECT age, ${column} ${BY_AGE}`, [[counts]])).toMatchObject({
    warnings: [],
    tables: [{ notes, groupBy: [{ key: 0, values: ['0', '1', '2'] }], bounds: [{ bound: 1 }] }],
    tasks: [{ task: 't1', purpose: 'answer', stored: false, domains: ['person'], join: undefined }],
  }),
);

test.each([
  [5000, []],
  [0, [{ code: 'bound-guessed', about: { columns: ['sum(n)'] } }]],
])('a first Task finds the bound among %i people', async (people, warnings) =>
  expect(await asked('SELECT sum(n) FROM sale', [[[0, 0, people]], [[5000], [10_000]]])).toMatchObject({
    warnings,
    tasks: [{ purpose: 'bounds' }, { purpose: 'answer' }],
    tables: [{ tasks: [{ task: 't2' }] }],
  }),
);

test('a question stops when its first Task finds nobody', async () =>
  expect(await failureOf(() => asked('SELECT sum(n) FROM sale', [[]], {}))).toMatch(
    /^AccuracyUnreachable.*Only task\/t1 has run/,
  ));

test('a subquery is answered first', async () =>
  expect(
    (await asked('SELECT count(*) FROM person WHERE age > (SELECT count(*) FROM person)', [[[50]], [[30]]])).tasks,
  ).toMatchObject([{ purpose: 'subquery' }, { purpose: 'answer' }]));

test('a search that finds no key says so', async () => {
  const { tasks, tables } = await asked(
    'SELECT code, count(*) FROM sale GROUP BY 1',
    [
      [[1000]],
      [
        [1000, 1000],
        [1000, 1000],
      ],
    ],
    { budget: 10, bounds: { 'count(*)': 1 } },
  );
  expect(tasks.map(({ purpose }) => purpose)).toEqual(['keys', 'answer']);
  expect(tables[0]!.notes.map(({ code }) => code)).toContain('no-keys-found');
});
