/** `table new` describes a table from its files, and says what of them would become public. */
import { UsageError } from '@scs/client/errors';
import { tableFileText, withTableFile } from '@scs/client/tables';
import { asciiNameOf } from '@scs/ingest';
import type { ColumnDefinition } from '@scs/protocol/catalogue';
import type { Mapping } from '@scs/protocol/resources';
import { mappingAdvice, mappingsOption } from '../../import/mapping.ts';
import type { CliCommand, Invocation } from '../../shell/command.ts';
import { MAPPING_HELP } from '../../sql/shared-options.ts';

/** This is the default of `inferTables`, which the help can't import without DuckDB. */
const MINIMUM_PEOPLE = 10;
const SHOWN_VALUES = 8;

const nameOf = ({ positionals: [name] }: Invocation): string => {
  if (name === undefined) throw new UsageError('Name the table, as in kubectl symphony table new patient --from FILE.');
  const fit = name
    .split('.')
    .map((part) => asciiNameOf(part) || 'patient')
    .join('.');
  if (fit !== name) throw new UsageError(`A table's name has lowercase letters, digits and _. Write ${fit}.`);
  return name;
};

const minimumPeopleOf = ({ text }: Invocation): number => {
  const people = Number(text('min-people') ?? MINIMUM_PEOPLE);
  if (Number.isInteger(people) && people >= 2) return people;
  throw new UsageError('--min-people takes a whole number from 2 on.');
};

const publicLines = ({ name, derivation: rule }: ColumnDefinition): readonly string[] => {
  if (rule.kind === 'number' && rule.range) return [`  ${name}: from ${rule.range.low} to ${rule.range.high}`];
  if (rule.kind !== 'values' && rule.kind !== 'listedNumbers') return [];
  const more = rule.values.length - SHOWN_VALUES;
  return [`  ${name}: ${rule.values.slice(0, SHOWN_VALUES).join(', ')}${more > 0 ? `, and ${more} more` : ''}`];
};

/** Empty if an import needs to be told nothing but the subject's column. */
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

export const tableNew: CliCommand = {
  help: `kubectl symphony table new NAME --from FILE [--subject COLUMN] > NAME.yaml

Prints the description of a table, with the types, lists and ranges that its file suggests. It needs no cluster.
Every member of the group can read a description once you propose it, so read it first. It lists no value of fewer
than --min-people people, and no names, addresses or free text. Its ranges are rounded outward.

  --from FILE           the records, in any format that a Vault reads; repeat it for the files of other sites
  --subject COLUMN      the column that names the person; without it, one with a heading such as id or patient_id
  --identifier COLUMN   a column by which Vaults may match people, such as email
  --min-people N        list only the values that so many people have (default ${MINIMUM_PEOPLE})
${MAPPING_HELP}

  kubectl symphony table new study.patient --from north.csv --subject id > patient.yaml`,
  options: {
    from: { type: 'string', multiple: true },
    subject: { type: 'string' },
    identifier: { type: 'string' },
    'min-people': { type: 'string' },
    encoding: { type: 'string' },
    sheet: { type: 'string' },
    mapping: { type: 'string', multiple: true },
  },
  arguments: 1,
  run: async (invocation) => {
    const { text, texts, out, err } = invocation;
    const name = nameOf(invocation);
    const minimumPeople = minimumPeopleOf(invocation);
    const paths = texts('from');
    if (paths.length === 0) throw new UsageError('Name the file of records with --from FILE.');
    const { inferFromFiles } = await import('@scs/trial');
    const tables = await inferFromFiles(name, paths, {
      subject: text('subject'),
      identifier: text('identifier'),
      mappings: await mappingsOption(invocation),
      signal: invocation.signal,
      minimumPeople,
    });
    for (const { definition, mappings, notes } of tables) {
      const description = tableFileText([definition]);
      withTableFile(description, `The description of ${name}`, 'CatalogueInvalid');
      out(description.trimEnd());
      const published = definition.columns.flatMap(publicLines);
      const lines = [
        ...notes,
        ...mappingAdvice(notes),
        ...(notes.length > 0 ? [''] : []),
        `If you propose this file, the names of its columns become public${published.length > 0 ? ', and so do these:' : '.'}`,
        ...published,
        `At least ${minimumPeople} people have each listed value, and ranges are rounded outward.`,
        'They come from your records without noise. Remove or widen what nobody else should know.',
        ...mappings.flatMap((mapping, i) => mappingLines(paths[i] ?? '', mapping)),
      ];
      for (const line of lines) err(line);
    }
  },
};
