/** Finds the tables below a folder. Each other file is named, with the reason. */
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
  readonly mentions: Mentions;
  readonly headingsOf: (path: string) => Promise<readonly string[] | undefined>;
}

/** Deeper folders are more likely a program's than an export's. */
const MAX_DEPTH = 3;
const HIDDEN = 'its name marks it as hidden or temporary';
const NO_ENDING = 'its name does not end as that of CSV, Parquet, JSON Lines or Excel';

/** The share of all their columns that two files have in common. */
export const overlapOf = (a: readonly string[], b: readonly string[]): number => {
  const own = new Set(a.map(sqlNameOf));
  const other = new Set(b.map(sqlNameOf));
  return own.intersection(other).size / own.union(other).size;
};

/** The refusal of a known format says how to convert it. */
const otherFile = async (path: string): Promise<Unread> => {
  if (isDocument(path)) return { path };
  const advice = await stat(path)
    .then((found) => (found.isFile() ? conversionAdvice(path) : undefined))
    .catch(() => undefined);
  return { path, reason: advice ?? NO_ENDING };
};

const isBlank = async (path: string): Promise<boolean> =>
  (await stat(path)).isFile() && (await isEmptyFile(path).catch(() => false));

/** Undefined if the folder's files are tables of their own. */
const asParts = async (folder: string, search: Search, isSite: boolean): Promise<Entry[] | undefined> => {
  const { mentions, headingsOf } = search;
  const name = tableNameOf(folder);
  const at = (part: string): string => join(folder, part);
  const names = await listFilesRecursively(folder);
  const logged = loggedTableIn(names);
  if (logged && logged.folder !== '') return undefined;
  if (logged)
    return [{ path: folder, reason: `it is ${logged.kind}, whose files hold deleted rows too; export it as Parquet` }];
  const isData = (one: string): boolean => hasTableEnding(one) && !isDocument(one);
  const { data, pending, others, hidden } = await sortedFiles(names, isData, (one) => readFile(at(one), 'utf8'));
  const areNumbered = data.every((part) => isPartName(part) || (!isSite && tableNameOf(part).startsWith(name)));
  // A site's own files are tables, unless only an export tool would name them so.
  const areTables = (): boolean =>
    data.length < 2 || data.some((part) => /^[^/=]*\//.test(part) || mentions.names(tableNameOf(part)));
  if (isSite && (!areNumbered || areTables())) return undefined;

  const parts: { part: string; headings: readonly string[] | undefined }[] = [];
  const unread: Unread[] = [];
  for (const part of data) {
    if (await isBlank(at(part))) unread.push({ path: at(part) });
    else parts.push({ part, headings: await headingsOf(at(part)) });
    const [first = [], last = first] = [parts[0]?.headings, parts.at(-1)?.headings];
    const overlap = first.length > 0 ? overlapOf(first, last) : 1;
    if (overlap === 1) continue;
    const isOneTable = (areNumbered && !/^[^/=]*\//.test(part)) || mentions.reads(name);
    if (overlap > 0.5 && isOneTable) continue;
    if (isSite || !isOneTable) return undefined;
    return [{ path: folder, reason: `its parts ${parts[0]?.part} and ${part} have different columns` }];
  }
  const [first, second] = parts;
  if (!first) return undefined;
  const ownNames = data.flatMap((part) => part.split('/').map(tableNameOf)).filter((own) => own !== name);
  const isWrapper = (!second && !areNumbered) || ownNames.some((own) => mentions.reads(own));
  if (isWrapper && !mentions.reads(name)) return undefined;
  const twice = [...Map.groupBy(data, withoutEnding).values()].find(({ length }) => length > 1);
  if (twice) return [{ path: folder, reason: `${formatColumnNames(twice)} seem to be one part; keep one of them` }];
  for (const other of others) unread.push(await otherFile(at(other)));
  return [
    { name, path: folder, parts: parts.map(({ part }) => part), headings: first.headings },
    ...unread,
    ...hidden.map((part) => ({ path: at(part), reason: HIDDEN })),
    ...pending.map((part) => ({ path: at(part), reason: 'Databricks did not commit it, or replaced it' })),
  ];
};

/** `above` has the real paths of the folders that lead here. */
const entriesAt = async (path: string, name: string, search: Search, above: readonly string[]): Promise<Entry[]> => {
  const found = await stat(path);
  if (isLeftover(found.isDirectory() ? `${name}/` : name)) return [];
  if (/^[._]/.test(name) && !name.includes('=')) return [{ path, reason: HIDDEN }];
  if (found.isDirectory()) return entriesIn(path, search, above);
  if (isDocument(name) || !hasTableEnding(name)) return [await otherFile(path)];
  if (await isBlank(path)) return [{ path, reason: 'it is empty' }];
  return [{ name: tableNameOf(path), path, headings: await search.headingsOf(path) }];
};

/** A site's folder may itself be one table in parts. */
export const entriesIn = async (folder: string, search: Search, above: readonly string[] = []): Promise<Entry[]> => {
  const real = await realpath(folder);
  if (above.includes(real)) return [{ path: folder, reason: 'it links back to a folder above it' }];
  if (above.length > MAX_DEPTH) return [{ path: folder, reason: `it lies over ${MAX_DEPTH} folders deep` }];
  // If something can't be opened, the loop below names it.
  const table = await asParts(folder, search, above.length === 0).catch((cause: unknown) =>
    cause instanceof ImportError ? [{ path: folder, reason: cause.message }] : void systemCodeOf(cause),
  );
  if (table) return table;
  const entries: Entry[] = [];
  for (const name of (await readdir(folder)).toSorted()) {
    const path = join(folder, name);
    const unopened = (cause: unknown): Entry[] => [{ path, reason: `it can't be opened (${systemCodeOf(cause)})` }];
    entries.push(...(await entriesAt(path, name, search, [...above, real]).catch(unopened)));
  }
  return entries.length > 0 || above.length === 0 ? entries : [{ path: folder, reason: 'it has no file' }];
};

/** Throws any error that is not the file system's. */
const systemCodeOf = (cause: unknown): string => {
  if (cause instanceof Error && 'syscall' in cause && 'code' in cause) return String(cause.code);
  throw cause;
};
