/**
 * Describes tables from their files, for `try` and `table new` (ADR 0118). A proposal becomes
 * public, so it holds no value of fewer than `minimumPeople` people.
 */
import { parseWithSchema, ScsError } from '@scs/client/core';
import {
  deletionNote,
  examplesOf,
  INSTANT_TYPE,
  isDeletionName,
  isPresent,
  problemOf,
  rowsOf,
  settingText,
  sqlNameOf,
} from '@scs/ingest';
import { groupNames, isWithoutPeople, type IdentifierDefinition, type TableDefinition } from '@scs/protocol/catalogue';
import { Mapping } from '@scs/protocol/resources';
import { Sample, type Profiled, type SourceFile, type Sql } from '@scs/vault/staging';
import { inferColumn } from './column.ts';
import { columnCalled, headingsOf, layoutNotes, tableColumns, type TableColumn } from './headings.ts';
import { identifierKind, identifierSpelling } from './identifier.ts';
import type { Evidence, InferredColumn } from './inferred-column.ts';
import { peopleOf } from './subject.ts';
import { proposedRowLimit } from './row-limit.ts';

const DEFAULT_MINIMUM_PEOPLE = 10;
/** It is the same for all tables, so that a trial says it once. */
const SAMPLED = 'The types, lists and ranges of a long file follow a sample of its rows.';

type RowSource = Pick<Sql, 'rows'>;
export interface TableFiles {
  readonly name: string;
  /** Each file is that of one Vault. */
  readonly files: readonly SourceFile[];
  /** Such a table is disclosed, so even a value of one row may be listed. */
  readonly withoutPeople?: boolean;
  /** Gives the columns of keys and links the type that these need. */
  readonly retyped?: (name: string, inferred: InferredColumn) => InferredColumn;
}
export interface InferenceOptions {
  /** With several tables, one that lacks this column has its subject guessed. */
  readonly subject?: string | undefined;
  readonly identifier?: string | undefined;
  /** A column that this text names is not left out for holding names or addresses. */
  readonly statement?: string | undefined;
  readonly minimumPeople?: number | undefined;
  /** The description is to become public, so a mere `id` is not taken for the person. */
  readonly isProposal?: boolean;
}
export interface InferredTable {
  readonly definition: TableDefinition;
  /** There is one for each file. Its attributes are those that an import can't read unaided. */
  readonly mappings: readonly Mapping[];
  /** Whole sentences about what was guessed, left out or not listed. */
  readonly notes: readonly string[];
  /** Whether it follows all rows, and not a sample. */
  readonly isWhole: boolean;
}
interface Described extends Evidence, InferredColumn {
  readonly identifier?: IdentifierDefinition;
}

/** PostgreSQL reserves these words, and people like them as headings. */
const RESERVED = /^(group|order|user|end|from|to|table|column|default|desc|case|when|limit|offset|check|left|right)$/;

const asIdentifier = ({ name, written, values }: Evidence): Omit<Described, keyof Evidence> => {
  const cells = written.map((_, file) =>
    values
      .filter(({ rowsByFile }) => rowsByFile[file])
      .slice(-100)
      .map(({ value }) => value),
  );
  const kind = identifierKind(name, cells.flat());
  const spellings = written.map(({ given, cells: examples }, file) =>
    given.hashed ? {} : identifierSpelling(kind, [...examples, ...cells[file]!]),
  );
  const notes = spellings.some(({ hashed }) => hashed) ? ['is read as hashes by the rules of UID2'] : [];
  return { identifier: { name, form: { kind } }, spellings, notes };
};

/** Where no row is a person, the heading `name` is no sign of people's names. */
const asOfThings = (column: Evidence): Evidence => (column.name === 'name' ? { ...column, heading: 'label' } : column);

const evidenceOf = (
  sample: Sample,
  files: readonly SourceFile[],
  columns: readonly Profiled<TableColumn>[],
  { minimumPeople = DEFAULT_MINIMUM_PEOPLE, statement = '', isProposal = false }: InferenceOptions,
): readonly Evidence[] => {
  const habits = files.map((_, file) => sample.habitsOf(file, columns));
  const asked = new Set(statement.toLowerCase().match(/[\p{L}\p{M}\d_]+/gu));
  return columns.map(({ profile, ...column }) => {
    // Every table has a column `subject`, so one with another meaning needs another name.
    const name = column.name === 'subject' ? 'subject_value' : column.name;
    const written = files.map(({ path }, file) => {
      const { name: heading = column.heading, type = 'VARCHAR', given = {} } = column.inFiles[file] ?? {};
      return { path, name, heading, type, given, cells: examplesOf(profile, file), habits: habits[file]! };
    });
    const isWanted = asked.has(name.toLowerCase()) || column.inFiles.some((own) => own?.given ?? own?.expression);
    return { ...column, ...profile, name, written, minimumPeople, isProposal, isWanted };
  });
};

/** Whether each of so many rows has one of the column's few values, whatever a mapping does. */
const isNeverNull = ({ rule, values, inFiles }: Described, rows: number): boolean => {
  if (!rule || groupNames(rule).length === 0 || inFiles.some((own) => !own || own.given)) return false;
  return rowsOf(values.filter(({ value }) => isPresent(value))) === rows;
};

const mappingOf = (
  { settings }: SourceFile,
  file: number,
  subject: TableColumn,
  columns: readonly Described[],
): Mapping => {
  const attributes = columns.flatMap(({ name, inFiles, spellings }) => {
    const own = inFiles[file];
    const entry = { ...own?.given, ...spellings?.[file] };
    if (!own || (sqlNameOf(own.name) === name && Object.keys(entry).length === 0)) return [];
    return { ...entry, attribute: name, column: own.name };
  });
  const hasInstants = columns.some(({ inFiles }) => inFiles[file]?.type === INSTANT_TYPE || inFiles[file]?.isInt96);
  const mapping = {
    ...(hasInstants && { timeZone: 'UTC' }),
    ...settings,
    subject: subject.inFiles[file]?.name,
    attributes,
  };
  return parseWithSchema(Mapping, mapping, 'The inferred mapping', 'MappingInvalid');
};

const notesOf = (
  { name, heading, inFiles, notes, rule }: Described,
  files: readonly SourceFile[],
): readonly string[] => {
  const isHandled = ({ settings: { deleted, where } }: SourceFile): boolean =>
    deleted !== undefined || where?.some(({ column }) => isDeletionName(column)) === true;
  const lacking = files.filter((_, file) => !inFiles[file]).map(({ path }) => path);
  const absent = `is not in ${lacking.join(' or ')}, and is NULL there; if it has another heading, give the mapping ${settingText(name, 'HEADING', {})}`;
  const own = [
    ...(sqlNameOf(heading) === name ? [] : [`is called ${name}`]),
    ...(lacking.length > 0 ? [absent] : []),
    ...(isDeletionName(heading) && !files.every(isHandled) ? [deletionNote(heading)] : []),
  ];
  return [
    ...[...notes, ...(rule ? own : [])].map((note) => `Column ${heading} ${note}.`),
    ...(rule && RESERVED.test(name) ? [`SQL reserves the word ${name}, so write the column as "${name}".`] : []),
  ];
};

const inferTable = async (
  sql: RowSource,
  { name, files, withoutPeople, retyped = (_, inferred) => inferred }: TableFiles,
  options: InferenceOptions,
): Promise<InferredTable> => {
  const paths = files.map(({ path }) => path).join(' and ');
  const all = tableColumns(files);
  const problemIn = ({ inFiles }: TableColumn): string | undefined =>
    inFiles.map((own) => own && problemOf(own)).find(Boolean);
  const readable = all.filter((column) => !problemIn(column));
  if (readable.length === 0) throw new ScsError('NoRecords', `No column of ${paths} has a heading and can be read.`);
  await using sample = await Sample.of(sql, files, readable);
  const empty = files.find((_, i) => sample.rows[i] === 0);
  if (empty)
    throw new ScsError(
      'NoRecords',
      `${empty.path} has headings and no rows. Export it again, or leave it out.${layoutNotes([empty])}`,
    );

  const found = await peopleOf(sample, files, readable, options.subject, options.isProposal);
  const { subject, columns, hasOneRowEach, notes: ofPeople } = found;
  const { minimumPeople = DEFAULT_MINIMUM_PEOPLE } = options;
  const heaviest = hasOneRowEach || withoutPeople ? [] : await sample.mostRowsBy(subject, minimumPeople);
  const maxRows = proposedRowLimit(heaviest, minimumPeople);
  const matched = options.identifier === undefined ? undefined : columnCalled(columns, options.identifier);
  const others = columns.filter((column) => column !== subject || column === matched);
  const listing = withoutPeople && sample.isWhole ? { ...options, minimumPeople: 1 } : options;
  const described = evidenceOf(sample, files, others, listing).map((column, i): Described => ({
    ...column,
    ...(others[i] === matched
      ? asIdentifier(column)
      : retyped(column.name, inferColumn(withoutPeople ? asOfThings(column) : column))),
  }));

  const kept = described.filter((column) => column.rule ?? column.identifier);
  const identifiers = kept.flatMap((column) => column.identifier ?? []);
  const rows = sample.rows.reduce((a, b) => a + b);
  const hasMarkers = files.some(({ settings }) => settings.missing);
  const filled = kept.filter((column) => sample.isWhole && !withoutPeople && !hasMarkers && isNeverNull(column, rows));
  // A proposal also binds later deliveries and other sites, so its author decides.
  const declared = options.isProposal ? [] : filled;
  const advice = `No row lacks ${filled.map((column) => column.name).join(', ')}. If that holds at every site, give each nullable: false, so that answers need no cell for NULL.`;
  const notes = [
    ...ofPeople,
    ...all.filter(problemIn).map((column) => `Column ${column.heading} is left out: it ${problemIn(column)}.`),
    ...described.flatMap((column) => notesOf(column, files)),
    ...(sample.isWhole ? [] : [SAMPLED]),
    ...(filled.length > declared.length ? [advice] : []),
  ];
  if (kept.length === 0)
    throw new ScsError('NoRecords', [`Beside the person, ${paths} has no column to ask about.`, ...notes].join(' '));
  return {
    definition: {
      name,
      ...(hasOneRowEach && { rows: 'one-per-subject' }),
      ...(maxRows && { maxRows }),
      ...(withoutPeople && { rows: 'without-people' }),
      ...(subject.name !== 'subject' && subject !== matched && { subject: subject.name }),
      columns: kept.flatMap((column) =>
        column.rule
          ? { name: column.name, derivation: column.rule, ...(declared.includes(column) && { nullable: false }) }
          : [],
      ),
      ...(identifiers.length > 0 && { identifiers }),
    },
    mappings: files.map((file, i) => mappingOf(file, i, subject, kept)),
    notes,
    isWhole: sample.isWhole,
  };
};

/** Each table may be read with the later ones, and matched with them across Vaults. */
const withJoins = (table: InferredTable, later: readonly InferredTable[]): InferredTable => {
  const { definition } = table;
  if (isWithoutPeople(definition)) return table;
  const others = later.map((other) => other.definition).filter((other) => !isWithoutPeople(other));
  const matching = others.filter(({ identifiers }) => identifiers).map(({ name }) => name);
  const identifiers = definition.identifiers?.map((identifier) => ({
    ...identifier,
    ...(matching.length > 0 && { joins: matching }),
  }));
  return {
    ...table,
    definition: {
      ...definition,
      ...(others.length > 0 && { joins: others.map(({ name }) => name) }),
      ...(identifiers && { identifiers }),
    },
  };
};

/** Returns the tables in the given order. Throws ScsError. */
export const inferTables = async (
  sql: RowSource,
  tables: readonly TableFiles[],
  options: InferenceOptions = {},
): Promise<readonly InferredTable[]> => {
  const columns = tables.flatMap(({ files }) => tableColumns(files));
  for (const option of ['subject', 'identifier'] as const) {
    const wanted = options[option];
    if (wanted !== undefined && !columnCalled(columns, wanted))
      throw new ScsError(
        'ColumnMissing',
        `--${option} names ${wanted}, but the columns are ${headingsOf(columns)}.${layoutNotes(tables.flatMap(({ files }) => files))}`,
      );
  }
  const inferred: InferredTable[] = [];
  for (const table of tables) inferred.push(await inferTable(sql, table, options));
  return inferred.map((table, i) => withJoins(table, inferred.slice(i + 1)));
};
