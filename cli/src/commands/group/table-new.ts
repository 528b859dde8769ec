/** `table new` describes a table from its files, and says what of them would become public. */
import { existsSync } from 'node:fs';
import { textsOf, type Note } from '@scs/protocol/core';
import { UsageError } from '@scs/client/errors';
import { tableFileText, withTableFile } from '@scs/client/tables';
import { asciiNameOf, sourceLines, withoutGuessedOrder } from '@scs/ingest';
import { isWithoutPeople, type ColumnDefinition, type TableDefinition } from '@scs/protocol/catalogue';
import type { Mapping, PostgresSource } from '@scs/protocol/resources';
import type { InferredTable } from '@scs/trial';
import { MAPPING_OPTIONS, mappingsOption } from '../../import/mapping.ts';
import { mappingAdvice } from '../../import/mapping-advice.ts';
import {
  defineCommand,
  quietIfInterrupted,
  type Invocation,
  type InvocationOf,
  type Options,
} from '../../shell/command.ts';

/** This is the default of `inferTables`, which the help can't import without DuckDB. */
const MINIMUM_PEOPLE = 10;
const SHOWN_VALUES = 8;
const MAX_SOURCES = 32;

const OPTIONS = {
  from: {
    value: 'FILE',
    help: 'the records, in any format that a Vault reads; add the files of other sites, so that the lists suit all\nor a folder with a file for each table, or postgresql://USER@HOST/DATABASE, with their keys and links',
  },
  'without-people': {
    value: 'A,B',
    help: 'declares that these tables of the folder are about nobody, and that the group may know their rows',
  },
  subject: {
    value: 'COLUMN',
    help: 'the column that names the person; needed unless a heading such as patient_id says so',
  },
  identifier: { value: 'COLUMN', help: 'a column by which Vaults may match people, such as email' },
  'min-people': { value: 'N', help: `list only the values that so many people have (default ${MINIMUM_PEOPLE})` },
  ...MAPPING_OPTIONS,
} satisfies Options;
type TableInvocation = InvocationOf<typeof OPTIONS>;

const nameOf = ({ positionals: [name] }: Invocation): string => {
  if (name === undefined) throw new UsageError('Name the table, as in kubectl symphony table new patient --from FILE.');
  const validName = name
    .split('.')
    .map((part) => asciiNameOf(part) || 'patient')
    .join('.');
  if (validName !== name)
    throw new UsageError(`A table's name has lowercase letters, digits and _. Write ${validName}.`);
  return name;
};

const minimumPeopleOf = ({ text }: TableInvocation): number => {
  const people = Number(text('min-people') ?? MINIMUM_PEOPLE);
  if (Number.isInteger(people) && people >= 2) return people;
  throw new UsageError('--min-people takes a whole number from 2 on.');
};

/** Returns a line with the range or the values that a column's definition makes public, if any. */
const valueLines = ({ name, derivation: rule, common }: ColumnDefinition): readonly string[] => {
  if (rule.kind === 'number' && rule.range) return [`  ${name}: from ${rule.range.low} to ${rule.range.high}`];
  const values = rule.kind === 'values' || rule.kind === 'listedNumbers' ? rule.values : common;
  if (!values) return [];
  const hiddenCount = values.length - SHOWN_VALUES;
  const shown = values.slice(0, SHOWN_VALUES).map((value) => value || "''");
  const ending = hiddenCount > 0 ? `, and ${hiddenCount} more` : '';
  return [`  ${name}: ${shown.join(', ')}${ending}`];
};

const publicLines = ({ heaviest, columns }: TableDefinition): string[] => {
  const declared = [{ name: 'rows', heaviest }, ...columns].filter((one) => one.heaviest);
  const shares = declared.map((one) => `${one.heaviest}% of ${one.name}`).join(', ');
  const heavy = shares === '' ? [] : [`  the heaviest 1% of people hold at most ${shares}`];
  return [...columns.flatMap(valueLines), ...heavy];
};

/** Leaves out the settings that have their default values. */
const withoutDefaults = ({ producerColumn, unmatched, attributes, ...rest }: Mapping): object => {
  const briefAttributes = attributes.map(({ values, ...one }) => (values.length > 0 ? { ...one, values } : one));
  return {
    ...rest,
    ...(producerColumn !== 'producer' && { producerColumn }),
    ...(unmatched === 'skip' && { unmatched }),
    ...(attributes.length > 0 && { attributes: briefAttributes }),
  };
};

const fileAdvice = (path: string, fullMapping: Mapping): readonly string[] => {
  const mapping = withoutDefaults(fullMapping);
  const namesOnlySubject = Object.keys(mapping).length === 1;
  if (namesOnlySubject) return [];
  return [
    '',
    `To import ${path}, save this line as a file, and give it to vault import --mapping:`,
    JSON.stringify(mapping),
  ];
};

interface TableWithFiles extends InferredTable {
  /** The files or database tables with its records, in the order of `mappings`. */
  readonly files: readonly {
    readonly path: string;
    readonly database?: { readonly source: PostgresSource } | undefined;
  }[];
}

/** One file or database table, with the mapping that imports it into the table `domain`. */
interface MappedSource {
  readonly domain: string;
  readonly path: string;
  readonly mapping: Mapping;
  readonly postgres: PostgresSource | undefined;
}

const sourcesOf = ({ definition, mappings, files, notes }: TableWithFiles): MappedSource[] =>
  files.map(({ path, database }, i) => ({
    domain: definition.name,
    path,
    mapping: withoutGuessedOrder(mappings[i]!, notes),
    postgres: database?.source,
  }));

const databaseAdvice = ({ database }: PostgresSource, sources: readonly MappedSource[]): string[] => {
  const entries = sources.flatMap((one) => sourceLines({ ...one, name: one.path, format: 'parquet' }, one.mapping));
  const lines = ['', `To read database ${database}, give its Vault these spec.sources:`];
  for (const line of entries) lines.push(`  ${line}`);
  if (sources.length > MAX_SOURCES)
    lines.push(`A Vault has at most ${MAX_SOURCES} sources. Choose tables by ?tables=A,B.`);
  return lines;
};

/**
 * Returns advice on importing the files and databases. Each database has its own Secret, and is one
 * Vault's.
 */
const importAdvice = async (tables: readonly TableWithFiles[]): Promise<string[]> => {
  const { sourceAdvice } = await import('@scs/trial');
  const bySecret = Map.groupBy(tables.flatMap(sourcesOf), ({ postgres }) => postgres?.secret);
  return [...bySecret.values()].flatMap((sources) => {
    const database = sources[0]?.postgres;
    if (!database) return sources.flatMap(({ path, mapping }) => fileAdvice(path, mapping));
    return [...databaseAdvice(database, sources), ...sourceAdvice(database)];
  });
};

/** Gathers each table's lines, under its name if there are several tables. */
const linesByTable = (
  tables: readonly InferredTable[],
  linesOf: (table: InferredTable) => readonly string[],
): string[] =>
  tables.flatMap((table) => {
    const lines = linesOf(table);
    return tables.length > 1 && lines.length > 0 ? [`${table.definition.name}:`, ...lines] : lines;
  });

const noteLines = (tables: readonly InferredTable[]): string[] => {
  const notes = linesByTable(tables, (table) => textsOf(table.notes));
  const lines = [...notes, ...mappingAdvice(tables.flatMap((table) => table.notes))];
  if (notes.length > 0) lines.push('');
  return lines;
};

const hasEnum = ({ columns }: TableDefinition): boolean => columns.some(({ sqlType }) => sqlType === 'enum');

/** Says what the descriptions would reveal to the group. */
const disclosureLines = (tables: readonly InferredTable[], minimumPeople: number): string[] => {
  const published = linesByTable(tables, ({ definition }) => publicLines(definition));
  const exempt: string[] = [];
  if (tables.some(({ definition }) => isWithoutPeople(definition))) exempt.push('the tables without people');
  if (tables.some(({ definition }) => hasEnum(definition))) exempt.push('enums');
  const except = exempt.length > 0 ? `, except in ${exempt.join(' and ')}` : '';
  return [
    `If you propose this file, the names of its columns become public${published.length > 0 ? ', and so do these:' : '.'}`,
    ...published,
    `At least ${minimumPeople} people have each listed value${except}, and ranges are rounded outward.`,
    'They come from your records without noise. Remove or widen what nobody else should know.',
  ];
};

const inferredTables = async (
  invocation: TableInvocation,
  minimumPeople: number,
): Promise<{ readonly tables: readonly TableWithFiles[]; readonly notes: readonly Note[] }> => {
  const { text, texts, positionals, signal } = invocation;
  // A shell expands --from *.csv to one value of the option, and further arguments.
  const paths = texts('from').length > 0 ? [...texts('from'), ...positionals.slice(1)] : [];
  const { inferFromFiles, inferFromFolders, isDatabaseUrl } = await import('@scs/trial');
  // PATH/. exists only for a folder. A database counts as one, because it has several tables too.
  const hasFolder = paths.some((path) => isDatabaseUrl(path) || existsSync(`${path}/.`));
  const name = hasFolder && positionals.length === 0 ? '' : nameOf(invocation);
  if (paths.length === 0) throw new UsageError('Name the file of records with --from FILE.');
  const mappings = await mappingsOption(invocation);
  const options = {
    subject: text('subject'),
    identifier: text('identifier'),
    mappings,
    signal,
    minimumPeople,
    isProposal: true,
  };
  const withoutPeople = text('without-people')?.match(/[^\s,]+/g) ?? [];
  if (hasFolder) {
    const prefix = name === '' ? '' : `${name}.`;
    return inferFromFolders(prefix, paths, { ...options, withoutPeople });
  }
  if (withoutPeople.length > 0)
    throw new UsageError('--without-people names tables of a folder. Give it with --from FOLDER.');
  const files = paths.map((path) => ({ path, database: undefined }));
  const tables = await inferFromFiles(name, paths, options);
  return { tables: tables.map((table) => ({ ...table, files })), notes: [] };
};

export const tableNew = defineCommand({
  usage: `kubectl symphony table new NAME --from FILE [FILE...] [--subject COLUMN] > NAME.yaml
kubectl symphony table new [PREFIX] --from FOLDER [--subject TABLE.COLUMN] > tables.yaml`,
  about: `Prints the description of a table, with the types, lists and ranges that its file suggests. It needs no cluster.
Every member of the group can read a description once you propose it, so read it first. It lists no value of fewer
than --min-people people, and no names, addresses or free text. Its ranges are rounded outward.
A database's enum lists all its labels.`,
  options: OPTIONS,
  footer: '  kubectl symphony table new study.patient --from north.csv south.csv --subject id > patient.yaml',
  arguments: Infinity,
  run: quietIfInterrupted(async (invocation) => {
    const minimumPeople = minimumPeopleOf(invocation);
    const { tables, notes: databaseNotes } = await inferredTables(invocation, minimumPeople);
    const definitions = tables.map(({ definition }) => definition);
    const description = tableFileText(definitions);
    // Called for its check: a description that the group would refuse is not printed.
    withTableFile(description, 'The inferred description', 'CatalogueInvalid');
    invocation.out(description.trimEnd());

    const lines = [...noteLines(tables), ...disclosureLines(tables, minimumPeople), ...(await importAdvice(tables))];
    if (databaseNotes.length > 0) lines.push('', ...textsOf(databaseNotes));
    for (const line of lines) invocation.err(line);
  }),
});
