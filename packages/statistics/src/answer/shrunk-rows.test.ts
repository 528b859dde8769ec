import { expect, test } from 'vitest';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { seededNormal } from '../numbers/gaussian.ts';
import { total } from '../numbers/total.ts';
import { seriesShifts } from './estimate/shrinkage.ts';
import { statementResult, type StatementResult } from './result.ts';
import { anAnswer, aRelease, noised } from './testing/made-up.ts';

const postgres = await loadPostgres();
const TABLE = `table: visit
rows: one-per-subject
columns:
  ward: { values: [a, b, c, d, e, f], nullable: false }
  kind: { values: [x, y, z], nullable: false }
  age: { type: integer, range: [0, 59], nullable: false }
  day: { type: date, nullable: false }`;
const catalogue = withTableFile(TABLE, 'visit.yaml', 'Usage');
const DEVIATION = 20;
const N = 'count(DISTINCT subject)';
const MONTH = "date_trunc('month', day)";
const YEAR = "FROM visit WHERE day BETWEEN '2024-01-01' AND '2024-12-31'";
const SERIES = `SELECT ${MONTH}, ${N} ${YEAR} GROUP BY 1 ORDER BY 1`;
const TWO_WAY = `SELECT ward, kind, ${N} FROM visit GROUP BY 1, 2`;

type People = (cell: number) => number | null;
const noisedAround = (truth: People, seed = 1): People => {
  const normal = seededNormal(seed);
  return (cell) => (truth(cell) === null ? null : Math.round(truth(cell)! + DEVIATION * normal()));
};
const FLAT: People = () => 500;

const resultOf = (text: string, people: People, { showsClearSums = true, showsFaintCells = true } = {}) => {
  const statement = planReport({ text, name: 'statement' }, catalogue, postgres).statements[0]!;
  const flags = { refinesCells: true, allowsForSelection: true, statesBounds: true, showsFaintCells };
  const answers = statement.aggregates.map(({ dimensions }) => {
    const length = dimensions.reduce((count, { cells }) => count * cells.length, 1);
    const counts = noised(
      Array.from({ length }, (_, cell) => people(cell)),
      DEVIATION,
    );
    return anAnswer([counts], { release: { ...aRelease(100), showsClearSums } });
  });
  return statementResult({ ...statement, ...flags }, answers, postgres);
};
const shiftsIn = ({ rows }: StatementResult, column = -1): number[] =>
  rows.map((row) => row.at(column)!).map(({ text, raw }) => Number(text) - Number(raw ?? text));

test.each([
  ['a series', SERIES, FLAT, []],
  ['a series with a jump and a gap', SERIES, (cell: number) => (cell === 3 ? null : cell === 8 ? 590 : 500), []],
  ['a two-way table', TWO_WAY, (cell: number) => 300 * (1 + (cell % 3)), [0, 1]],
  ['a two-way table with gaps', TWO_WAY, (cell: number) => (cell % 7 === 0 ? null : 400), [0, 1]],
])('%s moves by at most a deviation, within unchanged intervals and totals', (_, text, truth, keyColumns) => {
  for (let seed = 1; seed <= 10; seed++) {
    const result = resultOf(text, noisedAround(truth, seed));
    const before = resultOf(text, noisedAround(truth, seed), { showsClearSums: false });
    const restored = result.rows.map((row) => row.map(({ raw, ...value }) => ({ ...value, text: raw ?? value.text })));
    expect(restored).toEqual(before.rows);

    const shifts = shiftsIn(result);
    expect(shifts.some(Boolean) && shifts.every(Number.isInteger)).toBe(true);
    expect(Math.max(...shifts.map(Math.abs))).toBeLessThanOrEqual(DEVIATION);
    for (const { text: shown, interval } of result.rows.map((row) => row.at(-1)!))
      expect(interval!.low <= Number(shown) && Number(shown) <= interval!.high).toBe(true);
    const margins = keyColumns.flatMap((column) => [
      ...Map.groupBy(shifts, (_shift, row) => result.rows[row]![column]!.text).values(),
    ]);
    expect([shifts, ...margins].filter((margin) => total(margin) !== 0)).toEqual([]);
  }
});

test('a computed column follows from the shrunk cells', () => {
  const text = `SELECT ${MONTH}, ${N}, sum(${N}) OVER (ORDER BY ${MONTH}) ${YEAR} GROUP BY 1 ORDER BY 1`;
  const result = resultOf(text, noisedAround(FLAT));
  const shifts = shiftsIn(result, 1);
  expect(shifts.some(Boolean)).toBe(true);
  expect(shiftsIn(result)).toEqual(shifts.map((_, row) => total(shifts.slice(0, row + 1))));
});

test('the totals of ROLLUP stay, although they are a series', () => {
  const result = resultOf(
    `SELECT ${MONTH}, kind, ${N} ${YEAR} GROUP BY ROLLUP (1, 2) ORDER BY 1, 2`,
    noisedAround(FLAT),
  );
  const kinds = result.rows.filter((row) => row[2]!.raw !== undefined).map((row) => row[1]!.text);
  expect(new Set(kinds)).toEqual(new Set(['x', 'y', 'z']));
});

test.each([
  ['a list of categories', `SELECT ward, ${N} FROM visit GROUP BY 1`, {}],
  ['a top list', `SELECT ${MONTH}, ${N} ${YEAR} GROUP BY 1 ORDER BY 2 DESC LIMIT 5`, {}],
  ['rows that a noised number chose', `SELECT ${MONTH}, ${N} ${YEAR} GROUP BY 1 HAVING ${N} > 100`, {}],
  ['a preliminary question', SERIES, { showsFaintCells: false }],
  ['a result of protocol version 10', SERIES, { showsClearSums: false }],
])('%s is not shrunk', (_, text, flags) =>
  expect(shiftsIn(resultOf(text, noisedAround(FLAT), flags)).filter(Boolean)).toEqual([]),
);

test('earlier periods pull no harder than later ones', () => {
  const values = [500, 530, 480, 510, 640, 620, 660, 600];
  const shiftsOf = (series: readonly number[]): number[] =>
    seriesShifts(series.map((value, column) => ({ value, deviation: DEVIATION, row: 0, column })));
  expect(shiftsOf(values.toReversed()).toReversed()).toEqual(shiftsOf(values).map((shift) => expect.closeTo(shift, 6)));
});

const DECADES = `SELECT age / 10 * 10, ${N} FROM visit GROUP BY 1`;
test.each([
  ['the first and last months', SERIES, [0, 1, 11], true],
  ['the last decades', DECADES, [4, 5], true],
  ['a month between others', SERIES, [0, 5], undefined],
  ['the last ward', `SELECT ward, ${N} FROM visit GROUP BY 1`, [5], undefined],
  ['the first months by name', `SELECT to_char(day, 'YYYY-MM'), ${N} ${YEAR} GROUP BY 1`, [0, 1], true],
  ...[
    'CASE WHEN age >= 57 THEN 57 WHEN age >= 50 THEN 50 ELSE 0 END',
    '10 * CASE WHEN age >= 57 THEN 2 WHEN age >= 50 THEN 1 ELSE 0 END',
    "CASE ward WHEN 'a' THEN 1 WHEN 'b' THEN 2 ELSE 3 END",
    "CASE WHEN extract(month FROM day) < 3 THEN 'a' ELSE 'b' END",
    'extract(month FROM day) > 1',
    'greatest(age / 10, 2)',
  ].map((key): [string, string, number[], undefined] => [
    `the first rows of ${key}`,
    `SELECT ${key}, ${N} ${YEAR} GROUP BY 1`,
    [0],
    undefined,
  ]),
  ['all decades', DECADES, [0, 1, 2, 3, 4, 5], undefined],
])('%s are told from a gap, or taken for one', (_, text, hidden, expected) =>
  expect(resultOf(text, (cell) => (hidden.includes(cell) ? null : 500)).hidesOnlyOuterCells).toBe(expected),
);
