/**
 * Ranks, suppression and totals don't mislead, on generated visits to a clinic
 * (docs/design/intervals.md, "Breakdowns").
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { seededNormal } from '@scs/statistics/internal/numbers/gaussian.ts';
import type { StatementResult } from '@scs/statistics/internal/answer/result.ts';
import { total } from '@scs/statistics/internal/numbers/total.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import { answerCsv } from '@scs/client/internal/sql/output/csv.ts';
import { answerOf } from '@scs/client/internal/sql/output/json.ts';
import { answerLines } from '@scs/client/internal/sql/output/text.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import { answerOfTask } from '@scs/client/internal/sql/task-answer.ts';
import { snapshotOfRows, type TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import type { LocalGroup } from '@scs/trial';
import { aClinicCatalogue, compared, coverageOf } from './coverage.ts';
import { groupOf } from './purchases.ts';

const numbered = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${prefix}${i}`);
const COMMON = numbered('common', 16);
const RARE = numbered('rare', 24);
const WARDS = ['a', 'b', 'c', 'twin', 'idle'];
const catalogue = aClinicCatalogue(['cost'], { service: [...COMMON, ...RARE], ward: WARDS, sex: ['F', 'M'] });
const NOW = new Date(0);

/**
 * Each patient uses all common services, and two use each rare one. The wards c and twin cost the
 * same, and the ward idle costs nothing. No woman is in the ward a.
 */
const visits = () => {
  const normal = seededNormal(3);
  const costs = [4000, 2000, 1000, 1000, 0];
  return Array.from({ length: 1000 }, (_, patient) => {
    const ward = patient % WARDS.length;
    const cost = Math.round(costs[ward]! * Math.exp(0.3 * normal()));
    const sex = ward === 0 || patient % 2 === 0 ? 'M' : 'F';
    return [...COMMON, ...RARE.slice(patient >> 1, (patient >> 1) + 1)].map((service) => ({
      subject: `patient-${patient}`,
      'raw.service': service,
      'raw.ward': WARDS[ward],
      'raw.sex': sex,
      'raw.cost': cost,
    }));
  }).flat();
};

let postgres: Postgres;
let snapshot: TestSnapshot;
let group: LocalGroup;
beforeAll(async () => {
  [postgres, snapshot] = await Promise.all([loadPostgres(), snapshotOfRows(catalogue, visits())]);
  group = groupOf(catalogue, snapshot, 15);
}, 120_000);
afterAll(() => snapshot[Symbol.dispose]());

const plan = (text: string) => planReport({ text, name: 'report' }, catalogue, postgres);
const asked = async (text: string, { seed = 1, rho = 0.5, runner = group.runner({ seed }) } = {}) => {
  const report = plan(text);
  const preparation = await prepare(report, { rho, maxRho: rho, fresh: false }, group.settingOf(report), runner);
  return ask(preparation, runner, postgres);
};
const resultOf = async (...question: Parameters<typeof asked>) => (await asked(...question)).statements[0]!.result;
const namesIn = ({ rows }: StatementResult, columns = 1): string[] =>
  rows.map((row) =>
    row
      .slice(0, columns)
      .map(({ text }) => text ?? 'all')
      .join(' '),
  );
const lastNumbers = (result: StatementResult, columns = 1): Map<string, number> =>
  new Map(namesIn(result, columns).map((name, row) => [name, Number(result.rows[row]!.at(-1)!.text)]));

/** Nobody has NULL, and such a cell would be a suppressed rival or part. */
const KNOWN = 'FROM patient WHERE ward IS NOT NULL AND sex IS NOT NULL';

describe('a rank', { timeout: 60_000 }, () => {
  const finiteRanks = (result: StatementResult, columns: number): string[] =>
    namesIn(result, columns).filter((_, row) => Number.isFinite(result.rows[row]!.at(-1)!.interval!.high));

  test('is finite unless its cell is mostly noise', async () => {
    const { statements, tables } = await asked(
      `SELECT ward, rank() OVER (ORDER BY sum(cost) DESC) ${KNOWN} GROUP BY 1`,
    );
    expect(finiteRanks(statements[0]!.result, 1).toSorted()).toEqual(['a', 'b', 'c', 'twin']);
    expect(textsOf(tables[0]!.notes)).toContain('A rank is unbounded where the cell is mostly noise.');
  });

  const BY_SEX = `SELECT sex, ward, rank() OVER (PARTITION BY sex ORDER BY sum(cost) DESC) AS place ${KNOWN} GROUP BY 1, 2`;
  test.each([
    BY_SEX,
    `SELECT sex, ward, row_number() OVER (PARTITION BY sex ORDER BY sum(cost) / count(*)) ${KNOWN} GROUP BY 1, 2`,
    `SELECT sex, ward, place - 1 AS above FROM (${BY_SEX}) ranked`,
    `SELECT * FROM (${BY_SEX}) ranked (x, y, z)`,
  ])('allows for a suppressed rival: %s', async (text) => {
    const result = await resultOf(text, { rho: 2 });
    expect(result.suppressed).toEqual([['F', 'a']]);
    const placesToLose = (name: string): number => {
      const { text: place, interval } = result.rows[namesIn(result, 2).indexOf(name)]!.at(-1)!;
      return interval!.high - Number(place);
    };
    expect(['F b', 'M b'].map(placesToLose)).toEqual([1, 0]);
  });
});

describe('a top list', { timeout: 60_000 }, () => {
  const top = (count: number) => `SELECT ward, sum(cost) ${KNOWN} GROUP BY 1 ORDER BY 2 DESC LIMIT ${count}`;

  test.each([2, 1000])('of %i says nothing where its cut is clear', async (count) => {
    const { statements, tables } = await asked(top(count));
    expect(statements[0]!.result.ranking?.uncertainRows).toEqual([]);
    expect(textsOf(tables[0]!.notes).join()).not.toContain('uncertain');
  });

  test('names the row at a close cut in every format', async () => {
    const answer = await asked(top(3));
    expect(answerLines(answer, NOW).join('\n')).toMatch(
      /- The top list is uncertain: 1 of its 3 rows may not belong in it \((c|twin)\)\. Other rows are too close/,
    );
    expect(answerOf(answer, NOW).statements[0]!.uncertainRows).toEqual([2]);
    const lines = answerCsv(answer).split('\n');
    const place = lines[0]!.split(',').indexOf('row_uncertain');
    expect(lines.map((line) => line.split(',')[place])).toEqual(['row_uncertain', 'false', 'false', 'true']);
  });

  test('by a condition on a rank is uncertain only beside a suppressed cell', async () => {
    const ranked = `SELECT sex, ward, rank() OVER (PARTITION BY sex ORDER BY sum(cost) DESC) ${KNOWN} GROUP BY 1, 2`;
    const { tables } = await asked(`SELECT sex, ward FROM (${ranked}) ranked WHERE rank = 1`, { rho: 2 });
    expect(textsOf(tables[0]!.notes)[0]).toMatch(
      /1 of its 2 rows may not belong in it \(F \/ b\)\. A suppressed cell may/,
    );
  });
});

test('cells of people who are in many cells are shown, and cells of two people are not', async () => {
  const shown: string[] = [];
  const text = "SELECT service, sum(cost) FROM patient WHERE ward = 'a' OR service LIKE 'rare%' GROUP BY 1";
  const runs = 20;
  for (let seed = 1; seed <= runs; seed++) shown.push(...namesIn(await resultOf(text, { seed, rho: 0.2 })));
  // Under the bound 1, their 200 people would count as 50, beside a minimum of 45.
  expect(shown.filter((name) => COMMON.includes(name)).length).toBeGreaterThan(0.97 * runs * COMMON.length);
  expect(shown.filter((name) => !COMMON.includes(name)).length).toBeLessThanOrEqual(0.3 * runs);
}, 60_000);

test('a dominant cell that is weighed down leaves the others less noise', async () => {
  const weight = "CASE ward WHEN 'a' THEN 1 ELSE 4 END";
  const widthOfC = async (cost: string): Promise<number> => {
    const result = await resultOf(`SELECT ward, ${cost} ${KNOWN} AND ward <> 'b' GROUP BY 1`);
    const { low, high } = result.rows[namesIn(result).indexOf('c')]![1]!.interval!;
    return high - low;
  };
  expect(await widthOfC(`sum(cost * ${weight}) / ${weight}`)).toBeLessThan((await widthOfC('sum(cost)')) / 2);
}, 60_000);

describe('totals', { timeout: 60_000 }, () => {
  const partsOf = (numbers: Map<string, number>, pattern: RegExp): number =>
    total([...numbers].filter(([name]) => pattern.test(name)).map(([, value]) => value));

  test('of a cube add up in whole numbers, except over a suppressed cell', async () => {
    const numbers = lastNumbers(
      await resultOf(`SELECT sex, ward, sum(cost) ${KNOWN} GROUP BY CUBE (1, 2)`, { rho: 4 }),
      2,
    );
    expect([...numbers.values()].every(Number.isInteger)).toBe(true);
    expect(partsOf(numbers, /^M (?!all)/)).toBe(numbers.get('M all'));
    expect(partsOf(numbers, /^[FM] b/)).toBe(numbers.get('all b'));
    expect(partsOf(numbers, /^[FM] all/)).toBe(numbers.get('all all'));
    expect(partsOf(numbers, /^all (?!all)/)).toBe(numbers.get('all all'));
    expect(numbers.has('F a')).toBe(false);
    expect(numbers.get('all a')).not.toBe(numbers.get('M a'));
  });

  const REPORT = `SELECT ward, sum(cost) ${KNOWN} GROUP BY 1; SELECT sex, count(*), sum(cost) ${KNOWN} GROUP BY 1`;

  test('of one report agree, and the Task alone prints the same numbers', async () => {
    const runner = group.runner({ seed: 1 });
    const { statements, paid } = await asked(REPORT, { runner, rho: 1 });
    const [byWard, bySex] = statements.map(({ result }) => total([...lastNumbers(result).values()]));
    expect(byWard).toBe(bySex);
    const opened = await answerOfTask(runner.requests.at(-1)!.presentation, paid.at(-1)!);
    expect(opened.statements.map(({ result }) => result)).toEqual(statements.map(({ result }) => result));
  });

  test('of people who are in several cells stay apart', async () => {
    const text =
      "SELECT service, count(DISTINCT subject) FROM patient WHERE service LIKE 'common%' GROUP BY ROLLUP (1)";
    expect(Math.abs(lastNumbers(await resultOf(text)).get('all')! - 1000)).toBeLessThan(20);
  });

  if (LONG_RUN)
    test('have intervals that hold the truth', async () => {
      const text = `SELECT ward, sum(cost) ${KNOWN} GROUP BY ROLLUP (1)`;
      const [truth] = await group.truth(plan(text), postgres);
      const numbers = [];
      for (let seed = 1; seed <= 25; seed++) numbers.push(...compared(await resultOf(text, { seed }), truth!));
      expect(coverageOf(numbers)).toBeGreaterThanOrEqual(0.92);
    });
});
