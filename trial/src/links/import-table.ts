/** Writes one of a Vault's several tables. The Vault's own code finds each row's person. */
import type { StoredTable } from '@scs/protocol/catalogue';
import { ImportError } from '@scs/ingest';
import { assertUniqueKey, withOwnersSql } from '@scs/vault/staging';
import type { Scratch } from '../files/scratch.ts';
import { writeTable, type WrittenRecords } from '../files/snapshot.ts';
import { parquetSql } from './snapshots.ts';

/**
 * `written` has the files of the tables before it. A row without a person stays, with NULL as its
 * subject, because the truth counts it. Throws ImportError.
 */
export const tableWriter =
  (table: StoredTable, written: Readonly<Record<string, string>>) =>
  async (scratch: Scratch, select: string): Promise<WrittenRecords> => {
    const { owner } = table;
    const parent = owner && written[owner.table];
    if (owner && !parent)
      throw new ImportError(
        'NothingMapped',
        `its rows find their person in ${owner.table}; put that table's file into the same folder`,
      );
    const unnamed = `(SELECT * EXCLUDE (subject) FROM (${select}))`;
    const own = table.withoutPeople ? `SELECT *, NULL::VARCHAR AS subject FROM ${unnamed}` : select;
    const owned = parent ? withOwnersSql(owner, unnamed, parquetSql(parent)) : own;
    const records = await writeTable(scratch, owned);
    await assertUniqueKey(scratch.sql, table, parquetSql(records.path));
    return records;
  };
