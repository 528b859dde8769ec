/** Compares the sites' units in the rows of a fit. */
import type { Note } from '@scs/protocol/core';
import { tablesOf } from '@scs/protocol/sql';
import type { SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import type { FileRecords } from './local-data/file-records.ts';
import { Scratch } from './files/scratch.ts';
import { namedAsIn } from './table-names.ts';
import { unitNotes } from './units/notes.ts';

export const fitUnitNotes = async (
  records: FileRecords,
  source: SqlSource,
  asked: readonly { readonly vault: string }[],
  signal?: AbortSignal,
): Promise<Note[]> => {
  const postgres = await loadPostgres();
  const { catalogue, renamed } = namedAsIn(source, records, postgres);
  const stored = records.stored
    .filter(({ vault }) => asked.some((one) => one.vault === vault))
    .map((one) => ({ ...one, table: renamed(one.table) }));
  using scratch = await Scratch.open(signal);
  return await unitNotes(source.text, { scratch, postgres, stored, tables: tablesOf(catalogue) });
};
