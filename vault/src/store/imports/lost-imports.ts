/**
 * Tracks the imports that a restore has lost (rule B8). The journal notes each import but not its
 * records, so an import that comes back only by a replay of the journal is lost. It stays missing
 * until its file is imported again, a newer file supersedes it, or the owner waives it. The first
 * two cases are computed from the current imports, so undoing such an import opens the gap again.
 */
import * as z from 'zod';
import type { Sql } from '../database/database.ts';
import type { SeenFile } from '../subjects/erasures.ts';

/**
 * Says which earlier imports a file supersedes:
 * - `table`: all imports of its table;
 * - `source`: all imports from its source;
 * - `folders`: the imports from its source's other folders;
 * - `file`: the imports under its own file name.
 */
export const Supersedes = z.enum(['table', 'source', 'folders', 'file']);
export type Supersedes = z.infer<typeof Supersedes>;

/** The journal's description of an import. Entries of release 7 and earlier have none. */
export const JournaledDelivery = z.object({
  file: z.string(),
  /** The source that the Vault read the file from. It is empty if a command sent the file. */
  source: z.string(),
  time: z.bigint(),
  /** The file replaced or deleted records, or may have. */
  corrects: z.boolean(),
  /** Up to release 9: the import brought only the rows of subjects who had returned after an erasure. */
  again: z.boolean().exactOptional(),
  /** A lost file that returns keeps its position among the imports. */
  position: z.bigint().exactOptional(),
  supersedes: Supersedes.exactOptional(),
  days: z.object({ first: z.string(), last: z.string() }).exactOptional(),
});
export type JournaledDelivery = z.infer<typeof JournaledDelivery>;

export const Waiver = z.object({ domain: z.string(), digest: z.string(), time: z.bigint() });
export type Waiver = z.infer<typeof Waiver>;

const OF_FILE = 'domain = $domain AND digest = $digest';

/** Runs for each import that the journal replays. */
export const noteLostImport = async (
  sql: Sql,
  { domain, digest }: SeenFile,
  sequence: bigint,
  delivery: JournaledDelivery | undefined,
): Promise<void> => {
  const { file = null, source = null, time = null, corrects = false, again = false } = delivery ?? {};
  const { position = sequence, supersedes = null, days = { first: null, last: null } } = delivery ?? {};
  // Nothing would bring such rows again.
  if (again) return;
  await sql.run(
    `INSERT INTO lost_imports VALUES ($sequence::BIGINT, $position::BIGINT, $domain, $digest, $file, $source, $time::BIGINT,
       $corrects, $again, $supersedes, $first::DATE, $last::DATE, NULL)`,
    { sequence, position, domain, digest, file, source, time, corrects, again, supersedes, ...days },
  );
};

/** Runs before the journal's replay takes the file's last import back. */
export const forgetLostImport = (sql: Sql, { domain, digest }: SeenFile): Promise<void> =>
  sql.run(
    `DELETE FROM lost_imports WHERE ${OF_FILE} AND sequence >= greatest(
       (SELECT max(sequence) FROM lost_imports WHERE ${OF_FILE} AND NOT again),
       (SELECT max(sequence) FROM imports WHERE ${OF_FILE}))`,
    { domain, digest },
  );

export const applyWaiver = (sql: Sql, { domain, digest, time }: Waiver): Promise<void> =>
  sql.run(`UPDATE lost_imports SET waived = $time::BIGINT WHERE ${OF_FILE}`, { domain, digest, time });

/** Whether a restore lost imports of the table. */
export const hasLostImports = (sql: Sql, domain: string): Promise<boolean> =>
  sql.hasRows('lost_imports WHERE domain = $domain', { domain });

const DESCRIPTION = 'domain, digest, file, source, again, supersedes, first_day, last_day';
/**
 * Selects the lost imports `l` that have not come back. `since` is the journal sequence at which a
 * file's content first arrived, so importing an old export again supersedes no later import.
 *
 * Each ANTI JOIN removes the imports that came back in one way:
 * 1. `arrivals`: a file with the same digest arrived later.
 * 2. `wholes`: a newer file supersedes the whole table, the import's source, or its folder.
 * 3. `known`: a newer file of the same source and name supersedes it, or covers all its days.
 *    `known` describes the imports, lost or stored, that were not undone.
 * 4. `all_sources`: the import's source is unknown, but every source that the table has had was
 *    read in full since.
 */
const UNRETURNED = `
  WITH arrivals AS (
    SELECT domain, digest, sequence FROM lost_imports
    UNION ALL SELECT domain, digest, sequence FROM imports
  ), known AS (
    SELECT d.*, sequence AS since FROM (
      SELECT ${DESCRIPTION} FROM lost_imports UNION ALL SELECT ${DESCRIPTION} FROM import_reports WHERE taken_back IS NULL
    ) d JOIN seen_files USING (digest) WHERE again IS NOT TRUE
  ), wholes AS (
    SELECT domain, source, supersedes, if(supersedes = 'folders', parse_dirpath(file), NULL) AS folder, max(since) AS since
    FROM known WHERE supersedes <> 'file' GROUP BY ALL
  ), all_sources AS (
    SELECT domain, min(coalesce(since, 0)) AS since FROM (
      SELECT domain, source, max(since) FILTER (supersedes = 'source') AS since FROM known WHERE source IS NOT NULL GROUP BY ALL
    ) GROUP BY ALL
  )
  FROM lost_imports l
  ANTI JOIN arrivals a ON a.domain = l.domain AND a.digest = l.digest AND a.sequence > l.sequence
  ANTI JOIN wholes w ON w.domain = l.domain AND w.since > l.sequence
    AND (w.supersedes = 'table' OR w.source = l.source AND w.folder IS DISTINCT FROM parse_dirpath(l.file))
  ANTI JOIN known k ON k.domain = l.domain AND k.source = l.source AND k.file = l.file AND k.since > l.sequence
    AND (k.supersedes = 'file' OR k.first_day <= l.first_day AND k.last_day >= l.last_day)
  ANTI JOIN all_sources s ON s.domain = l.domain AND s.since > l.sequence AND l.source IS NULL
  ORDER BY l.position`;

const LostImport = z.object({
  position: z.bigint(),
  domain: z.string(),
  digest: z.string(),
  file: z.string().nullable(),
  source: z.string().nullable(),
  time: z.bigint().nullable(),
  corrects: z.boolean(),
  /** The time of the owner's waiver. */
  waived: z.bigint().nullable(),
});
export type LostImport = z.infer<typeof LostImport>;

/** Returns the missing and the waived imports, oldest first. */
export const unreturnedImports = async (sql: Sql): Promise<LostImport[]> =>
  (await sql.hasRows('lost_imports')) ? z.array(LostImport).parse(await sql.rows(UNRETURNED)) : [];

/** Returns the missing imports of these tables, oldest first. */
export const missingImports = async (sql: Sql, tables: readonly string[]): Promise<LostImport[]> =>
  (await unreturnedImports(sql)).filter(({ domain, waived }) => waived === null && tables.includes(domain));
