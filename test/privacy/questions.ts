/**
 * Questions over `aCatalogueOfNumbers`, written and generated, and what happens to Ann meanwhile.
 * Any task that the masters admit is a question. To add one, add a row to `everyClass`, or
 * to `everyKindOfReport`.
 */
import * as fc from 'fast-check';
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Measure, Predicate, Query } from '@scs/protocol/resources';
import { outputSize, tableOf, type Dimension, type SqlPlan } from '@scs/protocol/sql';
import { aCatalogueOfNumbers } from '@scs/protocol/testing/genesis.ts';
import { computing, type Computing } from '@scs/protocol/testing/compute.ts';
import { aModule } from '@scs/protocol/testing/modules.ts';
import { aRecommendationTask } from '@scs/protocol/testing/rounds.ts';
import { generatedPlan } from '@scs/protocol/testing/sql/sql-generator.ts';
import { call, column, DOMAIN, integer, planOf, scan, sum, text } from '@scs/protocol/testing/sql/sql.ts';
import { withTableFile } from '@scs/client/tables';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';

/**
 * Events that affect Ann during a task: before its slice opens the snapshot, or while it computes.
 */
export const events = [
  'nothing',
  'revokes before',
  'revokes meanwhile',
  'is erased meanwhile, after a restore',
] as const;
export type SubjectEvent = (typeof events)[number];
export interface AuditQuestion {
  readonly title: string;
  readonly task: TaskBuilder;
  readonly event: SubjectEvent;
}

/** A model of kind items needs an attribute with three buckets. */
export const aCatalogueWithShelves = (): Catalogue => {
  const catalogue = aCatalogueOfNumbers();
  const buckets = ['COFFEE', 'TEAS', 'SOAP'].map((value) => ({ name: value.toLowerCase(), values: [value] }));
  const derivation = { kind: 'bucket' as const, from: 'purchase.commodity', buckets, otherwise: 'other' };
  const shelf = {
    ...catalogue.queryAttributes.find(({ name }) => name === 'product_group')!,
    name: 'shelf',
    derivation,
  };
  return { ...catalogue, queryAttributes: [...catalogue.queryAttributes, shelf] };
};

export const REFUND = 'retail.refund';
const REFUND_FILE = `table: ${REFUND}
joins: [${DOMAIN}]
columns:
  day: { type: date, finest: week }
  item: text
  amount: { type: decimal, places: 2 }
`;
export const aCatalogueWithRefunds = (): Catalogue =>
  withTableFile(REFUND_FILE, 'refund.yaml', 'CatalogueInvalid', aCatalogueWithShelves());

/** A builder changes in place, and several tests ask the same question. */
export const copyOf = (task: TaskBuilder): TaskBuilder => {
  const { submitter: _, ...spec } = task.spec();
  return aTask().with({ query: undefined, ...spec });
};

export const asking = (asked: Partial<Query>): TaskBuilder =>
  aTask().asking({ where: [], groupBy: undefined, ...asked });

const bought = (group: string): Predicate[] => [{ attribute: 'product_group', in: [group] }];
const year = [{ attribute: 'purchase_day', from: '2017-01-01', until: '2018-01-01' }];
const audience = { expiresSeconds: 3600 };
const coffees = { name: 'coffees', kind: 'count', where: bought('coffee'), most: 4 } as const;
const cents = { name: 'cents', kind: 'sum', attribute: 'spend', most: 8_000 } as const;
const spend = <T>(kind: T) => ({ kind, attribute: 'spend' });
/** The module's first two numbers grow with the records, far beyond any bound. */
const code = aModule(`(i32.store (i32.const 0) (i32.mul (local.get $records) (i32.const 6000000)))
  (i32.store (i32.const 4) (i32.mul (local.get $records) (i32.const -8000000)))`);
/** Selects subjects with many records, and any subject that sees state left by an earlier one. */
const remembering =
  aModule(`(i32.store (i32.const 512) (i32.or (i32.load (i32.const 512)) (i32.gt_u (local.get $records) (i32.const 12))))
  (i32.store (i32.const 0) (i32.or (i32.load (i32.const 512)) (i32.load (i32.const 4144))))`);
const limits = { inputs: ['product_group'], fuel: 1000, mostRecords: 16 };
const program: Computing['program'] = { ...limits, code };

const byAge = [{ value: column('age_group'), cells: ['under_45', '45_and_over', 'unknown'] }];
const spent = { fn: 'sum', value: column('spend') } as const;
const spendByAge = planOf([scan('age_group', 'spend')], byAge, [sum(spent, '5000', { weight: 2 })], {
  scaledDown: [{ sums: [1], weight: 1 }],
});
const lengths = {
  kind: 'lengths' as const,
  input: 0,
  dimensions: byAge,
  histograms: [{ of: spent, edges: ['100', '10000'], weight: 2 }],
};

/** The order matters, because one task reads the features that the previous one keeps. */
const everyClass: Readonly<Record<string, TaskBuilder>> = {
  'a count': asking({ where: bought('coffee') }),
  'one cell of three': asking({ groupBy: 'age_group', cellsPerSubject: 1 }),
  'two cells of three, with a sum and a mean': asking({
    groupBy: 'age_group',
    cellsPerSubject: 2,
    measures: [spend('sum' as const), spend('mean' as const)],
  }),
  'a sum': asking({ measures: [spend('sum' as const)] }),
  'a quantile': asking({ groupBy: 'age_group', measures: [{ ...spend('quantile' as const), rank: '0.5' }] }),
  'quantiles of two cells': asking({
    groupBy: 'age_group',
    cellsPerSubject: 2,
    measures: ['0.25', '0.75'].map((rank) => ({ ...spend('quantile' as const), rank })),
  }),
  "a query's audience": asking({ where: bought('tea'), audience }),
  'a report': aTask().sql({ ...spendByAge, statements: [...spendByAge.statements, lengths] }),
  'a vector of features': computing({
    features: [coffees, { name: 'days', kind: 'days', where: year, most: 2 }, { ...cents, most: 5 }],
    output: { vector: {} },
  }),
  'a vector of features with a bound': computing({ features: [coffees, cents], output: { vector: { bound: 100 } } }),
  "a module's vector": computing({ program, output: { vector: { length: 4, bound: 50 } } }),
  "a rule's audience": computing({
    features: [coffees],
    rule: [{ feature: 'coffees', atLeast: 1 }],
    output: { audience },
  }),
  "a module's audience": computing({ program: { ...limits, code: remembering }, output: { audience } }),
  "a model's audience": computing({
    score: { model: { kind: 'logistic', features: [{ ...coffees, scale: 'linear' }], parameters: [0, 0, 4096] } },
    output: { audience: { ...audience, chance: '0.5' } },
  }),
  'the best part': computing({ features: [cents], output: { audience: { ...audience, best: '0.39' } } }).epsilon('1'),
  'kept features': computing({ features: [coffees], output: { features: { name: 'habits', expiresSeconds: 3600 } } }),
  'a vector over kept features': computing({
    kept: { name: 'habits', names: ['coffees'] },
    rule: [{ feature: 'kept/coffees', atLeast: 2 }],
    output: { vector: {} },
  }),
  items: aRecommendationTask({ items: 'shelf' }),
};
export const written: readonly AuditQuestion[] = Object.entries(everyClass).map(([title, task]) => ({
  title,
  task,
  event: 'nothing',
}));

const byMonth: Dimension = {
  value: { op: 'dateTrunc', period: 'month', value: column('purchase_day') },
  cells: ['2017-03-01', '2017-06-01', '2017-11-01'],
};
const records = [scan('age_group', 'product_group', 'purchase_day', 'spend')];
const counted = { fn: 'count', value: column('spend') } as const;
const together = { sharedFactor: 0 };
const meanOf = (mostRecords: string, mostCents: string): SqlPlan =>
  planOf(records, byAge, [sum(counted, mostRecords, together), sum(spent, mostCents, together)], {
    scaledDown: [{ sums: [1, 2], weight: 1 }],
  });
const isCoffee = call('eq', column('product_group'), text('coffee'));

/** Masters and slices see only plans, so these stand for all that any planner makes of such SQL. */
const everyKindOfReport: Readonly<Record<string, SqlPlan>> = {
  'a mean whose sum is too long': meanOf('40', '5000'),
  'a mean whose count is too long': meanOf('2', '100000000'),
  'a sum with its loss in each cell': planOf(records, byAge, [sum(spent, '500')], { losses: [{ sum: 1, weight: 1 }] }),
  'a variance': planOf(records, byAge, [
    sum(counted, '30', together),
    sum({ fn: 'sum', value: call('toDecimal', column('spend')) }, '5000.5', together),
    sum({ fn: 'sum', value: call('multiply', column('spend'), column('spend')) }, '25000000', together),
  ]),
  percentiles: planOf(records, byAge, [
    sum({ fn: 'histogram', value: column('spend'), edges: ['0', '100', '10000'] }, '3'),
  ]),
  'a roll-up': {
    ...planOf(records),
    statements: [[...byAge, byMonth], byAge, []].flatMap(
      (cells) => planOf(records, cells, [sum(spent, '5000')]).statements,
    ),
  },
  'a table of six keys': planOf(
    records,
    [
      ...byAge,
      byMonth,
      ...[0, 100, 1000, 10_000].map((cents) => ({
        value: call('gt', column('spend'), integer(cents)),
        cells: [false, true],
      })),
    ],
    [sum(spent, '5000')],
  ),
  'signed sums': planOf(records, byAge, [
    sum({ fn: 'sum', value: call('case', isCoffee, column('spend'), call('negate', column('spend'))) }, '5000'),
    sum({ fn: 'sum', value: call('subtract', integer(1), column('spend')) }, '0.5', { weight: 7 }),
  ]),
  "each person's own totals": planOf(
    [
      ...records,
      {
        op: 'aggregate',
        input: 0,
        keys: ['age_group'],
        aggregates: [{ name: 'spend', fn: 'sum', value: column('spend') }],
      },
    ],
    byAge,
    [sum(spent, '5000'), sum({ fn: 'people', filter: call('gt', column('spend'), integer(5000)) })],
  ),
};
export const kindsOfReports: readonly AuditQuestion[] = Object.entries(everyKindOfReport).map(([title, plan]) => ({
  title,
  task: aTask().sql(plan),
  event: 'nothing',
}));

export const titled = (...titles: readonly string[]): readonly AuditQuestion[] =>
  titles.map((title) => [...written, ...kindsOfReports].find((one) => one.title === title)!);

const products = fc.uniqueArray(fc.constantFrom('coffee', 'tea', 'other'), { minLength: 1, maxLength: 2 });
const ages = fc.uniqueArray(fc.constantFrom('under_45', '45_and_over', 'unknown'), { minLength: 1, maxLength: 2 });
const predicate: fc.Arbitrary<Predicate> = fc.oneof(
  products.map((chosen) => ({ attribute: 'product_group', in: chosen })),
  ages.map((chosen) => ({ attribute: 'age_group', in: chosen })),
  fc
    .constantFrom('2017-05-01', '2017-12-31')
    .map((until) => ({ attribute: 'purchase_day', from: '2017-01-01', until })),
);
const measure: fc.Arbitrary<Measure> = fc.oneof(
  fc.constantFrom('sum' as const, 'mean' as const).map((kind) => ({ kind, attribute: 'spend' })),
  fc.constantFrom('0.25', '0.5').map((rank) => ({ kind: 'quantile' as const, attribute: 'spend', rank })),
);
const query: fc.Arbitrary<Partial<Query>> = fc
  .record({
    where: fc.uniqueArray(predicate, { maxLength: 2, selector: ({ attribute }) => attribute }),
    measures: fc.option(fc.uniqueArray(measure, { minLength: 1, maxLength: 2, selector: ({ kind }) => kind }), {
      nil: undefined,
    }),
    groupBy: fc.option(fc.constant('age_group'), { nil: undefined }),
    audience: fc.option(fc.constant({ expiresSeconds: 3600 }), { nil: undefined }),
  })
  .chain((asked) =>
    fc
      .integer({ min: 1, max: asked.groupBy === undefined ? 1 : 3 })
      .map((cellsPerSubject) => ({ ...asked, cellsPerSubject })),
  );
export const question = (event: SubjectEvent): fc.Arbitrary<AuditQuestion> =>
  fc.record({ query, epsilon: fc.constantFrom('0.25', '0.5', '1') }).map((asked) => ({
    title: JSON.stringify({ ...asked, event }),
    task: asking(asked.query).epsilon(asked.epsilon),
    event,
  }));

/**
 * Generates a sequence of questions. A slice runs again if Ann is in the task and revokes meanwhile
 * (docs/concepts/threat-model.md). So events during a slice are only for pairs in which she always
 * takes part.
 */
export const story = (isAlwaysIn: boolean, length: number): fc.Arbitrary<readonly AuditQuestion[]> => {
  const during = fc.constantFrom<SubjectEvent>(
    'nothing',
    'revokes before',
    ...(isAlwaysIn ? (['revokes meanwhile'] as const) : []),
  );
  const last: SubjectEvent = isAlwaysIn ? 'is erased meanwhile, after a restore' : 'nothing';
  return fc.tuple(...Array.from({ length: length - 1 }, () => during.chain(question)), question(last));
};

/**
 * The noise of each number is sampled and compared with that of each other, so outputs stay small.
 */
const MAX_REPORT_NUMBERS = 40;
const table = tableOf(aCatalogueOfNumbers(), DOMAIN)!;

/** So many generated SQL reports, from this seed on. */
export const reports = (count: number, firstSeed = 0): readonly AuditQuestion[] => {
  const found: AuditQuestion[] = [];
  for (let seed = firstSeed; found.length < count; seed++) {
    const plan = generatedPlan(seed, table);
    if (plan.relations.length > 1 && outputSize(plan) <= MAX_REPORT_NUMBERS)
      found.push({ title: `the report of seed ${seed}`, task: aTask().sql(plan), event: 'nothing' });
  }
  return found;
};
