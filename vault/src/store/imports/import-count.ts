/**
 * The import count tells a submitter whether a stored answer is outdated (docs/design/side-channels.md, "The import
 * count"). It is read from the kinds of the journal's entries, so it survives a restore and depends on no record.
 */
import type { JournalKind } from '../../journal/chain.ts';
import type { Sql } from '../database/database.ts';
import { appendJournal } from '../journaling/table.ts';
import type { VaultStore } from '../vault-store.ts';

/** Never add a kind that one person can cause, such as a consent, an erasure or a receipt. */
const COUNTED: readonly JournalKind[] = ['records', 'same-records', 'undo', 'waive'];
const ENTRIES = `journal WHERE kind IN ('reserve', ${COUNTED.map((kind) => `'${kind}'`).join()})`;

/** Counts the reservations that an import followed. Imports with no reservation between them count as one. */
export const importCount = async (sql: Sql): Promise<number> => {
  const count = await sql.bigint(
    `SELECT count(*) FROM (
       SELECT kind, lag(kind) OVER (ORDER BY sequence) AS previous FROM ${ENTRIES})
     WHERE previous = 'reserve' AND kind <> 'reserve'`,
  );
  return Number(count);
};

/**
 * Counts a source's delivery that changed nothing. Otherwise the count of a quiet table would show when one person's
 * row came or went.
 */
export const countSameRecords = async (store: VaultStore): Promise<void> => {
  const [last] = await store.database.read((sql) =>
    sql.texts(`SELECT kind FROM ${ENTRIES} ORDER BY sequence DESC LIMIT 1`),
  );
  // Any other entry would not move the count, and a source may be read each minute.
  if (last === 'reserve') await store.write('import records', (sql) => appendJournal(sql, 'same-records', {}));
};
