import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { tablesOf } from '@scs/protocol/sql';
import { joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { ScsError } from '@scs/client/core';
import { planReport, type SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { JOIN_STARTERS, joinStarter } from '@scs/client/sql';
import { withTableFile } from '@scs/client/tables';
import type { DashboardChoice } from '../api-sql.ts';
import { dashboardOf } from './dashboard.ts';

vi.setConfig({ testTimeout: 60_000 });
const demo = readFileSync(join(import.meta.dirname, '../../../../examples/demo/catalogue.yaml'), 'utf8');
const plannerOf = (catalogue = withTableFile(demo, 'demo', 'Invalid')) => {
  const plan = async (source: SqlSource) => planReport(source, catalogue, await loadPostgres(), '2018-01-01');
  // A cluster that is away leaves no question out.
  const quote = (source: SqlSource) =>
    plan(source).then(() => Promise.reject(new ScsError('ClusterUnreachable', 'Away.')));
  return { rules: async () => ({ catalogue }), plan, quote };
};
const ofDemo = plannerOf();
const { plan } = ofDemo;
const dashboard = (saved: Readonly<Record<string, string>>, choice: Partial<DashboardChoice> = {}, planner = ofDemo) =>
  dashboardOf(
    planner,
    Object.entries(saved).map(([name, sql]) => ({ name, sql })),
    {
      namespace: 'retail',
      usage: 'analytics',
      without: [],
      first: '2017-03-01',
      last: '2017-05-31',
      column: '',
      ...choice,
    },
  );
const WHERE = "WHERE purchase_day >= '2017-03-01' AND purchase_day < '2017-06-01'";
const PEOPLE = 'SELECT count(DISTINCT subject) FROM';

test.each([
  [`${PEOPLE} retail.purchase`, `${PEOPLE} (SELECT * FROM retail.purchase ${WHERE}) AS "purchase"`],
  [`${PEOPLE} /* ä */ purchase p;`, `${PEOPLE} /* ä */ (SELECT * FROM purchase ${WHERE}) p`],
  [`${PEOPLE} purchase(vaults => 'a=b') AS p`, `${PEOPLE} (SELECT * FROM purchase(vaults => 'a=b') ${WHERE}) AS p`],
  [
    `WITH purchase AS (SELECT subject FROM purchase) ${PEOPLE} purchase`,
    `WITH purchase AS (SELECT subject FROM (SELECT * FROM purchase ${WHERE}) AS "purchase") ${PEOPLE} purchase`,
  ],
])('the period limits the tables of %s', async (sql, limited) =>
  expect(await dashboard({ Käse: sql })).toEqual({
    sql: `-- Dashboard, 2017-03-01 to 2017-05-31\n\n-- Käse\n${limited};`,
    leftOut: [],
    tables: ['retail.purchase'],
    dates: ['purchase_day'],
    filtered: ['purchase_day'],
  }),
);

test('a series that names no days takes its months from the period', async () => {
  const saved = { Months: "SELECT date_trunc('month', purchase_day), count(*) FROM purchase GROUP BY 1" };
  const { sql, leftOut } = await dashboard(saved);
  expect(leftOut).toEqual([]);
  const { statements } = await plan({ text: sql, name: 'dashboard' });
  expect(JSON.stringify(statements[0]?.aggregates[0]?.dimensions)).toContain('2017-05-01');
});

test.each(JOIN_STARTERS)('the period limits the join for %s', async (kind) => {
  const catalogue = joinCatalogue();
  const offered = tablesOf(catalogue).map((table) => ({ table, vaults: [{ vault: 'alder/main' }] }));
  expect(await dashboard({ Join: joinStarter(kind, catalogue, offered) }, {}, plannerOf(catalogue))).toMatchObject({
    sql: expect.stringContaining("day < '2017-06-01')"),
    leftOut: [],
  });
});

test('a question that is refused, alone or beside the others, is left out with the reason', async () => {
  const saved = {
    Two: `-- First\n${PEOPLE} purchase;\nSELECT sum(spend) FROM purchase -- without an end`,
    Misspelt: 'SELECT sum(spnd) FROM purchase',
    Elsewhere: `${PEOPLE} purchase(vaults => 'region=north')`,
    Unwanted: `${PEOPLE} purchase`,
  };
  const { sql, leftOut } = await dashboard(saved, { without: ['Unwanted'], first: '', last: '' });
  expect((await plan({ text: sql, name: 'dashboard' })).statements.map(({ title }) => title)).toEqual(['First', 'Two']);
  expect(leftOut).toEqual([
    { name: 'Misspelt', why: expect.stringContaining('Did you mean spend') },
    { name: 'Elsewhere', why: expect.stringContaining('Vaults') },
  ]);
});

test('a period that is too short, backwards or no period', async () => {
  const saved = { People: `${PEOPLE} purchase` };
  expect(await dashboard(saved, { last: '2017-03-02' })).toMatchObject({
    sql: '',
    leftOut: [{ why: expect.stringContaining('7 days') }],
  });
  await expect(dashboard(saved, { last: '2016-01-01' })).rejects.toThrow('ends before it begins');
  await expect(dashboard(saved, { first: "2017-03-01' OR true" })).rejects.toThrow('Choose two days');
});
