/** Opens files, describes their table, and closes them. */
import { noteOf } from '@scs/protocol/core';
import { documentsOf, sentence } from '../import/account.ts';
import { byTable, fileNotes, openData, withOwnExportNotes } from '../import/layout.ts';
import { Scratch } from '../files/scratch.ts';
import { openFiles, type ReadOptions } from '../files/settings.ts';
import { withNotes } from '../files/sites.ts';
import { inferDatabase, type DatabaseOptions, type InferredDatabase } from '../links/index.ts';
import { withSubjectOfTable } from '../links/person.ts';
import { inferTables, type InferenceOptions, type InferredTable } from '../infer/index.ts';
import { withProposedHeaviest } from './heaviest.ts';

/** Returns one table, or none without files. Throws ScsError. */
export const inferFromFiles = async (
  name: string,
  paths: readonly string[],
  options: InferenceOptions & ReadOptions & { readonly signal?: AbortSignal } = {},
): Promise<readonly InferredTable[]> => {
  using scratch = await Scratch.open(options.signal);
  const files = await openFiles(scratch, paths, options);
  if (files.length === 0) return [];
  const noted = [];
  for (const file of files) noted.push(await withOwnExportNotes(scratch, file, options));
  const notes = await fileNotes(scratch, noted);
  const inferred = await inferTables(scratch.sql, [{ name, files }], options);
  const tables = await withProposedHeaviest(
    scratch,
    inferred.map((table) => ({ ...table, files })),
  );
  return tables.map(({ files: _closed, ...table }) => ({ ...table, notes: [...notes, ...table.notes] }));
};

/**
 * Each folder is one site's database. `prefix` goes before the name of each table. Throws ScsError.
 */
export const inferFromFolders = async (
  prefix: string,
  folders: readonly string[],
  options: DatabaseOptions & ReadOptions & { readonly withoutPeople: readonly string[]; readonly signal?: AbortSignal },
): Promise<Pick<InferredDatabase, 'tables' | 'notes'>> => {
  using scratch = await Scratch.open(options.signal);
  const opened = await openData(scratch, folders, options);
  const { files, subject } = withSubjectOfTable(opened.files, options.subject);
  const {
    tables: inferred,
    notes,
    rates,
  } = await inferDatabase(scratch, byTable(files), { ...options, subject }).catch((cause: unknown) =>
    Promise.reject(withNotes(cause, opened.notes)),
  );
  const tables = await withProposedHeaviest(scratch, inferred);
  const prefixed = (name: string): string => prefix + name;
  for (const { definition } of tables) {
    definition.name = prefixed(definition.name);
    for (const link of definition.links ?? []) link.table = prefixed(link.table);
    for (const one of [definition, ...(definition.identifiers ?? [])])
      if (one.joins) one.joins = one.joins.map(prefixed);
  }
  return {
    tables,
    notes: [
      ...opened.notes,
      ...notes,
      ...sentence('Match rates of the links:', rates).map((text) => noteOf('match-rates', text)),
      ...sentence('Not data:', documentsOf(opened)).map((text) => noteOf('not-data', text)),
    ],
  };
};
