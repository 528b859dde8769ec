import { blindPath, buildBlindTree, pathPages, placeIn, placePage } from '../../economy/blind-tree.ts';
import type { DividendClaim } from '../../economy/dividends.ts';
import type { Transfer } from '../../economy/settlement-layout.ts';

/** Builds a small tree without yielding, and reads claims from its pages. */
export const blindTree = (secret: Uint8Array, bits: number, shares: readonly Transfer[]) => {
  const growing = buildBlindTree(secret, bits, shares);
  let step = growing.next();
  while (step.done !== true) step = growing.next();
  const { root, pages } = step.value;
  const claim = (number: bigint, index: number): DividendClaim => {
    const place = placeIn(pages.get(placePage(index))!, index);
    const onPath = pathPages(bits, place).map((page) => pages.get(page)!);
    return { number, index: place, amount: shares[index]!.amount, path: blindPath(secret, bits, place, onPath) };
  };
  return { root, count: 2n ** BigInt(bits), claim };
};
