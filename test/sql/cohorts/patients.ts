/** Made-up patients, and a group that answers analyses of them. */
import { expect } from 'vitest';
import type { CohortAnalysis } from '@scs/client/internal/cohort/analysis.ts';
import { seededNormal, seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { planRows } from '@scs/planner/internal/plan-rows.ts';
import { planReport } from '@scs/planner';
import { loadPostgres } from '@scs/client/postgres';
import { withTableFile } from '@scs/client/tables';
import { snapshotOfRows } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { groupOf } from '../purchases.ts';

const TABLE = `
table: study.patient
rows: one-per-subject
columns:
  treated: boolean
  died: boolean
  ward: [heart, lung, "children's", eye]
  age: { type: integer, range: [0, 120] }
  days: { type: integer, range: [0, 30] }
  visits: { type: integer, range: [0, 20] }
  creatinine: { type: decimal, places: 2, range: [0, 30] }
  cost: integer
`;
export const catalogue = withTableFile(TABLE, 'tables.yaml', 'Usage');
export const postgres = await loadPostgres();

const uniform = seededUniform(1);
const normal = seededNormal(2);
export const PATIENTS = Array.from({ length: 3000 }, (_, i) => {
  const treated = i % 5 < 2;
  const died = uniform() < (treated ? 0.38 : 0.3);
  return {
    treated,
    died,
    ward: ['heart', 'lung', "children's"][Math.floor(3 * uniform() ** (treated ? 1.5 : 1))]!,
    age: Math.round((treated ? 64 : 60) + 13 * normal()),
    days: died ? Math.ceil(30 * uniform() ** 2) : 30,
    visits: Math.floor(8 * uniform() ** 3),
    creatinine: uniform() < 0.25 ? null : Math.round(140 * Math.exp(0.6 * normal())) / 100,
  };
});
export type Patient = (typeof PATIENTS)[number];

export const cohortOf = (text = 'SELECT * FROM patient') => planRows({ text, name: 'cohort' }, catalogue, postgres);

export const openPatients = async () => {
  const records = PATIENTS.map(({ treated, died, creatinine, ...rest }, subject) => {
    const stored = {
      ...rest,
      treated: Number(treated),
      died: Number(died),
      creatinine: creatinine && Math.round(100 * creatinine),
    };
    return {
      subject,
      ...Object.fromEntries(Object.entries(stored).map(([name, value]) => [`study.patient.${name}`, value])),
    };
  });
  const snapshot = await snapshotOfRows(catalogue, records);
  const group = groupOf(catalogue, snapshot);

  /** Fails unless one Task answers, without a warning of the planner. */
  const asked = async <Result>(
    { sql, read, sumWeights }: Pick<CohortAnalysis<Result>, 'sql' | 'read' | 'sumWeights'>,
    rho = 0.01,
  ) => {
    const report = planReport({ text: sql, name: 'analysis' }, catalogue, postgres);
    expect(report.statements.flatMap(({ warnings }) => warnings)).toEqual([]);
    const runner = group.runner({ seed: 1, noise: 'normal' });
    const preparation = await prepare(
      report,
      { rho, maxRho: rho, fresh: true, sumWeights },
      group.settingOf(report),
      runner,
    );
    const { statements } = await ask(preparation, runner, postgres);
    expect(runner.requests).toHaveLength(1);
    const exact = await group.exactAnswers(runner.requests[0]!);
    const noise = seededNormal(3);
    /** Draws `scale` times the Task's noise again, over its own sums or over `others`. */
    const redrawn = (scale = 1, others?: readonly (readonly number[])[]): Result =>
      read({
        statements: statements.map((statement, i) => {
          const answer = statement.answers[0]!;
          const sums = answer.sums.map(({ deviation }, sum) => ({
            deviation: scale * deviation,
            values: (others?.[sum] ?? exact[i]!.sums[sum]!.values).map((value) => value! + scale * deviation * noise()),
          }));
          return { ...statement, answers: [{ ...answer, sums }] };
        }),
      });
    return { noised: read({ statements }), exact: redrawn(0), redrawn };
  };
  return { asked, close: () => snapshot[Symbol.dispose]() };
};

export const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
export const mean = (numbers: readonly number[]): number => sum(numbers) / numbers.length;
export const variance = (numbers: readonly number[]): number =>
  (sum(numbers.map((number) => number ** 2)) - sum(numbers) * mean(numbers)) / (numbers.length - 1);

/** The known values of the untreated and of the treated. */
export const byGroup = (value: (patient: Patient) => number | boolean | null): [number[], number[]] => {
  const among = (treated: boolean): number[] =>
    PATIENTS.filter((one) => one.treated === treated)
      .flatMap((one) => value(one) ?? [])
      .map(Number);
  return [among(false), among(true)];
};
