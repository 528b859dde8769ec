/** The register of a group without a chain, alone and under three real logs (N1, N2, N7, N9). */
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test } from 'vitest';
import { genesisDigest } from '@scs/protocol/governance';
import { committeeOf, signAnchor, type AnchorStatement } from '@scs/protocol/log';
import { recoveredAt } from '@scs/protocol/testing/governance/recovery.ts';
import { masterKey } from '@scs/protocol/testing/keys.ts';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { aChainlessGenesis } from '@scs/protocol/testing/pilot.ts';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import type { AnchoredBlock } from '../register.ts';
import { runFaultSimulation } from '../testing/fault-simulation.ts';
import { newGroup, SimulatedMasters, type SimulatedInstallation } from '../testing/simulated-masters.ts';
import { SimulatedSlots } from '../testing/simulated-slots.ts';
import { appliedIn, toyCommand } from '../testing/toy-rules.ts';
import { ClusterRegister } from './cluster-register.ts';
import { decodeSlot, encodeSlot, type Slots } from './slots.ts';

const pilot = aChainlessGenesis();
const genesis = genesisDigest(pilot);
const committee = committeeOf(pilot);
const scope = { register: `0x${genesis}`, genesis, generation: 0n };
const MASTERS = [0, 1, 2];

const signed = (digit: string, changes: Partial<AnchorStatement> = {}, signers = [0, 1]): AnchoredBlock => {
  const statement = { ...scope, height: 1n, parent: genesis, block: digit.repeat(64), expires: 1n, ...changes };
  return { ...statement, signatures: signers.map((i) => signAnchor(masterKey(i).seed, i, 'anchor', statement)) };
};

test.each([
  ['one signature', signed('a', {}, [0])],
  ['one master twice', signed('a', {}, [1, 1])],
  ['another height than was signed', { ...signed('a'), height: 2n }],
  ['another generation', signed('a', { generation: 1n })],
  ['another group', signed('a', { genesis: 'f'.repeat(64) })],
])('N2: a slot with %s counts as empty', (_, block) => {
  expect(decodeSlot(encodeSlot(block), scope, committee.keys)).toBeUndefined();
});

test('N2: no change of a slot gives a block, or throws', async () => {
  const text = encodeSlot(signed('a'));
  expect(decodeSlot(text, scope, committee.keys)).toEqual(signed('a'));
  await fc.assert(
    fc.property(fc.nat(text.length), fc.nat(8), fc.oneof(fc.string(), fc.json()), (at, length, put) => {
      const changed = text.slice(0, at) + put + text.slice(at + length);
      return changed === text || decodeSlot(changed, scope, committee.keys) === undefined;
    }),
  );
});

/** A state of the search: the slots, and the blocks that correct masters have read, by height. */
interface Reached {
  readonly slots: Slots;
  readonly read: readonly string[];
}
test.each(MASTERS)('N1: in no reachable state has liar %i forked or blocked the register', async (liar) => {
  const configMap = new SimulatedSlots();
  const correct = MASTERS.filter((index) => index !== liar).map(
    (index) => new ClusterRegister({ store: configMap.storeOf(index), genesis, committee, index, clock: fakeClock(0) }),
  );
  const first = [signed('a'), signed('b')];
  const second = first.flatMap(({ block: parent }) => ['c', 'd'].map((digit) => signed(digit, { height: 2n, parent })));
  const states = new Map<string, Reached>([['', { slots: {}, read: [genesis] }]]);
  for (const { slots, read } of states.values()) {
    const after = async (step: () => unknown): Promise<Reached> => {
      configMap.slots = slots;
      await step();
      return { slots: configMap.slots, read };
    };
    // A correct master signs only on a parent that is decided.
    const blocks = [...first, ...second].filter(({ parent }) => read.includes(parent));
    const next: Reached[] = [];
    for (const text of ['rubbish', ...blocks.map(encodeSlot)])
      next.push(await after(() => configMap.write(liar, text)));
    for (const register of correct) {
      for (const block of blocks) {
        next.push(await after(() => register.anchor(block)));
        expect((await register.read()).head?.height).toBeGreaterThanOrEqual(block.height);
      }
      configMap.slots = slots;
      const { height, block } = (await register.read()).head!;
      expect(height).toBeGreaterThanOrEqual(read.length - 1);
      expect(block).toBe(read[Number(height)] ?? block);
      next.push({ slots: configMap.slots, read: [...read.slice(0, Number(height)), block] });
    }
    for (const state of next)
      states.set([...Object.entries(state.slots).map(String).toSorted(), state.read].join(), state);
  }
  expect(states.size).toBeGreaterThan(100);
});

describe('three masters', () => {
  const begin = (installed: SimulatedInstallation): SimulatedMasters => {
    const group = new SimulatedMasters(1, undefined, installed);
    for (const master of MASTERS) group.start(master);
    return group;
  };
  const until = async (group: SimulatedMasters, holds: (master: number) => boolean): Promise<void> => {
    for (let i = 0; i < 20_000 && !MASTERS.every(holds); i += 1) await group.step(0);
    expect(MASTERS.filter(holds)).toEqual(MASTERS);
  };
  const names = (group: SimulatedMasters, master: number): string[] =>
    appliedIn(group.log(master)!.state()).map(({ name }) => name);
  const decide = (group: SimulatedMasters, name: string): Promise<void> => {
    void group.log(0)!.propose(toyCommand(name));
    return until(group, (master) => names(group, master).includes(name));
  };
  const allSay = (group: SimulatedMasters, code: string | undefined): Promise<void> =>
    until(group, (master) => group.log(master)!.condition()?.code === code);

  test('N7: name an absent API server, and a register that is ahead of all their disks', async () => {
    const group = begin(newGroup(pilot));
    onTestFinished(() => group.close());
    group.chain.away = true;
    await allSay(group, 'RegisterAway');
    group.heal();
    await decide(group, 'one');
    await allSay(group, undefined);
    await until(group, (master) => group.log(master)!.isInStep());
    for (const master of MASTERS) group.loseDisk(master);
    for (const master of MASTERS) group.start(master);
    // They are ready before a condition shows, but claim no agreement with the register.
    await until(group, (master) => group.log(master)!.isReady());
    expect(MASTERS.filter((master) => group.log(master)!.isInStep())).toEqual([]);
    void group.log(0)!.propose(toyCommand('rival'));
    await allSay(group, 'LogBehind');
    expect(group.heights).toEqual([0n, 0n, 0n]);
  });

  test('N9: decide nothing on a restored register, and lose nothing in the next generation', async () => {
    const installed = newGroup(pilot);
    const group = begin(installed);
    await decide(group, 'one');
    const backup = group.configMap.slots;
    await decide(group, 'two');
    await until(group, (master) => group.log(master)!.registerHeight() === 2n);
    group.configMap.slots = backup;
    void group.log(0)!.propose(toyCommand('too early'));
    await until(group, (master) => !group.log(master)!.isInStep() && !group.log(master)!.condition());
    await allSay(group, 'RegisterBehind');

    const recovered = recoveredAt(pilot, group.log(0)!.certificate()!.head);
    for (const master of MASTERS) group.crash(master);
    const next = begin({ ...installed, genesis: recovered, time: group.clock.now() });
    onTestFinished(() => next.close());
    await decide(next, 'three');
    expect(names(next, 2).toSorted()).toEqual(['one', 'three', 'two']);
    expect(next.log(2)!.certificate()?.head).toMatchObject({ generation: 1n, height: 3n });
  });
});

test.each(Array.from({ length: soak({ short: 7, long: 60 }) }, (_, seed) => seed))(
  'N1: seed %i: nothing forks, nothing untrue is decided, and all goes on once it heals',
  async (seed) => {
    expect((await runFaultSimulation(seed, 'cluster')).height).toBeGreaterThan(0n);
  },
);
