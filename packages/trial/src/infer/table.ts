/**
 * Infers one table from its files: profiles the columns, gives each a type, and writes the table's
 * definition and each file's mapping. A trial uses these at once. A proposal (`table new`) becomes
 * public and also binds later rows, so it assumes less.
 */
import { prefixedNote, type Note } from '@scs/protocol/core';
import { parseWithSchema, ScsError } from '@scs/client/core';
import { examplesOf, INSTANT_TYPE, isPresent, problemOf, rowsOf, sqlNameOf, type Habits } from '@scs/ingest';
import { groupNames, type ColumnDefinition, type TableDefinition } from '@scs/protocol/catalogue';
import { Mapping } from '@scs/protocol/resources';
import type { Profiled, SourceFile, Sql } from '@scs/ingest/staging';
import { columnCalled, tableColumns, type TableColumn } from '../names/headings.ts';
import type { Mentions } from '../names/mentions.ts';
import { inferColumn } from './column.ts';
import { asDeclared } from './declared.ts';
import type { InferredIdentifier } from './identifier.ts';
import type { DescribedColumn, Evidence, InferredColumn } from './inferred-column.ts';
import {
  columnNotes,
  neverNullNote,
  proposalNotes,
  rareInnerNotes,
  sampleNote,
  unnamedRowsNote,
  unreadableNote,
} from './notes.ts';
import { personalByContent, personalByHeading } from './personal.ts';
import { profilesOf, type Profiles } from './profiles.ts';
import { proposedRowLimit } from './row-limit.ts';

const DEFAULT_MINIMUM_PEOPLE = 10;
const SUBJECT_AS_KEY = 'subject_as_key';

export type RowSource = Pick<Sql, 'rows'>;
export interface TableFiles {
  readonly name: string;
  /** Each file is that of one Vault. */
  readonly files: readonly SourceFile[];
  /** Such a table is disclosed, so even a value of one row may be listed. */
  readonly withoutPeople?: boolean;
  /** The columns of its key and links, which every statement needs. */
  readonly keys?: readonly string[];
  /** The identifier that `--identifier` names, as all tables have it. */
  readonly identifier?: InferredIdentifier | undefined;
  /** Gives the columns of keys and links the type that these need. */
  readonly retyped?: (name: string, inferred: InferredColumn) => InferredColumn;
}
export interface InferenceOptions {
  /** With several tables, one that lacks this column has its subject guessed. */
  readonly subject?: string | undefined;
  readonly identifier?: string | undefined;
  /** A column that the statement names is not left out for holding names or addresses. */
  readonly mentions?: Mentions | undefined;
  readonly minimumPeople?: number | undefined;
  /** The description is to become public, so a mere `id` is not taken for the person. */
  readonly isProposal?: boolean;
}
export interface InferredTable {
  readonly definition: TableDefinition;
  /** One mapping for each file. It lists only the columns that need renaming or settings. */
  readonly mappings: readonly Mapping[];
  /** Whole sentences about what was guessed, left out or not listed. */
  readonly notes: readonly Note[];
  /** The columns that the statement does not need. */
  readonly unneeded: readonly string[];
  /** By column: the listed values that few people have. */
  readonly rare: ReadonlyMap<string, readonly string[]>;
}

/** The results from which a table's definition and notes are written. */
interface Findings {
  readonly profiles: Profiles;
  /** All profiled columns, including those that are left out. */
  readonly described: readonly DescribedColumn[];
  readonly kept: readonly DescribedColumn[];
  /** The kept columns that have a value in every row. */
  readonly neverNull: readonly DescribedColumn[];
}

/** Says why one of the files can't give the column. */
const problemIn = ({ inFiles }: TableColumn): string | undefined =>
  inFiles.map((own) => own && problemOf(own)).find(Boolean);

/** The column that `--identifier` names, by which a join finds a person in several Vaults. */
const identifierAmong = (columns: readonly TableColumn[], { identifier }: InferenceOptions): TableColumn | undefined =>
  identifier === undefined ? undefined : columnCalled(columns, identifier);

const evidenceOf = (
  { profile, ...column }: Profiled<TableColumn>,
  files: readonly SourceFile[],
  habits: readonly Habits[],
  { minimumPeople = DEFAULT_MINIMUM_PEOPLE, mentions, isProposal = false }: InferenceOptions,
): Evidence => {
  // Every table has a column `subject`, so one with another meaning needs another name.
  const name = column.name === 'subject' ? 'subject_value' : column.name;
  const written = files.map(({ path }, file) => {
    const { name: heading = column.heading, type = 'VARCHAR', given = {} } = column.inFiles[file] ?? {};
    return { path, name, heading, type, given, cells: examplesOf(profile, file), habits: habits[file]! };
  });
  const isPersonal = personalByHeading(column.heading)?.isLeftOut || personalByContent(profile.values)?.isLeftOut;
  const isMapped = column.inFiles.some((source) => source?.given ?? source?.expression);
  const isWanted = (isPersonal && mentions?.names(name)) || isMapped;
  return { ...column, ...profile, name, written, minimumPeople, isProposal, isWanted };
};

const asIdentifier = ({ name }: Evidence, { files, identifier }: TableFiles): Omit<DescribedColumn, keyof Evidence> => {
  const readings = files.map((file) => identifier!.readings.get(file));
  return {
    identifier: { name, form: identifier!.form },
    spellings: readings.map((reading) => reading?.spelling ?? {}),
    notes: files.flatMap(({ path }, i) => readings[i]?.doubts.map((doubt) => prefixedNote(`of ${path} `, doubt)) ?? []),
  };
};

/**
 * Prepares a column of a table without people, whose values count as disclosed. The heading `name`
 * is replaced, so that inference does not take it for people's names.
 */
const asDisclosed = (column: Evidence): Evidence => ({
  ...column,
  isDisclosed: true,
  ...(column.name === 'name' && { heading: 'label' }),
});

/** Infers a type from the values, and fits it to the table's links and to a declared type. */
const inferType = (column: Evidence, { files, withoutPeople, keys = [], retyped }: TableFiles): InferredColumn => {
  const byValues = inferColumn(withoutPeople ? asDisclosed(column) : column);
  const inferred = retyped ? retyped(column.name, byValues) : byValues;
  const timeZone = files.map(({ settings }) => settings.timeZone).find(Boolean);
  // A proposal would add the declared decimal places. A key is treated as in a trial instead,
  // because both ends of a link must be stored alike.
  return asDeclared(keys.includes(column.name) ? { ...column, isProposal: false } : column, inferred, timeZone);
};

const describeColumns = (
  table: TableFiles,
  { columns, habits, isWhole }: Profiles,
  options: InferenceOptions,
): DescribedColumn[] => {
  const identifier = identifierAmong(columns, options);
  const mayListAllValues = table.withoutPeople && isWhole;
  const columnOptions = mayListAllValues ? { ...options, minimumPeople: 1 } : options;
  return columns.map((column) => {
    // The identifier is always read. Asking whether it is named would only keep other statements from this load.
    const ownOptions = column === identifier ? { ...columnOptions, mentions: undefined } : columnOptions;
    const evidence = evidenceOf(column, table.files, habits, ownOptions);
    const inferred = column === identifier ? asIdentifier(evidence, table) : inferType(evidence, table);
    return { ...evidence, ...inferred };
  });
};

/**
 * An inner object of JSON may have ids as its keys. A proposal would publish each as the name of a
 * column, so it leaves out the inner columns that few people have, unless the mapping names them.
 */
const rareInnerColumns = ({ columns, rows }: Profiles, minimumPeople: number): TableColumn[] =>
  columns.filter(({ inFiles, profile }) => {
    if (!inFiles.some((source) => source?.isInner) || inFiles.some((source) => source?.given)) return false;
    const present = profile.values.filter(({ value }) => value !== '');
    const people = present.reduce((sum, value) => sum + value.people, 0);
    // In a short example file, every column has few people.
    return people < minimumPeople && 2 * rowsOf(present) < rows;
  });

const keptColumns = (
  { files }: TableFiles,
  described: readonly DescribedColumn[],
  subject: TableColumn,
  { isProposal }: InferenceOptions,
): DescribedColumn[] => {
  const kept = described.filter((column) => column.rule ?? column.identifier);
  const eachFileHasColumn = files.every((_, file) => kept.some(({ rule, inFiles }) => rule && inFiles[file]));
  if (eachFileHasColumn || isProposal) return kept;
  // A table needs a column. So for a file with nothing but names, a trial adds the person as a key.
  const rule = { kind: 'key', from: SUBJECT_AS_KEY } as const;
  return [...kept, { ...subject, values: [], name: SUBJECT_AS_KEY, rule, notes: [] }];
};

/**
 * Finds the columns with a list of values that are filled in every row. Columns with settings from
 * the user's mapping are skipped, since a mapping may turn cells into NULL.
 */
const neverNullColumns = (
  { files }: TableFiles,
  kept: readonly DescribedColumn[],
  { rows, isWhole }: Profiles,
): DescribedColumn[] => {
  const hasMissingMarkers = files.some(({ settings }) => settings.missing?.length);
  if (!isWhole || hasMissingMarkers) return [];
  return kept.filter(({ rule, values, inFiles }) => {
    if (!rule || groupNames(rule).length === 0) return false;
    const isAbsentOrMapped = inFiles.some((source) => !source || source.given);
    return !isAbsentOrMapped && rowsOf(values.filter(({ value }) => isPresent(value))) === rows;
  });
};

const columnDefinitions = ({ kept, neverNull }: Findings, { isProposal }: InferenceOptions): ColumnDefinition[] => {
  const definitions: ColumnDefinition[] = [];
  for (const column of kept) {
    const { name, rule, declared, hints } = column;
    if (!rule) continue;
    const definition: ColumnDefinition = { name, derivation: rule, ...declared, ...hints };
    // A proposal also binds later deliveries and other sites, so its author decides.
    if (!isProposal && neverNull.includes(column)) definition.nullable = false;
    definitions.push(definition);
  }
  return definitions;
};

const definitionOf = (
  { name, withoutPeople }: TableFiles,
  findings: Findings,
  options: InferenceOptions,
): TableDefinition => {
  const { subject, columns, hasOneRowEach, heaviest } = findings.profiles;
  const { minimumPeople = DEFAULT_MINIMUM_PEOPLE } = options;
  const maxRows = hasOneRowEach || withoutPeople ? undefined : proposedRowLimit(heaviest, minimumPeople);
  const subjectHasOwnName = subject.name !== 'subject' && subject.name !== identifierAmong(columns, options)?.name;
  const identifiers = findings.kept.flatMap((column) => column.identifier ?? []);
  return {
    name,
    ...(hasOneRowEach && { rows: 'one-per-subject' }),
    ...(maxRows && { maxRows }),
    ...(withoutPeople && { rows: 'without-people' }),
    ...(subjectHasOwnName && { subject: subject.name }),
    columns: columnDefinitions(findings, options),
    ...(identifiers.length > 0 && { identifiers }),
  };
};

/** Writes the mapping of the table's file number `file`. */
const mappingOf = (
  { settings }: SourceFile,
  file: number,
  { kept, profiles }: Findings,
  { isProposal }: InferenceOptions,
): Mapping => {
  const attributes = kept.flatMap(({ name, inFiles, spellings }) => {
    const source = inFiles[file];
    if (!source) return [];
    const spelling = { ...source.given, ...spellings?.[file] };
    const isReadUnaided = sqlNameOf(source.name) === name && Object.keys(spelling).length === 0;
    return isReadUnaided ? [] : { ...spelling, attribute: name, column: source.name };
  });
  const hasInstants = kept.some(({ inFiles }) => inFiles[file]?.type === INSTANT_TYPE || inFiles[file]?.isInt96);
  const fields = {
    ...(hasInstants && { timeZone: 'UTC' }),
    ...settings,
    subject: profiles.subject.inFiles[file]?.name,
    attributes,
  };
  const mapping = parseWithSchema(Mapping, fields, 'The inferred mapping', 'MappingInvalid');
  return isProposal && profiles.hasUnnamedRows ? { ...mapping, unmatched: 'skip' } : mapping;
};

const tableNotes = (
  files: readonly SourceFile[],
  allColumns: readonly TableColumn[],
  { profiles, described, kept, neverNull }: Findings,
  { isProposal }: InferenceOptions,
): Note[] => {
  const notes = [...profiles.notes];
  if (isProposal && profiles.hasUnnamedRows) notes.push(unnamedRowsNote(profiles.subject));
  if (isProposal) notes.push(...proposalNotes(kept));
  for (const column of allColumns) {
    const problem = problemIn(column);
    if (problem) notes.push(unreadableNote(column, problem));
  }
  for (const column of described) notes.push(...columnNotes(column, files));
  if (!profiles.isWhole) notes.push(sampleNote());
  if (isProposal && neverNull.length > 0) notes.push(neverNullNote(neverNull));
  return notes;
};

/** `isAsked` says whether the user's statement needs a column. Throws ScsError. */
export const inferTable = async (
  sql: RowSource,
  table: TableFiles,
  options: InferenceOptions,
  isAsked: (column: TableColumn) => boolean,
): Promise<InferredTable> => {
  const { files, keys = [] } = table;
  const allColumns = tableColumns(files);
  const readable = allColumns.filter((column) => !problemIn(column));
  if (readable.length === 0) {
    const paths = files.map(({ path }) => path).join(' and ');
    throw new ScsError('NoRecords', `No column of ${paths} has a heading and can be read.`);
  }

  const { minimumPeople = DEFAULT_MINIMUM_PEOPLE, identifier } = options;
  const identifierName = identifier && columnCalled(readable, identifier)?.name;
  const isNeeded = (column: TableColumn): boolean =>
    keys.includes(column.name) || column.name === identifierName || isAsked(column);
  const profiles = await profilesOf(sql, files, readable, { ...options, minimumPeople, isNeeded });

  const mayHideNames = options.isProposal && !table.withoutPeople;
  const rare = (mayHideNames ? rareInnerColumns(profiles, minimumPeople) : []).filter(
    ({ name }) => !keys.includes(name) && name !== identifierName,
  );
  const common = profiles.columns.filter((column) => !rare.includes(column));
  const described = describeColumns(table, { ...profiles, columns: common }, options);
  const kept = keptColumns(table, described, profiles.subject, options);
  const findings = { profiles, described, kept, neverNull: neverNullColumns(table, kept, profiles) };
  return {
    definition: definitionOf(table, findings, options),
    mappings: files.map((file, i) => mappingOf(file, i, findings, options)),
    notes: [...tableNotes(files, allColumns, findings, options), ...rareInnerNotes(rare, minimumPeople)],
    unneeded: readable
      .filter((column) => column.name !== profiles.subject.name && !isNeeded(column))
      .map((column) => column.name),
    rare: new Map(kept.flatMap(({ name, rare }) => (rare ? [[name, rare]] : []))),
  };
};
