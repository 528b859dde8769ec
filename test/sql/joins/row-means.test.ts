/** A join centres a mean over several rows of a person on the middle of the values' range. */
import { afterAll, expect, test } from 'vitest';
import { wholePlan } from '@scs/client/internal/permissions/whole-plan.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import type { Setting } from '@scs/client/internal/sql/asking/bounds/sum-bound.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { loadPostgres } from '@scs/client/postgres';
import { withTableFile } from '@scs/client/tables';
import { snapshotOfRows, type TestRecord } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { planMismatch, planReport } from '@scs/planner';
import { encodeSqlPlan, tablesOf } from '@scs/protocol/sql';
import { total } from '@scs/statistics/numbers';
import { seededRandom } from '../purchases.ts';
import { groupOf } from './people.ts';

const catalogue = withTableFile(
  `table: reading
columns:
  email: { identifier: email, joins: [member] }
  pulse: { type: integer, range: [30, 200] }
  degrees: { type: decimal, places: 1, range: [35, 42] }
  change: { type: integer, range: [-4, 12] }
  paid: { type: integer, range: [0, 5000] }
  ward: [a, b]
---
table: member
rows: one-per-subject
unshared: [email]
columns: { email: { identifier: email }, drug: [x, y] }`,
  'tables.yaml',
  'CatalogueInvalid',
);
const postgres = await loadPostgres();

const { int, pick, chance } = seededRandom(1);
const EMAILS = Array.from({ length: 1000 }, (_, i) => `p${i}@example.org`);
const READINGS = EMAILS.flatMap((email) =>
  Array.from({ length: chance(0.05) ? int(5, 12) : int(1, 4) }, () => ({
    email,
    pulse: chance(0.1) ? null : int(60, 120),
    degrees: int(360, 390),
    change: int(-4, 12),
    paid: int(1, 40),
    ward: pick(['a', 'b']),
  })),
);

const ending = new AsyncDisposableStack();
afterAll(() => ending.disposeAsync());
const vaultOf = async (domain: string, rows: readonly TestRecord[]) => {
  const records = rows.map(({ email, ...values }) => ({
    subject: email,
    [tablesOf(catalogue)[0]!.identifiers![0]!.column]: email,
    ...Object.fromEntries(Object.entries(values).map(([name, value]) => [`${domain}.${name}`, value])),
  }));
  return { vault: `${domain}/main`, domain, snapshot: ending.use(await snapshotOfRows(catalogue, records)) };
};
const members = EMAILS.map((email) => ({ email, drug: 'x' }));
const group = groupOf(catalogue, [await vaultOf('reading', READINGS), await vaultOf('member', members)]);

const reportOf = (list: string) => {
  const text = `SELECT ${list} FROM reading JOIN member USING (email) GROUP BY ward ORDER BY ward`;
  return planReport({ text, name: 'It' }, catalogue, postgres);
};

/** The last column of each ward, and the plan that has answered. */
const answerTo = async (list: string, setting: Partial<Setting> = {}) => {
  const runner = group.runner({ seed: 1 });
  const budget = { rho: 0.2, maxRho: 0.2, fresh: true };
  const fullSetting = { draws: 2, threshold: 10, hasCellLosses: true, ...setting };
  const { statements } = await ask(await prepare(reportOf(list), budget, fullSetting, runner), runner, postgres);
  const values = statements[0]!.result.rows.map((row) => row.at(-1)!);
  return { values, plan: runner.requests.at(-1)!.plan };
};

const isCentred = (plan: unknown): boolean => JSON.stringify(plan).includes('limitedBy');

type Column = 'pulse' | 'degrees' | 'change' | 'paid';
const valuesIn = (ward: string, column: Column): number[] =>
  READINGS.flatMap((one) => (one.ward === ward ? (one[column] ?? []) : []));
const meanOf =
  (column: Column, divisor = 1) =>
  (ward: string): number =>
    total(valuesIn(ward, column)) / valuesIn(ward, column).length / divisor;

test.each<[string, (ward: string) => number, number]>([
  ['avg(pulse)', meanOf('pulse'), 0.7],
  ['avg(degrees)', meanOf('degrees', 10), 0.6],
  ['avg(change)', meanOf('change'), 0.6],
  ['avg(pulse), sum(pulse)', (ward) => total(valuesIn(ward, 'pulse')), 1],
])('%s holds its truth, in a narrower interval than without centring', async (list, truthOf, most) => {
  const centred = await answerTo(list);
  const plain = await answerTo(list, { needsApproval: true, approvesLosses: true });
  expect([centred.plan, plain.plan].map(isCentred)).toEqual([true, false]);
  expect(planMismatch(encodeSqlPlan(centred.plan), reportOf(list), tablesOf(catalogue))).toBeUndefined();
  const widthsOf = ({ values }: typeof plain): number =>
    total(values.map(({ interval }) => interval!.high - interval!.low));
  expect(widthsOf(centred) / widthsOf(plain)).toBeLessThan(most);
  for (const [i, ward] of ['a', 'b'].entries()) {
    const { low, high } = centred.values[i]!.interval!;
    expect([low <= truthOf(ward), truthOf(ward) <= high]).toEqual([true, true]);
  }
});

test.each(['avg(paid)', 'avg(pulse), stddev(pulse)'])('%s stays plain', async (list) =>
  expect(isCentred((await answerTo(list)).plan)).toBe(false),
);

test('an owner approves the plain form, which alone runs under an approval', () =>
  expect(isCentred(wholePlan(reportOf('avg(pulse)')))).toBe(false));

test('a stored centred answer serves the same question', async () => {
  const runner = group.runner({ seed: 1 });
  const askAgain = async () => {
    const setting = { draws: 2, threshold: 10, hasCellLosses: true };
    const preparation = await prepare(reportOf('avg(pulse)'), { rho: 0.2, maxRho: 0.2, fresh: false }, setting, runner);
    const { statements } = await ask(preparation, runner, postgres);
    return { rows: statements[0]!.result.rows, tasks: runner.requests.length };
  };
  expect(await askAgain()).toEqual(await askAgain());
  expect(isCentred(runner.requests.at(-1)!.plan)).toBe(true);
});
