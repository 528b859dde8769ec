/** Finds the columns that a table's records have and a file lacks. */
import { importNote, type ImportField, type ImportNote } from '@scs/ingest';
import { quoteIdentifier } from '@scs/protocol/core';
import { recordsTable, removedTable } from '../../store/database/schema.ts';
import type { RecordStep } from './incoming.ts';
import { LEAST_GUARDED } from './losses.ts';

interface Stored {
  readonly hasReplaced: boolean;
  readonly isJson: boolean;
}

const harmOf = async (
  { sql, domain, id }: RecordStep,
  { name, identifier }: ImportField,
  { hasReplaced, isJson }: Stored,
): Promise<string | undefined> => {
  const hasValue = `${quoteIdentifier(name)} IS NOT NULL`;
  if (hasReplaced && (await sql.hasRows(`${removedTable(domain)} WHERE "import/remover" = ${id} AND ${hasValue}`)))
    return 'the records that it replaces would lose their values';
  // JSON Lines has no heading, so an absent field may be merely empty. One row with a person's identifier is enough.
  if (isJson || identifier) return undefined;
  // Receipts have a negative import ID, and columns of their own.
  const imported = `${recordsTable(domain)} WHERE ${hasValue} AND coalesce("import/id", 0) >= 0`;
  const values = await sql.countRows(`(SELECT 1 FROM ${imported} LIMIT ${LEAST_GUARDED})`);
  return values >= LEAST_GUARDED ? 'answers would lack its rows there' : undefined;
};

/** Runs after the file's rows are stored. */
export const lackingNotes = async (step: RecordStep, stored: Stored): Promise<ImportNote[]> => {
  const notes: ImportNote[] = [];
  for (const field of step.staged.absent) {
    const harm = await harmOf(step, field, stored);
    if (harm === undefined) continue;
    const note = importNote('columns-lacking', { column: field.from });
    notes.push(
      note`the file lacks column ${field.from}, which the stored records have, so ${harm}; export whole rows, or name its heading in mapping.attributes`,
    );
  }
  return notes;
};
