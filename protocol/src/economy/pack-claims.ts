/**
 * Packs claims of dividends into as few transactions as the limits allow (rule K5;
 * docs/design/settlement.md, "The size of a batch").
 */
import type { DividendClaim } from './dividends.ts';

/** The contract's bound. */
const MAX_CLAIMS = 64;
/** The contract hashes each sibling, and Aptos' limit on execution allows some 700 hashes. */
const MAX_SIBLINGS = 320;

export const packClaims = (claims: readonly DividendClaim[]): DividendClaim[][] => {
  const packs: DividendClaim[][] = [];
  let siblings = 0;
  for (const claim of claims) {
    siblings += claim.path.length;
    const last = packs.at(-1);
    if (last && last.length < MAX_CLAIMS && siblings <= MAX_SIBLINGS) last.push(claim);
    else {
      packs.push([claim]);
      siblings = claim.path.length;
    }
  }
  return packs;
};
