/**
 * The expressions by which a table's imports have computed its subject and keys. The journal has
 * them too, so they outlive a restore (rule B8).
 */
import * as z from 'zod';
import type { Sql } from '../database/database.ts';
import { hasLostImports } from './lost-imports.ts';

export const NameExpressions = z.array(z.object({ field: z.string(), sql: z.string() }));
export type NameExpressions = z.infer<typeof NameExpressions>;

const keyOf = (domain: string): string => `computed/${domain}`;

const savedJson = async (sql: Sql, domain: string): Promise<string | undefined> =>
  (await sql.texts('SELECT decode(value) FROM meta WHERE key = $key', { key: keyOf(domain) }))[0];

export const saveNameExpressions = async (sql: Sql, domain: string, expressions: NameExpressions): Promise<void> => {
  const json = JSON.stringify(expressions);
  if (json === (await savedJson(sql, domain))) return;
  await sql.run('INSERT OR REPLACE INTO meta VALUES ($key, encode($json))', { key: keyOf(domain), json });
};

/** Whether a spent budget, an erasure or a revocation belongs to some name. */
export const dependsOnNames = async (sql: Sql): Promise<boolean> =>
  (await sql.hasRows("journal WHERE kind IN ('reserve', 'erase', 'lost')")) ||
  (await sql.hasRows('consents WHERE NOT granted'));

/**
 * Returns the expressions that the table's next import must keep. Returns undefined while an import
 * may choose any expression: before the table's first, and once all are undone in a Vault that has
 * had no Task, erasure or revocation.
 */
export const bindingExpressions = async (sql: Sql, domain: string): Promise<NameExpressions | undefined> => {
  const json = await savedJson(sql, domain);
  // Release 6 and earlier computed nothing, and saved nothing.
  const saved = NameExpressions.parse(JSON.parse(json ?? '[]'));
  const hasRowsIn = (table: string) => sql.hasRows(`${table} WHERE domain = $domain`, { domain });
  if ((await hasRowsIn('imports')) || (await hasLostImports(sql, domain))) return saved;
  const wasImported = json !== undefined || (await hasRowsIn('import_reports'));
  return wasImported && (await dependsOnNames(sql)) ? saved : undefined;
};
