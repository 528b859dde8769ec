/** Tests that a master reports its condition until the cause ends, while others go on (N7, T5). */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { SimulatedMasters } from './testing/simulated-masters.ts';
import { toyCommand } from './testing/toy-rules.ts';

const ALL = [0, 1, 2];
let group: SimulatedMasters;
beforeEach(async () => {
  group = new SimulatedMasters(1);
  for (const master of ALL) group.start(master);
  await decide(3);
});
afterEach(() => group.close());

const said = (): readonly string[] =>
  ALL.map((i) => (group.log(i)!.condition() ?? group.log(i)!.warning())?.code ?? 'fine');
const until = async (holds: () => boolean): Promise<void> => {
  for (let i = 0; i < 20_000 && !holds(); i += 1) await group.step(0);
  expect(holds()).toBe(true);
};
const pass = (ms: number): Promise<void> => {
  const end = group.clock.monotonic() + ms;
  return until(() => group.clock.monotonic() >= end);
};
const decide = async (blocks: number): Promise<void> => {
  for (let i = 0; i < blocks; i += 1) {
    const height = group.heights[1]!;
    void group.log(1)!.propose(toyCommand(`after ${height}`));
    await until(() => group.heights[1]! > height);
  }
};

test.each<[string, string, boolean, () => unknown]>([
  ['chain node is away', 'ChainAway', false, () => (group.nodes[0]!.away = true)],
  ['chain node lies', 'ChainNodeLies', false, () => (group.nodes[0]!.lies = true)],
  ['chain node lags', 'ChainNodeBehind', true, () => (group.nodes[0]!.lag = 2)],
  ['gas is used up', 'GasUsedUp', true, () => (group.nodes[0]!.hasGas = false)],
  ['clock is a second ahead', 'ClockWrong', true, () => (group.aheadMs[0] = 1_000)],
  ['clock is an hour ahead', 'ClockWrong', true, () => (group.aheadMs[0] = 3_600_000)],
  ['clock is a minute behind', 'ClockWrong', true, () => (group.aheadMs[0] = -60_000)],
])('a master whose %s says %s', async (_, code, staysReady, cause) => {
  cause();
  await decide(4);
  await pass(16_000);
  expect(said()).toEqual([code, 'fine', 'fine']);
  expect(group.log(0)!.isReady()).toBe(staysReady);
  group.heal();
  await decide(4);
  await pass(3_000);
  expect(said()).toEqual(['fine', 'fine', 'fine']);
});

test.each<[string, () => unknown, () => unknown]>([
  ['its chain node', () => (group.nodes[0]!.away = true), () => group.heal()],
  ['another master', () => [1, 2].map((master) => group.crash(master)), () => group.start(1)],
])('N1: a master that starts is never ready before %s has answered', async (_, cause, remedy) => {
  group.crash(0);
  cause();
  group.start(0);
  for (let seconds = 0; seconds < 12; seconds += 1) {
    expect(group.log(0)!.isReady()).toBe(false);
    await pass(1_000);
  }
  remedy();
  await until(() => group.log(0)!.isReady());
});

test('T5: two masters that are alone and differ in time both say so', async () => {
  group.crash(2);
  group.aheadMs[0] = 5_000;
  await pass(6_000);
  expect(group.log(0)!.warning()?.message).toMatch(/at least \d+ ms ahead of/);
  expect(group.log(1)!.warning()?.message).toMatch(/at least \d+ ms behind/);
  expect(group.log(1)!.reportOf(0)?.clockSkewMs).toBeGreaterThan(4_000);
  expect(group.log(0)!.reportOf(1)?.clockSkewMs).toBeLessThan(-4_000);
  expect(group.log(0)!.reportOf(2)).toBeUndefined();
});

test("a peer's report adds only its own two links, and only known states", async () => {
  const links = [0, 1, 1, 2, 7].map((to, i) => ({ to, state: i === 1 ? '"} 1\nforged' : 'heard' }));
  group.tipOf = (_master, tip) => ({ ...tip, links });
  await pass(3_000);
  expect(
    group
      .log(1)!
      .links()
      .filter(({ from }) => from === 0),
  ).toEqual([
    { from: 0, to: 1, state: 'failed' },
    { from: 0, to: 2, state: 'heard' },
  ]);
});

test('T5: a late answer is no wrong clock', async () => {
  for (let i = 0; i < 100; i += 1) {
    group.clock.advance(1_000);
    await group.step(0);
    expect(ALL.map((master) => group.log(master)!.warning()?.code)).not.toContain('ClockWrong');
  }
});
