/** The gas that a person pays to collect a year's earnings, by the policy's payout period. */
import assert from 'node:assert/strict';
import { fromHex, hex } from '@scs/protocol/core';
import { DEFAULT_ECONOMY, dividendLeaf, packClaims, rootFromPath, type DividendClaim } from '@scs/protocol/economy';
import { leavesUnderRoot } from '@scs/protocol/rules';
import { UNRESTRICTED_TERMS } from '@scs/protocol/testing/economy/dividend-tree.ts';
import { digestOf, testKey } from '@scs/protocol/testing/keys.ts';
import { freshContracts } from '../../contracts/testing/fresh-contracts.ts';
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
const CASES = [
  ["an account's first claim", 1],
  ['a year of quarterly payouts, as under `consumer`', 4],
  ['a year of monthly payouts', 12],
  ['a year of daily payouts', 365],
] as const;

export const payouts = async (): Promise<BenchReport> => {
  await using vm = await step('the contracts', () => freshContracts(PAYER, POT, PERSON));
  const must = (operation: Parameters<typeof vm.step>[0]): void => assert.equal(vm.step(operation), undefined);
  must({ kind: 'deposit', who: 0, amount: POT });
  const transfers = { debits: [{ account: PAYER, amount: POT }], credits: [], dividends: POT, treasury: 0n };
  must({
    kind: 'settle',
    votes,
    batch: { number: 1n, epoch: 1n, tasksRoot: digestOf('tasks'), taskCount: 1n, ...transfers },
  });

  const count = leavesUnderRoot(DEFAULT_ECONOMY);
  const index = 777_776;
  const amount = 100n;
  const path = Array.from({ length: Math.log2(Number(count)) }, (_, level) => fromHex(digestOf(`sibling ${level}`)));
  const root = hex(rootFromPath(index, Number(count), dividendLeaf({ account: PERSON, amount }), path)!);
  let number = 0n;
  const publish = (): DividendClaim => {
    must({
      kind: 'publish_root',
      votes,
      root: { number: ++number, root, count, total: amount, ...UNRESTRICTED_TERMS },
    });
    return { number, index, amount, path };
  };
  const rows = CASES.map(([name, roots]) => {
    const transactions = packClaims(Array.from({ length: roots }, publish));
    let octas = 0;
    for (const claims of transactions) {
      must({ kind: 'claim_dividends', who: 1, claims });
      const { execution, io } = vm.gas();
      octas += (execution + io) * OCTAS_PER_INTERNAL_UNIT + Number(vm.storage());
    }
    return [name, `${roots}`, `${transactions.length}`, digits(octas / OCTAS_PER_APT)];
  });
  return {
    name: 'payouts',
    work: [
      `One person claims from one Vault in the devnet's Move VM, with proofs of ${path.length} siblings. The gas is our estimate of Aptos' fees for execution, IO and storage, at 100 octas a unit. The years come after the first claim.`,
    ],
    tables: [{ head: ['gas of', 'roots', 'transactions', 'APT'], rows }],
  };
};
