/**
 * Reads a person's earnings from the Vault and her wallet from the blockchain, and signs her
 * transactions. The sponsor is an optional service of the company that pays their fees.
 */
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js';
import type { Reply, Wallet, WalletAction } from '../api.ts';
import type { Key } from '../session/key.ts';
import type { Session } from '../session/session.ts';

export interface Money extends Pick<Reply<'earnings'>, 'account' | 'pending' | 'lapsed' | 'published' | 'terms'> {
  /** Present only if there is a sponsor, which reads the chain, and she has proved her key. */
  readonly wallet?: Wallet;
  readonly walletProblem?: string;
}

const readEarnings = async (session: Session): Promise<Money> => {
  if (session.identity?.role === 'subject') return session.get('earnings');
  // The visitor signed in with a wallet's key, which proves that the account is hers.
  const earned = await session.get('dividends');
  return { ...earned, lapsed: '0', account: { address: earned.proofs.account, proved: true } };
};

export const readMoney = async (session: Session): Promise<Money> => {
  const earnings = await readEarnings(session);
  if (!session.service.sponsor || !earnings.account?.proved) return earnings;
  return session.get('wallet').then(
    (wallet) => ({ ...earnings, wallet }),
    (error: Error) => ({ ...earnings, walletProblem: error.message }),
  );
};

/** Returns all pages of proofs, as the file that the plugin takes. */
export const proofsFile = async (session: Session, route: 'earnings' | 'dividends'): Promise<string> => {
  let page = await session.get(route);
  const proofs = page.proofs!;
  while (page.next !== undefined) {
    page = await session.get(route, `?before=${page.next}`);
    proofs.claims.push(...page.proofs!.claims);
  }
  return JSON.stringify(proofs);
};

export const transact = async (session: Session, key: Key, action: WalletAction): Promise<void> => {
  const { message } = await session.ask<Reply<'prepareTransaction'>>('POST', '/v1/wallet/prepare', action);
  const signature = bytesToHex(await key.sign(hexToBytes(message)));
  await session.ask('POST', '/v1/wallet/submit', { publicKey: key.publicKey, signature });
};
