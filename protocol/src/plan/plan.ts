/**
 * The resolved plan of a query (rule S6). It holds everything that an executor needs, in canonical
 * terms and without the names of query attributes. It has one digest.
 */
import { isJoin, ResolvedJoin } from '../sql/join/plan.ts';
import { givesRows, ResolvedRows } from '../sql/rows-plan.ts';
import { ResolvedSql } from '../sql/sources.ts';
import type { LinkPath } from '../sql/tables.ts';
import * as z from 'zod';
import { encodeCanonical } from '../core/encoding/canonical.ts';
import { digest, type Digest } from '../core/encoding/hash.ts';
import { PlanWhere } from './predicate.ts';
import { PlanCompute } from './compute-plan.ts';
import { PlanJoin, planOfVault } from './join.ts';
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
/** All conditions in `where` must hold. A condition holds if any of its alternatives does. */
export const Plan = z.strictObject({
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
  /** The Vaults whose people are matched. Each reads a domain of its own (`planOfVault`). */
  join: PlanJoin.exactOptional(),
  count: z.literal('subjects'),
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
  /**
   * The Vault keeps the subjects that entered a cell for this long. Only its operator can activate
   * them (T1).
   */
  audience: z.strictObject({ expiresSeconds: z.int().min(1) }).exactOptional(),
  /** For class compute, the program that processes each subject's records, and its output. */
  compute: PlanCompute.exactOptional(),
  /**
   * A SQL report, or the rows that `compute` takes. Both have conditions of their own, so `where`
   * is then empty, and `group` one cell.
   */
  sql: z.union([ResolvedSql, ResolvedJoin, ResolvedRows]).exactOptional(),
  /**
   * The number k of cells that a subject may enter (S8). The noise scale is k * bound / epsilon.
   */
  cellsPerSubject: z.int().min(1).max(100),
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
export type Plan = z.infer<typeof Plan>;
export type PlanMeasure = z.infer<typeof PlanMeasure>;

/** The value of `Plan.recordCap`. Another number would need another version of the protocol. */
export const RECORD_CAP = 100_000;
export const withRecordCap = (plan: Plan): Plan => ({ ...plan, recordCap: RECORD_CAP });

/** Returns the plan's SQL, unless that SQL only supplies the rows for `compute`. */
export const reportOf = ({ sql }: Pick<Plan, 'sql'>): ResolvedSql | ResolvedJoin | undefined =>
  sql && !givesRows(sql) ? sql : undefined;

type Reading = Pick<Plan, 'domain' | 'sql'>;
/** Returns the plan's SQL, or for a join across Vaults, the side that reads the plan's domain. */
const partOf = ({ domain, sql }: Reading) =>
  sql && isJoin(sql) ? sql.sides.find((side) => side.domain === domain) : sql;

/** Returns the tables whose records the plan reads, its domain first (docs/design/plans.md, "Several tables"). */
export const tablesRead = (plan: Reading): readonly [string, ...string[]] => [
  plan.domain,
  ...(partOf(plan)?.tables ?? []),
];

/**
 * Returns the sources of the columns that the plan's SQL scans. A slice of a join gets the plan
 * with its own side's domain.
 */
export const sourcesRead = (plan: Reading): ResolvedSql['sources'] => partOf(plan)?.sources ?? [];

/** Returns the chain of foreign keys for each column that the SQL reads from a linked table. */
export const linkedSources = (plan: Reading): readonly LinkPath[] =>
  sourcesRead(plan).flatMap(({ linked }) => linked ?? []);

/** Returns the tables without people that the plan reads. They are offered, but never charged. */
export const tablesLinked = (plan: Reading): readonly string[] => [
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
export const domainsRead = (plan: Pick<Plan, 'domain' | 'crossed' | 'sql'>): readonly [string, ...string[]] => {
  const [domain, ...tables] = tablesRead(plan);
  const crossed = (plan.crossed ?? []).map((of) => of.domain);
  return [domain, ...new Set([...tables, ...crossed].filter((other) => other !== domain))];
};

export const encodePlan = (plan: Plan): Uint8Array => encodeCanonical(plan);
export const planDigest = (plan: Plan): Digest<'plan'> => digest('plan', encodePlan(plan));

/**
 * Whether a slice leaves an audience or features in its Vault. Its evidence then commits to them.
 */
export const keepsInVault = ({ audience, compute }: Pick<Plan, 'audience' | 'compute'>): boolean =>
  audience !== undefined || compute?.output.kind === 'features';
