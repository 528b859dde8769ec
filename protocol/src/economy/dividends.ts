/**
 * Dividends are claims under a certified root (rules K5, K6). Each leaf holds an account and an
 * amount, which its owner claims with a Merkle path. This mirrors `scs::dividends`. The amounts are
 * decided elsewhere.
 */
import { bcs } from '@mysten/bcs';
import { fromHex, hex } from '../core/encoding/bytes.ts';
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
const U64 = bcs.u64().transform({ input: (n: bigint) => n, output: (text) => BigInt(text) });
const Root = bcs.struct('DividendRoot', {
  number: U64,
  root: bcs.fixedArray(32, bcs.u8()),
  count: U64,
  total: U64,
  least: U64,
  since: U64,
  expiresAt: U64,
});

export const dividendKey = (number: bigint): string => `dividends/${number}`;
export const encodeDividendRoot = (root: DividendRoot): Uint8Array =>
  Root.serialize({ ...root, root: [...fromHex(root.root)] }).toBytes();
export const decodeDividendRoot = (bytes: Uint8Array): DividendRoot => {
  const { root, ...figures } = Root.parse(bytes);
  return { ...figures, root: hex(Uint8Array.from(root)) };
};
/** Encodes (address, u64) in BCS. It is written by hand for speed, as there may be a million. */
export const dividendLeaf = ({ account, amount }: Transfer): Uint8Array => {
  const leaf = new Uint8Array(ADDRESS_BYTES + 8);
  leaf.set(fromHex(account.slice(2)));
  new DataView(leaf.buffer).setBigUint64(ADDRESS_BYTES, amount, true);
  return leaf;
};
