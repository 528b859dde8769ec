/** Whether a weekly total's intervals hold while it borrows its histogram and the data change. */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DuckDBConnection } from '@duckdb/node-api';
import type { AskOptions } from '@scs/client';
import { ignoring } from '@scs/client/core';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { formatDay, parseDay } from '@scs/protocol/sql';
import { LocalSnapshot, productionPolicy } from '@scs/trial';
import { compared, coverageOf, type Compared } from '../../../test/sql/coverage.ts';
import { groupOf } from '../../../test/sql/purchases.ts';
import { Submitter } from '../../../test/sql/spending.ts';
import { withDuckDb } from '../../demo/data.ts';
import { step } from '../../scripts/host/progress.ts';
import { median } from '../figures.ts';
import type { BenchReport } from '../report.ts';

const PEOPLE = 50_000;
const SIZE_BAND = 2;
const WEEKS = 13;
const FIRST_CHANGED_WEEK = 4;
const FIRST_MONDAY = parseDay('2017-01-02')!;

/** Each is SQL over `week` and `person`, which both count from 0. */
const CHANGES: Readonly<Record<string, { readonly people?: string; readonly spend?: string }>> = {
  nothing: {},
  'people grow by 10 % a week': { people: '1.1 ** week' },
  'spending grows by 10 % a week': { spend: '1.1 ** week' },
  'spending doubles in week 5': { spend: 'if(week >= 4, 2, 1)' },
  'spending halves in week 5': { spend: 'if(week >= 4, 0.5, 1)' },
  '2 % spend 10 times as much from week 5': { spend: 'if(week >= 4 AND person % 50 = 0, 10, 1)' },
  'one customer adds a tenth from week 5': { spend: `if(week >= 4 AND person = 0, NULL, 1)` },
  '0.2 % spend 50 times as much from week 5': { spend: 'if(week >= 4 AND person % 500 = 0, 50, 1)' },
};
const WAYS: Readonly<Record<string, AskOptions>> = { 'the default': {}, '--fresh': { fresh: true } };

/** Spending is lognormal, with a median of 3,000 cents and a mean of about 4,900. */
const weekSql = (week: number, { people = '1', spend = '1' }): string => {
  const uniform = (name: string): string => `((hash(person, week, '${name}') % 1000003 + 0.5) / 1000003)`;
  const normal = `sqrt(-2 * ln(${uniform('radius')})) * cos(2 * pi() * ${uniform('angle')})`;
  return `SELECT person + 1 AS subject, DATE '${formatDay(FIRST_MONDAY + 7 * week)}' AS "raw.purchase_day",
      coalesce(3000 * exp(${normal}) * ${spend}, ${490 * PEOPLE})::BIGINT AS "raw.spend"
    FROM range(${4 * PEOPLE}) people(person), (SELECT ${week} AS week)
    WHERE person < ${PEOPLE} * ${people} ORDER BY 1`;
};

interface Way {
  readonly options: AskOptions;
  /** One for each run. */
  readonly submitters: readonly Submitter[];
  readonly numbers: Compared[];
  /** Those from week 5 on that took one Task. */
  readonly borrowed: Compared[];
}

const askWeek = async (db: DuckDBConnection, change: string, week: number, ways: readonly Way[]): Promise<void> => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-drift-'));
  const file = join(folder.path, 'records.parquet');
  await db.run(`COPY (${weekSql(week, CHANGES[change]!)}) TO '${file}'`);
  using snapshot = await LocalSnapshot.open(file);
  const [catalogue, postgres] = [aSqlCatalogue(), await loadPostgres()];
  const group = groupOf(catalogue, snapshot, productionPolicy().privacy.minimumResultCardinality);
  const [first, last] = [0, 6].map((day) => formatDay(FIRST_MONDAY + 7 * week + day));
  const text = `SELECT sum(spend) FROM purchase WHERE purchase_day BETWEEN '${first}' AND '${last}'`;
  const report = planReport({ text, name: 'question' }, catalogue, postgres);
  const [truth] = await group.truth(report, postgres);
  for (const { options, submitters, numbers, borrowed } of ways)
    for (const [run, submitter] of submitters.entries()) {
      const vaults = group.runner({ seed: `${change} ${week} ${run} of ${submitters.length}`, noise: 'normal' });
      const { preparation, runner } = await submitter.quote(report, options, vaults);
      const answer = await ask(preparation, runner, postgres).catch(ignoring('AccuracyUnreachable'));
      if (!answer) continue;
      const { statements, paid } = answer;
      const answered = compared(statements[0]!.result, truth!);
      numbers.push(...answered);
      if (week >= FIRST_CHANGED_WEEK && paid.length === 1) borrowed.push(...answered);
    }
};

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;

const cellsOf = ({ submitters, numbers, borrowed }: Way): string[] => [
  percent(numbers.length / (WEEKS * submitters.length)),
  (submitters.flatMap(({ tasks }) => tasks).length / numbers.length).toFixed(2),
  percent(median(numbers.map(({ value, truth }) => Math.abs(value / truth - 1)))),
  percent(median(numbers.map(({ low, high, truth }) => (high - low) / 2 / truth))),
  percent(coverageOf(numbers)),
  borrowed.length > 0 ? `${Math.round(coverageOf(borrowed) * borrowed.length)} of ${borrowed.length}` : 'none',
  percent(numbers.filter(({ noiseOnly }) => noiseOnly).length / numbers.length),
];

export const sqlDrift = (runs: number, cases: number): Promise<BenchReport> =>
  withDuckDb(async (db) => {
    const rows: string[][] = [];
    for (const change of Object.keys(CHANGES).slice(0, cases)) {
      const ways = Object.values(WAYS).map((options): Way => {
        const submitters = Array.from({ length: runs }, () => new Submitter(productionPolicy(), SIZE_BAND));
        return { options, submitters, numbers: [], borrowed: [] };
      });
      await step(`Changes: ${change}`, async () => {
        for (let week = 0; week < WEEKS; week++) await askWeek(db, change, week, ways);
      });
      rows.push(...Object.keys(WAYS).map((name, i) => [change, name, ...cellsOf(ways[i]!)]));
    }
    const head = [
      'what changes',
      'asked with',
      'answered',
      'Tasks an answer',
      'median error',
      'median half width',
      'coverage',
      'borrowed intervals that hold, from week 5',
      'marked',
    ];
    return {
      name: 'sql-drift',
      work: [
        `The total of each of ${WEEKS} weeks, ${runs} times, under the policy \`production\`. ${PEOPLE.toLocaleString('en-US')} made-up people in three Vaults spend lognormal amounts.`,
      ],
      tables: [{ head, rows }],
    };
  });
