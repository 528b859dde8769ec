import { describe, expect, test } from 'vitest';
import type { ResolvedSql } from '../../sql/sources.ts';
import { OwnAttribute } from '../../catalogue/own-attribute-spec.ts';
import { ownOfManifest } from '../../catalogue/own-attributes.ts';
import { explain } from '../../core/rejection.ts';
import { Plan, sqlOf } from '../../plan/plan.ts';
import { aCatalogue, aGenesis, aPolicy, vaultNames } from '../../testing/genesis.ts';
import {
  call,
  CATEGORIES,
  column,
  date,
  DOMAIN,
  filter,
  planOf,
  scan,
  sqlCatalogue,
  sum,
} from '../../testing/sql/sql.ts';
import { aTask, type TaskBuilder } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { resolveTerms } from '../classes/task-classes.ts';

const catalogue = { ...sqlCatalogue(7), domains: aCatalogue().domains };
const aWorld = (): World => World.ready(aGenesis({ catalogue }));
const spendByAge = planOf(
  [scan('age', 'spend', 'store')],
  [{ value: column('age'), cells: ['young', 'old'] }],
  [sum({ fn: 'sum', value: column('spend') }, '500')],
);
const resolve = (task: TaskBuilder, on = catalogue) => resolveTerms(task.spec(), on, aPolicy(), 0);

test('S6, K1: a report runs to its settlement, at the price and the budget of a query with its epsilon', () => {
  const world = aWorld();
  const [report, query] = [aTask().sql(spendByAge), aTask().asking({ where: [], groupBy: 'age' })].map((task) =>
    world.runTo(world.submit(task), 'completed'),
  );
  expect(report).toMatchObject({
    state: 'completed',
    charge: query!.charge,
    plan: { microRho: 125_000n, sql: spendByAge },
  });
  const { sources } = sqlOf(report!.plan!) as ResolvedSql;
  expect(sources.map(({ name, hashKey }) => [name, hashKey !== undefined])).toEqual([
    ['age', false],
    ['spend', false],
    ['store', true],
  ]);
});

test.each<[string, TaskBuilder, RegExp]>([
  ['text without a plan', aTask().with({ query: undefined, sql: 'SELECT' }), /go together/],
  ['a report beside a query', aTask().sql(spendByAge).asking({ domain: DOMAIN }), /not both/],
  [
    'a report of class compute',
    aTask().sql(spendByAge).with({ class: 'compute' }),
    /spec.sql is for tasks of class query/,
  ],
  ['a plan that is no JSON', aTask().sql(spendByAge).with({ sqlPlan: 'SELECT 1' }), /not a plan/],
  ['an unknown table', aTask().sql({ ...spendByAge, domain: 'retail.purchases' }), /retail.purchase\?/],
  ['an unknown column', aTask().sql(planOf([scan('spent')])), /spend/],
  [
    'a single day',
    aTask().sql(planOf([scan('day'), filter(0, call('eq', column('day'), date('2017-01-01')))])),
    /at least 7 days/,
  ],
  ['too little budget', aTask().sql(spendByAge).epsilon('0.001'), /too small to be split/],
])('S2, N5: %s is rejected for free', (_, task, reason) => {
  const world = aWorld();
  const { state, rejection, charge } = world.task(world.submit(task));
  expect([state, charge]).toEqual(['rejected', 0n]);
  expect(explain(rejection!)).toMatch(reason);
});

test('M5: a report whose result could not fit into a ConfigMap is refused', () => {
  const cells = Array.from({ length: 4000 }, (_, i) => String(10 ** 17 + i * 16));
  const plan = planOf([scan('spend')], [{ value: column('spend'), cells }], [sum({ fn: 'count' })]);
  expect(
    resolve(
      aTask()
        .sql(plan)
        .with({ sql: ' '.repeat(32_000) }),
    ),
  ).toMatchObject({ rejection: { problem: expect.stringMatching(/result and its proof/) } });
});

test("S3: a Vault's own attribute is a column of reports to that Vault", () => {
  const vault = vaultNames[0]!;
  const points = OwnAttribute.parse({
    name: 'points',
    domain: DOMAIN,
    local: 'POINTS',
    type: 'integer',
    kind: 'aggregate',
    unit: 'number',
  });
  const spec = aTask()
    .sql(planOf([scan(`${vault}/points`)]))
    .spec();
  const resolution = resolveTerms(spec, catalogue, aPolicy(), 0, () => ownOfManifest([points]));
  expect(Plan.parse(resolution.ok && resolution.value.plan)).toMatchObject({ vault });
});

test.each([
  ['string', true, true],
  ['date', true, true],
  ['integer', true, false],
  ['string', false, false],
] as const)('S1: a canonical %s, directly queryable: %s, is a column: %s', (type, directlyQueryable, isColumn) => {
  const name = 'purchase.note';
  const note = { name, domain: DOMAIN, type, state: 'active' as const, directlyQueryable, description: '' };
  const withNote = { ...catalogue, canonicalAttributes: [...catalogue.canonicalAttributes, note] };
  const spec = aTask()
    .sql(planOf([scan(name)]))
    .spec();
  const resolution = resolveTerms(spec, withNote, aPolicy(), 0);
  expect(resolution.ok && resolution.value.reads).toEqual(isColumn && [{ table: DOMAIN, column: name }]);
});

describe('spec.query over the attributes of SQL', () => {
  test('S2, S8: listed values are buckets', () => {
    const resolution = resolve(
      aTask().asking({ where: [{ attribute: 'category', in: ['TEA'] }], groupBy: 'category' }),
    );
    const cells = CATEGORIES.map((label) => ({ label, values: [label] }));
    expect(resolution).toMatchObject({
      value: { plan: { where: [[{ op: 'in', values: ['TEA'] }]], group: { cells } } },
    });
  });

  test('S8: a key and a long list are refused, with a pointer to SQL', () => {
    const long = structuredClone(catalogue);
    long.queryAttributes[1]!.derivation = {
      kind: 'values',
      from: 'purchase.commodity',
      values: Array.from({ length: 101 }, (_, i) => `v${i}`),
    };
    for (const query of [
      { where: [], groupBy: 'category' },
      { where: [{ attribute: 'basket', in: ['a'] }], groupBy: undefined },
    ]) {
      const resolution = resolve(aTask().asking(query), long);
      expect(!resolution.ok && explain(resolution.rejection)).toMatch(/kubectl symphony sql/);
    }
  });
});
