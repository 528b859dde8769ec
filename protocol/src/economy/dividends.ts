/**
 * Dividends are claims under a certified root (rules K5, K6). Each leaf holds an account and an
 * amount, which its owner claims with a Merkle path. This mirrors `scs::dividends`. The amounts are
 * decided elsewhere.
 */
import { bcs } from '@mysten/bcs';
import { Bytes32, U64 } from '../core/encoding/bcs.ts';
import { fromHex } from '../core/encoding/bytes.ts';
import type { Transfer } from './settlement-layout.ts';

/**
 * The state leaf `dividends/<number>`. `total` can be claimed until `expiresAt`. A producer that
 * has bonded at least `least` base units since `since` gets its whole leaf. Others get half, and
 * the treasury gets the rest (K5). Times are in seconds of chain time.
 */
export interface DividendRoot {
  readonly number: bigint;
  readonly root: string;
  readonly count: bigint;
  readonly total: bigint;
  readonly least: bigint;
  readonly since: bigint;
  readonly expiresAt: bigint;
}
export type DividendTerms = Pick<DividendRoot, 'least' | 'since' | 'expiresAt'>;
/** A claim as its owner submits it. The path lists siblings from the leaf upwards. */
export interface DividendClaim {
  readonly number: bigint;
  readonly index: number;
  readonly amount: bigint;
  readonly path: readonly Uint8Array[];
}

const ADDRESS_BYTES = 32;
const Root = bcs.struct('DividendRoot', {
  number: U64,
  root: Bytes32,
  count: U64,
  total: U64,
  least: U64,
  since: U64,
  expiresAt: U64,
});

export const dividendKey = (number: bigint): string => `dividends/${number}`;
export const encodeDividendRoot = (root: DividendRoot): Uint8Array => Root.serialize(root).toBytes();
export const decodeDividendRoot = (bytes: Uint8Array): DividendRoot => Root.parse(bytes);
/** Encodes (address, u64) in BCS. It is written by hand for speed, as there may be a million. */
export const dividendLeaf = ({ account, amount }: Transfer): Uint8Array => {
  const leaf = new Uint8Array(ADDRESS_BYTES + 8);
  leaf.set(fromHex(account.slice(2)));
  new DataView(leaf.buffer).setBigUint64(ADDRESS_BYTES, amount, true);
  return leaf;
};
