/** Keeps a read from removing most of a source's records. */
import { ImportError } from '@scs/ingest';
import { shellWord } from '@scs/runtime/escapes';
import { recordsTable, removedTable } from '../../store/database/schema.ts';
import type { RecordStep } from './incoming.ts';

/** The guards apply from this many records on. Fewer come and go in ordinary use. */
export const LEAST_GUARDED = 20;

export interface LossGuard {
  readonly source: string;
  /** A reason to distrust the read. With one, it may not lower the number of records at all. */
  readonly doubt: string | undefined;
}
/** Refuses a read until it is confirmed. The status shows this message, so it has no counts. */
export const heldBack = (source: string, why: string): ImportError =>
  new ImportError(
    'SourceShrinks',
    `${why}, so nothing was changed. Fix the source; or, if this is meant, run: kubectl symphony vault sources VAULT --confirm ${shellWord(source)}`,
  );

/**
 * Throws ImportError SourceShrinks if an import loses more records than are left. It runs at the
 * import's end, and `lost` is the number of removed records less the number of stored ones.
 */
export const assertMostStay = async (
  { sql, domain, id }: RecordStep,
  lost: bigint,
  { source, doubt }: LossGuard,
): Promise<void> => {
  if (lost <= 0n) return;
  if (doubt !== undefined) throw heldBack(source, `${doubt}, and the read would remove records`);
  // `losers` are the sources of the records that this import removed. '' stands for commands.
  const losers = `SELECT coalesce(source, '') FROM import_reports
    WHERE id IN (SELECT "import/id" FROM ${removedTable(domain)} WHERE "import/remover" = ${id})`;
  // Count the records of this import, of this source and of `losers`, and those without an import
  // ID.
  const left = await sql.countRows(
    `${recordsTable(domain)} WHERE coalesce("import/id", ${id}) = ${id}
       OR "import/id" IN (SELECT id FROM import_reports WHERE source = $source OR coalesce(source, '') IN (${losers}))`,
    { source },
  );
  if (lost > left && lost + left >= LEAST_GUARDED) throw heldBack(source, 'the read would remove most of its records');
};
