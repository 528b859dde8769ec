/**
 * Turns files into the Vaults of a trial. The files are only read.
 *
 *   sites.ts         each file of a Vault is a table, a part of one, or named with a reason
 *   layout.ts        opens the tables that the statement may need, and matches them across Vaults
 *   settings.ts      each file gets its part of the user's mappings
 *   ../links/        the tables and mappings, from the files; or described.ts, from a catalogue
 *   import-file.ts   a Vault's staging checks every cell
 *   snapshot.ts      the executor gets the records
 */
import { storedTables, tryChanges, type Catalogue } from '@scs/protocol/catalogue';
import { distinctNotes, noteOf, prefixedNote, type Note } from '@scs/protocol/core';
import { ScsError } from '@scs/client/errors';
import { formatNumber } from '@scs/client/sql';
import { allRowsSql } from '@scs/executor';
import { hasOneRowPerSubject } from '@scs/ingest';
import { inferDatabase, type InferredDatabase } from '../links/index.ts';
import { declaredMatchRates } from '../links/match-rates.ts';
import { withSubjectOfTable } from '../links/person.ts';
import { planSnapshots } from '../links/snapshots.ts';
import type { Snapshots, StoredTable, TrialRecords, TrialSnapshot, TrialVault } from '../records.ts';
import { accountOf, type Account, type Loaded } from '../import/account.ts';
import { describedFile, isUnasked, isUndescribed } from '../import/described.ts';
import { importFile, type MappedFile } from '../import/import-file.ts';
import { byTable, openData, type OpenData } from '../import/layout.ts';
import { Mentions } from '../names/mentions.ts';
import { nearSubjectNotes } from '../files/near-subjects.ts';
import { Scratch } from '../files/scratch.ts';
import type { ReadOptions } from '../files/settings.ts';
import { withNotes } from '../files/sites.ts';
import { openSnapshot, tableWriter, writeRowForEach, writeSnapshot, type WrittenRecords } from '../files/snapshot.ts';

export interface FileOptions extends ReadOptions {
  /** Each is one Vault: a file, or a folder with a file for each table. */
  readonly data: readonly string[];
  /** The column that names the person, as COLUMN or TABLE.COLUMN. */
  readonly subject?: string | undefined;
  /** The column by which a join finds a person in several Vaults. */
  readonly identifier?: string | undefined;
  /**
   * All statements that will be asked. Only their tables and columns are loaded. Files with the
   * same columns are one table, unless this text reads them by their names.
   */
  readonly statement?: string | undefined;
  /** Makes the reading fail, and all later questions. */
  readonly signal?: AbortSignal | undefined;
}

export interface ReadFile {
  readonly path: string;
  readonly vault: string;
  readonly table: string;
  /** The column that names the person, if it has one. */
  readonly subject: string | undefined;
  readonly rows: number;
  readonly people: number;
}

export interface FileRecords extends TrialRecords, Account {
  /** The match rate of each link, in words. */
  readonly rates: readonly string[];
  readonly files: readonly ReadFile[];
  /** Notes on what was guessed, and those that an import would give. */
  readonly notes: readonly Note[];
  /** The snapshot of each Vault, by its name. It also runs plans other than SQL. */
  readonly snapshots: Snapshots;
  readonly stored: readonly StoredTable[];
}

interface MappedFiles extends Loaded, Partial<Pick<InferredDatabase, 'rates' | 'people'>> {
  readonly catalogue: Catalogue;
  readonly notes: readonly Note[];
}

const EMPTY: Catalogue = { domains: [], canonicalAttributes: [], queryAttributes: [] };

/** Makes a catalogue from the files themselves, in which every join is approved. */
const withCatalogue = ({ tables: inferred, notes, ...found }: InferredDatabase): MappedFiles => {
  const changes = inferred.map(({ definition }) => ({ kind: 'setTable', table: definition }) as const);
  const { catalogue, faults } = tryChanges(EMPTY, changes);
  if (faults[0])
    throw new ScsError(
      'CatalogueInvalid',
      `These files make no tables: ${faults[0].message}. Describe them with --catalogue.`,
    );
  return {
    ...found,
    unneededColumns: inferred.flatMap(({ unneeded }) => unneeded),
    catalogue,
    files: inferred.flatMap(({ definition, mappings, files }) =>
      mappings.map((mapping, f) => ({ file: files[f]!, domain: definition.name, mapping, isNoted: true })),
    ),
    notes: [...inferred.flatMap((table) => table.notes), ...notes],
  };
};

/** Gives each file its table and mapping, from the given catalogue or else by inference. */
const mappedFiles = async (
  scratch: Scratch,
  data: OpenData,
  mentions: Mentions,
  options: FileOptions,
): Promise<MappedFiles> => {
  const { catalogue, identifier } = options;
  const { files: opened, subject } = withSubjectOfTable(data.files, options.subject);
  if (!catalogue)
    return withCatalogue(await inferDatabase(scratch, byTable(opened, mentions), { subject, identifier, mentions }));
  const files = [];
  const unread = opened.filter((file) => isUndescribed(catalogue, file, opened));
  for (const file of opened)
    if (!unread.includes(file) && !isUnasked(catalogue, file, mentions))
      files.push(await describedFile(scratch, catalogue, file, subject));
  const notes = unread.map(({ name }) =>
    noteOf('table-left-out', `The table file has no table ${name}, so its file is left out.`, { table: name }),
  );
  return {
    catalogue,
    files,
    leftOut: unread.map(({ name }) => name),
    unneededColumns: [],
    notes: [...notes, ...files.flatMap((file) => file.notes)],
  };
};

const checkOneFilePerTable = (files: readonly MappedFile[]): void => {
  const [first, second] =
    [...Map.groupBy(files, ({ domain }) => domain).values()].find(({ length }) => length > 1) ?? [];
  if (first && second)
    throw new ScsError(
      'TableUnclear',
      `${first.file.path} and ${second.file.path} both hold ${first.domain}. A folder is one Vault, with one file for each table. Give each file its own --data.`,
    );
};

/**
 * Drops `one-per-subject` from tables that turn out to have more rows than people. An import may
 * find that two spellings of a name are one person.
 */
const withTrueRows = (catalogue: Catalogue, files: readonly ReadFile[]): Catalogue => ({
  ...catalogue,
  domains: catalogue.domains.map((domain) => {
    const { rows: kind, ...withMany } = domain;
    if (kind !== 'one-per-subject') return domain;
    return files.some(({ table, rows, people }) => table === domain.name && rows > people) ? withMany : domain;
  }),
});

const originOf = ({ file: { database, table, settings }, mapping }: MappedFile): StoredTable['origin'] =>
  database && { database, columns: table.columns, rows: table.rows, mapping, given: settings };

/** Imports all files, and opens a snapshot for each Vault. */
const importedVaults = async (
  scratch: Scratch,
  loaded: MappedFiles,
  options: FileOptions,
  closing: DisposableStack,
) => {
  const { catalogue, files: mapped } = loaded;
  const notes: Note[] = [];
  const files: ReadFile[] = [];
  const vaults: TrialVault[] = [];
  const stored: StoredTable[] = [];
  const snapshots = new Map<string, TrialSnapshot>();
  for (const [vault, vaultFiles] of Map.groupBy(mapped, ({ file }) => file.vault)) {
    checkOneFilePerTable(vaultFiles);
    const tables: Record<string, string> = {};
    let soleTable: WrittenRecords | undefined;
    for (const described of storedTables(catalogue)) {
      const mappedFile = vaultFiles.find(({ domain }) => domain === described.name);
      if (!mappedFile) continue;
      const { file, domain: table, mapping } = mappedFile;
      const hasOneRow = hasOneRowPerSubject(catalogue, table);
      const needsOneRow = hasOneRow && options.catalogue !== undefined;
      const isPlain = vaultFiles.length === 1 && !described.key && !described.owner && described.links.length === 0;
      const write = isPlain ? (hasOneRow ? writeRowForEach : writeSnapshot) : tableWriter(described, tables);
      const imported = await importFile(scratch, mappedFile, { catalogue, needsOneRow, write });
      const { rows, people, unowned } = imported;
      tables[table] = imported.path;
      stored.push({ vault, table, path: imported.path, origin: originOf(mappedFile) });
      if (isPlain) soleTable = imported;
      const subject = (described.owner ?? described.withoutPeople) ? undefined : mapping.subject;
      files.push({ path: file.path, vault, table, subject, rows, people });
      notes.push(...imported.notes.map((note) => prefixedNote(`${file.path}: `, note, { table, sites: [vault] })));
      if (unowned && described.owner)
        notes.push(
          noteOf(
            'rows-without-person',
            `${file.path}: ${formatNumber(unowned)} of the rows find no person in ${described.owner.table}, and are never used.`,
            { table, sites: [vault] },
          ),
        );
    }
    if (!soleTable) notes.push(...(await nearSubjectNotes(scratch, tables)));
    snapshots.set(
      vault,
      soleTable ? await openSnapshot(scratch, soleTable, closing) : planSnapshots(scratch, catalogue, tables, closing),
    );
    const subjects = `(SELECT DISTINCT subject FROM (${allRowsSql(tables)}) WHERE subject IS NOT NULL)`;
    vaults.push({
      vault,
      tables: Object.keys(tables),
      people: Math.max(
        loaded.people?.get(vault) ?? 0,
        soleTable?.people ?? Number(await scratch.sql.countRows(subjects)),
      ),
    });
  }
  return { files, vaults, stored, snapshots, notes };
};

/** Like `fileRecords`, with `mentions` in place of the statement. */
export const recordsFor = async (mentions: Mentions, options: FileOptions): Promise<FileRecords> => {
  using closing = new DisposableStack();
  const scratch = closing.use(await Scratch.open(options.signal));
  const data = await openData(scratch, options.data, { ...options, mentions, connections: closing });
  const explained = (cause: unknown): Promise<never> => Promise.reject(withNotes(cause, data.notes));
  const loaded = await mappedFiles(scratch, data, mentions, options).catch(explained);
  const { files, vaults, stored, snapshots, notes } = await importedVaults(scratch, loaded, options, closing).catch(
    explained,
  );
  const declared = options.catalogue && (await declaredMatchRates(scratch.sql, options.catalogue, stored));
  for (const site of data.sites.values()) site.closeWhenIdle?.();
  const open = closing.move();
  return {
    ...accountOf(data, loaded, !options.catalogue),
    catalogue: withTrueRows(loaded.catalogue, files),
    isDummy: false,
    files,
    rates: declared?.rates ?? loaded.rates ?? [],
    notes: distinctNotes([...data.notes, ...loaded.notes, ...notes, ...(declared?.notes ?? [])]),
    snapshots,
    stored,
    vaults: () => vaults,
    withSnapshots: (_, use) => use(snapshots, stored),
    [Symbol.dispose]: () => open.dispose(),
  };
};

/** The caller closes the records, which removes every copy. Throws ScsError. */
export const fileRecords = (options: FileOptions): Promise<FileRecords> =>
  recordsFor(new Mentions(options.statement, true), options);
