/** No text that a user or a file brings makes the API server refuse a write, or store something else. */
import * as fc from 'fast-check';
import { printYaml } from '@scs/client/core';
import type { Cluster } from '@scs/operator/internal/kube/client.ts';
import { setCondition } from '@scs/operator/internal/kube/conditions.ts';
import { createEventRecorder } from '@scs/operator/internal/kube/events.ts';
import { ConfigMap, Event, scpKind, type ScpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { ConfigMap as ConfigMapObject, KubeEvent, KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { sameJson } from '@scs/operator/internal/kube/same-json.ts';
import { ALLOW_DELETION, customResourceDefinition, definitions } from '@scs/protocol/resources';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { awkwardTexts } from '@scs/runtime/testing/awkward-text.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { beforeAll, describe, expect, test } from 'vitest';
import { clusterOf } from '../charts/installed.ts';
import { installed } from '../charts/rig.ts';
import { apiVersion, aSlice, aTask, aVault } from './objects.ts';
import { samples } from './projections.ts';

const namespace = 'awkward';
let cluster: Cluster;
beforeAll(async () => {
  cluster = clusterOf(installed.plane.kubeconfig);
  await cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
});

interface Schema {
  readonly type?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly enum?: readonly unknown[];
  readonly pattern?: string;
  readonly format?: string;
  readonly minItems?: number;
  readonly minimum?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
}
type Texts = ReturnType<typeof awkwardTexts>;

const isFreeText = (schema: Schema): boolean =>
  schema.type === 'string' && !schema.enum && !schema.pattern && !schema.format;
const holdsFreeText = (schema: Schema | undefined): boolean =>
  schema !== undefined &&
  (isFreeText(schema) ||
    [schema.items, schema.additionalProperties, ...Object.values(schema.properties ?? {})].some(holdsFreeText));

const matching = async ({ pattern, minLength = 0, maxLength = Infinity }: Schema): Promise<string> => {
  const texts = fc.stringMatching(new RegExp(pattern!), { size: 'xsmall' });
  const fitting = texts.filter(({ length }) => length >= minLength && length <= maxLength);
  return (await fc.sample(fitting, { seed: 1, numRuns: 1 }))[0]!;
};

/** Fills each field of free text, and of the others those that are required. */
const filled = async (schema: Schema, texts: Texts): Promise<unknown> => {
  const { type, properties = {}, additionalProperties, required = [], items } = schema;
  if (isFreeText(schema)) return texts(Math.min(schema.maxLength ?? Infinity, 2048));
  if (schema.enum) return schema.enum[0];
  if (schema.format === 'date-time') return '2030-01-01T00:00:00Z';
  if (schema.format === 'byte') return 'AAAA';
  if (schema.pattern) return matching(schema);
  if (items) return Array.fromAsync({ length: schema.minItems || 1 }, () => filled(items, texts));
  if (additionalProperties) return { key: await filled(additionalProperties, texts) };
  if (type !== 'object') return type === 'boolean' ? true : (schema.minimum ?? 0);
  const wanted = Object.entries(properties).filter(([name, field]) => required.includes(name) || holdsFreeText(field));
  return Object.fromEntries(await Array.fromAsync(wanted, async ([name, field]) => [name, await filled(field, texts)]));
};

/** A reader gets the text as it was written, with U+FFFD for half a character. */
const asStored = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value, (_, one: unknown) => (typeof one === 'string' ? one.toWellFormed() : one)));

type Stored = KubeObject & { spec?: unknown; status?: unknown };
const schemas = definitions.flatMap((definition) => {
  const { spec } = customResourceDefinition(definition) as unknown as {
    spec: { names: { kind: ScpKind }; versions: [{ schema: { openAPIV3Schema: Schema } }] };
  };
  const { status, spec: ofSpec } = spec.versions[0].schema.openAPIV3Schema.properties!;
  return status ? [{ kind: spec.names.kind, status, ofSpec: ofSpec! }] : [];
});
const SPECS: Partial<Record<ScpKind, unknown>> = {
  ...samples,
  Task: aTask('').spec,
  Vault: aVault('').spec,
  Slice: aSlice('').spec,
};

/** A Registration holds one of several statements. */
const toLeave = ({ properties }: Schema): Schema => {
  const { register: _register, amend: _amend, ...rest } = properties!;
  return { type: 'object', properties: rest, required: Object.keys(rest) };
};

describe.each(soak({ short: [1], long: [1, 2, 3, 4, 5] }))('seed %i', (seed) => {
  const name = `awkward-${seed}`;

  test.each(schemas)('every text of the status of a $kind is stored', async ({ kind, status: schema, ofSpec }) => {
    const texts = awkwardTexts(seed);
    const annotations = { [ALLOW_DELETION]: 'true' };
    const metadata = { name, ...(scpKind(kind).namespaced && { namespace }) };
    const spec = SPECS[kind] ?? (await filled(kind === 'Registration' ? toLeave(ofSpec) : ofSpec, () => 'plain'));
    await cluster.create<Stored>({ apiVersion, kind, metadata: { ...metadata, annotations }, spec });
    try {
      const first = await filled(schema, texts);
      const second = await filled(schema, texts);
      const applied = await cluster.applyStatus<Stored>({ apiVersion, kind, metadata, status: first });
      // The API server merges an apply with the default status.
      const { conditions, ...others } = asStored(first) as { conditions?: unknown[] };
      const kept = conditions && { conditions: expect.arrayContaining(conditions) as unknown };
      expect(applied.status).toMatchObject({ ...others, ...kept });
      const replaced = await cluster.replaceStatus<Stored>({ ...applied, status: second });
      expect(replaced.status).toEqual(asStored(second));
      // Otherwise each reconcile would write it again.
      expect(sameJson(replaced.status, second)).toBe(true);
    } finally {
      await cluster.delete({ kind: scpKind(kind), ...metadata });
    }
  });

  test('a condition of any length is stored, and shows its cut', async () => {
    const metadata = { name, namespace };
    await cluster.create({ ...aVault(name), metadata });
    const message = awkwardTexts(seed)(5000);
    const conditions = setCondition([], { type: 'Ready', status: 'False', reason: 'SourceFailed', message }, 0);
    const { status } = await cluster.applyStatus({ apiVersion, kind: 'Vault', metadata, status: { conditions } });
    await cluster.delete({ kind: scpKind('Vault'), ...metadata });
    expect(status.conditions[0]!.message).toBe(`${message.slice(0, 2045).toWellFormed()}...`);
  });

  test('a ConfigMap is stored, from the operator and from a manifest that the plugin prints', async () => {
    const texts = awkwardTexts(seed);
    const data = Object.fromEntries(Array.from({ length: 200 }, (_, i) => [`key-${i}`, texts(1 + (i % 100))]));
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace }, data };
    expect((await cluster.apply(object)).data).toEqual(asStored(data));

    const printed = { name: `${name}-printed`, namespace };
    await installed.kubectl.applyText(printYaml(asStored({ ...object, metadata: printed })));
    expect((await cluster.get<ConfigMapObject>({ kind: ConfigMap, ...printed }))!.data).toEqual(asStored(data));
  });

  test('an event is stored, also about an object with the longest name', async () => {
    const texts = awkwardTexts(seed);
    const events = createEventRecorder({ cluster, controller: 'example.org/test', instance: name, logger: silent });
    const regarding = { apiVersion, kind: 'Task', metadata: { name: `${'a'.repeat(199)}-${name}`, namespace } };
    const notes = [texts(300), texts(300), texts(3000)];
    for (const [i, note] of notes.entries())
      events.record({ regarding, type: 'Warning', reason: `Note${i}`, action: 'Test', note });
    await events.flush();
    const fieldSelector = `regarding.name=${regarding.metadata.name}`;
    const { items } = await cluster.list<KubeEvent>(Event, { namespace, fieldSelector });
    const stored = items.toSorted((a, b) => a.reason!.localeCompare(b.reason!)).map(({ note }) => note!);
    expect(stored.slice(0, 2)).toEqual(asStored(notes.slice(0, 2)));
    expect(notes[2]!.toWellFormed().slice(0, stored[2]!.length)).toBe(stored[2]);
  });
});
