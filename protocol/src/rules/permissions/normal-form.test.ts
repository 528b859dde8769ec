/** C5: two plans have the same parts only if they ask the same. */
import { describe, expect, test } from 'vitest';
import type { SignedPlan } from '../../sql/encoding.ts';
import type { Constant, Expression } from '../../sql/plan-expressions.ts';
import type { Contribution, Relation, SumsStatement } from '../../sql/plan.ts';
import { attributionPlan, reachPlan } from '../../testing/sql/sql-join.ts';
import {
  call,
  column,
  constant,
  DOMAIN,
  filter,
  integer,
  planOf,
  project,
  scan,
  sum,
  text,
} from '../../testing/sql/sql.ts';
import { normalFormOf } from './normal-form.ts';

const x = column('x');
const y = column('y');
const NULL = constant('text', null);
const both = scan('x', 'y');
const piecesOf = (plan: SignedPlan) => normalFormOf(plan, (name) => name === 'x', { audience: {} }).pieces;
const digestsOf = (plan: SignedPlan): string[] => [
  ...new Set(piecesOf(plan).flatMap(({ parts }) => parts.map(({ id }) => id.slice(0, 6)))),
];
const where = (condition: Expression, relations = [both]) =>
  planOf([...relations, filter(relations.length - 1, condition)]);
const lookup = (value: Expression, from: Constant[], to = from): Expression => ({
  op: 'lookup',
  type: 'text',
  value,
  from,
  to,
});
const named = (keys: Constant[]) => call('coalesce', lookup(y, keys), text('(other)'));
const orNull = (...rest: Expression[]) => call('case', call('isNull', y), NULL, ...rest);
const by = (value: Expression, cells: Constant[] = ['a', '(other)']) => planOf([both], [{ value, cells }]);
const sketch = sum({ fn: 'sketch', value: y, buckets: 8 });
const total = sum({ fn: 'sum', value: x });

describe('the digests are those that clients of release 6 look for', () => {
  const sides = [scan('x'), scan('y')];
  const pair = { left: 0, right: 1, on: [{ left: 'x', right: 'y' }] };
  const flagged = call('and', column('z'), y);
  const window: Relation = {
    op: 'window',
    input: 0,
    partition: [x, y],
    order: [{ value: y, descending: true, nullsFirst: false }],
    functions: [{ name: 'z', fn: 'sum', value: x, frame: { start: null, end: 0, peers: false } }],
  };
  const grouped: Relation = {
    op: 'aggregate',
    input: 0,
    keys: ['y'],
    aggregates: [{ name: 'z', fn: 'sum', value: x, filter: y }],
  };
  const carried = { op: 'carried', side: 0, carry: 0, vault: 'n' } as const;
  const sums = [total, total, sum({ fn: 'people', filter: y }), sum({ fn: 'histogram', value: y, edges: ['1'] })];

  test.each<[string, SignedPlan, string]>([
    [
      'conditions',
      where(call('or', call('and', call('ge', x, integer(1)), y), call('gt', y, integer(2)))),
      'fd4460 b59f33 aa76ed 0303fc',
    ],
    [
      'a list',
      where({ op: 'in', value: { op: 'datePart', part: 'dow', value: x }, list: ['2', '1', '3'] }),
      'fd4460 b59f33 aa76ed d5f1ee',
    ],
    ['several sums', planOf([both], [], sums), 'fd4460 b59f33 aa76ed a4425f bafcdf bd870a d7ce51 cb428c 07c61f 7db27c'],
    [
      'another table',
      { ...planOf([{ op: 'scan', table: 't', columns: ['x'] }]), tables: ['t'] },
      'fd4460 236aed c3f4f7 1747f0',
    ],
    ['everybody', planOf([{ op: 'anybody' }]), 'fd4460 e757be'],
    ['an aggregate', where(flagged, [both, grouped]), 'fd4460 b59f33 aa76ed 8f5a39'],
    ['a window', where(flagged, [both, window]), 'fd4460 b59f33 aa76ed ab0633'],
    ['a join', where(flagged, [...sides, { op: 'join', ...pair, matched: 'z' }]), 'fd4460 b59f33 aa76ed 72436c'],
    ['a product', where(x, [...sides, { op: 'product', ...pair }]), 'fd4460 b59f33 aa76ed 4c001a'],
    [
      'a limited left product',
      where(flagged, [...sides, { op: 'product', ...pair, limit: 2, paired: 'z' }]),
      'fd4460 b59f33 aa76ed 8d4fbc 118b3b',
    ],
    ['a search', planOf([both], [], [sketch]), 'fd4460 b59f33 aa76ed d96f10'],
    ['found keys', by(orNull(named(['a']))), 'fd4460 b59f33 aa76ed d96f10 9e063b'],
    ['rows', { domain: DOMAIN, relations: [both], rows: { input: 0, columns: [y, x] } }, 'fd4460 b59f33 aa76ed e41686'],
    ['a join of Vaults', attributionPlan(), '8dc93a 1e7e17 892a73 fd4460 3c30da e9b0b9 3f4a12 fa146b 854924'],
    ["a Vault's name", { ...reachPlan(), relations: [{ op: 'anybody' }, carried] }, 'fd4460 d70fd8'],
    ['everybody in a join', { ...reachPlan(), relations: [carried, { op: 'anybody' }] }, 'fd4460 a78cd3'],
  ])('for %s', (_, plan, digests) => expect(digestsOf(plan).join(' ')).toBe(digests));
});

test.each([
  ['and', 'and', true],
  ['or', 'or', true],
  ['eq', 'eq', true],
  ['ne', 'ne', true],
  ['same', 'same', true],
  ['add', 'add', true],
  ['multiply', 'multiply', true],
  ['lt', 'gt', true],
  ['le', 'ge', true],
  ['lt', 'ge', false],
  ['lt', 'lt', false],
  ['divide', 'divide', false],
] as const)('x %s y is y %s x: %s', (one, other, isSame) => {
  expect(digestsOf(where(call(one, x, y))).at(-1) === digestsOf(where(call(other, y, x))).at(-1)).toBe(isSame);
});

test('names, the nesting of conditions and the order of groups make no difference', () => {
  const groups = [x, y].map((value) => ({ value, cells: ['a'] }));
  const nested = planOf([both, filter(0, call('and', x, call('and', y, NULL)))], groups);
  const apart = [both, project(0, { x, y, z: NULL }), filter(1, column('z')), filter(2, y), filter(3, x)];
  expect(digestsOf(planOf(apart, groups.toReversed()))).toEqual(digestsOf(nested));
});

test('a field that a later release adds makes a difference', () => {
  const later: object = { sampled: true };
  const groupsOf = (changes: object) => piecesOf(planOf([both], [], [], changes)).at(-1)?.release?.groups.id;
  const sumOf = (changes: object) =>
    piecesOf(planOf([both], [], [{ ...total, ...changes }])).at(-1)?.release?.sums[1]?.term.id;
  expect(groupsOf(later)).not.toBe(groupsOf({}));
  expect(sumOf(later)).not.toBe(sumOf({}));
});

const searchesIn = (plan: SignedPlan): string[] =>
  piecesOf(plan).flatMap(({ searched = [] }) => searched.flatMap(({ reads }) => reads));

test.each<[string, Expression]>([
  ['another function', call('coalesce', call('isNull', y), NULL, named(['a']))],
  ['a test of another column', call('case', call('isNull', x), NULL, named(['a']))],
  ['a name for NULL', call('case', call('isNull', y), text('a'), named(['a']))],
  ['a further branch', orNull(named(['a']), x, x)],
  ['no fallback', orNull(call('coalesce', lookup(y, ['a'])))],
  ['another fallback', orNull(call('coalesce', lookup(y, ['a']), text('a')))],
  ['a further fallback', orNull(call('coalesce', lookup(y, ['a']), text('(other)'), x))],
  ['further branches and fallbacks', orNull(call('coalesce', lookup(y, ['a']), text('(other)'), x, x), x, x)],
  ['the least of both', orNull(call('least', lookup(y, ['a']), text('(other)')))],
  ['keys that are merged', orNull(call('coalesce', lookup(y, ['a', 'b'], ['a', 'a']), text('(other)')))],
])('a group with %s is not one of found keys', (_, value) => expect(searchesIn(by(value))).toEqual([]));

test.each<[Constant[], boolean]>([
  [['a', 'b'], true],
  [['a', 'b', 'c'], false],
  [['a', 'b', '(other)'], false],
  [['a', 'b', null], false],
])('the found keys %j leave the same cells as any others: %s', (keys, areFree) => {
  const plan = by(orNull(named(keys)), ['a', 'b', '(other)', null]);
  const { cells } = piecesOf(plan).at(-1)!.release!.dimensions[0]!;
  expect([...cells]).toEqual(areFree ? ['(other)', null] : [expect.stringMatching(/^[0-9a-f]{64}$/)]);
});

const people = sum({ fn: 'people' });
test.each<[string, Partial<SumsStatement> & { sampled?: true }, string[]]>([
  ['nothing else', {}, ['y']],
  ['groups', { dimensions: [{ value: x, cells: ['a'] }] }, []],
  ['an unknown field', { sampled: true }, []],
  ['groups and an unknown field', { dimensions: [{ value: x, cells: ['a'] }], sampled: true }, []],
  ['a count of other rows', { clipped: { input: 0, weight: 1 } }, []],
  ['a count of clipped people', { scaledDown: [{ sums: [1], weight: 1 }] }, []],
  ['a further sum', { sums: [people, sketch, total] }, []],
  ['a filter', { sums: [people, sum({ ...sketch.of, filter: x })] }, []],
  ['another bound', { sums: [people, { ...sketch, length: '2' }] }, []],
  ['a shared factor', { sums: [people, { ...sketch, sharedFactor: 0 }] }, []],
])('a sketch is a mere search for keys only by itself: with %s', (_, changes, searched) => {
  expect(searchesIn(planOf([both], [], [sketch], changes))).toEqual(searched);
});

const weights = lookup(y, ['a'], ['2']);
const weight = call('coalesce', weights);
test.each<[string, Expression, Contribution, boolean]>([
  ['weights', weight, { fn: 'count' }, true],
  ['weighted values', call('multiply', x, weight), total.of, true],
  ['values plus weights', call('add', x, weight), total.of, false],
  ['weights with a fallback', call('coalesce', weights, x), { fn: 'count' }, false],
  ['a function of weights', call('abs', weights), { fn: 'count' }, false],
  ['weights by something that is no group', call('coalesce', lookup(x, ['a'])), { fn: 'count' }, false],
  ['a part of a group', call('coalesce', { op: 'datePart', part: 'day', value: y }), { fn: 'count' }, false],
])("only cells' weights are no part of a sum: %s", (_, value, plain, isSame) => {
  const groups = [y, NULL].map((group) => ({ value: group, cells: ['a'] }));
  const partOf = (of: Contribution) => digestsOf(planOf([both], groups, [sum(of)])).at(-1);
  expect(partOf({ fn: 'sum', value }) === partOf(plain)).toBe(isSame);
});

test.each<[number[], number[]]>([
  [[], [0.5]],
  [[0], [1, 0.5]],
  [[1], [7, 0.5]],
  [[2], [8, 9, 0.5]],
  [[4], [0.25, 0.5]],
])('a count of the people clipped in the sums %j tells who is above %j', (indices, bounds) => {
  const shared = ['8', '9'].map((length) => sum(total.of, length, { sharedFactor: 0 }));
  const sums = [sum(total.of, '7'), ...shared, sum(total.of, '0.25'), sum({ fn: 'count' }, '0.5')];
  const { release } = piecesOf(planOf([both], [], sums, { scaledDown: [{ sums: indices, weight: 1 }] })).at(-1)!;
  expect(release?.sums.flatMap(({ counted }) => counted)).toEqual(bounds);
});

test('a dimension that looks like found keys, but has no lookup, keeps its cells', () => {
  const listed: Expression = { op: 'in', value: y, list: ['a'] };
  const { release } = piecesOf(by(orNull(call('coalesce', listed, text('(other)'))))).at(-1)!;
  expect(release?.dimensions[0]?.cells).toEqual(new Set(['a', '(other)']));
});

test('each histogram of norms is a release of its own', () => {
  const histograms = [x, y].map((value) => ({ of: { fn: 'sum' as const, value }, edges: ['1'], weight: 1 }));
  const pieces = piecesOf({
    ...planOf([both]),
    statements: [{ kind: 'lengths', input: 0, dimensions: [], histograms }],
  });
  expect(pieces.flatMap(({ release }) => release?.sums.length ?? [])).toEqual([1, 1]);
});
