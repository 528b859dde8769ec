/** Asking again with more budget buys only the difference, and is as good as asking with all of it at first. */
import { afterAll, describe, expect, test } from 'vitest';
import type { AskOptions } from '@scs/client';
import type { ReportAnswer } from '@scs/client/internal/sql/asking/report-answer.ts';
import { closingLines } from '@scs/client/internal/sql/output/closing-line.ts';
import { explainLines } from '@scs/client/internal/sql/output/explain.ts';
import { answerOfTask } from '@scs/client/internal/sql/task-answer.ts';
import { plannedRequests } from '@scs/client/internal/sql/asking/tasks.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { Shop } from './asking-again.ts';
import { coverageOf, type Compared } from './coverage.ts';
import { snapshotOf, somePurchases } from './purchases.ts';
import { multiplied } from './spending.ts';

const snapshot = await snapshotOf(aSqlCatalogue(), somePurchases(600));
afterAll(() => snapshot[Symbol.dispose]());
const shop = new Shop(multiplied(snapshot, 150));

const SALES = 'SELECT department, sum(spend) FROM purchase GROUP BY 1';
const BUYERS = 'SELECT age_band, count(DISTINCT subject) FROM purchase GROUP BY 1';
const MEAN = 'SELECT brand, avg(quantity) FROM purchase GROUP BY 1';
const MEDIAN = 'SELECT brand, percentile_cont(0.5) WITHIN GROUP (ORDER BY spend) FROM purchase GROUP BY 1';

const codesOf = ({ warnings, tables }: ReportAnswer): string[] =>
  [...warnings, ...tables.flatMap(({ notes }) => notes)].map(({ code }) => code);
const widthOf = (numbers: readonly Compared[]): number => Math.hypot(...numbers.map(({ low, high }) => high - low));

describe('more budget', () => {
  test.each([SALES, BUYERS, MEAN, MEDIAN, `${SALES}; ${BUYERS}`])('buys the difference, once: %s', async (text) => {
    const { asks } = shop.analyst(text);
    await asks(text, { budget: 2 });
    for (const [budget, difference] of [
      [4, 2],
      [7, 3],
    ] as const) {
      const more = await asks(text, { budget });
      expect(more.paid).toBeCloseTo(difference, 1);
      expect((100 * more.quoted.cost.rho) / more.quoted.quoteContext.epochRho).toBeCloseTo(difference, 1);
      expect(codesOf(more.answer)).toContain('answers-combined');
      for (const again of [{ budget }, { budget: 2 }])
        expect(await asks(text, again)).toMatchObject({ paid: 0, numbers: more.numbers });
    }
  });

  test.each<[AskOptions, AskOptions]>([
    [{ budget: 0.2 }, {}],
    [{}, { budget: 4 }],
    [{ epsilon: '0.01' }, { epsilon: '0.03' }],
  ])('costs in all what the later options cost at first: %o, then %o', async (first, later) => {
    const text = 'SELECT count(DISTINCT subject) FROM purchase WHERE spend > 2950';
    const { asks } = shop.analyst('options');
    const { paid } = await asks(text, first);
    const more = await asks(text, later);
    expect(codesOf(more.answer)).toContain('answers-combined');
    expect(paid + more.paid).toBeLessThan(1.15 * (await shop.analyst('options').asks(text, later)).paid);
    expect((await asks(text, later)).paid).toBe(0);
  });

  test('pays for a new statement of a report in full, and for the difference of a stored one', async () => {
    const { asks } = shop.analyst('report');
    await asks(SALES, { budget: 2 });
    expect((await asks(`${SALES}; ${BUYERS}`, { budget: 8 })).paid).toBeCloseTo(6, 1);
  });

  test('buys the difference in each Vault of GROUP BY vault', async () => {
    const text = 'SELECT vault, count(DISTINCT subject) FROM purchase GROUP BY 1';
    const { asks, quote } = shop.analyst('parts');
    await asks(text, { budget: 2 });
    const { cost, quoteContext } = await quote(text, { budget: 5 });
    expect((100 * cost.rho) / quoteContext.epochRho).toBeCloseTo(3, 1);
    expect(codesOf((await asks(text, { budget: 5 })).answer)).toContain('answers-combined');
  });

  test.each<[string, AskOptions, AskOptions]>([
    [BUYERS, { within: 400 }, { within: 200 }],
    [SALES, { within: 900_000 }, { within: 600_000 }],
    [BUYERS, { within: '2%' }, { within: '1%' }],
    [SALES, { budget: 0.6 }, { within: '2%' }],
  ])('meets a finer accuracy for less than a new answer takes: %s, %o, %o', async (text, coarse, fine) => {
    const { asks } = shop.analyst('finer');
    await asks(text, coarse);
    const more = await asks(text, fine);
    const atOnce = await shop.analyst('finer').asks(text, fine);
    expect(more.paid).toBeGreaterThan(0);
    expect(more.paid).toBeLessThan(atOnce.paid);
    expect(widthOf(more.numbers)).toBeLessThan(1.15 * widthOf(atOnce.numbers));
    expect((await asks(text, fine)).paid).toBe(0);
  });

  test('pays the difference also for new bounds, and finds that answer again', async () => {
    const { asks } = shop.analyst('far more');
    await asks(SALES, { budget: 0.5 });
    const more = await asks(SALES, { budget: 50 });
    expect(more.paid).toBeCloseTo(49.5, 1);
    expect(await asks(SALES, { budget: 50 })).toMatchObject({ paid: 0, numbers: more.numbers });
  });

  test('gives the noise of the joint budget, and intervals that hold, also if the first noise decides', async () => {
    const text = 'SELECT age_band, income_band, count(DISTINCT subject) FROM purchase GROUP BY 1, 2';
    const [combined, joint] = [[], []] as [Compared[], Compared[]];
    for (let run = 0; run < 8; run++) {
      const { asks } = shop.analyst(`run ${run}`);
      const [first] = (await asks(text, { budget: 1 })).numbers;
      const budget = first!.value < first!.truth ? 2 : 4;
      combined.push(...(await asks(text, { budget })).numbers);
      joint.push(...(await shop.analyst(`joint ${run}`).asks(text, { budget })).numbers);
    }
    const errorOf = (numbers: Compared[]): number =>
      Math.hypot(...numbers.map(({ value, truth }) => value - truth)) / Math.sqrt(numbers.length);
    expect(errorOf(combined) / errorOf(joint)).toBeLessThan(1.15);
    expect(coverageOf(combined)).toBeGreaterThan(0.92);
  });
});

describe('nothing is combined or counted', () => {
  test.each<[string, number | undefined, AskOptions]>([
    ['after an import', 2, {}],
    ['if imports are unknown', undefined, {}],
    ['with --fresh', 1, { fresh: true }],
    ['under another bound', 1, { bounds: { 'sum(spend)': 500 } }],
  ])('%s', async (_, imports, options) => {
    const { asks, submitter } = shop.analyst('apart');
    await asks(SALES, { budget: 2 });
    submitter.imports = imports;
    const more = await asks(SALES, { budget: 4, ...options });
    expect(more.paid).toBeGreaterThan(3.5);
    expect(codesOf(more.answer)).not.toContain('answers-combined');
  });

  test('after an import that the quote did not show, which the answer says', async () => {
    const { asks, submitter } = shop.analyst('late');
    await asks(BUYERS, { budget: 2 });
    const alone = await asks(BUYERS, { budget: 5 }, () => void submitter.imports!++);
    expect(codesOf(alone.answer).filter((code) => /combined|alone/.test(code))).toEqual(['difference-alone']);
    expect((await asks(BUYERS, { budget: 5 })).paid).toBeCloseTo(2, 1);
  });

  test.each([
    [BUYERS, 180],
    [BUYERS, 140],
    [SALES, 180],
    ['SELECT count(DISTINCT subject) FROM purchase', 152],
  ])('after consents or receipts have changed the people, which no import count shows: %s, %i', async (text, times) => {
    const { asks, submitter } = shop.analyst('consents');
    await asks(text, { budget: 2 });
    const later = new Shop(multiplied(snapshot, times)).analyst('later', submitter);
    const alone = await later.asks(text, { budget: 4 });
    expect(coverageOf(alone.numbers)).toBeGreaterThan(0.7);
    expect(codesOf(alone.answer).filter((code) => /combined|alone/.test(code))).toEqual(['difference-alone']);
    const whole = await later.asks(text, { budget: 4 });
    expect(codesOf(whole.answer)).toContain('answers-combined');
    expect(coverageOf(whole.numbers)).toBeGreaterThan(0.7);
    expect((await later.asks(text, { budget: 4 })).paid).toBe(0);
  });
});

test("following a refusal's advice costs what that budget costs at first", async () => {
  const text =
    "SELECT category, age_band, sum(spend) FROM purchase WHERE quantity = 5 AND brand = 'Private' GROUP BY 1, 2";
  const { asks, submitter } = shop.analyst('refused');
  const refusal = await asks(text).catch((error: Error) => error.message);
  const budget = Number(/--budget ([\d.]+)%/.exec(refusal as string)![1]);
  expect(submitter.tasks).toHaveLength(1);
  const { quoted } = await asks(text, { budget });
  expect((100 * submitter.spent) / quoted.quoteContext.epochRho).toBeCloseTo(budget, 1);
  expect((await asks(text, { budget })).paid).toBe(0);
});

test('the quote and the answer name what they rest on, and the Task alone says that it is a part', async () => {
  const text = 'SELECT count(DISTINCT subject) FROM purchase';
  const { asks, submitter } = shop.analyst('words');
  await asks(text, { budget: 2 });
  const { answer, quoted } = await asks(text, { budget: 5 });
  expect(explainLines(quoted).join('\n')).toMatch(
    /budget +3% of[^]*since task\/task-0, so this buys only the difference/,
  );
  expect(closingLines(answer, [], new Date(0)).at(-1)).toContain(
    "The numbers combine task/task-1 and task/task-0, which took 5% of this quarter's budget together.",
  );
  expect(answer.tasks.map(({ task, stored }) => [task, stored])).toEqual([
    ['task-1', false],
    ['task-0', true],
  ]);
  const [request] = plannedRequests(quoted.preparation);
  const alone = await answerOfTask(request!.presentation, (await submitter.tasks[0]!.open())!);
  expect(codesOf(alone).filter((code) => /combined|alone/.test(code))).toEqual(['difference-alone']);
});
