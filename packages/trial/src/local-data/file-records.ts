/**
 * Turns files into the Vaults of a trial. The files are only read.
 *
 *   sites.ts         each file of a Vault is a table, a part of one, or named with a reason
 *   layout.ts        opens the tables that the statement may need, and matches them across Vaults
 *   settings.ts      each file gets its part of the user's mappings
 *   ../links/        the tables and mappings, from the files; or described.ts, from a catalogue
 *   import-vault.ts  a Vault's staging checks every cell, and the executor gets the records
 *   other-rules.ts   stops if the Vaults' files hash an identifier by different rules
 */
import { tryChanges, type Catalogue } from '@scs/protocol/catalogue';
import { distinctNotes, mention, msg, noteOf, type Note } from '@scs/protocol/core';
import { ScsError } from '@scs/client/errors';
import { isCause } from '@scs/ingest';
import type { InferredTable } from '../infer/index.ts';
import { inferDatabase, type InferredDatabase } from '../links/index.ts';
import { declaredMatchRates } from '../links/match-rates.ts';
import { withSubjectOfTable } from '../links/person.ts';
import type { Snapshots, StoredTable, TrialRecords } from '../records.ts';
import { accountOf, type Account, type Loaded } from '../import/account.ts';
import { describedFile, isUnasked, isUndescribed } from '../import/described.ts';
import { byTable, openData, type OpenData } from '../import/layout.ts';
import { Mentions } from '../names/mentions.ts';
import { Scratch } from '../files/scratch.ts';
import type { ReadOptions } from '../files/settings.ts';
import { withNotes } from '../files/sites.ts';
import { withHeaviest } from './heaviest.ts';
import { importVault, type ImportedVault, type ReadFile } from './import-vault.ts';
import { otherHeadingsOf } from './other-headings.ts';
import { identifierSides, otherRulesNotes } from './other-rules.ts';
import { withUnshared } from './unshared.ts';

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

export interface FileRecords extends TrialRecords, Account {
  /** The match rate of each link, in words. */
  readonly rates: readonly string[];
  readonly files: readonly ReadFile[];
  /** Notes on what was guessed, and those that an import would give. */
  readonly notes: readonly Note[];
  /** The snapshot of each Vault, by its name. It also runs plans other than SQL. */
  readonly snapshots: Snapshots;
  readonly stored: readonly StoredTable[];
  /** By table and column: the inferred lists' values that few people have. */
  readonly rare?: ReadonlyMap<string, InferredTable['rare']> | undefined;
}

interface MappedFiles extends Loaded, Pick<FileRecords, 'rare'>, Partial<Pick<InferredDatabase, 'rates' | 'people'>> {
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
      msg`These files make no tables: ${faults[0].message}. Describe them with ${mention('catalogue')}.`,
    );
  return {
    ...found,
    unneededColumns: inferred.flatMap(({ unneeded }) => unneeded),
    catalogue,
    rare: new Map(inferred.map(({ definition, rare }) => [definition.name, rare])),
    files: inferred.flatMap(({ definition, mappings, files, notes: ofTable }) => {
      // Staging finds the other causes itself.
      const causes = ofTable.filter(({ code }) => code === 'date-order');
      return mappings.map((mapping, f) => ({
        file: files[f]!,
        domain: definition.name,
        mapping,
        isNoted: true,
        causes,
      }));
    }),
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

const importVaults = async (
  scratch: Scratch,
  loaded: MappedFiles,
  options: FileOptions & { readonly mentions: Mentions },
  closing: DisposableStack,
): Promise<ImportedVault[]> => {
  const { mentions } = options;
  const context = { scratch, catalogue: loaded.catalogue, isInferred: !options.catalogue, mentions, closing };
  const vaults: ImportedVault[] = [];
  for (const [vault, files] of Map.groupBy(loaded.files, ({ file }) => file.vault)) {
    const imported = await importVault(vault, files, context);
    // Inference has also counted the people of the tables that are not loaded.
    vaults.push({ ...imported, people: Math.max(loaded.people?.get(vault) ?? 0, imported.people) });
  }
  return vaults;
};

/** Like `fileRecords`, with `mentions` in place of the statement. */
export const recordsFor = async (mentions: Mentions, options: FileOptions): Promise<FileRecords> => {
  using closing = new DisposableStack();
  const scratch = closing.use(await Scratch.open(options.signal));
  const data = await openData(scratch, options.data, { ...options, mentions, connections: closing });
  const explainedBy = (notes: readonly Note[]) => (cause: unknown) => Promise.reject(withNotes(cause, notes));
  const loaded = await mappedFiles(scratch, data, mentions, options).catch(explainedBy(data.notes));
  const sides = await identifierSides(scratch.sql, loaded.catalogue, loaded.files, mentions).catch(
    explainedBy(data.notes),
  );
  // From here on the gate has judged the causes: it lists them in a refusal, or the mapping accepts them.
  const withoutCauses = (notes: readonly Note[]): Note[] => notes.filter((note) => !isCause(note));
  const imported = await importVaults(scratch, loaded, { ...options, mentions }, closing).catch(
    explainedBy(withoutCauses(data.notes)),
  );

  const files = imported.flatMap((vault) => vault.files);
  const stored = imported.flatMap((vault) => vault.stored);
  const missedMatches = await otherRulesNotes(scratch.sql, sides, stored, !options.catalogue);
  const notes = [...imported.flatMap((vault) => vault.notes), ...missedMatches];
  const snapshots = new Map(imported.map(({ vault, snapshot }) => [vault, snapshot]));
  const vaults = imported.map(({ vault, tables, people, outside }) => ({ vault, tables, people, outside }));
  const declared = options.catalogue && (await declaredMatchRates(scratch.sql, options.catalogue, stored));
  for (const site of data.sites.values()) site.closeWhenIdle?.();
  const catalogue = withTrueRows(loaded.catalogue, files);
  const described = options.catalogue
    ? catalogue
    : await withHeaviest(scratch.sql, await withUnshared(scratch.sql, catalogue, stored), stored);
  const { identifier } = options;
  const open = closing.move();
  return {
    ...accountOf(data, loaded, !options.catalogue),
    ...(identifier && { otherHeadings: (statement: string) => otherHeadingsOf(data.files, identifier, statement) }),
    catalogue: described,
    rare: loaded.rare,
    isDummy: false,
    files,
    rates: declared?.rates ?? loaded.rates ?? [],
    notes: distinctNotes([...withoutCauses([...data.notes, ...loaded.notes]), ...notes, ...(declared?.notes ?? [])]),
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
