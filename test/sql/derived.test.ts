/** Roll-ups and filters that follow from a stored table, held against the truth. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import type { BudgetRequest } from '@scs/client/internal/sql/asking/preparation.ts';
import { labelOf, labelsFor } from '@scs/client/internal/sql/asking/stored/row-labels.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import type { LocalGroup, LocalRunner } from '@scs/trial';
import { groupOf, snapshotOf, somePurchases } from './purchases.ts';

const catalogue = aSqlCatalogue();
const ending = new AsyncDisposableStack();
let postgres: Postgres;
let group: LocalGroup;
let vaults: LocalRunner;
beforeAll(async () => {
  postgres = await loadPostgres();
  group = groupOf(catalogue, ending.use(await snapshotOf(catalogue, somePurchases(1500))));
  // Under some seeds, noise marks a cell as heavy, and little follows from such a table.
  vaults = group.runner({ seed: 2 });
  await asked(STORED, { rho: 2 });
});
afterAll(() => ending.disposeAsync());

const plan = (text: string) => planReport({ text, name: 'report' }, catalogue, postgres);
const prepared = (text: string, request: Partial<BudgetRequest>) =>
  prepare(plan(text), { rho: 0.5, maxRho: 1e9, fresh: false, ...request }, group.settingOf(plan(text)), vaults);
const asked = async (text: string, request: Partial<BudgetRequest> = {}) =>
  ask(await prepared(text, request), vaults, postgres);

const YEAR = "purchase_day BETWEEN '2017-01-01' AND '2017-12-31'";
const MEASURES = 'count(*), sum(quantity), count(DISTINCT subject)';
const STORED = `SELECT brand, date_trunc('month', purchase_day), ${MEASURES} FROM purchase WHERE ${YEAR} AND spend > 0 GROUP BY 1, 2;
  SELECT age_band, avg(spend), count(*) FROM purchase WHERE age_band <> 'unknown' GROUP BY 1`;
const ANY_ACCURACY = { within: 1e7 };
const over = (conditions: string, key?: string, measures = 'count(*), sum(quantity)'): string => {
  const rows = `FROM purchase WHERE spend > 0 AND ${conditions}`;
  return key ? `SELECT ${key}, ${measures} ${rows} GROUP BY 1 ORDER BY 1` : `SELECT ${measures} ${rows}`;
};

const DERIVED = [
  over(YEAR),
  over(YEAR, 'brand'),
  over(YEAR, "date_trunc('quarter', purchase_day)"),
  over(`${YEAR} AND brand = 'Private'`, "date_trunc('month', purchase_day)", MEASURES),
  over(`${YEAR} AND (brand <> 'Private' OR brand IS NULL)`, "date_trunc('year', purchase_day)", 'sum(quantity)'),
  over("purchase_day >= '2017-03-01' AND purchase_day < '2017-06-01' AND brand IN ('National', 'Private')", 'brand'),
  "SELECT avg(spend), count(*) FROM purchase WHERE age_band IN ('19_to_24', '25_to_34')",
];

test.each(DERIVED)('the stored table has a label that is looked for: %s', async (text) => {
  const { release, planned } = [...(await prepared(text, ANY_ACCURACY)).reused.values()][0]!;
  const statements = release.plan.statements.filter(({ input }) => input === planned.input);
  for (const stored of [release.plan, { ...release.plan, statements }])
    expect(labelsFor(plan(text))).toContain(labelOf(stored, 'ownPeriod'));
});

test('each cell is made of the stored cells that it covers', async () => {
  // The stored table has twelve months of National, then of Private, then of NULL.
  const membersOf = async (text: string) =>
    [...(await prepared(text, ANY_ACCURACY)).reused.values()][0]!.rollUp!.members;
  expect((await membersOf(DERIVED[2]!))[1]).toEqual([3, 4, 5, 15, 16, 17, 27, 28, 29]);
  expect((await membersOf(DERIVED[3]!)).slice(0, 2)).toEqual([[12], [13]]);
  expect((await membersOf(DERIVED[4]!))[0]!.filter((cell) => cell % 12 === 0)).toEqual([0, 24]);
  expect(await membersOf(DERIVED[5]!)).toEqual([
    [2, 3, 4],
    [14, 15, 16],
  ]);
});

test('a roll-up or a filter of a stored table is free, and its intervals hold the truth', async () => {
  const held: boolean[] = [];
  for (const text of DERIVED) {
    const [truth] = await group.truth(plan(text), postgres);
    const { paid, tables } = await asked(text, ANY_ACCURACY);
    const { result, notes } = tables[0]!;
    expect([text, paid, result.rows.length]).toEqual([text, [], truth!.rows.length]);
    expect(textsOf(notes).at(-1)).toContain('follow from a finer table');
    for (const [row, values] of result.rows.entries())
      for (const [column, { text: shown, interval }] of values.entries()) {
        const exact = truth!.rows[row]![column]!.text;
        if (interval) held.push(interval.low <= Number(exact) && Number(exact) <= interval.high);
        else expect(shown).toBe(exact);
      }
  }
  expect(held.filter(Boolean).length / held.length).toBeGreaterThan(0.9);
});

test('a small part of a stored table says the same about heavy people as all of it', async () => {
  const own = group.runner({ seed: 2 });
  const scalingOf = async (text: string, request: Partial<BudgetRequest>) => {
    const budgetRequest = { rho: 0.01, maxRho: 1e9, fresh: false, ...request };
    const preparation = await prepare(plan(text), budgetRequest, group.settingOf(plan(text)), own);
    return (await ask(preparation, own, postgres)).tables[0]!.result.scaling!;
  };
  const whole = await scalingOf(over(YEAR, "date_trunc('month', purchase_day)", 'sum(spend)'), {});
  const firstQuarter = over("purchase_day BETWEEN '2017-01-01' AND '2017-03-31'", undefined, 'sum(spend)');
  expect(whole.addedBack).toHaveLength(1);
  expect(await scalingOf(firstQuarter, { within: 1e9 })).toEqual(whole);
});

test('a question that does not follow from the stored table is paid for', async () => {
  const cases: readonly (readonly [why: string, text: string, request?: Partial<BudgetRequest>])[] = [
    ['people are in several months', over(YEAR, 'brand', 'count(DISTINCT subject)')],
    ['a month is cut', over("purchase_day BETWEEN '2017-01-10' AND '2017-12-31'")],
    [
      'weeks cut months',
      over("purchase_day BETWEEN '2017-01-02' AND '2017-12-31'", "date_trunc('week', purchase_day)"),
    ],
    ['it reaches further', over("purchase_day BETWEEN '2016-12-01' AND '2017-12-31'")],
    ['it has no range', over("brand = 'Private'")],
    ['it has another condition', over(`${YEAR} AND category = 'COFFEE'`)],
    ['it lacks a condition', `SELECT count(*) FROM purchase WHERE ${YEAR}`],
    ['a condition spans both dimensions', over(`${YEAR} AND (brand = 'Private' OR purchase_day >= '2017-07-01')`)],
    ['it has another dimension', over(YEAR, 'department')],
    ['it has another sum', over(YEAR, 'brand', 'sum(spend)')],
    ['the stored table left a value out', 'SELECT avg(spend), count(*) FROM purchase'],
    ['it is too inaccurate', over(YEAR), { within: 20 }],
    ['it is asked again', over(YEAR), { fresh: true }],
    ['it has a bound by hand', over(YEAR), { bounds: new Map([['count(*)', 9]]) }],
  ];
  for (const [why, text, request] of cases) {
    const { reused } = await prepared(text, { ...ANY_ACCURACY, ...request });
    expect([why, reused.size]).toEqual([why, 0]);
  }
});
