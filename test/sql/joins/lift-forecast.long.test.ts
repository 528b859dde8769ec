/** The effect that `--explain` names is detected about as often as it says, in campaigns with new people and new noise. */
import { afterAll, expect, test } from 'vitest';
import { joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { joinStarter } from '@scs/client/sql';
import { tablesOf } from '@scs/protocol/sql';
import { remembered } from '@scs/protocol/core';
import { POWER } from '@scs/statistics/answer';
import { total } from '@scs/statistics/numbers';
import { shuffled, stratifiedNormals } from '@scs/statistics/internal/numbers/gaussian.ts';
import { productionPolicy, studyPolicy } from '@scs/trial';
import { answerTo, Campaigns, FILTERED_LIFT, liftOf, liftsOf, type Members } from './campaigns.ts';

/** Each arm's sampling error takes every second of these quantiles once, so that few runs give a steady share. */
const QUANTILES = stratifiedNormals(0)
  .toSorted((a, b) => a - b)
  .filter((_, i) => i % 2 === 1);
const RUNS = QUANTILES.length;
const PRICE = 40;

const ending = new AsyncDisposableStack();
afterAll(() => ending.disposeAsync());
const under = { production: new Campaigns(ending, productionPolicy()), study: new Campaigns(ending, studyPolicy()) };

const tables = tablesOf(joinCatalogue()).map((table) => ({ table, vaults: undefined }));
const STARTER = joinStarter('lift', joinCatalogue(), tables).replace(/campaign = '\w+'/, "campaign = 'autumn'");

const sampled = (arm: Members['arm'], people: number, rate: number, z: number): Members[] => {
  const buyers = Math.round(people * rate + z * Math.sqrt(people * rate * (1 - rate)));
  return [
    { arm, people: buyers, spend: PRICE },
    { arm, people: people - buyers },
  ];
};

const SCENARIOS = [
  { name: 'mostly noise', text: liftOf('bought'), policy: 'production', people: 20_000, holdout: 0.1, rate: 0.2 },
  { name: 'mostly sampling', text: liftOf('bought'), policy: 'study', people: 20_000, holdout: 0.5, rate: 0.02 },
  { name: 'a small holdout', text: liftOf('bought'), policy: 'production', people: 6000, holdout: 0.1, rate: 0.05 },
  { name: 'arms by FILTER', text: FILTERED_LIFT, policy: 'production', people: 50_000, holdout: 0.2, rate: 0.05 },
  { name: 'an amount', text: liftOf('least(spent, 50)'), policy: 'study', people: 20_000, holdout: 0.1, rate: 0.1 },
  { name: 'the starter', text: STARTER, policy: 'study', people: 20_000, holdout: 0.1, rate: 0.1 },
] as const;

const shareDetected = remembered(async (scenario: (typeof SCENARIOS)[number]): Promise<number> => {
  const { text, policy, people, holdout, rate } = scenario;
  const campaigns = under[policy];
  const amount = `${PRICE * rate}+-${PRICE * Math.sqrt(rate * (1 - rate))}`;
  const quote = await campaigns.quote(text, { expect: { people, holdout, rate, amount } });
  const { column, isRate, detection } = liftsOf(quote)[0]!;
  const raisedRate = rate + detection!.effect! / (isRate ? 1 : PRICE);

  const firstSeed = RUNS * SCENARIOS.indexOf(scenario);
  const ofHoldout = shuffled(QUANTILES, firstSeed);
  let detected = 0;
  for (let run = 0; run < RUNS; run++) {
    const campaign = [
      ...sampled('sent', people * (1 - holdout), raisedRate, QUANTILES[run]!),
      ...sampled('held_out', people * holdout, rate, ofHoldout[run]!),
    ];
    const { columns, rows } = await answerTo(quote, campaigns.runner(campaign, firstSeed + run));
    const lift = rows[0]?.[columns.findIndex(({ name }) => name === column)];
    detected += Number((lift?.interval?.low ?? 0) > 0);
  }
  return detected / RUNS;
});

/** Allows for three standard errors. */
const expectPower = (share: number, runs: number): void =>
  expect(Math.abs(share - POWER), `${share} of ${runs}`).toBeLessThan(3 * Math.sqrt((POWER * (1 - POWER)) / runs));

test.each(SCENARIOS)('$name', async (scenario) => expectPower(await shareDetected(scenario), RUNS));

test('all scenarios together', async () => {
  const shares = await Promise.all(SCENARIOS.map(shareDetected));
  expectPower(total(shares) / shares.length, RUNS * shares.length);
});
