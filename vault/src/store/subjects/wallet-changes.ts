/** Stores the changes of a subject's wallets (rule K6). `wallet-history.ts` decides them. */
import { randomInt } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { attachWallets, keepUnpaidAccounts, PAID_OFF } from '../attachments/wallet-files.ts';
import type { Sql } from '../database/database.ts';
import { ENDED_HOLDS, endHolds, OPEN_HOLDS } from '../dividends/held-payouts.ts';
import { hasDividendLeaves } from '../dividends/leaves.ts';
import { ownersWhere, saveWalletOwner, walletOwner, type WalletOwner } from '../dividends/payout-accounts.ts';
import { activated, activeOf, cancelled, requested, waitingOf } from '../dividends/wallet-history.ts';
import type { ListedWallet, PayoutAccount, Wallets } from '../dividends/wallet-history.ts';
import { appendJournal } from '../journaling/table.ts';
import type { VaultStore } from '../vault-store.ts';
import { appendAccessLog, type AccessKind } from './access-log.ts';
import { journalNameOf } from './naming.ts';
import { enrolOne, subjectId } from './subjects.ts';

/** An older wallet stays listed only while it is active or has a payout. */
const RECENT_WALLETS = 16;
const CHANGES_PER_STEP = 16;

/** Payees' numbers lie far above the IDs of subjects. */
const newPayee = async (sql: Sql): Promise<bigint> => {
  const payee = BigInt(randomInt(2 ** 40, 2 ** 48));
  return (await sql.hasRows(`payout_accounts WHERE payee = ${payee}`)) ? newPayee(sql) : payee;
};

const shortened = async (sql: Sql, wallets: Wallets): Promise<Wallets> => {
  const older: ListedWallet[] = [];
  for (const wallet of wallets.slice(0, -RECENT_WALLETS))
    if (wallet.state === 'active' || (await hasDividendLeaves(sql, wallet.address))) older.push(wallet);
  return [...older, ...wallets.slice(-RECENT_WALLETS)];
};

const accessOf = (before: Wallets, after: Wallets): AccessKind | undefined => {
  if (activeOf(before)?.address !== activeOf(after)?.address) return 'wallet set';
  if (waitingOf(before)?.address === waitingOf(after)?.address) return undefined;
  return waitingOf(after) ? 'wallet change requested' : 'wallet change cancelled';
};

const save = async (sql: Sql, store: VaultStore, owner: WalletOwner, wallets: Wallets): Promise<void> => {
  const { subject, payee = await newPayee(sql) } = owner;
  await saveWalletOwner(sql, { subject, payee, wallets: await shortened(sql, wallets) });
  await attachWallets(sql, store.attachmentFiles, payee);
  if (waitingOf(owner.wallets)) await endHolds(sql);
  const what = accessOf(owner.wallets, wallets);
  if (what) await appendAccessLog(sql, { time: store.now(), what, account: subject, by: 'subject' });
};

/**
 * Asks that a subject be paid to this account, and enrols them if they are unknown. `signers` are
 * the accounts whose keys signed the request. Returns false if it would replace a change that
 * holds a payout, which would then go to the old wallet unasked.
 */
export const requestWallet = async (
  sql: Sql,
  store: VaultStore,
  name: string,
  account: PayoutAccount,
  signers: readonly string[] = [],
): Promise<boolean> => {
  const { subjectKey } = store.keys;
  const { id: subject, accounts } = await enrolOne(sql, name, subjectKey);
  const owner = await walletOwner(sql, subject);
  const wallets = requested(owner.wallets, account, signers, store.now());
  if (isDeepStrictEqual(wallets, owner.wallets)) return true;

  if (owner.payee === undefined) await appendJournal(sql, 'wallet-owner', { accounts, subject });
  else if (accessOf(owner.wallets, wallets) === 'wallet change requested') {
    if (await sql.hasRows(`${OPEN_HOLDS} WHERE payee = ${owner.payee}`)) return false;
  }
  await store.ensureRoomToAttach();
  await save(sql, store, owner, wallets);
  // After a restore, a sign-in recalls no erased name, and she may not have consented again.
  if (owner.payee === undefined && (await sql.hasRows(`erasures WHERE id = ${subject}`)))
    await store.attach(sql, subject);
  await journalNameOf(sql, subjectKey, subject);
  return true;
};

/** Returns false if no change was waiting. */
export const cancelWalletChange = (store: VaultStore, name: string): Promise<boolean> =>
  store.write('key', async (sql) => {
    const subject = await subjectId(sql, name);
    const owner = subject === undefined ? undefined : await walletOwner(sql, subject);
    if (!owner || !waitingOf(owner.wallets)) return false;
    await save(sql, store, owner, cancelled(owner.wallets, store.now()));
    return true;
  });

/** Completes the changes that have waited their week, and what erasures and payouts left open. */
export const advanceWallets = async (store: VaultStore): Promise<void> => {
  const now = store.now();
  const isDue = `due <= ${now}`;
  const work = [`payout_accounts WHERE ${isDue}`, ENDED_HOLDS, PAID_OFF].map((rows) => `SELECT 1 FROM ${rows}`);
  while (await store.database.readOne((sql) => sql.hasRows(`(${work.join(' UNION ALL ')})`)))
    await store.write('key', async (sql) => {
      for (const owner of await ownersWhere(sql, `${isDue} LIMIT ${CHANGES_PER_STEP}`))
        await save(sql, store, owner, activated(owner.wallets, waitingOf(owner.wallets)!, now));
      await endHolds(sql);
      await keepUnpaidAccounts(sql, store.attachmentFiles);
    });
};
