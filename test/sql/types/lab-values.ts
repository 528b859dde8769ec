/** Generated lab values with a long tail, and how often the intervals of a statement hold. */
import { withTableFile } from '@scs/client/tables';
import type { StatementResult } from '@scs/statistics/internal/answer/result.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { snapshotOfRows, type TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { groupOf, seededRandom } from '../purchases.ts';

export const labCatalogue = ({ rows = 'one-per-subject', range = '[0, 12]', ofRows = 0, ofValues = 0 } = {}) =>
  withTableFile(
    `table: lab.result
rows: ${rows}${ofRows && rows === 'many' ? `\nheaviest: ${ofRows}%` : ''}
columns:
  creatinine: { type: decimal, places: 2${range && `, range: ${range}`}${ofValues ? `, heaviest: ${ofValues}%` : ''} }
  age: { type: integer, range: [18, 110] }`,
    'lab.yaml',
    'Usage',
  );

/** Most values lie near 1, and one person in a hundred has 3 to 11. */
export const labSnapshot = (people: number, mostRows = 1): Promise<TestSnapshot> => {
  const { int, chance } = seededRandom(people);
  const records = Array.from({ length: people }, (_, subject) => {
    const usual = chance(0.01) ? int(300, 1100) : int(40, 80) + int(20, 60);
    const age = int(20, 50) + int(10, 50);
    return Array.from({ length: int(1, mostRows) }, () => ({
      subject,
      'lab.result.creatinine': usual + int(-10, 10),
      'lab.result.age': age,
    }));
  });
  return snapshotOfRows(labCatalogue(), records.flat());
};

/** Asks a statement of one row again and again, with the noise of three Vaults at rho 0.05. */
export const askedOften = async (text: string, snapshot: TestSnapshot, draws: number, catalogue = labCatalogue()) => {
  const postgres = await loadPostgres();
  const group = groupOf(catalogue, snapshot);
  const report = planReport({ text, name: 'statement' }, catalogue, postgres);
  const [truth] = await group.truth(report, postgres);
  const budget = { rho: 0.05, maxRho: 0.05, fresh: false };
  const answers: { result: StatementResult; tasks: number }[] = [];
  for (let seed = 0; seed < draws; seed++) {
    const runner = group.runner({ seed, noise: 'normal' });
    const { statements } = await ask(await prepare(report, budget, group.settingOf(report), runner), runner, postgres);
    answers.push({ result: statements[0]!.result, tasks: runner.requests.length });
  }
  const columns = truth!.rows[0]!.map(({ text: exact }, i) => ({
    truth: Number(exact),
    intervals: answers.map(({ result }) => result.rows[0]![i]!.interval!),
  })).map(({ truth: exact, intervals }) => ({
    truth: exact,
    coverage: intervals.filter(({ low, high }) => low <= exact && exact <= high).length / draws,
    halfWidth: intervals.map(({ low, high }) => (high - low) / 2).toSorted((a, b) => a - b)[draws >> 1]!,
  }));
  return { columns, answers };
};
