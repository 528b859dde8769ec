/** K6: each request and its effect on a person's wallets. */
import { expect, test } from 'vitest';
import { activated, cancelled, dueOf, ListedWallet, requested, type Wallets } from './wallet-history.ts';

const NOW = 9;

/** `A active 1, b waiting 2` lists two wallets with their times. A capital letter means that the key has signed. */
const walletsOf = (text: string): Wallets =>
  (text ? text.split(', ') : []).map((entry) => {
    const [name = '', state, since] = entry.split(' ');
    return ListedWallet.parse({ ...accountOf(name), state, since: Number(since) });
  });
const accountOf = (name: string) => ({ address: name.toLowerCase(), proved: name !== name.toLowerCase() });

test.each([
  ['the first wallet is active at once', '', 'A', '', 'A active 9'],
  ['so is a typed one', '', 'a', '', 'a active 9'],
  ['another one waits', 'A active 1', 'B', '', 'A active 1, B waiting 9'],
  ['it waits behind a typed one too', 'a active 1', 'B', '', 'a active 1, B waiting 9'],
  ['its own signature does not shorten the wait', 'A active 1', 'B', 'b', 'A active 1, B waiting 9'],
  ['nor does a former key', 'C former 1, A active 1', 'B', 'c', 'C former 1, A active 1, B waiting 9'],
  ['nor does the waiting key', 'A active 1, C waiting 2', 'B', 'c', 'A active 1, C cancelled 9, B waiting 9'],
  ['the active key ends the wait', 'A active 1, B waiting 2', 'B', 'a', 'A former 9, B active 9'],
  ['it overrules a waiting change', 'A active 1, C waiting 2', 'B', 'a', 'A former 9, C cancelled 9, B active 9'],
  ['its signature proves its own wallet', 'c former 1, a active 2', 'B', 'a', 'c former 1, A former 9, B active 9'],
  ['a repeated request keeps its time', 'A active 1, B waiting 2', 'B', '', 'A active 1, B waiting 2'],
  ['a proof of the waiting wallet keeps it too', 'a active 1, b waiting 2', 'B', '', 'a active 1, B waiting 2'],
  ['typing proves nothing', 'a active 1, b waiting 2', 'b', '', 'a active 1, b waiting 2'],
  ['typing takes no proof away', 'A active 1', 'a', '', 'A active 1'],
  ['a proof of the active wallet cancels a change', 'a active 1, B waiting 2', 'A', '', 'A active 1, B cancelled 9'],
  ['typing the active wallet cancels nothing', 'A active 1, B waiting 2', 'a', '', 'A active 1, B waiting 2'],
  ['a cancelled wallet waits again in full', 'A active 1, B cancelled 2', 'B', '', 'A active 1, B waiting 9'],
  ['a former one stays listed meanwhile', 'B former 1, A active 1', 'B', '', 'B former 1, A active 1, B waiting 9'],
  ['it is listed once when it is back', 'B former 1, A active 1, B waiting 2', 'B', 'a', 'A former 9, B active 9'],
])('%s', (_, before, asked, signers, after) =>
  expect(requested(walletsOf(before), accountOf(asked), Array.from(signers), NOW)).toEqual(walletsOf(after)),
);

test.each([
  ['A active 1', 'A active 1'],
  ['A active 1, b waiting 2', 'A active 1, b cancelled 9'],
  ['B former 1, A active 1, B waiting 2', 'B former 1, A active 1'],
])('cancelling turns %s into %s', (before, after) =>
  expect(cancelled(walletsOf(before), NOW)).toEqual(walletsOf(after)),
);

test('a wallet is due after seven days, and gains no proof by waiting', () => {
  const wallets = walletsOf('A active 1, b waiting 2');
  expect(dueOf(wallets[1]!)).toBe(604_800_002);
  expect(activated(wallets, wallets[1]!, NOW)).toEqual(walletsOf('A former 9, b active 9'));
});
