import { expect, test } from 'vitest';
import { isMarked } from '@scs/client/internal/sql/output/values.ts';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { mostPeople, statementResult } from './result.ts';
import type { DerivableAnswer } from './estimate/roll-up.ts';
import type { PrintableStatement } from './printable.ts';
import { anAnswer, aRelease, noised } from './testing/made-up.ts';

const PEOPLE = { values: [100], deviation: 5 };

const countResult = async (answer: DerivableAnswer) => {
  const postgres = await loadPostgres();
  const source = { text: 'SELECT count(*) FROM retail.purchase', name: 'statement' };
  const [statement] = planReport(source, aSqlCatalogue(), postgres).statements;
  return statementResult(statement!, [answer], postgres);
};

test.each([
  [50, '50', 246],
  [0, '0', 196],
  [-195, '0', 196],
  [-250, '0', 196],
])('a count of %i, under noise of 100, is shown as %s and may be up to %i', async (noised, text, high) => {
  const answer = { sums: [PEOPLE, { values: [noised], deviation: 100 }], scaledDown: undefined };
  const shown = (await countResult(answer)).rows[0]![0]!;
  expect(shown).toEqual({ text, interval: { low: 0, high } });
  expect(isMarked(shown)).toBe(true);
});

test('a negative count of the people who were scaled down keeps the width of its interval', async () => {
  const result = await countResult({ sums: [PEOPLE, PEOPLE], scaledDown: { values: [-250], deviation: 100 } });
  expect(result.scaledDown).toEqual({ value: 0, interval: { low: 0, high: 196 } });
});

test('a count that adds up four stored cells has twice the noise of one', async () => {
  const cells = (value: number, deviation: number) => ({ values: [value, value, value, value], deviation });
  const result = await countResult({
    sums: [cells(100, 5), cells(1000, 100)],
    scaledDown: undefined,
    bounds: [1, 10],
    rollUp: { members: [[0, 1, 2, 3]], maxNorms: [1, 10], hiddenPeople: 0 },
  });
  expect(result.rows[0]![0]).toEqual({ text: '4000', interval: { low: 3608, high: 4392 } });
});

const resultOf = async (text: string, answer: DerivableAnswer, flags: Partial<PrintableStatement> = {}) => {
  const postgres = await loadPostgres();
  const catalogue = withTableFile(
    'table: visit\ncolumns: { ward: { values: [a, b], nullable: false } }',
    'visit.yaml',
    'Usage',
  );
  const [statement] = planReport({ text, name: 'statement' }, catalogue, postgres).statements;
  return statementResult(
    { ...statement!, refinesCells: true, allowsForSelection: true, statesBounds: true, ...flags },
    [answer],
    postgres,
  );
};
const BY_WARD = 'SELECT ward, count(*) FROM visit GROUP BY 1';

test.each([
  [null, false],
  [11, true],
])('a cell of %s people is suppressed, and is called faint: %s', async (people, hasFaintCells) => {
  const cells = noised([1000, people], 10);
  const result = await resultOf(BY_WARD, anAnswer([cells, cells], { release: aRelease(10), clipped: noised([3], 10) }));
  expect(result).toMatchObject({
    cells: 2,
    suppressed: [['b']],
    hasFaintCells,
    clipped: { value: 3 },
    scaledDown: undefined,
    columns: [
      { key: 0, noised: false },
      { key: undefined, noised: true, noiseOnly: false },
    ],
  });
  expect(result.rows).toEqual([[{ text: 'a' }, { text: '1000', interval: { low: 980, high: 1020 } }]]);
});

test.each([
  [true, { text: '1000', interval: { low: 980, high: 1020 } }],
  [false, undefined],
])('a statement that states its bounds (%s) has the clipped value %j', async (statesBounds, clipped) => {
  const cells = noised([500, 1000], 10);
  const { columns, rows } = await resultOf(`${BY_WARD} ORDER BY 1`, anAnswer([cells, cells], { bounds: [2, 3] }), {
    statesBounds,
  });
  expect([columns[0]!.bounds, columns[1]!.bounds?.[0]!.bound, columns[1]!.noiseOnly]).toEqual([
    undefined,
    clipped && 3,
    true,
  ]);
  expect(rows[1]!.map((value) => value.clipped)).toEqual([undefined, clipped]);
});

test('without noise a rank is exact, and only numbers have intervals', async () => {
  const cells = noised([500, null]);
  const { rows, ranking } = await resultOf(
    'SELECT rank() OVER (ORDER BY count(*)), count(*) > 5, nullif(count(*), 500), 7 FROM visit GROUP BY ward',
    anAnswer([cells, cells]),
  );
  expect([rows, ranking]).toEqual([
    [[{ text: '1', interval: { low: 1, high: 1 } }, { text: 't' }, { text: null }, { text: '7' }]],
    undefined,
  ]);
});

test('a statement that fails on its noised cells says so', async () => {
  await expect(resultOf('SELECT sqrt(count(*) - 101) FROM visit', anAnswer([PEOPLE, PEOPLE]))).rejects.toMatchObject({
    code: 'SqlFailed',
  });
});

test('of several counts of clipped people, the largest is shown', () => {
  expect(mostPeople([noised([5]), undefined, noised([9]), noised([7])])!.value).toBe(9);
});
