/**
 * Checks that the contracts accept the unusual batches that the rules decide (rules P1, P3, H5).
 */
import { fromHex, parseSym } from '@scs/protocol/core';
import { settlementLeafOf } from '@scs/protocol/rules';
import { batchKey, decodeBatch, encodeSettlementLeaf, stakeRoles } from '@scs/protocol/economy';
import { challenge, replay, slashesOf } from '@scs/protocol/testing/challenges.ts';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { aWorldOfEnterprises, releaseAll } from '@scs/protocol/testing/many-vaults.ts';
import { aPilot } from '@scs/protocol/testing/pilot.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { approveVersion } from '@scs/protocol/testing/governance/version-change.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { bcsBytes, bcsVector, u64Bytes } from './devnet/bytes.ts';
import { fundedAccount, startDevnet, type TestDevnet } from './devnet/testing/devnet.ts';
import { publishScs } from './publish.ts';
import { committeeKeys, genesisOfModel, recoveryKeys } from './testing/certified.ts';
import { vmContracts } from './testing/vm-contracts.ts';

const ACTORS = ['roastery', 'stranger', 'alder'];
const accounts = ACTORS.map((name) => actorKey(name).address);
const votes = { generation: 0, height: 1, masters: [0, 1] };
const DEPOSIT = parseSym('1000');

let devnet: TestDevnet;
let contract: string;
let contractWithoutSym: string;
const publishFor = async (holders: readonly string[]): Promise<string> => {
  const genesis = {
    digest: genesisOfModel,
    masters: committeeKeys(0),
    recoveryKeys,
    simulated: true,
    allocations: holders.toSorted().map((address) => ({ address, amount: 2n * DEPOSIT })),
    treasuryReserve: 0n,
    escrowDelaySeconds: 3600n,
    escrowWindowSeconds: 600n,
  };
  const publisher = await fundedAccount(devnet.aptos, 10_000_000_000);
  return (await publishScs({ aptos: devnet.aptos, publisher, genesis })).contract;
};
// All requests come first. A test may block the process until the devnet drops idle connections.
beforeAll(async () => {
  devnet = await startDevnet();
  contract = await publishFor(accounts);
  contractWithoutSym = await publishFor([]);
});
afterAll(() => devnet.stop());

/** Fresh contracts that have taken all of the world's batches. */
const settledOnChain = (world: World) => {
  const vm = vmContracts(devnet.chain, contract, accounts, BigInt(Math.ceil(Date.now() / 1000)));
  for (const who of [0, 1]) expect(vm.step({ kind: 'deposit', who, amount: DEPOSIT })).toBeUndefined();
  for (let number = 1n; number < world.state.must('meta').nextBatch; number++)
    expect(
      vm.step({ kind: 'settle', votes, batch: decodeBatch(world.state.map.get(batchKey(number))!) }),
    ).toBeUndefined();
  const address = (name: string) => fromHex(actorKey(name).address.slice(2));
  const escrowOf = (name: string) => {
    const [balance, , , , debt] = vm.view('escrow', 'account', address(name));
    return { paid: DEPOSIT - balance!, debt };
  };
  return { vm, escrowOf, rewardOf: (name: string) => vm.view('rewards', 'claimable', address(name))[0]! };
};

test('H5: a Vault that withholds its inputs is not paid, all others are, and nobody is in debt', () => {
  const world = World.ready();
  const { uid, charge } = world.runTo(world.submit(aTask().asking().named('withheld')), 'awaiting_settlement');
  challenge(world, uid, { target: 'slice', vault: 'alder/shoppers' });
  replay(world, uid, 'alder/shoppers', 'InputsWithheld');
  world.settle();
  const { vm, escrowOf, rewardOf } = settledOnChain(world);
  // Each of three operators earns 0.7 of the 5.25 SYM, and each of four executions 0.328125.
  const shareOf = (name: string) =>
    parseSym('0.7') + parseSym('0.328125') * (world.aggregator(uid).name === name ? 2n : 1n);
  expect(escrowOf('roastery')).toEqual({ paid: charge! - shareOf('alder'), debt: 0n });
  expect(['alder', 'birch', 'cedar'].map(rewardOf)).toEqual([0n, shareOf('birch'), shareOf('cedar')]);
  expect(vm.step({ kind: 'stake', who: 2, role: stakeRoles.enterprise, amount: parseSym('100') })).toBeUndefined();
  expect(vm.step({ kind: 'slash', votes, slash: slashesOf(world)[0]! })).toBeUndefined();
  expect(rewardOf('roastery')).toBe(parseSym('0.2'));
});

test('P1, X4: a task of version 3 that pays 254 enterprises settles after the step up, and so does the task behind it', () => {
  const world = aWorldOfEnterprises(254, { protocolVersion: 3 });
  const few = ['shop-0000/shoppers', 'shop-0001/shoppers'];
  world.block(
    ...few.map((vault) => registerCommand(world, anOffer(vault, { actors: accounts.slice(0, 2), revision: 1 }))),
  );
  world.fund('stranger', '100');
  const wide = world.submit(aTask().asking().epsilon('0.02').maxFee('1000'));
  releaseAll(world, wide);
  world.time = world.task(wide).finalDeadline;
  world.observe();
  world.block({ type: 'tick' });
  const small = world.runTo(world.submit(aTask().asking().by('stranger').epsilon('0.02')), 'awaiting_settlement').uid;
  world.time += 60_000;
  expect(() => world.try({ type: 'settlement.batch', number: 1n })).toThrow('TooMany');

  approveVersion(world, 11);
  world.time += aPolicy().epoch.lengthMs;
  world.block({ type: 'tick' });
  world.settle();
  expect([wide, small].map((uid) => world.task(uid))).toMatchObject([
    { state: 'timed_out', batch: 2n, locked: 0n },
    { state: 'completed', batch: 3n, locked: 0n },
  ]);
  const { vm, escrowOf, rewardOf } = settledOnChain(world);
  expect(['roastery', 'stranger'].map(escrowOf)).toEqual(
    [wide, small].map((uid) => ({ paid: world.task(uid).charge, debt: 0n })),
  );
  const share = (world.task(wide).charge! * 65n) / 100n / 254n;
  const others = world
    .task(wide)
    .parts.filter(({ vault }) => !few.includes(vault) && !vault.startsWith(world.aggregator(small).name));
  for (const { vault } of others) expect(rewardOf(vault.split('/')[0]!) - share).toBeOneOf([-1n, 0n, 1n, 2n]);
  const leaf = bcsBytes(encodeSettlementLeaf(settlementLeafOf(world.task(wide))));
  expect(vm.view('settlement', 'proves_task', u64Bytes(2n), u64Bytes(0n), leaf, bcsVector([]))).toEqual([1n]);
});

test("A4: contracts without any SYM settle a pilot's task, whose submitter never touched the chain", () => {
  const world = World.ready(aPilot());
  const task = world.runTo(world.submit(aTask().asking().epsilon('0.1').maxFee('0')), 'completed');
  const vm = vmContracts(devnet.chain, contractWithoutSym, accounts, BigInt(Math.ceil(Date.now() / 1000)));
  expect(vm.step({ kind: 'settle', votes, batch: decodeBatch(world.state.map.get(batchKey(1n))!) })).toBeUndefined();
  const leaf = bcsBytes(encodeSettlementLeaf(settlementLeafOf(task)));
  expect(vm.view('settlement', 'proves_task', u64Bytes(1n), u64Bytes(0n), leaf, bcsVector([]))).toEqual([1n]);
});
