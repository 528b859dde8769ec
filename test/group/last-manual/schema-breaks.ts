/** Compares two JSON schemas, and lists where the newer may refuse a value that the older took. */
import * as z from 'zod';

const Schema = z.object({
  type: z.unknown().optional(),
  pattern: z.string().optional(),
  enum: z.array(z.unknown()).optional(),
  required: z.array(z.string()).default([]),
  minimum: z.number().default(-Infinity),
  minLength: z.number().default(0),
  minItems: z.number().default(0),
  maximum: z.number().default(Infinity),
  maxLength: z.number().default(Infinity),
  maxItems: z.number().default(Infinity),
  'x-kubernetes-validations': z.array(z.object({ rule: z.string() })).default([]),
  properties: z.record(z.string(), z.unknown()).default({}),
  items: z.unknown().optional(),
});
type Schema = z.infer<typeof Schema>;

const FLOORS = ['minimum', 'minLength', 'minItems'] as const;
const CEILINGS = ['maximum', 'maxLength', 'maxItems'] as const;
const differ = (a: unknown, b: unknown): boolean => JSON.stringify(a) !== JSON.stringify(b);
const rulesOf = (schema: Schema): string[] => schema['x-kubernetes-validations'].map(({ rule }) => rule);

const changesOf = (before: Schema, now: Schema): string[] =>
  Object.entries({
    type: differ(before.type, now.type),
    pattern: now.pattern !== undefined && now.pattern !== before.pattern,
    values: now.enum !== undefined && (before.enum?.some((value) => !now.enum?.includes(value)) ?? true),
    required: now.required.some((name) => !before.required.includes(name)),
    limit: FLOORS.some((key) => now[key] > before[key]) || CEILINGS.some((key) => now[key] < before[key]),
    rule: rulesOf(now).some((rule) => !rulesOf(before).includes(rule)),
  }).flatMap(([change, isChanged]) => (isChanged ? [change] : []));

export const schemaBreaks = (older: unknown, newer: unknown, path: string): string[] => {
  if (older === undefined) return [];
  if (newer === undefined) return [`${path}: gone`];
  const before = Schema.parse(older);
  const now = Schema.parse(newer);
  return [
    ...changesOf(before, now).map((change) => `${path}: ${change}`),
    ...Object.entries(before.properties).flatMap(([name, field]) =>
      schemaBreaks(field, now.properties[name], `${path}.${name}`),
    ),
    ...schemaBreaks(before.items, now.items, `${path}[]`),
  ];
};
