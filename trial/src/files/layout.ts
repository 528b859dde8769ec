/** Decides which files are one Vault, and which of them hold the same table. */
import { readdir, stat } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { ScsError } from '@scs/client/errors';
import { sqlNameOf } from '@scs/ingest';
import { withSettings } from '@scs/vault/staging';
import { inFile, type Scratch } from './scratch.ts';
import { openFiles, type OpenFile, type ReadOptions } from './settings.ts';

export interface DataFile extends OpenFile {
  readonly vault: string;
  /** The file's name as SQL can write it. */
  readonly name: string;
  /** Whether it is all of its Vault, and was not given in a folder. */
  readonly isAlone: boolean;
}

const ENDINGS = /(\.(csv|tsv|txt|jsonl|ndjson|json|parquet|pq|xlsx))?(\.(gz|zst|zip))?$/i;
const MAX_NAME_LENGTH = 40;

const wordsOf = (path: string): string[] =>
  basename(resolve(path))
    .replace(ENDINGS, '')
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .toLowerCase()
    .slice(0, MAX_NAME_LENGTH)
    .match(/[a-z\d]+/g) ?? ['data'];

/** A table's name begins with a letter, and `global` is the root of every catalogue. */
const tableNameOf = (path: string): string =>
  wordsOf(path)
    .join('_')
    .replace(/^(?=\d|global$)/, 'data_');

const vaultNames = (paths: readonly string[]): string[] => {
  const owners = paths.map((path) => wordsOf(path).join('-'));
  return owners.map((owner, i) => (owners.indexOf(owner) === i ? `${owner}/main` : `${owner}/main-${i + 1}`));
};

/** Other files, such as a README or a lock file of Excel, are passed over. */
const isTableFile = (name: string): boolean =>
  !/^([._]|~\$|(readme|licen[cs]e)\b)/i.test(name) && name.replace(ENDINGS, '') !== name;

const filesIn = async (folder: string): Promise<string[]> => {
  const paths = (await readdir(folder))
    .filter(isTableFile)
    .toSorted()
    .map((name) => join(folder, name));
  if (paths.length === 0)
    throw new ScsError(
      'FileMissing',
      `${folder} has no file of CSV, Parquet, JSON Lines or Excel. Put one there for each table.`,
    );
  const [first, second] = [...Map.groupBy(paths, tableNameOf).values()].find(({ length }) => length > 1) ?? [];
  if (second)
    throw new ScsError('TableUnclear', `${first} and ${second} have the name of one table. Keep one of them.`);
  return paths;
};

/** Each path is one Vault: a file, or a folder with a file for each table. Throws ScsError. */
export const openData = async (
  scratch: Scratch,
  paths: readonly string[],
  options: ReadOptions,
): Promise<DataFile[]> => {
  const places: Pick<DataFile, 'path' | 'vault' | 'name' | 'isAlone'>[] = [];
  for (const [i, vault] of vaultNames(paths).entries()) {
    const given = paths[i]!;
    const inFolder = await stat(given)
      .then((found) => (found.isDirectory() ? filesIn(given) : undefined))
      .catch(inFile(given));
    for (const path of inFolder ?? [given]) places.push({ path, vault, name: tableNameOf(path), isAlone: !inFolder });
  }
  const files = await openFiles(
    scratch,
    places.map(({ path }) => path),
    options,
  );
  return files.map((file, i) => ({ ...file, ...places[i]! }));
};

export const columnNamesOf = (file: DataFile): Set<string> =>
  new Set(withSettings(file).map(({ name, given }) => sqlNameOf(given?.attribute ?? name).toLowerCase()));

const isAlike = (a: DataFile, b: DataFile): boolean => {
  // Two sites may have different headings for the person.
  const persons = [a, b].flatMap(({ settings: { subject } }) => (subject ? sqlNameOf(subject).toLowerCase() : []));
  const namesOf = (file: DataFile) =>
    new Set([...columnNamesOf(file)].map((name) => (persons.includes(name) ? 'subject' : name)));
  const own = namesOf(a);
  const other = namesOf(b);
  return 2 * own.intersection(other).size > own.union(other).size;
};

/**
 * Groups the files by their tables. A table has its file's name. A file that is given alone joins
 * an earlier table with mostly the same columns, unless the statement reads both by name.
 */
export const byTable = (files: readonly DataFile[], statement = ''): Map<string, DataFile[]> => {
  const isRead = (name: string): boolean => new RegExp(`\\b(from|join)\\s+"?${name}\\b`, 'i').test(statement);
  const tables = Map.groupBy(
    files.filter(({ isAlone }) => !isAlone),
    ({ name }) => name,
  );
  for (const file of files.filter(({ isAlone }) => isAlone)) {
    const alike = [...tables].find(([name, [first]]) => isAlike(first!, file) && !(isRead(name) && isRead(file.name)));
    const name = tables.has(file.name) ? file.name : (alike?.[0] ?? file.name);
    tables.set(name, [...(tables.get(name) ?? []), file]);
  }
  return tables;
};
