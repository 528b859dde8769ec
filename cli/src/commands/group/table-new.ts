/** `table new` describes a table from its files, and says what of them would become public. */
import { existsSync } from 'node:fs';
import { textsOf } from '@scs/protocol/core';
import { UsageError } from '@scs/client/errors';
import { tableFileText, withTableFile } from '@scs/client/tables';
import { asciiNameOf, sourceLines } from '@scs/ingest';
import { isWithoutPeople, type ColumnDefinition } from '@scs/protocol/catalogue';
import type { Mapping, PostgresSource } from '@scs/protocol/resources';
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
    help: 'the records, in any format that a Vault reads; repeat it for the files of other sites\nor a folder with a file for each table, or postgresql://USER@HOST/DATABASE, with their keys and links',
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
const publicLines = ({ name, derivation: rule, common }: ColumnDefinition): readonly string[] => {
  if (rule.kind === 'number' && rule.range) return [`  ${name}: from ${rule.range.low} to ${rule.range.high}`];
  const values = rule.kind === 'values' || rule.kind === 'listedNumbers' ? rule.values : common;
  if (!values) return [];
  const hiddenCount = values.length - SHOWN_VALUES;
  return [
    `  ${name}: ${values
      .slice(0, SHOWN_VALUES)
      .map((value) => value || "''")
      .join(', ')}${hiddenCount > 0 ? `, and ${hiddenCount} more` : ''}`,
  ];
};

/**
 * Returns advice with a file's mapping, without its defaults. Empty if an import needs to be told
 * nothing but the subject's column.
 */
const mappingLines = (path: string, { producerColumn, unmatched, attributes, ...rest }: Mapping): readonly string[] => {
  const mapping = {
    ...rest,
    ...(producerColumn !== 'producer' && { producerColumn }),
    ...(unmatched === 'skip' && { unmatched }),
    ...(attributes.length > 0 && {
      attributes: attributes.map(({ values, ...one }) => ({ ...one, ...(values.length > 0 && { values }) })),
    }),
  };
  if (Object.keys(mapping).length === 1) return [];
  return [
    '',
    `To import ${path}, save this line as a file, and give it to vault import --mapping:`,
    JSON.stringify(mapping),
  ];
};

interface MappedTable {
  readonly domain: string;
  readonly path: string;
  readonly mapping: Mapping;
  readonly postgres: PostgresSource | undefined;
}

/**
 * Returns advice on importing the files and databases. Each database has its own Secret, and is one
 * Vault's.
 */
const importLines = async (tables: readonly MappedTable[]): Promise<string[]> => {
  const { sourceAdvice } = await import('@scs/trial');
  return [...Map.groupBy(tables, ({ postgres }) => postgres?.secret).values()].flatMap((sourceTables) => {
    const source = sourceTables[0]?.postgres;
    if (!source) return sourceTables.flatMap(({ path, mapping }) => mappingLines(path, mapping));
    const entries = sourceTables.flatMap((one) =>
      sourceLines({ ...one, name: one.path, format: 'parquet' }, one.mapping),
    );
    return [
      '',
      `To read database ${source.database}, give its Vault these spec.sources:`,
      ...entries.map((line) => `  ${line}`),
      ...(sourceTables.length > MAX_SOURCES
        ? [`A Vault has at most ${MAX_SOURCES} sources. Choose tables by ?tables=A,B.`]
        : []),
      ...sourceAdvice(source),
    ];
  });
};

const inferredTables = async (invocation: TableInvocation, minimumPeople: number) => {
  const { text, texts, positionals, signal } = invocation;
  const paths = texts('from');
  const { inferFromFiles, inferFromFolders, isDatabaseUrl } = await import('@scs/trial');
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
  if (hasFolder) return inferFromFolders(name && `${name}.`, paths, { ...options, withoutPeople });
  if (withoutPeople.length > 0)
    throw new UsageError('--without-people names tables of a folder. Give it with --from FOLDER.');
  const files = paths.map((path) => ({ path, database: undefined }));
  return { tables: (await inferFromFiles(name, paths, options)).map((table) => ({ ...table, files })), notes: [] };
};

export const tableNew = defineCommand({
  usage: `kubectl symphony table new NAME --from FILE [--subject COLUMN] > NAME.yaml
kubectl symphony table new [PREFIX] --from FOLDER [--subject TABLE.COLUMN] > tables.yaml`,
  about: `Prints the description of a table, with the types, lists and ranges that its file suggests. It needs no cluster.
Every member of the group can read a description once you propose it, so read it first. It lists no value of fewer
than --min-people people, and no names, addresses or free text. Its ranges are rounded outward.
A database's enum lists all its labels.`,
  options: OPTIONS,
  footer: '  kubectl symphony table new study.patient --from north.csv --subject id > patient.yaml',
  arguments: 1,
  run: quietIfInterrupted(async (invocation) => {
    const minimumPeople = minimumPeopleOf(invocation);
    const { tables, notes: databaseNotes } = await inferredTables(invocation, minimumPeople);
    const definitions = tables.map(({ definition }) => definition);
    const description = tableFileText(definitions);
    // Called for its check: a description that the group would refuse is not printed.
    withTableFile(description, 'The inferred description', 'CatalogueInvalid');
    invocation.out(description.trimEnd());
    const underTableName = (name: string, lines: readonly string[]) =>
      tables.length > 1 && lines.length > 0 ? [`${name}:`, ...lines] : lines;
    const notes = tables.flatMap((table) => underTableName(table.definition.name, textsOf(table.notes)));
    const published = definitions.flatMap(({ name, columns }) => underTableName(name, columns.flatMap(publicLines)));
    const exempt = [
      ...(definitions.some(isWithoutPeople) ? ['the tables without people'] : []),
      ...(definitions.some(({ columns }) => columns.some(({ sqlType }) => sqlType === 'enum')) ? ['enums'] : []),
    ];
    const except = exempt.length > 0 ? `, except in ${exempt.join(' and ')}` : '';
    const mapped = tables.flatMap(({ definition, mappings, files }) =>
      files.map(({ path, database }, i) => ({
        domain: definition.name,
        path,
        mapping: mappings[i]!,
        postgres: database?.source,
      })),
    );
    const lines = [
      ...notes,
      ...mappingAdvice(tables.flatMap((table) => table.notes)),
      ...(notes.length > 0 ? [''] : []),
      `If you propose this file, the names of its columns become public${published.length > 0 ? ', and so do these:' : '.'}`,
      ...published,
      `At least ${minimumPeople} people have each listed value${except}, and ranges are rounded outward.`,
      'They come from your records without noise. Remove or widen what nobody else should know.',
      ...(await importLines(mapped)),
      ...(databaseNotes.length > 0 ? ['', ...textsOf(databaseNotes)] : []),
    ];
    for (const line of lines) invocation.err(line);
  }),
});
