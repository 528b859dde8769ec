/** Tests that an unforeseen command fails alone and cannot halt the log (N1). */
import { expect, test } from 'vitest';
import { genesisDigest } from '@scs/protocol/governance';
import { decodeCommand, encodeCommand, State } from '@scs/protocol/log';
import { SUBMITTED_BY } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { fakeClock, type FakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { rulesOf } from './rules.ts';
import type { ChainReading } from './settlement/chain.ts';
import { ChainReader } from './settlement/chain-reader.ts';
import { parseTaskObject } from './task-objects.ts';

const genesis = aGenesis();
const rules = rulesOf(genesis, genesisDigest(genesis));

test('rules that throw give a fault', () => {
  const at = { time: genesis.time, height: 1n };
  expect(rules.apply(new State(), { type: 'tick' }, at)).toMatchObject({ ok: false, fault: { code: 'RulesFailed' } });
  const block = { height: 1n, generation: 0n, parent: '00'.repeat(32), time: genesis.time, proposer: 0, commands: [] };
  expect(rules.applyBlock(new State(), block)).toMatchObject({ ok: false, fault: { code: 'RulesFailed' } });
});

test('a Task that fits no command, such as one by a user with a very long name, is told so and never proposed', () => {
  const { uid, namespace, name, spec } = aTask().signed(genesis);
  const { state } = World.ready(genesis);
  const user = `system:serviceaccount:roastery:${'a'.repeat(253)}`;
  expect(
    parseTaskObject({ metadata: { uid, namespace, name, annotations: { [SUBMITTED_BY]: user } }, spec }, state),
  ).toMatch(/user/);
  expect(
    parseTaskObject({ metadata: { uid, namespace, name, annotations: { [SUBMITTED_BY]: 'roastery' } }, spec }, state),
  ).toMatchObject({ uid });
  const where = Array.from({ length: 8 }, () => ({
    attribute: 'a',
    in: Array.from({ length: 100 }, () => 'b'.repeat(64)),
  }));
  const features = Array.from({ length: 10 }, () => ({ name: 'f', kind: 'count' as const, where, most: 1 }));
  const compute = { domain: 'retail.purchase', where: [], features, output: {} };
  expect(parseTaskObject({ metadata: { uid, namespace, name }, spec: { ...spec, compute } }, state)).toMatch(
    /bytes, and may have 524288/,
  );
});

const readerOf = (told: ChainReading, state: () => State, clock: FakeClock, onReading: () => void): ChainReader => {
  const figures = {
    minted: 0n,
    unpromised: 0n,
    bonded: {},
    landed: { 'node-rewards': 0n, dividends: 0n, slash: 0n, governance: 0n },
  };
  return new ChainReader({
    chain: { observe: async () => told, settledBatch: async () => undefined, economy: async () => figures },
    genesis,
    accounts: [],
    state,
    active: () => true,
    maxAgeMs: () => 1_000,
    clock,
    logger: silent,
    onReading,
  });
};

test('figures of a chain node that no block can hold are not offered to one', async () => {
  const world = World.ready(genesis);
  const told = { ledgerVersion: 10n ** 6n, timestampMs: 10n ** 17n, nextBatch: 1n, escrows: {} };
  const clock = fakeClock(world.time);
  const reader = readerOf(
    told,
    () => world.state,
    clock,
    () => {
      throw new Error('offered');
    },
  );
  reader.request();
  const stop = new AbortController();
  const running = reader.run(stop.signal);
  await clock.untilSleeping();
  expect(reader.candidate()).toBeUndefined();
  stop.abort();
  await running;
});

test('K2: more changed escrows than one command holds are told by parts, each of which the rules take', async () => {
  const world = World.ready(genesis);
  const most = 2n ** 64n - 1n;
  const accounts = Array.from({ length: 3_500 }, (_, i) => `0x${i.toString(16).padStart(64, '0')}`);
  for (const account of accounts)
    world.state = world.state.put('escrow', account, {
      account,
      balance: 0n,
      withdrawing: 0n,
      locked: 0n,
      ledgerVersion: 0n,
    });
  const escrows = Object.fromEntries(
    accounts.map((account) => [account, { balance: most, withdrawing: most, debt: 0n }]),
  );
  const clock = fakeClock(world.time);
  const told = { ledgerVersion: 10n ** 6n, timestampMs: BigInt(world.time), nextBatch: 1n, escrows };
  const reader = readerOf(
    told,
    () => world.state,
    clock,
    () => {},
  );
  const stop = new AbortController();
  const running = reader.run(stop.signal);
  while (world.state.must('meta').chain?.ledgerVersion !== told.ledgerVersion) {
    await clock.untilSleeping();
    const command = reader.candidate();
    if (command) world.block(decodeCommand(encodeCommand(command)));
    reader.drop();
    clock.advance(1_500);
  }
  expect(accounts.filter((account) => world.state.must('escrow', account).balance !== most)).toEqual([]);
  stop.abort();
  await running;
});
