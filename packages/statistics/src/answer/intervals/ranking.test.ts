import { expect, test } from 'vitest';
import type { Cell } from '../estimate/cells.ts';
import { anEvaluation, type CellRow } from '../testing/an-evaluation.ts';
import { aBias, aMeasure, aSum, aValue } from '../testing/made-up.ts';
import { rankingOf, withRivals, type Ranking } from './ranking.ts';
import { valuesIn } from './simulation.ts';

const ranked = (limit: number) => (rows: CellRow[]) =>
  rows
    .toSorted((a, b) => b.shown0 - a.shown0)
    .slice(0, limit)
    .map(({ key0 }, i) => [key0, i + 1] as const);
const PEOPLE = [aMeasure('count', [0])];
const leaders = { a: [aValue(1000, 1)], b: [aValue(500)] };

test('a statement without ranks or a cut has no ranking', () => {
  expect(rankingOf(anEvaluation(leaders, ranked(9)))).toBeUndefined();
});

test.each([
  ['clear', [aValue(5, 4)], []],
  ['mostly noise', [aValue(5, 6)], [{ row: 2, column: 1, reason: 'noise' }]],
  ['suppressed', undefined, [0, 1].map((row) => ({ row, column: 1, reason: 'rival' }))],
])('a third cell that is %s opens the ranks that it puts in doubt', (_, c, openRanks) => {
  expect(rankingOf(anEvaluation({ ...leaders, c }, ranked(9), { clauses: { isRank: () => true } }))).toEqual({
    openRanks,
    uncertainRows: undefined,
    hasHiddenRival: false,
  });
});

test.each<[string, Cell['values'], Partial<Ranking>]>([
  ['passes in 4 draws', [aValue(404.5, 96)], {}],
  ['passes in 5 draws', [aValue(405.5, 96)], { uncertainRows: [1] }],
  ['is suppressed', undefined, { uncertainRows: [1], hasHiddenRival: true }],
  ['lost too little', [aValue(400, 1, { bias: aBias(50, 99) })], {}],
  ['lost enough', [aValue(400, 1, { bias: aBias(50, 101) })], { uncertainRows: [1], hasClippedRival: true }],
  [
    'lost any amount',
    [aValue(10, 1, { bias: aBias(0, 0, [Infinity]) })],
    { uncertainRows: [1], hasClippedRival: true },
  ],
])('a top two is judged beside a third cell that %s', (_, c, expected) => {
  expect(rankingOf(anEvaluation({ ...leaders, c }, ranked(2), { clauses: { isTopList: true } }))).toEqual({
    openRanks: [],
    uncertainRows: [],
    hasHiddenRival: false,
    ...expected,
  });
});

test.each([
  [9, {}],
  [2, { d: [aValue(100, 10)] }],
])('a LIMIT %i that a suppressed cell has too few people to upset is certain', (limit, more) => {
  expect(
    rankingOf(
      anEvaluation({ ...leaders, c: undefined, ...more }, ranked(limit), {
        measures: PEOPLE,
        clauses: { isTopList: true },
      }),
    ),
  ).toEqual({ openRanks: [], uncertainRows: [], hasHiddenRival: false });
});

test.each([
  [{}, 220],
  [{ isJoined: true }, 30_000],
  [{ sums: [aSum('people', { maxNorm: 2 })] }, 30_000],
])('with %j, a rival has up to %i people, and any mean', (aggregate, people) => {
  const { cells, statement } = anEvaluation(
    { a: [aValue(300, 5), aValue(-400)], b: [aValue(200, 10), aValue(NaN)], c: undefined },
    () => [],
    { measures: [...PEOPLE, aMeasure('mean', [0, 1])], aggregate },
  );
  const rivals = withRivals(cells, statement.aggregates).map((filled) =>
    valuesIn(filled)
      .slice(4)
      .map(({ value }) => value),
  );
  expect(rivals.map(([count]) => count)).toEqual([people, -people, 1, 1, people, -people, people, people]);
  expect(rivals.map(([, mean]) => mean)).toEqual([1, 1, 40_000, -40_000, 40_000, 40_000, 40_000, -40_000]);
});
