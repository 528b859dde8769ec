/** Quality rewards (K4): exact and capped; and the overview's receipts as a story. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseSym } from '../core/amounts.ts';
import { DEFAULT_ECONOMY } from './parameters.ts';
import { MAX_SCORE, qualityFunds, qualityRewards, recordScore, type Scores } from './quality.ts';
import { testKey } from '../testing/keys.ts';

const { weights } = DEFAULT_ECONOMY.quality;
const producer = (name: string): string => testKey(`producer ${name}`).address;
const good: Scores = {
  parsability: 10_000,
  completeness: 10_000,
  freshness: 10_000,
  nonDuplication: 10_000,
  demand: 10_000,
};
const receipt = (name: string, change: Partial<Scores> = {}) => ({
  account: producer(name),
  amount: BigInt(recordScore({ ...good, ...change }, weights)),
});
const sum = (list: readonly { readonly amount: bigint }[]): bigint =>
  list.reduce((all, { amount }) => all + amount, 0n);
const paidTo = (name: string, scores: readonly ReturnType<typeof receipt>[]): bigint | undefined =>
  qualityRewards(scores, { points: sum(scores), earned: parseSym('90'), cap: parseSym('60') }).find(
    ({ account }) => account === producer(name),
  )?.amount;

describe('K4: a record and its score', () => {
  test.each([
    ['perfect', {}, 10_000],
    ['half as complete', { completeness: 5_000 }, 8_750],
    ['stale', { freshness: 0 }, 8_500],
    ['nobody asks for it', { demand: 0 }, 9_000],
    ['a duplicate', { nonDuplication: 0 }, 0],
    ['unreadable', { parsability: 0, completeness: 0 }, 4_500],
  ] as const)('%s', (_, change, score) => expect(recordScore({ ...good, ...change }, weights)).toBe(score));
  test.each([10_001, -1, 0.5, Number.NaN])('a score of %s is refused', (score) =>
    expect(() => recordScore({ ...good, demand: score }, weights)).toThrow('0 to 10,000'),
  );
});

describe("the overview's receipts: two people upload theirs, the epoch's pot is theirs by quality", () => {
  const receipts = [receipt('ann'), receipt('ann'), receipt('ben', { completeness: 5_000, demand: 5_000 })];
  test('K4: by their scores, up to the cap', () => {
    expect(paidTo('ben', receipts)).toBe((parseSym('90') * 8_250n) / 28_250n);
    expect(paidTo('ann', receipts)).toBe(parseSym('60')); // capped: 63.7 without
  });
  test('the same receipt twice earns once', () =>
    expect(paidTo('ben', [...receipts, receipt('ben', { nonDuplication: 0 })])).toBe(paidTo('ben', receipts)));
  test('no record, no reward', () => expect(paidTo('ann', [])).toBeUndefined());
});

const anAmount = fc.bigInt(0n, 2n ** 62n);
const someScores = fc.array(
  fc.record({ account: fc.constantFrom('a', 'b', 'c').map(producer), amount: fc.bigInt(0n, BigInt(MAX_SCORE)) }),
);
test('K9: rewards stay within the pot, its funds and the cap, whatever the scores', () =>
  fc.assert(
    fc.property(someScores, anAmount, anAmount, anAmount, anAmount, (scores, pot, surplus, fees, cap) => {
      const { fromSurplus, fromFees } = qualityFunds(pot, surplus, fees);
      const earned = fromSurplus + fromFees;
      expect(earned <= pot && fromSurplus <= surplus && 2n * fromFees <= fees).toBe(true);
      const rewards = qualityRewards(scores, { points: sum(scores), earned, cap });
      expect(sum(rewards)).toBeLessThanOrEqual(earned);
      expect(rewards.every(({ amount }) => amount > 0n && amount <= cap)).toBe(true);
    }),
    { seed: 4, numRuns: 200 },
  ));

test.each([
  { surplus: 200n, fees: 500n, fromSurplus: 100n, fromFees: 0n },
  { surplus: 30n, fees: 500n, fromSurplus: 30n, fromFees: 70n },
  { surplus: 30n, fees: 41n, fromSurplus: 30n, fromFees: 20n },
])('K4: a pot of 100 takes $fromSurplus of $surplus, and $fromFees of $fees', ({ surplus, fees, ...funds }) => {
  expect(qualityFunds(100n, surplus, fees)).toEqual(funds);
});
