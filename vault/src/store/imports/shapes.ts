/**
 * Each import's report notes the fields that its file had, and which imports it replaced in full.
 * Other parties learn what follows from this, so it comes from headings and options alone.
 */
import * as z from 'zod';
import type { Row, Sql } from '../database/database.ts';
import { recordsTable, VERSION_COLUMN } from '../database/schema.ts';

const ImportShape = z.object({
  fields: z.array(z.string()),
  /** The source that the Vault read the file from. It is empty if a command sent the file. */
  source: z.string(),
  replaces: z.enum(['table', 'source']).optional(),
  /** The mapping's settings of these names. */
  clampOutside: z.array(z.string()).optional(),
  dropOutside: z.array(z.string()).optional(),
});
export type ImportShape = z.infer<typeof ImportShape>;

/** An import that was neither undone nor replaced. Release 6 and earlier noted no fields. */
export type StandingImport = Partial<ImportShape>;

const standingImportOf = ({ shape, source }: Row): StandingImport => {
  if (typeof shape === 'string') return ImportShape.parse(JSON.parse(shape));
  return { source: (source as string | null) ?? '' };
};

const replacesInFull = (later: StandingImport, earlier: StandingImport): boolean =>
  later.replaces === 'table' || (later.replaces === 'source' && later.source === earlier.source);

/** Returns the table's imports up to that time, except those that were undone or replaced. */
export const standingImports = async (sql: Sql, domain: string, until?: number): Promise<StandingImport[]> => {
  // Imports of equal shape and source give one row, placed as the latest of them. `again` marks a
  // repeated import that brought only the rows of subjects who had returned after an erasure.
  const rows = await sql.rows(
    `SELECT shape, source FROM import_reports
       WHERE domain = $domain AND taken_back IS NULL AND again IS NOT TRUE AND time <= coalesce($until::BIGINT, time)
       GROUP BY ALL ORDER BY max(id) NULLS FIRST`,
    { domain, until: until ?? null },
  );
  if (rows.length === 0) {
    // The first release wrote no reports. Its imports count as one of which nothing is known.
    const unreported = 'imports ANTI JOIN import_reports USING (domain) WHERE domain = $domain';
    return (await sql.hasRows(unreported, { domain })) ? [{}] : [];
  }
  const imports = rows.map(standingImportOf);
  return imports.filter((earlier, i) => !imports.slice(i + 1).some((later) => replacesInFull(later, earlier)));
};

/**
 * Returns the fields that the catalogue gained after the Vault had created the table. A new table
 * ends with `VERSION_COLUMN`, so these are the columns after it.
 */
export const laterFields = async (sql: Sql, domain: string): Promise<string[]> => {
  const names = (await sql.rows(`DESCRIBE ${recordsTable(domain)}`)).map((row) => String(row['column_name']));
  return names.slice(names.indexOf(VERSION_COLUMN) + 1);
};
