/** K4: what a person reads about her receipt's reward, and about its twin. */
import { expect, test } from 'vitest';
import { sure } from '@scs/protocol/testing/parse.ts';
import type { Sql } from '../store/database/database.ts';
import { purchaseOf, type StoredPurchase } from '../store/receipts/purchases.ts';
import { receiptById, twinMessage, twinsOf } from './receipt-rows.ts';

/** She has kept and claimed it, and the masters have scored it. */
const SCORED = {
  id: 1n,
  time: 0n,
  gone: null,
  state: 'kept',
  message: null,
  fields: '{"items":[]}',
  account: '0xa',
  by_person: true,
  claims: true,
  repeats: null,
  verdict: 'Scored',
  score: 80n,
  earned: null,
};
const receiptWith = (columns: object) => {
  const sql: object = { rows: async () => [{ ...SCORED, ...columns }] };
  return receiptById(sql as Sql, 1n);
};

test.each([
  [{ verdict: 'Lapsed' }, 'It could not be checked in time, so it earns no reward.'],
  [{ verdict: 'Rejected' }, 'The program that read it is no longer accepted, so it earns no reward.'],
  [{ repeats: 'Rewarded' }, 'A purchase earns once, and an earlier picture already has the reward.'],
  [{ repeats: 'Erased' }, 'It is from before your data was erased, so it earns no reward.'],
  [{ by_person: false }, 'The company handed it in, so its earnings are not yours.'],
  [
    { claims: false },
    expect.stringMatching(/^It earns no reward\. Where rewards are paid, a receipt earns one if shop/),
  ],
])('a receipt with %j earns nothing', async (columns, message) =>
  expect((await receiptWith(columns)).reward).toEqual({ state: 'none', message }),
);

test.each([
  [null, { state: 'scored', message: 'Its reward is fixed when this reward period ends.' }],
  [0n, { state: 'earned', amount: '0', message: 'There was nothing to share in its reward period.' }],
  [1n, { state: 'earned', amount: '1', message: 'It counts towards your earnings.' }],
])('a scored receipt that has earned %s', async (earned, reward) =>
  expect((await receiptWith({ earned })).reward).toEqual({ score: 80, ...reward }),
);

test.each([
  [{}, undefined],
  [{ state: 'document', message: 'It is no receipt.' }, 'It is no receipt.'],
])('a picture with %j has the message %s', async (columns, message) =>
  expect((await receiptWith(columns)).message).toBe(message),
);

const aPurchase = (id: bigint, cents: number, isKept = true): StoredPurchase => {
  const seen = { date: sure('2026-03-04'), total: sure(cents) };
  return { id, isKept, read: seen, confirmed: seen, purchase: purchaseOf(seen, seen) };
};

test('only another kept receipt of the same purchase is a twin', () => {
  const [own, twin] = [aPurchase(1n, 900), aPurchase(2n, 900)];
  const twins = twinsOf([own, twin, aPurchase(3n, 900, false), aPurchase(4n, 901)], own.id, own.purchase);
  expect(twins.map(twinMessage)).toEqual([
    'It looks like the receipt of 9.00 from 2026-03-04, which is stored already.',
  ]);
});
