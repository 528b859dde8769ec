/**
 * Tests that crashes, lost replies and refusals never pay twice or block another lane (P2, P4, K6,
 * K7, G4).
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { decideMessage, hex, sign, type CertifiedLeaf, type Head } from '@scs/protocol/core';
import type { Equivocation } from '@scs/protocol/economy';
import { economyIn } from '@scs/protocol/rules';
import { aGenesis, GENESIS_TIME } from '@scs/protocol/testing/genesis.ts';
import { actorKey, digestOf, masterKey } from '@scs/protocol/testing/keys.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import type { ChainFault } from './chain.ts';
import { ChainReader } from './chain-reader.ts';
import { SettlementEffects } from './effects.ts';
import { simulatedChain, type SimulatedChain } from './testing/simulated-chain.ts';

const genesis = aGenesis();
const EPOCH = genesis.policy.epoch.lengthMs;
const committee = { generation: 0n, keys: [0, 1, 2].map((i) => masterKey(i).publicKey) };
const headOf = (world: World): Head => ({
  genesis: world.genesisDigest,
  generation: 0n,
  height: world.height,
  stateRoot: hex(world.state.root()),
  block: world.state.must('meta').block,
});
/** As the log gives it: certified by the last block. */
const leafOf = (world: World, key: string): CertifiedLeaf | undefined => {
  const value = world.state.map.get(key);
  const path = world.state.map.prove(key);
  if (!value || !path) return undefined;
  const head = headOf(world);
  const votes = [0, 2].map((master) => ({ master, signature: sign(masterKey(master).seed, decideMessage(head)) }));
  return { key, value: hex(value), siblings: path.siblings.map(hex), certificate: { head, votes } };
};
const chainOf = (world: World): SimulatedChain =>
  simulatedChain({ genesis: world.genesisDigest, committee, startMs: BigInt(GENESIS_TIME + 1_000) });

const FOLLOW_MS = 60_000;
/** Starts a master's settlement loop with no memory of earlier ones. It reports to `faults`. */
const processOn = (
  world: World,
  chain: SimulatedChain,
  change: { primary?: boolean; offences?: () => readonly Equivocation[] } = {},
) => {
  const clock = fakeClock(world.time);
  const faults: string[] = [];
  const effects = new SettlementEffects({
    chain,
    log: { state: () => world.state, leaf: (key) => leafOf(world, key), isPrimary: () => change.primary ?? true },
    ...(change.offences && { offences: change.offences }),
    followMs: FOLLOW_MS,
    clock,
    logger: silent,
    random: () => 0,
    onLanded: () => {},
    onFault: (code) => faults.push(code),
  });
  const turns = async (count: number): Promise<void> => {
    const over = new AbortController();
    const running = effects.run(over.signal);
    for (let i = 0; i < count; i += 1) {
      await clock.untilSleeping();
      clock.advance(30_000);
    }
    await clock.untilSleeping();
    over.abort();
    await running;
  };
  return { effects, turns, faults };
};
const readerOn = (
  world: World,
  chain: SimulatedChain,
  clock: ReturnType<typeof fakeClock>,
  active = true,
): ChainReader =>
  new ChainReader({
    chain,
    genesis: world.genesis,
    accounts: [actorKey('roastery').address],
    state: () => world.state,
    active: () => active,
    maxAgeMs: () => genesis.policy.settlement.maxEscrowAgeMs,
    clock,
    logger: silent,
    onReading: () => {},
  });
/** Decides the reading that a chain reader would propose. */
const observe = async (world: World, chain: SimulatedChain): Promise<void> => {
  const clock = fakeClock(world.time);
  const reader = readerOn(world, chain, clock);
  reader.request();
  const over = new AbortController();
  const running = reader.run(over.signal);
  await clock.untilSleeping();
  over.abort();
  await running;
  const found = reader.candidate();
  if (found) world.block(found);
};
/**
 * A settled task, and an epoch closed over what was minted: a batch and node rewards wait for the
 * chain.
 */
const busyWorld = async (chainFor = chainOf): Promise<{ world: World; chain: SimulatedChain }> => {
  const world = new World(genesis);
  const ready = World.ready(genesis);
  world.state = ready.state;
  world.time = ready.time;
  const chain = chainFor(world);
  const uid = world.submit(aTask().named('paid').signed(genesis));
  world.runTo(uid, 'awaiting_settlement');
  world.advance(EPOCH);
  chain.economyOutside.owe(9_000n);
  await processOn(world, chain).turns(1);
  // Move this chain past the test world's version 101, so that its readings are accepted.
  for (let i = 0; i < 120; i += 1) chain.deposit(actorKey('roastery').address, 1n);
  chain.advance(BigInt(world.time - GENESIS_TIME));
  await observe(world, chain);
  world.advance(EPOCH);
  return { world, chain };
};

/** The leaves of each closed epoch (G1), and the second epoch's rewards (K7). */
const leavesOfTwoEpochs = ['governance/1', 'governance/2', 'node-rewards/1'];

describe('the way of a leaf', () => {
  test('K7: minted once an epoch, read, promised at its end, landed, final', async () => {
    const { world, chain } = await busyWorld();
    expect(economyIn(world.state)).toMatchObject({ minted: 9_000n, next: { 'node-rewards': 2n } });
    expect(world.state.must('settlement', 'node-rewards-1').state).toBe('finalizing');
    await processOn(world, chain).turns(1);
    expect(chain.economyOutside.landed().toSorted()).toEqual(leavesOfTwoEpochs);
    chain.advance(BigInt(EPOCH));
    await observe(world, chain);
    expect(world.state.must('settlement', 'node-rewards-1').state).toBe('finalized');
    expect(world.state.must('settlement', '1').state).toBe('finalized');
  });

  test('N6: a master that does not lead leaves it to the primary; what that never lands it lands', async () => {
    const { world, chain } = await busyWorld();
    const before = chain.economyOutside.landed();
    const { turns } = processOn(world, chain, { primary: false });
    await turns(1);
    expect(chain.economyOutside.landed()).toEqual(before);
    await turns(3);
    expect(chain.economyOutside.landed()).toEqual(expect.arrayContaining([...leavesOfTwoEpochs, ...before]));
  });

  test("N7: who lands in the primary's place reads the chain until the log knows, and no longer", async () => {
    const { world, chain } = await busyWorld();
    await processOn(world, chain, { primary: false }).turns(4);
    chain.advance(BigInt(EPOCH));
    const clock = fakeClock(world.time);
    const over = new AbortController();
    const reader = readerOn(world, chain, clock, false);
    const turn = async (): Promise<void> => {
      for (const _ of ['soonest', 'rest']) {
        clock.advance(1_500);
        await clock.untilSleeping();
      }
    };
    reader.landed();
    const running = reader.run(over.signal);
    await clock.untilSleeping();
    world.block(reader.candidate()!);
    expect(world.state.must('settlement', 'node-rewards-1').state).toBe('finalized');
    reader.drop();
    await turn();
    const last = reader.lastReadAt();
    await turn();
    expect([reader.candidate(), reader.lastReadAt()]).toEqual([undefined, last]);
    over.abort();
    await running;
  });

  test('P4: whatever fails before or after its effect, and whoever takes over, all lands once', () =>
    fc.assert(
      fc.property(
        fc.array(
          fc.record({ when: fc.constantFrom('beforeEffect' as const, 'afterEffect' as const), crash: fc.boolean() }),
          {
            maxLength: 8,
          },
        ),
        async (failures) => {
          const { world, chain } = await busyWorld();
          let process = processOn(world, chain);
          for (const { when, crash } of failures) {
            chain.fail([{ code: 'ChainUnavailable', detail: 'gone' }], when);
            await process.turns(1);
            if (crash) process = processOn(world, chain);
          }
          await processOn(world, chain).turns(3);
          expect(chain.economyOutside.landed().toSorted()).toEqual(leavesOfTwoEpochs);
          expect((await chain.observe([])).nextBatch).toBe(2n);
        },
      ),
      { numRuns: 20, seed: 11 },
    ));

  test('a line that is stuck holds up no other, and says whether somebody must act', async () => {
    const { world, chain } = await busyWorld();
    const { effects, turns, faults } = processOn(world, {
      ...chain,
      land: () => chain.land('node-rewards', 1n, { ...leafOf(world, 'node-rewards/1')!, siblings: [] }),
    });
    chain.economyOutside.owe(1n);
    await turns(2);
    expect(new Set(faults)).toEqual(new Set(['ContractRefused']));
    expect(effects.stuck()).toBe('ContractRefused');
    expect((await chain.observe([])).nextBatch).toBe(2n);
  });

  test('a master that was stuck is so no longer once its work has landed', async () => {
    const { world, chain } = await busyWorld();
    const { effects, turns } = processOn(world, chain);
    chain.fail(Array.from({ length: 5 }, (): ChainFault => ({ code: 'GasInsufficient', account: '0x1' })));
    await turns(0);
    expect(effects.stuck()).toBe('GasInsufficient');
    await turns(6);
    expect(effects.stuck()).toBeUndefined();
  });

  test.each([
    ['PotInsufficient', { code: 'ContractRefused', reason: 'PotInsufficient', detail: '' }, undefined],
    ['a chain that is away', { code: 'ChainUnavailable', detail: '' }, undefined],
    ['a transaction under way', { code: 'TransactionPending', txHash: '0x1' }, undefined],
    ['no gas', { code: 'GasInsufficient', account: '0x1' }, 'GasInsufficient'],
    ['another chain', { code: 'WrongChain', expected: 4, got: 1 }, 'WrongChain'],
  ] as readonly (readonly [string, ChainFault, string | undefined])[])(
    '%s: waits, or calls for somebody',
    async (_, fault, stuck) => {
      const { world, chain } = await busyWorld();
      const { effects, turns } = processOn(world, chain);
      chain.fail([fault, fault, fault, fault, fault]);
      await turns(0);
      expect(effects.stuck()).toBe(stuck);
    },
  );
});

test('G4: every master brings the proofs it holds, once each', async () => {
  const { world, chain } = await busyWorld();
  const vote = (name: string) => {
    const head = { ...headOf(world), block: digestOf(name) };
    return { head, signature: sign(masterKey(1).seed, decideMessage(head)) };
  };
  const proof: Equivocation = { master: 1, votes: [vote('one'), vote('two')] };
  const { turns } = processOn(world, chain, { primary: false, offences: () => [proof] });
  chain.fail([{ code: 'ChainUnavailable', detail: 'gone' }], 'afterEffect');
  await turns(3);
  expect(chain.economyOutside.reported()).toEqual([proof]);
});
