/**
 * A policy's parameters in the format that users write (rule G1): `windows.challenge` is `10m`, and
 * `fees.query.base` is `1.5`. They are derived from the schema, so that none can be forgotten.
 */
import * as z from 'zod';
import { formatEpsilon, formatSym, parseEpsilon, parseSym } from '../core/amounts.ts';
import { economyOf } from '../economy/parameters.ts';
import { AmdProcessor, challengePolicy, Policy } from './policy.ts';

/** Converts between a value in the policy and the text that users write. */
interface Unit {
  /** The text that follows "is written as" in an error message. */
  readonly form: string;
  /** Throws RangeError. */
  read(text: string): unknown;
  print(value: unknown): string;
}
export interface PolicyParameter {
  readonly name: string;
  readonly path: readonly string[];
  readonly unit: Unit;
}
/** Stands for a parameter that a policy leaves out. */
export const NONE = 'none';

/** Returns the text, or throws RangeError unless it matches. */
const matching = (text: string, pattern: RegExp): string => {
  if (!pattern.test(text)) throw new RangeError(text);
  return text;
};

const DURATION = /^\d{1,9}(ms|s|m|h|d)$/;
const MS_PER_SUFFIX: Readonly<Record<string, number>> = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 };
const readDurationMs = (text: string): number => {
  const count = Number.parseInt(matching(text, DURATION), 10);
  const suffix = text.replace(/^\d+/, '');
  return count * MS_PER_SUFFIX[suffix]!;
};
/** Uses the largest unit of time that divides the duration. */
export const formatPolicyDuration = (ms: number): string => {
  const [suffix, suffixMs] = Object.entries(MS_PER_SUFFIX).find(([, length]) => ms % length === 0)!;
  return `${ms / suffixMs}${suffix}`;
};

const digits = (text: string): string => matching(text, /^\d{1,15}$/);

export const AMD_PROCESSOR_FORM = 'CPUID:TCB:MITIGATIONS:PLATFORM_INFO, such as 00a10f11:0x561b000000000000:0x2:0x20';
const AMD_PROCESSOR = /^[0-9a-f]{8}(:0x[0-9a-f]{1,16}){3}$/;

/** Throws RangeError. */
export const parseAmdProcessor = (text: string): AmdProcessor => {
  const [cpuid, tcb, mitigations, platformInfo] = matching(text.toLowerCase(), AMD_PROCESSOR).split(':');
  return {
    cpuid: cpuid!,
    minimumTcb: BigInt(tcb!),
    mitigations: BigInt(mitigations!),
    platformInfo: BigInt(platformInfo!),
  };
};
export const formatAmdProcessor = ({ cpuid, minimumTcb, mitigations, platformInfo }: AmdProcessor): string =>
  [cpuid, ...[minimumTcb, mitigations, platformInfo].map((value) => `0x${value.toString(16)}`)].join(':');

const units = {
  amdProcessor: { form: AMD_PROCESSOR_FORM, read: parseAmdProcessor, print: formatAmdProcessor },
  milliseconds: { form: '300ms, 5s, 10m, 2h or 7d', read: readDurationMs, print: formatPolicyDuration },
  seconds: {
    form: '5s, 10m, 2h or 7d',
    read: (text) => BigInt(readDurationMs(matching(text, /\d[smhd]$/))) / 1000n,
    print: (value) => formatPolicyDuration(Number(value) * 1000),
  },
  sym: { form: 'an amount of SYM, such as 1.5', read: parseSym, print: formatSym },
  epsilon: { form: 'a decimal, such as 0.5', read: parseEpsilon, print: formatEpsilon },
  tcb: {
    form: '0x and hex digits',
    read: (text) => BigInt(matching(text, /^0x[0-9a-f]{1,16}$/)),
    print: (n: bigint) => `0x${n.toString(16)}`,
  },
  bigint: { form: 'a whole number', read: (text) => BigInt(digits(text)), print: String },
  integer: { form: 'a whole number', read: (text) => Number(digits(text)), print: String },
  boolean: { form: 'true or false', read: (text) => matching(text, /^(true|false)$/) === 'true', print: String },
  text: { form: 'text', read: String, print: String },
} satisfies Record<string, Unit>;
const listOf = (unit: Unit): Unit => ({
  form: `a list with commas, each item ${unit.form}`,
  read: (text) => text.split(',').map((item) => unit.read(item.trim())),
  print: (items: readonly unknown[]) => items.map((item) => unit.print(item)).join(','),
});

/** Chooses a field's unit by its type and its name. */
const unitOf = (schema: unknown, field: string): Unit => {
  if (schema instanceof z.ZodArray) return listOf(unitOf(schema.element, field));
  if (schema === AmdProcessor) return units.amdProcessor;
  if (schema instanceof z.ZodNumber) return field.endsWith('Ms') ? units.milliseconds : units.integer;
  if (schema instanceof z.ZodBoolean) return units.boolean;
  if (!(schema instanceof z.ZodBigInt)) return units.text;
  if (field.endsWith('Seconds')) return units.seconds;
  if (field.endsWith('Tcb')) return units.tcb;
  if (field === 'maxEpsilonPerTask' || field === 'epsilon') return units.epsilon;
  // Only amounts of SYM have this bound.
  return schema.maxValue === 2n ** 63n ? units.sym : units.bigint;
};

export const parameterName = (path: readonly PropertyKey[]): string => path.join('.').replace(/(Ms|Seconds)$/, '');
/** These can't be set: the log counts versions, and images are allowed or retired one by one. */
const UNSETTABLE_PATHS = new Set(['version', 'enclave.measurements', 'enclave.sources']);

const parametersUnder = (schema: unknown, path: readonly string[]): readonly PolicyParameter[] => {
  if (UNSETTABLE_PATHS.has(path.join('.'))) return [];
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodExactOptional)
    return parametersUnder(schema.unwrap(), path);
  if (schema instanceof z.ZodObject)
    return Object.entries(schema.shape).flatMap(([field, part]) => parametersUnder(part, [...path, field]));
  if (schema instanceof z.ZodRecord && schema.keyType instanceof z.ZodEnum)
    return schema.keyType.options.flatMap((field) => parametersUnder(schema.valueType, [...path, String(field)]));
  return [{ name: parameterName(path), path, unit: unitOf(schema, path.at(-1)!) }];
};
export const parameters = (): readonly PolicyParameter[] =>
  parametersUnder(Policy, []).toSorted((a, b) => (a.name < b.name ? -1 : 1));
export const isAmount = ({ unit }: PolicyParameter): boolean => unit === units.sym;

const fieldsOf = (value: unknown): Record<string, unknown> => (typeof value === 'object' ? { ...value } : {});
/** Fills in the default sections, so that a single value in them can be changed. */
export const withPolicyDefaults = (policy: Policy): Policy => ({
  ...policy,
  economy: economyOf(policy),
  challenges: challengePolicy(policy),
});

export const valueOf = (policy: Policy, { path }: PolicyParameter): unknown => {
  let value: unknown = withPolicyDefaults(policy);
  for (const field of path) value = fieldsOf(value)[field];
  return value;
};
export const printedValue = (policy: Policy, parameter: PolicyParameter): string => {
  const value = valueOf(policy, parameter);
  return value === undefined ? NONE : parameter.unit.print(value);
};

/**
 * Returns a copy with the value at the path. An undefined value removes the field, and any section
 * that this leaves empty.
 */
export const withValue = (part: unknown, [field, ...rest]: readonly string[], value: unknown): unknown => {
  if (field === undefined) return value;
  const { [field]: before, ...others } = fieldsOf(part);
  const after = withValue(before, rest, value);
  if (after !== undefined) return { ...others, [field]: after };
  return Object.keys(others).length > 0 ? others : undefined;
};
