/** The steps by which a new Vault takes over its predecessor's journal, also after a crash (rule B8). */
import { hex, utf8 } from '@scs/protocol/core';
import { CodedError } from '@scs/runtime';
import type { JournalCopy } from '../journal/copy.ts';
import type { Database, Sql } from './database/database.ts';
import { GROUP } from './group.ts';
import { adoptIdentity, type VaultIdentity } from './identity.ts';
import { appendJournal } from './journaling/table.ts';
import { newKeyRows } from './keys.ts';
import { applySuccession, INHERITED, SUCCESSION_OPEN } from './succession.ts';

export class PredecessorError extends CodedError<'PredecessorUnusable'> {}

export interface Predecessor {
  /** Its `namespace/name`. */
  readonly vault: string;
  /** Is called only until the journal is taken over. Throws PredecessorError, JournalError and KeyError. */
  readonly open: () => Promise<{ readonly identity: VaultIdentity; readonly copy: JournalCopy }>;
}

const hasRow = (sql: Sql, key: string): Promise<boolean> => sql.hasRows('meta WHERE key = $key', { key });
export const isSuccessionOpen = (sql: Sql): Promise<boolean> => hasRow(sql, SUCCESSION_OPEN);

/** Gives a new database the key under which its predecessor has hashed people's names. */
export const beginSuccession = async (database: Database, predecessor: Predecessor): Promise<void> => {
  const isSuccessor = async (sql: Sql) => (await isSuccessionOpen(sql)) || hasRow(sql, INHERITED.entries);
  if (await database.read(isSuccessor)) return;
  if (await database.read((sql) => sql.hasRows("meta WHERE key LIKE 'key/%'")))
    throw new PredecessorError(
      'PredecessorUnusable',
      `only a new Vault can take over from ${predecessor.vault}, and this one has started before: remove spec.predecessor`,
    );
  const { identity } = await predecessor.open();
  const isInherited = (key: string): boolean => (key.startsWith('key/') ? key === 'key/subjectKey' : key !== GROUP);
  const inherited = Object.entries(identity).filter(([key]) => isInherited(key));
  const rows = { ...(await newKeyRows()), ...Object.fromEntries(inherited), [SUCCESSION_OPEN]: '01' };
  await database.write((sql) => adoptIdentity(sql, rows));
};

/** Journals the end of the predecessor's entries. `identity` is the predecessor's. */
export const endSuccession = async (
  sql: Sql,
  { vault, identity }: { readonly vault: string; readonly identity: VaultIdentity },
  genesisDigest = '',
): Promise<void> => {
  if (await sql.hasRows('parse_tasks'))
    throw new PredecessorError(
      'PredecessorUnusable',
      `${vault} has kept people's receipts, whose rewards can't move to another Vault: create it again under its name`,
    );
  const entry = { predecessor: vault, isOtherGroup: identity[GROUP] !== hex(utf8(genesisDigest)) };
  const { sequence } = await appendJournal(sql, 'succession', entry);
  await applySuccession(sql, entry, sequence);
};
