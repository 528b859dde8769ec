/**
 * Keeps, for each source of consents, the time of the first due read that has not succeeded. The
 * journal has it too, so neither a restart nor a restore gives a failing source more time (C4).
 */
import * as z from 'zod';
import type { Sql } from '../database/database.ts';

const KEY = 'consents/due';
/** Pairs of a source's name and a Unix time in milliseconds, which may lie ahead. */
const DueReads = z.array(z.tuple([z.string(), z.int()]));
export type DueReads = z.infer<typeof DueReads>;
export const DueReadsEntry = z.object({ reads: DueReads });

export const recordDueReads = (sql: Sql, reads: DueReads): Promise<void> =>
  sql.run('INSERT OR REPLACE INTO meta VALUES ($key, encode($json))', { key: KEY, json: JSON.stringify(reads) });

export const savedDueReads = async (sql: Sql): Promise<DueReads> => {
  const [json = '[]'] = await sql.texts('SELECT decode(value) FROM meta WHERE key = $key', { key: KEY });
  return DueReads.parse(JSON.parse(json));
};
