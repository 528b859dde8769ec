/** A model whose label comes from a join, through the real joiner and noise (docs/design/models.md, "Lookalikes"). */
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { textsOf } from '@scs/protocol/core';
import { fitAnswerView, fitEstimateView } from '@scs/console/internal/sql/fit-view.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import type { PlainFit } from '@scs/client';
import { quoteLookalike } from '@scs/client/fit';
import { fitColumnNames, planLookalike } from '@scs/client/internal/fit/joined/plan.ts';
import { FittedModel } from '@scs/planner/internal/formats/model-file.ts';
import { fitLines } from '@scs/client/internal/fit/output/text.ts';
import { loadPostgres } from '@scs/client/postgres';
import { quoteOf, reportQuoteContext, termsOf } from '@scs/client/sql';
import { inner, type FitSpec } from '@scs/protocol/plan';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import type { LocalGroup } from '@scs/trial';
import {
  aucOf,
  featuresOf,
  fitLookalike,
  groupOfShoppers,
  LOOKALIKE,
  pooledCoefficients,
  someShoppers,
} from './shoppers.ts';

const shoppers = someShoppers(3000, 300, 1);
const ending = new AsyncDisposableStack();
let group: LocalGroup;
beforeAll(async () => {
  group = await groupOfShoppers(ending, shoppers);
});
afterAll(() => ending.disposeAsync());

const RHO = 20;
const LISTED = 'email IN (SELECT email FROM contact)';
const LINES = 'least(count(*), 12) AS lines';
const statement = (features: string, label = LISTED): string =>
  `SELECT email, ${label} AS member, ${features} FROM purchase GROUP BY email`;
const meanOf = (numbers: readonly number[]): number => numbers.reduce((sum, one) => sum + one, 0) / numbers.length;

test('one Task gives a model that ranks new people nearly as pooled training does', async () => {
  const fit = await fitLookalike(group, LOOKALIKE, RHO, 1);
  const model = FittedModel.options[0].parse(fit.statistics.model);
  const unseen = someShoppers(10_000, 1000, 2);
  const pooled = aucOf(pooledCoefficients(shoppers), unseen);
  expect(pooled).toBeGreaterThan(0.75);
  expect(aucOf(model.coefficients, unseen)).toBeGreaterThan(pooled - 0.03);
  expect([fit.tasks.length, fit.statistics.problems]).toEqual([1, []]);
  expect(fitLines(fit, new Date()).join('\n')).toMatch(/^Linear discriminant of member[^]*have no intervals/);
});

test("the means and the model are in the columns' units, wherever a range begins", async () => {
  const { statistics } = await fitLookalike(
    group,
    statement('least(count(*), 12) - 50 AS "a ""b"""') + '; -- end',
    RHO,
    1,
  );
  const { intercept, coefficients } = FittedModel.options[0].parse(statistics.model);
  const { terms } = statistics.lookalike!;
  const means = [true, false].map((label) =>
    meanOf(shoppers.filter(({ isMember }) => isMember === label).map((one) => featuresOf(one)[0]! - 50)),
  );
  expect([terms[0]!.labelled.value, terms[0]!.others.value]).toEqual(means.map((mean) => expect.closeTo(mean, 0)));
  expect(intercept + inner(coefficients, [meanOf(means)])).toBeCloseTo(Math.log(300 / 2700), 1);
});

test('a listed column has an indicator for each value but the first', async () => {
  const { statistics } = await fitLookalike(group, statement('max(age) AS age'), RHO, 1);
  expect(statistics.lookalike!.terms.map(({ term, coefficient }) => [term, coefficient < -0.3])).toEqual([
    ['age[old]', true],
    ['age[unknown]', true],
  ]);
});

test.each([
  [
    'nobody is listed',
    statement(LINES, "email IN (SELECT email FROM contact WHERE arm = 'sent')"),
    'Too few people have member',
  ],
  ['a feature says nothing', statement('bool_or(spend % 2 = 0 AND quantity = 1) IS TRUE AS rare'), 'Noise and chance'],
  ['features are collinear', statement(`${LINES}, 2 * least(count(*), 12) AS twice`), 'spread of lines, twice'],
])('the fit is not to be trusted if %s', async (_, text, problem) => {
  const { statistics } = await fitLookalike(group, text, RHO, 1);
  expect([statistics.trusted, textsOf(statistics.problems).join()]).toEqual([false, expect.stringContaining(problem)]);
});

test('with --data, the same fit without noise stands beside it', async () => {
  const data = ['north.csv', 'pharmacy'].map(
    (name) => `--data=${join(import.meta.dirname, '../../../examples/try', name)}`,
  );
  const text = 'SELECT email, email IN (SELECT email FROM purchase) AS buys, max(age) AS age FROM patient GROUP BY 1';
  const { out, err, code } = await symphony([
    'fit',
    'logistic',
    '--label=buys',
    '--policy=study',
    '--identifier=email',
    text,
    ...data,
    '-o',
    'json',
  ]);
  expect(code, err).toBe(0);
  const { lookalike, withoutNoise } = JSON.parse(out) as PlainFit;
  const { value, low, high } = lookalike!.labelled;
  const truth = withoutNoise!.lookalike!.labelled;
  expect(truth.low).toBe(truth.high);
  expect(Math.abs(value - truth.value)).toBeLessThan(1.5 * (high - low));
});

const planned = async (text: string, options: Partial<FitSpec> = {}) =>
  planLookalike(
    { text, name: 'statement' },
    { kind: 'logistic', label: 'member', ...options },
    joinCatalogue(),
    await loadPostgres(),
  );
const counts = (length: number): string =>
  Array.from({ length }, (_, i) => `least(count(*) FILTER (WHERE spend > ${i}), 9) AS n${i}`).join();

test.each([
  ['16 terms', statement(counts(16))],
  [
    'a choice of Vaults',
    statement(LINES)
      .replace('FROM purchase', "$&(vaults => 'alder/main')")
      .replace('FROM contact', "$&(vaults => 'club/main')"),
  ],
  [
    'a purchase after a contact',
    `WITH sent AS (SELECT email, min(contact_day) AS contacted FROM contact GROUP BY 1),
      shopper AS (SELECT email, max(day) AS latest, ${LINES} FROM purchase GROUP BY 1)
    SELECT email, latest > contacted AS member, lines FROM sent JOIN shopper USING (email)`,
  ],
])('with %s, the statement bounds each sum', async (_, text) => {
  const sums = (await planned(text))!.statements[0]!.aggregates.flatMap((aggregate) => aggregate.sums);
  expect(sums.filter(({ maxNorm, sensitivity }) => maxNorm > 144 || sensitivity > Math.SQRT2)).toEqual([]);
});

test.each([
  [statement('count(*) AS lines'), {}, 'lines has no range'],
  [statement(counts(17)), {}, 'at most 16 features'],
  [statement('least(count(*), 9) / 2.0 AS half'), {}, 'must be a whole number'],
  [statement('least(count(*), 100000000) AS lines'), {}, 'ten million'],
  [`SELECT email, ${LISTED} AS member, age FROM purchase`, {}, 'Write GROUP BY email'],
  [`SELECT subject, ${LISTED} AS member, ${LINES} FROM purchase GROUP BY 1`, {}, 'write email in place of subject'],
  [statement(LINES), { kind: 'trees' }, 'Only fit logistic'],
  [statement(LINES), { rounds: 5 }, 'Leave out --rounds'],
] as const)('refusal %#', async (text, options, reason) => {
  await expect(planned(text, options)).rejects.toThrow(reason);
});

test("the console can offer a join's columns as the label", async () => {
  const source = { text: statement(LINES), name: 'statement' };
  expect(fitColumnNames(source, joinCatalogue(), await loadPostgres())).toEqual(['member', 'lines']);
});

test.each([true, false])('the console learns whether the model is stored: %s', async (isStored) => {
  const report = (await planned(statement(LINES)))!;
  const options = { kind: 'logistic', label: 'member', budget: 10 } as const;
  const context = await reportQuoteContext(report, aPolicy(), termsOf(options, undefined, report), undefined);
  const asker = {
    quote: async () => ({ ...(await quoteOf(report, options, context, new Date())), isStored }),
    ask: () => expect.unreachable(),
  };
  expect(fitEstimateView(await quoteLookalike(asker, report, options)).stored).toBe(isStored);
});

test('the console offers each format that the terminal has', async () => {
  const answer = await fitLookalike(group, statement(LINES), RHO, 1);
  const { files } = fitAnswerView(answer, { now: () => new Date() }).fit!;
  expect(files.map(({ format }) => format)).toEqual(['csv', 'json', 'onnx', 'model']);
  expect(atob(files[0]!.content)).toMatch(/^term,coef.*\nlines,0\.\d+,/);
});

test('a statement without an identifier is no lookalike', async () => {
  expect(
    await planned(`SELECT subject, bool_or(is_drink) AS member, ${LINES} FROM purchase GROUP BY 1`),
  ).toBeUndefined();
});
