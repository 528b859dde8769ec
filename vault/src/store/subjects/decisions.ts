/**
 * A subject's own grant or revocation (rule C4). The subject waits for it, so it is a step of the
 * writer's group commit, and takes few statements.
 */
import type { ConsentEntry } from '@scs/protocol/rules';
import type { Sql } from '../database/database.ts';
import type { WriterTransaction } from '../writer.ts';
import { NO_ACCOUNTS, type NewAccounts } from './accounts.ts';
import { forgetImportedObjects } from './erasures.ts';
import { forgetOwnRevocation } from './own-revocations.ts';
import { namesakesOf } from './spellings.ts';
import { enrolOne } from './subjects.ts';
import { accountsReachedBy } from './twins.ts';

interface History {
  readonly id: bigint;
  /** The time of the latest consent for the usage, else of the last erasure, else -1. */
  readonly latest: bigint;
  readonly wasErased: boolean;
  readonly hasRevoked: boolean;
}
const historyOf = async (sql: Sql, id: bigint, usage: string): Promise<History> => {
  const rows = await sql.rows(
    `SELECT 'consent' AS kind, time FROM consents WHERE id = ${id} AND usage = $usage
     UNION ALL SELECT 'erasure', time FROM erasures WHERE id = ${id}
     UNION ALL SELECT 'revocation', 0 FROM own_revocations WHERE id = ${id} AND usage = $usage`,
    { usage },
  );
  const last = (kind: string): bigint | undefined =>
    rows
      .filter((row) => row['kind'] === kind)
      .map((row) => row['time'] as bigint)
      .reduce<bigint | undefined>((most, time) => (most !== undefined && most > time ? most : time), undefined);
  return {
    id,
    latest: last('consent') ?? last('erasure') ?? -1n,
    wasErased: last('erasure') !== undefined,
    hasRevoked: last('revocation') !== undefined,
  };
};

/**
 * The stored time is always after the latest consent or erasure, so that a wrong clock cannot undo
 * the decision.
 */
const write = async (
  { sql, buffer, journal, cache }: WriterTransaction,
  { id, latest, wasErased, hasRevoked }: History,
  accounts: NewAccounts,
  { usage, state, time: said }: ConsentEntry,
): Promise<void> => {
  const time = BigInt(said) > latest ? BigInt(said) : latest + 1n;
  const granted = state === 'granted';
  if (wasErased) await forgetImportedObjects(sql);
  if (granted && hasRevoked) await forgetOwnRevocation(sql, id, usage);
  if (!granted && !hasRevoked) buffer.add('own_revocations', [id, usage]);
  buffer.add('consents', [id, usage, granted, time]);
  journal('consent', { accounts, account: id, usage, granted, time });
  cache.noteConsent();
  await buffer.flush();
};

/**
 * A revocation applies to every spelling of the name. Returns false, and writes nothing, if a
 * running import may change the same rows: a newcomer needs an account, and somebody who was erased
 * brings old files back.
 */
export const recordDecision = async (
  transaction: WriterTransaction,
  entry: ConsentEntry,
  subjectKey: string,
): Promise<boolean> => {
  const { sql, lastAccount } = transaction;
  const found = await namesakesOf(sql, entry.subject);
  const reached =
    entry.state === 'revoked'
      ? await accountsReachedBy(sql, entry.subject, 'revocation', found)
      : found.own.slice(0, 1);
  const histories: History[] = [];
  for (const { id } of reached) histories.push(await historyOf(sql, id, entry.usage));
  if (lastAccount !== undefined)
    if (found.own.length === 0 || histories.some(({ id, wasErased }) => id > lastAccount || wasErased)) return false;
  for (const history of histories) await write(transaction, history, NO_ACCOUNTS, entry);
  if (histories.length > 0) return true;
  const { id, accounts } = await enrolOne(sql, entry.subject, subjectKey);
  await write(transaction, await historyOf(sql, id, entry.usage), accounts, entry);
  return true;
};
