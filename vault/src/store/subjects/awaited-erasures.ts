/**
 * Erasures that must wait for a name to return (rule C4). A restore leaves accounts with only the
 * hash of their name as it was stored. The hashes of other spellings (aliases) are missing in a
 * journal of release 7. An erasure of `pat@example.org` then can't find `Pat@example.org` until a
 * file brings that name back. So the erasure is saved under the keyed hash of the normalized name
 * (`folded`). It applies only to the accounts that existed at its time, up to `lastAccount`.
 */
import * as z from 'zod';
import { Hex32 } from '@scs/protocol/core';
import { guessSubjectKind } from '@scs/ingest';
import type { Sql } from '../database/database.ts';
import { appendJournal } from '../journaling/table.ts';
import { lastAccount, subjectHashSql } from './accounts.ts';
import { isAnyUnnamed } from './aliases.ts';
import { declaresCodes, namingOf, normalFormOf } from './spellings.ts';

export const AwaitedErasure = z.object({ folded: Hex32, lastAccount: z.bigint() });
export const recordAwaitedErasure = (
  sql: Sql,
  erasure: z.infer<typeof AwaitedErasure>,
  sequence: bigint,
): Promise<void> => sql.append('awaited_erasures', [[erasure.folded, erasure.lastAccount, sequence]]);

/**
 * Whether an erasure must wait for a name to come back. The erasure of a code, such as a customer
 * number, never waits: it takes the code as written, so the account's own hash finds it.
 */
export const mustErasureWait = async (sql: Sql, written: string): Promise<boolean> =>
  (await isAnyUnnamed(sql)) &&
  !(await declaresCodes(sql)) &&
  guessSubjectKind(normalFormOf(written, await namingOf(sql))) !== 'code';

export const awaitErasure = async (sql: Sql, written: string, subjectKey: string): Promise<void> => {
  if (!(await mustErasureWait(sql, written))) return;
  const naming = await namingOf(sql);
  const name = normalFormOf(written, naming);
  const hash = subjectHashSql(naming.kind === 'code' ? 'lower($name)' : '$name');
  const [folded] = await sql.texts(`SELECT ${hash}`, { name, subjectKey });
  const erasure = { folded: folded!, lastAccount: await lastAccount(sql) };
  await recordAwaitedErasure(sql, erasure, (await appendJournal(sql, 'awaited-erasure', erasure)).sequence);
};

/** Returns the names that have come back, and that an erasure has waited for. */
export const namesToErase = async (sql: Sql): Promise<readonly string[]> =>
  (await sql.hasRows('awaited_erasures')) && !(await declaresCodes(sql))
    ? sql.texts(
        `SELECT DISTINCT subject FROM awaited_erasures w JOIN aliases a USING (folded) JOIN subjects USING (id)
           WHERE a.id <= w.last_account AND NOT EXISTS (FROM erasures e WHERE e.id = a.id AND e.sequence > w.sequence)`,
      )
    : [];
