/** The reference of the custom resources, made from the schemas that the API server is given. */
import { wrapped } from '../../../protocol/scripts/wrapped.ts';
import { GROUP, rootSchema, VERSION, type Definition, type Schema } from '@scs/protocol/resources';
import { bulletList, code, link, page, prose, table, withFullStop } from './markdown.ts';

interface Format {
  readonly name: string;
  readonly meaning: string;
  readonly maxLength?: number;
  readonly pattern?: string;
}

/** Patterns that many fields share are shown by name, and explained once. */
const FORMATS: readonly Format[] = [
  { name: 'address', maxLength: 66, pattern: '^0x[0-9a-f]{64}$', meaning: 'An account on the chain.' },
  { name: 'date', maxLength: 10, pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}$', meaning: 'A day, such as `2017-03-02`.' },
  {
    name: 'decimal',
    maxLength: 21,
    pattern: '^(0|[1-9][0-9]{0,11})(\\.[0-9]{1,8})?$',
    meaning: 'An exact number in quotes, such as `"2.5"`.',
  },
  { name: 'hex', pattern: '^([0-9a-f]{2})*$', meaning: 'Bytes in lowercase hexadecimal.' },
  {
    name: 'hex32',
    maxLength: 64,
    pattern: '^[0-9a-f]{64}$',
    meaning: '32 bytes in lowercase hexadecimal: a digest or a key.',
  },
  {
    name: 'actor',
    maxLength: 66,
    pattern: '^(0x[0-9a-f]{64}|[A-Za-z][A-Za-z0-9_.-]{0,62})$',
    meaning: "An actor's name or address.",
  },
  { name: 'digits', maxLength: 30, pattern: '^[0-9]{1,30}$', meaning: 'A whole number in quotes.' },
  { name: 'feature', maxLength: 64, pattern: '^[a-z][a-z0-9_-]*$', meaning: 'A name in lower case.' },
  {
    name: 'https',
    maxLength: 800,
    pattern: String.raw`^https:\/\/[A-Za-z0-9.-]{1,253}(:[0-9]{1,5})?(\/[A-Za-z0-9._~%/=?&+-]{0,512})?$`,
    meaning: 'A URL with HTTPS.',
  },
];

const TIME: Format = { name: 'time', maxLength: 40, meaning: 'A time in the form of RFC 3339.' };

/** The status of most new objects. */
const EMPTY_STATUS = '{"observedGeneration":0}';

/** These descriptions of an item only repeat that of its list. */
const PLAIN_ITEMS = new Set(['A value.', 'A marker.', 'Name of a column.']);

const COMMON_STATUS = 'Common fields of a status';
/** A field that the statuses of so many kinds share is described once. */
const MIN_COMMON_USES = 4;
/** An object that has so many fields of an earlier one links to them. */
const MIN_SHARED_FIELDS = 3;

/** The heading under which each object was first described, by its shape. */
type Headings = Map<string, string>;

const formatOf = (schema: Schema): Format | undefined =>
  schema['format'] === 'date-time' ? TIME : FORMATS.find(({ pattern }) => pattern === schema['pattern']);

/** Returns the messages of a schema's CEL validation rules. */
const rulesOf = (schema: Schema): string[] => {
  const rules = (schema['x-kubernetes-validations'] ?? []) as readonly { message: string }[];
  return rules.map(({ message }) => prose(message));
};

/** Two objects with the same shape share one description. */
const shapeOf = (schema: Schema): string => JSON.stringify([schema.properties, schema.required, rulesOf(schema)]);

const lowerFirst = (text: string): string => text.replace(/^./, (first) => first.toLowerCase());
const firstSentence = (text: string): string => text.split(/(?<=\.) /)[0]!;
const literal = (value: unknown): string =>
  code(typeof value === 'string' && value !== '' ? value : JSON.stringify(value));

/** zod gives every integer the limits of a safe integer, which tell a reader nothing. */
const boundOf = (value: unknown): string | undefined =>
  typeof value === 'number' && Math.abs(value) !== Number.MAX_SAFE_INTEGER ? value.toLocaleString('en-US') : undefined;

const rangeText = (label: string, minimum: unknown, maximum: unknown): string | undefined => {
  const low = boundOf(minimum);
  const high = boundOf(maximum);
  if (low === undefined && high === undefined) return undefined;
  if (low === undefined) return `${label}: at most ${high}`;
  if (high === undefined) return `${label}: at least ${low}`;
  if (low === high) return `${label}: ${low}`;
  return `${label}: ${low} to ${high}`;
};

const rangesOf = (schema: Schema): string[] => {
  const formatImpliesLength = formatOf(schema)?.maxLength === schema['maxLength'];
  return [
    schema['exclusiveMinimum']
      ? `Value: above ${boundOf(schema['minimum'])}`
      : rangeText('Value', schema['minimum'], schema['maximum']),
    rangeText('Length', schema['minLength'], formatImpliesLength ? undefined : schema['maxLength']),
    schema.items && rangeText('Items', schema['minItems'], schema['maxItems']),
  ].filter((text) => text !== undefined);
};

const constraintsOf = (schema: Schema): string[] => {
  const { enum: values, pattern, items } = schema;
  const keys = schema['x-kubernetes-list-map-keys'];
  const constraints: string[] = [];
  if (Array.isArray(values)) constraints.push(`One of: ${values.map(literal).join(', ')}`);
  constraints.push(...rangesOf(schema));
  if (typeof pattern === 'string' && formatOf(schema) === undefined) constraints.push(`Pattern: ${code(pattern)}`);
  if (schema['x-kubernetes-list-type'] === 'set') constraints.push('No duplicates');
  if (Array.isArray(keys)) constraints.push(`Unique by: ${keys.map(literal).join(', ')}`);
  // The rules of an object stand below its own table.
  if (!schema.properties) constraints.push(...rulesOf(schema).map((rule) => `Rule: ${rule}`));
  if (items) constraints.push(...constraintsOf(items).map((text) => `Each item, ${lowerFirst(text)}`));
  return constraints;
};

const typeOf = (schema: Schema, headings: Headings): string => {
  if (schema.items) return `list of ${typeOf(schema.items, headings)}`;
  if (schema.properties) return link('object', headings.get(shapeOf(schema))!);
  if (typeof schema.additionalProperties === 'object') return `map of ${typeOf(schema.additionalProperties, headings)}`;
  if (schema['x-kubernetes-int-or-string']) return 'integer or string';
  if (schema.type === undefined) return 'number or string';
  const format = formatOf(schema);
  return format === undefined ? schema.type : `string (${link(format.name, 'Formats')})`;
};

const descriptionCell = (schema: Schema): string => {
  const texts = [schema.description, schema.items?.description].filter((text) => text !== undefined);
  const descriptions = new Set(texts.filter((text, i) => i === 0 || !PLAIN_ITEMS.has(withFullStop(text))));
  const lines = [...descriptions].map((text) => prose(withFullStop(text)));
  if (schema['default'] !== undefined) lines.push(`**Default:** ${literal(schema['default'])}`);
  for (const constraint of constraintsOf(schema)) lines.push(`• ${constraint}`);
  return lines.join('<br>');
};

const fieldRow = (parent: Schema, name: string, headings: Headings): string[] => {
  const field = parent.properties![name]!;
  const mustBeGiven = parent.required?.includes(name) && field['default'] === undefined;
  const nameCell = mustBeGiven ? `${code(name)}<br>**required**` : code(name);
  return [nameCell, typeOf(field, headings), descriptionCell(field)];
};

interface Section {
  readonly heading: string;
  readonly schema: Schema;
}

/**
 * Finds the objects at and below `path` that the page has not described yet, and adds them to
 * `headings`.
 */
const newSections = (kind: string, path: string, schema: Schema, headings: Headings): Section[] => {
  if (schema.items) return newSections(kind, `${path}[]`, schema.items, headings);
  if (!schema.properties || headings.has(shapeOf(schema))) return [];
  const heading = `${kind} ${code(path)}`;
  headings.set(shapeOf(schema), heading);
  const below = Object.entries(schema.properties).flatMap(([name, field]) =>
    newSections(kind, `${path}.${name}`, field, headings),
  );
  return [{ heading, schema }, ...below];
};

/** The name and the parent of each common field, by `fieldKeyOf`. */
type CommonFields = ReadonlyMap<string, { readonly name: string; readonly status: Schema }>;

const fieldKeyOf = (parent: Schema, name: string): string =>
  JSON.stringify([name, parent.properties![name], parent.required?.includes(name) ?? false]);

const commonFieldsOf = (definitions: readonly Definition[]): CommonFields => {
  const statuses = definitions.map((definition) => rootSchema(definition).properties!['status']!);
  const fields = statuses.flatMap((status) => Object.keys(status.properties!).map((name) => ({ name, status })));
  const usesByKey = Map.groupBy(fields, ({ name, status }) => fieldKeyOf(status, name));
  const common = [...usesByKey].filter(([, uses]) => uses.length >= MIN_COMMON_USES);
  return new Map(common.map(([key, uses]) => [key, uses[0]!]));
};

const fieldTable = (rows: readonly string[][]): string => table(['Field', 'Type', 'Description'], rows);

const ruleBlocks = (schema: Schema): string[] => {
  const rules = rulesOf(schema);
  return rules.length > 0 ? ['Rules:', bulletList(rules)] : [];
};

/** Finds the first earlier section that has most of these fields, each exactly alike. */
const sharedFields = (schema: Schema, names: readonly string[], earlier: readonly Section[]) =>
  earlier
    .map(({ heading, schema: other }) => ({
      heading,
      names: names.filter((name) => fieldKeyOf(other, name) === fieldKeyOf(schema, name)),
    }))
    .find((shared) => shared.names.length >= MIN_SHARED_FIELDS && shared.names.length > names.length / 2);

const sectionBlocks = (
  section: Section,
  headings: Headings,
  common: CommonFields,
  earlier: readonly Section[],
): string[] => {
  const { heading, schema } = section;
  const isCommon = (name: string): boolean => common.has(fieldKeyOf(schema, name));
  const names = Object.keys(schema.properties!);
  const commonNames = names.filter(isCommon);
  const otherNames = names.filter((name) => !isCommon(name));
  const shared = sharedFields(schema, otherNames, earlier);
  const ownNames = otherNames.filter((name) => !shared?.names.includes(name));

  const blocks = [`### ${heading}`];
  if (ownNames.length > 0) blocks.push(fieldTable(ownNames.map((name) => fieldRow(schema, name, headings))));
  if (shared)
    blocks.push(wrapped(`As in ${link(shared.heading, shared.heading)}: ${shared.names.map(code).join(', ')}.`));
  if (commonNames.length > 0)
    blocks.push(`${link('Common fields', COMMON_STATUS)}: ${commonNames.map(code).join(', ')}.`);
  return [...blocks, ...ruleBlocks(schema)];
};

const scopeOf = (definition: Definition): string => (definition.namespaced ? 'namespace' : 'cluster');

const columnsSentence = ({ plural, shortNames, columns }: Definition): string => {
  // Other projects use many of the plurals too.
  const command = code(`kubectl get ${shortNames[0] ?? plural} -o wide`);
  const names = columns.map(({ name }) => name);
  return `${command} shows the columns ${names.join(', ')}.`;
};

/** Says where a kind's status is unlike those of the others. */
const statusBlocks = (kind: string, status: Schema, headings: Headings): string[] => {
  const blocks: string[] = [];
  const heading = headings.get(shapeOf(status))!;
  if (!heading.startsWith(`${kind} `)) blocks.push(`Its status has the fields of ${link(heading, heading)}.`);
  if (status['default'] === undefined) blocks.push('A new object has no status.');
  else if (JSON.stringify(status['default']) !== EMPTY_STATUS)
    blocks.push(`A new object has the status ${literal(status['default'])}.`);
  return blocks;
};

/** Adds the kind's sections to `described`. */
const resourceBlocks = (
  definition: Definition,
  headings: Headings,
  common: CommonFields,
  described: Section[],
): string[] => {
  const { kind, description } = definition;
  const root = rootSchema(definition);
  const sections = ['spec', 'status'].flatMap((part) => newSections(kind, part, root.properties![part]!, headings));
  const blocks = [
    `## ${kind}`,
    wrapped(prose(description)),
    wrapped(columnsSentence(definition)),
    ...statusBlocks(kind, root.properties!['status']!, headings),
    ...ruleBlocks(root),
  ];
  for (const section of sections) {
    blocks.push(...sectionBlocks(section, headings, common, described));
    described.push(section);
  }
  return blocks;
};

const formatRow = ({ name, meaning, maxLength, pattern }: Format): string[] => [
  name,
  meaning,
  boundOf(maxLength) ?? '',
  pattern === undefined ? '' : code(pattern),
];

export const resourcesPage = (definitions: readonly Definition[]): string => {
  const headings: Headings = new Map();
  const common = commonFieldsOf(definitions);
  const described: Section[] = [];
  const apiVersion = code(`${GROUP}/${VERSION}`);
  return page('protocol/src/resources', [
    '# Custom resources',
    `All resources have the \`apiVersion\` ${apiVersion}. In a cluster,\n\`kubectl explain task.spec\` prints the same descriptions.`,
    table(
      ['Kind', 'Scope', 'Short names', 'Purpose'],
      definitions.map((definition) => [
        link(definition.kind, definition.kind),
        scopeOf(definition),
        definition.shortNames.map(code).join(', '),
        prose(firstSentence(definition.description)),
      ]),
    ),
    'Every resource needs a `spec`, which is the desired state or a decision. Its `status` is the observed\n' +
      `state, as far as it is certified. Unless its kind says otherwise, a new object has the status\n${code(EMPTY_STATUS)}.`,
    'Each object has a table of its fields, and an object that occurs in several places is described once.\n' +
      'A field is optional unless it is marked as required. The API server refuses a manifest that breaks a\n' +
      'listed constraint; a rule is shown as the message of that refusal.',
    ...definitions.flatMap((definition) => resourceBlocks(definition, headings, common, described)),
    `## ${COMMON_STATUS}`,
    fieldTable([...common.values()].map(({ name, status }) => fieldRow(status, name, headings))),
    '## Formats',
    table(['Format', 'Meaning', 'Most characters', 'Pattern'], [...FORMATS, TIME].map(formatRow)),
  ]);
};
