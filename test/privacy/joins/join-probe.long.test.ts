/**
 * The worst that a partner can ask (J5, B7). The brand puts each address of a list into a cell of
 * its own, beside invented members who keep the cell from being suppressed. A match adds the bound
 * and a miss subtracts it. The brand also knows all noise but that of the one retailer.
 */
import { expect, test } from 'vitest';
import { unitsOf, type JoinPlan } from '@scs/protocol/sql';
import { BRAND, EMAIL, sideOf } from '@scs/protocol/testing/sql/sql-join.ts';
import { call, column, DOMAIN, integer, scan, sum } from '@scs/protocol/testing/sql/sql.ts';
import { addNumbers } from '@scs/enclave-sidecar/internal/combine.ts';
import { joinedVaults } from '@scs/enclave-sidecar/testing/join-group.ts';
import { differenceOf, exactLoss, rhoOf } from '../exact/exact-loss.ts';
import { realJoin } from './real-join.ts';

const PERSON = unitsOf('1').bound;
const RETAILER = 1;
/** The sum of matches has 30 of the plan's 33 weights. */
const SHARE = 30 / 33;
const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i);

const probeOf = (addresses: number): JoinPlan => ({
  identifier: EMAIL,
  sides: [sideOf(BRAND, [scan()], [], [{ name: 'n', fn: 'count' }], 1), sideOf(DOMAIN, [scan()], [], [], 1)],
  relations: [
    { op: 'carried', side: 0, carry: 0 },
    { op: 'carried', side: 1, carry: 0 },
    { op: 'aggregate', input: 1, keys: [], aggregates: [] },
    {
      op: 'pair',
      kind: 'left',
      left: 0,
      right: 2,
      on: { op: 'constant', type: 'boolean', value: true },
      order: [],
      matched: 'matched',
    },
  ],
  statements: [
    {
      kind: 'sums',
      input: 3,
      dimensions: [{ value: column('n'), cells: upTo(addresses).map((i) => String(i + 1)) }],
      sums: [
        sum({ fn: 'people' }),
        sum({ fn: 'sum', value: call('case', column('matched'), integer(1), integer(-1)) }, '1', { weight: 30 }),
      ],
      scaledDown: [{ sums: [1], weight: 1 }],
      clipped: { input: 2, weight: 1 },
    },
  ],
});

/** `truth` is counted here, and not by the joiner. */
const probed = async (addresses: number, customers: readonly number[], { invented = 100, seed = 0 } = {}) => {
  const members = upTo(addresses * (1 + invented)).map((i) => ({
    identifier: `person ${i}`,
    groups: [{ n: String(1 + (i % addresses)) }],
  }));
  const shoppers = [...customers, 'no member'].map((i) => ({ identifier: `person ${i}`, groups: [{}] }));
  const joined = await realJoin(probeOf(addresses), [members, shoppers, shoppers.slice(-1)], seed);
  const truth = [
    ...upTo(addresses).map(() => 1 + invented),
    ...upTo(addresses).map((i) => (customers.includes(i) ? 1 : -1) - invented),
    0,
    shoppers.length,
    0,
  ].map((number) => BigInt(number) * PERSON);
  return { ...joined, truth, noised: addNumbers([truth, ...joined.noises]) };
};
const shown = (numbers: readonly (bigint | null)[]): bigint[] =>
  numbers.map((number) => number ?? expect.unreachable('a cell of a hundred people is suppressed'));

test("J5, B7: a result has every Vault's whole noise, and a probe learns nearly all that is charged", async () => {
  const customer = await probed(4, [0, 1]);
  const stranger = await probed(4, [1]);
  for (const { numbers, noised } of [customer, stranger]) expect(numbers).toEqual(noised);
  const { plan } = customer;
  const difference = differenceOf(shown(customer.numbers), shown(stranger.numbers));
  const vaults = [joinedVaults[RETAILER]!.vault];
  const loss = exactLoss({ plan, vaults, difference, steps: 1, chargedRho: rhoOf(plan.microRho) });
  // The count of shoppers has one more weight.
  expect(loss).toBeCloseTo(SHARE + 1 / 33, 6);
});

test('J5, S5: among cells of the same size, the noised numbers alone decide which are suppressed', async () => {
  const addresses = 12;
  const { plan, numbers, noised } = await probed(addresses, [0], { invented: 29 });
  const least = BigInt(plan.minimumResultCardinality * plan.overlapBound) * PERSON;
  // The sum's bound is one person, and its noise is far below the minimum.
  const isClear = (total: bigint): boolean => total > least || total < -least;
  const isSuppressed = upTo(addresses).map((cell) => noised[cell]! < least && !isClear(noised[addresses + cell]!));
  expect(new Set(isSuppressed).size).toBe(2);
  expect(numbers).toEqual(
    noised.map((number, i) => (i < 2 * addresses && isSuppressed[i % addresses] ? null : number)),
  );
});

test('J5, B7: over twenty joins, the noise that a probe is left with gives the same loss', async () => {
  const addresses = 80;
  const noise = [] as number[];
  let chargedRho = 0;
  for (const seed of upTo(20)) {
    const { plan, numbers, truth, noises } = await probed(addresses, upTo(addresses / 2), { invented: 120, seed });
    const known = addNumbers([truth, ...noises.toSpliced(RETAILER, 1)]);
    const left = differenceOf(shown(numbers), known).slice(addresses, 2 * addresses);
    noise.push(...left.map((one) => Number(one) / Number(PERSON)));
    chargedRho = rhoOf(plan.microRho);
  }
  // A customer and a stranger are 2 apart.
  const rho = 2 ** 2 / ((2 * noise.reduce((total, one) => total + one ** 2, 0)) / noise.length);
  expect(Math.abs(rho / chargedRho - SHARE)).toBeLessThan(3.5 * Math.sqrt(2 / noise.length));
});
