/**
 * Takes the deprecated `account` of a receipt's correction, which no signature proves. An address,
 * a public key and a secret key all have 64 hex digits, so a person easily types the wrong one.
 */
import { addressOf, publicKeyOf } from '@scs/protocol/core';
import { RequestRefused } from '../rights-api/problem.ts';
import type { Receipt } from '../rights-api/receipts-api.ts';
import type { Sql } from '../store/database/database.ts';
import { payoutAccountOf } from '../store/dividends/payout-accounts.ts';
import { requestWallet } from '../store/subjects/wallet-changes.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { keysOf } from '../store/subjects/subject-keys.ts';

const NOT_PROVED = {
  code: 'AccountNotProved',
  message:
    'All your earnings go to this account, and nothing shows that it is yours. If you typed a key and not an address, nobody can collect them. Prove your account with PUT /v1/account.',
} as const;
const WAITING = {
  code: 'AccountNotProved',
  message:
    'This account replaces your present one after a week, and nothing shows that it is yours. Prove it with PUT /v1/account, or cancel with DELETE /v1/account/change.',
} as const;

const NO_WALLET = {
  code: 'AccountMissing',
  message:
    'You have no wallet, so what you earn may never be paid. Set one with PUT /v1/account before the next payout.',
} as const;

/** A page makes a wallet before the first receipt, but an app may not. */
export const missingWalletWarning = async (sql: Sql, subject: bigint): Promise<Receipt['warning']> =>
  (await payoutAccountOf(sql, subject)) ? undefined : NO_WALLET;

/** Warns unless the address is that of one of the subject's keys. Throws RequestRefused. */
export const takeTypedAccount = async (
  sql: Sql,
  store: VaultStore,
  { id, name }: { readonly id: bigint; readonly name: string },
  address: string,
): Promise<Receipt['warning']> => {
  const current = await payoutAccountOf(sql, id);
  const ownAddresses = [name, ...(await keysOf(sql, id)).map(({ publicKey }) => addressOf(publicKey))];
  const digits = address.slice(2);
  // Try the digits as a public key and as a secret key.
  if ([digits, publicKeyOf(digits)].some((key) => [...ownAddresses, current?.address].includes(addressOf(key))))
    throw new RequestRefused('AccountIsKey');
  if (current?.address !== address) {
    if (current?.proved) throw new RequestRefused('AccountDiffers');
    if (!(await requestWallet(sql, store, name, { address, proved: false }))) throw new RequestRefused('PayoutHeld');
    if (current) return WAITING;
  }
  return current?.proved || ownAddresses.includes(address) ? undefined : NOT_PROVED;
};
