/** Writes a few rows as a trial stores them. */
import type { Table } from '@scs/protocol/sql';
import type { Scratch } from '../files/scratch.ts';
import type { StoredTable } from '../records.ts';

/** Each site is a list for VALUES: the subject, and then the `columns`. */
export const storedAtSites = async (
  scratch: Scratch,
  table: Table,
  columns: readonly string[],
  sites: readonly string[],
): Promise<StoredTable[]> => {
  const fields = columns.map(
    (name) => `"${table.columns.find((one) => one.name === name)!.attribute.derivation.from}"`,
  );
  const stored = [];
  for (const [i, rows] of sites.entries()) {
    const path = scratch.newPath('parquet');
    await scratch.sql.run(`COPY (FROM (VALUES ${rows}) v(subject, ${fields.join()})) TO '${path}'`);
    stored.push({ vault: `s${i}/main`, table: table.name, path });
  }
  return stored;
};
