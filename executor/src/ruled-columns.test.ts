/**
 * C5: whatever the plan, no column outside a rule changes a released byte. Each task runs under the
 * narrowest rule that allows it, on two snapshots that differ in every other column.
 */
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { runPlan } from './run-plan.ts';
import { temporaryFolder, writeParquet } from './testing/parquet.ts';
import { OwnAttribute, ownOfManifest, type Catalogue } from '@scs/protocol/catalogue';
import type { Plan } from '@scs/protocol/plan';
import { resolveTerms, ruleRefusal, type ColumnRead } from '@scs/protocol/rules';
import { tableOf, type RowsPlan } from '@scs/protocol/sql';
import { computing } from '@scs/protocol/testing/compute.ts';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { aJoin } from '@scs/protocol/testing/joins.ts';
import { aModule } from '@scs/protocol/testing/modules.ts';
import { ofKind } from '@scs/protocol/testing/plans.ts';
import { Chance, generatedPlan } from '@scs/protocol/testing/sql/sql-generator.ts';
import { attributionPlan, BRAND, joinCatalogue, liftPlan, overlapPlan } from '@scs/protocol/testing/sql/sql-join.ts';
import { CATEGORIES, column, DOMAIN, planOf, scan, sum } from '@scs/protocol/testing/sql/sql.ts';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';

const VAULT = 'alder/shoppers';
const OWN = `${VAULT}/is_big`;
const own = OwnAttribute.parse({
  name: 'is_big',
  domain: DOMAIN,
  local: 'SHOP',
  type: 'string',
  kind: 'boolean',
  values: ['1'],
  groupable: true,
});
const SHELVES = CATEGORIES.slice(0, 3).map((value) => ({ name: value.toLowerCase(), values: [value] }));
const plain = joinCatalogue();
const catalogue: Catalogue = {
  ...plain,
  queryAttributes: [
    ...plain.queryAttributes.map((one) =>
      one.name === 'spend' ? { ...one, measure: { low: 0, high: 5000, grid: [0, 5000] } } : one,
    ),
    {
      ...plain.queryAttributes.find(({ name }) => name === 'arm')!,
      name: 'contacted',
      domain: DOMAIN,
      crossDomain: { from: BRAND, approved: true, why: 'A test.' },
    },
    {
      ...plain.queryAttributes.find(({ name }) => name === 'age')!,
      name: 'shelf',
      derivation: { kind: 'bucket', from: 'purchase.commodity', buckets: SHELVES, otherwise: 'other' },
    },
  ],
};
const resolved = (task: TaskBuilder) => resolveTerms(task.spec(), catalogue, aPolicy(), 1, () => ownOfManifest([own]));
const sourceOf = ({ table, column: name }: ColumnRead): string => {
  const { columns, identifiers } = tableOf(catalogue, table)!;
  if (name === OWN) return 'local/string/SHOP';
  return (
    identifiers?.find((one) => one.name === name)?.column ??
    columns.find((one) => one.name === name)!.attribute.derivation.from
  );
};

const VALUES: Readonly<Record<string, readonly string[]>> = {
  'purchase.day': ['2017-01-02', '2017-01-03', '2017-03-01'],
  'purchase.commodity': CATEGORIES.slice(0, 4),
  'purchase.age': ['19-24', '65+', '45-54'],
  'purchase.cents': ['0', '250', '900'],
  'purchase.items': ['0', '1', '5'],
  'purchase.basket': ['a', 'b', 'c'],
  'purchase.store': ['s1', 's2', 's3'],
  'contact.arm': ['sent', 'held_out'],
  'local/string/SHOP': ['1', '2'],
};
const folder = temporaryFolder();
afterAll(() => folder[Symbol.dispose]());
const subjects = Array.from({ length: 12 }, (_, i) => `p${i}`);
const eligible = await writeParquet(join(folder.path, 'eligible.parquet'), {
  columns: ['subject'],
  rows: subjects.map((subject) => ({ subject })),
});

const drawn = (seed: number) => {
  const chance = new Chance(seed);
  const row = (subject: string) => ({
    subject,
    ...Object.fromEntries(Object.entries(VALUES).map(([name, values]) => [name, chance.pick(values)])),
  });
  return subjects.flatMap((subject) => Array.from({ length: 5 }, (): Record<string, string> => row(subject)));
};
let files = 0;
const written = (rows: readonly Record<string, string>[]): Promise<string> =>
  writeParquet(join(folder.path, `${files++}.parquet`), {
    columns: ['subject', ...Object.keys(VALUES)],
    dates: ['purchase.day'],
    integers: ['purchase.cents', 'purchase.items'],
    rows,
  });
const original = await written(drawn(1));
/** Another column could also decide the order of a Vault's records, so that differs too. */
const keeping = (kept: readonly string[]): Promise<string> => {
  const others = drawn(2);
  const rows = drawn(1).map((row, i) => ({
    ...others[i],
    ...Object.fromEntries(kept.map((name) => [name, row[name]!])),
  }));
  return written(rows.toReversed());
};

/** It returns the first record's first input, so it shows the order of records. */
const code = aModule('(i32.store (i32.const 0) (i32.load (i32.const 4096)))');
const released = async (plan: Plan, snapshot: string): Promise<unknown> => {
  const outcome = await runPlan(
    plan,
    { snapshot, eligible, module: code },
    { memoryBytes: 2 ** 28, threads: 1, timeoutMs: 60_000 },
  );
  if (!outcome.ok) throw new Error(outcome.fault.message);
  return outcome.value;
};

const expectNarrowestRuleSuffices = (reads: readonly ColumnRead[]): void => {
  const tables = [...new Set([DOMAIN, ...reads.map(({ table }) => table)])];
  const refusalOf = (allowed: readonly ColumnRead[]) => {
    const columnsOf = (name: string) => allowed.filter(({ table }) => table === name).map((read) => read.column);
    const rule = { tables: tables.map((name) => ({ name, columns: columnsOf(name) })) };
    return ruleRefusal(rule, { usage: 'marketing', tables, reads, time: 0 })?.code;
  };
  expect(refusalOf(reads)).toBeUndefined();
  expect(reads.map((_, i) => refusalOf(reads.toSpliced(i, 1)))).toEqual(reads.map(() => 'RuleForbids'));
};

const is = (attribute: string, value: string) => [{ attribute, in: [value] }];
const count = (name: string, where: object[]) => ({ name, kind: 'count' as const, where: where as never, most: 5 });
const asking = (query: object) => aTask().with({ query: { domain: DOMAIN, ...query } });
const firstOfTies = planOf(
  [
    scan('day', 'spend'),
    {
      op: 'window',
      input: 0,
      partition: [],
      order: [{ value: column('day'), descending: false, nullsFirst: false }],
      functions: [{ name: 'x', fn: 'first', value: column('spend'), frame: { start: null, end: 0, peers: false } }],
    },
  ],
  [],
  [sum({ fn: 'sum', value: column('x') }, '100000')],
);
const spenders: RowsPlan = {
  domain: DOMAIN,
  relations: [
    ...firstOfTies.relations,
    { op: 'aggregate', input: 1, keys: [], aggregates: [{ name: 'x', fn: 'max', value: column('x') }] },
  ],
  rows: { input: 2, columns: [column('x')] },
};

const TASKS: readonly (readonly [string, TaskBuilder, readonly string[]])[] = [
  ['derived columns', asking({ where: is('size', 'few'), groupBy: 'is_drink' }), ['is_drink', 'size']],
  [
    'a measure in few cells',
    asking({ groupBy: 'category', measures: [{ kind: 'sum', attribute: 'spend' }] }),
    ['category', 'spend'],
  ],
  ['alternatives', asking({ anyOf: [[...is('age', 'old'), ...is('store', '1')]] }), ['age', 'store']],
  ['a column of another table', asking({ groupBy: 'contacted' }), ['contacted']],
  ["the Vault's own column", asking({ groupBy: OWN }), [OWN]],
  ['an audience', asking({ where: is('category', 'TEA'), audience: { expiresSeconds: 60 } }), ['category']],
  ['the best part of an audience in SQL', aTask().audience(spenders, '0.5'), ['day', 'spend']],
  ['the ties of a window', aTask().sql(firstOfTies), ['day', 'spend']],
  [
    'a module',
    computing({
      where: is('age', 'old'),
      program: { code, inputs: ['spend'], fuel: 1000, mostRecords: 2 },
      output: { vector: { length: 1, bound: 5000 } },
    }),
    ['age', 'spend'],
  ],
  [
    'features',
    computing({
      features: [{ ...count('f', is('size', 'many')), kind: 'sum', attribute: 'spend' }],
      output: { vector: {} },
    }),
    ['size', 'spend'],
  ],
  [
    'an audience by a rule',
    computing({
      features: [count('f', is('category', 'BEER'))],
      rule: [{ feature: 'f', atLeast: 2 }],
      output: { audience: { expiresSeconds: 60 } },
    }),
    ['category'],
  ],
  [
    'a round of training',
    aTask().with({
      class: 'train',
      query: undefined,
      train: { domain: DOMAIN, where: is('age', 'old'), model: { kind: 'items', items: 'shelf' } },
      round: { number: 1, of: 'ab' },
    }),
    ['age', 'shelf'],
  ],
];

const expectSameRelease = async ({ plan, reads }: { plan: Plan; reads: readonly ColumnRead[] }): Promise<void> => {
  expectNarrowestRuleSuffices(reads);
  expect(await released(plan, await keeping(reads.map(sourceOf)))).toEqual(await released(plan, original));
};

test.each(TASKS)('C5: no other column changes %s', async (_, task, columns) => {
  const found = resolved(task);
  if (!found.ok) throw new Error(JSON.stringify(found.rejection));
  expect(found.value.reads.map((read) => read.column).toSorted()).toEqual(columns);
  await expectSameRelease(found.value);
});

test('C5: no other column changes a generated plan', async () => {
  const table = tableOf(plain, DOMAIN)!;
  const narrowed = (seed: number) => ({ ...table, columns: table.columns.filter((_, i) => (seed + i) % 3 > 0) });
  const found = Array.from({ length: 6 }, (_, seed) => resolved(aTask().sql(generatedPlan(seed, narrowed(seed)))));
  const accepted = found.flatMap((one) => (one.ok ? [one.value] : []));
  expect(accepted.length).toBeGreaterThan(3);
  for (const resolution of accepted) await expectSameRelease(resolution);
});

test('the columns that a plan reads do change it', async () => {
  const found = resolved(aTask().sql(firstOfTies));
  if (!found.ok) throw new Error(found.rejection.code);
  expect(await released(found.value.plan, await keeping([]))).not.toEqual(await released(found.value.plan, original));
});

// A slice gets a join's columns by the plan's sources and its identifier.
test.each([overlapPlan(), attributionPlan(), liftPlan()])(
  'C5: a join reads its identifier and its sources alone',
  (plan) => {
    const found = resolved(aJoin(undefined, plan));
    if (!found.ok) throw new Error(found.rejection.code);
    const { sql, join: joined } = ofKind('join', found.value.plan);
    const sources = sql.sides.flatMap((side) => side.sources);
    expectNarrowestRuleSuffices(found.value.reads);
    expect(new Set(found.value.reads.map(sourceOf))).toEqual(
      new Set([joined.identifier, ...sources.map(({ derivation }) => derivation.from)]),
    );
  },
);

test.each([
  [[{ name: DOMAIN }], 'RuleForbids'],
  [[{ name: DOMAIN }, { name: BRAND, columns: ['campaign'] }], 'RuleForbids'],
  [[{ name: DOMAIN }, { name: BRAND }], undefined],
  [[{ name: DOMAIN, columns: ['contacted'] }], undefined],
])('C5: under %j, a column that derives from another table gives %s', (tables, expected) => {
  const found = resolved(asking({ groupBy: 'contacted' }));
  const reads = found.ok ? found.value.reads : [];
  expect(ruleRefusal({ tables }, { usage: 'marketing', tables: [DOMAIN], reads, time: 0 })?.code).toBe(expected);
});
