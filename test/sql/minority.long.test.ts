/** Intervals where noise hides a few people who hold most of a sum. */
import { expect, test } from 'vitest';
import { snapshotOfRows } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { seededRandom } from './purchases.ts';
import { askedOften, labCatalogue } from './types/lab-values.ts';

type Minority = 'values' | 'rows' | 'none';

/** One person in twenty has 30 times the usual value, or as many rows. */
const asked = async (column: string, people: number, minority: Minority, range: string) => {
  const { int } = seededRandom(people);
  const records = Array.from({ length: people }, (_, subject) => {
    const times = (kind: Minority): number => (minority === kind && subject % 20 === 0 ? 30 : 1);
    const record = { subject, 'lab.result.creatinine': times('values') * int(70, 130) };
    return Array.from({ length: times('rows') }, () => record);
  });
  using snapshot = await snapshotOfRows(labCatalogue(), records.flat());
  const catalogue = labCatalogue({ rows: 'many', range });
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
])('the interval of %s of %i people holds a minority with more %s', { timeout: 120_000 }, async (...terms) => {
  expect((await asked(...terms)).coverage).toBeGreaterThanOrEqual(0.85);
});

test.each([
  [1000, ''],
  [2000, ''],
  [500, '[0, 2]'],
])('%i people with the range %j rule such a minority out', { timeout: 120_000 }, async (people, range) => {
  const { halfWidth, truth } = await asked('sum(creatinine)', people, 'none', range);
  expect(halfWidth / truth).toBeLessThan(0.15);
});
