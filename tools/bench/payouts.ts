/** The gas that a person pays to collect a year's earnings, by the policy's payout period. */
import assert from 'node:assert/strict';
import { fromHex, hex } from '@scs/protocol/core';
import { DEFAULT_ECONOMY, dividendLeaf, packClaims, rootFromPath, type DividendClaim } from '@scs/protocol/economy';
import { leavesUnderRoot } from '@scs/protocol/rules';
import { UNRESTRICTED_TERMS } from '@scs/protocol/testing/economy/dividend-tree.ts';
import { digestOf, testKey } from '@scs/protocol/testing/keys.ts';
import { freshContracts } from '../../contracts/testing/fresh-contracts.ts';
import type { VmContracts } from '../../contracts/testing/vm-contracts.ts';
import { step } from '../scripts/host/progress.ts';
import { digits } from './figures.ts';
import type { BenchReport } from './report.ts';

const PAYER = testKey('payer').address;
const PERSON = testKey('person').address;
const POT = 10n ** 9n;
const votes = { generation: 0, height: 1, masters: [0, 1] };
/** A unit of gas has a million internal units, and costs 100 octas at the lowest price. */
const OCTAS_PER_INTERNAL_UNIT = 100 / 1e6;
const OCTAS_PER_APT = 1e8;
/** Each payout publishes one Merkle root. */
const CASES = [
  { name: "an account's first claim", roots: 1 },
  { name: 'a year of quarterly payouts, as under `consumer`', roots: 4 },
  { name: 'a year of monthly payouts', roots: 12 },
  { name: 'a year of daily payouts', roots: 365 },
];
/** The VM names accounts by their index. */
const WHO = { payer: 0, person: 1 };

const LEAVES = leavesUnderRoot(DEFAULT_ECONOMY);
/** The person has the same made-up leaf and proof under every root. */
const LEAF = {
  index: 777_776,
  amount: 100n,
  path: Array.from({ length: Math.log2(Number(LEAVES)) }, (_, level) => fromHex(digestOf(`sibling ${level}`))),
};

const execute = (vm: VmContracts, operation: Parameters<VmContracts['step']>[0]): void =>
  assert.equal(vm.step(operation), undefined);

/** Settles one batch that moves the payer's whole deposit into the pot of dividends. */
const fillPot = (vm: VmContracts): void => {
  execute(vm, { kind: 'deposit', who: WHO.payer, amount: POT });
  const transfers = { debits: [{ account: PAYER, amount: POT }], credits: [], dividends: POT, treasury: 0n };
  const batch = { number: 1n, epoch: 1n, tasksRoot: digestOf('tasks'), taskCount: 1n, ...transfers };
  execute(vm, { kind: 'settle', votes, batch });
};

/** Publishes the root with this number, and returns the person's claim under it. */
const publishRoot = (vm: VmContracts, number: bigint): DividendClaim => {
  const { index, amount, path } = LEAF;
  const root = hex(rootFromPath(index, Number(LEAVES), dividendLeaf({ account: PERSON, amount }), path)!);
  execute(vm, {
    kind: 'publish_root',
    votes,
    root: { number, root, count: LEAVES, total: amount, ...UNRESTRICTED_TERMS },
  });
  return { number, ...LEAF };
};

const collect = (vm: VmContracts, allClaims: DividendClaim[]): { transactions: number; octas: number } => {
  const transactions = packClaims(allClaims);
  let octas = 0;
  for (const claims of transactions) {
    execute(vm, { kind: 'claim_dividends', who: WHO.person, claims });
    const { execution, io } = vm.gas();
    octas += (execution + io) * OCTAS_PER_INTERNAL_UNIT + Number(vm.storage());
  }
  return { transactions: transactions.length, octas };
};

export const payouts = async (): Promise<BenchReport> => {
  await using vm = await step('the contracts', () => freshContracts(PAYER, POT, PERSON));
  fillPot(vm);
  const rows: string[][] = [];
  let nextRoot = 1;
  for (const { name, roots } of CASES) {
    const claims = Array.from({ length: roots }, (_, i) => publishRoot(vm, BigInt(nextRoot + i)));
    nextRoot += roots;
    const { transactions, octas } = collect(vm, claims);
    rows.push([name, `${roots}`, `${transactions}`, digits(octas / OCTAS_PER_APT)]);
  }
  return {
    name: 'payouts',
    work: [
      `One person claims from one Vault in the devnet's Move VM, with proofs of ${LEAF.path.length} siblings. The gas is our estimate of Aptos' fees for execution, IO and storage, at 100 octas a unit. The years come after the first claim.`,
    ],
    tables: [{ head: ['gas of', 'roots', 'transactions', 'APT'], rows }],
  };
};
