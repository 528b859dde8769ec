/**
 * Chooses how a task's linked columns reach its slice: by row numbers, or joined into the segments.
 * Both give the same sums. The choice follows from the plan and from disclosed tables alone (B4).
 *
 * A linked column belongs to a disclosed table, which has no people, such as the name of a line's
 * product. A step is one link, and a path is the steps that lead to a column. With row numbers, a
 * record holds only the number of the linked row, and each linked column is a separate file.
 */
import { quoteIdentifier } from '@scs/protocol/core';
import { linkedSources, sourcesRead, tablesRead, type Plan } from '@scs/protocol/plan';
import { linkedFiles, type LinkedFile, type LinkedSize, type LinkStep } from '@scs/protocol/sql';
import { declaredSteps, distinctSteps, ROW } from '@scs/ingest/staging';
import { type Sql } from '../store/database/database.ts';
import { recordsTable } from '../store/database/schema.ts';
import { numberedRecords } from '../store/links/numberings.ts';
import type { VaultStore } from '../store/vault-store.ts';

/**
 * The most rows of a linked table, and bytes of all files. A slice keeps the files in scratch, and
 * reads them for each range and after each revocation.
 */
const LIMITS: LinkedSize = { rows: 2 ** 20, bytes: 64 * 1024 ** 2 };
/** A link to a table of at most so many rows costs next to nothing. */
const SMALL_ROWS = 2 ** 14;
/** The bytes of a row: its number, and a value or its length. */
const ROW_BYTES = 10;

export interface NumberedLinks {
  /** All links that the segments resolve, so that other plans can share them. */
  readonly steps: readonly LinkStep[];
  /** The expected size of each of the plan's files, by its name. */
  readonly sizes: ReadonlyMap<string, LinkedSize>;
}

const lastRow = async (sql: Sql, table: string): Promise<number> =>
  Number(await sql.bigint(`SELECT coalesce(max(${ROW}), 0) FROM ${numberedRecords(table)}`));

const textBytes = async (sql: Sql, store: VaultStore, { table, field }: LinkedFile): Promise<number> => {
  if (!store.columnsOf(table).some(({ name, type }) => name === field && type === 'string')) return 0;
  const bytes = `coalesce(sum(strlen(${quoteIdentifier(field)})), 0)::BIGINT`;
  return Number(await sql.bigint(`SELECT ${bytes} FROM ${recordsTable(table)}`));
};

/** Estimates each file's size. `lastRows` has the highest row number of each table. */
const fileSizes = async (
  sql: Sql,
  store: VaultStore,
  files: readonly LinkedFile[],
  lastRows: ReadonlyMap<string, number>,
): Promise<Map<string, LinkedSize>> => {
  const sizes = new Map<string, LinkedSize>();
  for (const file of files) {
    const rows = lastRows.get(file.table)! + 1;
    sizes.set(file.name, { rows, bytes: ROW_BYTES * rows + (await textBytes(sql, store, file)) });
  }
  return sizes;
};

/** Lists the declared links from the plan's tables to disclosed ones, used by the plan or not. */
const disclosedSteps = (store: VaultStore, plan: Plan): LinkStep[] => {
  const columnNames = (table: string): string[] => store.columnsOf(table).map(({ name }) => name);
  return tablesRead(plan)
    .flatMap((home) => declaredSteps(store.catalogue, home, columnNames))
    .filter(({ table }) => store.disclosed.includes(table));
};

/** Plans the links as row numbers. Returns undefined if the columns must be joined in. */
export const numberedLinks = async (
  store: VaultStore,
  plan: Plan,
  limits = LIMITS,
): Promise<NumberedLinks | undefined> => {
  const paths = linkedSources(plan);
  // The timing padding grows with the number of hashed values. With row numbers, it would reveal
  // how many linked rows are in use.
  const isHashed = sourcesRead(plan).some(({ linked, derivation }) => linked && derivation.kind === 'hash');
  if (paths.length === 0 || isHashed) return undefined;
  const declared = disclosedSteps(store, plan);
  const needed = paths.flatMap(({ steps }) => steps);

  return store.database.read(async (sql) => {
    const rows = new Map<string, number>();
    for (const table of new Set([...needed, ...declared].map((step) => step.table)))
      rows.set(table, await lastRow(sql, table));
    const rowsOf = ({ table }: LinkStep): number => rows.get(table)!;
    if (needed.some((step) => rowsOf(step) > limits.rows)) return undefined;

    const sizes = await fileSizes(sql, store, linkedFiles(paths), rows);
    const totalBytes = sizes.values().reduce((sum, { bytes }) => sum + bytes, 0);
    if (totalBytes > limits.bytes) return undefined;

    // Links that the plan does not need are numbered too, so that other plans can share the
    // segments. Large ones are left out: a question about a hundred shops should not wait for a
    // link to a million products.
    const firstSteps = paths.map(({ steps }) => steps[0]!);
    const mostRows = Math.max(SMALL_ROWS, ...firstSteps.map(rowsOf));
    const cheapSteps = declared.filter((step) => rowsOf(step) <= mostRows);
    return { steps: distinctSteps([...firstSteps, ...cheapSteps]), sizes };
  });
};
