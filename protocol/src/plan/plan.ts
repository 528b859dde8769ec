/**
 * The resolved plan of a task (rule S6). It holds everything that an executor needs, in canonical
 * terms and without the names of query attributes. Its `kind` says which job the executor runs.
 * `encoding.ts` has its bytes and its digest.
 */
import { ResolvedJoin } from '../sql/join/plan.ts';
import { ResolvedRows } from '../sql/rows-plan.ts';
import { ResolvedSql } from '../sql/sources.ts';
import type { LinkPath } from '../sql/tables.ts';
import * as z from 'zod';
import { PlanWhere } from './predicate.ts';
import { PlanCompute, type PlanOutput } from './compute-plan.ts';
import { PlanJoin } from './join.ts';
import { withVaultTerm } from './fits/weighted/vault-term.ts';
import { usages } from '../governance/policy.ts';

export { PlanPredicate } from './predicate.ts';

const column = z.string().max(100);
const total = z.int();
/** An attribute has at most 100 buckets, and one more cell holds all other values. */
export const MAX_CELLS = 101;
/**
 * A measure over each subject's total of an integer column. The total covers the subject's matching
 * rows in a cell, and ignores missing values.
 */
export const PlanMeasure = z.discriminatedUnion('kind', [
  /** Totals are clipped to low..high before they are added (B7). */
  z.strictObject({ kind: z.literal('sum'), column, low: total, high: total }),
  /** The noised sum divided by the noised count of subjects. */
  z.strictObject({ kind: z.literal('mean'), column, low: total, high: total }),
  /**
   * Read from a noised histogram over the public grid (S8). A total is rounded down to a grid
   * value, or up to the first one.
   */
  z.strictObject({
    kind: z.literal('quantile'),
    column,
    rank: z.strictObject({ numerator: z.int().min(1), denominator: z.int().min(2).max(10_000) }),
    grid: z.array(total).min(2).max(64),
  }),
]);

/** The fields that plans of all kinds have. */
const PlanTerms = z.strictObject({
  domain: z.string().max(100),
  usage: z.enum(usages),
  /**
   * The columns that an approved derivation takes from other domains, sorted by name (S4). A
   * subject has a value only if all its records in that domain agree.
   */
  crossed: z
    .array(z.strictObject({ domain: z.string().max(100), column }))
    .min(1)
    .max(64)
    .exactOptional(),
  /** The only Vault that may be asked, if the query uses that Vault's own attributes (S3). */
  vault: z.string().max(128).exactOptional(),
  epsilon: z.bigint().min(1n),
  microRho: z.bigint().min(1n),
  /**
   * Cells whose noisy count, divided by the overlap bound, is below this are suppressed (S5, B1).
   */
  minimumResultCardinality: z.int().min(1),
  /** At most this many Vaults are taken to hold one person (B1). */
  overlapBound: z.int().min(1),
  /**
   * Each Vault adds `overlapBound / honest` of its variance, except those in `whole`, which add all
   * of it (B9). This field follows from the Vaults that are asked, whereas the fields above follow
   * from the task's terms.
   */
  sharedNoise: z
    .strictObject({
      honest: z.int().min(2).max(1000),
      whole: z.array(z.string().max(128)).min(1).max(1000).exactOptional(),
    })
    .exactOptional(),
  /** A person with more records than this, in all tables that are read, adds nothing (B4). */
  recordCap: z.int().min(1).exactOptional(),
  /**
   * The masters set it for an expensive SQL plan, which pays the Vaults' fees so many times (K1).
   */
  priceFactor: z.int().min(2).exactOptional(),
});
export type PlanTerms = z.infer<typeof PlanTerms>;

/** The Vault keeps the selected subjects for this long. Only its operator can activate them (T1). */
const audience = z.strictObject({ expiresSeconds: z.int().min(1) }).exactOptional();

/** A cell is also shown if one of its sums is clear (S5). The masters set it from protocol version 11 on. */
const showsClearSums = z.literal(true).exactOptional();

export const planKinds = {
  /** A SQL report. */
  report: PlanTerms.extend({ kind: z.literal('report'), sql: ResolvedSql, showsClearSums }),
  /** A SQL report over people who are matched across Vaults. Each reads a domain of its own (`planOfVault`). */
  join: PlanTerms.extend({ kind: z.literal('join'), sql: ResolvedJoin, join: PlanJoin, showsClearSums }),
  /** A built-in program over the row that SQL gives each person, as for a fit or an audience. */
  rows: PlanTerms.extend({ kind: z.literal('rows'), sql: ResolvedRows, compute: PlanCompute, audience }),
  /** A built-in program or a submitter's module over each person's records that meet `where`. */
  compute: PlanTerms.extend({ kind: z.literal('compute'), where: PlanWhere, compute: PlanCompute, audience }),
  /** A `spec.query`, which counts the subjects that have records in each cell. */
  query: PlanTerms.extend({
    kind: z.literal('query'),
    where: PlanWhere,
    /**
     * The cells in order. A cell without `values` takes all other values. An ungrouped query has no
     * column and one cell named "all".
     */
    group: z.strictObject({
      column: column.optional(),
      cells: z
        .array(z.strictObject({ label: z.string().max(64), values: z.array(z.string().max(128)).max(500).optional() }))
        .min(1)
        .max(MAX_CELLS),
    }),
    /**
     * Measures in addition to the counts. Epsilon is split equally among the counts and the measures
     * (`epsilonShare`).
     */
    measures: z.array(PlanMeasure).min(1).max(4).exactOptional(),
    /** The number k of cells that a subject may enter (S8). The noise scale is k * bound / epsilon. */
    cellsPerSubject: z.int().min(1).max(100),
    audience,
  }),
};
export const Plan = z.discriminatedUnion('kind', [
  planKinds.report,
  planKinds.join,
  planKinds.rows,
  planKinds.compute,
  planKinds.query,
]);
export type Plan = z.infer<typeof Plan>;
export type PlanOf<Kind extends Plan['kind']> = Extract<Plan, { kind: Kind }>;
export type QueryPlan = PlanOf<'query'>;
/** A plan that runs a program for each person. */
export type ProgramPlan = PlanOf<'rows' | 'compute'>;
export type PlanMeasure = z.infer<typeof PlanMeasure>;

export const isReport = (plan: Plan | undefined): plan is PlanOf<'report' | 'join'> =>
  plan?.kind === 'report' || plan?.kind === 'join';

export const runsProgram = (plan: Plan | undefined): plan is ProgramPlan =>
  plan?.kind === 'rows' || plan?.kind === 'compute';

/** The program of a plan that runs one, with its output. */
export const computeOf = (plan: Plan | undefined): PlanCompute | undefined =>
  runsProgram(plan) ? plan.compute : undefined;

/** The matched Vaults of a join. */
export const joinOf = (plan: Plan | undefined): PlanJoin | undefined => (plan?.kind === 'join' ? plan.join : undefined);

/** The SQL of a plan whose output is a report's numbers. */
export const reportOf = (plan: Plan): ResolvedSql | ResolvedJoin | undefined => (isReport(plan) ? plan.sql : undefined);

/** The SQL of a report, of a join, or of the rows that a program takes. */
export const sqlOf = (plan: Plan): ResolvedSql | ResolvedJoin | ResolvedRows | undefined =>
  plan.kind === 'rows' ? plan.sql : reportOf(plan);

/** The terms on which a Vault keeps the people whom a query or a program selects. */
export const audienceOf = (plan: Plan | undefined): QueryPlan['audience'] =>
  plan?.kind === 'query' || runsProgram(plan) ? plan.audience : undefined;

export const measuresOf = (plan: Plan | undefined): QueryPlan['measures'] =>
  plan?.kind === 'query' ? plan.measures : undefined;

/** The value of `Plan.recordCap`. Another number would need another version of the protocol. */
export const RECORD_CAP = 100_000;
export const withRecordCap = (plan: Plan): Plan => ({ ...plan, recordCap: RECORD_CAP });

export const withClearSums = (plan: Plan): Plan => (isReport(plan) ? { ...plan, showsClearSums: true } : plan);
export const hasClearSums = (plan: Plan | undefined): boolean => isReport(plan) && plan.showsClearSums === true;

/**
 * Returns the plan with the domain that this Vault reads, offers and is charged in (rule J1). Only the
 * Vaults of a join differ in that, and those of a fit can differ in one term.
 * The result is not the certified plan, so it has no use as such.
 */
export const planOfVault = (plan: Plan, vault: string): Plan => {
  if (plan.kind === 'rows') return { ...plan, sql: withVaultTerm(plan.sql, plan.compute, vault) };
  const side = joinOf(plan)?.vaults.find((joined) => joined.vault === vault);
  return side ? { ...plan, domain: side.domain } : plan;
};

/** Returns the SQL that one Vault runs. Of a join, that is the side that reads the plan's domain. */
const partOf = (plan: Plan) => {
  if (plan.kind === 'join') return plan.sql.sides.find((side) => side.domain === plan.domain);
  return plan.kind === 'report' || plan.kind === 'rows' ? plan.sql : undefined;
};

/** Returns the tables whose records the plan reads, its domain first (docs/design/plans.md, "Several tables"). */
export const tablesRead = (plan: Plan): readonly [string, ...string[]] => [
  plan.domain,
  ...(partOf(plan)?.tables ?? []),
];

/**
 * Returns the sources of the columns that the plan's SQL scans. A slice of a join gets the plan
 * with its own side's domain.
 */
export const sourcesRead = (plan: Plan): ResolvedSql['sources'] => partOf(plan)?.sources ?? [];

/** Returns the chain of foreign keys for each column that the SQL reads from a linked table. */
export const linkedSources = (plan: Plan): readonly LinkPath[] =>
  sourcesRead(plan).flatMap(({ linked }) => linked ?? []);

/** Returns the tables without people that the plan reads. They are offered, but never charged. */
export const tablesLinked = (plan: Plan): readonly string[] => [
  ...new Set(linkedSources(plan).flatMap(({ steps }) => steps.map(({ table }) => table))),
];

/** Returns the tables that the plan reads in a Vault, with people and without. */
export const tablesUsed = (plan: Plan, vault: string): string[] => {
  const vaultPlan = planOfVault(plan, vault);
  return [...tablesRead(vaultPlan), ...tablesLinked(vaultPlan)];
};

/**
 * Returns every domain that the plan reads, its own first. A Vault must offer each (C1), and each
 * one's odometer is charged (B4).
 */
export const domainsRead = (plan: Plan): readonly [string, ...string[]] => {
  const [domain, ...tables] = tablesRead(plan);
  const crossed = (plan.crossed ?? []).map((of) => of.domain);
  return [domain, ...new Set([...tables, ...crossed].filter((other) => other !== domain))];
};

/**
 * Whether a slice leaves an audience or features in its Vault. Its evidence then commits to them.
 */
export const keepsInVault = (plan: Plan): boolean =>
  audienceOf(plan) !== undefined || featuresToKeep(plan) !== undefined;

export const featuresToKeep = (plan: Plan): Extract<PlanOutput, { kind: 'features' }> | undefined => {
  const output = computeOf(plan)?.output;
  return output?.kind === 'features' ? output : undefined;
};

/** Whether the plan selects an audience by a noised threshold (docs/design/models.md, "Selecting the top scores"). */
export const hasThreshold = (plan: Plan): boolean => {
  const output = computeOf(plan)?.output;
  return output?.kind === 'audience' && output.bestPerMillion !== undefined;
};
