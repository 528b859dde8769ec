/** Generated plans over every type give what the plain reading gives, and never fail (rule X3). */
import { expect, test } from 'vitest';
import { MAX_TIMESTAMP, MIN_TIMESTAMP, tableOf } from '@scs/protocol/sql';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { generatedPlan } from '@scs/protocol/testing/sql/sql-generator.ts';
import { referenceVectors } from '@scs/executor/internal/sql/testing/reference.ts';
import { resolvedPlan, snapshotOfRows } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { recordOf, someVisits, studyCatalogue } from './patients.ts';

const PLANS = Number(process.env['SCS_TEST_SQL_PLANS'] ?? soak({ short: 10, long: 40 }));
const catalogue = studyCatalogue();
const STORED = ['grade', 'dose', 'ward', 'age', 'creatinine', 'balance', 'died', 'seen', 'ended'];
const extremes = [2n ** 63n - 1n, -(2n ** 63n), MAX_TIMESTAMP, MIN_TIMESTAMP].map((number) => ({
  subject: `extreme ${number}`,
  ...Object.fromEntries(STORED.map((name) => [`study.visit.${name}`, number])),
}));

test('generated plans add up as the plain reading does, also at the ends of what a Vault can store', async () => {
  const records = [...someVisits(12).map(recordOf), ...extremes];
  using snapshot = await snapshotOfRows(catalogue, records);
  for (let seed = 0; seed < PLANS; seed++) {
    const plan = generatedPlan(seed, tableOf(catalogue, 'study.visit')!);
    const expected = referenceVectors(resolvedPlan(catalogue, plan), records);
    for (const [statement, { sums }] of (await snapshot.answer(plan)).entries())
      for (const [sum, { values }] of sums.entries())
        for (const [cell, value] of values.entries()) {
          const entries = expected[statement]!.map((vectors) => vectors[sum]![cell]!);
          const error = Math.abs(value! - entries.reduce((total, entry) => total + entry, 0));
          expect(error, `seed ${seed}`).toBeLessThanOrEqual(1e-12 * Math.max(1, ...entries.map(Math.abs)));
        }
  }
}, 120_000);
