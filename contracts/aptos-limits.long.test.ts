/**
 * Holds the largest transactions of masters and plugin to 70 % of Aptos' limits on execution and IO (rules P1, K5, K7).
 * A decided batch above a limit could never land (docs/design/settlement.md, "The size of a batch").
 */
import { MAX_TRANSFERS, packClaims, type Transfer } from '@scs/protocol/economy';
import { dividendTree, UNRESTRICTED_TERMS } from '@scs/protocol/testing/economy/dividend-tree.ts';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { maxExecutionGas, maxIoGas } from './devnet/limits.ts';
import { fundedAccount, startDevnet, type TestDevnet } from './devnet/testing/devnet.ts';
import { publishScs } from './publish.ts';
import { committeeKeys, genesisOfModel, recoveryKeys } from './testing/certified.ts';
import type { ContractOperation } from './testing/operation.ts';
import { vmContracts } from './testing/vm-contracts.ts';

/** The contract compares neighbours byte by byte, so these, with 31 equal bytes, cost most. */
const address = (i: number): string => `0x${'5c'.repeat(31)}${i.toString(16).padStart(2, '0')}`;
const transfers = (count: number, amount: bigint): Transfer[] =>
  Array.from({ length: count }, (_, i) => ({ account: address(i), amount }));
const votes = { generation: 0, height: 1, masters: [0, 1] };
/** The tests' state is tiny. This pays for a path of 60 siblings; a billion entries need 30. */
const LONG_PATH = 0.08;

let devnet: TestDevnet;
let contract: string;
beforeAll(async () => {
  devnet = await startDevnet();
  const genesis = {
    digest: genesisOfModel,
    masters: committeeKeys(0),
    recoveryKeys,
    simulated: true,
    allocations: transfers(1, 10n ** 15n).map(({ account, amount }) => ({ address: account, amount })),
    treasuryReserve: 10n ** 15n,
    escrowDelaySeconds: 3600n,
    escrowWindowSeconds: 600n,
  };
  const publisher = await fundedAccount(devnet.aptos, 10_000_000_000);
  ({ contract } = await publishScs({ aptos: devnet.aptos, publisher, genesis }));
});
afterAll(() => devnet.stop());

/** Runs the operations on fresh contracts. Returns the last one's larger share of a limit. */
const shareOf = (...operations: ContractOperation[]): number => {
  const vm = vmContracts(devnet.chain, contract, [address(0)], BigInt(Math.ceil(Date.now() / 1000)));
  for (const operation of operations) expect(vm.step(operation)).toBeUndefined();
  const { execution, io } = vm.gas();
  return Math.max(execution / maxExecutionGas, io / maxIoGas);
};
const settle = (number: bigint, debits: number, credits: number): Extract<ContractOperation, { kind: 'settle' }> => ({
  kind: 'settle',
  votes,
  batch: {
    number,
    epoch: 1n,
    tasksRoot: digestOf('tasks'),
    taskCount: 10_000n,
    debits: transfers(debits, 1_000n),
    credits: transfers(credits, 1n),
    dividends: 500n,
    treasury: BigInt(1_000 * debits - credits - 500),
  },
});
/** An account that the chain already has costs more to read than a new one. */
const knownAccounts = settle(1n, 256, 256);

test.each([MAX_TRANSFERS, MAX_TRANSFERS / 2, 1])('P1: the largest batch with %i debits', (debits) => {
  expect(shareOf(knownAccounts, settle(2n, debits, MAX_TRANSFERS - debits)) + LONG_PATH).toBeLessThan(0.7);
});

test('P1: the largest batch whose credits are all in arrears', () => {
  const all = transfers(1, 10n ** 15n);
  const batch = { ...settle(2n, 1, 1).batch, debits: all, credits: all, dividends: 0n, treasury: 0n };
  const share = shareOf(knownAccounts, { kind: 'settle', votes, batch }, settle(3n, 1, MAX_TRANSFERS - 1));
  expect(share + LONG_PATH).toBeLessThan(0.7);
});

test('P1: Aptos would refuse the largest batch that the contract takes', () => {
  expect(shareOf(knownAccounts, settle(2n, 256, 256))).toBeGreaterThan(1);
});

test('K7: the largest payout of node rewards', () => {
  const share = shareOf(
    knownAccounts,
    { kind: 'wait', seconds: 86_400 },
    { kind: 'mint_due', who: 0 },
    { kind: 'reward_nodes', votes, number: 1n, transfers: transfers(MAX_TRANSFERS, 1n) },
  );
  expect(share + LONG_PATH).toBeLessThan(0.7);
});

test.each([
  { roots: 64, leaves: 32 },
  { roots: 32, leaves: 1_024 },
])('K5: the largest claim of dividends from $roots roots of $leaves leaves', ({ roots, leaves }) => {
  const shares = Array.from({ length: leaves }, () => ({ account: address(0), amount: 1n }));
  const tree = dividendTree(1n, shares);
  const numbers = Array.from({ length: roots }, (_, i) => BigInt(i + 1));
  const published = numbers.map((number): ContractOperation => ({
    kind: 'publish_dividends',
    votes,
    number,
    total: 1n,
    terms: UNRESTRICTED_TERMS,
    shares,
  }));
  const claims = numbers.map((number) => ({ ...tree.claim(0), number }));
  expect(packClaims([...claims, ...claims])).toEqual([claims, claims]);
  expect(shareOf(settle(1n, 1, 1), ...published, { kind: 'claim_dividends', who: 0, claims })).toBeLessThan(0.7);
});
