/** K6: a producer's earnings reveal nothing exact about other producers' subjects. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { dividendRate, noisedExcess, pointsOf } from './dividend-shares.ts';
import { dividendShares } from '../testing/economy/dividend-shares.ts';
import { fromHex } from '../core/encoding/bytes.ts';
import { digestOf, testKey } from '../testing/keys.ts';

const account = (i: number): string => testKey(`producer ${i}`).address;
const seed = (of: string): Uint8Array => fromHex(digestOf(of));
const ME = account(1);
const OTHER = account(2);
const pot = { amount: 10n ** 10n, total: 10n ** 10n };
const SUBJECTS = 1_024n;
/** Returns the earnings for one subject, if this many others were charged in the epoch. */
const mine = (others: bigint, epoch = 'epoch'): bigint => {
  const work = [
    { account: OTHER, charged: others, share: pot.amount },
    { account: ME, charged: 1n, share: pot.amount },
  ];
  return dividendShares(work, pot, { subjects: SUBJECTS, brought: new Map(), seed: seed(epoch) }).find(
    (t) => t.account === ME,
  )!.amount;
};

test('the same rate for every charged subject, whoever else was charged', () => {
  const small = { amount: 1_000n, total: 1_100n };
  const work = [
    { account: ME, charged: 3n, share: 600n },
    { account: ME, charged: 3n, share: 400n },
    { account: OTHER, charged: 1n, share: 600n },
  ];
  const crowd = { subjects: 16n, brought: new Map(), seed: seed('a') };
  const alone = dividendShares(work.slice(0, 2), small, crowd);
  expect(alone).toEqual([{ account: ME, amount: 206n }]);
  expect(dividendShares(work, small, crowd)).toContainEqual(alone[0]);
});
test('above the size band the rate is a half, a quarter and so on, and no exact count of people', () => {
  const rates = [0n, 800n, 1_500n, 1_501n, 3_000n, 100_000n].map((others) => mine(others));
  const whole = pot.total / SUBJECTS;
  expect(rates).toEqual([whole, whole, whole / 2n, whole / 2n, whole / 4n, pot.total / (SUBJECTS * 128n)]);
});
test('near the bound noise decides, so that no rate proves how many there are', () => {
  const epochs = Array.from({ length: 400 }, (_, i) => `epoch ${i}`);
  const halved = (others: bigint): number =>
    epochs.filter((epoch) => mine(others, epoch) < pot.total / SUBJECTS).length;
  const one = halved(895n);
  const two = halved(896n);
  for (const count of [one, two]) expect(count > 100 && count < 300).toBe(true);
  expect(halved(700n)).toBe(0);
});
test('a producer of many subjects is paid about right, and does not learn whether one of them was charged', () => {
  const paidFor = (charged: bigint, epoch: string): bigint => {
    const crowd = { subjects: 2n ** 20n, brought: new Map([[ME, 1_000n]]), seed: seed(epoch) };
    const [paid] = dividendShares([{ account: ME, charged, share: pot.amount }], pot, crowd);
    return ((paid?.amount ?? 0n) * 2n ** 20n + pot.total / 2n) / pot.total;
  };
  const epochs = Array.from({ length: 300 }, (_, i) => `epoch ${i}`);
  const [one, two] = [500n, 501n].map((charged) => epochs.map((epoch) => Number(paidFor(charged, epoch)))) as [
    number[],
    number[],
  ];
  const mean = (of: number[]): number => of.reduce((a, b) => a + b, 0) / of.length;
  expect(Math.abs(mean(one) - 500)).toBeLessThan(3);
  expect(Math.max(...one.map((n) => Math.abs(n - 500)))).toBeLessThan(100);
  expect(two.filter((n) => one.includes(n)).length).toBeGreaterThan(250);
  // Even a count of zero charged subjects is noised.
  expect(new Set(epochs.map((epoch) => paidFor(0n, epoch) > 0n)).size).toBe(2);
});
test('K4: who brings many subjects earns nothing for duplicates; who brings few learns nothing of them', () => {
  const paid = (charged: bigint, again: bigint, brought: bigint): bigint | undefined => {
    const crowd = { subjects: 2n ** 20n, brought: new Map([[ME, brought]]), seed: seed('a') };
    return dividendShares([{ account: ME, charged, again, share: pot.amount }], pot, crowd)[0]?.amount;
  };
  expect(paid(60n, 40n, 64n)).toBe(paid(20n, 0n, 64n));
  expect(paid(60n, 40n, 63n)).toBe(paid(60n, 0n, 63n));
});
test('never more than the total together, however many subjects there are', () =>
  fc.assert(
    fc.property(
      fc.array(
        fc.record({
          account: fc.integer({ min: 0, max: 9 }),
          charged: fc.bigInt(0n, 5_000n),
          share: fc.bigInt(0n, 10n ** 12n),
        }),
        {
          maxLength: 30,
        },
      ),
      fc.bigInt(0n, 10n ** 9n),
      fc.string(),
      (work, extra, epoch) => {
        const amount = work.reduce((sum, { share }) => sum + share, 0n);
        const total = amount + extra;
        const brought = new Map(work.map((w) => [account(w.account), w.charged + 1n]));
        const crowd = { subjects: SUBJECTS, brought, seed: seed(epoch) };
        const given = dividendShares(
          work.map((w) => ({ ...w, account: account(w.account) })),
          { amount, total },
          crowd,
        );
        expect(given.reduce((sum, t) => sum + t.amount, 0n) <= total).toBe(true);
        expect(noisedExcess(crowd) >= 0n).toBe(true);
      },
    ),
    { seed: 3, numRuns: 200 },
  ));

const seeds = Array.from({ length: 200 }, (_, i) => seed(`epoch ${i}`));
const pointsIn = (brought: bigint, charged: bigint, who = ME): number[] =>
  seeds.map((one) => Number(pointsOf({ account: who, brought, charged, again: 0n }, { amount: 1n, total: 1n }, one)));

test.each([
  [1_023n, 8],
  [1_024n, 16],
])('the noise for %i subjects has the scale %i', (brought, scale) => {
  const distance = pointsIn(brought, 500n).reduce((sum, points) => sum + Math.abs(points - 500), 0) / seeds.length;
  expect(Math.abs(distance / scale - 1)).toBeLessThan(0.25);
});
test("noise is each producer's own, and leaves nobody in debt", () => {
  const points = pointsIn(1_024n, 0n);
  expect(points).not.toEqual(pointsIn(1_024n, 0n, OTHER));
  expect(Math.min(...points)).toBe(0);
});
// A band of 8 subjects is padded by one, and its noise is 0 except once in millions.
test.each([
  { amount: 10n, allPoints: 70n, paid: 100n },
  { amount: 10n, allPoints: 71n, paid: 50n },
  { amount: 0n, allPoints: 10n, paid: 0n },
])('of $allPoints points on shares of $amount, ten earn $paid of 800', ({ amount, allPoints, paid }) => {
  expect(dividendRate(allPoints, { amount, total: 800n }, { subjects: 8n, seed: seed('a') })(10n)).toBe(paid);
});
