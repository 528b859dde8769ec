/**
 * Divides an epoch's pot, which is the money that this Vault's producers earned in that epoch
 * (rules K4, K6). Producers supply records, and get dividends in proportion to the points for them.
 * The part of the pot that rewards the quality of receipts (`quality.earned`) is paid on top.
 */
import { setImmediate } from 'node:timers/promises';
import { dividendRate, economyOf, pointsOf } from '@scs/protocol/economy';
import type { Genesis } from '@scs/protocol/governance';
import type { PotRecord } from '@scs/protocol/log';
import type { VaultSpec } from '@scs/protocol/resources';
import { subjectsOfBand } from '@scs/protocol/rules';
import { rewardsOf } from '../receipts/rewards.ts';
import type { Owed, Payee } from '../store/dividends/amounts.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { contributionsTo } from './contributions.ts';

/** A pot whose total the masters have decided. */
export type FixedPot = PotRecord & { readonly total: bigint };

interface PayingVault {
  readonly store: Pick<VaultStore, 'database'>;
  readonly genesis: Genesis;
  readonly manifest: Pick<VaultSpec, 'sizeBand'>;
}
interface Score {
  readonly payee: Payee;
  readonly points: bigint;
}

/**
 * Adds up each producer's dividend and reward, and then lists those with rewards alone. It takes
 * the rewards of producers out of `rewards`, and lets other work run between two batches.
 */
const addRewards = async (
  batches: readonly (readonly Score[])[],
  amountOf: (points: bigint) => bigint,
  rewards: Map<Payee, bigint>,
): Promise<readonly Owed[]> => {
  const amounts: Owed[] = [];
  for (const batch of batches) {
    for (const { payee, points } of batch) {
      const amount = amountOf(points) + (rewards.get(payee) ?? 0n);
      rewards.delete(payee);
      if (amount > 0n) amounts.push({ payee, amount });
    }
    await setImmediate();
  }
  return amounts.concat(Array.from(rewards, ([payee, amount]) => ({ payee, amount })));
};

/** `seed` is the epoch's secret, which decides the noise in the points and in the rate. */
export const amountsOwed = async (
  { store, genesis, manifest }: PayingVault,
  pot: FixedPot,
  seed: Uint8Array,
): Promise<readonly Owed[]> => {
  const dividendPot = { amount: pot.amount, total: pot.total - (pot.quality?.earned ?? 0n) };
  const batches: Score[][] = [];
  let allPoints = 0n;
  for await (const producers of contributionsTo(store.database, pot.epoch)) {
    const batch = producers.map((producer) => ({
      payee: producer.person ?? producer.account,
      points: pointsOf(producer, dividendPot, seed),
    }));
    for (const { points } of batch) allPoints += points;
    batches.push(batch);
  }
  const subjects = subjectsOfBand(economyOf(genesis.policy), manifest.sizeBand);
  const amountOf = dividendRate(allPoints, dividendPot, { subjects, seed });
  const rewards = await store.database.read((sql) => rewardsOf(sql, pot));
  return addRewards(batches, amountOf, rewards);
};
