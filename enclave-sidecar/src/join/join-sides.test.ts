/** The slices' pseudonyms and the joiner, held against a plain join of the same rows. */
import { createDecipheriv, randomBytes } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { circuitOf, formatDay, outputVectors, rowLayout, unitsOf, type JoinPlan } from '@scs/protocol/sql';
import { joinRowBytes, joinSideBytes, joinSizeClass, rangeCapacity } from '@scs/protocol/task';
import {
  attributionPlan,
  CAMPAIGNS,
  evaluateCircuit,
  liftPlan,
  membersOf,
  reachPlan,
  resolvedJoin,
  rowFields,
  withLosses,
  type Group,
} from '@scs/protocol/testing/sql/sql-join.ts';
import { call, column, DOMAIN, integer, sum as sumOf } from '@scs/protocol/testing/sql/sql.ts';
import { joinRows, rowsOf, type JoinSettings, type TestSubject, type TestRows } from '../testing/join-rows.ts';
import { sideIndex } from './in-process.ts';
import { openPart, partCount, sealedPartBytes, sealedParts } from './sealed-parts.ts';
import { requireRoom } from './side.ts';

const PERSON = unitsOf('1').bound;

/** Each number in its own unit. `subjects` has those of each member. */
const answer = async (of: JoinPlan, subjects: readonly (readonly TestSubject[])[], settings?: JoinSettings) => {
  const plan = resolvedJoin(of);
  const vaults = membersOf(of, subjects.length - of.sides.length + 1).map((member, i) => {
    const cut = subjects[i]!.length >> 1;
    const ranges = [subjects[i]!.slice(0, cut), subjects[i]!.slice(cut)];
    return { ...member, rows: ranges.map((range) => rowsOf(plan, member.domain, range)) };
  });
  const numbers = await joinRows(plan, vaults, settings);
  return outputVectors(plan).map(({ offset, size, length }) =>
    numbers.slice(offset, offset + size).map((number) => Number(number) / 2 ** unitsOf(length).shift),
  );
};

const day = (n: number): string => formatDay(17_000 + n);
const purchases = (spent: ReadonlyMap<number, number>): Group[] =>
  [...spent].toSorted(([a], [b]) => b - a).map(([n, cents]) => ({ day: day(n), spent: String(cents) }));

const NAMES = 'a b c d e f g h i j k l'.split(' ');
const someName = fc.option(fc.constantFrom(...NAMES), { nil: undefined });
const shopper = fc.record({
  identifier: someName,
  spent: fc
    .array(fc.tuple(fc.nat(20), fc.integer({ min: -50, max: 900 })), { maxLength: 4 })
    .map((all) => new Map(all)),
});
const member = fc.record({ identifier: someName, contact: fc.nat(10), campaign: fc.constantFrom(...CAMPAIGNS) });

test('J3: two to eight Vaults give what their pooled rows give, whatever the key and the ranges', async () => {
  const plan = resolvedJoin(attributionPlan(3));
  const brands = fc.uniqueArray(member, { selector: (one) => one.identifier, size: 'medium' });
  const shops = fc.array(fc.array(shopper, { maxLength: 20, size: 'max' }), { minLength: 1, maxLength: 7 });
  const keys = fc.uint8Array({ minLength: 32, maxLength: 32 });
  const property = fc.property(brands, shops, fc.nat(4), keys, async (brand, shoppers, bits, pseudonymKey) => {
    const contacts = brand.map((one) => ({
      ...one,
      groups: [{ contact_day: day(one.contact), campaign: one.campaign }],
    }));
    const members = membersOf(plan, shoppers.length);
    const circuit = circuitOf(plan, members);
    const { vectors, clipped } = circuit.statements[0]!;
    const expected = [...vectors, [], [clipped!]].map((gates) => ({ gates, totals: gates.map(() => 0) }));
    for (const who of NAMES) {
      const pooled = shoppers.map((shop) => {
        const spent = new Map<number, number>();
        for (const [n, cents] of shop.flatMap((one) => (one.identifier === who ? [...one.spent] : [])))
          spent.set(n, (spent.get(n) ?? 0) + cents);
        return purchases(spent);
      });
      const rows = [contacts.find((one) => one.identifier === who)?.groups ?? [], ...pooled].map((groups, i) =>
        rowFields(rowLayout(plan, sideIndex(plan, members[i]!.domain)), [groups]),
      );
      const values = evaluateCircuit(circuit, rows);
      for (const { gates, totals } of expected) gates.forEach((gate, i) => (totals[i]! += values[gate]!));
    }
    const subjects = [
      contacts,
      ...shoppers.map((shop) => shop.map((one) => ({ ...one, groups: purchases(one.spent) }))),
    ];
    const [people, spent, , cut] = expected.map(({ totals }) => totals);
    expect(await answer(attributionPlan(3), subjects, { ranges: 2 ** bits, pseudonymKey })).toEqual([
      people,
      spent,
      [0],
      cut,
    ]);
  });
  await fc.assert(property, { numRuns: 12 });
});

const buying = (identifier: TestSubject['identifier'], rows = 1): TestSubject => ({
  identifier,
  groups: [{ rows: String(rows) }],
});
const people = (from: number, below: number): TestSubject[] =>
  Array.from({ length: below - from }, (_, i) => buying(`person ${from + i}`));

test('J3: people are matched across the borders of batches and ranges', async () => {
  const vaults = [people(0, 3000), people(1000, 3500), people(2500, 2700)];
  expect(await answer(reachPlan(), vaults, { ranges: 4 })).toEqual([[1500, 1800, 200, 0, 0]]);
});

test('J3: pseudonyms that differ in a single bit are different people', async () => {
  const pseudonymKey = randomBytes(32);
  const decipher = createDecipheriv('aes-256-ecb', pseudonymKey, null).setAutoPadding(false);
  // The joiner uses all bytes but the ninth.
  const alike = [15, 0, 12, 9, 3, 11, 4].map((byte) =>
    buying(decipher.update(Buffer.alloc(16, 0x7f).fill(0xff, byte, byte + 1))),
  );
  const vaults = [alike, alike.slice(2).toReversed(), [alike[6]!, alike[2]!, alike[6]!]];
  expect(await answer(reachPlan(), vaults, { pseudonymKey })).toEqual([[2, 3, 1, 1, 0]]);
});

test('J3: all subjects with one placeholder are one person', async () => {
  const crowd = Array.from({ length: 20_000 }, () => buying('none@example.org'));
  expect(await answer(reachPlan(), [crowd, people(0, 5)], { ranges: 16 })).toEqual([[5, 0, 0, 0, 1]]);
});

const contacted = (identifier: string): TestSubject => ({
  identifier,
  groups: CAMPAIGNS.map((campaign, n) => ({ contact_day: day(100 - 20 * n), campaign })),
});
const spending = (identifier: string, ...cents: number[]): TestSubject => ({
  identifier,
  groups: cents.map((spent, n) => ({ day: day(100 - 20 * n), spent: String(spent) })),
});

test('B7: a long vector is scaled down to its bound, and one of exactly that norm is not', async () => {
  const run = (...cents: number[]) => answer(attributionPlan(3), [[contacted('ann')], [spending('ann', ...cents)]]);
  expect((await run(60_000, -80_000)).slice(1, 3)).toEqual([[60_000, -80_000, 0], [0]]);
  for (const cents of [
    [60_000, -80_000, 1],
    [3e11, 4e11, 0],
    [1e12, 1e12, -1e12],
  ]) {
    const [, scaled, count] = await run(...cents);
    expect(count).toEqual([1]);
    expect(scaled!.reduce((sum, entry) => sum + entry ** 2, 0)).toBeLessThanOrEqual(1e10);
    for (const [i, entry] of scaled!.entries())
      expect(Math.abs(entry - (cents[i]! * 1e5) / Math.hypot(...cents))).toBeLessThan(1e5 / 20);
    expect(Math.hypot(...scaled!)).toBeGreaterThan(95_000);
  }
});

test('B7: a person at the ends of a row stays within the bound', async () => {
  const [, scaled, count] = await answer(attributionPlan(3), [[contacted('ann')], [spending('ann', 1e18, -1e18, 1)]]);
  expect([Math.hypot(...scaled!) <= 1e5, count]).toEqual([true, [1]]);
});

test.each([
  ['within the bound', [30_000, -40_000, 0], 0],
  ['a quarter above it', [75_000, 0, -100_000], 1 / 4],
  ['at ten times the bound', [0, 600_000, 800_000], 1],
])('B7: the loss of a person %s counts in their cells, up to what they kept', async (_, cents, lostOverKept) => {
  const subjects = [[contacted('ann'), contacted('bob')], [spending('ann', ...cents)], [spending('cyd', 1e6)]];
  const [, kept, , centred, cut] = await answer(withLosses(attributionPlan(3), 1), subjects);
  expect(centred).toEqual(kept!.map((one) => expect.closeTo(2 * lostOverKept * one - one, 1)));
  expect(Math.hypot(...centred!)).toBeLessThanOrEqual(1e5);
  expect([Math.hypot(...kept!) >= 50_000, cut]).toEqual([true, [0]]);
});

test('B7: sums that share a factor are scaled together, and norms are counted in their bins', async () => {
  const lift = liftPlan(2);
  const [statement] = lift.statements;
  if (statement?.kind !== 'sums') throw new Error('no sums');
  const sums = statement.sums.map((sum, i) => ({ ...sum, ...(i > 0 && { sharedFactor: 0 }) }));
  const histograms = [{ of: { fn: 'sum', value: column('spent') } as const, edges: ['100', '1000'], weight: 1 }];
  const { input, dimensions } = statement;
  const plan = {
    ...lift,
    statements: [
      { ...statement, sums },
      { kind: 'lengths' as const, input, dimensions, histograms },
    ],
  };
  const cents = [0, 100, 101, 1000, 400_000];
  const brand = cents.map((_, i) => ({ identifier: `${i}`, groups: [{ arm: 'sent', contact_day: day(100) }] }));
  const [members, buyers, spent, lengths] = await answer(plan, [brand, cents.map((one, i) => spending(`${i}`, one))]);
  expect([members, lengths]).toEqual([
    [5, 0],
    [1, 2, 1],
  ]);
  expect(buyers![0]).toBeCloseTo(4.25, 5);
  expect(spent![0]).toBeCloseTo(101_201, 1);
});

test("J5: every Vault's whole noise is added", async () => {
  const plan = resolvedJoin(reachPlan());
  const vaults = membersOf(plan, 3).map((one, i) => ({
    ...one,
    rows: [rowsOf(plan, DOMAIN, [buying('ann')])],
    noise: [1n, -20n, 300n, 0n, 2n ** 45n].map((noise) => noise * BigInt(i + 1)),
  }));
  expect(await joinRows(plan, vaults)).toEqual([6n, -120n, PERSON + 1800n, 0n, 6n * 2n ** 45n]);
});

/** Ann has three purchases in the second Vault. The first has her and Bob, and a broken slice. */
const withBrokenSlice = (broken: Pick<TestRows, 'alter' | 'noise'>): Promise<bigint[]> => {
  const value = call('greatest', column('n'), integer(0));
  const sums = [sumOf({ fn: 'people' }, '1'), sumOf({ fn: 'sum', value }, '8')];
  const plan = resolvedJoin({
    ...reachPlan(),
    statements: [{ kind: 'sums', input: 1, dimensions: [], sums, scaledDown: [] }],
  });
  const [first, second] = membersOf(plan, 2);
  return joinRows(plan, [
    { ...first!, rows: [rowsOf(plan, DOMAIN, [buying('ann'), buying('bob')])], ...broken },
    { ...second!, rows: [rowsOf(plan, DOMAIN, [buying('ann', 3)])], noise: [7n, -7n] },
  ]);
};
const inUnits = (purchased: number): bigint => BigInt(purchased) << BigInt(unitsOf('8').shift);

test("J5: a huge noise of one Vault rounds away neither a total nor another Vault's noise", async () => {
  const huge = 2n ** 80n;
  expect(await withBrokenSlice({ noise: [huge, -huge] })).toEqual([huge + 2n * PERSON + 7n, inUnits(5) - huge - 7n]);
});

test.each([
  [NaN, 3],
  [-5, 3],
  [2.5, 7],
])('J5: a count of %d in a row is brought into its range', async (count, purchased) => {
  const alter = (range: Uint8Array): Uint8Array => {
    for (const row of [1, 2]) new DataView(range.buffer).setFloat64(row * joinRowBytes(2) - 8, count, true);
    return range;
  };
  const [, total] = await withBrokenSlice({ alter });
  expect(total).toBe(inUnits(purchased) - 7n);
});

test.each([0, 1022])('J5: a side whose row %i is above the next is refused', async (row) => {
  const alter = (range: Uint8Array): Uint8Array => {
    const at = row * joinRowBytes(2);
    const bytes = joinRowBytes(2);
    return range.fill(0xff, at, at + 16).fill(0, at + bytes, at + bytes + 16);
  };
  await expect(withBrokenSlice({ alter })).rejects.toMatchObject({ side: 0 });
});

test('a sealed part opens only with its key and in its place', () => {
  const size = { sizeClass: 1024, ranges: 1, fields: 300 };
  const key = randomBytes(32);
  const parts = [...sealedParts([new Uint8Array(joinSideBytes(size))], key, size)];
  expect(parts.map(({ length }) => length)).toEqual([0, 1].map((part) => sealedPartBytes(size, part)));
  expect(partCount(size)).toBe(2);
  expect(openPart(key, 1, parts[1]!.slice()).some(Boolean)).toBe(false);
  expect(() => openPart(key, 0, parts[1]!.slice())).toThrow('unable to authenticate');
  expect(() => openPart(randomBytes(32), 1, parts[1]!.slice())).toThrow('unable to authenticate');
});

test.each([
  [0, 1, 1024, 1024],
  [1025, 2, 2048, 1332],
  [1_000_000, 128, 1_048_576, 9036],
  [10_000_000, 128, 10_485_760, 84_558],
])('%i subjects in %i ranges have the size class %i, and %i rows a range', (subjects, ranges, sizeClass, rows) => {
  expect(joinSizeClass(subjects)).toBe(sizeClass);
  expect(rangeCapacity({ sizeClass, ranges })).toBe(rows);
});

test('rows that would not fit the memory of the pod are refused with their size', () => {
  expect(() => [requireRoom(300 << 20, 512 << 20), requireRoom(2 ** 40, 0)]).not.toThrow();
  expect(() => requireRoom(400 << 20, 512 << 20)).toThrow('take 400 MiB, and this enclave has room for 352');
});
