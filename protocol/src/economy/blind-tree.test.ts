/** K6: every real leaf has a valid proof, and the tree does not reveal how many there are. */
import { expect, test } from 'vitest';
import { blindTree } from '../testing/economy/blind-tree.ts';
import { buildBlindTree } from './blind-tree.ts';
import { dividendLeaf } from './dividends.ts';
import { fromHex, hex } from '../core/encoding/bytes.ts';
import { rootFromPath } from './settlement-layout.ts';
import { digestOf, testKey } from '../testing/keys.ts';

const secret = fromHex(digestOf('secret'));
const account = (i: number): string => testKey(`producer ${i}`).address;
const shares = (count: number) =>
  Array.from({ length: count }, (_, i) => ({ account: account(i), amount: BigInt(i + 1) }));

test('each share proves against the root, at an even place of its own, by a path of one length', () => {
  const own = shares(20);
  const tree = blindTree(secret, 8, own);
  const claims = own.map((_, i) => tree.claim(7n, i));
  expect(new Set(claims.map(({ index }) => index)).size).toBe(20);
  for (const [i, { index, amount, path, number }] of claims.entries()) {
    expect([number, amount, index % 2, path.length]).toEqual([7n, own[i]!.amount, 0, 8]);
    expect(hex(rootFromPath(index, Number(tree.count), dividendLeaf(own[i]!), path)!)).toBe(tree.root);
  }
});
// Release 3 gave these roots. A Vault must prove again what it promised then.
test.each([
  [5, 16, 'b6dd7f302515cd4c046ce43cb423de000802ed3712b3fc63f3559ac4e5fa3a83'],
  [12, 600, 'ebc7690f1c3bef2caff6bb4dab3b273d01a300388a46b302a80b2e1d779c6ae9'],
  [21, 3, '2993f9c13648962c96b512d629b9224b7bc96e878921b92d290ae9fae32e6295'],
  [21, 0, 'b1e39242769a3ee9508a2b51cc114f4f719131965333c507c1411b580a78d1e9'],
])('a tree of %i levels and %i shares keeps its root, and its pages prove against it', (bits, count, root) => {
  const own = shares(count);
  const tree = blindTree(secret, bits, own);
  expect(tree.root).toBe(root);
  for (let i = count - 1; i >= 0; i -= 7) {
    const { index, path } = tree.claim(1n, i);
    expect(hex(rootFromPath(index, 2 ** bits, dividendLeaf(own[i]!), path)!)).toBe(root);
  }
});
test('no path holds another leaf, and no two claims share a lowest sibling', () => {
  const own = shares(60);
  const tree = blindTree(secret, 7, own);
  const leaves = new Set(own.map((share) => hex(dividendLeaf(share))));
  const lowest = own.map((_, i) => hex(tree.claim(1n, i).path[0]!));
  expect(new Set(lowest).size).toBe(60);
  expect(lowest.some((node) => leaves.has(node))).toBe(false);
});
test('count and length of paths are the same with one subject and with many; another secret gives another root', () => {
  const one = blindTree(secret, 9, shares(1));
  const many = blindTree(secret, 9, shares(200));
  const other = blindTree(fromHex(digestOf('other')), 9, shares(1));
  expect([one.count, one.claim(1n, 0).path.length]).toEqual([many.count, many.claim(1n, 199).path.length]);
  expect(one.root).not.toBe(other.root);
  expect(blindTree(secret, 9, shares(200)).root).toBe(many.root);
});
test('nobody charged at all still gives a root', () => {
  expect(blindTree(secret, 6, []).root).toMatch(/^[0-9a-f]{64}$/);
});
test('more shares than places, and shares of nothing, are refused', () => {
  expect(() => blindTree(secret, 4, shares(9))).toThrow('do not fit');
  expect(() => blindTree(secret, 4, [{ account: account(1), amount: 0n }])).toThrow('above zero');
});
test('one share of nothing among others is refused', () => {
  expect(() => blindTree(secret, 4, [...shares(2), { account: account(2), amount: 0n }])).toThrow('above zero');
});

test('a full tree has a page for every 512 places and 64 nodes, and pauses now and then', () => {
  const building = buildBlindTree(
    secret,
    11,
    Array.from({ length: 1_024 }, () => ({ account: account(1), amount: 1n })),
  );
  let pauses = 0;
  let step = building.next();
  for (; !step.done; step = building.next()) pauses++;
  const { pages } = step.value;
  // This secret fills the places in 8,472 draws. A pause follows 4,096 draws, or 32 pages.
  expect(pauses).toBe(3);
  expect([...pages.keys()]).toEqual([0, 1, ...Array.from({ length: 32 }, (_, i) => 2 ** 32 + i), 7 * 2 ** 32]);
  expect([...pages.values()].map(({ length }) => length)).toEqual([2_048, 2_048, ...Array<number>(33).fill(32 * 33)]);
});
test.each([
  [0, []],
  [1, [4, 33, 33]],
])('a tree of 12 levels and %i shares stores pages of %j bytes, without a pause', (count, lengths) => {
  const { value } = buildBlindTree(secret, 12, shares(count)).next();
  expect([...value!.pages.values()].map(({ length }) => length)).toEqual(lengths);
});
