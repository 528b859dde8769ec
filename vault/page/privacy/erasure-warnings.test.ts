import { expect, test } from 'vitest';
import { erasureOutcome, erasureWarnings } from './erasure-warnings.ts';

const account = { address: '0xa', proved: true };
const wallet = {
  balance: '1',
  staked: '2',
  collectable: '20',
  unpublished: '300',
  withheld: '7',
  lost: '9',
  minimum: '0',
  requiredStake: '0',
  transactionsLeft: 1,
};

test.each([
  [{}, /^You will lose 0.00004 SYM, because you have no wallet/],
  [{ deferred: '1000' }, /^You will lose 0.00005 SYM/],
  [
    { account, wallets: [{ ...account, state: 'waiting' as const, activeAt: '2026-01-08T12:00:00Z' }] },
    /^Erasing cancels your change of wallet/,
  ],
  [{ pending: '0' }, /^Rewards that are not counted yet are lost.$/],
  [{ account, published: '50000' }, /^You have up to 0.00054 SYM .* It stays yours/],
  [{ account, published: '50000', wallet }, /^You have 0.000043 SYM .* holds 0.00000003 SYM. It stays yours/],
  [{ account, wallet: { ...wallet, requiredStake: '5' } }, /^You have up to 0.000043 SYM/],
  [{ account: { ...account, proved: false } }, /^Your rewards stay with the account that you typed in/],
])('C4, K6: an erasure first names her money, case %#', (money, expected) => {
  expect(erasureWarnings({ pending: '4000', lapsed: '0', ...money }).join(' ')).toMatch(expected);
});

test.each([
  [{ erased: true }, /^Your data was erased\.$/],
  [{ erased: true, withoutRecords: true as const }, /^We found no records/],
  [{ erased: false, withoutRecords: true as const }, /^We found nothing/],
])('C4: the reply %j says "erased" only of records that were found', (reply, text) => {
  expect(erasureOutcome(reply)).toMatch(text);
});
