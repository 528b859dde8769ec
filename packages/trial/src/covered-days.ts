/** Finds the days that a trial's files cover. A group's Vaults state theirs, because a record's day is private. */
import { isTime, type Table } from '@scs/protocol/sql';
import type { ShownTable } from '@scs/client/sql';
import type { Sql } from '@scs/ingest/staging';
import { Scratch } from './files/scratch.ts';
import { parquetSql } from './files/snapshot.ts';
import { storedSql } from './plain/site-keys.ts';
import type { StoredTable } from './records.ts';

/** The first and the last day in the table's first date column. */
const periodIn = async (sql: Sql, { columns }: Table, file: StoredTable | undefined) => {
  const column = columns.find(({ type, reads }) => isTime(type) && !reads);
  if (!column || !file) return undefined;
  const stored = storedSql(column);
  const [type, day] = column.type === 'timestamp' ? ['BIGINT', `make_timestamp(${stored})::DATE`] : ['DATE', stored];
  // The row of NULL stands in where this Vault's file lacks the column.
  const rows = `FROM ${parquetSql(file.path)} UNION ALL BY NAME SELECT NULL::${type} AS ${stored}`;
  const [first, last] = await sql.texts(
    `SELECT unnest([min(${day}), max(${day})])::VARCHAR FROM (${rows}) HAVING count(${stored}) > 0`,
  );
  return first && last ? { first, last } : undefined;
};

export const withCoveredDays = async (
  tables: readonly ShownTable[],
  stored: readonly StoredTable[],
): Promise<ShownTable[]> => {
  using scratch = await Scratch.open();
  const covered: ShownTable[] = [];
  for (const shown of tables) {
    const vaults = [];
    for (const one of shown.vaults ?? []) {
      const file = stored.find(({ vault, table }) => vault === one.vault && table === shown.table.name);
      vaults.push({ ...one, period: await periodIn(scratch.sql, shown.table, file) });
    }
    covered.push({ ...shown, vaults: shown.vaults && vaults });
  }
  return covered;
};
