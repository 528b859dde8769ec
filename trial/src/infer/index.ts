/**
 * Describes tables from their files, for `try` and `table new` (ADR 0118). The description becomes
 * public, so it holds no value of fewer than `minimumPeople` people.
 */
import { ScsError } from '@scs/client/errors';
import { DOUBTFUL_MARKERS, INSTANT_TYPE, MARKERS, sqlNameOf } from '@scs/ingest';
import type { IdentifierDefinition, TableDefinition } from '@scs/protocol/catalogue';
import { Mapping } from '@scs/protocol/resources';
import { inferColumn } from './column.ts';
import { columnCalled, guessSubject, headingsOf, problemOf, sharedColumns } from './headings.ts';
import { identifierKind, identifierSpelling } from './identifier.ts';
import type { InferredColumn } from './inferred-column.ts';
import { Sample, type RowSource, type SourceFile, type TableColumn } from './sample.ts';

const DEFAULT_MINIMUM_PEOPLE = 10;

export interface TableFiles {
  readonly name: string;
  /** Each file is that of one Vault. */
  readonly files: readonly SourceFile[];
}
export interface InferenceOptions {
  /** With several tables, one that lacks this column has its subject guessed. */
  readonly subject?: string | undefined;
  readonly identifier?: string | undefined;
  readonly minimumPeople?: number | undefined;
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
interface Described extends TableColumn, InferredColumn {
  readonly identifier?: IdentifierDefinition;
}

/** PostgreSQL reserves these words, and people like them as headings. */
const RESERVED = /^(group|order|user|end|from|to|table|column|default|desc|case|when|limit|offset|check|left|right)$/;

const asIdentifier = async (sample: Sample, column: TableColumn): Promise<Described> => {
  const cells: (readonly string[])[] = [];
  for (const file of column.inFiles.keys()) cells.push(await sample.firstCells(column, file));
  const kind = identifierKind(column.name, cells.flat());
  const spellings = cells.map((own) => identifierSpelling(kind, own));
  const notes = spellings.some(({ hashed }) => hashed) ? ['is read as hashes by the rules of UID2'] : [];
  return { ...column, identifier: { name: column.name, form: { kind } }, spellings, notes };
};

const mappingOf = (file: number, subject: TableColumn, columns: readonly Described[]): Mapping => {
  const attributes = columns.flatMap(({ name, inFiles, spellings }) => {
    const { name: column = '', type } = inFiles[file] ?? {};
    const { hashed, ...ofText } = spellings?.[file] ?? {};
    const spelling = {
      ...((type === 'VARCHAR' || ofText.dateFormat === 'excel') && ofText),
      ...(hashed && { hashed }),
    };
    const isMatched = sqlNameOf(column) === name && !columns.some((other) => other.name === `${name}_2`);
    return isMatched && Object.keys(spelling).length === 0 ? [] : { attribute: name, column, ...spelling };
  });
  const markers = [...new Set(columns.flatMap((column) => column.markers ?? []))];
  const hasInstants = columns.some(({ inFiles }) => inFiles[file]?.type === INSTANT_TYPE || inFiles[file]?.isInt96);
  return Mapping.parse({
    subject: subject.inFiles[file]?.name,
    attributes,
    ...(markers.some((marker) => !DOUBTFUL_MARKERS.includes(marker)) && {
      missing: [...MARKERS, ...markers].slice(0, 20),
    }),
    ...(hasInstants && { timeZone: 'UTC' }),
  });
};

const notesOf = ({ name, heading, notes, rule }: Described): readonly string[] => [
  ...notes.map((note) => `Column ${heading} ${note}.`),
  ...(rule && sqlNameOf(heading) !== name ? [`Column ${heading} is called ${name}.`] : []),
  ...(rule && RESERVED.test(name) ? [`SQL reserves the word ${name}, so write the column as "${name}".`] : []),
];

const inferTable = async (
  sql: RowSource,
  { name, files }: TableFiles,
  { subject: named, identifier, minimumPeople = DEFAULT_MINIMUM_PEOPLE }: InferenceOptions,
): Promise<InferredTable> => {
  const paths = files.map(({ path }) => path).join(' and ');
  const all = sharedColumns(files);
  const problemIn = ({ inFiles }: TableColumn): string | undefined => inFiles.map(problemOf).find(Boolean);
  const readable = all.filter((column) => !problemIn(column));
  if (readable.length === 0) throw new ScsError('NoRecords', `No column of ${paths} has a heading and can be read.`);
  await using sample = await Sample.of(sql, files, readable);
  const empty = files.find((_, i) => sample.rows[i] === 0);
  if (empty)
    throw new ScsError('NoRecords', `${empty.path} has headings and no rows. Export it again, or leave it out.`);

  const chosen = named === undefined ? undefined : columnCalled(readable, named);
  const subject = chosen ?? (await guessSubject(sample, readable, paths));
  const { people, hasOneRowEach } = await sample.countPeopleBy(subject);
  if (people === 0)
    throw new ScsError(
      'NoSubjectColumn',
      `Column ${subject.heading} of ${paths} is empty. Name another with --subject.`,
    );
  const matched = identifier === undefined ? undefined : columnCalled(readable, identifier);
  const described: Described[] = [];
  for (const column of all) {
    const problem = problemIn(column);
    if (problem) described.push({ ...column, notes: [`is left out: it ${problem}`] });
    else if (column === matched) described.push(await asIdentifier(sample, column));
    else if (column !== subject) {
      // Every table has a column `subject`, so one with another meaning needs another name.
      const own = column.name === 'subject' ? 'subject_value' : column.name;
      described.push({ ...column, name: own, ...(await inferColumn(sample, column, own, minimumPeople)) });
    }
  }

  const kept = described.filter((column) => column.rule ?? column.identifier);
  const identifiers = kept.flatMap((column) => column.identifier ?? []);
  const notes = [
    ...(chosen ? [] : [`Column ${subject.heading} is taken to name the person; --subject chooses another.`]),
    ...described.flatMap(notesOf),
    ...(sample.isWhole
      ? []
      : [`Types, lists and ranges follow a sample of ${sample.rows.reduce((a, b) => a + b)} rows.`]),
  ];
  if (kept.length === 0)
    throw new ScsError('NoRecords', [`Beside the person, ${paths} has no column to ask about.`, ...notes].join(' '));
  return {
    definition: {
      name,
      ...(hasOneRowEach && { rows: 'one-per-subject' }),
      columns: kept.flatMap((column) => (column.rule ? { name: column.name, derivation: column.rule } : [])),
      ...(identifiers.length > 0 && { identifiers }),
    },
    mappings: files.map((_, file) => mappingOf(file, subject, kept)),
    notes,
    isWhole: sample.isWhole,
  };
};

/** Each table may be read with the later ones, and matched with them across Vaults. */
const withJoins = (table: InferredTable, later: readonly InferredTable[]): InferredTable => {
  const { definition } = table;
  const others = later.map((other) => other.definition);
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
  const columns = tables.flatMap(({ files }) => sharedColumns(files));
  for (const option of ['subject', 'identifier'] as const) {
    const wanted = options[option];
    if (wanted !== undefined && !columnCalled(columns, wanted))
      throw new ScsError('ColumnMissing', `--${option} names ${wanted}, but the columns are ${headingsOf(columns)}.`);
  }
  const inferred: InferredTable[] = [];
  for (const table of tables) inferred.push(await inferTable(sql, table, options));
  return inferred.map((table, i) => withJoins(table, inferred.slice(i + 1)));
};
