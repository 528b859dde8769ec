/**
 * Reads a person's earnings from the Vault and her wallet from the blockchain, and signs her
 * transactions. The sponsor is an optional service of the company that pays their fees.
 */
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js';
import type { Reply, Wallet, WalletAction } from '../api.ts';
import type { Key } from '../session/key.ts';
import type { Session } from '../session/session.ts';
import { messageOf } from '../status.tsx';

type Earnings = Reply<'earnings'>;
export type ListedWallet = Earnings['wallets'][number];

export interface Money extends Partial<Earnings> {
  readonly pending: string;
  /** Present only if there is a sponsor, which reads the chain, and she has proved her key. */
  readonly wallet?: Wallet;
  readonly walletProblem?: string;
}

export const readEarnings = async (session: Session): Promise<Money> => {
  if (session.identity?.role === 'subject') return session.get('earnings');
  // The visitor signed in with a wallet's key, which proves that the account is hers.
  const earned = await session.get('dividends');
  return { ...earned, account: { address: earned.proofs.account, proved: true } };
};

export const readMoney = async (session: Session): Promise<Money> => {
  const earnings = await readEarnings(session);
  if (!session.service.sponsor || !earnings.account?.proved) return earnings;
  return session.get('wallet').then(
    (wallet) => ({ ...earnings, wallet }),
    (error: unknown) => ({ ...earnings, walletProblem: messageOf(error) }),
  );
};

export interface MoneyProps {
  readonly session: Session;
  readonly money: Money;
  readonly reload: () => Promise<void>;
}

/** Returns all pages of proofs, as the file that the plugin takes. */
export const proofsFile = async (
  session: Session,
  route: 'earnings' | 'dividends',
  account?: string,
): Promise<string> => {
  const query = new URLSearchParams(account === undefined ? {} : { account });
  let page = await session.get(route, `?${query}`);
  const proofs = page.proofs!;
  while (page.next !== undefined) {
    query.set('before', page.next);
    page = await session.get(route, `?${query}`);
    proofs.claims.push(...page.proofs!.claims);
  }
  return JSON.stringify(proofs);
};

export const transact = async (session: Session, key: Key, action: WalletAction): Promise<void> => {
  const { message } = await session.ask<Reply<'prepareTransaction'>>(
    'POST',
    `/v1/wallet/prepare?account=${key.address}`,
    action,
  );
  const signature = bytesToHex(await key.sign(hexToBytes(message)));
  await session.ask('POST', `/v1/wallet/submit?account=${key.address}`, { publicKey: key.publicKey, signature });
};
