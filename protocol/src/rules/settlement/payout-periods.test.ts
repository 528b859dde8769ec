/** Tests which pots the masters put under one root, and their record of roll-overs (rule K6). */
import { expect, test } from 'vitest';
import { signStatement } from '../../core/statements.ts';
import { decodeDividendRoot, dividendKey } from '../../economy/dividends.ts';
import { DEFAULT_ECONOMY } from '../../economy/parameters.ts';
import { aGenesis, aPolicy, vaultNames } from '../../testing/genesis.ts';
import { digestOf, vaultKey } from '../../testing/keys.ts';
import { removeCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { epochOfFinished } from '../retention/finished.ts';
import { economyIn } from './chain-leaves.ts';
import { MAX_POTS_PER_PERIOD } from './payout-periods.ts';

const LENGTH = aPolicy().epoch.lengthMs;
const [ALDER, BIRCH] = vaultNames as [string, string];

const policyOf = (epochs: number | undefined, producer = 0n) => {
  const dividends = { ...DEFAULT_ECONOMY.dividends, ...(epochs && { payoutMs: epochs * LENGTH }) };
  return { ...aPolicy(), economy: { ...DEFAULT_ECONOMY, dividends, stakes: { ...DEFAULT_ECONOMY.stakes, producer } } };
};
const aWorld = (policy = policyOf(3)): World => World.ready(aGenesis({ policy }));
/** Closes an epoch for each amount, which both Vaults have in their pots. */
const earn = (world: World, ...amounts: readonly number[]): void => {
  for (const amount of amounts.map(BigInt)) {
    const { epoch } = world.state.must('meta');
    for (const vault of [ALDER, BIRCH])
      world.state = world.state.put('pot', `${epoch}/${vault}`, { epoch, vault, amount });
    world.state = world.state.put('index', `pots/${epoch}`, [ALDER, BIRCH]);
    world.advance(LENGTH);
  }
};
/** Offers a root for every epoch, the last first. Returns the totals of those that are taken. */
const publishAll = (world: World, vault = ALDER): number[] => {
  const totals: number[] = [];
  for (let epoch = world.state.must('meta').epoch; epoch >= 0; epoch--) {
    const statement = { vault, epoch, root: digestOf(`root ${epoch}`) };
    const signature = signStatement(vaultKey(vault).seed, 'vault.dividends', world.genesisDigest, statement);
    const key = dividendKey(economyIn(world.state).next.dividends);
    if (world.propose({ type: 'vault.dividends', statement, signature }).length === 0)
      totals.unshift(Number(decodeDividendRoot(world.state.map.get(key)!).total));
  }
  return totals;
};

test.each([
  ['without a period', policyOf(undefined), [1, 2, 4], [1, 2, 4]],
  ['with a required stake', policyOf(3, 1n), [1, 2, 4], [1, 2, 4]],
  ['in an open period', policyOf(3), [1, 2], []],
  ['in two periods and a bit', policyOf(3), [1, 2, 4, 8, 16, 32, 64], [7, 56]],
  ['beside empty ones', policyOf(3), [0, 2, 0, 0, 0, 0, 0, 0, 4], [2, 4]],
  ['beyond the bound', policyOf(400), Array<number>(MAX_POTS_PER_PERIOD + 1).fill(1), [366]],
])('pots %s are each published once', (_, policy, amounts, totals) => {
  const world = aWorld(policy);
  earn(world, ...amounts);
  expect([publishAll(world), publishAll(world)]).toEqual([totals, []]);
});

/** Each step is an epoch with one task, whose batch the chain takes at once, or `late`. */
test.each([
  { period: undefined, steps: ['late'], roots: [0, 1] },
  { period: undefined, steps: ['landed', 'late'], roots: [1, 1] },
  { period: 2, steps: ['landed', 'late'], roots: [0, 1] },
  { period: 2, steps: ['landed', 'landed', 'late'], roots: [1, 0] },
])('period $period, $steps: $roots roots before and after all batches land', (row) => {
  const world = aWorld(policyOf(row.period));
  for (const step of row.steps) {
    world.observe();
    const uid = world.submit(aTask().expiring(new Date(world.time + LENGTH).toISOString()));
    world.runTo(uid, step === 'late' ? 'awaiting_settlement' : 'completed');
    world.advance(world.state.must('meta').epochStart + LENGTH - world.time);
  }
  const before = publishAll(world);
  world.observe();
  expect([before.length, publishAll(world).length]).toEqual(row.roots);
});

test('a Vault that leaves closes its own period, and its last pot does not wait', () => {
  const world = aWorld(policyOf(9));
  earn(world, 1, 2);
  world.block(removeCommand(world, ALDER));
  expect(publishAll(world)).toEqual([3]);
  earn(world, 4);
  expect([publishAll(world), publishAll(world, BIRCH)]).toEqual([[4], []]);
  expect([ALDER, BIRCH].map((vault) => epochOfFinished(world.state, `pot/1/${vault}`))).toEqual([1, undefined]);
});

test('a stake that a vote brings does not reach back into the open period', () => {
  const world = aWorld(policyOf(9));
  const policy = { ...policyOf(9, 5n), version: 2 };
  earn(world, 1);
  world.state = world.state.put('policy', '2', { policy, epoch: 2, time: world.time, proposals: [] });
  earn(world, 2, 4);
  expect(publishAll(world)).toEqual([3, 4]);
  expect([1n, 2n].map((n) => decodeDividendRoot(world.state.map.get(dividendKey(n))!).least)).toEqual([5n, 0n]);
});

test.each([
  [[2n, 3n], [], { from: 1n, to: 3n }],
  [[4n], ['BatchMismatch'], { from: 1n, to: 1n }],
  [[3n, 2n], ['ReadingBehind'], { from: 1n, to: 3n }],
])('readings of two roots rolled over up to %s', (readings, faults, rolledOver) => {
  const world = aWorld(policyOf(undefined));
  earn(world, 1, 2);
  publishAll(world);
  const landed = { ...economyIn(world.state).landed, dividends: 2n };
  const commands = readings.map((rolledOverTo, i) => ({
    type: 'chain.observed' as const,
    ledgerVersion: BigInt(1000 + i),
    time: world.time,
    escrows: [],
    settled: [],
    economy: { minted: 0n, unpromised: 0n, bonds: [], landed, rolledOverTo },
  }));
  expect([world.propose(...commands), economyIn(world.state).rolledOver]).toEqual([faults, rolledOver]);
});
