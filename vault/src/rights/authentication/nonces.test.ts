/** C4: a signed request is answered once. */
import { expect, test } from 'vitest';
import { Nonces } from './nonces.ts';

const by = (nonce: string, expires: number, created = 106) => ({ publicKey: 'ann', nonce, created, expires });

test('a process that began at second 100 takes signatures from second 106 on', () => {
  const nonces = new Nonces(100_000);
  expect([105, 106].map((created) => nonces.take(by('a', 200, created), 110_000))).toEqual(['replayed', 'fresh']);
});

test('a nonce gives up its place when it expires, and no sooner', () => {
  const nonces = new Nonces(100_000, 1);
  nonces.take(by('a', 200), 110_000);
  expect([199_999, 200_000].map((now) => nonces.take(by('b', 300), now))).toEqual(['full', 'fresh']);
});

test.each([
  { places: 2, nonce: 'a', status: 'replayed' },
  { places: 9, nonce: 'd', status: 'fresh' },
])(
  'a request that expired while it waited for its lookup is $status, with $places places',
  ({ places, nonce, status }) => {
    const nonces = new Nonces(100_000, places);
    nonces.take(by('a', 200), 110_000);
    nonces.take(by('b', 200), 110_000);
    nonces.take(by('c', 300), 200_000);
    expect(nonces.take(by(nonce, 200), 200_000)).toBe(status);
  },
);

test('an eviction refuses no request that expires later', () => {
  const nonces = new Nonces(100_000, 2);
  for (const nonce of ['a', 'b']) nonces.take(by(nonce, 200), 110_000);
  expect(['c', 'd'].map((nonce) => nonces.take(by(nonce, 201), 200_000))).toEqual(['fresh', 'fresh']);
});
