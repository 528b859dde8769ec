/**
 * From a report to its printed answer, through the real compiler and noise, with simulated Tasks.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { rhoFor, textsOf } from '@scs/protocol/core';
import { choicesOf } from '@scs/console/internal/spec-query/choices.ts';
import { audienceInSql, sqlOfQuestion } from '@scs/console/internal/spec-query/form-sql.ts';
import { answerView, unitsIn } from '@scs/console/internal/sql/sql-view.ts';
import { Z95 } from '@scs/statistics/internal/numbers/gaussian.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { prepare } from '@scs/client/internal/sql/asking/prepare.ts';
import type { BudgetRequest } from '@scs/client/internal/sql/asking/preparation.ts';
import { forecast } from '@scs/client/internal/sql/asking/forecast.ts';
import { answerCsv } from '@scs/client/internal/sql/output/csv.ts';
import { answerJson } from '@scs/client/internal/sql/output/json.ts';
import { answerLines } from '@scs/client/internal/sql/output/text.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres, type Postgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { nameQuoter } from '@scs/planner/internal/postgres/names.ts';
import { TaskTerms } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import type { TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import type { LocalGroup, LocalRunner } from '@scs/trial';
import { draftOf, draftOfSpec, specOf, TEMPLATES } from '../../packages/console/page/form/draft.ts';
import { groupOf, referenceOf, snapshotOf, somePurchases, type Reference } from './purchases.ts';
import { recipes } from './recipes.ts';

const catalogue = aSqlCatalogue();
const setting = { draws: 3, threshold: 30 };
const NOW = new Date('2030-01-01T03:00:00Z');
let postgres: Postgres;
let snapshot: TestSnapshot;
let group: LocalGroup;
let reference: Reference;
beforeAll(async () => {
  const purchases = somePurchases(1500);
  [postgres, snapshot, reference] = await Promise.all([
    loadPostgres(),
    snapshotOf(catalogue, purchases),
    referenceOf(purchases),
  ]);
  group = groupOf(catalogue, snapshot);
});
afterAll(async () => {
  snapshot[Symbol.dispose]();
  await reference[Symbol.asyncDispose]();
});

const newVaults = (seed = 1) => group.runner({ seed, now: () => new Date('2030-01-01T00:00:00Z') });
const prepared = (vaults: LocalRunner, text: string, budgetRequest: Partial<BudgetRequest> = {}) =>
  prepare(
    planReport({ text, name: 'report' }, catalogue, postgres),
    { rho: 0.25, maxRho: 0.5, fresh: false, ...budgetRequest },
    setting,
    vaults,
  );
const asked = async (vaults: LocalRunner, text: string, budgetRequest: Partial<BudgetRequest> = {}) =>
  ask(await prepared(vaults, text, budgetRequest), vaults, postgres);
const purposes = ({ requests }: LocalRunner) => requests.map(({ purpose }) => purpose);
const spent = ({ requests }: LocalRunner): number => requests.reduce((sum, { epsilon }) => sum + rhoFor(epsilon), 0);

const BY_BRAND = 'SELECT brand, sum(spend) AS cents FROM purchase GROUP BY 1 ORDER BY 1';
const HOUSEHOLDS = 'SELECT count(DISTINCT subject) AS households FROM purchase';

describe('Tasks and budget', () => {
  if (LONG_RUN)
    test('sixteen statements take one Task for bounds and one for answers, within one budget', async () => {
      const vaults = newVaults();
      const { statements } = await asked(
        vaults,
        recipes()
          .map(({ sql }) => sql)
          .join('\n'),
        { rho: 0.5 },
      );
      expect(statements).toHaveLength(16);
      expect(purposes(vaults)).toEqual(['bounds', 'answer']);
      expect(spent(vaults)).toBeLessThanOrEqual(0.5);
      expect(spent(vaults)).toBeGreaterThan(0.499);
    });

  test('no bound is sought where it follows from the statement, or is given', async () => {
    const vaults = newVaults();
    await asked(vaults, HOUSEHOLDS);
    const { statements } = await asked(vaults, BY_BRAND, { bounds: new Map([['cents', 5000]]) });
    expect(purposes(vaults)).toEqual(['answer', 'answer']);
    expect(statements[0]!.answers[0]!.bounds[1]).toBe(5000);
    await expect(asked(vaults, BY_BRAND, { bounds: new Map([['euros', 1]]) })).rejects.toThrow(
      'These take a bound: sum(spend).',
    );
  });

  test('asking again is free, unless it is fresh or more accurate, and bounds are remembered', async () => {
    const vaults = newVaults();
    const first = await asked(vaults, BY_BRAND);
    for (const budgetRequest of [{}, { rho: 0.1 }])
      expect((await asked(vaults, BY_BRAND, budgetRequest)).statements[0]!.result).toEqual(first.statements[0]!.result);
    const rewritten = await asked(vaults, 'select sum(spend) / 100 as dollars from retail.purchase group by brand');
    expect(answerLines(rewritten, NOW).at(-1)).toBe(
      'Stored result of task/sql-2, 3 hours old, from 3 of 3 Vaults. It cost nothing; --fresh asks again.',
    );
    expect(purposes(vaults)).toEqual(['bounds', 'answer']);
    await asked(vaults, BY_BRAND, { fresh: true });
    await asked(vaults, BY_BRAND, { rho: 0.4 });
    expect(purposes(vaults)).toEqual(['bounds', 'answer', 'bounds', 'answer', 'answer']);
  });

  test('a report pays only the share of the statements that are new', async () => {
    const vaults = newVaults();
    await asked(vaults, BY_BRAND);
    await asked(vaults, `${BY_BRAND};\n${HOUSEHOLDS}`);
    expect(vaults.requests.at(-1)!.text).toBe(HOUSEHOLDS);
    expect(rhoFor(vaults.requests.at(-1)!.epsilon)).toBeCloseTo(0.125, 5);
  });

  test('--within buys that much noise and no less, or says what is in reach', async () => {
    const vaults = newVaults();
    const halfWidth = async (text: string, within: number) => {
      const [answer] = (await asked(vaults, text, { within })).statements[0]!.answers;
      return Z95 * answer!.sums.at(-1)!.deviation;
    };
    expect(await halfWidth(HOUSEHOLDS, 100)).toBeCloseTo(100, -0.5);
    expect(spent(vaults)).toBeLessThan(0.001);
    const bought = await halfWidth(BY_BRAND, 200_000);
    expect(bought).toSatisfy((width: number) => width > 180_000 && width <= 200_000);
    expect(await halfWidth(BY_BRAND, 300_000)).toBe(bought);
    const reachable = await halfWidth(BY_BRAND, 10).catch((error: Error) =>
      Number(/--within (\d+) is in reach/.exec(error.message)![1]),
    );
    expect((await halfWidth(BY_BRAND, reachable)) / reachable).toSatisfy((share: number) => share > 0.9 && share <= 1);
  });

  test('the forecast is a multiple of the bound until that is found, and then the error itself', async () => {
    const vaults = newVaults();
    const [before] = forecast(await prepared(vaults, BY_BRAND));
    const { statements } = await asked(vaults, BY_BRAND);
    const [after] = forecast(await prepared(vaults, BY_BRAND));
    const unknown = before!.columns[0]!.sums[0]!;
    const known = after!.columns[0]!.sums[0]!;
    expect(unknown.halfWidth).toBeUndefined();
    const { low, high } = statements[0]!.result.rows[0]![1]!.interval!;
    expect(known.halfWidth! / ((high - low) / 2)).toSatisfy((ratio: number) => ratio > 0.6 && ratio < 1.4);
    const ofNoise = Z95 * statements[0]!.answers[0]!.sums[1]!.deviation;
    expect((unknown.timesBound * known.bound!) / ofNoise).toBeCloseTo(1, 3);
    expect(before!.warnings).toEqual([]);
    const [drowned] = forecast(
      await prepared(vaults, 'SELECT category, age_band, sum(spend) FROM purchase GROUP BY 1, 2', { rho: 0.001 }),
      1500,
    );
    expect(textsOf(drowned!.warnings)).toEqual([expect.stringContaining('Noise will probably drown sum(spend)')]);
  });

  test('a bound that noise hides is guessed, and the answer says so first, also when it is stored', async () => {
    const vaults = newVaults();
    const text = 'SELECT sum(spend) FROM purchase WHERE spend > 1000000';
    const paid = await asked(vaults, text);
    const stored = await asked(vaults, text);
    expect(stored.paid).toEqual([]);
    for (const answer of [paid, stored]) expect(answerLines(answer, NOW)[0]).toContain('find a bound for sum(spend)');
    const byHand = await asked(vaults, text, { bounds: new Map([['sum(spend)', 10_000]]) });
    expect(answerLines(byHand, NOW).join()).not.toContain('find a bound');
  });
});

if (LONG_RUN)
  describe('intervals hold the truth in at least 94 of 100 runs', () => {
    const CELLS = 'category IS NOT NULL AND department IS NOT NULL GROUP BY category, department, age_band';
    // Bounds by hand, which nobody reaches.
    const BOUNDS = {
      'sum(spend)': 9000,
      'count(*)': 8,
      'count(spend)': 8,
      'sum(spend^2)': 4e7,
      'histogram(spend)': 6,
      'sum(quantity)': 25,
    };

    test.each([
      ['a count', 'count(*)', 12],
      ['a sum', 'sum(spend)', 12],
      ['a mean', 'avg(spend)', 12],
      ['a deviation', 'stddev(spend)', 12],
      ['a median', 'percentile_cont(0.5) WITHIN GROUP (ORDER BY spend)', 1],
      ['a ratio', 'sum(spend) / sum(quantity)', 8],
      ['a change', 'sum(spend) - lag(sum(spend), 1, 0) OVER (ORDER BY category, department, age_band)', 3],
    ])('%s', async (_, measure, runs) => {
      const text = `SELECT category, department, age_band, ${measure} FROM purchase WHERE ${CELLS} ORDER BY 1, 2, 3`;
      const { sums } = planReport({ text, name: 'report' }, catalogue, postgres).statements[0]!.aggregates[0]!;
      const bounds = new Map(Object.entries(BOUNDS).filter(([name]) => sums.some(({ label }) => label === name)));
      const { rows: truth } = await reference.rows(text);
      const intervals = [];
      for (let seed = 0; seed < runs; seed++) {
        const { rows } = (await asked(newVaults(seed), text, { rho: 20, maxRho: 20, bounds })).statements[0]!.result;
        expect(rows).toHaveLength(truth.length);
        intervals.push(...rows.map((row, i) => ({ ...row[3]!.interval!.unbiased!, truth: Number(truth[i]![3]) })));
      }
      const covered =
        intervals.filter(({ low, high, truth: value }) => low <= value && value <= high).length / intervals.length;
      expect(covered).toBeGreaterThanOrEqual(0.94);
      expect(intervals.filter(({ low, high }) => Number.isFinite(high - low)).length).toBeGreaterThan(
        0.9 * intervals.length,
      );
    });

    // The cells of a group are nearly equal, which is the hardest case for these.
    test('the total, the largest, the smallest and a count of cells', async () => {
      const text = `SELECT department, age_band, sum(n), max(n), min(n), count(*) FILTER (WHERE n > 105)
      FROM (SELECT department, age_band, count(DISTINCT subject) AS n FROM purchase WHERE ${CELLS}) cells
      GROUP BY 1, 2 ORDER BY 1, 2`;
      const { rows: truth } = await reference.rows(text);
      const rows = [];
      for (let seed = 0; seed < 10; seed++)
        rows.push(...(await asked(newVaults(seed), text, { rho: 2, maxRho: 2 })).statements[0]!.result.rows);
      expect(rows).toHaveLength(10 * truth.length);
      for (const column of [2, 3, 4, 5]) {
        const held = rows.filter((row, i) => {
          const { low, high } = row[column]!.interval!;
          const value = Number(truth[i % truth.length]![column]);
          return low <= value && value <= high;
        });
        expect(held.length / rows.length, `column ${column}`).toBeGreaterThanOrEqual(0.94);
      }
    });
  });

describe('computed numbers', () => {
  const firstRow = async (text: string) =>
    (await asked(newVaults(), text, { rho: 0.02 })).statements[0]!.result.rows[0]!;

  test('a ratio is unbounded where noise can turn the sign of its divisor, and only there', async () => {
    const few = 'count(DISTINCT subject) FILTER (WHERE spend > 1000000)';
    const all = 'count(DISTINCT subject)';
    const row = await firstRow(
      `SELECT ${all} / (${few} - 0.5), ${all} / -(${few} - 0.5), 1e6 / ${all}, 1e6 / -${all} FROM purchase`,
    );
    expect(row.map(({ interval }) => Number.isFinite(interval!.high - interval!.low))).toEqual([
      false,
      false,
      true,
      true,
    ]);
  });

  const CELLS =
    'SELECT count(DISTINCT subject) AS n FROM purchase WHERE category IS NOT NULL GROUP BY category, age_band';
  test.each([
    `SELECT count(*) FROM (${CELLS} HAVING count(DISTINCT subject) > 270) large`,
    `SELECT count(*) FROM (SELECT 1 FROM (${CELLS}) cells WHERE n > 270) large`,
    `SELECT count(*) FROM (${CELLS}) cells GROUP BY n > 270 ORDER BY n > 270`,
    `SELECT max(n) FROM (${CELLS}) cells`,
  ])('a number that noise pushes to one side has an interval with the truth: %s', async (text) => {
    const { interval } = (await firstRow(text))[0]!;
    const truth = Number((await reference.rows(text)).rows[0]![0]);
    expect(interval!.low).toBeLessThan(interval!.high);
    expect(interval!.low <= truth && truth <= interval!.high).toBe(true);
  });

  test('each percentile of an array has its interval, from one histogram', async () => {
    const text = 'SELECT percentile_cont(ARRAY[0.25, 0.75]) WITHIN GROUP (ORDER BY spend) AS q FROM purchase';
    const { statement, result } = (await asked(newVaults(), text)).statements[0]!;
    expect(result.columns.map(({ name }) => name)).toEqual(['q', 'q[1]', 'q[2]']);
    expect(statement.aggregates[0]!.sums).toHaveLength(2);
    const [array, ...elements] = result.rows[0]!;
    const second = await firstRow(
      'SELECT (percentile_disc(ARRAY[0.1, 0.5]) WITHIN GROUP (ORDER BY spend))[2] FROM purchase',
    );
    expect(second[0]!.interval!.low).toBeLessThan(second[0]!.interval!.high);
    expect(array!.text).toBe(`{${elements.map((element) => element.text).join()}}`);
    const truth = (await reference.rows(`SELECT unnest(q) FROM (${text}) t`)).rows.map(([value]) => Number(value));
    expect(elements.map(({ interval }, i) => interval!.low <= truth[i]! && truth[i]! <= interval!.high)).toEqual([
      true,
      true,
    ]);
  });
});

describe('output', () => {
  const SERIES = `SELECT date_trunc('month', purchase_day) AS month, sum(spend) FROM purchase
    WHERE purchase_day >= '2017-01-01' AND purchase_day < '2017-07-01' AND (purchase_day < '2017-03-01' OR purchase_day >= '2017-04-01' OR spend < -495) GROUP BY 1`;

  test('every format has the unit, the interval, the suppressed cell and the people scaled down', async () => {
    const answer = await asked(newVaults(), SERIES, { rho: 0.5, bounds: new Map([['sum', 2000]]) });
    const text = answerLines(answer, NOW).join('\n');
    expect(text).toMatch(
      /^month +sum \(cents\) +95 %\n2017-01-01 +[\d,]+ +unbounded, may be biased \(else [\d,]+ to [\d,]+\)\n2017-02-01 .*\n2017-03-01 +suppressed\n2017-04-01 /,
    );
    expect(text).toContain('0 │█████ █████       █████ █████ █████\n');
    expect(text).toContain('1 of 6 cells is suppressed (2017-03-01)');
    const [{ rows, suppressed, scaledDown, columns }] = Object(answerJson(answer, NOW)).statements;
    expect(text).toContain(`- May be biased: about ${scaledDown.value} people`);
    expect([rows.length, suppressed, columns[1].unit]).toEqual([5, [['2017-03-01']], 'cents']);
    const { value, unbiased } = rows[0].sum;
    expect([unbiased.low < value, value < unbiased.high]).toEqual([true, true]);
    const [drawn] = answerView(answer, catalogue, NOW).tables;
    expect(drawn!.columns[1]).toMatchObject({ unit: 'cents', currency: '' });
    expect(drawn!.rows.slice(0, 3)).toMatchObject([
      { values: ['2017-01-01', { value, low: null, high: null, noiseOnly: true }] },
      {},
      { values: ['2017-03-01', null], suppressed: true },
    ]);
    expect([drawn!.notes[1], drawn!.csv]).toEqual([expect.stringContaining('1 of 6 cells'), answerCsv(answer)]);
    const clipped = answer.tables[0]!.result.rows[0]![1]!.interval!.unbiased!;
    const bound = '"clipped at 2,000 cents in sum(spend) a person"';
    expect(answerCsv(answer).split('\n').slice(0, 4)).toEqual([
      'month,sum,sum_low,sum_high,sum_unit,suppressed,cells_suppressed,people_scaled_down,vaults_answered,vaults_total,noise_only,sum_clipped,sum_clipped_low,sum_clipped_high,sum_bound',
      `2017-01-01,${value},,,cents,false,1,${scaledDown.value},3,3,sum,${value},${clipped.low},${clipped.high},${bound}`,
      expect.stringMatching(/^2017-02-01,/),
      `2017-03-01,,,,cents,true,1,${scaledDown.value},3,3,sum,,,,${bound}`,
    ]);
  });

  test('the console marks a number that is mostly noise', async () => {
    const answer = await asked(
      newVaults(),
      'SELECT count(DISTINCT subject) FILTER (WHERE spend > 1000000) AS n FROM purchase',
    );
    expect(answerView(answer, catalogue, NOW).tables[0]!.rows).toMatchObject([{ values: [{ mostlyNoise: true }] }]);
  });

  test('the console puts suppressed cells after a ranking, and none into a selection', async () => {
    const vaults = newVaults();
    const gapsOf = async (rest: string) => {
      const answer = await asked(vaults, `${SERIES} ${rest}`, { rho: 0.5, bounds: new Map([['sum', 2000]]) });
      return answerView(answer, catalogue, NOW)
        .tables[0]!.rows.map(({ suppressed }) => (suppressed ? 'x' : '-'))
        .join('');
    };
    expect([await gapsOf('ORDER BY 1 DESC'), await gapsOf('ORDER BY 1 LIMIT 4')]).toEqual(['-----x', '----']);
  });

  test.each([
    ['cents', 'In dollars.', '$'],
    ['cents', 'In dollars or euros.', ''],
    ['EUR cents', 'In dollars.', '€'],
    ['grams', 'In dollars.', undefined],
  ])('the unit %s, described as "%s", has the currency %s', (unit, description, currency) => {
    const queryAttributes = catalogue.queryAttributes.map((one) =>
      one.name === 'spend' ? { ...one, unit, description } : one,
    );
    expect(unitsIn({ ...catalogue, queryAttributes }, 'retail.purchase')(unit).currency).toBe(currency);
  });

  test('without GROUP BY one row remains, and the post-processing never sees a suppressed cell', async () => {
    const nobody = await asked(newVaults(), `${HOUSEHOLDS} WHERE spend > 1000000`);
    expect(answerLines(nobody, NOW).slice(1, 4)).toEqual([
      expect.stringContaining('suppressed'),
      '',
      expect.stringContaining('The answer is suppressed'),
    ]);
    const { statements } = await asked(newVaults(), `${SERIES} ORDER BY 2 DESC LIMIT 1`);
    expect(statements[0]!.result.rows[0]![1]!.text).not.toBeNull();
  });

  test('a failure of the post-processing keeps the paid aggregates for the corrected statement', async () => {
    const vaults = newVaults();
    await expect(asked(vaults, 'SELECT sqrt(-count(DISTINCT subject)) FROM purchase')).rejects.toMatchObject({
      code: 'SqlFailed',
    });
    await asked(vaults, 'SELECT sqrt(count(DISTINCT subject)) FROM purchase');
    expect(purposes(vaults)).toEqual(['answer']);
  });
});

describe("the console's form", () => {
  const choices = choicesOf({
    genesis: { ...aGenesis(), catalogue },
    domains: [],
    epoch: undefined,
    problem: undefined,
  });
  const domain = choices.domains.find(({ name }) => name === 'retail.purchase')!;
  const { submitter, resultKey, maxFee } = aTask().spec();
  const stored = (spec: object) =>
    TaskTerms.parse({ ...spec, submitter, resultKey, maxFee, coordination: { quorum: 3 } });
  const where = [
    { attribute: 'purchase_day', from: '2017-01-01', until: '2017-07-01' },
    { attribute: 'category', in: ['COFFEE', 'TEAS'] },
  ];
  const filled = (template: (typeof TEMPLATES)[number]) => ({
    ...draftOf(template, domain, choices),
    where,
    groupBy: 'age_band',
    measured: 'spend',
  });

  test.each(TEMPLATES)('$name is filled again from its Task', (template) => {
    const spec = specOf(filled(template));
    expect(specOf(draftOfSpec(stored(spec), 'roastery')!)).toEqual(spec);
  });

  test.each(TEMPLATES.slice(2))('$name selects its people in SQL, which fills the form again', async (template) => {
    const spec = specOf({ ...filled(template), groupBy: '' });
    const { query: _query, compute: _compute, ...terms } = stored(spec);
    const [quoted, title] = [await nameQuoter(), 'Buyers'];
    const inSql = audienceInSql(stored(spec), title, quoted)!;
    const selected = await reference.rows(`SELECT count(DISTINCT subject) FROM (${inSql.sql}) selected`);
    expect(selected.rows).toEqual((await reference.rows(sqlOfQuestion(stored(spec), quoted)!.text)).rows);
    expect(specOf(draftOfSpec({ ...terms, ...inSql }, 'roastery')!)).toEqual(spec);
    const edited = inSql.sql.replace("'TEAS')", "'TEAS') OR spend > 0");
    expect(draftOfSpec({ ...terms, ...inSql, sql: edited }, 'roastery')).toBeUndefined();
  });

  test('a question that no template asks fills no form', () => {
    const measures = [{ kind: 'sum' as const, attribute: 'spend' }];
    expect(draftOfSpec(aTask().asking({ measures }).spec(), 'roastery')).toBeUndefined();
  });

  test.each(TEMPLATES.slice(0, 4))('the SQL of $name can be asked, and counts the same people', async (template) => {
    const { text } = sqlOfQuestion(stored(specOf(filled(template))), await nameQuoter())!;
    expect(planReport({ text, name: 'form' }, catalogue, postgres).statements).toHaveLength(1);
    const matching = somePurchases(1500).filter(
      ({ category, purchase_day: day }) =>
        (category === 'COFFEE' || category === 'TEAS') && day && day >= '2017-01-01' && day < '2017-07-01',
    );
    const least = template.name === 'Eligibility' ? 3 : 1;
    const people = [...Map.groupBy(matching, ({ subject }) => subject).values()].filter(
      ({ length }) => length >= least,
    );
    expect(people).not.toEqual([]);
    expect((await reference.rows(text)).rows.reduce((sum, row) => sum + Number(row.at(-1)), 0)).toBe(people.length);
  });
});
