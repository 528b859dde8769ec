/** The reference of the custom resources, made from the schemas that the API server is given. */
import { wrapped } from '../../../protocol/scripts/wrapped.ts';
import { GROUP, rootSchema, VERSION, type Definition, type Schema } from '@scs/protocol/resources';
import { code, link, page, prose, table, withFullStop } from './markdown.ts';

/** Patterns that many fields share are shown by name, and explained once. */
const FORMATS: readonly { name: string; maxLength?: number; pattern: string; meaning: string }[] = [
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
];

/** The heading under which each object was first described, by its shape. */
type Headings = Map<string, string>;

const formatOf = (schema: Schema): string | undefined =>
  FORMATS.find(({ pattern }) => pattern === schema['pattern'])?.name;
const rulesOf = (schema: Schema): string[] =>
  ((schema['x-kubernetes-validations'] ?? []) as readonly { message: string }[]).map(({ message }) => prose(message));
const shapeOf = (schema: Schema): string => JSON.stringify([schema.properties, schema.required, rulesOf(schema)]);
const literal = (value: unknown): string =>
  code(typeof value === 'string' && value !== '' ? value : JSON.stringify(value));

/** zod gives every integer the limits of a safe integer, which tell a reader nothing. */
const boundOf = (value: unknown): string | undefined =>
  typeof value === 'number' && Math.abs(value) !== Number.MAX_SAFE_INTEGER ? value.toLocaleString('en-US') : undefined;

const range = (label: string, minimum: unknown, maximum: unknown): string[] => {
  const low = boundOf(minimum);
  const high = boundOf(maximum);
  if (low === undefined) return high === undefined ? [] : [`${label}: at most ${high}`];
  if (high === undefined) return [`${label}: at least ${low}`];
  return [`${label}: ${low === high ? low : `${low} to ${high}`}`];
};

const constraintsOf = (schema: Schema): string[] => {
  const { enum: values, pattern, items } = schema;
  const keys = schema['x-kubernetes-list-map-keys'];
  const isLengthImplied = FORMATS.some(
    (format) => format.pattern === pattern && format.maxLength === schema['maxLength'],
  );
  return [
    ...(Array.isArray(values) ? [`One of: ${values.map(literal).join(', ')}`] : []),
    ...range('Value', schema['minimum'], schema['maximum']),
    ...range('Length', schema['minLength'], isLengthImplied ? undefined : schema['maxLength']),
    ...range('Items', schema['minItems'], schema['maxItems']),
    ...(typeof pattern === 'string' && formatOf(schema) === undefined ? [`Pattern: ${code(pattern)}`] : []),
    ...(schema['x-kubernetes-list-type'] === 'set' ? ['No duplicates'] : []),
    ...(Array.isArray(keys) ? [`Unique by: ${keys.map(literal).join(', ')}`] : []),
    // The rules of an object stand below its own table.
    ...(schema.properties ? [] : rulesOf(schema).map((rule) => `Rule: ${rule}`)),
    ...(items
      ? constraintsOf(items).map((text) => `Each item, ${text.replace(/^./, (first) => first.toLowerCase())}`)
      : []),
  ];
};

const typeOf = (schema: Schema, headings: Headings): string => {
  if (schema.items) return `list of ${typeOf(schema.items, headings)}`;
  if (schema.properties) return link('object', headings.get(shapeOf(schema))!);
  if (typeof schema.additionalProperties === 'object') return `map of ${typeOf(schema.additionalProperties, headings)}`;
  if (schema['x-kubernetes-int-or-string']) return 'integer or string';
  const format = formatOf(schema);
  if (format !== undefined) return `string (${link(format, 'Formats')})`;
  return schema['format'] === 'date-time' ? 'string (RFC 3339 time)' : schema.type!;
};

const fieldRow = (name: string, schema: Schema, required: boolean, headings: Headings): string[] => {
  const descriptions = new Set([schema.description, schema.items?.description].filter((text) => text !== undefined));
  const hasDefault = schema['default'] !== undefined;
  return [
    `${code(name)}${required && !hasDefault ? '<br>**required**' : ''}`,
    typeOf(schema, headings),
    [
      ...[...descriptions].map((text) => prose(withFullStop(text))),
      ...(hasDefault ? [`**Default:** ${literal(schema['default'])}`] : []),
      ...constraintsOf(schema).map((text) => `• ${text}`),
    ].join('<br>'),
  ];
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

const objectBlocks = (schema: Schema, names: readonly string[], headings: Headings): string[] => {
  const rows = names.map((name) =>
    fieldRow(name, schema.properties![name]!, schema.required?.includes(name) ?? false, headings),
  );
  const rules = rulesOf(schema).map((rule) => `- ${wrapped(rule).replaceAll('\n', '\n  ')}`);
  return [table(['Field', 'Type', 'Description'], rows), ...(rules.length > 0 ? ['Rules:', rules.join('\n')] : [])];
};

const scopeOf = (definition: Definition): string => (definition.namespaced ? 'namespace' : 'cluster');

const resourceBlocks = (definition: Definition, headings: Headings): string[] => {
  const { kind, plural, description, columns } = definition;
  const root = rootSchema(definition);
  const parts = ['spec', 'status'];
  const sections = parts.flatMap((part) => newSections(kind, part, root.properties![part]!, headings));
  return [
    `## ${kind}`,
    wrapped(prose(description)),
    wrapped(
      `${code(`kubectl get ${plural} -o wide`)} shows the columns ${columns.map(({ name }) => name).join(', ')}.`,
    ),
    ...objectBlocks(root, parts, headings),
    ...sections.flatMap(({ heading, schema }) => [
      `### ${heading}`,
      ...objectBlocks(schema, Object.keys(schema.properties!), headings),
    ]),
  ];
};

export const resourcesPage = (definitions: readonly Definition[]): string => {
  const headings: Headings = new Map();
  return page('protocol/src/resources', [
    '# Custom resources',
    `All resources have the \`apiVersion\` ${code(`${GROUP}/${VERSION}`)}. In a cluster,\n\`kubectl explain task.spec\` prints the same descriptions.`,
    table(
      ['Kind', 'Scope', 'Short names', 'Purpose'],
      definitions.map((definition) => [
        link(definition.kind, definition.kind),
        scopeOf(definition),
        definition.shortNames.map(code).join(', '),
        prose(definition.description.split(/(?<=\.) /)[0]!),
      ]),
    ),
    'Each object has a table of its fields, and an object that occurs in several places is described once.\n' +
      'A field is optional unless it is marked as required. The API server refuses a manifest that breaks a\n' +
      'listed constraint; a rule is shown as the message of that refusal.',
    ...definitions.flatMap((definition) => resourceBlocks(definition, headings)),
    '## Formats',
    table(
      ['Format', 'Meaning', 'Pattern'],
      FORMATS.map(({ name, meaning, pattern }) => [name, meaning, code(pattern)]),
    ),
  ]);
};
