/** A whole tree of dividends in memory, with every claim. */
import { U64_MAX } from '../../core/amounts.ts';
import { hex } from '../../core/encoding/bytes.ts';
import { sha3 } from '../../core/encoding/hash.ts';
import { dividendLeaf, type DividendClaim, type DividendRoot, type DividendTerms } from '../../economy/dividends.ts';
import type { Transfer } from '../../economy/settlement-layout.ts';

/** Terms that require no stake and never expire. */
export const UNRESTRICTED_TERMS: DividendTerms = { least: 0n, since: 0n, expiresAt: U64_MAX };
const LEAF = Uint8Array.of(0);
const NODE = Uint8Array.of(1);
const parentLevel = (nodes: readonly Uint8Array[]): Uint8Array[] => {
  const parents: Uint8Array[] = [];
  for (let i = 0; i < nodes.length; i += 2) {
    const left = nodes[i]!;
    const right = nodes[i + 1];
    parents.push(right ? sha3(NODE, left, right) : left);
  }
  return parents;
};

/**
 * Builds the tree of `listRoot` (RFC 6962) level by level, so that each node is hashed once for all
 * claims. A node without a sibling moves up unchanged. Throws RangeError if there is nothing to
 * pay, or if the total exceeds 64 bits.
 */
export const dividendTree = (
  number: bigint,
  shares: readonly Transfer[],
  terms: DividendTerms = UNRESTRICTED_TERMS,
) => {
  const total = shares.reduce((sum, { amount }) => sum + amount, 0n);
  if (total > U64_MAX || shares.length === 0 || shares.some(({ amount }) => amount <= 0n))
    throw new RangeError('dividends are above zero, and fit in 64 bits together');
  const levels = [shares.map((share) => sha3(LEAF, dividendLeaf(share)))];
  while (levels.at(-1)!.length > 1) levels.push(parentLevel(levels.at(-1)!));
  const root: DividendRoot = { number, root: hex(levels.at(-1)![0]!), count: BigInt(shares.length), total, ...terms };
  const claim = (index: number): DividendClaim => {
    const share = shares[index];
    if (!share) throw new RangeError(`there is no share ${index}`);
    const path = levels.slice(0, -1).flatMap((level, height) => level[(index >> height) ^ 1] ?? []);
    return { number, index, amount: share.amount, path };
  };
  return { root, claim };
};
