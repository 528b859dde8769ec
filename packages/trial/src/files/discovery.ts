/**
 * Finds the tables below a site's folder, which is given as `--data` and stands for one Vault. A
 * table is one file, or a folder of parts such as orders/part-0.csv. Other files are listed as
 * unread, with the reason.
 */
import { readdir, readFile, realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { conversionAdvice, formatColumnNames, ImportError, isEmptyFile, sqlNameOf } from '@scs/ingest';
import { isLeftover, listFilesRecursively, loggedTableIn, sortedFiles } from '@scs/ingest/staging';
import type { DatabaseTable } from './declarations.ts';
import { hasTableEnding, isDocument, isPartName, tableNameOf, withoutEnding } from './file-names.ts';
import type { Mentions } from '../names/mentions.ts';

export interface TablePlace {
  readonly name: string;
  /** A file, or a folder of parts. */
  readonly path: string;
  /** The paths of a folder's parts, from that folder. */
  readonly parts?: readonly string[];
  /** Undefined if they can't be read. Opening the table then says why. */
  readonly headings?: readonly string[] | undefined;
  /** Set for a table of a database. Its `path` is only a name. */
  readonly database?: DatabaseTable;
}
export interface Unread {
  readonly path: string;
  /** It continues "x is not read: ...". A document such as a README needs none. */
  readonly reason?: string;
}
export type Entry = TablePlace | Unread;
export const isPlace = (entry: Entry): entry is TablePlace => 'name' in entry;

export interface Search {
  /** Says whether the SQL has a name anywhere (`names`), or after FROM or JOIN (`reads`). */
  readonly mentions: Mentions;
  readonly headingsOf: (path: string) => Promise<readonly string[] | undefined>;
}

/** Deeper folders are more likely a program's than an export's. */
const MAX_DEPTH = 3;
/** A table may gain columns from part to part, but its parts share more than half of them. */
const MIN_OVERLAP = 0.5;
const HIDDEN = 'its name marks it as hidden or temporary';
const NO_ENDING = 'its name does not end as that of CSV, Parquet, JSON Lines or Excel';

/** The share of all their columns that two files have in common. */
export const overlapOf = (a: readonly string[], b: readonly string[]): number => {
  const namesOfA = new Set(a.map(sqlNameOf));
  const namesOfB = new Set(b.map(sqlNameOf));
  return namesOfA.intersection(namesOfB).size / namesOfA.union(namesOfB).size;
};

/** Says why a file is not read. For a known format, the reason says how to convert it. */
const otherFile = async (path: string): Promise<Unread> => {
  if (isDocument(path)) return { path };
  const advice = await stat(path)
    .then((found) => (found.isFile() ? conversionAdvice(path) : undefined))
    .catch(() => undefined);
  return { path, reason: advice ?? NO_ENDING };
};

const isBlank = async (path: string): Promise<boolean> =>
  (await stat(path)).isFile() && (await isEmptyFile(path).catch(() => false));

const isData = (name: string): boolean => hasTableEnding(name) && !isDocument(name);
/** A partition's column may begin with an underscore too. */
const isHidden = (name: string): boolean => /^[._]/.test(name) && !name.includes('=');

const isFileError = (cause: unknown): cause is NodeJS.ErrnoException =>
  cause instanceof Error && 'syscall' in cause && 'code' in cause;

/** Throws any error that is not the file system's. */
const fileErrorCode = (cause: unknown): string => {
  if (isFileError(cause)) return String(cause.code);
  throw cause;
};

/** A folder whose files may be the parts of one table. */
interface Folder {
  readonly path: string;
  /** The name that its table would have. */
  readonly name: string;
  /** Whether it was given as `--data` itself. */
  readonly isSite: boolean;
  /** The paths of its files of records, from the folder. */
  readonly data: readonly string[];
}
interface Part {
  readonly name: string;
  readonly headings: readonly string[] | undefined;
}

/** A partition such as `day=1/` is no subfolder in this sense. */
const isInSubfolder = (part: string): boolean => /^[^/=]*\//.test(part);

/** Export tools name parts as `part-0.csv`, and people as `orders/orders_2024.csv`. */
const areNamedAsParts = ({ name, isSite, data }: Folder): boolean =>
  data.every((part) => isPartName(part) || (!isSite && tableNameOf(part).startsWith(name)));

/**
 * Whether this is a site's folder whose files are separate tables. They can be parts of one table
 * only if there are several, all named like part-0.csv, and none is in a subfolder or in the SQL.
 */
const isSiteOfTables = (folder: Folder, mentions: Mentions): boolean => {
  const { isSite, data } = folder;
  if (!isSite) return false;
  if (!areNamedAsParts(folder) || data.length < 2) return true;
  return data.some((part) => isInSubfolder(part) || mentions.names(tableNameOf(part)));
};

/** Whether the names or the statement make the file a part, whatever its columns are. */
const isMeantAsPart = (folder: Folder, part: string, mentions: Mentions): boolean =>
  (areNamedAsParts(folder) && !isInSubfolder(part)) || mentions.reads(folder.name);

/** Whether the folder only wraps files that go by their own names. */
const isWrapper = (folder: Folder, parts: readonly Part[], mentions: Mentions): boolean => {
  const ownNames = folder.data.flatMap((part) => part.split('/').map(tableNameOf)).filter((own) => own !== folder.name);
  const wrapsOneFile = parts.length === 1 && !areNamedAsParts(folder);
  return (wrapsOneFile || ownNames.some((own) => mentions.reads(own))) && !mentions.reads(folder.name);
};

/** Reads the parts' headings, up to the `misfit` whose columns are not those of the first. */
const readParts = async (folder: Folder, { mentions, headingsOf }: Search) => {
  const parts: Part[] = [];
  const blank: Unread[] = [];
  for (const name of folder.data) {
    const path = join(folder.path, name);
    if (await isBlank(path)) {
      blank.push({ path });
      continue;
    }
    const headings = await headingsOf(path);
    const expected = parts[0]?.headings;
    const overlap = expected?.length && headings ? overlapOf(expected, headings) : 1;
    const fits = overlap === 1 || (overlap > MIN_OVERLAP && isMeantAsPart(folder, name, mentions));
    if (!fits) return { parts, blank, misfit: name };
    parts.push({ name, headings });
  }
  return { parts, blank, misfit: undefined };
};

/** Returns the table and its blank parts, or why it is unread. Undefined if it is no one table. */
const tableOfParts = async (folder: Folder, search: Search): Promise<Entry[] | undefined> => {
  const { path, name, isSite, data } = folder;
  const { mentions } = search;
  if (isSiteOfTables(folder, mentions)) return undefined;
  const { parts, blank, misfit } = await readParts(folder, search);
  const [first] = parts;
  if (!first) return undefined;
  if (misfit !== undefined) {
    const isBroken = !isSite && isMeantAsPart(folder, misfit, mentions);
    return isBroken ? [{ path, reason: `its parts ${first.name} and ${misfit} have different columns` }] : undefined;
  }
  if (isWrapper(folder, parts, mentions)) return undefined;
  const twice = [...Map.groupBy(data, withoutEnding).values()].find(({ length }) => length > 1);
  if (twice) return [{ path, reason: `${formatColumnNames(twice)} seem to be one part; keep one of them` }];
  return [{ name, path, parts: parts.map((part) => part.name), headings: first.headings }, ...blank];
};

/** Accounts for all files of a folder that is one table. Undefined for any other folder. */
const asOneTable = async (path: string, search: Search, isSite: boolean): Promise<Entry[] | undefined> => {
  const at = (part: string): string => join(path, part);
  const names = await listFilesRecursively(path);
  const lakeTable = loggedTableIn(names);
  if (lakeTable) {
    const reason = `it is ${lakeTable.kind}, whose files hold deleted rows too; export it as Parquet`;
    return lakeTable.folder === '' ? [{ path, reason }] : undefined;
  }
  const { data, pending, others, hidden } = await sortedFiles(names, isData, (one) => readFile(at(one), 'utf8'));
  const entries = await tableOfParts({ path, name: tableNameOf(path), isSite, data }, search);
  if (!entries?.some(isPlace)) return entries;
  for (const other of others) entries.push(await otherFile(at(other)));
  return [
    ...entries,
    ...hidden.map((part) => ({ path: at(part), reason: HIDDEN })),
    ...pending.map((part) => ({ path: at(part), reason: 'Databricks did not commit it, or replaced it' })),
  ];
};

/** Lists the tables and unread files at a path. `above` has the real paths of its ancestors. */
const entriesAt = async (path: string, name: string, search: Search, above: readonly string[]): Promise<Entry[]> => {
  const stats = await stat(path);
  if (isLeftover(stats.isDirectory() ? `${name}/` : name)) return [];
  if (isHidden(name)) return [{ path, reason: HIDDEN }];
  if (stats.isDirectory()) return entriesIn(path, search, above);
  if (!isData(name)) return [await otherFile(path)];
  if (await isBlank(path)) return [{ path, reason: 'it is empty' }];
  return [{ name: tableNameOf(path), path, headings: await search.headingsOf(path) }];
};

/** Lists a folder's tables and unread files. A site's folder may itself be one table in parts. */
export const entriesIn = async (folder: string, search: Search, above: readonly string[] = []): Promise<Entry[]> => {
  const real = await realpath(folder);
  if (above.includes(real)) return [{ path: folder, reason: 'it links back to a folder above it' }];
  if (above.length > MAX_DEPTH) return [{ path: folder, reason: `it lies over ${MAX_DEPTH} folders deep` }];
  const isSite = above.length === 0;
  try {
    const table = await asOneTable(folder, search, isSite);
    if (table) return table;
  } catch (cause) {
    if (cause instanceof ImportError) return [{ path: folder, reason: cause.message }];
    // The loop below names a file that can't be opened.
    if (!isFileError(cause)) throw cause;
  }
  const entries: Entry[] = [];
  for (const name of (await readdir(folder)).toSorted()) {
    const path = join(folder, name);
    const unopened = (cause: unknown): Entry[] => [{ path, reason: `it can't be opened (${fileErrorCode(cause)})` }];
    entries.push(...(await entriesAt(path, name, search, [...above, real]).catch(unopened)));
  }
  return entries.length > 0 || isSite ? entries : [{ path: folder, reason: 'it has no file' }];
};
