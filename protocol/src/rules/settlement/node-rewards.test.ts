/** Node rewards (K7), and what is read of the chain's economy (K6, K7, N3, G3). */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseSym } from '../../core/amounts.ts';
import type { Command } from '../../log/commands.ts';
import { hex } from '../../core/encoding/bytes.ts';
import { DEFAULT_ECONOMY, type Economy } from '../../economy/parameters.ts';
import { decodeNodeRewards, encodeNodeRewards, nodeRewardsKey } from '../../economy/inflation.ts';
import type { Transfer } from '../../economy/settlement-layout.ts';
import { aGenesis, aPolicy } from '../../testing/genesis.ts';
import { testKey } from '../../testing/keys.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { draftOf } from '../../testing/draft.ts';
import { economyIn } from './chain-leaves.ts';
import { forgetWork, recordWork, rewardNodes } from './node-rewards.ts';

const LENGTH = aPolicy().epoch.lengthMs;
const withEconomy = (change: Partial<Economy> = {}) =>
  aGenesis({ policy: { ...aPolicy(), economy: { ...DEFAULT_ECONOMY, ...change } } });
const rewardOf = (master: number): string => testKey(`reward ${master}`).address;

/**
 * An epoch with one verified task over all Vaults, of which the chain minted `amount` before it
 * closes.
 */
const closedEpoch = (amount: bigint, world = World.ready(withEconomy())): World => {
  const uid = world.submit(aTask());
  world.runTo(uid, 'completed');
  world.mint(amount);
  world.observe();
  world.advance(LENGTH);
  return world;
};
const masters = (each: bigint): Transfer[] => [0, 1, 2].map((i) => ({ account: rewardOf(i), amount: each }));
/** The leaf is what these transfers encode to. */
const isPaid = (world: World, number: bigint, transfers: readonly Transfer[]): void =>
  expect(hex(world.state.map.get(nodeRewardsKey(number))!)).toBe(
    hex(encodeNodeRewards({ number, transfers: transfers.toSorted((a, b) => (a.account < b.account ? -1 : 1)) })),
  );

describe('K7: node rewards', () => {
  test('at the end of an epoch: masters equally, enterprises by the slices and aggregations that were verified', () => {
    const world = closedEpoch(10_000n);
    const admitted = world.blocks.flatMap((b) => b.commands).find((c) => c.type === 'task.admit')!;
    const aggregator = world.aggregator(admitted.uid);
    const work = (['alder', 'birch', 'cedar'] as const).map((name) => ({
      account: world.address(name),
      amount: aggregator.name === name ? 3_000n : 1_500n,
    }));
    isPaid(world, 1n, [
      ...[0, 1, 2]
        .map((i) => rewardOf(i))
        .toSorted()
        .map((account, i) => ({ account, amount: i === 0 ? 1_334n : 1_333n })),
      ...work,
    ]);
    expect(economyIn(world.state)).toMatchObject({ minted: 10_000n, rewarded: 10_000n });
    expect(world.state.must('settlement', 'node-rewards-1')).toMatchObject({
      leaf: 'node-rewards',
      epoch: 0,
      state: 'finalizing',
    });
  });

  test('follow what was minted, not how many epochs there were', () => {
    const world = closedEpoch(9_000n);
    world.advance(5 * LENGTH);
    expect(economyIn(world.state).next['node-rewards']).toBe(2n);
    world.mint(3_000n);
    world.observe();
    world.advance(LENGTH);
    isPaid(world, 2n, masters(400n)); // nobody worked in that epoch: the enterprises' part stays
    expect(economyIn(world.state)).toMatchObject({ minted: 12_000n, rewarded: 10_200n });
  });

  test('more than a leaf can hold is paid over several epochs', () => {
    const world = closedEpoch(2n ** 66n);
    expect(economyIn(world.state).rewarded).toBe(2n ** 64n - 1n);
  });

  test('nothing minted, nothing decided', () => {
    const world = World.ready(withEconomy());
    world.advance(3 * LENGTH);
    expect(economyIn(world.state)).toMatchObject({ minted: 0n, rewarded: 0n, next: { 'node-rewards': 1n } });
  });

  test('G3: who has bonded less than the policy asks gets none; what nobody gets stays', () => {
    const stakes = { master: parseSym('10'), enterprise: 0n, producer: 0n };
    const world = World.ready(withEconomy({ stakes }));
    world.bond({ role: 'master', holder: world.genesis.masters[1]!.publicKey, bonded: parseSym('10') });
    world.bond({ role: 'master', holder: world.genesis.masters[2]!.publicKey, bonded: parseSym('9.99999999') });
    world.mint(1_000n);
    world.observe();
    world.advance(LENGTH);
    isPaid(world, 1n, [{ account: rewardOf(1), amount: 400n }]);
    expect(economyIn(world.state).rewarded).toBe(400n);
  });

  test('P1: a line lands in order; each becomes final once', () => {
    const world = closedEpoch(9_000n);
    world.mint(9_000n);
    world.observe();
    expect(world.state.must('settlement', 'node-rewards-1').state).toBe('finalized');
    world.advance(LENGTH);
    expect(world.state.must('settlement', 'node-rewards-2').state).toBe('finalizing');
    expect(economyIn(world.state).landed['node-rewards']).toBe(1n);
  });

  test('never promises more than was minted, whatever is minted when', () =>
    fc.assert(
      fc.property(fc.array(fc.bigInt(0n, 2n ** 60n), { minLength: 1, maxLength: 8 }), (amounts) => {
        const world = World.ready(withEconomy());
        let last = 0n;
        for (const amount of amounts) {
          world.mint(amount);
          world.observe();
          world.advance(LENGTH);
          const { minted, rewarded } = economyIn(world.state);
          expect(rewarded >= last && rewarded <= minted).toBe(true);
          last = rewarded;
        }
      }),
      { numRuns: 25, seed: 7 },
    ));
});

describe('what a reading may say', () => {
  const observed = (world: World, change: object): Command => {
    const chain = world.state.must('meta').chain!;
    const economy = {
      minted: 9_000n,
      unpromised: 0n,
      bonds: [],
      landed: { 'node-rewards': 1n, dividends: 0n, slash: 0n, governance: economyIn(world.state).landed.governance },
      ...change,
    };
    return {
      type: 'chain.observed',
      ledgerVersion: chain.ledgerVersion + 1n,
      time: world.time,
      escrows: [],
      settled: [],
      economy,
    };
  };
  const bond = { role: 'enterprise' as const, holder: `0x${'7'.repeat(64)}`, bonded: 1n };
  test.each([
    [
      'a leaf that was not decided',
      { landed: { 'node-rewards': 2n, dividends: 0n, slash: 0n, governance: 0n } },
      'BatchMismatch',
    ],
    ['less minted than was read', { minted: 8_999n }, 'ReadingBehind'],
    ['a bond of a stranger', { bonds: [bond] }, 'ActorUnknown'],
    ['what is so', {}, undefined],
  ])('%s', (_, change, code) => {
    const world = closedEpoch(9_000n);
    expect(world.faultOf(observed(world, change))).toBe(code);
  });
  test('nothing un-lands, and nothing is read twice', () => {
    const world = closedEpoch(9_000n);
    world.observe();
    expect(
      world.faultOf(observed(world, { landed: { 'node-rewards': 0n, dividends: 0n, slash: 0n, governance: 0n } })),
    ).toBe('ReadingBehind');
    const own = { ...bond, holder: world.address('alder') };
    expect(world.faultOf(observed(world, { bonds: [own, own] }))).toBe('Conflicts');
  });
});

describe("K7: the enterprises' 60 %, where no master has its stake", () => {
  const world = World.ready();
  const resolved = world.task(world.submit(aTask()));
  const genesis = withEconomy({ stakes: { master: 1n, enterprise: 5n, producer: 0n } });
  const address = (n: number): string => `0x${String(n).padStart(64, '0')}`;
  const taskOf = (workers: readonly number[]) => ({
    ...resolved,
    verifiedEpoch: 0,
    parts: workers.map((n) => ({ ...resolved.parts[0]!, enterprise: address(n), state: 'released' as const })),
  });
  const anEpoch = (tasks: readonly number[][]) => {
    const { draft, ctx } = draftOf(world);
    draft.put('economy', '', { ...economyIn(draft), minted: 1_000n });
    for (const n of tasks.flat()) draft.put('bond', `enterprise/${address(n)}`, { bonded: 5n });
    for (const workers of tasks) recordWork(draft, taskOf(workers), 0, ctx);
    /** Returns the amounts of each leaf. */
    const close = (): bigint[][] => {
      rewardNodes(draft, 0, { ...ctx, genesis });
      const leaves = [1n, 2n, 3n].flatMap((number) => draft.state.map.get(nodeRewardsKey(number)) ?? []);
      return leaves.map((leaf) => decodeNodeRewards(leaf).transfers.map(({ amount }) => amount));
    };
    return { draft, ctx, close };
  };

  test('count each task of a worker, and list the worker once', () => {
    const { draft } = anEpoch([[1], [1, 2]]);
    expect([1, 2].map((n) => draft.get('work', `0/${address(n)}`)?.done)).toEqual([2, 1]);
    expect(draft.get('index', 'work/0')).toEqual([address(1), address(2)]);
  });

  test('go by the work of those who have their stake, and no record of it stays', () => {
    const { draft, ctx, close } = anEpoch([[1], [1, 2, 3]]);
    draft.put('bond', `enterprise/${address(3)}`, { bonded: 4n });
    expect(close()).toEqual([[400n, 200n]]);
    forgetWork(draft, taskOf([1]), () => true, ctx);
    expect([...draft.state.map.keys()].filter((key) => key.includes('work/'))).toEqual([]);
  });

  test.each([
    { unpaid: [1], leaves: [[600n]] },
    { unpaid: [1, 2], leaves: [] },
  ])('leave out the failed work of $unpaid', ({ unpaid, leaves }) => {
    const { draft, ctx, close } = anEpoch([[1, 2]]);
    forgetWork(draft, taskOf([1, 2]), (account) => unpaid.map(address).includes(account), ctx);
    expect(close()).toEqual(leaves);
  });

  test('take leaves of at most 200 transfers', () => {
    const { close } = anEpoch([Array.from({ length: 257 }, (_, n) => n)]);
    expect(close().map(({ length }) => length)).toEqual([200, 57]);
  });
});
