/** Says what became of the tables that a trial was given, and did not load. */
import { sqlNameOf } from '@scs/ingest';
import type { TrialRecords } from '../records.ts';
import type { MappedFile } from './import-file.ts';
import type { OpenData } from './layout.ts';

export interface Account extends Pick<
  TrialRecords,
  'isInferred' | 'unnamed' | 'reserved' | 'sites' | 'beyondCatalogue'
> {
  /** The tables that the statement does not need. */
  readonly unneeded: readonly string[];
  /** The paths of the files that hold no records, such as a README. */
  readonly documents: readonly string[];
}
export interface Loaded {
  readonly files: readonly MappedFile[];
  /** These tables have notes of their own. */
  readonly leftOut: readonly string[];
  readonly unneededColumns: readonly string[];
}

/** Returns one sentence that lists the names, or none if there are no names. */
export const sentence = (start: string, names: readonly string[]): string[] =>
  names.length > 0 ? [`${start} ${names.join(', ')}.`] : [];

export const documentsOf = ({ sites }: Pick<OpenData, 'sites'>): string[] =>
  [...sites.values()].flatMap(({ unread }) => unread.filter(({ reason }) => !reason).map(({ path }) => path));

/**
 * Lists the data that was not loaded, and decides which tables are `unnamed`: a statement may call
 * those by any name that is not `reserved`. Such a table must be the only one of its Vaults, and be
 * inferred from the files (`isInferred`) and not described by the user.
 */
export const accountOf = (
  { sites }: OpenData,
  { files, leftOut, unneededColumns }: Loaded,
  isInferred: boolean,
): Account => {
  const given = new Map(Array.from(sites, ([vault, { tables }]) => [vault, tables.map(({ name }) => name)]));
  const explained = new Set([...leftOut, ...files.map(({ file }) => file.name)]);
  const unneeded = [...new Set([...given.values()].flat()).difference(explained)];
  const unread = [...sites.values()].flatMap((site) => site.unread);
  const soleTables = [...Map.groupBy(files, ({ domain }) => domain)]
    .filter(([, tableFiles]) => isInferred && tableFiles.every(({ file }) => file.isOnly))
    .map(([table]) => table);
  // If a file was skipped, an unknown name may mean that file. No table is `unnamed` then.
  const skipped = unread.filter(({ reason }) => reason).map(({ path }) => path);
  const sheets = files.flatMap(({ file }) => file.table.notes.flatMap((note) => note.sheets ?? []));
  return {
    isInferred,
    sites: given,
    unneeded,
    documents: documentsOf({ sites }),
    unnamed: skipped.length > 0 ? [] : soleTables,
    reserved: [...unneeded, ...leftOut, ...sheets.flatMap((names) => names.split(', ').map(sqlNameOf))],
    beyondCatalogue: [
      ...sentence('The files also have the tables', unneeded),
      ...sentence('The files also have the columns', [...new Set(unneededColumns)]),
      ...sentence('A table answers only to its own name here, because this is not read:', skipped),
    ],
  };
};
