/**
 * A Vault belongs to one group (rule B5). Another group's masters would not know how much privacy
 * budget its subjects have spent, and would grant it all again.
 */
import { utf8 } from '@scs/protocol/core';
import { CodedError } from '@scs/runtime';
import type { Database } from './database/database.ts';

/** The volume belongs to a Vault of another group. */
class OtherGroup extends CodedError<'OtherGroup'> {}
export const GROUP = 'genesis digest';

/**
 * Stores the digest of the first genesis that the Vault starts with. Rejects any other with
 * OtherGroup.
 */
export const joinGroup = async (database: Database, digest: string): Promise<void> => {
  const [storedDigest] = await database.write(async (sql) => {
    await sql.run('INSERT INTO meta VALUES ($key, $value) ON CONFLICT DO NOTHING', { key: GROUP, value: utf8(digest) });
    return sql.texts('SELECT decode(value) FROM meta WHERE key = $key', { key: GROUP });
  });
  if (storedDigest !== digest)
    throw new OtherGroup(
      'OtherGroup',
      `this Vault belongs to the group with genesis digest ${storedDigest}, and the genesis file that it was given has ${digest}. ` +
        "Give it its own group's file back; for another group make a Vault under another name, with this one as its spec.predecessor",
    );
};
