/** The real port with questions in SQL, which may take several steps. */
import { expect, test } from 'vitest';
import { loadPostgres } from '@scs/client/postgres';
import { holdsPart } from '@scs/client/sql';
import { failureOf } from '@scs/client/testing/stubs.ts';
import { DAY_MS } from '@scs/protocol/core';
import type { Step } from '../records.ts';
import { NAME, QUERY, setUp, taskOf, TERMS } from '../testing/served-masters.ts';
import { anAppliedTask, SHORT, SUM } from '../testing/test-signer.ts';

// Its start blocks this process, in which the fake server would then close idle connections.
await loadPostgres();

test('planning waits while no Vault is shown to find bounds in', async () => {
  const { served, sign } = await setUp(SUM);
  served.vaults = [];
  expect(await failureOf(sign)).toMatch(/^WaitingForGroup: .* does not show any Vault/);
});

test("planning goes on from the first step's verified bounds and date, unless the plan has changed", async () => {
  const { served, masters, record, sign } = await setUp({ sql: `${SUM.sql} WHERE purchase_day < current_date` });
  const first = await sign();
  expect(first).toMatchObject({ name: `${NAME}-1`, answers: false, warnings: [] });
  const { status } = await served.complete(first);
  const steps = [first];
  served.nowMs += DAY_MS;
  const second = await sign({ steps });
  expect(second).toMatchObject({ name: NAME, answers: true, chargedBefore: status!.fee!.charged });

  expect(await failureOf(() => sign({ steps, epsilon: '0.49' }))).toMatch(/^PlanChanged/);
  const otherPlan = anAppliedTask({ ...TERMS, ...SUM });
  expect(await failureOf(() => masters.sign(otherPlan, { ...record, steps }))).toMatch(/^PlanChanged/);
});

test('planning begins only a question that fits the budget, and does not count its first step twice', async () => {
  const { served, sign } = await setUp(SUM);
  const first = await sign();
  await served.complete(first);
  // An epsilon of 0.5 costs 125,000 micro-rho, and 124,000 are left.
  served.spent = '3876000';
  expect(await failureOf(sign)).toMatch(/^Budget/);
  expect(await sign({ steps: [first] })).toMatchObject({ answers: true });
});

const SITE_COUNTS = 'SELECT vault, count(DISTINCT subject) AS n FROM retail.purchase GROUP BY vault';
const SITE_SUMS = 'SELECT vault, sum(spend) FROM retail.purchase GROUP BY vault';

test.each([
  [SITE_COUNTS, 0],
  [SITE_COUNTS, 2],
  [SITE_SUMS, 1],
  [SITE_SUMS, 2],
])('%s pays each other Vault once if Vault %i drops out at its answer', async (sql, position) => {
  const { served, sign } = await setUp({ sql, maxFee: '200' });
  const lost = served.vaults[position]!;
  const retried: Step[] = [];
  let steps: Step[] = [];
  const paid: string[] = [];
  while (!steps.at(-1)?.answers) {
    const step = await sign({ steps, retried });
    const isPart = step.unsent !== undefined && holdsPart(taskOf(step));
    if (isPart && step.only![0] === lost) {
      retried.push(step);
      continue;
    }
    if (isPart) paid.push(step.only![0]!);
    if (step.unsent !== undefined) await served.complete(step);
    steps = [...steps.filter(({ name }) => name !== step.name), { ...step, unsent: undefined }];
  }
  expect(paid).toEqual(served.vaults.filter((vault) => vault !== lost));
  expect(steps.at(-1)!.parts).toMatchObject({ earlier: [{}], answered: 2, missing: [{ vault: lost }] });
});

test.each([
  ['quotes no value if it cannot be printed', "(count(DISTINCT subject)::text || 'x')::int", 'AnswerUnprintable'],
  ['may not fit into a Secret', "count(DISTINCT subject), repeat('x', 600000)", 'AnswerTooLarge'],
])('an answer %s', async (_, columns, code) => {
  const { served, masters, sign } = await setUp({ sql: `SELECT ${columns} AS n FROM retail.purchase` });
  const step = await sign();
  await served.complete(step);
  const failure = await failureOf(() => masters.answer(step));
  expect(failure).toMatch(new RegExp(`^${code}: .* kubectl symphony result task/${NAME} -n roastery --keys`));
  expect(failure).not.toContain('412');
});

test('each statement has its own CSV file, and no file changes with time', async () => {
  const count = (name: string): string => `SELECT count(DISTINCT subject) AS "${name}" FROM retail.purchase`;
  const { served, masters, sign } = await setUp({ sql: `${count('a')}; ${count('b')} WHERE spend > 5` });
  const step = await sign();
  await served.complete(step);
  const { files } = (await masters.answer(step)).answer;
  expect(files).toMatchObject({
    'result-1.csv': expect.stringMatching(/^a,.*\n.+\n$/),
    'result-2.csv': expect.stringMatching(/^b,.*\n.+\n$/),
  });
  expect(files['result.csv']).toBe(`${files['result-1.csv']}\n${files['result-2.csv']}`);
  served.nowMs += 20_000;
  expect((await masters.answer(step)).answer.files).toEqual(files);
});

test('all steps of a run stay within its lowered default budget', async () => {
  const { served, sign } = await setUp({ ...SHORT, ...SUM });
  const first = await sign({ maxMicroRho: 5000 });
  await served.complete(first);
  const second = await sign({ maxMicroRho: 5000, steps: [first] });
  expect(first.microRho! + second.microRho!).toBeLessThanOrEqual(first.quote!.microRho);
  expect(first.quote!.microRho).toBeCloseTo(5000, -1);
});

test('a default budget is quoted even if less is left, so that a schedule can lower it', async () => {
  const { served, masters, record } = await setUp();
  served.spent = '4000000';
  const { microRho, budget } = await masters.quote(anAppliedTask({ ...SHORT, ...SUM }), record);
  expect([budget.left, Math.round((100 * microRho) / budget.whole)]).toEqual([0, 10]);
});

test.each([
  [1, 'QuorumUnreachable'],
  [0, 'WaitingForGroup'],
])('%i of the two Vaults that must answer give no quote, whose budget would fix a share', async (count, code) => {
  const { served, masters, task, record } = await setUp(SUM);
  served.vaults = served.vaults.slice(0, count);
  await expect(masters.quote(task, record)).rejects.toMatchObject({ code });
});

test("current_date is the day in the Task's time zone", async () => {
  const { served, sign } = await setUp({ sql: `${SUM.sql} WHERE purchase_day < current_date`, timeZone: 'Asia/Tokyo' });
  served.nowMs += DAY_MS - (served.nowMs % DAY_MS) - 3_600_000;
  const [inTokyo, inUtc] = [await sign({ timeZone: 'Asia/Tokyo' }), await sign()];
  served.nowMs += 2 * 3_600_000;
  const [tokyo, before, after] = [inTokyo, inUtc, await sign()].map((step) => taskOf(step).spec.sqlPlan);
  expect([tokyo === before, tokyo === after]).toEqual([false, true]);
});

test.each([
  ['SQL', SUM],
  ['query', QUERY],
])('the quote of a %s shows that its Vaults are away', async (_, spec) => {
  const { served, masters, record } = await setUp(spec);
  const quote = () => masters.quote(anAppliedTask({ ...TERMS, ...spec }), record);
  expect(await quote()).toMatchObject({ microRho: expect.closeTo(125_000, -2), obstacle: undefined });
  served.slot = { state: 'Away' };
  expect((await quote()).obstacle?.message).toContain(`back: ${served.vaults.join(', ')}.`);
});

const BY_WEEK = `SELECT age_group, date_trunc('week', purchase_day), sum(spend) FROM retail.purchase
  WHERE purchase_day >= '2025-06-02' AND purchase_day < '2025-12-01' GROUP BY 1, 2`;

test.for([
  { sql: BY_WEEK, maxMicroRho: undefined, isAllNoise: false },
  { sql: BY_WEEK, maxMicroRho: 4_000, isAllNoise: true },
  // The count is still of use.
  { sql: `${BY_WEEK}; SELECT count(DISTINCT subject) FROM retail.purchase`, maxMicroRho: 4_000, isAllNoise: false },
])(
  'the quote at $maxMicroRho micro-rho says that all is noise: $isAllNoise',
  async ({ sql, maxMicroRho, isAllNoise }) => {
    const { served, masters, task, record, sign } = await setUp({ ...SHORT, sql });
    served.slot = { sizeBand: 0 };
    expect(await masters.quote(task, { ...record, maxMicroRho })).toMatchObject({ isAllNoise, obstacle: undefined });
    // Planning alone would pay for the bounds.
    expect(await sign({ maxMicroRho })).toMatchObject({ answers: false });
  },
);

test("the Secret has a number's interval, but not the number, if that is mostly noise", async () => {
  const people = 'count(DISTINCT subject)';
  const { served, masters, sign } = await setUp({
    sql: `SELECT ${people} AS people, ${people} - 410 AS surplus FROM retail.purchase`,
  });
  const step = await sign();
  await served.complete(step);
  const { files } = (await masters.answer(step)).answer;
  expect(JSON.parse(files['result.json']!).statements[0].rows).toMatchObject([
    { people: { value: expect.any(Number) }, surplus: { value: null, mostlyNoise: true, low: expect.any(Number) } },
  ]);
  const [heads, fields] = files['result.csv']!.split('\n').map((line) => line.split(','));
  const isFilled = (head: string): boolean => fields![heads!.indexOf(head)] !== '';
  expect(['people', 'surplus', 'surplus_low'].map(isFilled)).toEqual([true, false, true]);
});
