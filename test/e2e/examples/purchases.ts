/**
 * The examples that ask the demo's Vaults, each with its true answer by plain SQL on the demo's
 * files.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { assembled } from '@scs/protocol/testing/modules.ts';
import { enterprises, withDuckDb, type DemoData } from '../../../tools/demo/data.ts';
import { AGE_GROUPS, columnByAge, expectCounts, expectNear, TOLERANCE, type CompletedExample, type Example, type Examples, type SqlResult } from './example.ts';
import { predictorExamples } from './predictor.ts';
import { recommendationExamples } from './recommendations.ts';
import { expectNearTruth } from './sql.ts';
import { teaFit } from './tea-fit.ts';

const COFFEE = "commodity = 'COFFEE'";
const TEA = "commodity IN ('TEAS', 'DRY TEA/COFFEE/COCO MIX')";
const LAST_90_DAYS = "day >= DATE '2017-10-04' AND day < DATE '2018-01-02'";

interface Question {
  readonly usage: string;
  /** Selects purchases. */
  readonly where?: string;
  /** Selects households, by their selected purchases. */
  readonly having?: string;
  readonly value?: string;
}
interface Household {
  readonly subject: string;
  readonly enterprise: string;
  readonly age: string;
  readonly value: number;
}
const households = ({ records, consents }: DemoData, { usage, where = 'true', having = 'true', value = '0' }: Question) =>
  withDuckDb(async (db): Promise<readonly Household[]> => {
    const union = (files: DemoData['records']): string =>
      enterprises.map((name) => `SELECT *, '${name}' AS enterprise FROM read_parquet('${files[name]}')`).join(' UNION ALL ');
    const reader = await db.runAndReadAll(`
      WITH purchase AS (
        SELECT subject, enterprise, "purchase.day" AS day, "purchase.commodity" AS commodity, "purchase.cents" AS cents,
          CASE WHEN "household.age" IN ('19-24', '25-34', '35-44') THEN 'under_45'
               WHEN "household.age" IS NULL THEN 'unknown' ELSE '45_and_over' END AS age
        FROM (${union(records)})
      ), consenting AS (
        SELECT subject FROM (${union(consents)}) WHERE usage = '${usage}' GROUP BY subject HAVING arg_max(state, time) = 'granted'
      )
      SELECT subject, enterprise, age, ${value} FROM purchase SEMI JOIN consenting USING (subject)
      WHERE ${where} GROUP BY subject, enterprise, age HAVING ${having}`);
    return reader.getRows().map(([subject, enterprise, age, number]) => ({
      subject: String(subject),
      enterprise: String(enterprise),
      age: String(age),
      value: Number(number),
    }));
  });

type Check = (completed: CompletedExample<DemoData>, truth: readonly Household[]) => Promise<void>;
const asks = (question: Question, ...checks: readonly Check[]): Example<DemoData> => ({
  check: async (completed) => {
    const truth = await households(completed.scenario.data, question);
    for (const check of checks) await check(completed, truth);
  },
});
const byAge = (truth: readonly Household[]): Household[][] => AGE_GROUPS.map((group) => truth.filter(({ age }) => age === group));

export const trueCountsByAge = async (data: DemoData, question: Question): Promise<number[]> =>
  byAge(await households(data, question)).map(({ length }) => length);

const count: Check = async ({ result }, truth) => expectCounts(await result(), [truth.length]);
const countByAge: Check = async ({ result }, truth) => {
  const found = await result();
  expect(found.cells.map(({ label }) => label)).toEqual(AGE_GROUPS);
  expectCounts(
    found,
    byAge(truth).map(({ length }) => length),
  );
};
/** Membership has no noise, so one Vault's audience is compared exactly. */
const audience: Check = async ({ activate }, truth) => {
  const members = truth.filter(({ enterprise }) => enterprise === 'alder').map(({ subject }) => subject);
  expect(members.length).toBeGreaterThan(0);
  expect(await activate('alder')).toEqual(members.toSorted());
};

const householdsByAge: Check = async ({ result }, truth) =>
  expectNear(
    columnByAge(await result<SqlResult>(), 'households'),
    byAge(truth).map(({ length }) => length),
  );
const meanAndMedian: Check = async ({ result }, truth) => {
  const answer = await result<SqlResult>();
  const groups = byAge(truth);
  const trueMeans = groups.map((group) => group.reduce((sum, { value }) => sum + Math.min(value, 5000), 0) / group.length);
  expectNear(columnByAge(answer, 'mean'), trueMeans);
  for (const [i, { low, high }] of columnByAge(answer, 'median').entries()) {
    const shareBelow = (cents: number): number => groups[i]!.filter(({ value }) => value < cents).length / groups[i]!.length;
    expect(shareBelow(low ?? -Infinity)).toBeLessThan(0.75);
    expect(shareBelow(high ?? Infinity)).toBeGreaterThan(0.25);
  }
};

const WEEK = "(day - DATE '1970-01-01') // 7";
/** The program's two numbers as one: 1 is "switched" and 2 is "stayed". */
const HABIT = `CASE WHEN min(${WEEK}) FILTER (${COFFEE}) IS DISTINCT FROM min(${WEEK}) THEN 0
  WHEN max(${WEEK}) FILTER (${TEA}) = max(${WEEK}) THEN 1 ELSE 2 END`;
const switchedAndStayed: Check = async ({ result }, truth) => {
  const { vector } = await result<{ vector: { values: number[]; halfWidth95: number } }>();
  for (const [i, habit] of [1, 2].entries()) {
    const expected = truth.filter(({ value }) => value === habit).length;
    expect(Math.abs(vector.values[i]! - expected), `${vector.values[i]} for ${expected}`).toBeLessThan(TOLERANCE * vector.halfWidth95);
  }
};

const asksSql = ({ rowCount, bias }: { rowCount: number; bias: number }): Example<DemoData> => ({
  check: async ({ scenario, result }) => {
    const { statements } = await result<SqlResult>();
    expect(statements.map(({ rows }) => rows.length)).toEqual([rowCount]);
    await expectNearTruth(scenario.data, statements, bias);
  },
});

export const coffeeBuyers: Question = { usage: 'marketing', where: `${COFFEE} AND ${LAST_90_DAYS}` };
const hotDrinks = `(${COFFEE} OR ${TEA})`;

export const purchaseExamples: Examples<DemoData> = {
  'campaign/task.yaml': asks(coffeeBuyers, householdsByAge),
  'first-question.yaml': asksSql({ rowCount: 3, bias: 0.15 }),
  'campaign/coupon.yaml': asks(coffeeBuyers, countByAge, audience),
  'campaign/spend.yaml': asks({ usage: 'analytics', where: `${hotDrinks} AND ${LAST_90_DAYS}`, value: 'sum(cents)' }, householdsByAge, meanAndMedian),
  'compute/lapsed-regulars.yaml': asks(
    {
      usage: 'marketing',
      where: `${COFFEE} AND year(day) = 2017`,
      having: "count(DISTINCT day) >= 5 AND DATE '2018-01-01' - max(day) >= 29",
    },
    count,
    audience,
  ),
  'compute/own-program.yaml': {
    ...asks({ usage: 'analytics', where: hotDrinks, value: HABIT }, count, switchedAndStayed),
    prepare: async ({ folder }) => writeFile(join(folder, 'program.wasm'), assembled(await readFile(join(folder, 'program.wat'), 'utf8'))),
  },
  // The audience of use-habits.yaml shows whether the right numbers were kept.
  'compute/keep-habits.yaml': asks({ usage: 'marketing' }, count),
  'compute/use-habits.yaml': {
    ...asks({ usage: 'marketing', having: `count(*) FILTER (${TEA}) >= 1 AND count(*) FILTER (${COFFEE}) = 0` }, count, audience),
    after: 'compute/keep-habits.yaml',
  },
  'sql/task.yaml': asksSql({ rowCount: 4, bias: 0.3 }),
  'sql/weekly-report.yaml': asksSql({ rowCount: 3, bias: 0.15 }),
  'sql/fit.yaml': teaFit,
  ...predictorExamples,
  ...recommendationExamples,
};
