/** Imports the files of one Vault of a trial, and opens the snapshot on which plans run. */
import { storedTables, type Catalogue, type StoredTable as TableSchema } from '@scs/protocol/catalogue';
import { ifSettable, mention, msg, noteOf, prefixedNote, type Note, type NoteCode } from '@scs/protocol/core';
import { ScsError } from '@scs/client/errors';
import { formatNumber } from '@scs/client/sql';
import { allRowsSql } from '@scs/executor';
import { hasOneRowPerSubject, outsideColumnsOf, passGate, sqlNameOf } from '@scs/ingest';
import { nearSubjectNotes } from '../files/near-subjects.ts';
import { inFile, type Scratch } from '../files/scratch.ts';
import { openSnapshot, tableWriter, writeRowForEach, writeSnapshot, type WrittenRecords } from '../files/snapshot.ts';
import { importFile, type ImportedFile, type MappedFile } from '../import/import-file.ts';
import type { Mentions } from '../names/mentions.ts';
import { planSnapshots } from '../links/snapshots.ts';
import type { StoredTable, TrialSnapshot, TrialVault } from '../records.ts';

export interface ReadFile {
  readonly path: string;
  readonly vault: string;
  readonly table: string;
  /** The column that names the person, if it has one. */
  readonly subject: string | undefined;
  readonly rows: number;
  readonly people: number;
}

export interface ImportedVault extends TrialVault {
  readonly files: readonly ReadFile[];
  readonly stored: readonly StoredTable[];
  readonly snapshot: TrialSnapshot;
  readonly notes: readonly Note[];
}

interface ImportContext {
  readonly scratch: Scratch;
  readonly catalogue: Catalogue;
  /**
   * Whether the catalogue was inferred from the files. The import enforces one row per person only
   * if the user's own catalogue demands it.
   */
  readonly isInferred: boolean;
  readonly mentions: Mentions;
  /** The snapshot ends with this stack. */
  readonly closing: DisposableStack;
}

interface ImportedTable extends MappedFile {
  readonly schema: TableSchema;
  readonly records: ImportedFile;
  /** Whether it is its Vault's only table and has no key or link. Its file is then the snapshot. */
  readonly isStandalone: boolean;
}

const checkOneFilePerTable = (files: readonly MappedFile[]): void => {
  for (const [first, second] of Map.groupBy(files, ({ domain }) => domain).values()) {
    if (first && second)
      throw new ScsError(
        'TableUnclear',
        msg`${first.file.path} and ${second.file.path} both hold ${first.domain}. A folder is one Vault, with one file for each table.${ifSettable(msg` Give each file its own ${mention('data')}.`)}`,
      );
  }
};

/** The Parquet file of each table. */
const pathsOf = (tables: readonly ImportedTable[]): Record<string, string> =>
  Object.fromEntries(tables.map(({ domain, records }) => [domain, records.path]));

const ABOUT_A_MARK = new Set<NoteCode>(['old-versions', 'deletions-unmapped', 'change-log']);
/** A statement that names the mark of current or deleted rows chooses among the rows itself. */
const isHeeded = ({ code, about: { columns = [] } }: Note, mentions: Mentions): boolean =>
  ABOUT_A_MARK.has(code) && columns.some((column) => mentions.names(sqlNameOf(column)));

/** Imports each table after the one in which its rows find their person. */
const importTables = async (
  files: readonly MappedFile[],
  { scratch, catalogue, isInferred, mentions }: ImportContext,
): Promise<ImportedTable[]> => {
  const tables: ImportedTable[] = [];
  for (const schema of storedTables(catalogue)) {
    const mapped = files.find(({ domain }) => domain === schema.name);
    if (!mapped) continue;
    const hasOneRow = hasOneRowPerSubject(catalogue, schema.name);
    const isStandalone = files.length === 1 && !schema.key && !schema.owner && schema.links.length === 0;
    const writeStandalone = hasOneRow ? writeRowForEach : writeSnapshot;
    const write = isStandalone ? writeStandalone : tableWriter(schema, pathsOf(tables));
    const records = await importFile(scratch, mapped, {
      catalogue,
      needsOneRow: hasOneRow && !isInferred,
      isStandalone,
      isHeeded: (note) => isHeeded(note, mentions),
      write,
    });
    tables.push({ ...mapped, schema, records, isStandalone });
  }
  return tables;
};

const asReadFile = ({ file, domain, mapping, schema, records: { rows, people } }: ImportedTable): ReadFile => {
  const namesPerson = !schema.owner && !schema.withoutPeople;
  const subject = namesPerson ? mapping.subject : undefined;
  return { path: file.path, vault: file.vault, table: domain, subject, rows, people };
};

const asStoredTable = ({ file, domain, mapping, records }: ImportedTable): StoredTable => {
  const { vault, database, table, settings } = file;
  const origin = database && { database, columns: table.columns, rows: table.rows, mapping, given: settings };
  return { vault, table: domain, path: records.path, origin };
};

const importNotes = ({ file, domain, schema, records }: ImportedTable): Note[] => {
  const about = { table: domain, sites: [file.vault] };
  const notes: Note[] = records.notes.map((note) => prefixedNote(`${file.path}: `, note, about));
  if (records.unowned && schema.owner) {
    const text = `${file.path}: ${formatNumber(records.unowned)} of the rows find no person in ${schema.owner.table}, and are never used.`;
    notes.push(noteOf('rows-without-person', text, about));
  }
  return notes;
};

type OpenVault = Pick<ImportedVault, 'snapshot' | 'people' | 'notes'>;

const openStandalone = async (records: WrittenRecords, { scratch, closing }: ImportContext): Promise<OpenVault> => ({
  snapshot: await openSnapshot(scratch, records, closing),
  people: records.people,
  notes: [],
});

const openLinked = async (
  tables: readonly ImportedTable[],
  { scratch, catalogue, closing }: ImportContext,
): Promise<OpenVault> => {
  const paths = pathsOf(tables);
  const accept = tables.flatMap(({ mapping }) => mapping.accept ?? []);
  const notes = await nearSubjectNotes(scratch, paths)
    .then((found) => passGate(found, { accept }))
    .catch(inFile(tables.map(({ file }) => file.path).join(' and ')));
  const snapshot = planSnapshots(scratch, catalogue, paths, closing);
  const subjects = `(SELECT DISTINCT subject FROM (${allRowsSql(paths)}) WHERE subject IS NOT NULL)`;
  return { snapshot, people: Number(await scratch.sql.countRows(subjects)), notes };
};

/** Throws ScsError. */
export const importVault = async (
  vault: string,
  files: readonly MappedFile[],
  context: ImportContext,
): Promise<ImportedVault> => {
  checkOneFilePerTable(files);
  const tables = await importTables(files, context);
  const standalone = tables.find(({ isStandalone }) => isStandalone);
  const { snapshot, people, notes } = standalone
    ? await openStandalone(standalone.records, context)
    : await openLinked(tables, context);
  return {
    vault,
    tables: tables.map(({ domain }) => domain),
    outside: tables.map(({ domain, mapping }) => outsideColumnsOf(context.catalogue, domain, [mapping])),
    people,
    files: tables.map(asReadFile),
    stored: tables.map(asStoredTable),
    snapshot,
    notes: [...tables.flatMap(importNotes), ...notes],
  };
};
