/**
 * Turns files into the Vaults of a trial. The files are only read.
 *
 *   layout.ts        which files are one Vault, and which hold one table
 *   settings.ts      each file gets its part of the user's mappings
 *   inferred.ts      the tables and mappings, from the files; or described.ts, from a catalogue
 *   import-file.ts   a Vault's staging checks every cell
 *   snapshot.ts      the executor gets the records
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { ScsError } from '@scs/client/errors';
import type { LocalSnapshot } from '@scs/executor';
import { hasOneRowPerSubject } from '@scs/ingest';
import type { StoredTable, TrialRecords, TrialVault } from '../records.ts';
import { describedFile } from './described.ts';
import { importFile, type MappedFile } from './import-file.ts';
import { inferredFiles, type InferredFiles } from './inferred.ts';
import { byTable, openData } from './layout.ts';
import { nearSubjectNotes } from './near-subjects.ts';
import { Scratch } from './scratch.ts';
import type { ReadOptions } from './settings.ts';
import {
  mergeTables,
  openSnapshot,
  writeRowForEach,
  writeSnapshot,
  writeTable,
  type WrittenRecords,
} from './snapshot.ts';

export interface FileOptions extends ReadOptions {
  /** Each is one Vault: a file, or a folder with a file for each table. */
  readonly data: readonly string[];
  /** The column that names the person. */
  readonly subject?: string | undefined;
  /** The column by which a join finds a person in several Vaults. */
  readonly identifier?: string | undefined;
  /** Files with the same columns are one table, unless this text reads them by their names. */
  readonly statement?: string | undefined;
  /** Makes the reading fail, and all later questions. */
  readonly signal?: AbortSignal | undefined;
}

export interface ReadFile {
  readonly path: string;
  readonly vault: string;
  readonly table: string;
  /** The column that names the person. */
  readonly subject: string;
  readonly rows: number;
  readonly people: number;
}

export interface FileRecords extends TrialRecords {
  readonly files: readonly ReadFile[];
  /** They say what was guessed, and what an import would note. */
  readonly notes: readonly string[];
  /** The snapshot of each Vault, by its name. It also runs plans other than SQL. */
  readonly snapshots: ReadonlyMap<string, LocalSnapshot>;
}

const mappedFiles = async (scratch: Scratch, options: FileOptions): Promise<InferredFiles> => {
  const { data, catalogue, subject, identifier, statement } = options;
  const opened = await openData(scratch, data, options);
  if (!catalogue) return inferredFiles(scratch, byTable(opened, statement), { subject, identifier, statement });
  const files = [];
  for (const file of opened) files.push(await describedFile(scratch, catalogue, file, subject));
  return { catalogue, files, notes: files.flatMap(({ notes }) => notes) };
};

const checkOneEach = (files: readonly MappedFile[]): void => {
  const [first, second] =
    [...Map.groupBy(files, ({ domain }) => domain).values()].find(({ length }) => length > 1) ?? [];
  if (first && second)
    throw new ScsError(
      'TableUnclear',
      `${first.file.path} and ${second.file.path} both hold ${first.domain}. A folder is one Vault, with one file for each table. Give each file its own --data.`,
    );
};

/** Inference reads a sample of a long file, and may have missed a person's second row. */
const withTrueRows = (catalogue: Catalogue, files: readonly ReadFile[]): Catalogue => ({
  ...catalogue,
  domains: catalogue.domains.map((domain) => {
    const { rows: _, ...withMany } = domain;
    return files.some(({ table, rows, people }) => table === domain.name && rows > people) ? withMany : domain;
  }),
});

/** The caller closes the records, which removes every copy. Throws ScsError. */
export const fileRecords = async (options: FileOptions): Promise<FileRecords> => {
  using closing = new DisposableStack();
  const scratch = closing.use(await Scratch.open(options.signal));
  const { catalogue, files: mapped, notes: guesses } = await mappedFiles(scratch, options);
  const notes = [...guesses];
  const files: ReadFile[] = [];
  const vaults: TrialVault[] = [];
  const stored: StoredTable[] = [];
  const snapshots = new Map<string, LocalSnapshot>();
  for (const [vault, own] of Map.groupBy(mapped, ({ file }) => file.vault)) {
    checkOneEach(own);
    const tables: Record<string, string> = {};
    let only: WrittenRecords | undefined;
    for (const one of own) {
      const { file, domain: table, mapping } = one;
      const hasOneRow = hasOneRowPerSubject(catalogue, table);
      const needsOneRow = hasOneRow && options.catalogue !== undefined;
      const writeAlone = hasOneRow ? writeRowForEach : writeSnapshot;
      const write = own.length === 1 ? writeAlone : writeTable;
      const imported = await importFile(scratch, one, { catalogue, needsOneRow, write });
      const { rows, people } = imported;
      tables[table] = imported.path;
      if (own.length === 1) only = imported;
      files.push({ path: file.path, vault, table, subject: mapping.subject, rows, people });
      notes.push(...imported.notes.map((note) => `${file.path}: ${note}`));
    }
    stored.push(...Object.entries(tables).map(([table, path]) => ({ vault, table, path })));
    if (!only) notes.push(...(await nearSubjectNotes(scratch, tables)));
    const written = only ?? (await mergeTables(scratch, tables));
    snapshots.set(vault, await openSnapshot(scratch, written, closing));
    vaults.push({ vault, tables: Object.keys(tables), people: written.people });
  }
  // The snapshot of a Vault with several tables holds their names.
  const named = new Set(vaults.flatMap(({ tables }) => (tables.length > 1 ? tables : [])));
  const unnamed = options.catalogue ? [] : [...new Set(files.map(({ table }) => table)).difference(named)];
  const open = closing.move();
  return {
    catalogue: withTrueRows(catalogue, files),
    isDummy: false,
    unnamed,
    files,
    notes: [...new Set(notes)],
    snapshots,
    vaults: () => vaults,
    withSnapshots: (_, use) => use(snapshots, stored),
    [Symbol.dispose]: () => open.dispose(),
  };
};
