import { expect, test } from 'vitest';
import { packClaims } from './pack-claims.ts';

test.each([
  { count: 0, siblings: 1, packs: [] },
  { count: 64, siblings: 1, packs: [64] },
  { count: 65, siblings: 1, packs: [64, 1] },
  { count: 33, siblings: 20, packs: [16, 16, 1] },
  { count: 31, siblings: 21, packs: [15, 15, 1] },
])('K5: $count claims of $siblings siblings go in transactions of $packs', ({ count, siblings, packs }) => {
  const path = Array.from({ length: siblings }, () => new Uint8Array(1));
  const claims = Array.from({ length: count }, (_, index) => ({ number: 1n, index, amount: 1n, path }));
  expect(packClaims(claims).map(({ length }) => length)).toEqual(packs);
  expect(packClaims(claims).flat()).toEqual(claims);
});
