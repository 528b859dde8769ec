import { expect, test } from 'vitest';
import { API_VERSION, type Task } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { assemble, distinctAggregates, overOf, sumsStatement } from '@scs/planner';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { ScsError } from '../../../errors.ts';
import type { TaskSelection } from '../../../kube/client.ts';
import { selected } from '../../../testing/selectors.ts';
import { labelAnswers, labelTasks, listTasks, lookUpTasks } from './listed-tasks.ts';

const [postgres, catalogue] = [await loadPostgres(), aSqlCatalogue()];
const reportOn = (where: string) =>
  planReport({ text: `SELECT count(*) FROM purchase WHERE ${where}`, name: 'report' }, catalogue, postgres);
const january = (year: number, brand = 'Private'): string =>
  `brand = '${brand}' AND purchase_day BETWEEN '${year}-01-01' AND '${year}-01-31'`;

/** It has one answered Task without a label for each year from 2001 on, named by that year. */
const aNamespace = (years: number) => {
  const tasks = Array.from({ length: years }, (_, i): Task => {
    const report = reportOn(january(2001 + i));
    const plan = assemble(overOf(report), [sumsStatement(distinctAggregates(report.statements)[0]!)]);
    const result = { configMap: '', digest: '', provisional: false };
    return {
      apiVersion: API_VERSION,
      kind: 'Task',
      metadata: { name: String(2001 + i) },
      spec: aTask().sql(plan).spec(),
      status: { state: 'completed', result, history: [{ state: 'accepted', height: i, time: '' }] },
    };
  });
  const kube = {
    namespace: 'roastery',
    tasks: async (_of: string, _most?: number, selection?: TaskSelection) => selected(tasks, selection),
    labelTask: async ({ metadata }: Task, key: string, value: string) =>
      void Object.assign(metadata, { labels: { ...metadata.labels, [key]: value } }),
  };
  const ask = async (where: string): Promise<string[]> => {
    const listed = await listTasks(kube, tasks[0]!.spec.submitter, reportOn(where));
    await labelTasks(kube, listed, () => true);
    return listed.map(({ metadata }) => metadata.name);
  };
  return { tasks, kube, ask };
};

test('once they have labels, a question lists the answer for its own period and the three newest', async () => {
  const { ask, tasks } = aNamespace(22);
  Object.assign(tasks[21]!, { status: undefined });
  Object.assign(tasks[20]!.status!, { state: 'rejected' });
  // The Task of 2022 still runs, and that of 2021 has failed.
  expect(await ask(january(2003))).toHaveLength(21);
  expect(await ask(january(2003))).toEqual(['2022', '2020', '2019', '2018', '2003']);
  expect(await ask(january(2030))).toEqual(['2022', '2020', '2019', '2018']);
  expect(await ask(january(2003, 'National'))).toEqual(['2022']);
  expect(await ask(Array.from({ length: 11 }, (_, i) => `quantity <> ${i}`).join(' AND '))).toHaveLength(21);
});

test.each([
  ['too few Tasks', 19, true],
  ['no right to label', 20, false],
])('with %s, all are listed each time', async (_, years, mayLabel) => {
  const { ask, kube } = aNamespace(years);
  if (!mayLabel) kube.labelTask = () => Promise.reject(new ScsError('Forbidden', 'No.'));
  await ask(january(2003));
  expect(await ask(january(2003))).toHaveLength(years);
});

test.each([
  ['2002', ['2003']],
  ['2003', []],
])('if the answer of %s refuses its label, no older one gets it', async (refusing, found) => {
  const { tasks, kube } = aNamespace(3);
  const { spec } = tasks[0]!;
  for (const task of tasks) Object.assign(task, { spec });
  const labelTask: typeof kube.labelTask = (task, ...label) =>
    task.metadata.name === refusing ? Promise.reject(new ScsError('Refused', 'No.')) : kube.labelTask(task, ...label);
  const report = reportOn(january(2001));
  await labelAnswers({ ...kube, labelTask }, tasks.toReversed(), report);
  expect((await lookUpTasks(kube, spec.submitter, report)).map(({ metadata }) => metadata.name)).toEqual(found);
});
