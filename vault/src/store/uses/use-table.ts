/**
 * Writes the lines of the Vault's log (docs/design/governance.md, "A Vault's audit log"). The table `uses` has each
 * task's latest line. The journal has the first line, and the final one together with the masters' certified record.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import * as z from 'zod';
import { VaultUse } from '@scs/protocol/rules';
import type { Sql } from '../database/database.ts';

export const UseEntry = z.object({ task: z.string(), packed: z.string() });
export type UseEntry = z.infer<typeof UseEntry>;

/** Packs a line and its proof for the journal. JSON has no line break, so one separates them. */
export const useEntry = (use: VaultUse, proof = ''): UseEntry => ({
  task: use.uid,
  packed: deflateRawSync(`${JSON.stringify(use)}\n${proof}`).toString('base64'),
});
export const unpackUse = ({ packed }: UseEntry): { readonly line: string; readonly proof: string } => {
  const text = inflateRawSync(Buffer.from(packed, 'base64')).toString('utf8');
  const end = text.indexOf('\n');
  return { line: text.slice(0, end), proof: text.slice(end + 1) };
};

/** The cells are in the table's order. Most repeat parts of `line`, for filters and sums. */
export const useRow = (use: VaultUse, sequence: bigint | null, line = JSON.stringify(use)) => ({
  task: use.uid,
  time: BigInt(use.time),
  submitter: use.submitter,
  name: use.task ?? '',
  // A task that ended while it was held has no plan, so only its columns name the tables.
  tables: [...new Set([...use.tables, ...(use.reads ?? []).map(({ table }) => table)])].join('+'),
  columns: (use.reads ?? []).map(({ column }) => column).join('+'),
  outcome: use.outcome,
  earnings: BigInt(use.earnings ?? 0),
  isFinal: use.isFinal,
  sequence,
  line,
  differsSince: use.difference ? BigInt(use.difference.time) : null,
});

/**
 * Inserts or updates a line. The caller says which, because DuckDB plans an upsert as a slow join.
 */
export const putUse = (
  sql: Sql,
  row: ReturnType<typeof useRow>,
  { isNew }: { readonly isNew: boolean },
): Promise<void> =>
  isNew
    ? sql.append('uses', [Object.values(row)])
    : sql.run(
        `UPDATE uses SET time = $time, submitter = $submitter, name = $name, tables = $tables, columns = $columns,
           outcome = $outcome, earnings = $earnings, is_final = $isFinal, sequence = $sequence, line = $line,
           differs_since = $differsSince WHERE task = $task`,
        row,
      );

/** Keeps the journal's own text, because parsing reorders keys and the check compares bytes. */
export const replayUse = async (sql: Sql, entry: UseEntry, sequence: bigint): Promise<void> => {
  const { line } = unpackUse(entry);
  const row = useRow(VaultUse.parse(JSON.parse(line)), sequence, line);
  await putUse(sql, row, { isNew: !(await hasUse(sql, row.task)) });
};

export const useOfTask = async (sql: Sql, task: string): Promise<VaultUse | undefined> => {
  const [line] = await sql.texts('SELECT line FROM uses WHERE task = $task', { task });
  return line === undefined ? undefined : (JSON.parse(line) as VaultUse);
};

export const countDifferences = async (sql: Sql, since: number): Promise<number> =>
  Number(await sql.countRows('uses WHERE differs_since >= $since::BIGINT', { since: BigInt(since) }));

export const hasUse = (sql: Sql, task: string): Promise<boolean> => sql.hasRows('uses WHERE task = $task', { task });

/**
 * The masters list the tasks that the Vault never answered. Returns the newest of those up to which
 * the log is complete. If a restore turns this mark back, those tasks are only fetched again.
 */
export const lastLoggedMiss = async (sql: Sql): Promise<string | undefined> =>
  (await sql.texts("SELECT decode(value) FROM meta WHERE key = 'log/missed'"))[0];
export const setLastLoggedMiss = (sql: Sql, task: string): Promise<void> =>
  sql.run("INSERT OR REPLACE INTO meta VALUES ('log/missed', encode($task))", { task });
