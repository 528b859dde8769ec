import { expect, test } from 'vitest';
import * as z from 'zod';
import { stale } from '../../scripts/generate-crds.ts';
import { customResourceDefinition, type Schema } from './crd.ts';
import { definitions } from './definitions.ts';
import { Task } from './definitions/task.ts';

/** Returns the paths of all properties that lack a description for `kubectl explain`. */
function undescribed(crd: object): string[] {
  const missing: string[] = [];
  const walk = (schema: Schema, path: string): void => {
    if (schema.description === undefined && !path.endsWith('[]') && path !== 'metadata') missing.push(path);
    for (const [name, property] of Object.entries(schema.properties ?? {}))
      walk(property, path === '' ? name : `${path}.${name}`);
    if (schema.items !== undefined) walk(schema.items, `${path}[]`);
  };
  const { spec } = crd as { spec: { versions: { schema: { openAPIV3Schema: Schema } }[] } };
  for (const version of spec.versions) walk(version.schema.openAPIV3Schema, '');
  return missing;
}

test('crds/ is what the schemas say', () => expect(stale()).toEqual([]));

test.each(definitions.map((d) => [d.kind, d] as const))(
  '%s: every field has a text for kubectl explain',
  (_, definition) => expect(undescribed(customResourceDefinition(definition))).toEqual([]),
);

test('names, plurals and short names are each used once', () => {
  const names = definitions.flatMap((d) => [d.plural, d.kind.toLowerCase(), ...d.shortNames]);
  expect(new Set(names).size).toBe(names.length);
});

test.each(definitions.map((d) => [d.kind, d] as const))(
  '%s: kubectl get prints no two columns of one name',
  (_, { namespaced, columns }) => {
    const names = ['NAME', ...(namespaced ? ['NAMESPACE'] : []), ...columns.map(({ name }) => name.toUpperCase())];
    expect(new Set(names).size).toBe(names.length);
  },
);

test.each([
  ['a union', z.object({ x: z.union([z.string(), z.boolean()]) })],
  ['a map of anything', z.object({ x: z.record(z.string(), z.unknown()) })],
  ['a tuple', z.object({ x: z.tuple([z.string()]) })],
  ['a bigint', z.object({ x: z.bigint() })],
  ['anything', z.object({ x: z.unknown() })],
  ['a strict object', z.object({ x: z.strictObject({}) })],
])('%s is refused here, not by the API server', (_, spec) =>
  expect(() => customResourceDefinition({ ...Task, spec, validations: {} })).toThrow(Error),
);

test('a rule for a field that does not exist is refused', () =>
  expect(() => customResourceDefinition({ ...Task, validations: { 'spec.nowhere': [] } })).toThrow(
    'there is no spec.nowhere',
  ));
