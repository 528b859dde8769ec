/**
 * The statements that a Vault's owners were asked for, and what they decided (C5;
 * docs/design/governance.md, "Rules and approved statements").
 *
 * A Vault stores each as a request. A new task is a question, which is compared with the patterns
 * of the requests. For that, both are reduced to pieces, such as a column that is read or a
 * statement of sums. A piece consists of parts, and each part has a digest (`normal-form.ts`).
 */
import * as z from 'zod';
import { Address } from '../../core/schemas.ts';
import { taskClasses, usages } from '../../governance/policy.ts';
import type { TaskSpec } from '../../resources/task.ts';
import { Parameter } from '../../resources/vault-approvals.ts';
import { SubmitterRule } from '../../resources/vault-rules.ts';
import { Quota } from '../../resources/vault-storage.ts';
import { decodeSignedPlan, encodeSqlPlan } from '../../sql/encoding.ts';
import { MAX_PLAN_BYTES, MAX_SQL_TEXT_LENGTH } from '../../sql/plan.ts';
import { givesRows } from '../../sql/rows-plan.ts';
import type { Table } from '../../sql/tables.ts';
import { rowsSectionOf } from '../classes/task-classes.ts';
import { CataloguePin } from './catalogue-pin.ts';
import { normalFormOf, type Piece } from './normal-form.ts';
import { Template } from './template.ts';
import { termOf } from './term.ts';

const parameters = z.array(Parameter).max(16);

/** The owners' reason goes into the Vault's answer, which must be one printable line. */
const reason = z
  .string()
  .min(1)
  .max(300)
  .regex(/^[^\p{C}\p{Zl}\p{Zp}]*$/u, 'a reason is one line of plain text');
const sql = z.string().max(MAX_SQL_TEXT_LENGTH);
const sqlPlan = z.string().max(MAX_PLAN_BYTES);
const planner = z.int().min(1).optional();
const state = z.enum(['waiting', 'approved', 'declined']);

export const MAX_STUDY_STEPS = 32;
const microRho = z.string().regex(/^\d{1,18}$/);

/** Several statements under one total. The owner's own planner made it from a study's file. */
export const ApprovedStudy = z.object({
  name: z.string().min(1).max(63),
  /** The most that its Tasks may ever take from this Vault together. */
  microRho,
  /** The page that the owner approved, as headings with their lines. */
  page: z.array(z.tuple([z.string(), z.array(z.string())])),
  steps: z
    .array(z.object({ name: z.string(), sqlPlan, terms: z.string().optional() }))
    .min(1)
    .max(MAX_STUDY_STEPS),
});
export type ApprovedStudy = z.infer<typeof ApprovedStudy>;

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
  /** The entry of `spec.approvals` that made this request. */
  entry: z.object({ name: z.string(), version: z.string() }).optional(),
  class: z.enum(taskClasses),
  usage: z.enum(usages),
  /**
   * The SQL text is only the submitter's claim, unless an owner's planner made `sqlPlan` from it.
   */
  sql: sql.optional(),
  isTextChecked: z.boolean().optional(),
  sqlPlan: sqlPlan.optional(),
  /**
   * The newest planner whose plan an approval holds. Absent for an entry, and in the stored approvals of release 9 and
   * earlier.
   */
  planner,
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
  /** A study has no text or plan of its own. The Vault adds `taken` when it lists its requests. */
  study: ApprovedStudy.extend({ taken: microRho.optional() }).optional(),
});
export type StatementRequest = z.infer<typeof StatementRequest>;

/** The digests of the tables that the owner planned with. The Vault checks them once, and does not store them. */
const catalogue = CataloguePin;
/** A text, and the plan that the owner's own planner made of it. */
const planned = z.object({ sql, sqlPlan, planner, catalogue });
/** The fields that every decision on a request changes. */
export const SeenRequest = StatementRequest.pick({ number: true, state: true, deadline: true, decidedAt: true });
export type SeenRequest = z.infer<typeof SeenRequest>;

/** A decision without `seen` may replace anything but a decline (`stale-decisions.ts`). */
const Decided = z.object({ seen: z.array(SeenRequest).optional() });
export const Decision = z.discriminatedUnion('kind', [
  Decided.extend({ kind: z.literal('approve'), number: z.int(), parameters, planned: planned.optional() }),
  Decided.extend({ kind: z.literal('decline'), number: z.int(), reason }),
  Decided.extend({ kind: z.literal('add'), submitter: Address, usage: z.enum(usages), parameters, planned }),
  Decided.extend({ kind: z.literal('renew'), number: z.int(), sqlPlan, planner, catalogue }),
  Decided.extend({
    kind: z.literal('study'),
    submitter: Address,
    usage: z.enum(usages),
    study: ApprovedStudy.extend({ catalogue }),
    planner,
  }),
]);
export type Decision = z.infer<typeof Decision>;

export const stateAt = (
  request: Pick<StatementRequest, 'state' | 'deadline'>,
  now: number,
): StatementRequest['state'] | 'expired' =>
  request.state === 'waiting' && now >= (request.deadline ?? Infinity) ? 'expired' : request.state;

/** A task as one Vault compares it with its requests. */
export type Question = Pick<StatementRequest, 'usage' | 'partners' | 'sqlPlan' | 'terms'>;

/** Returns the terms that an approval must cover, as JSON. A report has none beside its plan. */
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

/**
 * The question without the loss of each cell. A decline is of the statement, so that adding or dropping the losses
 * does not get around it. Throws PlanError.
 */
export const withoutLosses = <Asked extends Pick<Question, 'sqlPlan'>>(question: Asked): Asked => {
  const plan = question.sqlPlan === undefined ? undefined : decodeSignedPlan(question.sqlPlan);
  if (!plan || givesRows(plan) || !plan.statements.some((one) => 'losses' in one)) return question;
  const plain = plan.statements.map((one) => {
    if (one.kind !== 'sums') return one;
    const { losses: _measured, ...rest } = one;
    return rest;
  });
  const statements = [...new Map(plain.map((one) => [JSON.stringify(one), one])).values()];
  return { ...question, sqlPlan: encodeSqlPlan({ ...plan, statements }) };
};

type Approved = Pick<StatementRequest, 'sqlPlan' | 'terms' | 'parameters' | 'isTextChecked'>;

/**
 * Returns the statement's template: its plan, with holes for the parameters' constants. A Task
 * without a plan has no template, and its terms must match exactly. Throws PlanError.
 */
export const templateOf = ({ sqlPlan: plan, terms = '{}', ...approved }: Approved): Template | undefined =>
  plan === undefined
    ? undefined
    : new Template(decodeSignedPlan(plan), JSON.parse(terms), approved.parameters, approved.isTextChecked ?? false);

const termsPiece = ({ terms = '{}' }: Pick<Question, 'terms'>): Piece => ({
  parts: [termOf('terms', JSON.parse(terms))],
});

/** Returns the digests of a statement's columns and sums, without parameters' constants. */
export const partsOf = (statement: Question & Approved): readonly string[] => {
  const pieces = templateOf(statement)?.pieces ?? [termsPiece(statement)];
  return [...new Set(pieces.flatMap(({ parts }) => parts.map(({ id }) => id)))];
};

/** Whether `whole` has the question's sums, under any cells and bounds. It approves nothing. */
export const hasSumsOf = (whole: Question, question: Question): boolean => {
  const known = new Set(partsOf({ ...whole, parameters: [] }));
  return partsOf({ ...question, parameters: [] }).every((part) => known.has(part));
};

/** Returns the columns that can be parameters, because the plan compares them with constants. */
export const comparedColumns = ({ sqlPlan: plan }: Question): readonly string[] => {
  if (plan === undefined) return [];
  const columns = new Set<string>();
  // The normal form asks of each compared column whether it is a parameter.
  normalFormOf(decodeSignedPlan(plan), (column) => {
    columns.add(column);
    return true;
  });
  return [...columns];
};

/** Names a parameter that would have no effect. */
export const parameterProblem = (request: Question & Approved): string | undefined => {
  const compared = comparedColumns(request);
  const idle = request.parameters.find(({ column }) => !compared.includes(column));
  if (!idle) return undefined;
  const instead = compared.length > 0 ? `These can be parameters: ${compared.join(', ')}` : 'It takes no parameter';
  return `the statement compares ${idle.column} with no constant. ${instead}`;
};

/**
 * The fields of a request that a question is compared with. `parts` holds the digests from
 * `partsOf`, or only the first digits of each.
 */
export const Pattern = StatementRequest.pick({
  state: true,
  deadline: true,
  reason: true,
  usage: true,
  partners: true,
  parameters: true,
  planner: true,
}).extend({
  parts: z.array(z.string()).readonly(),
  study: ApprovedStudy.pick({ name: true, microRho: true }).optional(),
});
/** A Vault has the plan too. A submitter has only the parts, which foretell the Vault's answer. */
export type Pattern = z.infer<typeof Pattern> & Approved;

/** A statement has one pattern, and a study one for each step. Throws PlanError. */
export const patternsOf = (request: StatementRequest): (StatementRequest & Pattern)[] => {
  const steps = request.study?.steps.map(({ name: _name, ...step }) => ({ ...request, ...step, isTextChecked: true }));
  return (steps ?? [request]).map((statement) => ({ ...statement, parts: partsOf(statement) }));
};

/**
 * Caches one question's template for each list of parameters. A large plan takes long to reduce.
 */
type TemplateCache = Map<string, Template | undefined>;

const cachedTemplateOf = (question: Question, pattern: Approved, cache: TemplateCache): Template | undefined => {
  const key = JSON.stringify(pattern.parameters);
  const template = cache.get(key) ?? templateOf({ ...question, parameters: pattern.parameters });
  cache.set(key, template);
  return template;
};

const fitsUsageAndPartners = (question: Question, { usage, partners }: Omit<Pattern, 'state'>): boolean => {
  if (usage !== question.usage) return false;
  return partners.length === 0 || question.partners.every((partner) => partners.includes(partner));
};

/** Returns the pieces, by index, that are not `covered` yet and whose parts the pattern has. */
const candidatePieces = (
  pieces: readonly Piece[],
  { parts }: Pick<Pattern, 'parts'>,
  covered: ReadonlySet<number>,
): Map<number, Piece> => {
  const known = new Set(parts);
  // A pattern may hold only the first digits of each digest.
  const digits = parts[0]?.length;
  const candidates = new Map<number, Piece>();
  for (const [index, piece] of pieces.entries())
    if (!covered.has(index) && piece.parts.every(({ id }) => known.has(id.slice(0, digits))))
      candidates.set(index, piece);
  return candidates;
};

/**
 * Whether each piece of the question fits some pattern. Different pieces may fit different
 * patterns, so one report can combine several approved statements. The ranges that `tables` declare
 * are allowed as bounds.
 */
export const isCovered = (
  question: Question,
  patterns: readonly Omit<Pattern, 'state'>[],
  tables: readonly Table[] = [],
  cache: TemplateCache = new Map(),
): boolean => {
  const covered = new Set<number>();
  for (const pattern of patterns) {
    if (!fitsUsageAndPartners(question, pattern)) continue;
    const asked = cachedTemplateOf(question, pattern, cache);
    const pieces = asked?.pieces ?? [termsPiece(question)];
    const candidates = candidatePieces(pieces, pattern, covered);
    const approved = candidates.size > 0 ? templateOf(pattern) : undefined;
    for (const [index, piece] of candidates) {
      // Without the pattern's plan, only the parameters' limits are left to check.
      const fits = approved ? approved.allows(piece, tables) : (asked?.isWithinLimits(piece) ?? true);
      if (fits) covered.add(index);
    }
    if (covered.size === pieces.length) return true;
  }
  return false;
};

export type Standing =
  | { readonly state: 'approved' | 'new' }
  | { readonly state: 'waiting'; readonly deadline: number }
  | { readonly state: 'declined'; readonly reason: string };

/**
 * Says whether a question is approved, waiting, declined or new. `patterns` are those of one
 * submitter in one Vault, the newest first.
 */
export const standingOf = (
  question: Question,
  patterns: readonly Pattern[],
  now: number,
  tables: readonly Table[] = [],
): Standing => {
  const inState = (wanted: Pattern['state']) => patterns.filter((pattern) => stateAt(pattern, now) === wanted);
  const cache: TemplateCache = new Map();
  if (isCovered(question, inState('approved'), tables, cache)) return { state: 'approved' };
  const plain = withoutLosses(question);
  const plainCache: TemplateCache = plain === question ? cache : new Map();
  const covering = (wanted: Pattern['state']) =>
    inState(wanted).find((pattern) => isCovered(plain, [pattern], tables, plainCache));
  const waiting = covering('waiting');
  if (waiting) return { state: 'waiting', deadline: waiting.deadline ?? now };
  const declined = covering('declined');
  return declined ? { state: 'declined', reason: declined.reason ?? '' } : { state: 'new' };
};

/** A Vault's note to one submitter on that submitter's rule and requests. It is sent encrypted. */
export const RuleNote = z.object({
  rule: SubmitterRule.omit({ actor: true }),
  /** Absent if none applies to this submitter. */
  quotas: z.array(Quota.omit({ actor: true })).optional(),
  /** The newest requests, as many as fit. `title` is the beginning of an approved text. */
  statements: z.array(Pattern.extend({ title: z.string().optional() })),
});
export type RuleNote = z.infer<typeof RuleNote>;
