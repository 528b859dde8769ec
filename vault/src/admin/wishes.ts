/** The owner's commands that record a person's decision or erase her (rule C4). */
import type { ConsentEntry } from '@scs/protocol/rules';
import { accountsToErase } from '../store/personal-data/erase.ts';
import { mustErasureWait } from '../store/subjects/awaited-erasures.ts';
import { namesakesOf } from '../store/subjects/spellings.ts';
import { namesNearErased, twinsOfAccount } from '../store/subjects/twins.ts';
import type { VaultStore } from '../store/vault-store.ts';
import type { AdminOutcome } from './outcome.ts';

type Say = (line: string) => void;
export const SUBJECT_UNKNOWN: AdminOutcome = {
  ok: false,
  code: 'SubjectUnknown',
  message: 'nothing is held of this subject',
};

/** Stores a consent, and warns if a revocation names nobody known. A mistyped name would otherwise seem to have worked. */
export const recordConsent = async (
  store: VaultStore,
  entry: Omit<ConsentEntry, 'time'>,
  say: Say,
): Promise<AdminOutcome> => {
  const { database, keys } = store;
  const isStranger =
    entry.state === 'revoked' &&
    (await database.readAtOnce((sql) => accountsToErase(sql, entry.subject, keys.subjectKey))).length === 0;
  await store.consent({ ...entry, time: Date.now() });
  if (!isStranger) return { ok: true };
  const hasTwins = await database.read(async (sql) => {
    const [account] = (await namesakesOf(sql, entry.subject)).own;
    return account !== undefined && (await twinsOfAccount(sql, account.id)).length > 0;
  });
  const outcome = hasTwins
    ? 'The revocation applies to a subject with a near spelling.'
    : 'If you meant a known subject, revoke under the name in their records.';
  say(`note: the Vault knew nobody by this name. ${outcome}`);
  return { ok: true };
};

const HOW_TO_CONFIRM =
  'If that is the same person, erase that name too. If it is another, record their own grant with vault consent';

/** Fails while records remain under a near spelling, so that nobody takes the reply for a proof of erasure. */
export const eraseForOwner = async (store: VaultStore, subject: string, say: Say): Promise<AdminOutcome> => {
  const { database, keys } = store;
  const wasKnown = await store.erase(subject, 'operator');
  const near = await database.read((sql) => namesNearErased(sql, { subject, subjectKey: keys.subjectKey }));
  if (near.length > 0) {
    const names = near.map((name) => JSON.stringify(name)).join(' and ');
    const message = `no records are held under this name. Those under ${names} no longer count, and are not deleted. ${HOW_TO_CONFIRM}`;
    return { ok: false, code: 'ErasureUnconfirmed', message };
  }
  if (wasKnown) return { ok: true };
  say('note: the erasure is kept without the name, and the Vault leaves out the rows that come under it.');
  if (await database.read((sql) => mustErasureWait(sql, subject)))
    say(
      'note: if the Vault knew this person in another spelling before its restore, it erases them when a file names them.',
    );
  return SUBJECT_UNKNOWN;
};

/** Lists the subjects whom an erasure under a near spelling has stopped, and not deleted. */
export const listUnconfirmed = async (store: VaultStore, say: Say): Promise<AdminOutcome> => {
  const names = await store.database.read((sql) => namesNearErased(sql));
  if (names.length === 0) say('No erasure waits for you.');
  else say(`Somebody was erased under a near spelling of each of these names. ${HOW_TO_CONFIRM}.`);
  for (const name of names) say(JSON.stringify(name));
  return { ok: true };
};
