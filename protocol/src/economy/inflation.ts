/**
 * The minting schedule (rule K7): 8, 5, 3, 1.5 and 0 % per year over five years of chain time. Each
 * rate applies to the supply at the start of its year, spread evenly over the year's seconds. The
 * running total is rounded down, so it does not depend on how often minting happens. This mirrors
 * `scs::inflation`.
 */
import { bcs } from '@mysten/bcs';
import { U64 } from '../core/encoding/bcs.ts';
import { TransferBcs, type Transfer } from './settlement-layout.ts';

export const YEAR_SECONDS = 31_536_000n;
/** The rate of each year, in basis points. */
export const INFLATION = [800n, 500n, 300n, 150n, 0n] as const;

/**
 * Returns the base units minted in the first `elapsedSeconds` since the contracts began. Throws
 * RangeError on a negative argument.
 */
export const mintedBy = (genesisSupply: bigint, elapsedSeconds: bigint): bigint => {
  if (genesisSupply < 0n || elapsedSeconds < 0n) throw new RangeError('supply and time are not negative');
  let supply = genesisSupply;
  let left = elapsedSeconds;
  for (const rate of INFLATION) {
    const whole = (supply * rate) / 10_000n;
    if (left < YEAR_SECONDS) return supply - genesisSupply + (whole * left) / YEAR_SECONDS;
    supply += whole;
    left -= YEAR_SECONDS;
  }
  return supply - genesisSupply;
};

/**
 * The state leaf `node-rewards/<number>`, with the nodes' payouts from the bootstrap pot. Addresses
 * are unique and ascending.
 */
export interface NodeRewards {
  readonly number: bigint;
  readonly transfers: readonly Transfer[];
}
const Payout = bcs.struct('NodeRewards', {
  number: U64,
  transfers: bcs.vector(TransferBcs),
});

export const nodeRewardsKey = (number: bigint): string => `node-rewards/${number}`;
export const encodeNodeRewards = (rewards: NodeRewards): Uint8Array => Payout.serialize(rewards).toBytes();
export const decodeNodeRewards = (bytes: Uint8Array): NodeRewards => Payout.parse(bytes);
