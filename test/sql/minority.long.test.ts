/** Intervals where noise hides a few people who hold most of a sum. */
import { expect, test } from 'vitest';
import { roundHeaviest } from '@scs/ingest/staging';
import { lowestHeaviest } from '@scs/statistics/internal/answer/testing/made-up.ts';
import { total } from '@scs/statistics/numbers';
import { snapshotOfRows } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { seededRandom } from './purchases.ts';
import { askedOften, labCatalogue } from './types/lab-values.ts';

/** One person in twenty has so many rows, each with so many times the usual value. */
const MINORITIES = {
  values: { count: 1, times: 30 },
  rows: { count: 30, times: 1 },
  'rows with higher values': { count: 30, times: 1.5 },
  'rows with far higher values': { count: 30, times: 2.3 },
  'rows with lower values': { count: 30, times: 0.2 },
  'of both': { count: 20, times: 10 },
  none: { count: 1, times: 1 },
};
type Minority = keyof typeof MINORITIES;

/** The declarations that `table new` would propose for these people's records. */
const declaredFor = (records: readonly (readonly { 'lab.result.creatinine': number }[])[]) => ({
  ofRows: roundHeaviest(lowestHeaviest(records.map(({ length }) => length))),
  ofValues: roundHeaviest(
    lowestHeaviest(records.map((rows) => total(rows.map((row) => row['lab.result.creatinine'])))),
  ),
});

/** A number for `shape` is the index of a power law. */
const asked = async (column: string, people: number, shape: Minority | number, range: string, rows = 'many') => {
  const { int } = seededRandom(people);
  const records = Array.from({ length: people }, (_, subject) => {
    const isPowerLaw = typeof shape === 'number';
    const { count, times } = MINORITIES[isPowerLaw || subject % 20 > 0 ? 'none' : shape];
    const usual = isPowerLaw ? 100 * (people / (subject + 0.5)) ** (1 / shape) : int(70, 130);
    return Array.from({ length: count }, () => ({ subject, 'lab.result.creatinine': Math.round(times * usual) }));
  });
  using snapshot = await snapshotOfRows(labCatalogue(), records.flat());
  const catalogue = labCatalogue({ rows, range, ...declaredFor(records) });
  const { columns, answers } = await askedOften(`SELECT ${column} FROM result`, snapshot, 100, catalogue);
  const { truth } = columns[0]!;
  // Without maxRows, nothing limits a minority that may hold nearly all. The answer then warns.
  const silentMisses = answers.filter(
    ({
      result: {
        rows: [row],
        scaling,
      },
    }) => {
      const { low, high } = row![0]!.interval!;
      return !scaling?.unchecked && (truth < low || truth > high);
    },
  );
  return { ...columns[0]!, heldOrWarned: 1 - silentMisses.length / answers.length };
};

// A bin has a noise of about 12 people here, and of 66 under the default budget in two Vaults.
test.each<[string, number, Minority, string]>([
  ['sum(creatinine)', 120, 'values', ''],
  ['sum(creatinine)', 200, 'values', ''],
  ['sum(creatinine)', 500, 'values', '[0, 50]'],
  ['sum(creatinine)', 1000, 'values', ''],
  ['sum(creatinine)', 2000, 'values', ''],
  ['avg(creatinine)', 300, 'values', ''],
  ['count(*)', 200, 'rows', ''],
  ['count(*)', 500, 'rows', ''],
  ['count(*)', 1000, 'rows', ''],
  ['sum(creatinine)', 500, 'rows', '[0, 2]'],
  ['avg(creatinine)', 500, 'rows with higher values', '[0, 2]'],
  ['sum(creatinine)', 500, 'rows with far higher values', '[0, 5]'],
  ['avg(creatinine)', 500, 'rows with far higher values', '[0, 5]'],
  ['avg(creatinine)', 500, 'rows with lower values', '[0, 2]'],
  ['sum(creatinine)', 1500, 'of both', ''],
])(
  'the interval of %s of %i people holds a minority with more %s, or warns',
  { timeout: 120_000 },
  async (...terms) => {
    expect((await asked(...terms)).heldOrWarned).toBeGreaterThanOrEqual(0.85);
  },
);

test.each([
  ['sum(creatinine)', 1.5, '', 'many', 0.9],
  ['sum(creatinine)', 1.2, '', 'many', 0.85],
  ['avg(creatinine)', 1.5, '[0, 1000]', 'one-per-subject', 0.9],
])('the interval of %s holds a power law of index %d', { timeout: 120_000 }, async (...terms) => {
  const [column, index, range, rows, least] = terms;
  expect((await asked(column, 3000, index, range, rows)).coverage).toBeGreaterThanOrEqual(least);
});

test.each([
  ['sum(creatinine)', 1000, '', 'many'],
  ['sum(creatinine)', 2000, '', 'many'],
  ['count(*)', 1000, '', 'many'],
  ['sum(creatinine)', 500, '[0, 2]', 'one-per-subject'],
  ['count(*)', 200, '', 'one-per-subject'],
])('%s of %i people with the range %j and rows %s stays tight', { timeout: 120_000 }, async (...terms) => {
  const [column, people, range, rows] = terms;
  const { halfWidth, truth } = await asked(column, people, 'none', range, rows);
  expect(halfWidth / truth).toBeLessThan(0.15);
});

/** Asks a statement of people whose rows are pairs of a value and an age. */
const askedOf = async (text: string, people: number, rowsOf: (subject: number) => number[][]) => {
  const records = Array.from({ length: people }, (_, subject) =>
    rowsOf(subject).map(([value, age]) => ({ subject, 'lab.result.creatinine': value!, 'lab.result.age': age! })),
  );
  using snapshot = await snapshotOfRows(labCatalogue(), records.flat());
  return await askedOften(text, snapshot, 40, labCatalogue({ rows: 'many', range: '', ...declaredFor(records) }));
};

test('a ratio per person keeps the allowance for a minority with many rows', { timeout: 120_000 }, async () => {
  const { columns } = await askedOf(
    'SELECT count(*), count(*)::numeric / count(DISTINCT subject) FROM result WHERE age IN (20, 21, 22) GROUP BY age ORDER BY age',
    400,
    (subject) => Array.from({ length: subject % 20 > 0 ? 1 : 30 }, () => [100, 20 + (subject % 3)]),
  );
  for (const { coverage } of columns) expect(coverage).toBeGreaterThanOrEqual(0.85);
});

test("a change of unit keeps a small cell's allowance for heavy people", { timeout: 120_000 }, async () => {
  const { int } = seededRandom(1);
  // All people are in the first cell, and those who return spread over the others.
  const { answers } = await askedOf(
    'SELECT sum(creatinine), sum(creatinine) / 100 FROM result WHERE age < 36 GROUP BY age ORDER BY age DESC',
    20_000,
    (subject) =>
      Array.from({ length: Math.floor((20_000 / (subject + 20)) ** 0.7) || 1 }, (_, row) => [
        Math.round(3000 / int(10, 100)),
        row === 0 ? 18 : int(19, 35),
      ]),
  );
  const ends = answers.map(({ result }) => result.rows[0]!.map(({ interval }) => interval!.high));
  for (const [plain, divided] of ends) expect(100 * divided!).toBeGreaterThan(0.99 * plain!);
});
