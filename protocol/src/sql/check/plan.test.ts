import { describe, expect, test } from 'vitest';
import { anyPlan, Chance } from '../../testing/sql/sql-generator.ts';
import {
  call,
  column,
  constant,
  date,
  DOMAIN,
  filter,
  integer,
  planOf,
  project,
  scan,
  sqlCatalogue,
  sum,
  text,
} from '../../testing/sql/sql.ts';
import { checkBudget, checkPlan } from './plan.ts';
import { decodeSqlPlan, encodeSqlPlan } from '../encoding.ts';
import type { DatePart, Expression, Period } from '../plan-expressions.ts';
import type { Aggregate, Relation, SqlPlan } from '../plan.ts';
import { PlanError } from '../problem.ts';
import { tableOf } from '../tables.ts';

const table = tableOf(sqlCatalogue(7), DOMAIN)!;
const refusalOf = (plan: SqlPlan | string, on = table) => {
  try {
    checkPlan(decodeSqlPlan(typeof plan === 'string' ? plan : encodeSqlPlan(plan)), on);
    return undefined;
  } catch (error) {
    if (error instanceof PlanError) return error;
    throw error;
  }
};

const all = scan('day', 'category', 'is_drink', 'age', 'spend', 'size', 'basket', 'store');
const day = column('day');
const days = (from: string, until: string, value = day) =>
  call('and', call('ge', value, date(from)), call('lt', value, date(until)));
const where = (...conditions: Expression[]) => planOf([all, ...conditions.map((condition, i) => filter(i, condition))]);
const trunc = (period: Period, value = day): Expression => ({ op: 'dateTrunc', period, value });
const part = (name: DatePart, value = day): Expression => ({ op: 'datePart', part: name, value });
const series = (period: Period, from: string, until: string) =>
  planOf([all, filter(0, days(from, until))], [{ value: trunc(period), cells: ['2017-01-02'] }]);
const aggregate = (input: number, keys: string[], ...aggregates: Aggregate[]) => ({
  op: 'aggregate' as const,
  input,
  keys,
  aggregates,
});
const span = aggregate(0, [], { name: 'first', fn: 'min', value: day }, { name: 'last', fn: 'max', value: day });
const join = (left: number, right: number, on: { left: string; right: string }[] = []): Relation => ({
  op: 'join',
  left,
  right,
  on,
  matched: 'matched',
});
const isIn = (name: string, ...list: string[]): Expression => ({ op: 'in', value: column(name), list });
const recency = call('subtract', date('2018-01-01'), column('last'));
const since = (first: string) => call('subtract', day, date(first));
const isZero = (value: Expression) => call('eq', value, integer(0));
const weeksSince = (first: string) => call('divide', since(first), integer(7));
const fromSunday = call('ge', day, date('2017-01-08'));
const beforeMonday = call('lt', day, date('2017-01-09'));
const countOf = (name: string, condition: Expression): Aggregate => ({ name, fn: 'count', filter: condition });
const isPositive = (name: string) => call('gt', column(name), integer(0));
const coffee = call('eq', column('category'), text('COFFEE'));

describe('S2: granularity', () => {
  test.each([
    ['a week', where(days('2017-01-01', '2017-01-08'))],
    ['whole weeks', series('week', '2017-01-02', '2018-01-01')],
    ['months whose ends are long enough', series('month', '2017-01-02', '2017-12-30')],
    ['a list of months', where({ op: 'in', value: part('month'), list: ['1', '12'] })],
    ['a cut outside of the range', where(days('2017-01-03', '2017-02-01'), call('ge', day, date('2017-01-01')))],
    [
      'the days between purchases',
      planOf([all, span, filter(1, call('eq', call('subtract', column('last'), column('first')), integer(1)))]),
    ],
    ['a bound on recency', planOf([all, span, filter(1, call('gt', recency, integer(90)))])],
    [
      'the sum and the median of recency',
      planOf(
        [all, span],
        [],
        [sum({ fn: 'sum', value: recency }), sum({ fn: 'histogram', value: recency, edges: ['1', '2'] })],
      ),
    ],
    [
      "a month after one's first day",
      planOf([all, span, join(0, 1), filter(2, call('le', day, call('add', column('first'), integer(30))))]),
    ],
    [
      'windows that differ by a day',
      planOf(
        [all],
        [],
        ['2017-01-01', '2017-01-02'].map((from) => sum({ fn: 'count', filter: days(from, '2018-01-01') })),
      ),
    ],
    ['steps of seven days', where(days('2017-01-04', '2017-02-01'), isZero(weeksSince('2017-01-04')))],
    ['enough hash groups', where(isIn('store', '0', '1'))],
  ])('%s can be asked', (_, plan) => expect(refusalOf(plan)).toBeUndefined());

  test.each([
    ['six days', where(days('2017-01-01', '2017-01-07'))],
    ['one day', where(call('eq', day, date('2017-01-01')))],
    ['all but one day', where(call('ne', day, date('2017-01-01')))],
    ['a list of days', where(isIn('day', '2017-01-01'))],
    ['two ranges that overlap in a day', where(days('2017-01-01', '2017-02-01'), days('2017-01-31', '2017-03-01'))],
    [
      'a moved day',
      where(call('ge', day, date('2017-01-01')), call('lt', call('add', day, integer(30)), date('2017-02-01'))),
    ],
    ['a day as a number', where(call('eq', call('subtract', date('2018-01-01'), day), integer(3)))],
    [
      'a remainder of days',
      where(call('eq', call('modulo', call('subtract', day, date('2018-01-01')), integer(7)), integer(0))),
    ],
    [
      'a fixed day in disguise',
      where(call('eq', day, call('add', date('2018-01-01'), call('multiply', column('spend'), integer(0))))),
    ],
    ["a fixed day in the place of one's own", where(call('eq', day, call('case', coffee, day, date('2017-05-05'))))],
    ['the first of a month', where(call('eq', day, trunc('month')))],
    ['a weekday', where(call('eq', part('dow'), integer(1)))],
    ['days as cells', planOf([all], [{ value: day, cells: ['2017-01-01'] }])],
    [
      'days as bins',
      planOf(
        [all],
        [],
        [sum({ fn: 'histogram', value: call('subtract', day, date('2017-01-01')), edges: ['1', '2'] })],
      ),
    ],
    ['a week that the range cuts short', series('week', '2017-01-01', '2018-01-01')],
    [
      'weeks within months',
      planOf(
        [all],
        (['week', 'month'] as const).map((period) => ({ value: trunc(period), cells: ['2017-05-01'] })),
      ),
    ],
    [
      "one's first day within a range",
      planOf([
        all,
        filter(0, days('2017-01-01', '2018-01-01')),
        { ...span, input: 1 },
        filter(2, call('lt', column('first'), date('2017-01-02'))),
      ]),
    ],
    [
      'one day in a flag',
      planOf(
        [all, project(0, { flag: call('eq', day, date('2017-01-01')) })],
        [{ value: column('flag'), cells: [true] }],
      ),
    ],
    [
      'one day in an aggregate',
      planOf([
        all,
        aggregate(0, [], { name: 'n', fn: 'count', filter: days('2017-01-01', '2017-01-02') }),
        filter(1, call('gt', column('n'), integer(0))),
      ]),
    ],
    [
      'one day on the other side of a join',
      planOf([
        all,
        filter(0, days('2017-01-01', '2017-01-02')),
        aggregate(1, []),
        join(0, 2),
        filter(3, column('matched')),
      ]),
    ],
    [
      'a join with a fixed day',
      planOf([
        all,
        project(0, { fixed: date('2017-01-01') }),
        aggregate(0, ['day']),
        join(1, 2, [{ left: 'fixed', right: 'day' }]),
        filter(3, column('matched')),
      ]),
    ],
    ['an exact quotient of days', where(isZero(call('divide', since('2017-01-01'), constant('decimal', '7'))))],
    ['steps that overlap in a day', where(isZero(weeksSince('2017-01-01')), isZero(weeksSince('2017-01-13')))],
    ['a step that a range cuts short', where(isZero(weeksSince('2017-01-02')), fromSunday)],
    [
      'a day outside of a range that keeps every row',
      where(
        call('ge', call('greatest', day, date('2030-01-01')), date('2029-01-01')),
        call('eq', day, date('2017-01-01')),
      ),
    ],
    [
      'a fixed day that saturation makes',
      where(fromSunday, call('eq', call('subtract', call('add', day, integer(2_915_722)), integer(2_915_722)), day)),
    ],
    ...['day', 'basket'].flatMap((key): [string, SqlPlan][] => [
      [
        `one day between two aggregates by ${key}`,
        planOf([
          all,
          aggregate(0, [key], countOf('a', fromSunday), countOf('b', beforeMonday)),
          filter(1, call('and', isPositive('a'), isPositive('b'))),
        ]),
      ],
      [
        `one day between the sides of a join on ${key}`,
        planOf([
          all,
          filter(0, fromSunday),
          all,
          filter(2, beforeMonday),
          project(3, { other: column(key) }),
          aggregate(4, ['other']),
          join(1, 5, [{ left: key, right: 'other' }]),
          filter(6, column('matched')),
        ]),
      ],
      [
        `days as bins of an aggregate by ${key}`,
        planOf(
          [all, aggregate(0, [key], { name: 'last', fn: 'max', value: day })],
          [],
          [sum({ fn: 'histogram', value: recency, edges: ['1', '2'] })],
        ),
      ],
    ]),
    [
      'a week that an aggregate cuts short',
      planOf(
        [all, project(0, { day, week: trunc('week') }), aggregate(1, ['week'], countOf('n', fromSunday))],
        [{ value: column('week'), cells: ['2017-01-02'] }],
        [sum({ fn: 'sum', value: column('n') })],
      ),
    ],
    ['one hash group', where(isIn('store', '0'))],
    ['sets that overlap in one group', where(isIn('store', '0', '1', '2'), isIn('store', '2', '3'))],
  ])('%s is too fine', (_, plan) => expect(refusalOf(plan)?.code).toBe('TooFine'));

  test('a short cell is refused at its condition, with the days to write', () => {
    expect(refusalOf(series('week', '2017-01-01', '2018-01-01'))).toMatchObject({
      message: expect.stringContaining('such as on 2016-12-26 or 2017-01-02'),
      path: ['relations', 1, 'where', 'args', 0],
    });
  });

  test('two groupings of one source go together only if one lists its values', () => {
    const plan = where(coffee, column('is_drink'));
    const catalogue = sqlCatalogue();
    expect(refusalOf(plan)).toBeUndefined();
    catalogue.queryAttributes[1]!.derivation = {
      kind: 'bucket',
      from: 'purchase.commodity',
      buckets: [{ name: 'COFFEE', values: ['COFFEE', 'COCOA'] }],
    };
    expect(refusalOf(plan, tableOf(catalogue, DOMAIN))?.code).toBe('TooFine');
  });
});

const nested = (depth: number): Expression => (depth === 0 ? coffee : call('not', nested(depth - 1)));
const flag = project(0, { flag: coffee });
const many = Array.from({ length: 100 }, (_, i) => String(i));
const doubling = (input: number) =>
  aggregate(
    input,
    [],
    ...['a', 'b', 'c', 'd', 'e', 'f'].map((name) => ({
      name,
      fn: 'min' as const,
      value: call('least', ...['a', 'b', 'c', 'd', 'e', 'f'].map(column)),
    })),
  );

test.each([
  ['the subject as a column', planOf([scan('subject')]), 'UnknownColumn'],
  ['a canonical attribute', planOf([scan('purchase.day')]), 'UnknownColumn'],
  ['a misspelt value', where(call('eq', column('category'), text('COFEE'))), 'UnknownValue'],
  ['a key against a value', where(call('eq', column('basket'), text('a'))), 'KeyMisused'],
  ['a key in a list', where(isIn('basket', 'a')), 'KeyMisused'],
  ['a key as a cell', planOf([all], [{ value: column('basket'), cells: ['a'] }]), 'KeyMisused'],
  ['the least key', planOf([all, aggregate(0, [], { name: 'b', fn: 'min', value: column('basket') })]), 'KeyMisused'],
  [
    'a key joined with a number',
    planOf([
      all,
      project(0, { n: column('spend') }),
      aggregate(0, ['basket']),
      join(1, 2, [{ left: 'n', right: 'basket' }]),
    ]),
    'KeyMisused',
  ],
  ['groups by a condition', planOf([all, flag, aggregate(1, ['flag'])]), 'WorkDependsOnData'],
  [
    'distinct outcomes of a condition',
    planOf([all], [], [sum({ fn: 'countDistinct', value: coffee })]),
    'WorkDependsOnData',
  ],
  [
    "groups by a basket's total",
    planOf([all, aggregate(0, ['basket'], { name: 'n', fn: 'count' }), aggregate(1, ['n'])]),
    'WorkDependsOnData',
  ],
  ['a join of records', planOf([all, flag, join(0, 1)]), 'WorkDependsOnData'],
  [
    'a join on integers that saturate to one decimal',
    planOf([
      all,
      project(0, { n: call('toDecimal', column('spend')) }),
      aggregate(0, ['spend']),
      join(1, 2, [{ left: 'n', right: 'spend' }]),
    ]),
    'WorkDependsOnData',
  ],
  [
    'joins that double with each step',
    planOf([
      all,
      aggregate(0, []),
      ...Array.from({ length: 12 }, (_, i) => [join(2 * i + 1, 2 * i + 1), project(2 * i + 2, {})]).flat(),
    ]),
    'TooLarge',
  ],
  ['a join on too few keys', planOf([all, flag, aggregate(0, ['basket']), join(1, 2)]), 'WorkDependsOnData'],
  [
    'cells of an attribute that is not groupable',
    planOf([all], [{ value: call('coalesce', column('size'), text('x')), cells: ['few'] }]),
    'NotGroupable',
  ],
  ['a cell twice', planOf([all], [{ value: column('spend'), cells: ['1', '01'] }]), 'Malformed'],
  ['no count of people', planOf([all], [], [], { sums: [sum({ fn: 'count' })] }), 'Malformed'],
  ['a count of other people', planOf([all], [], [], { sums: [sum({ fn: 'people', filter: coffee })] }), 'Malformed'],
  ['a bound of zero', planOf([all], [], [sum({ fn: 'count' }, '0')]), 'Malformed'],
  [
    'edges out of order',
    planOf([all], [], [sum({ fn: 'histogram', value: column('spend'), edges: ['2', '1'] })]),
    'Malformed',
  ],
  ['a text that is added', planOf([all], [], [sum({ fn: 'sum', value: column('age') })]), 'Malformed'],
  ['a day that the calendar lacks', where(call('lt', day, date('2017-02-29'))), 'Malformed'],
  ['a number with SQL in it', where(call('lt', column('spend'), constant('integer', '1 OR 1'))), 'Malformed'],
  ['a cycle', planOf([all, filter(1, coffee)]), 'Malformed'],
  ['an unused relation', planOf([all, all]), 'Malformed'],
  ['a text that is no plan', '{"domain":1}', 'Malformed'],
  [
    'too many cells',
    planOf(
      [all],
      [0, 1].map(() => ({ value: column('spend'), cells: many })),
    ),
    'TooLarge',
  ],
  ['deep nesting', where(nested(31)), 'TooLarge'],
  ['nesting that would exhaust the stack', '['.repeat(100_000), 'TooLarge'],
  ['a megabyte', ' '.repeat(2 ** 20), 'TooLarge'],
  [
    'values whose origins multiply',
    planOf([
      all,
      project(0, { a: day, b: day, c: day, d: day, e: day, f: day }),
      ...[1, 2, 3, 4, 5, 6, 7, 8].map(doubling),
    ]),
    'TooLarge',
  ],
])('B4, S8: %s is refused', (_, plan, code) => expect(refusalOf(plan)?.code).toBe(code));

test('B7: each vector needs a millionth of rho', () => {
  const plan = planOf([all], [], [sum({ fn: 'count' }, '1', { weight: 99 })]);
  expect(() => checkBudget(plan, 100n)).not.toThrow();
  expect(() => checkBudget(plan, 99n)).toThrow(/too small/);
});

test('a damaged plan is refused with a reason, or it is a plan', () => {
  const chance = new Chance(1);
  const partsOf = (value: object): [object, string][] =>
    Object.entries(value).flatMap(([key, item]): [object, string][] => [
      [value, key],
      ...(item && typeof item === 'object' ? partsOf(item) : []),
    ]);
  const codes = new Set();
  for (let run = 0; run < 1000; run++) {
    const plan = structuredClone(anyPlan(chance, table));
    const parts = partsOf(plan);
    const [holder, key] = chance.pick(parts);
    const [other, otherKey] = chance.pick(parts);
    const alike = parts.filter(([, name]) => name === key).map(([of]) => Reflect.get(of, key));
    Reflect.set(
      holder,
      key,
      structuredClone(
        chance.pick([
          Reflect.get(other, otherKey),
          chance.pick(alike),
          chance.pick(alike),
          chance.pick([null, -1, '', [], 'basket', '\ud800']),
        ]),
      ),
    );
    codes.add(refusalOf(plan)?.code);
  }
  expect([...codes]).toEqual(
    expect.arrayContaining([undefined, 'Malformed', 'TooFine', 'NotGroupable', 'UnknownValue']),
  );
});

describe('products on values', () => {
  const other = project(0, { b: column('basket'), n: column('spend'), one: integer(1), first: date('2017-03-07') });
  const frame = { start: null, end: null, peers: false };
  const paired = (on: Record<string, string>, limit?: number, fn: 'rowNumber' | 'rank' = 'rowNumber') =>
    planOf([
      scan('basket', 'spend', 'day'),
      other,
      { op: 'window', input: 0, partition: [column('basket')], order: [], functions: [{ name: 'place', fn, frame }] },
      {
        op: 'product',
        left: 2,
        right: 1,
        on: Object.entries(on).map(([left, right]) => ({ left, right })),
        ...(limit && { limit }),
      },
    ]);

  test.each([
    ['equal numbers', paired({ spend: 'n' }, 1)],
    ['a row number in place of a limit', paired({ basket: 'b', place: 'one' })],
  ])('a product may join on %s', (_, plan) => {
    expect(refusalOf(plan)).toBeUndefined();
  });

  test.each([
    ['a row number without its partition', paired({ place: 'one' }), 'WorkDependsOnData'],
    ['a rank in place of a limit', paired({ basket: 'b', place: 'one' }, undefined, 'rank'), 'WorkDependsOnData'],
    ['a key beside a number', paired({ basket: 'n' }, 1), 'Malformed'],
    ['an equality that picks one day', paired({ day: 'first' }, 1), 'TooFine'],
  ])('%s is refused', (_, plan, code) => expect(refusalOf(plan)?.code).toBe(code));
});

test.each([
  [100, undefined],
  [10, 'WorkDependsOnData'],
  [0, 'WorkDependsOnData'],
])('B4: a price of two places times %i can be grouped by, unless that merges prices: %s', (factor, code) => {
  const spend = table.columns.find(({ name }) => name === 'spend')!;
  const priced = { ...table, columns: [{ ...spend, type: 'decimal' as const, places: 2 }] };
  const units = call('round', call('multiply', column('spend'), integer(factor)));
  const rows = { op: 'project' as const, input: 0, columns: [{ name: 'units', value: units }] };
  expect(refusalOf(planOf([scan('spend'), rows, aggregate(1, ['units'])]), priced)?.code).toBe(code);
});
