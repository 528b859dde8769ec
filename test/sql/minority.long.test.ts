/** Intervals where noise hides a few people who hold most of a sum. */
import { expect, test } from 'vitest';
import { snapshotOfRows } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { seededRandom } from './purchases.ts';
import { askedOften, labCatalogue } from './types/lab-values.ts';

type Minority = 'values' | 'rows' | 'rows with higher values' | 'of a power law' | 'none';

/** One person in twenty has 30 times the usual value, or as many rows. The law's index is 1.5. */
const asked = async (column: string, people: number, minority: Minority, range: string, rows = 'many') => {
  const { int } = seededRandom(people);
  const records = Array.from({ length: people }, (_, subject) => {
    const kind = subject % 20 === 0 ? minority : 'none';
    const usual = minority === 'of a power law' ? 100 * (people / (subject + 0.5)) ** (1 / 1.5) : int(70, 130);
    const times = kind === 'values' ? 30 : kind === 'rows with higher values' ? 1.5 : 1;
    const record = { subject, 'lab.result.creatinine': Math.round(times * usual) };
    return Array.from({ length: kind.startsWith('rows') ? 30 : 1 }, () => record);
  });
  using snapshot = await snapshotOfRows(labCatalogue(), records.flat());
  const catalogue = labCatalogue({ rows, range });
  return (await askedOften(`SELECT ${column} FROM result`, snapshot, 100, catalogue)).columns[0]!;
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
])('the interval of %s of %i people holds a minority with more %s', { timeout: 120_000 }, async (...terms) => {
  expect((await asked(...terms)).coverage).toBeGreaterThanOrEqual(0.85);
});

test.each([
  ['sum(creatinine)', '', 'many'],
  ['avg(creatinine)', '[0, 1000]', 'one-per-subject'],
])('the interval of %s holds a tail without a variance', { timeout: 120_000 }, async (column, range, rows) => {
  expect((await asked(column, 3000, 'of a power law', range, rows)).coverage).toBeGreaterThanOrEqual(0.9);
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
