/** Tests the budget that a question takes without options, under the policy for production. */
import { afterAll, describe, expect, test } from 'vitest';
import type { AskOptions } from '@scs/client';
import type { QuoteRequest } from '@scs/client/internal/sql/asking/budget-request.ts';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { failureOf } from '@scs/client/internal/testing/stubs.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { formatSym, rhoFor } from '@scs/protocol/core';
import { productionPolicy } from '@scs/trial';
import { compared } from './coverage.ts';
import { groupOf, snapshotOf, somePurchases } from './purchases.ts';
import { multiplied, Submitter } from './spending.ts';

const PEOPLE = 500;
const catalogue = aSqlCatalogue();
const postgres = await loadPostgres();
const snapshot = await snapshotOf(catalogue, somePurchases(PEOPLE));
afterAll(() => snapshot[Symbol.dispose]());

/** Three Vaults of this size band hold so many people together. */
const anAnalyst = (sizeBand: number, people: number) => {
  const group = groupOf(catalogue, multiplied(snapshot, people / PEOPLE), 20);
  const submitter = new Submitter(productionPolicy(), sizeBand);
  const vaults = group.runner({ seed: 1, noise: 'normal' });
  const quote = (text: string, options: QuoteRequest = {}) =>
    submitter.quote(planReport({ text, name: 'it' }, catalogue, postgres), options, vaults);
  const answer = async (...question: Parameters<typeof quote>) => {
    const { preparation, runner, obstacle, cost, quoteContext } = await quote(...question);
    if (obstacle) throw obstacle;
    const before = submitter.spent;
    const { statements, paid } = await ask(preparation, runner, postgres);
    expect(submitter.spent - before).toBeLessThanOrEqual(cost.rho + 1e-12);
    const { result, missedTarget } = statements[0]!;
    const numbers = compared(result, (await group.truth(preparation.report, postgres))[0]!);
    const size = Math.hypot(...numbers.map(({ truth }) => truth));
    return {
      percent: (100 * (submitter.spent - before)) / quoteContext.epochRho,
      tasks: paid.length,
      halfWidth: Math.hypot(...numbers.map(({ low, high }) => (high - low) / 2)) / size,
      error: Math.hypot(...numbers.map(({ value, truth }) => value - truth)) / size,
      note: missedTarget?.text ?? '',
    };
  };
  /** The message of a refusal, and the percentage that was spent on finding it out. */
  const refusal = async (text: string) => {
    const before = submitter.spent;
    const { preparation, runner, quoteContext } = await quote(text);
    const message = await failureOf(() => ask(preparation, runner, postgres));
    return { message, percent: (100 * (submitter.spent - before)) / quoteContext.epochRho };
  };
  return { submitter, quote, answer, refusal };
};

const COUNT = 'SELECT count(DISTINCT subject) FROM purchase';
const BY_BRAND = 'SELECT brand, sum(spend) FROM purchase GROUP BY 1';
const SPREAD = 'SELECT stddev(spend) FROM purchase';

test.each<[string, AskOptions, sizeBand: number, percent: number]>([
  [BY_BRAND, {}, 0, 10],
  [BY_BRAND, {}, 1, 10],
  [BY_BRAND, {}, 2, 1],
  // The size bands give 0.1 %, which is too little for two Tasks and for the sampler.
  [BY_BRAND, {}, 3, 0.7],
  [COUNT, {}, 3, 0.5],
  [SPREAD, {}, 2, 10],
  [`${SPREAD}; ${COUNT}`, {}, 2, 5.5],
  [BY_BRAND, { within: '5%' }, 2, 10],
  [BY_BRAND, { questions: 10 }, 2, 10],
])('%s with %j in size band %i is quoted at %d %%', async (text, options, sizeBand, percent) => {
  const { cost, quoteContext } = await anAnalyst(sizeBand, PEOPLE).quote(text, options);
  expect((100 * cost.rho) / quoteContext.epochRho).toBeCloseTo(percent, 1);
});

describe('a plain count', () => {
  test.each<AskOptions>([{}, { questions: 30 }])('of 16,000 people takes less than 1 %% with %j', async (options) => {
    const analyst = anAnalyst(1, 16_000);
    const { percent, halfWidth } = await analyst.answer(COUNT, options);
    expect(percent).toBeLessThan(1);
    expect(halfWidth).toBeLessThan(0.055);
    expect((await analyst.answer(COUNT, options)).tasks).toBe(0);
  });

  test('of a small group takes its limit in one Task', async () =>
    expect(await anAnalyst(0, 3000).answer(COUNT)).toMatchObject({ tasks: 1, percent: expect.closeTo(10, 1) }));

  test.each([4500, 10_000])('of %i people in the next size band is as fine as with its whole limit', async (people) => {
    const sized = await anAnalyst(1, people).answer(COUNT);
    const whole = await anAnalyst(1, people).answer(COUNT, { budget: 10 });
    expect(sized.halfWidth / whole.halfWidth).toBeCloseTo(1, 1);
  });
});

describe('a question that is sized first', () => {
  const RARE = "purchase WHERE purchase_day BETWEEN '2016-03-07' AND '2016-03-13' AND category = 'COFFEE'";
  test.each<[string, AskOptions, sizeBand: number, people: number]>([
    [`SELECT sum(spend) FROM purchase WHERE category = 'COFFEE'`, {}, 2, 100_000],
    [`SELECT count(DISTINCT subject) FROM ${RARE}`, { questions: 30 }, 1, 16_000],
    [Array.from({ length: 6 }, (_, i) => `${BY_BRAND.replace('spend', `spend + ${i}`)}`).join(';'), {}, 3, 1e6],
  ])('is answered, and its stored answer is free: %s with %j', async (text, options, sizeBand, people) => {
    const analyst = anAnalyst(sizeBand, people);
    expect((await analyst.answer(text, options)).tasks).toBe(2);
    expect((await analyst.answer(text, options)).tasks).toBe(0);
  });

  test('is answered within the fee of one Task', async () => {
    const analyst = anAnalyst(1, 16_000);
    const maxFee = formatSym((await analyst.quote(COUNT, { budget: 10 })).cost.price);
    expect((await analyst.answer(COUNT, { maxFee })).tasks).toBe(1);
  });
});

describe('in large Vaults, a question that would be mostly noise', () => {
  const NARROW = "SELECT sum(spend) FROM purchase WHERE category = 'COFFEE' AND brand = 'Private'";

  test('stops after its first Task, and names a price that gives a useful answer', async () => {
    const analyst = anAnalyst(2, 50_000);
    const { message, percent } = await analyst.refusal(NARROW);
    expect(percent).toBeLessThan(0.3);
    expect(await analyst.refusal(NARROW)).toMatchObject({ message: expect.stringContaining('About'), percent: 0 });
    const [, budget] = /About --budget ([\d.]+)% would give ±8%/.exec(message)!;
    expect((await analyst.answer(NARROW, { budget: Number(budget) })).error).toBeLessThan(0.08);
  });

  test('names the usual limit if its first Task sees nobody', async () => {
    const analyst = anAnalyst(2, 50_000);
    const text = `${COUNT} WHERE category = 'COFFEE' AND purchase_day BETWEEN '2016-03-07' AND '2016-03-20'`;
    expect((await analyst.refusal(text)).message).toContain('to name a price. Try --budget 10%');
    expect((await analyst.answer(text, { budget: 10 })).halfWidth).toBeLessThan(0.5);
  });

  test('pays under 0.3 % for the first Task of a mean, under a limit of 3 %', async () => {
    const mean = 'SELECT avg(spend) FROM purchase';
    const { preparation, quoteContext } = await anAnalyst(2, 50_000).quote(mean, { questions: 67 });
    expect(rhoFor(preparation.bounds!.epsilon) / quoteContext.epochRho).toBeLessThan(0.003);
  });

  test('is answered beside a broad one', async () =>
    expect((await anAnalyst(2, 50_000).answer(`${COUNT}; ${NARROW}`)).tasks).toBe(2));
});

describe('budget that would lapse', () => {
  const LATE = new Date('2027-03-20');

  test('raises the limit, but for no answer that is stored, and not beyond the maximum fee', async () => {
    const analyst = anAnalyst(2, 50_000);
    const early = (await analyst.quote(BY_BRAND)).cost;
    analyst.submitter.now = LATE;
    const late = await analyst.quote(BY_BRAND);
    expect(late.cost.rho / early.rho).toBeCloseTo(10, 0);
    expect(late.warnings.map(({ code }) => code)).not.toContain('budget-pace');
    expect((await analyst.quote(BY_BRAND, { maxFee: formatSym(early.price) })).cost).toEqual(early);
    analyst.submitter.now = new Date(0);
    await analyst.answer(BY_BRAND);
    analyst.submitter.now = LATE;
    expect((await analyst.answer(BY_BRAND)).tasks).toBe(0);
  });

  test('leaves the quote of a manifest alone, which is planned again after a restart', async () => {
    const analyst = anAnalyst(2, 50_000);
    const options = { fresh: true, manifest: { vaults: undefined, submitter: undefined } };
    const early = (await analyst.quote(BY_BRAND, options)).cost;
    analyst.submitter.now = LATE;
    expect((await analyst.quote(BY_BRAND, options)).cost).toEqual(early);
  });
});

describe('an answer that misses its target says what reaches it', () => {
  const byKeys = (keys: string): string =>
    `SELECT ${keys}, count(DISTINCT subject) FROM purchase WHERE brand = 'Private' GROUP BY ${keys}`;

  test('a budget', async () => {
    const analyst = anAnalyst(1, 8000);
    const text = byKeys('age_band, income_band');
    const { note } = await analyst.answer(text);
    const [, budget] = /takes about --budget ([\d.]+)%, or/.exec(note)!;
    expect((await analyst.answer(text, { budget: Number(budget) })).halfWidth).toBeLessThan(0.088);
  });

  test('fewer keys, where no budget is enough', async () => {
    const analyst = anAnalyst(1, 4500);
    const { note } = await analyst.answer(byKeys('age_band, household_size'));
    const [, budget, key] = /takes about --budget ([\d.]+)% without (\w+) in GROUP BY/.exec(note)!;
    const text = byKeys(key === 'age_band' ? 'household_size' : 'age_band');
    expect((await analyst.answer(text, { budget: Number(budget) })).halfWidth).toBeLessThan(0.088);
  });

  test('the error that the largest budget gives, where there is no key', async () => {
    const text = `${COUNT} WHERE age_band = 'unknown' AND brand = 'Private'`;
    const { note } = await anAnalyst(0, 1000).answer(text);
    const [, budget, error] = /a wider WHERE .* --budget ([\d.]+)% gives about ([\d.]+)%/.exec(note)!;
    const { halfWidth } = await anAnalyst(0, 1000).answer(text, { budget: Number(budget) });
    expect((100 * halfWidth) / Number(error)).toBeCloseTo(1, 0);
  });
});
