/**
 * The handlers for accounts and earnings (rule K6).
 *
 * A person's payout account is `proved` if its key has signed. Anybody can type an address, so only
 * a proved account's earnings are shown. An amount is `pending` until the next payout, and has
 * `lapsed` if the person had no account at that payout.
 */
import type { z } from 'zod';
import { addressOf } from '@scs/protocol/core';
import { dividendProofsJson } from '@scs/protocol/economy';
import { EarningsQuery, type Earnings, type PersonEarnings } from '../rights-api/earnings-api.ts';
import { RequestRefused } from '../rights-api/problem.ts';
import { namePayoutAccount } from '../store/subjects/name-account.ts';
import type { RightsContext } from './shapes.ts';

/** The contract's limit of roots in one claim. */
const PROOFS_PER_PAGE = 64;

const dividendsOf = ({ dividends }: RightsContext): NonNullable<RightsContext['dividends']> => {
  if (!dividends) throw new RequestRefused('NotFound');
  return dividends;
};

const termsOf = async (context: RightsContext): Promise<z.input<typeof Earnings>['terms']> => {
  const terms = await dividendsOf(context).terms();
  return terms && { ...terms, nextPayoutAt: new Date(terms.nextPayoutAt).toISOString(), stake: `${terms.stake}` };
};

export const accountEarnings = async (
  context: RightsContext,
  account: string,
  query: unknown,
): Promise<z.input<typeof Earnings>> => {
  const { before } = EarningsQuery.parse(query);
  const page = { limit: PROOFS_PER_PAGE, ...(before !== undefined && { before: BigInt(before) }) };
  const { claims, receipts, next, published, pending } = await dividendsOf(context).earnedBy(account, page);
  return {
    proofs: dividendProofsJson({ account, claims }),
    receipts: receipts.map((receipt) => ({ ...receipt, number: `${receipt.number}`, amount: `${receipt.amount}` })),
    next: next?.toString(),
    published: `${published}`,
    pending: `${pending}`,
    terms: await termsOf(context),
  };
};

export const personEarnings = async (
  context: RightsContext,
  subject: string,
  query: unknown,
): Promise<z.input<typeof PersonEarnings>> => {
  const { account, pending, lapsed } = await dividendsOf(context).ofPerson(subject);
  const earnings = account?.proved
    ? await accountEarnings(context, account.address, query)
    : { pending: `${pending}`, terms: await termsOf(context) };
  return { ...earnings, account, lapsed: `${lapsed}` };
};

/**
 * Makes the key's account the subject's payout account. The server has checked that the key signed
 * the request.
 */
export const setAccount = async (
  context: RightsContext,
  subject: string,
  publicKey: string,
): Promise<z.input<typeof PersonEarnings>> => {
  const { store } = context;
  const account = { address: addressOf(publicKey), proved: true };
  await store.write('key', (sql) => namePayoutAccount(sql, subject, account, store.keys.subjectKey));
  return personEarnings(context, subject, {});
};

/** Returns the subject's account, if they may know that it has earnings. */
export const accountOwed = async ({ dividends }: RightsContext, subject: string): Promise<string | undefined> => {
  if (!dividends) return undefined;
  const { account, pending } = await dividends.ofPerson(subject);
  const isOwed = pending > 0n || (account?.proved && (await dividends.hasEarnings(account.address)));
  return isOwed ? account?.address : undefined;
};
