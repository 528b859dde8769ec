/**
 * Generates a CustomResourceDefinition from a definition. The result has a structural schema with
 * bounds, defaults, CEL rules and descriptions.
 */
import * as z from 'zod';
import { GROUP, VERSION } from './common.ts';
import type { Column, Definition, Validation } from './definition.ts';

/** A node of a structural OpenAPI v3 schema, with the fields that SCS writes. */
export interface Schema {
  type?: string;
  description?: string;
  properties?: Record<string, Schema>;
  required?: string[];
  items?: Schema;
  anyOf?: Schema[];
  additionalProperties?: Schema | boolean;
  [keyword: string]: unknown;
}

/** zod may emit these keywords, but a structural schema may not contain them. */
const NON_STRUCTURAL_KEYWORDS = ['anyOf', 'oneOf', 'not', '$ref', 'const', 'prefixItems'];

/**
 * Kubernetes has one union, of an integer and a string. A field that takes fractions too has no
 * type, so other keywords refuse lists, maps and booleans there. CEL can't read its value.
 */
const UNIONS: Readonly<Record<string, Schema>> = {
  'integer,string': { 'x-kubernetes-int-or-string': true },
  'number,string': {
    'x-kubernetes-preserve-unknown-fields': true,
    maxItems: 0,
    maxProperties: 0,
    not: { enum: [true, false, [], {}] },
  },
};

/** Each bound holds for values of one type, so the alternatives' bounds stand side by side. */
function asUnion(schema: Schema, keywords: Schema): Schema {
  const bounds = schema.anyOf?.map(({ type: _type, ...rest }) => rest) ?? [];
  delete schema.anyOf;
  return Object.assign(schema, structuredClone(keywords), ...bounds);
}

/**
 * Makes the schema structural, in place. Throws a TypeError where zod gave something that the API
 * server would refuse or silently prune.
 */
function makeStructural(schema: Schema, path: string): Schema {
  const union = UNIONS[schema.anyOf?.map(({ type }) => type).join() ?? ''];
  if (union) return asUnion(schema, union);
  for (const keyword of NON_STRUCTURAL_KEYWORDS)
    if (keyword in schema) throw new TypeError(`${path} can't be a structural schema: ${keyword}`);
  if (schema.type === undefined) throw new TypeError(`${path} has no single type`);
  if (schema.additionalProperties !== undefined && schema.properties)
    throw new TypeError(`${path} must be either a map or an object that drops unknown fields`);
  if (typeof schema.additionalProperties === 'object') makeStructural(schema.additionalProperties, `${path}.*`);
  if (schema.type === 'integer') schema['format'] = 'int64';
  for (const [name, property] of Object.entries(schema.properties ?? {})) makeStructural(property, `${path}.${name}`);
  if (schema.items !== undefined) makeStructural(schema.items, `${path}[]`);
  return schema;
}

const schemaOf = (part: z.ZodObject, path: string): Schema =>
  makeStructural(
    z.toJSONSchema(part, { target: 'openapi-3.0', io: 'input', unrepresentable: 'throw' }) as Schema,
    path,
  );

/** Returns the node at a path such as `spec.query.where[]`. Throws a TypeError if there is none. */
function nodeAt(root: Schema, path: string): Schema {
  let node: Schema | undefined = root;
  const steps = path === '' ? [] : path.replaceAll('[]', '.[]').split('.');
  for (const step of steps) {
    node = step === '[]' ? node?.items : node?.properties?.[step];
  }
  if (node === undefined) throw new TypeError(`there is no ${path}`);
  return node;
}

const asRules = (validations: readonly Validation[]): object[] =>
  validations.map((validation) => {
    const forbidsChange = validation.rule.includes('oldSelf') && !validation.optionalOldSelf;
    return { ...validation, ...(forbidsChange && { reason: 'FieldValueForbidden' }) };
  });

function addRulesAndListTypes(root: Schema, definition: Definition): void {
  for (const [path, validations] of Object.entries(definition.validations))
    nodeAt(root, path)['x-kubernetes-validations'] = asRules(validations);
  const lists: NonNullable<Definition['lists']> = { 'status.conditions': { keys: ['type'] }, ...definition.lists };
  for (const [path, list] of Object.entries(lists)) {
    const node = nodeAt(root, path);
    node['x-kubernetes-list-type'] = list === 'set' ? 'set' : 'map';
    if (list !== 'set') node['x-kubernetes-list-map-keys'] = [...list.keys];
  }
}

/** The schema of a whole object, with its rules and list types. */
export function rootSchema(definition: Definition): Schema {
  const spec = schemaOf(definition.spec, 'spec');
  const status = schemaOf(definition.status, 'status');
  // An observedGeneration of 0 means "not observed yet", since a generation begins at 1. The usual
  // -1 would fail the schemas of released clients.
  if (definition.initialStatus !== 'none') status['default'] = { observedGeneration: 0, ...definition.initialStatus };
  const root: Schema = {
    type: 'object',
    description: definition.description,
    required: ['spec'],
    properties: {
      apiVersion: { type: 'string', description: 'Version of this schema.' },
      kind: { type: 'string', description: 'Kind of this object.' },
      metadata: { type: 'object' },
      spec: {
        description: definition.namespaced ? 'The desired state.' : 'The decision.',
        ...spec,
        ...definition.specKeywords,
      },
      status: { description: 'The observed state, as far as it is certified.', ...status },
    },
  };
  addRulesAndListTypes(root, definition);
  return root;
}

const printerColumn = ({ name, jsonPath, type = 'string', priority, description }: Column): object => ({
  name,
  type,
  jsonPath,
  description,
  ...(priority === undefined ? {} : { priority }),
});

/** Throws a TypeError if a schema isn't structural or a path of the definition leads nowhere. */
export function customResourceDefinition(definition: Definition): object {
  const { kind, plural, shortNames, namespaced } = definition;
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name: `${plural}.${GROUP}`,
      labels: { 'app.kubernetes.io/part-of': 'symphony-core-system' },
      // These objects are users' tasks and data, so no tool may delete their definitions.
      annotations: {
        'helm.sh/resource-policy': 'keep',
        'kustomize.toolkit.fluxcd.io/prune': 'disabled',
        'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
      },
    },
    spec: {
      group: GROUP,
      scope: namespaced ? 'Namespaced' : 'Cluster',
      names: {
        kind,
        plural,
        singular: kind.toLowerCase(),
        listKind: `${kind}List`,
        shortNames: [...shortNames],
        categories: ['scp'],
      },
      versions: [
        {
          name: VERSION,
          served: true,
          storage: true,
          subresources: { status: {} },
          additionalPrinterColumns: definition.columns.map(printerColumn),
          selectableFields: definition.selectable.map((jsonPath) => ({ jsonPath })),
          schema: { openAPIV3Schema: rootSchema(definition) },
        },
      ],
    },
  };
}
