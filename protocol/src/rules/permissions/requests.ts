/** The statements that a Vault's owners were asked for, and what they decided (C5, ADR 0119). */
import * as z from 'zod';
import { Address } from '../../core/schemas.ts';
import { taskClasses, usages } from '../../governance/policy.ts';
import type { TaskSpec } from '../../resources/task.ts';
import { SubmitterRule } from '../../resources/vault-rules.ts';
import { decodeSignedPlan } from '../../sql/encoding.ts';
import type { Constant } from '../../sql/plan-expressions.ts';
import { MAX_PLAN_BYTES, MAX_SQL_TEXT_LENGTH } from '../../sql/plan.ts';
import { digestOf, partsOfPlan, type IsParameter } from './normal-form.ts';
import { rowsSectionOf } from '../classes/task-classes.ts';

const constant = z.string().min(1).max(128);

/** The constants that a statement compares with this column may be any, or any of these. */
export const Parameter = z.object({
  column: z.string().min(1).max(200),
  values: z.array(constant).min(1).max(256).optional(),
  from: constant.optional(),
  to: constant.optional(),
});
export type Parameter = z.infer<typeof Parameter>;
const parameters = z.array(Parameter).max(16);

/** A Vault's answer must be one printable line, and it holds the reason. */
const reason = z
  .string()
  .min(1)
  .max(300)
  .regex(/^[^\p{C}\p{Zl}\p{Zp}]*$/u, 'a reason is one line of plain text');
const sql = z.string().max(MAX_SQL_TEXT_LENGTH);
const sqlPlan = z.string().max(MAX_PLAN_BYTES);
const state = z.enum(['waiting', 'approved', 'declined']);

/** Times are in milliseconds since 1970. */
export const StatementRequest = z.object({
  number: z.int().min(1),
  submitter: Address,
  state,
  time: z.int(),
  deadline: z.int().optional(),
  decidedAt: z.int().optional(),
  reason: reason.optional(),
  /** The Task that asked, as `namespace/name`. An owner can also approve without being asked. */
  task: z.string().optional(),
  class: z.enum(taskClasses),
  usage: z.enum(usages),
  /** It is only the submitter's claim, unless an owner's planner made `sqlPlan` from it. */
  sql: sql.optional(),
  isTextChecked: z.boolean().optional(),
  sqlPlan: sqlPlan.optional(),
  /** For a Task that is no report, the section of its class as JSON, such as `audience`. */
  terms: z.string().optional(),
  parameters,
  tables: z.array(z.string()),
  reads: z.array(z.object({ table: z.string(), column: z.string() })),
  /** The other Vaults of a join. An approval without any holds for all that the manifest lists. */
  partners: z.array(z.string()),
  /** The cost of the Task that asked, the budget in micro-rho, and this Vault's earnings in SYM. */
  cost: z.object({ epsilon: z.string(), microRho: z.string(), limit: z.string(), earnings: z.string() }).optional(),
  /** The micro-rho that all of the submitter's Tasks could take then, until budgets come back. */
  share: z.string().optional(),
});
export type StatementRequest = z.infer<typeof StatementRequest>;

/** A text, and the plan that the owner's own planner made of it. */
const planned = z.object({ sql, sqlPlan });
export const Decision = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('approve'), number: z.int(), parameters, planned: planned.optional() }),
  z.object({ kind: z.literal('decline'), number: z.int(), reason }),
  z.object({ kind: z.literal('add'), submitter: Address, usage: z.enum(usages), parameters, planned }),
  z.object({ kind: z.literal('renew'), number: z.int(), sqlPlan }),
]);
export type Decision = z.infer<typeof Decision>;

export const stateAt = (
  request: Pick<StatementRequest, 'state' | 'deadline'>,
  now: number,
): StatementRequest['state'] | 'expired' =>
  request.state === 'waiting' && now >= (request.deadline ?? Infinity) ? 'expired' : request.state;

/** A task as one Vault compares it with its requests. */
export type Question = Pick<StatementRequest, 'usage' | 'partners' | 'sqlPlan' | 'terms'>;

/** A report has no terms beside its plan. */
const termsAsked = (spec: TaskSpec): Pick<Question, 'terms'> => {
  const { sqlPlan: plan, query, compute, train } = spec;
  const section = rowsSectionOf(spec);
  if (section) return { terms: JSON.stringify({ [section]: spec[section] }) };
  return plan === undefined ? { terms: JSON.stringify({ query, compute, train }) } : {};
};

export const questionOf = (spec: TaskSpec, vault: string): Question => ({
  usage: spec.usage,
  partners: (spec.join?.vaults ?? []).map((joined) => joined.vault).filter((name) => name !== vault),
  ...(spec.sqlPlan !== undefined && { sqlPlan: spec.sqlPlan }),
  ...termsAsked(spec),
});

const partsWith = ({ sqlPlan: plan, terms = '{}' }: Question, isParameter: IsParameter): readonly string[] =>
  plan === undefined
    ? [digestOf('terms', JSON.parse(terms))]
    : partsOfPlan(decodeSignedPlan(plan), isParameter, JSON.parse(terms));

const isNumber = (text: string): boolean => /^-?\d+(\.\d+)?$/.test(text);
/** Dates and times are ordered as their texts are. */
const isAtMost = (a: string, b: string): boolean =>
  isNumber(a) || isNumber(b) ? Number(a) <= Number(b) : a.slice(0, b.length) <= b;

const allows = ({ values, from, to }: Parameter, value: Constant): boolean => {
  const text = String(value);
  const isInRange = (from === undefined || isAtMost(from, text)) && (to === undefined || isAtMost(text, to));
  return value !== null && isInRange && (values?.includes(text) ?? true);
};

/** Returns the parts of a statement, with the constants of these columns left open. */
export const partsOf = (statement: Question & Pick<StatementRequest, 'parameters'>): readonly string[] => [
  ...new Set(partsWith(statement, (name) => statement.parameters.some(({ column }) => column === name))),
];

/** Returns the columns that can be parameters, because the plan compares them with constants. */
export const comparedColumns = (question: Question): readonly string[] => {
  const columns = new Set<string>();
  partsWith(question, (column) => {
    columns.add(column);
    return false;
  });
  return [...columns];
};

/** A request with its parts, or with the first digits of each. */
export const Pattern = StatementRequest.pick({
  state: true,
  deadline: true,
  reason: true,
  usage: true,
  partners: true,
  parameters: true,
}).extend({ parts: z.array(z.string()).readonly() });
export type Pattern = z.infer<typeof Pattern>;

/** The parts of one question under each list of parameters. A large plan has many. */
type KnownParts = Map<string, readonly string[]>;

/** Whether each part of the question is in some pattern. So one report can hold several of them. */
export const isCovered = (
  question: Question,
  patterns: readonly Omit<Pattern, 'state'>[],
  knownParts: KnownParts = new Map(),
): boolean => {
  const fitting = patterns.filter(
    ({ usage, partners }) =>
      usage === question.usage && (partners.length === 0 || question.partners.every((one) => partners.includes(one))),
  );
  const verdicts = [...Map.groupBy(fitting, (pattern) => JSON.stringify(pattern.parameters))].map(([key, alike]) => {
    const known = new Set(alike.flatMap(({ parts }) => parts));
    const digits = alike[0]?.parts[0]?.length;
    const isParameter: IsParameter = (name, constants) =>
      constants.length > 0 &&
      (alike[0]?.parameters ?? []).some((one) => one.column === name && constants.every((value) => allows(one, value)));
    const asked = knownParts.get(key) ?? partsWith(question, isParameter);
    knownParts.set(key, asked);
    return asked.map((part) => known.has(part.slice(0, digits)));
  });
  return verdicts[0]?.every((_, i) => verdicts.some((verdict) => verdict[i])) ?? false;
};

export type Standing =
  | { readonly state: 'approved' | 'new' }
  | { readonly state: 'waiting'; readonly deadline: number }
  | { readonly state: 'declined'; readonly reason: string };

/** `patterns` are those of one submitter in one Vault, the newest first. */
export const standingOf = (question: Question, patterns: readonly Pattern[], now: number): Standing => {
  const inState = (wanted: Pattern['state']) => patterns.filter((pattern) => stateAt(pattern, now) === wanted);
  const knownParts: KnownParts = new Map();
  const covering = (wanted: Pattern['state']) =>
    inState(wanted).find((pattern) => isCovered(question, [pattern], knownParts));
  if (isCovered(question, inState('approved'), knownParts)) return { state: 'approved' };
  const waiting = covering('waiting');
  if (waiting) return { state: 'waiting', deadline: waiting.deadline ?? now };
  const declined = covering('declined');
  return declined ? { state: 'declined', reason: declined.reason ?? '' } : { state: 'new' };
};

/** A Vault seals this to the submitter whom it is about. */
export const RuleNote = z.object({
  rule: SubmitterRule.omit({ actor: true }),
  /** The newest, as far as they fit. `title` is the beginning of an approved text. */
  statements: z.array(Pattern.extend({ title: z.string().optional() })),
});
export type RuleNote = z.infer<typeof RuleNote>;
