/**
 * Describes tables from their files, for `try` and `table new` (ADR 0118). A proposal becomes
 * public, so it holds no value of fewer than `minimumPeople` people.
 */
import { noteOf, textsOf, type Note } from '@scs/protocol/core';
import { parseWithSchema, ScsError } from '@scs/client/core';
import {
  deletionNote,
  examplesOf,
  INSTANT_TYPE,
  isCurrencyName,
  isDeletionName,
  isPresent,
  problemOf,
  rowsOf,
  settingText,
  sqlNameOf,
  type Habits,
} from '@scs/ingest';
import {
  mayBeMoney,
  groupNames,
  isWithoutPeople,
  type IdentifierDefinition,
  type TableDefinition,
} from '@scs/protocol/catalogue';
import { Mapping } from '@scs/protocol/resources';
import { withFormatErrors, type Profiled, type SourceFile, type Sql } from '@scs/ingest/staging';
import { Mentions } from '../names/mentions.ts';
import { columnNeed } from '../files/needed-columns.ts';
import { inFile } from '../files/scratch.ts';
import { inferColumn } from './column.ts';
import { asDeclared } from './declared.ts';
import { columnCalled, headingsOf, layoutNotes, tableColumns, type TableColumn } from '../names/headings.ts';
import { identifierKind, identifierSpelling } from './identifier.ts';
import type { Evidence, InferredColumn } from './inferred-column.ts';
import { personalByContent, personalByHeading } from './personal.ts';
import { profilesOf } from './profiles.ts';
import { proposedRowLimit } from './row-limit.ts';

const DEFAULT_MINIMUM_PEOPLE = 10;
const STAND_IN = 'subject_as_key';
const SAMPLED = 'The types, lists and ranges of a long file follow a sample of its rows.';

type RowSource = Pick<Sql, 'rows'>;
export interface TableFiles {
  readonly name: string;
  /** Each file is that of one Vault. */
  readonly files: readonly SourceFile[];
  /** Such a table is disclosed, so even a value of one row may be listed. */
  readonly withoutPeople?: boolean;
  /** The columns of its key and links, which every statement needs. */
  readonly keys?: readonly string[];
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
  /** There is one for each file. Its attributes are those that an import can't read unaided. */
  readonly mappings: readonly Mapping[];
  /** Whole sentences about what was guessed, left out or not listed. */
  readonly notes: readonly Note[];
  /** The columns that the statement does not need. */
  readonly unneeded: readonly string[];
}
interface Described extends TableColumn, Pick<Evidence, 'values'>, InferredColumn {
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
  const notes = spellings.some(({ hashed }) => hashed)
    ? [noteOf('read-as-hashes', 'is read as hashes by the rules of UID2')]
    : [];
  return { identifier: { name, form: { kind } }, spellings, notes };
};

/** Where no row is a person, the heading `name` is no sign of people's names. */
const asOfThings = (column: Evidence): Evidence => ({
  ...column,
  isDisclosed: true,
  ...(column.name === 'name' && { heading: 'label' }),
});

const evidenceOf = (
  habits: readonly Habits[],
  files: readonly SourceFile[],
  columns: readonly Profiled<TableColumn>[],
  { minimumPeople = DEFAULT_MINIMUM_PEOPLE, mentions, isProposal = false }: InferenceOptions,
): readonly Evidence[] =>
  columns.map(({ profile, ...column }) => {
    // Every table has a column `subject`, so one with another meaning needs another name.
    const name = column.name === 'subject' ? 'subject_value' : column.name;
    const written = files.map(({ path }, file) => {
      const { name: heading = column.heading, type = 'VARCHAR', given = {} } = column.inFiles[file] ?? {};
      return { path, name, heading, type, given, cells: examplesOf(profile, file), habits: habits[file]! };
    });
    const isPersonal = [personalByHeading(column.heading), personalByContent(profile.values)].some(
      (one) => one?.isLeftOut,
    );
    const isWanted =
      (isPersonal && mentions?.names(name)) || column.inFiles.some((own) => own?.given ?? own?.expression);
    return { ...column, ...profile, name, written, minimumPeople, isProposal, isWanted };
  });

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

const notesOf = ({ name, heading, inFiles, notes, rule }: Described, files: readonly SourceFile[]): readonly Note[] => {
  const isHandled = ({ settings: { deleted, where } }: SourceFile): boolean =>
    deleted !== undefined || where?.some(({ column }) => isDeletionName(column)) === true;
  const lacking = files.filter((_, file) => !inFiles[file]).map(({ path }) => path);
  const absent = noteOf(
    'column-not-in-file',
    `is not in ${lacking.join(' or ')}, and is NULL there; if it has another heading, give the mapping ${settingText(name, 'HEADING', {})}`,
  );
  const about = { columns: [...new Set([heading, name])] };
  const own = [
    ...(sqlNameOf(heading) === name ? [] : [noteOf('column-renamed', `is called ${name}`)]),
    ...(lacking.length > 0 ? [absent] : []),
    ...(isDeletionName(heading) && !files.every(isHandled)
      ? [noteOf('deletions-unmapped', deletionNote(heading))]
      : []),
  ];
  return [
    ...[...notes, ...(rule ? own : [])].map(({ code, text }) => noteOf(code, `Column ${heading} ${text}.`, about)),
    ...(rule && RESERVED.test(name)
      ? [
          noteOf('reserved-word', `SQL reserves the word ${name}, so write the column as "${name}".`, {
            columns: [name],
          }),
        ]
      : []),
  ];
};

/** A trial says these things beside an answer, and only if they concern it. */
const proposalNotes = (columns: readonly Described[]): Note[] => {
  const amounts = columns.filter(
    ({ name, rule }) =>
      (rule?.kind === 'number' || rule?.kind === 'listedNumbers') && mayBeMoney(name, 'places' in rule),
  );
  return columns.flatMap(({ name, heading, values, hints }) => {
    const about = { columns: [heading] };
    if (hints?.period)
      return noteOf(
        'read-as-periods',
        `Column ${heading} has ${hints.period}s. If other days may follow, remove its period, or each counts as the first of its ${hints.period}.`,
        about,
      );
    const hasCurrencies = isCurrencyName(heading) && new Set(values.map(({ value }) => value.toUpperCase())).size > 1;
    if (!hasCurrencies || !amounts[0] || amounts.some((amount) => amount.name === name)) return [];
    return noteOf(
      'several-currencies',
      `Column ${heading} names several currencies, so a sum of ${amounts[0].name} must group or filter by ${name}. Or convert the amounts by mapping.computed.`,
      about,
    );
  });
};

/** A table needs a column, so a trial gives one of names only its person again, as a key. */
const asStandIn = (subject: TableColumn): Described => ({
  ...subject,
  values: [],
  name: STAND_IN,
  rule: { kind: 'key', from: STAND_IN },
  notes: [],
});

const inferTable = async (
  sql: RowSource,
  { name, files, withoutPeople, keys = [], retyped = (_, inferred) => inferred }: TableFiles,
  options: InferenceOptions,
  isAsked: (column: TableColumn) => boolean,
): Promise<InferredTable> => {
  const paths = files.map(({ path }) => path).join(' and ');
  const all = tableColumns(files);
  const problemIn = ({ inFiles }: TableColumn): string | undefined =>
    inFiles.map((own) => own && problemOf(own)).find(Boolean);
  const readable = all.filter((column) => !problemIn(column));
  if (readable.length === 0) throw new ScsError('NoRecords', `No column of ${paths} has a heading and can be read.`);
  const { minimumPeople = DEFAULT_MINIMUM_PEOPLE, identifier } = options;
  const always = [...keys, identifier && columnCalled(readable, identifier)?.name];
  const isNeeded = (column: TableColumn): boolean => always.includes(column.name) || isAsked(column);
  const profiles = await profilesOf(sql, files, readable, { ...options, minimumPeople, isNeeded });
  const { subject, columns, hasOneRowEach, habits, heaviest, rows, isWhole, notes: ofPeople } = profiles;
  const maxRows = proposedRowLimit(hasOneRowEach || withoutPeople ? [] : heaviest, minimumPeople);
  const matched = identifier === undefined ? undefined : columnCalled(columns, identifier);
  const listing = withoutPeople && isWhole ? { ...options, minimumPeople: 1 } : options;
  const timeZone = files.map(({ settings }) => settings.timeZone).find(Boolean);
  const typed = (column: Evidence): InferredColumn => {
    const inferred = retyped(column.name, inferColumn(withoutPeople ? asOfThings(column) : column));
    // Both ends of a link need one stored form, so a key gains no places.
    return asDeclared(keys.includes(column.name) ? { ...column, isProposal: false } : column, inferred, timeZone);
  };
  const described = evidenceOf(habits, files, columns, listing).map((column, i): Described => ({
    ...column,
    ...(columns[i] === matched ? asIdentifier(column) : typed(column)),
  }));

  const kept = described.filter((column) => column.rule ?? column.identifier);
  const hasBareFile = files.some((_, file) => !kept.some(({ rule, inFiles }) => rule && inFiles[file]));
  if (hasBareFile && !options.isProposal) kept.push(asStandIn(subject));
  const identifiers = kept.flatMap((column) => column.identifier ?? []);
  const hasMarkers = files.some(({ settings }) => settings.missing);
  const filled = kept.filter((column) => isWhole && !withoutPeople && !hasMarkers && isNeverNull(column, rows));
  // A proposal also binds later deliveries and other sites, so its author decides.
  const declared = options.isProposal ? [] : filled;
  const advice = noteOf(
    'never-null',
    `No row lacks ${filled.map((column) => column.name).join(', ')}. If that holds at every site, give each nullable: false, so that answers need no cell for NULL.`,
  );
  const skipsUnnamed = options.isProposal && profiles.hasUnnamedRows;
  const unnamed = noteOf(
    'rows-left-out',
    `Some rows have no person in column ${subject.heading}. The mapping leaves them out by unmatched: skip.`,
  );
  const notes = [
    ...ofPeople,
    ...(skipsUnnamed ? [unnamed] : []),
    ...(options.isProposal ? proposalNotes(kept) : []),
    ...all.filter(problemIn).map((column) =>
      noteOf('column-left-out', `Column ${column.heading} is left out: it ${problemIn(column)}.`, {
        columns: [column.heading],
      }),
    ),
    ...described.flatMap((column) => notesOf(column, files)),
    ...(isWhole ? [] : [noteOf('inferred-from-sample', SAMPLED)]),
    ...(filled.length > declared.length ? [advice] : []),
  ];
  return {
    definition: {
      name,
      ...(hasOneRowEach && { rows: 'one-per-subject' }),
      ...(maxRows && { maxRows }),
      ...(withoutPeople && { rows: 'without-people' }),
      ...(subject.name !== 'subject' && subject.name !== matched?.name && { subject: subject.name }),
      columns: kept.flatMap((column) =>
        column.rule
          ? {
              name: column.name,
              derivation: column.rule,
              ...column.declared,
              ...column.hints,
              ...(declared.includes(column) && { nullable: false }),
            }
          : [],
      ),
      ...(identifiers.length > 0 && { identifiers }),
    },
    mappings: files.map((file, i) => ({
      ...mappingOf(file, i, subject, kept),
      ...(skipsUnnamed && { unmatched: 'skip' }),
    })),
    notes,
    unneeded: readable
      .filter((column) => column.name !== subject.name && !isNeeded(column))
      .map((column) => column.name),
  };
};

/** A proposal leaves out a table that has nothing but its person and their names. */
export const isBare = ({ definition }: InferredTable): boolean =>
  definition.columns.length === 0 && !definition.identifiers;

/** A table lists no more. It reaches the others through these. */
const MAX_JOINS = 32;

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
      ...(others.length > 0 && { joins: others.slice(0, MAX_JOINS).map(({ name }) => name) }),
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
  const isAsked = columnNeed(columns, options.mentions ?? new Mentions());
  for (const table of tables) {
    const { files } = table;
    const explained = {
      rows: (select: string) =>
        withFormatErrors(files[0]!.table, () => sql.rows(select)).catch(
          inFile(files.map(({ path }) => path).join(' or ')),
        ),
    };
    inferred.push(await inferTable(explained, table, options, isAsked));
  }
  if (inferred[0] && inferred.every(isBare)) {
    const paths = tables[0]!.files.map(({ path }) => path).join(' and ');
    throw new ScsError(
      'NoRecords',
      [`Beside the person, ${paths} has no column to ask about.`, ...textsOf(inferred[0].notes)].join(' '),
    );
  }
  return inferred.map((table, i) =>
    withJoins(
      table,
      inferred.slice(i + 1).filter((later) => !isBare(later)),
    ),
  );
};
