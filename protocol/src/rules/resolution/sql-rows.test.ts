import { expect, test } from 'vitest';
import { explain } from '../../core/rejection.ts';
import { outputLength } from '../../plan/output-layout.ts';
import type { Expression } from '../../sql/plan-expressions.ts';
import type { RowsPlan } from '../../sql/rows-plan.ts';
import { offerCompute } from '../../testing/compute.ts';
import { aCatalogue, aGenesis } from '../../testing/genesis.ts';
import { call, column, date, DOMAIN, integer, planOf, scan, sqlCatalogue } from '../../testing/sql/sql.ts';
import { aTask, type TaskBuilder } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { isCovered, partsOf, questionOf } from '../permissions/requests.ts';

const catalogue = { ...sqlCatalogue(7), domains: aCatalogue().domains };
const aWorld = (): World => World.ready(aGenesis({ catalogue }));
const rowsOf = (columns: Expression[], keys: string[] = []): RowsPlan => ({
  domain: DOMAIN,
  relations: [
    scan('day', 'spend'),
    {
      op: 'aggregate',
      input: 0,
      keys,
      aggregates: [
        { name: 'spent', fn: 'sum', value: column('spend') },
        { name: 'last', fn: 'max', value: column('day') },
      ],
    },
  ],
  rows: { input: 1, columns },
});
const spenders = rowsOf([column('spent')]);
const report = planOf(spenders.relations);
const onOneDay = call('case', call('eq', column('last'), date('2017-01-01')), integer(1), integer(0));

test('S6: an audience in SQL releases one count, and runs to its settlement', () => {
  const world = offerCompute(aWorld());
  const { state, plan } = world.runTo(world.submit(aTask().audience(spenders)), 'completed');
  expect([state, outputLength(plan!)]).toEqual(['completed', 1]);
  expect(plan).toMatchObject({ microRho: 125_000n, sql: spenders, audience: { expiresSeconds: 3600 } });
});

test.each<[string, TaskBuilder, RegExp]>([
  ['rows as a report', aTask().sql(spenders), /not a plan/],
  ['a report as an audience', aTask().audience(report), /it is a report/],
  ['an audience of class query', aTask().audience(spenders).with({ class: 'query' }), /of class compute/],
  ['an audience without a plan', aTask().audience(spenders).with({ sqlPlan: undefined }), /needs spec.sql/],
  ['an audience for training', aTask().audience(spenders).usage('training'), /for usage marketing/],
  ['a best part of nothing', aTask().audience(spenders, '0.0'), /above 0/],
  ['a row for each day', aTask().audience(rowsOf([integer(1)], ['day'])), /several rows/],
  ['a column too many', aTask().audience(rowsOf([integer(1), integer(2)])), /2 columns, and the task takes 1/],
  ['a column of dates', aTask().audience(rowsOf([column('last')])), /holds integers/],
  ['a single day', aTask().audience(rowsOf([onOneDay])), /at least 7 days/],
])('S2, N5: the masters reject %s for free', (_, task, reason) => {
  const world = aWorld();
  const { state, rejection, charge } = world.task(world.submit(task));
  expect([state, charge]).toEqual(['rejected', 0n]);
  expect(explain(rejection!)).toMatch(reason);
});

test('C5: an approval covers the same rows for the same use, and no others do together', () => {
  const questions = [
    aTask().sql(report),
    aTask().audience(spenders),
    aTask().audience(spenders, '0.1'),
    aTask().audience(rowsOf([integer(1)])),
    aTask().audience(rowsOf([integer(1)]), '0.1'),
  ].map((task) => ({ ...questionOf(task.spec(), 'alder/shoppers'), parameters: [] }));
  const approvals = questions.map((question) => ({ ...question, parts: partsOf(question) }));
  for (const [i, question] of questions.entries()) {
    expect(isCovered(question, [approvals[i]!])).toBe(true);
    expect(isCovered(question, approvals.toSpliced(i, 1))).toBe(false);
  }
});
