/** A join centres, bounds and prices its statistics as one Vault does. */
import { afterAll, expect, test } from 'vitest';
import { checkJoiner, runnableForm } from '@scs/client/internal/offers/group-view.ts';
import { pricedAmong } from '@scs/client/internal/sql/asking/budget/target-error.ts';
import { forecast } from '@scs/client/internal/sql/asking/forecast.ts';
import { placedReport, placementAmong } from '@scs/client/internal/sql/asking/placed-report.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { plannedRequests } from '@scs/client/internal/sql/asking/tasks.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { loadPostgres } from '@scs/client/postgres';
import { withTableFile } from '@scs/client/tables';
import { stub } from '@scs/client/internal/testing/stubs.ts';
import { snapshotOfRows } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { planMismatch, planReport } from '@scs/planner';
import { encodeSqlPlan, noisedVectors, tablesOf, type SumsStatement } from '@scs/protocol/sql';
import { seededRandom } from '../purchases.ts';
import { groupOf } from './people.ts';

const catalogue = withTableFile(
  `table: patient
rows: one-per-subject
unshared: [email]
columns:
  email: { identifier: email, joins: [member, claim] }
  hba1c: { type: decimal, places: 1, range: [4, 15] }
  visits: { type: integer, range: [0, 999] }
  stage: [a, b, c]
---
table: member
rows: one-per-subject
unshared: [email]
columns: { email: { identifier: email }, drug: [x, y] }
---
table: claim
columns: { email: { identifier: email }, plan: [gold, basic] }`,
  'tables.yaml',
  'CatalogueInvalid',
);
const postgres = await loadPostgres();
const plan = (text: string, planner?: number) =>
  planReport({ text, name: 'It', ...(planner && { planner }) }, catalogue, postgres);

const { int, pick, chance } = seededRandom(1);
const PEOPLE = Array.from({ length: 600 }, (_, i) => ({
  email: `p${i}@example.org`,
  hba1c: chance(0.1) ? null : int(60, 110) / 10,
  visits: int(0, 12),
  stage: pick(['a', 'b', 'c']),
  drug: pick(['x', 'y']),
}));
type Person = (typeof PEOPLE)[number];

const ending = new AsyncDisposableStack();
afterAll(() => ending.disposeAsync());
const vaultOf = async (domain: string, columns: readonly (keyof Person)[]) => {
  // A Vault stores a decimal in units of its last place.
  const rows = PEOPLE.map((person) => ({ ...person, hba1c: person.hba1c && Math.round(10 * person.hba1c) }));
  const records = rows.map((stored) => ({
    subject: stored.email,
    [tablesOf(catalogue)[0]!.identifiers![0]!.column]: stored.email,
    ...Object.fromEntries(columns.map((name) => [`${domain}.${name}`, stored[name]])),
  }));
  return { vault: `${domain}/main`, domain, snapshot: ending.use(await snapshotOfRows(catalogue, records)) };
};
const group = groupOf(catalogue, [
  await vaultOf('patient', ['hba1c', 'visits', 'stage']),
  await vaultOf('member', ['drug']),
]);

const BOTH = 'patient JOIN member USING (email)';
const byDrug = (list: string): string => `SELECT ${list} FROM ${BOTH} GROUP BY drug ORDER BY drug`;
const prepared = (text: string, draws = 2, runner = { stored: async () => [] }) =>
  prepare(plan(text), { rho: 1, maxRho: 1, fresh: true }, { draws, threshold: 10 }, runner);

const valuesOf = (people: readonly Person[], name: 'hba1c' | 'visits'): number[] =>
  people.flatMap((one) => one[name] ?? []);
const mean = (values: readonly number[]): number => values.reduce((a, b) => a + b) / values.length;
const variance = (values: readonly number[]): number => mean(values.map((value) => (value - mean(values)) ** 2));
const inStage = (stage: string) => (people: readonly Person[]) => people.filter((one) => one.stage === stage).length;
const counts = (...stages: string[]): string =>
  stages.map((stage) => `count(*) FILTER (WHERE stage = '${stage}')`).join(', ');

// The last column of each statement is compared.
test.each<[string, (people: readonly Person[]) => number, number]>([
  ['avg(hba1c)', (people) => mean(valuesOf(people, 'hba1c')), 0.03],
  ['var_pop(hba1c)', (people) => variance(valuesOf(people, 'hba1c')), 0.3],
  ['sample_avg(hba1c)', (people) => mean(valuesOf(people, 'hba1c')), 0.25],
  ['avg(visits)', (people) => mean(valuesOf(people, 'visits')), 0.3],
  ["avg((stage = 'a')::int)", (people) => inStage('a')(people) / people.length, 0.003],
  [`count(*), ${counts('a', 'b')}`, inStage('b'), 2.5],
  [counts('a', 'b', 'c'), inStage('c'), 2.5],
])('%s lies near its truth, by a plan that follows from the text', async (list, truthOf, most) => {
  const runner = group.runner({ seed: 1 });
  const report = plan(byDrug(list));
  const preparation = await prepare(report, { rho: 20, maxRho: 20, fresh: true }, { draws: 2, threshold: 10 }, runner);
  const { statements } = await ask(preparation, runner, postgres);
  const truths = ['x', 'y'].map((drug) => truthOf(PEOPLE.filter((one) => one.drug === drug)));
  for (const [i, truth] of truths.entries()) {
    const { low, high } = statements[0]!.result.rows[i]!.at(-1)!.interval!;
    expect((high - low) / 2).toBeLessThan(most);
    expect(Math.abs((high + low) / 2 - truth)).toBeLessThan(high - low);
  }
  for (const request of runner.requests)
    expect(planMismatch(encodeSqlPlan(request.plan), report, tablesOf(catalogue))).toBeUndefined();
});

/** The deviation of each sum's noise in one Vault's draw, in the only Task. */
const deviationsOf = async (text: string): Promise<number[]> => {
  const [only, ...others] = plannedRequests(await prepared(text));
  expect(others).toEqual([]);
  return noisedVectors(only!.plan, 1_000_000n)
    .filter(({ kind }) => kind === 'sum')
    .map(({ variance: squared, shift }) => Math.sqrt(Number(squared)) / 2 ** shift);
};

test.each(['avg(hba1c)', 'avg((visits > 3)::int)', 'sample_avg((visits > 3)::int)'])(
  'the noise of %s is that of one Vault for a replaced person',
  async (list) => {
    const joined = await deviationsOf(`SELECT ${list} FROM ${BOTH} GROUP BY stage`);
    const alone = await deviationsOf(`SELECT ${list} FROM patient GROUP BY stage`);
    expect(joined.map((deviation, i) => deviation / alone[i]!)).toEqual(alone.map(() => expect.closeTo(1.43, 1)));
  },
);

test('counts that exclude each other have the noise of one, which the forecast knows', async () => {
  const [, ofOne] = await deviationsOf(byDrug(counts('a')));
  const [, ...ofThree] = await deviationsOf(byDrug(counts('a', 'b', 'c')));
  expect(ofThree).toEqual(ofThree.map(() => expect.closeTo(ofOne!, 2)));
  const [foretold] = forecast(await prepared(byDrug(counts('a', 'b', 'c'))))[0]!.columns[0]!.sums;
  expect(foretold!.halfWidth! / (1.96 * Math.SQRT2 * ofOne!)).toBeCloseTo(1, 1);
  const [, overlapping] = await deviationsOf(byDrug(`${counts('a')}, count(*) FILTER (WHERE visits > 3)`));
  expect(overlapping! / ofOne!).toBeCloseTo(Math.SQRT2, 2);
});

const BOUGHT = `SELECT sample_avg(bought) FROM (
  SELECT email, plan, max((visits > 3)::int) AS bought FROM claim JOIN patient USING (email) GROUP BY 1, 2) p`;

test('a value of 0 or 1 in each of two groups buys no histogram, and clips nobody', async () => {
  const requests = plannedRequests(await prepared(`${BOUGHT} WHERE plan IS NOT NULL GROUP BY plan`));
  expect(requests).toMatchObject([{ purpose: 'answer', plan: { statements: [{ scaledDown: [] }] } }]);
});

test('in more groups it takes the bound of its count', async () => {
  const [search, answer] = plannedRequests(await prepared(`${BOUGHT} GROUP BY plan`));
  const { sums } = answer!.plan.statements[0] as SumsStatement;
  expect(JSON.stringify(search!.plan.statements)).not.toContain('"sum"');
  expect(sums.slice(1)).toMatchObject([{ sharedFactor: 1 }, { sharedFactor: 1, length: sums[1]!.length }]);
});

const firstClaims = (keys: string): string =>
  `(SELECT DISTINCT ON (${keys}) email, plan FROM claim ORDER BY ${keys}) c`;

test.each([
  [firstClaims('email'), 1],
  ['(SELECT email, row_number() OVER (PARTITION BY email ORDER BY plan) n FROM claim) c', Infinity],
  [
    '(SELECT * FROM (SELECT email, row_number() OVER (PARTITION BY email ORDER BY plan) n FROM claim) r WHERE n = 1) c',
    1,
  ],
  [firstClaims('email, plan'), Infinity],
  [firstClaims('email, vault'), Infinity],
])('a person adds to a count of %s at most %d', (rows, most) => {
  const { statements } = plan(`SELECT count(*) FROM ${rows} JOIN patient USING (email)`);
  expect(statements[0]!.aggregates[0]!.sums.at(-1)!.maxNorm).toBe(most);
});

test('a table that lies in several Vaults may have several rows of a person', async () => {
  const report = plan(byDrug('avg(hba1c)'));
  expect(report.join!.sides.map(({ needsOneVault }) => needsOneVault)).toEqual([true, true]);
  const members = ['patient', 'patient', 'member'].map((domain, i) => ({ vault: `v${i}/main`, domain }));
  expect(placementAmong(report, members.slice(1))).toBeUndefined();
  const placed = await placedReport(report, placementAmong(report, members), catalogue);
  expect(placed.statements[0]!.aggregates[0]!.sums[0]!.maxNorm).toBeGreaterThan(1);
  expect(placed.join!.sides.some(({ needsOneVault }) => needsOneVault)).toBe(false);
});

test('a group below protocol version 11 gets the older plan, or a refusal if there is none', async () => {
  const [lacks, has] = [() => Promise.resolve(false), () => Promise.resolve(true)];
  const report = plan(byDrug('avg(hba1c)'));
  expect([(await runnableForm(report, lacks)).planner, (await runnableForm(report, has)).planner]).toEqual([8, 9]);
  const onlyNew = await runnableForm(plan(byDrug('sample_avg(hba1c)')), lacks);
  await expect(checkJoiner(onlyNew, lacks)).rejects.toThrow("can't centre these sums");
});

const RATE =
  'SELECT 100.0 * count(DISTINCT m.email) / count(DISTINCT p.email) FROM patient p LEFT JOIN member m ON m.email = p.email';
const LIFT = `WITH arm AS (SELECT drug, avg(hba1c) AS mean FROM ${BOTH} GROUP BY 1)
  SELECT a.mean - b.mean FROM arm a, arm b WHERE a.drug = 'x' AND b.drug = 'y'`;

test.each([
  [RATE, 9, 1],
  [RATE, 8, 0],
  [LIFT, 9, 0],
])('%s under planner %d has %d priced aggregates', (text, planner, count) =>
  expect(pricedAmong(plan(text, planner), stub({ isRequired: false })).size).toBe(count),
);
