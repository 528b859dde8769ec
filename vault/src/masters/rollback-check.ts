/**
 * Detects a Vault whose volume was rolled back or cloned (rules B4, B8). An older copy of the
 * volume has forgotten charges, revocations and erasures, and so has one of two copies that run at
 * once. The masters cannot see journal entries, so the Vault itself checks that its journal
 * contains the head that the masters last received.
 *
 * Each statement carries the next number after the masters' last one, and a head that only this
 * Vault's journal produces for that number. It does not carry the journal's own sequence. That
 * would reveal what happened between two statements, such as whether a subject who revoked was in a
 * running task.
 */
import { decodeRecord } from '@scs/protocol/log';
import type { CertifiedLeafReader } from './certified.ts';
import { isJournalLost } from '../store/journaling/replay.ts';
import { refusal, type Refusal } from '../refusal.ts';
import { EMPTY_JOURNAL_HEAD, blindedHead, type JournalHead } from '../journal/chain.ts';
import { journalContainsHead } from '../store/journaling/table.ts';
import type { VaultStore } from '../store/vault-store.ts';

/** The health status of a Vault that runs on an older copy of its volume. */
export const ROLLED_BACK_HEALTH = {
  ready: false,
  reason: 'JournalBehind',
  message:
    "the Vault's volume is an older copy and serves nothing: put the latest one back, or restore it with its journal",
} as const;

export interface RollbackCheckContext {
  readonly store: VaultStore;
  readonly masters: CertifiedLeafReader;
}
const READ_TIMEOUT_MS = 8_000;

/**
 * The head that each Vault in this process last reported, or the masters' head if that is later. A
 * Vault has an entry only after it passes the check.
 */
const reportedHeads = new WeakMap<VaultStore, JournalHead>();
/** Returns the last head that the Vault is known to have reported since it started. */
export const lastReportedHead = (store: VaultStore): JournalHead => reportedHeads.get(store) ?? EMPTY_JOURNAL_HEAD;

const isRolledBack = (store: VaultStore, certified: JournalHead): Promise<boolean> =>
  store.database.read(async (sql) => {
    if (await journalContainsHead(sql, certified, store.keys.journalKey)) return false;
    return !(await isJournalLost(sql));
  });

/**
 * Fetches the masters' last head, which another copy may have reported, and refuses if this Vault's
 * journal lacks it. It does not refuse if another Vault is registered under the name, or if the
 * journal was declared lost, which leaves no budget to spend. Throws MastersUnavailable and
 * StoreError.
 */
export const rollbackRefusal = async (
  { store, masters }: RollbackCheckContext,
  timeoutMs = READ_TIMEOUT_MS,
): Promise<Refusal | undefined> => {
  const registered = await masters.getLeaf(`vault/${store.vault}`, { timeoutMs });
  const leaf = await masters.getLeaf(`journal/${store.vault}`, { timeoutMs });
  const certified = leaf ? decodeRecord('journal', leaf.value) : EMPTY_JOURNAL_HEAD;
  const isThisVault = registered && decodeRecord('vault', registered.value).publicKey === store.keys.publicKey;
  if (isThisVault && (await isRolledBack(store, certified)))
    return refusal(ROLLED_BACK_HEALTH.reason, ROLLED_BACK_HEALTH.message);
  if (certified.sequence >= lastReportedHead(store).sequence) reportedHeads.set(store, certified);
  return undefined;
};
/**
 * Runs the check only until it passes once, because a volume is not rolled back under a running
 * Vault.
 */
export const cachedRollbackRefusal = async (
  context: RollbackCheckContext,
  timeoutMs?: number,
): Promise<Refusal | undefined> => (reportedHeads.has(context.store) ? undefined : rollbackRefusal(context, timeoutMs));

/**
 * Repeats the check if the masters have a later head than the Vault knows. The agent reports a head
 * with each registration, and the next registration must not use that number again.
 */
export const refreshedRollbackRefusal = async (
  context: RollbackCheckContext,
  timeoutMs: number,
): Promise<Refusal | undefined> => {
  const { store, masters } = context;
  if (reportedHeads.has(store)) {
    const leaf = await masters.getLeaf(`journal/${store.vault}`, { timeoutMs });
    if (!leaf || decodeRecord('journal', leaf.value).sequence <= lastReportedHead(store).sequence) return undefined;
  }
  return rollbackRefusal(context, timeoutMs);
};

const headAfter = async (store: VaultStore, last: JournalHead): Promise<JournalHead> => {
  const { head } = await store.journal();
  const sequence = last.sequence + 1n;
  return { sequence, head: blindedHead({ sequence, head }, store.keys.journalKey) };
};
/**
 * Returns the next statement's head without claiming it, for a caller that builds the Vault's
 * registration.
 */
export const peekNextJournalHead = (store: VaultStore): Promise<JournalHead> =>
  headAfter(store, lastReportedHead(store));
/** Claims the number and head for the next statement. Throws as `rollbackRefusal` does. */
export const nextJournalHead = async (context: RollbackCheckContext): Promise<JournalHead | Refusal> => {
  const { store } = context;
  const refused = await cachedRollbackRefusal(context);
  if (refused) return refused;
  for (;;) {
    const last = lastReportedHead(store);
    const journal = await headAfter(store, last);
    // Another statement may have claimed the number meanwhile. Retry, because a higher number must
    // never carry an earlier head.
    if (lastReportedHead(store) !== last) continue;
    reportedHeads.set(store, journal);
    return journal;
  }
};
