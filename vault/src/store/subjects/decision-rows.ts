/** A subject's own decision, as the database and the journal have it for one account (rule C4). */
import type { AppendBuffer } from '../database/append-buffer.ts';
import type { Sql } from '../database/database.ts';
import { NO_ACCOUNTS } from './accounts.ts';

export interface Decision {
  readonly id: bigint;
  readonly usage: string;
  readonly granted: boolean;
  readonly time: bigint;
  readonly notice?: string | undefined;
  readonly wasErased: boolean;
  /** The subject's previous own decision for the usage was a revocation. */
  readonly hasRevoked: boolean;
  /** The keys by which a later twin finds this revocation, if the account has none yet (`twins.ts`). */
  readonly keys?: readonly string[];
}

export const addDecision = (buffer: AppendBuffer, decision: Decision): void => {
  const { id, usage, granted, time, notice, hasRevoked, keys = [] } = decision;
  for (const key of keys) buffer.add('name_keys', [id, key]);
  if (granted) buffer.add('own_grants', [id, usage, time]);
  if (!granted && !hasRevoked) buffer.add('own_revocations', [id, usage]);
  buffer.add('consents', [id, usage, granted, time]);
  if (notice !== undefined) buffer.add('notices', [id, usage, time, notice]);
};
export const journaledDecision = (
  { id, usage, granted, time, notice, keys = [] }: Decision,
  accounts = NO_ACCOUNTS,
): object => ({
  accounts,
  account: id,
  usage,
  granted,
  time,
  ...(notice !== undefined && { notice }),
  ...(keys.length > 0 && { keys }),
});

/** An import cannot override a subject's own revocation. Only the subject can grant that again. */
export const forgetOwnRevocation = (sql: Sql, id: bigint, usage: string): Promise<void> =>
  sql.run('DELETE FROM own_revocations WHERE id = $id::BIGINT AND usage = $usage', { id, usage });
