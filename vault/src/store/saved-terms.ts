/** Remembers the terms that the owner accepted last, so that no restart or restore follows a vote (rule C5). */
import * as z from 'zod';
import { utf8 } from '@scs/protocol/core';
import type { Sql } from './database/database.ts';

const KEY = 'terms';

export const SavedTerms = z.object({
  /** The genesis' digest. A successor in another group inherits no terms. */
  group: z.string(),
  /** The semantic version that the Vault serves. */
  tables: z.string(),
  /** `spec.semanticVersion` at that time. `tables` moves on from it with votes that only tighten. */
  namedTables: z.string().exactOptional(),
  /** The policy's canonical encoding, in hex. */
  policy: z.string(),
  /** The enclave images of the releases that the owner has installed under that policy. */
  images: z.array(z.string()),
});
export type SavedTerms = z.infer<typeof SavedTerms>;

export const recordTerms = (sql: Sql, terms: SavedTerms): Promise<void> =>
  sql.run('INSERT OR REPLACE INTO meta VALUES ($key, $value)', { key: KEY, value: utf8(JSON.stringify(terms)) });

export const loadTerms = async (sql: Sql): Promise<SavedTerms | undefined> => {
  const [json] = await sql.texts('SELECT decode(value) FROM meta WHERE key = $key', { key: KEY });
  return json === undefined ? undefined : SavedTerms.parse(JSON.parse(json));
};
