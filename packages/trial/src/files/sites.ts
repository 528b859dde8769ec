/** Lists what each `--data` holds, and accounts for all that is not read. */
import { stat } from 'node:fs/promises';
import { relative, sep } from 'node:path';
import { joinMessages, noteOf, wordingOf, type Note } from '@scs/protocol/core';
import { ScsError } from '@scs/client/errors';
import { printable } from '@scs/ingest';
import { entriesIn, isPlace, overlapOf, type Entry, type Search, type TablePlace, type Unread } from './discovery.ts';
import { tableNameOf, wordsOfPath } from './file-names.ts';
import { inFile } from './scratch.ts';

export interface Site {
  /** The name of its enterprise. */
  readonly owner: string;
  readonly tables: readonly TablePlace[];
  /** Whether its one table was given itself, and not in a folder. */
  readonly isAlone: boolean;
  readonly unread: readonly Unread[];
  /** A database stays connected to check answers. Call this once its tables are imported. */
  readonly closeWhenIdle?: () => void;
}

export const unreadNotes = (unread: readonly Unread[]): Note[] =>
  [...Map.groupBy(unread, ({ reason }) => reason)].flatMap(([reason, own]) => {
    const paths = own.map(({ path }) => path).join(', ');
    if (reason === undefined) return [];
    const text = own.length > 1 ? `${paths} are not read. For each, ${reason}.` : `${paths} is not read: ${reason}.`;
    return noteOf('files-unread', printable(text));
  });

/** Appends the notes to an error's message. They may explain it, and would otherwise be lost. */
export const withNotes = (cause: unknown, notes: readonly Note[]): unknown => {
  if (!(cause instanceof ScsError)) return cause;
  const unsaid = notes.filter(({ text }) => !cause.message.includes(text));
  return cause.reword(joinMessages([cause.wording, ...unsaid.map(wordingOf)], '\nNote: '));
};

/** A table directly in the site's folder has this depth. */
const TOP_DEPTH = 1;

/** A copy of a table in a subfolder gives way to the one above it. Throws ScsError. */
const withUniqueNames = (folder: string, entries: readonly Entry[]): Entry[] => {
  // The path of a table in parts is their folder, so its files lie one level deeper.
  const depthOf = ({ path, parts }: TablePlace): number => relative(folder, path).split(sep).length + (parts ? 1 : 0);
  const namesakes = Map.groupBy(entries.filter(isPlace), ({ name }) => name);
  return entries.map((entry) => {
    if (!isPlace(entry)) return entry;
    const { name, path } = entry;
    const rival = namesakes.get(name)?.find((other) => other !== entry && depthOf(other) <= depthOf(entry));
    if (!rival) return entry;
    if (depthOf(entry) === TOP_DEPTH)
      throw new ScsError('TableUnclear', `${path} and ${rival.path} have the name of one table. Keep one of them.`);
    const advice = `put the parts of one table into one subfolder ${name}, or give each site's folder on its own`;
    return { path, reason: `${rival.path} is called ${name} too; ${advice}` };
  });
};

/** Lists the tables in the file or folder `given`. Throws ScsError. */
export const siteAt = async (given: string, search: Search): Promise<Site> => {
  const owner = wordsOfPath(given).join('-');
  const stats = await stat(given).catch(inFile(given));
  if (!stats.isDirectory())
    return { owner, tables: [{ name: tableNameOf(given), path: given }], isAlone: true, unread: [] };
  const entries = withUniqueNames(given, await entriesIn(given, search).catch(inFile(given)));
  const tables = entries.filter(isPlace);
  const unread = entries.filter((entry) => !isPlace(entry));
  if (tables.length > 0) return { owner, tables, isAlone: tables[0]?.path === given, unread };
  const message = `${given} has no file of CSV, Parquet, JSON Lines or Excel to read. Put one there for each table.`;
  throw withNotes(new ScsError('FileMissing', message), unreadNotes(unread));
};

/** The end of a name such as visits_2024_01 or visits_part3. */
const PART_NUMBER = /_?(part_?)?\d[\d_]*$/;
const stemOf = ({ name }: TablePlace): string => name.replace(PART_NUMBER, '');

/**
 * Whether `other` seems to hold more rows of `table`. For visits, a numbered name such as
 * visits_2024 must share most columns, and a name such as old_visits must share all.
 */
const seemsPartOf = (other: TablePlace, table: TablePlace): boolean => {
  const overlap = overlapOf(table.headings ?? [], other.headings ?? []);
  if (stemOf(other) === table.name) return overlap > 0.5;
  return overlap === 1 && `_${stemOf(other)}_`.includes(`_${stemOf(table)}_`);
};

/** Notes tables such as visits_2024 beside visits: an answer about visits lacks their rows. */
export const splitTableNotes = ({ tables }: Site, isUsed: (table: string) => boolean): Note[] => {
  const notes: Note[] = [];
  const noted = new Set<TablePlace>();
  for (const table of tables) {
    if (table.database || noted.has(table) || !isUsed(table.name)) continue;
    const parts = tables.filter((other) => other !== table && seemsPartOf(other, table));
    if (parts.length === 0) continue;
    for (const part of parts) noted.add(part);
    const paths = parts.map(({ path }) => path).join(', ');
    const text = `Table ${table.name} lacks the rows of ${paths}, though the columns are alike. If they are parts of one table, move them all into a subfolder ${stemOf(table)}.`;
    notes.push(noteOf('table-split', text, { table: table.name }));
  }
  return notes;
};
