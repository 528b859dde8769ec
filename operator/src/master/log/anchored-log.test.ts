/** Runs three real logs on a simulated network and chain (N1, N2, N7). */
import { afterEach, describe, expect, test, vi } from 'vitest';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { SimulatedMasters } from './testing/simulated-masters.ts';
import { runFaultSimulation } from './testing/fault-simulation.ts';
import { appliedIn, toyCommand, toyRules } from './testing/toy-rules.ts';

let group: SimulatedMasters;
const begin = (seed: number, masters: readonly number[] = [0, 1, 2], liar?: number): SimulatedMasters => {
  group = new SimulatedMasters(seed, liar);
  for (const master of masters) group.start(master);
  return group;
};
/** Steps until it holds; fails after so many. */
const until = async (holds: () => boolean, steps = 20_000): Promise<void> => {
  for (let i = 0; i < steps && !holds(); i += 1) await group.step(0);
  expect(holds()).toBe(true);
};
const names = (master: number): string[] => appliedIn(group.log(master)!.state()).map(({ name }) => name);
/** Measures the time to decide these commands in sequence, with a caller that retries. */
const msFor = async (master: number, wanted: readonly string[]): Promise<number> => {
  const since = group.clock.monotonic();
  for (const name of wanted) {
    const isDecided = (): boolean => names(master).includes(name);
    const ask = async (): Promise<void> => {
      while (!isDecided()) {
        await group.log(master)!.propose(toyCommand(name));
        await group.clock.sleep(500);
      }
    };
    void ask();
    await until(isDecided, 60_000);
  }
  return group.clock.monotonic() - since;
};

describe('three masters', () => {
  afterEach(() => group.close());

  test('decide a command, whoever is asked, and all have it', async () => {
    begin(1);
    const decisions = [0, 1, 2].map((master) => group.log(master)!.propose(toyCommand(`from ${master}`)));
    await until(() => [0, 1, 2].every((master) => names(master).length === 3));
    expect(await Promise.all(decisions)).toEqual(
      decisions.map(() => ({ ok: true, height: expect.any(BigInt) as unknown })),
    );
    expect(group.conflicts).toEqual([]);
  });
  test('tell a caller at once what the rules refuse, and refuse the same command a second time', async () => {
    begin(2);
    const first = group.log(0)!.propose(toyCommand('once'));
    await until(() => names(0).length === 1);
    expect(await first).toMatchObject({ ok: true });
    const again = group.log(0)!.propose(toyCommand('once'));
    const bad = group.log(1)!.propose(toyCommand('bad'));
    let settled = 0;
    void again.then(() => (settled += 1));
    void bad.then(() => (settled += 1));
    await until(() => settled === 2);
    expect([await again, await bad]).toMatchObject([
      { ok: false, code: 'AlreadyDecided' },
      { ok: false, code: 'Bad' },
    ]);
  });
  test.each([-100_000n, 100_000n])('decide on a chain whose clock is %i s ahead of theirs', async (ahead) => {
    begin(4);
    group.chain.aheadSeconds = ahead;
    void group.log(0)!.propose(toyCommand('whatever the time'));
    await until(() => [0, 1, 2].every((master) => names(master).length === 1));
  });
  test.each([0, 1, 2])('two go on without master %i, and it has all when it is back', async (away) => {
    begin(
      3,
      [0, 1, 2].filter((i) => i !== away),
    );
    const [asked = 0] = group.running();
    const wanted = Array.from({ length: 8 }, (_, i) => `n${i}`);
    for (const name of wanted) {
      void group.log(asked)!.propose(toyCommand(name));
      await until(() => names(asked).includes(name));
    }
    group.start(away);
    await until(() => names(away).length === wanted.length);
    expect(group.conflicts).toEqual([]);
  });
  test.each([
    ['the one that was away starts', [0]],
    ['all start again', [0, 1, 2]],
  ])('agree at each height on the turn and the primary after %s, and it proposes again', async (_, started) => {
    begin(3, [1, 2]);
    const numbered = (word: string, length: number): string[] => Array.from({ length }, (__, i) => `${word} ${i}`);
    await msFor(1, numbered('before', 12));
    for (const master of started) if (group.log(master)) group.crash(master);
    for (const master of started) group.start(master);
    const logs = [0, 1, 2].map((master) => group.log(master)!);
    for (const name of numbered('after', 48)) {
      await until(() => logs.every((log) => log.height() === logs[1]!.height()));
      expect(new Set(logs.map((log) => `${log.nextProposer()} proposes, ${log.primary()} writes`)).size).toBe(1);
      await msFor(1, [name]);
    }
    expect(new Set([0n, 1n, 2n].map((back) => logs[1]!.block(logs[1]!.height() - back)?.proposer)).size).toBe(3);
  });
  test('tell each other of a thousand commands in a few messages', async () => {
    begin(1);
    const decisions = Array.from({ length: 1_000 }, (_, i) => group.log(i % 3)!.propose(toyCommand(`n${i}`)));
    await until(() => [0, 1, 2].every((master) => names(master).length === 1_000), 500);
    expect((await Promise.all(decisions)).every(({ ok }) => ok)).toBe(true);
  });
  test('put a command that awaits more into the block of the next one, and decide it alone when none comes', async () => {
    begin(1);
    await msFor(0, ['first']);
    const part = group.log(0)!.propose(toyCommand('part one'));
    void group.clock.sleep(250).then(() => group.log(0)!.propose(toyCommand('the rest')));
    await until(() => names(0).length === 3);
    expect(await part).toEqual({ ok: true, height: 2n });
    expect(group.log(0)!.height()).toBe(2n);
    expect(await msFor(0, ['part two'])).toBeLessThan(2_000);
  });
  test('stop asking their chain nodes once these show the last block', async () => {
    begin(1);
    void group.log(0)!.propose(toyCommand('only'));
    await until(() => [0, 1, 2].every((master) => names(master).length === 1));
    const reads = group.nodes.map((node) => vi.spyOn(node, 'read'));
    const since = group.clock.monotonic();
    await until(() => group.clock.monotonic() - since > 1_500);
    for (const read of reads) expect(read.mock.calls.length).toBeLessThanOrEqual(2);
  });
  test('look only at some of the waiting commands again after each block', async () => {
    begin(1);
    const apply = vi.spyOn(toyRules, 'apply');
    for (let i = 0; i < 2_000; i += 1) void group.log(0)!.propose(toyCommand(`n${i}`));
    await until(() => names(0).length === 2_000, 500);
    expect(apply.mock.calls.length).toBeLessThan(2.2 * 2_000); // once when it comes, once in its block
    apply.mockRestore();
  });
  test('lose only its turns by a master that lets them wait for every answer', async () => {
    begin(5);
    group.isSilent = (master) => master === 2;
    expect(await msFor(0, ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'])).toBeLessThan(12_000);
  });
  test('have all in time, though one has no chain node and another lets that one wait for blocks', async () => {
    begin(5);
    group.nodes[0]!.away = true;
    group.isSilent = (master, caller) => master === 2 && caller === 0;
    expect(await msFor(0, ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'])).toBeLessThan(55_000);
  });
  test('go on with all else when one of two can not tell whether a command is true', async () => {
    begin(5, [0, 1]);
    group.testify = (index, all) => {
      const command = all.indexOf('who knows');
      return index === 0 || command < 0 ? { kind: 'fits' } : { kind: 'unknown', message: 'it can not tell', command };
    };
    let ms = 0;
    for (const name of ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']) {
      void group.log(0)!.propose(toyCommand('who knows'));
      ms += await msFor(0, [name]);
    }
    expect(ms).toBeLessThan(20_000);
  });
  test('go on without a master whose turn it is, however slow the chain', async () => {
    begin(1, [0, 1]);
    group.chain.slowMs = 4_000;
    const wanted = Array.from({ length: 20 }, (_, i) => `n${i}`);
    expect(await msFor(0, wanted)).toBeLessThan(300_000);
  });
  test('lose no more than its patience by a master that asks for signatures which expire at once', async () => {
    begin(3, [0, 1, 2], 0);
    expect(await msFor(1, ['a', 'b', 'c', 'd'])).toBeLessThan(8_000);
  });
});

/** `make simulate` runs as many as you like. */
const SEEDS = soak({ short: 10, long: 40 });
test.each(Array.from({ length: SEEDS }, (_, i) => i))(
  'seed %i: nothing forks, nothing untrue is decided, and all goes on once it heals',
  async (seed) => {
    expect((await runFaultSimulation(seed)).height).toBeGreaterThan(0n);
  },
);
