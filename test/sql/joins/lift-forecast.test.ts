/** The forecast of a lift in `--explain`. lift-forecast.long.test.ts holds its figures against simulated campaigns. */
import { afterAll, describe, expect, test } from 'vitest';
import type { AskOptions } from '@scs/client/internal/api/options.ts';
import { explainLines, explanationOf, type TaskRunner } from '@scs/client/sql';
import { studyPolicy } from '@scs/trial';
import { answerTo, Campaigns, FILTERED_LIFT, liftOf, liftsOf, overMembers } from './campaigns.ts';

const ending = new AsyncDisposableStack();
afterAll(() => ending.disposeAsync());
const campaigns = new Campaigns(ending, studyPolicy());

const LIFT = liftOf('bought');
const EXPECTED = { people: 20_000, holdout: '10%', rate: '20%' };
const detectionOf = async (text: string, options: AskOptions, runner?: TaskRunner) =>
  liftsOf(await campaigns.quote(text, options, runner))[0]!.detection!;
const textOf = async (text: string, options: AskOptions) =>
  explainLines(await campaigns.quote(text, options)).join('\n');

const meanOf = (condition: string): string => `(SELECT sample_avg(bought) FROM person WHERE ${condition})`;
const BY_SEGMENT = `
  WITH person AS (
    SELECT subject, bool_or(category = 'BEER') AS beer, bool_or(category = 'TEA') AS tea,
      least(count(*) FILTER (WHERE quantity > 1), 1) AS many
    FROM purchase GROUP BY 1
  ), arms AS (SELECT beer, tea, sample_avg(many) AS mean FROM person GROUP BY 1, 2)
  SELECT beer, a.mean - b.mean AS lift FROM arms a JOIN arms b USING (beer) WHERE a.tea AND NOT b.tea ORDER BY 2 LIMIT 1`;

test.each<[string, string, boolean]>([
  ['a difference', LIFT, true],
  ['a rounded relative lift', liftOf('bought', 'round(100 * (sent.mean / held.mean - 1))'), true],
  ['arms by FILTER', FILTERED_LIFT, true],
  ['arms by subqueries', overMembers(`SELECT ${meanOf('NOT held_out')} - ${meanOf('held_out')} AS lift`), true],
  ['a row for each segment, in one Vault', BY_SEGMENT, true],
  ['one arm', liftOf('bought', '100 * held.mean'), false],
  ['a sum of the arms', liftOf('bought', 'sent.mean + held.mean'), false],
  ['plain means', LIFT.replace('sample_avg', 'avg'), false],
  ['the same people twice', overMembers('SELECT sample_avg(spent) - sample_avg(bought) AS lift FROM person'), false],
  ['a failure on the made-up numbers', liftOf('bought', 'ln(sent.mean - held.mean)'), false],
])('%s: the statement has a lift or not', async (_, text, isLift) =>
  expect(liftsOf(await campaigns.quote(text, {})).map(({ column }) => column)).toEqual(isLift ? ['lift'] : []),
);

test('the forecast names the effect, its assumptions and three remedies', async () => {
  const quote = await campaigns.quote(LIFT, { budget: 1, expect: { ...EXPECTED, lift: 3 } });
  expect(explainLines(quote).slice(-8)).toEqual([
    expect.stringMatching(/^lift: This budget detects a lift of [\d.]+ points, in 8 of 10 campaigns. That assumes:$/),
    '  - 20,000 people.',
    '  - A random holdout of 10%.',
    '  - A rate of 20% without the campaign.',
    expect.stringMatching(/^A lift of 3 points is detected in \d\d of 100 campaigns. To detect it in 8 of 10/),
    expect.stringMatching(/^ {2}- A budget of [\d.]+%.$/),
    expect.stringMatching(/^ {2}- A holdout of \d\d%.$/),
    expect.stringMatching(/^ {2}- \d\d,000 people.$/),
  ]);
  expect(explanationOf(quote).statements[0]!.lifts).toEqual(liftsOf(quote));
});

test('each remedy, when it is followed, gives the smaller effect', async () => {
  const { smaller } = await detectionOf(LIFT, { budget: 1, expect: { ...EXPECTED, lift: 3 } });
  const { epochRho } = (await campaigns.quote(LIFT, {})).quoteContext;
  for (const options of [
    { budget: (100 * smaller.budget.needed!) / epochRho, expect: EXPECTED },
    { budget: 1, expect: { ...EXPECTED, holdout: smaller.holdout.needed! } },
    { budget: 1, expect: { ...EXPECTED, people: Math.ceil(smaller.people.needed!) } },
  ])
    expect((await detectionOf(LIFT, options)).effect).toBeCloseTo(0.03, 3);
});

test('an unknown rate is no easier than a known one', async () => {
  const { effect } = await detectionOf(LIFT, { budget: 1, expect: { people: 20_000 } });
  for (const rate of [0.01, 0.25, 0.5])
    expect((await detectionOf(LIFT, { budget: 1, expect: { people: 20_000, rate } })).effect).toBeLessThanOrEqual(
      effect!,
    );
});

test.each<[string, AskOptions['expect'], RegExp]>([
  [
    LIFT,
    {},
    /at best detects.*\n.*131,072 people, the most that the Vaults' size bands allow.*--expect.*\n.*10%, which is a guess/,
  ],
  [LIFT, { ...EXPECTED, lift: 1 }, /More budget is not enough: a budget of 97% would detect 2.\d points/],
  [LIFT, { ...EXPECTED, lift: 10 }, /A lift of 10 points is detected in \d+ of 100 campaigns.$/],
  [LIFT, { people: 300 }, /detects no lift, because the people are too few[^]*[\d,]+ people.$/],
  [liftOf('spent'), {}, /no forecast, because the statement does not limit/],
  [liftOf('least(spent, 50)'), { amount: '4+-12' }, /lift of [\d.]+ per person[^]*A mean of 4 without/],
  [BY_SEGMENT, {}, /points in a row[^]*They spread evenly over the \d rows/],
])('%#: the words', async (text, expected, words) => expect(await textOf(text, { expect: expected })).toMatch(words));

test.each([
  [{ peple: 5 }, 'knows no peple'],
  [{ people: 'many' }, 'a whole number'],
  [{ holdout: 10 }, 'a share between'],
  [{ lift: '2%' }, 'percentage points'],
  [{ amount: 4 }, 'MEAN+-DEVIATION'],
  [{ amount: '60+-1' }, 'between 0 and 50'],
])('the expectation %j is refused', (expected, words) =>
  expect(campaigns.quote(liftOf('least(spent, 50)'), { expect: expected })).rejects.toThrow(words),
);

describe('of 20,000 members, a fifth are held out, and the retailer knows 5,000', () => {
  const CAMPAIGN = [
    { arm: 'sent', people: 4000, spend: 5 },
    { arm: 'sent', people: 12_000 },
    { arm: 'held_out', people: 1000, spend: 5 },
    { arm: 'held_out', people: 3000 },
  ] as const;
  const OVERLAP = 'SELECT count(DISTINCT email) FROM contact JOIN purchase USING (email)';
  const MATCH_RATE =
    'SELECT 1.0 * count(DISTINCT p.email) / count(DISTINCT c.email) FROM contact c LEFT JOIN purchase p ON p.email = c.email';
  const BY_ARM = 'SELECT arm, count(DISTINCT email) FROM contact JOIN purchase USING (email) GROUP BY 1';
  const OF_MATCHED = `
    WITH person AS (
      SELECT email, min(arm) AS arm, least(count(*) FILTER (WHERE spend > 9), 1) AS bought
      FROM contact JOIN purchase USING (email) GROUP BY 1
    ), arms AS (SELECT arm, sample_avg(bought) AS mean FROM person GROUP BY 1)
    SELECT a.mean - b.mean AS lift FROM arms a, arms b WHERE a.arm = 'sent' AND b.arm = 'held_out'`;

  test.each`
    name                                                | stored                          | text          | source          | people     | holdout
    ${'an overlap counts the matched'}                  | ${OVERLAP}                      | ${OF_MATCHED} | ${'counted'}    | ${5000}    | ${0.1}
    ${'a match rate counts the matched'}                | ${MATCH_RATE}                   | ${OF_MATCHED} | ${'counted'}    | ${5000}    | ${0.1}
    ${'an overlap by arm counts the holdout'}           | ${BY_ARM}                       | ${OF_MATCHED} | ${'counted'}    | ${5000}    | ${0.2}
    ${'a match rate counts all members'}                | ${MATCH_RATE}                   | ${LIFT}       | ${'counted'}    | ${20_000}  | ${0.1}
    ${'an earlier lift counts both arms'}               | ${LIFT}                         | ${LIFT}       | ${'counted'}    | ${20_000}  | ${0.2}
    ${'an overlap does not count all members'}          | ${OVERLAP}                      | ${LIFT}       | ${'size bands'} | ${131_072} | ${0.1}
    ${'a count with a condition does not count others'} | ${`${OVERLAP} WHERE spend > 1`} | ${OF_MATCHED} | ${'size bands'} | ${16_384}  | ${0.1}
  `('$name', async (row: Record<'stored' | 'text' | 'source', string> & Record<'people' | 'holdout', number>) => {
    const runner = campaigns.runner(CAMPAIGN, 1);
    await answerTo(await campaigns.quote(row.stored, { budget: 10 }), runner);
    const { people, holdout } = (await detectionOf(row.text, { budget: 40 }, runner)).assumes;
    expect(people.source).toBe(row.source);
    expect(people.value / row.people).toBeCloseTo(1, 1);
    expect(holdout.value).toBeCloseTo(row.holdout, 1);
  });

  test('a stored lift has no forecast', async () => {
    const runner = campaigns.runner(CAMPAIGN, 1);
    await answerTo(await campaigns.quote(LIFT, { budget: 10 }), runner);
    expect(liftsOf(await campaigns.quote(LIFT, { budget: 10 }, runner))).toEqual([]);
  });
});

test("the forecast of a join's decimals has the user's terms and units", async () => {
  const errorsOf = async (value: string, bounds: AskOptions['bounds']) => {
    const [forecast] = (await campaigns.quote(liftOf(value), { budget: 1, bounds })).forecasts;
    return forecast!.columns[0]!.sums;
  };
  const [, ...ofCents] = await errorsOf('spent', { 'sum(spent)': 5000 });
  expect(await errorsOf('spent * 0.01', { 'sum(spent * 0.01)': 50 })).toMatchObject([
    { label: 'count(DISTINCT email)', bound: 1 },
    { label: 'sum(spent * 0.01)', bound: 50, halfWidth: expect.closeTo(ofCents[0]!.halfWidth! / 100) },
    { label: 'sum((spent * 0.01)^2)', bound: 2500, halfWidth: expect.closeTo(ofCents[1]!.halfWidth! / 100 ** 2) },
  ]);
  expect(ofCents.map(({ label }) => label)).toEqual(['sum(spent)', 'sum(spent^2)']);
});
