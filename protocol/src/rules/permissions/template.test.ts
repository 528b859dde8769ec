/** C5: the holes of an approval, on plans that a submitter could write without the planner. */
import { describe, expect, test } from 'vitest';
import type { SignedPlan } from '../../sql/encoding.ts';
import type { JoinerRelation } from '../../sql/join/plan.ts';
import type { Expression } from '../../sql/plan-expressions.ts';
import type { Contribution, Relation, Sum } from '../../sql/plan.ts';
import { tablesOf, type Table } from '../../sql/tables.ts';
import { BRAND, EMAIL, sideOf } from '../../testing/sql/sql-join.ts';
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
import type { Parameter } from '../../resources/vault-approvals.ts';
import { Template } from './template.ts';

const x = column('x');
const y = column('y');
const z = column('z');
const all = scan('x', 'y', 'z');
const is = (value: string): Expression => call('eq', x, text(value));
const A = is('A');
const B = is('B');
const ONE = integer(1);
const ZERO = integer(0);
const FALSE = constant('boolean', false);
const NULL = constant('text', null);
const PARAMETERS: Parameter[] = [{ column: 'unused' }, { column: 'x', values: ['A', 'B', 'C'] }];

const rowsWhere = (condition: Expression): Relation[] => [all, filter(0, condition)];
const where = (condition: Expression) => planOf(rowsWhere(condition));
const templateOf = (plan: SignedPlan, isOfText = false) => new Template(plan, {}, PARAMETERS, isOfText);
const allows = (approved: SignedPlan, asked: SignedPlan, tables: readonly Table[] = [], isOfText = false): boolean =>
  templateOf(asked).pieces.every((piece) => templateOf(approved, isOfText).allows(piece, tables));

describe('beside x = A, the constant B stays where it excludes rows', () => {
  const openIn = (plan: SignedPlan): string =>
    templateOf(plan)
      .open.map(({ constants }) => constants.join())
      .toSorted()
      .join('');
  const count = call('case', B, ONE, ZERO);
  const below = call('lt', x, text('B'));
  const before = call('lt', x, date('B'));

  test.each<[string, Expression, string]>([
    ['B OR y', call('or', B, y), 'AB'],
    ['B OR C', call('or', B, is('C')), 'ABC'],
    ['x <> B', call('ne', x, text('B')), 'A'],
    ['NOT B', call('not', B), 'A'],
    ['B IS NULL', call('isNull', B), 'A'],
    ['B = false', call('eq', B, FALSE), 'A'],
    ['B IS FALSE', call('same', B, FALSE), 'A'],
    ['B <> false', call('ne', B, FALSE), 'AB'],
    ['WHEN B THEN 1 ELSE 0', count, 'AB'],
    ['WHEN B THEN 0 ELSE 1', call('case', B, ZERO, ONE), 'A'],
    ['WHEN B THEN NULL ELSE 1', call('case', B, NULL, ONE), 'A'],
    ['WHEN B THEN false ELSE true', call('case', B, FALSE, constant('boolean', true)), 'A'],
    ['WHEN B THEN 1 ELSE y', call('case', B, ONE, y), 'A'],
    ['WHEN B THEN z ELSE y', call('case', B, z, y), 'AB'],
    ['WHEN y THEN 1 WHEN B THEN 0', call('case', y, ONE, B, ZERO, ONE), 'A'],
    ['WHEN y THEN B ELSE false', call('case', y, B, FALSE), 'AB'],
    ['WHEN y THEN false ELSE B', call('case', y, FALSE, B), 'AB'],
    ['count < 1', call('lt', count, ONE), 'A'],
    ['count <= 0', call('le', count, ZERO), 'A'],
    ['1 > count', call('gt', ONE, count), 'A'],
    ['0 < count', call('lt', ZERO, count), 'AB'],
    ['count >= 1', call('ge', count, ONE), 'AB'],
    ['x < B OR x > C', call('or', below, call('gt', x, text('C'))), 'A'],
    ['x < B OR y > 1', call('or', below, call('gt', y, ONE)), 'AB'],
    ['NOT x < DATE B', call('not', before), 'A'],
  ])('in %s', (_, condition, open) => expect(openIn(where(call('and', A, condition)))).toBe(open));

  const sides = { left: 1, right: 3, on: [] };
  const join: Relation = { op: 'join', ...sides, matched: 'met' };
  const leftProduct: Relation = { op: 'product', ...sides, paired: 'met' };
  const met = column('met');

  test.each<[string, Expression, Relation, Expression, string]>([
    ['EXISTS', B, join, met, 'AB'],
    ['EXISTS OR y', B, join, call('or', met, y), 'AB'],
    ['NOT EXISTS', below, join, call('not', met), 'A'],
    ['NOT EXISTS on a day', call('eq', x, date('B')), join, call('not', met), 'A'],
    ['NOT EXISTS in a period', before, join, call('not', met), 'AB'],
    ['a join whose column is read', B, join, column('other'), 'AB'],
    ['a product', B, { op: 'product', ...sides }, y, 'AB'],
    ['the pairs of a left product', B, leftProduct, call('coalesce', met), 'AB'],
    ['all rows of a left product', B, leftProduct, call('or', call('and', met, z), y), 'A'],
  ])('in %s', (_, right, joined, condition, open) => {
    const relations = [...rowsWhere(A), filter(0, right), project(2, { other: y }), joined, filter(4, condition)];
    expect(openIn(planOf(relations))).toBe(open);
  });

  const carried = (side: number): JoinerRelation => ({ op: 'carried', side, carry: 0 });
  test.each<['inner' | 'left', JoinerRelation, string]>([
    ['inner', carried(1), 'AB'],
    ['left', carried(1), 'A'],
    ['inner', { op: 'anybody' }, 'A'],
  ])('in a joiner, for the %s pairs with %j', (kind, right, open) => {
    const plan: SignedPlan = {
      identifier: EMAIL,
      sides: [sideOf(BRAND, rowsWhere(A), [], [], 1), sideOf(DOMAIN, rowsWhere(B), [], [], 1)],
      relations: [carried(0), right, { op: 'pair', kind, left: 0, right: 1, on: ONE, order: [], matched: 'met' }],
      statements: planOf([], [], [], { input: 2 }).statements,
    };
    expect(openIn(plan)).toBe(open);
  });
});

test.each<[string, Expression, string[]]>([
  ['x < 1', call('lt', x, ONE), ['lt']],
  ['1 < x', call('lt', ONE, x), ['gt']],
  ['1 = x', call('eq', ONE, x), ['eq']],
  ['x <> 1', call('ne', x, ONE), ['ne']],
  ['x IN (1)', { op: 'in', value: x, list: ['1'] }, ['in']],
  ['x + 1 = 0', call('eq', call('add', x, ONE), ZERO), []],
  ['x = y', call('eq', x, y), []],
  ['y = 1', call('eq', y, ONE), []],
])('the holes of %s', (_, condition, ops) => {
  expect(templateOf(where(condition)).open).toEqual(ops.map((op) => ({ column: 'x', op, constants: ['1'] })));
});

test.each([
  ['min', 1],
  ['max', 1],
  ['sum', 0],
] as const)('%s(x) = 1 has %i holes', (fn, holes) => {
  const grouped: Relation = { op: 'aggregate', input: 0, keys: [], aggregates: [{ name: 'y', fn, value: x }] };
  expect(templateOf(planOf([all, grouped, filter(1, call('eq', y, ONE))])).open).toHaveLength(holes);
});

const counting = (...filters: Expression[]) =>
  planOf(
    [all],
    [],
    filters.map((one) => sum({ fn: 'count', filter: one })),
  );
const audience = (condition: Expression): SignedPlan => ({
  domain: DOMAIN,
  relations: rowsWhere(condition),
  rows: { input: 1, columns: [y] },
});
const searching = (...texts: Expression[]) =>
  planOf(
    [all],
    [],
    texts.map((value) => sum({ fn: 'sketch', value, buckets: 8 })),
  );
const clipping = (input: number) => planOf(rowsWhere(y), [], [], { clipped: { input, weight: 1 } });
const norms: SignedPlan = {
  ...counting(),
  statements: [
    { kind: 'lengths', input: 0, dimensions: [], histograms: [{ of: { fn: 'people' }, edges: ['1'], weight: 1 }] },
  ],
};
const listing = (...list: (string | null)[]) => where({ op: 'in', value: x, list });
const except = (one: Expression, other: Expression) => where(call('and', one, call('not', other)));

test.each<[string, SignedPlan, SignedPlan, boolean]>([
  ['a constant within the limits', where(A), where(B), true],
  ['a constant beyond them', where(A), where(is('D')), false],
  ['its own constant beyond them', listing('D', null), listing('D', null), false],
  ['its own NULL', listing(null), listing(null), true],
  ['a constant beyond the limits for NULL', listing(null), listing('D'), false],
  ['its own exclusion', except(A, is('D')), except(B, is('D')), true],
  ['another exclusion', except(A, B), except(A, is('C')), false],
  ['one value for one hole', counting(A, A), counting(B, B), true],
  ['two values for one hole', counting(A, A), counting(B, A), false],
  ['the norms of an approved sum', counting(), norms, true],
  ['a sum of which only the norms are approved', norms, counting(), false],
  ['one sum twice', counting(y), counting(y, y), false],
  ['an audience within the limits', audience(A), audience(B), true],
  ['an audience beyond them', audience(A), audience(is('D')), false],
  ['one search of two', searching(y, z), searching(z), true],
  ['a further search', searching(y), searching(y, z), false],
  ['its own count of clipped people', clipping(0), clipping(0), true],
  ['no such count', clipping(0), where(y), true],
  ['another such count', clipping(0), clipping(1), false],
])('a Task with %s', (_, approved, asked, isAllowed) => expect(allows(approved, asked)).toBe(isAllowed));

describe('groups', () => {
  test.each<[string, Expression, string[]]>([
    ['x IN (A)', { op: 'in', value: x, list: ['A'] }, ['x']],
    ['x < y', call('lt', x, y), ['x', 'y']],
    ['x = A OR y < z', call('or', A, call('lt', y, z)), ['x']],
    ['y = 1', call('eq', y, ONE), []],
  ])('follow the parameter through %s', (_, condition, open) => {
    const groups = [x, y, z].map((value) => ({ value, cells: ['a'] }));
    expect(templateOf(planOf(rowsWhere(condition), groups)).openGroups.toSorted()).toEqual(open);
  });

  test.each([
    { value: y, cells: ['b', 'a'], byPlan: true, byText: true },
    { value: y, cells: ['a', 'b', 'c'], byPlan: false, byText: true },
    { value: y, cells: ['a', 'c'], byPlan: false, byText: false },
    { value: call('add', x, y), cells: ['c'], byPlan: true, byText: true },
  ])('of a $value.op may be $cells for a and b: $byPlan, and by a text $byText', ({ value, cells, byPlan, byText }) => {
    const by = (own: string[]) =>
      planOf(rowsWhere(A), [
        { value, cells: own },
        { value: z, cells: ['a'] },
      ]);
    expect([false, true].map((isOfText) => allows(by(['a', 'b']), by(cells), [], isOfText))).toEqual([byPlan, byText]);
  });

  test.each([
    { value: y, group: z, edges: ['9001', '9002', '11001'], bins: 'fixed', isAllowed: true },
    { value: y, group: z, edges: ['9000'], bins: 'fixed', isAllowed: false },
    { value: y, group: x, edges: ['9001', '9010'], bins: 'round', isAllowed: true },
    { value: y, group: x, edges: ['9001', '9011'], bins: 'round', isAllowed: false },
    { value: call('multiply', x, y), group: z, edges: ['9011'], bins: 'any', isAllowed: true },
  ])('with $bins bins take the edges $edges: $isAllowed', ({ value, group, edges, bins, isAllowed }) => {
    const cutAt = (own: string[]) =>
      planOf(rowsWhere(A), [{ value: group, cells: ['a'] }], [sum({ fn: 'histogram', value, edges: own })]);
    const approved = cutAt(['9001', '9002', '11001']);
    const template = templateOf(approved);
    expect(template.pieces.at(-1)?.release?.sums.map((one) => template.binsOf(one))).toEqual(['fixed', bins]);
    expect(allows(approved, cutAt(edges))).toBe(isAllowed);
  });

  test.each([
    { fn: 'people', value: x, cells: ['a', 'b'], mayShare: true },
    { fn: 'people', value: x, cells: ['a', 'b', 'c'], mayShare: false },
    { fn: 'people', value: y, cells: ['a', 'b'], mayShare: false },
    { fn: 'count', value: x, cells: ['a', 'b'], mayShare: false },
  ] as const)('$cells of $value.name let $fn take the factor of a sum: $mayShare', ({ fn, value, cells, mayShare }) => {
    const groups = [
      { value, cells: [...cells] },
      { value: z, cells: ['a'] },
    ];
    const withFactor = (sharedFactor: number) =>
      planOf(rowsWhere(A), groups, [
        sum({ fn, filter: y }, '1', { sharedFactor }),
        sum({ fn: 'sum', value: y }, '1', { sharedFactor: 0 }),
      ]);
    expect(allows(withFactor(1), withFactor(0))).toBe(mayShare);
  });
});

test.each<[Partial<Sum>, Partial<Sum>, boolean]>([
  [{ limitedBy: 1 }, { limitedBy: 1 }, true],
  [{ limitedBy: 1 }, {}, true],
  [{ limitedBy: 0 }, { limitedBy: 1 }, false],
  [{}, { limitedBy: 1 }, false],
  [{ sharedBound: 0 }, { sharedBound: 0 }, true],
  [{ sharedBound: 1 }, { sharedBound: 0 }, false],
  [{}, { sharedBound: 0 }, false],
])('a sum that is approved with %j may be tied by %j: %s', (approved, asked, isAllowed) => {
  const tied = (tie: Partial<Sum>) =>
    planOf(
      [all],
      [],
      [sum({ fn: 'people', filter: y }, '1', { sharedBound: 0 }), sum({ fn: 'sum', value: z }, '1', tie)],
    );
  expect(allows(tied(approved), tied(asked))).toBe(isAllowed);
});

describe('people are counted off the grid only above a known bound', () => {
  const table = tablesOf(sqlCatalogue())[0]!;
  const ranged = (name: string, low: number, high: number) => ({
    ...table.columns[0]!,
    name,
    range: { low: String(low), high: String(high) },
  });
  const tables: Table[] = [
    { ...table, name: 'another', columns: [ranged('y', 0, 17)] },
    { ...table, columns: [ranged('z', 0, 13), ranged('y', -11, 5)] },
  ];
  const ofX: Contribution = { fn: 'sum', value: x };
  const ofY: Contribution = { fn: 'sum', value: y };
  const shared = (of: Contribution, length: string): Sum => sum(of, length, { sharedFactor: 0 });
  const counted = (sums: Sum[]) =>
    planOf([all], [], sums, { scaledDown: [{ sums: sums.map((_, i) => i + 1), weight: 1 }] });

  test.each<[string, Sum[], boolean]>([
    ['the approved one', [sum(ofX, '1234')], true],
    ['the next number', [sum(ofX, '1235')], false],
    ['the far end of the range', [sum(ofY, '11')], true],
    ["another table's range", [sum(ofY, '17')], false],
    ['the range, for a count', [sum({ fn: 'count', value: y }, '11')], false],
    ['the product of two ranges', [sum({ fn: 'sum', value: call('multiply', y, z) }, '143')], true],
    ['the rows of its mean times the range', [shared({ fn: 'count' }, '3'), shared(ofY, '33')], true],
    ['other rows times the range', [sum({ fn: 'count' }, '3'), sum(ofY, '33')], false],
    ['a sum times the range', [shared(ofX, '3'), shared(ofY, '33')], false],
    ["the square of a sum's", [sum(ofY, '7'), sum(ofX, '49')], true],
    ["the square of a count's", [sum({ fn: 'count' }, '7'), sum(ofX, '49')], false],
    ['the square of one off the grid', [sum(ofY, '11'), sum(ofX, '121')], false],
  ])('%s', (_, sums, isAllowed) => {
    const approved = counted(sums.map((one) => ({ ...one, length: '1234' })));
    expect(allows(approved, counted(sums), tables)).toBe(isAllowed);
  });
});
