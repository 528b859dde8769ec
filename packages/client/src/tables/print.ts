/** Writes the file that describes tables, so that `parseTableFile` reads the same definitions. */
import type {
  ColumnDefinition,
  DerivationRule,
  FieldDefinition,
  IdentifierDefinition,
  IdentifierForm,
  Link,
  TableDefinition,
} from '@scs/protocol/catalogue';
import { escapeForYaml } from '@scs/runtime/escapes';
import { LIST_PLACES, PERIOD_DAYS } from './rules.ts';

const LINE_WIDTH = 120;
/** `wrapped` turns this newline into a space or a line break. No quoted text contains one. */
const BREAKABLE_COMMA = ',\n';
/** Begins with a letter or a digit, and has no character that YAML could read as syntax. */
const SAFE_WITHOUT_QUOTES = /^[\p{L}\p{N}]([\p{L}\p{N}_ +./&()'%;-]*[\p{L}\p{N}_+.)%])?$/u;
/** Other readers of YAML take these for numbers, dates, booleans or null. */
const LOOKS_LIKE_OTHER_TYPE = /^([\d._:+-]+|y|n|yes|no|on|off|true|false|null)$/i;

const scalar = (text: string): string =>
  SAFE_WITHOUT_QUOTES.test(text) && !LOOKS_LIKE_OTHER_TYPE.test(text) ? text : escapeForYaml(JSON.stringify(text));
const list = (items: readonly (string | number)[]): string => `[${items.join(BREAKABLE_COMMA)}]`;
const texts = (values: readonly string[]): string => list(values.map(scalar));

/** A key with its value in YAML. An entry without a value is not printed. */
type Entry = readonly [key: string, value: string | number | boolean | undefined];
const given = (entries: readonly Entry[]): readonly Entry[] => entries.filter(([, value]) => value !== undefined);
const map = (entries: readonly Entry[]): string => {
  const pairs = given(entries).map(([key, value]) => `${key}: ${value}`);
  return `{ ${pairs.join(BREAKABLE_COMMA)} }`;
};
const textEntry = (key: string, text: string | undefined): Entry => [key, text ? scalar(text) : undefined];

/** Writes the line of a column or a field. A lone type or list needs no braces: `age: integer`. */
const line = (name: string, entries: readonly Entry[]): string => {
  const settings = given(entries);
  if (settings.length === 1) {
    const [key, value] = settings[0]!;
    if (key === 'type' || key === 'values') return wrapped(`  ${name}: ${value}`);
  }
  return wrapped(`  ${name}: ${map(settings)}`);
};

/** Fills each line up to LINE_WIDTH, and breaks only at a BREAKABLE_COMMA. */
const wrapped = (text: string): string => {
  const [first = '', ...pieces] = text.split('\n');
  const lines = [first];
  for (const piece of pieces) {
    const joined = `${lines.at(-1)} ${piece}`;
    if (joined.length > LINE_WIDTH) lines.push(`    ${piece}`);
    else lines[lines.length - 1] = joined;
  }
  return lines.join('\n');
};

const ruleEntries = (rule: DerivationRule): readonly Entry[] => {
  switch (rule.kind) {
    case 'values':
      return [['values', texts(rule.values)], textEntry('otherwise', rule.otherwise)];
    case 'listedNumbers': {
      const isImplied = rule.places === LIST_PLACES && rule.values.some((value) => value.includes('.'));
      return [
        ['values', list(rule.values)],
        ['places', isImplied ? undefined : rule.places],
      ];
    }
    case 'bucket':
      return [
        ['groups', map(rule.buckets.map(({ name, values }) => [scalar(name), texts(values)]))],
        textEntry('otherwise', rule.otherwise),
      ];
    case 'threshold':
      return [
        textEntry('below', rule.below),
        ['bands', map(rule.bands.map(({ name, atLeast }) => [scalar(name), atLeast]))],
      ];
    case 'boolean':
      return [['trueFor', texts(rule.values)]];
    case 'hash':
      return [['hash', rule.groups]];
    case 'aggregate':
      return [['type', rule.unit === 'day' ? 'date' : 'integer']];
    case 'number':
      return [
        ['type', rule.places ? 'decimal' : 'integer'],
        ['places', rule.places],
        ['range', rule.range && list([rule.range.low, rule.range.high])],
      ];
    case 'nullableBoolean':
      return [['type', 'boolean']];
    case 'timestamp':
    case 'text':
    case 'key':
      return [['type', rule.kind]];
  }
};

const measureText = ({ low, high, grid }: NonNullable<ColumnDefinition['measure']>): string =>
  map(Object.entries({ low, high, grid: grid && list(grid) }));

const columnLine = (column: ColumnDefinition): string => {
  const { name, derivation, granularity = {}, groupable, nullable, measure, unit, description } = column;
  const { minimumDays, minimumBuckets } = granularity;
  const period = [...PERIOD_DAYS].find(([, days]) => days === minimumDays)?.[0];
  return line(name, [
    ...ruleEntries(derivation),
    ['heaviest', column.heaviest && `${column.heaviest}%`],
    ['from', derivation.from === name ? undefined : derivation.from],
    ['finest', period ?? minimumDays ?? minimumBuckets],
    ['groupable', groupable],
    ['nullable', nullable],
    textEntry('sqlType', column.sqlType),
    textEntry('collation', column.collation),
    textEntry('timeZone', column.timeZone),
    ['period', column.period],
    ['key', column.key],
    ['long', column.long],
    ['common', column.common && texts(column.common)],
    textEntry('unit', unit),
    ['measure', measure && measureText(measure)],
    textEntry('description', description),
  ]);
};

const formEntries = ({ kind, normalization }: IdentifierForm): readonly Entry[] => [
  ['identifier', kind],
  ['normalization', normalization],
];

const identifierLine = ({ name, form, joins, description }: IdentifierDefinition): string =>
  line(name, [...formEntries(form), ['joins', joins && list(joins)], textEntry('description', description)]);

const fieldLine = ({ name, type, places, identifier, directlyQueryable, description }: FieldDefinition): string => {
  const typeEntry: Entry = ['type', type === 'string' ? 'text' : type];
  const kindEntries = identifier ? formEntries(identifier) : [typeEntry];
  return line(name, [
    ...kindEntries,
    ['places', places],
    ['directlyQueryable', directlyQueryable],
    textEntry('description', description),
  ]);
};

const section = (key: string, lines: readonly string[]): readonly string[] =>
  lines.length > 0 ? [`${key}:`, ...lines] : [];

const keyText = (columns: readonly string[]): string => (columns.length > 1 ? list(columns) : columns.join());

const targetText = ({ table, maxMatches }: Link): string =>
  maxMatches ? `{ table: ${table}, maxMatches: ${maxMatches} }` : table;

/** A definition calls the person's column `subject`, and the file uses the table's name for it. */
const namesInFile = (columns: readonly string[], { subject = 'subject' }: TableDefinition): string[] =>
  columns.map((column) => (column === 'subject' ? subject : column));

const settingLines = (table: TableDefinition): string[] => {
  const { subject, key, links = [], joins } = table;
  const through = links.find(({ owner }) => owner)?.columns;
  const settings = given([
    ['table', table.name],
    textEntry('description', table.description),
    ['rows', table.rows],
    ['maxRows', table.maxRows],
    ['heaviest', table.heaviest && `${table.heaviest}%`],
    ['subject', through ? map([['through', keyText(through)]]) : subject],
    ['unshared', table.unshared && list(table.unshared)],
    ['key', key && keyText(namesInFile(key, table))],
    ['joins', joins && list(joins)],
    ['overlapBound', table.overlapBound],
    ['parent', table.parent],
  ]);
  return settings.map(([setting, value]) => wrapped(`${setting}: ${value}`));
};

const documentOf = (table: TableDefinition): string => {
  const { links = [], columns, identifiers = [], fields = [] } = table;
  const linkLine = (link: Link): string => `  ${namesInFile(link.columns, table).join(', ')}: ${targetText(link)}`;
  return [
    ...settingLines(table),
    ...section('links', links.map(linkLine)),
    ...section('columns', [...columns.map(columnLine), ...identifiers.map(identifierLine)]),
    ...section('fields', fields.map(fieldLine)),
  ].join('\n');
};

export const tableFileText = (tables: readonly TableDefinition[]): string =>
  `${tables.map(documentOf).join('\n---\n')}\n`;
