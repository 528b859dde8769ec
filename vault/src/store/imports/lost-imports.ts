/**
 * An import is lost if the journal replays it, because the journal has no records (rule B8). It is
 * missing until its file returns, a newer file stands for it, or the owner waives it. The first two
 * follow from the imports that stand, so taking one of those back opens the gap again.
 */
import * as z from 'zod';
import type { Sql } from '../database/database.ts';
import type { SeenFile } from '../subjects/erasures.ts';

/**
 * The earlier imports that a file stands for: all of the table's, all of its source's, those of its
 * source's other folders, or those under its own name.
 */
export const Supersedes = z.enum(['table', 'source', 'folders', 'file']);
export type Supersedes = z.infer<typeof Supersedes>;

/** The journal's description of an import. Entries of release 7 and earlier have none. */
export const JournaledDelivery = z.object({
  file: z.string(),
  /** It is empty for a command. */
  source: z.string(),
  time: z.bigint(),
  /** The file replaced or deleted records, or may have. */
  corrects: z.boolean(),
  /** The import brought only the rows of subjects who had returned after an erasure. */
  again: z.boolean(),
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
  // The file's first import is lost too, and its return brings these rows.
  if (again && !(await sql.hasRows(`imports WHERE ${OF_FILE}`, { domain, digest }))) return;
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

/**
 * Whether a restore lost imports of the table. Any later file may then repeat the lost records,
 * those of erased people included.
 */
export const hasLostImports = (sql: Sql, domain: string): Promise<boolean> =>
  sql.hasRows('lost_imports WHERE domain = $domain', { domain });

const DESCRIPTION = 'domain, digest, file, source, again, supersedes, first_day, last_day';
/**
 * Selects the lost imports that have not come back. Each ANTI JOIN removes one way back: the same
 * file, a newer whole read, a newer file of that name, or newer reads of all sources. `since` is
 * the sequence at which a content first came, so an old export stands for no later one. An import
 * of unknown source needs a newer whole read of every source that the table has had.
 */
const UNRETURNED = `
  WITH arrivals AS (
    SELECT domain, digest, sequence FROM lost_imports
    UNION ALL SELECT domain, digest, sequence FROM imports
    UNION ALL SELECT domain, digest, sequence FROM later_records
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
