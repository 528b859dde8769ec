import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { fromHex, hex } from '../core/encoding/bytes.ts';
import { listRoot, rootFromPath } from './settlement-layout.ts';

const sha3 = (bytes: string): string => hash('sha3-256', Buffer.from(bytes, 'hex'));

test.each<[string[], string]>([
  [[], sha3('')],
  [['aa'], sha3('00aa')],
  [['aa', 'bb', 'cc'], sha3('01' + sha3('01' + sha3('00aa') + sha3('00bb')) + sha3('00cc'))],
])('P5: the root of %j is that of RFC 6962', (leaves, root) => {
  expect(hex(listRoot(leaves.map(fromHex)))).toBe(root);
});

test.each<[string, number, number, number[]]>([
  ['a negative index', -1, 2, [32]],
  ['an index behind the last', 2, 2, [32]],
  ['an empty list', 0, 0, []],
  ['a sibling too many', 0, 2, [32, 32]],
  ['a sibling too few', 0, 4, [32]],
  ['a short sibling', 0, 2, [31]],
  ['a long sibling', 1, 2, [33]],
])('P5: a proof with %s leads to no root', (_, index, count, lengths) => {
  const path = lengths.map((length) => new Uint8Array(length));
  expect(rootFromPath(index, count, Uint8Array.of(1), path)).toBeUndefined();
});
