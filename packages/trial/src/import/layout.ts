/** Decides which files are one Vault, and which of them hold the same table. */
import { distinctNotes, prefixedNote, type Note, type NoteCode } from '@scs/protocol/core';
import { sqlNameOf } from '@scs/ingest';
import { changeLogNotes, withExportNotes, withFormatErrors, withSettings } from '@scs/ingest/staging';
import { isDatabaseUrl } from '../postgres/address.ts';
import { openDatabase } from '../postgres/database.ts';
import type { TablePlace } from '../files/discovery.ts';
import { Mentions } from '../names/mentions.ts';
import { neededTables } from '../files/needed-tables.ts';
import { personKeysIn, wholeKeyMapping, wholeKeyNote } from '../files/person-keys.ts';
import { inFile, type Scratch } from '../files/scratch.ts';
import { headingsOf, isMapped, openFiles, type OpenFile, type ReadOptions } from '../files/settings.ts';
import { siteAt, splitTableNotes, unreadNotes, type Site } from '../files/sites.ts';

export interface DataFile extends OpenFile, Pick<TablePlace, 'database'> {
  readonly vault: string;
  /** The file's name as SQL can write it. */
  readonly name: string;
  /** Whether the user gave the table by its own path, rather than within a folder or database. */
  readonly isAlone: boolean;
  /** Whether its Vault has no other table. Unlike `isAlone`, this can hold within a folder too. */
  readonly isOnly: boolean;
}

export interface OpenData {
  readonly files: readonly DataFile[];
  /** All that each Vault was given, by its name. */
  readonly sites: ReadonlyMap<string, Site>;
  /** Notes on the files, such as those that are not read, and why. */
  readonly notes: readonly Note[];
}
interface DataOptions extends ReadOptions {
  readonly subject?: string | undefined;
  readonly identifier?: string | undefined;
  /** The names in the user's SQL statement, which decide which tables are needed. */
  readonly mentions?: Mentions | undefined;
  /** Without it, databases are closed as soon as their tables are copied. */
  readonly connections?: DisposableStack;
}
type VaultTable = TablePlace & Pick<DataFile, 'vault' | 'isAlone' | 'isOnly'>;

/** Adds to a file's notes those on what an exporting tool did. */
export const withOwnExportNotes = async <F extends OpenFile>(
  scratch: Scratch,
  file: F,
  { subject }: Pick<DataOptions, 'subject'>,
): Promise<F> => {
  const person = file.settings.subject ?? subject?.split('.').at(-1) ?? 'subject';
  return { ...file, table: await withExportNotes(scratch, file.table, { ...file.settings, subject: person }) };
};

const ABOUT_EXPORT = new Set<NoteCode>(['rows-copied', 'old-versions', 'ids-cut', 'may-be-dates', 'durations-as-text']);

/**
 * Returns notes on the files' layout, and on what an exporting tool did. An import gives these too,
 * but a proposal imports nothing, and inference may fail before the import.
 */
export const fileNotes = async (
  { sql }: Scratch,
  files: readonly (OpenFile & Pick<TablePlace, 'parts'>)[],
): Promise<Note[]> => {
  const notes: Note[] = [];
  for (const { path, table, settings, parts } of files) {
    const handled = [settings.deleted ?? [], settings.where ?? []].flat().map(({ column }) => column);
    const rules = { handled, hasKey: settings.key !== undefined };
    const changeNotes = await withFormatErrors(table, () => changeLogNotes(sql, table, rules)).catch(inFile(path));
    const ownNotes = table.notes.filter(({ code }) => parts ?? (code === 'sheets-unread' || ABOUT_EXPORT.has(code)));
    for (const note of [...ownNotes, ...changeNotes]) notes.push(prefixedNote(`${path}: `, note));
  }
  return notes;
};

/** Lists the tables at each path, by Vault. The databases stay open until `connections` ends. */
const listSites = async (
  scratch: Scratch,
  paths: readonly string[],
  options: ReadOptions & { readonly mentions: Mentions },
  connections: DisposableStack,
): Promise<Map<string, Site>> => {
  const { mentions, catalogue } = options;
  const isWanted = (view: string): boolean =>
    catalogue?.domains.some(({ name }) => name.split('.').at(-1) === view) ?? mentions.names(view);
  const sites = new Map<string, Site>();
  for (const given of paths) {
    const taken = Array.from(sites.values(), ({ owner }) => owner);
    const site = isDatabaseUrl(given)
      ? connections.use(await openDatabase(scratch, given, { isWanted, taken }))
      : await siteAt(given, { mentions, headingsOf: (path) => headingsOf(scratch, path, options) });
    const vault = `${site.owner}/main`;
    sites.set(sites.has(vault) ? `${vault}-${sites.size + 1}` : vault, site);
  }
  return sites;
};

const tablesToOpen = (sites: OpenData['sites'], mentions: Mentions, options: DataOptions): VaultTable[] => {
  const { catalogue, subject, identifier } = options;
  const all = [...sites].flatMap(([vault, { tables, isAlone }]) =>
    tables.map((table) => ({ ...table, vault, isAlone, isOnly: tables.length === 1 })),
  );
  if (!mentions.isSelective || catalogue) return all;
  const needed = neededTables(all, mentions, subject, (place) => isMapped(place, options, identifier));
  // A Vault's only table may be asked by another name.
  return all.filter(({ name, isOnly }) => needed.has(name) || isOnly);
};

const siteNotes = (sites: OpenData['sites'], mentions: Mentions): Note[] => {
  const isUsed = (table: string): boolean => !mentions.isSelective || mentions.names(table);
  return [...sites.values()].flatMap((site) => [...unreadNotes(site.unread), ...splitTableNotes(site, isUsed)]);
};

/** Each path is one Vault: a file, a folder with its tables, or a database. Throws ScsError. */
export const openData = async (scratch: Scratch, paths: readonly string[], options: DataOptions): Promise<OpenData> => {
  const { mentions = new Mentions(), subject } = options;
  using ownConnections = new DisposableStack();
  const sites = await listSites(scratch, paths, { ...options, mentions }, options.connections ?? ownConnections);
  const places = tablesToOpen(sites, mentions, options);

  // A person's key of several columns is read as one column, by a mapping of its own.
  const compositeKeys = [...sites.values()]
    .flatMap(({ tables }) => personKeysIn(tables, subject))
    .filter(({ table }) => places.some(({ path }) => path === table.path));
  const mappings = [...compositeKeys.map(wholeKeyMapping), ...(options.mappings ?? [])];
  const opened = await openFiles(scratch, places, { ...options, mappings });
  const files: DataFile[] = [];
  for (const [i, file] of opened.entries())
    files.push(await withOwnExportNotes(scratch, { ...file, ...places[i]! }, options));

  const notes = [
    ...siteNotes(sites, mentions),
    ...distinctNotes(compositeKeys.map(wholeKeyNote)),
    ...(await fileNotes(scratch, files)),
  ];
  return { files, sites, notes };
};

export const columnNamesOf = (file: DataFile): Set<string> =>
  new Set(withSettings(file).map(({ name, given }) => sqlNameOf(given?.attribute ?? name).toLowerCase()));

/** Whether two files share more than half of all their columns. */
const isAlike = (a: DataFile, b: DataFile): boolean => {
  // Two sites may have different headings for the person.
  const persons = [a, b].flatMap(({ settings: { subject } }) => (subject ? sqlNameOf(subject).toLowerCase() : []));
  const namesOf = (file: DataFile): Set<string> =>
    new Set([...columnNamesOf(file)].map((name) => (persons.includes(name) ? 'subject' : name)));
  const namesOfA = namesOf(a);
  const namesOfB = namesOf(b);
  return 2 * namesOfA.intersection(namesOfB).size > namesOfA.union(namesOfB).size;
};

/**
 * Names the table of a file that is given alone. The file joins an earlier table with mostly the
 * same columns, unless the statement reads both by name.
 */
const tableOfLoneFile = (
  file: DataFile,
  tables: ReadonlyMap<string, readonly DataFile[]>,
  mentions: Mentions,
): string => {
  const [alike] =
    [...tables].find(([table, files]) => isAlike(files[0]!, file) && !mentions.reads(file.name, table)) ?? [];
  if (tables.has(file.name)) return file.name;
  return alike ?? file.name;
};

/** Groups the files by their tables. A table has its first file's name. */
export const byTable = (files: readonly DataFile[], mentions = new Mentions()): Map<string, DataFile[]> => {
  const tables = Map.groupBy(
    files.filter(({ isAlone }) => !isAlone),
    ({ name }) => name,
  );
  for (const file of files.filter(({ isAlone }) => isAlone)) {
    const name = tableOfLoneFile(file, tables, mentions);
    tables.set(name, [...(tables.get(name) ?? []), file]);
  }
  return tables;
};
