/** Copies rows as text under their columns' names, so that a later schema still takes them. */
import * as z from 'zod';
import { quoteIdentifier } from '@scs/protocol/core';
import type { Sql } from '../database/database.ts';

export const CopiedRows = z.array(z.record(z.string(), z.string().nullable()));
export type CopiedRows = z.infer<typeof CopiedRows>;

export const copyRows = async (sql: Sql, from: string): Promise<CopiedRows> =>
  CopiedRows.parse(await sql.rows(`SELECT COLUMNS(*)::VARCHAR FROM ${from}`));

/** Returns the quoted columns of at least one row, and a query that selects the rows. */
export const selectionOf = (rows: CopiedRows) => {
  const names = Object.keys(rows[0]!);
  const cells = names.map((_, i) => `cells[${i + 1}]`);
  return {
    columns: names.map(quoteIdentifier),
    select: `SELECT ${cells.join(', ')} FROM unnest(from_json($rows, '[["VARCHAR"]]')) copied(cells)`,
    values: { rows: JSON.stringify(rows.map((row) => names.map((name) => row[name]))) },
  };
};

export const insertRows = async (sql: Sql, table: string, rows: CopiedRows): Promise<void> => {
  if (rows.length === 0) return;
  const { columns, select, values } = selectionOf(rows);
  await sql.run(`INSERT INTO ${table} (${columns.join(', ')}) ${select}`, values);
};
