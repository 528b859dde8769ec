/**
 * The typed plan of a report that matches people across Vaults.
 *
 *   sides        run in the slices, for each subject, as the relations of any report do
 *   carries      are partial aggregates: the groups that a slice sends for each identifier
 *   relations    run in the joiner, for each identifier
 *   statements   are those of any report, with the identifier in the subject's place
 *
 * No expression can name the identifier. A subject without one adds nothing.
 *
 * The joiner takes every expression but those of decimals, which only centre a sum. Its integers are doubles: exact up
 * to 2^53, and rounded beyond. Its work is the same for each identifier, so it may group and pair by any expression.
 */
import * as z from 'zod';
import { Expression, name } from '../plan-expressions.ts';
import { valueTypes } from '../types.ts';
import { MAX_COLUMNS, MAX_RELATIONS, MAX_STATEMENTS, Relation, SqlPlan, Statement } from '../plan.ts';
import { ColumnSource } from '../sources.ts';

export const MAX_JOINED_VAULTS = 8;
export const MAX_PARTIAL_AGGREGATES = 16;
export const MAX_CARRIED_GROUPS = 128;

const index = z.int().min(0).max(MAX_RELATIONS);
const [, filter, project, aggregate] = Relation.options;

/**
 * The groups of one identifier in one Vault. A slice finds them in three steps:
 *
 * 1. It computes the side's relation `input`, which is an aggregate, for each eligible subject.
 * 2. It merges the groups of subjects who share an identifier, where their keys are the same.
 *    Counts and sums add up, and `min` and `max` take the least and the greatest.
 * 3. It keeps the `limit` greatest groups. Keys are compared in their order, and NULL is least. So
 *    with a day as the first key, the latest groups remain.
 *
 * No column is a key or a decimal, and `countDistinct` counts a key, which no two subjects share.
 * Counts saturate at 10^9, and other integers at plus or minus 10^18. Timestamps saturate at the
 * ends of `JOINED_TIMES`.
 */
export const PartialAggregate = z.strictObject({ input: index, limit: z.int().min(1).max(MAX_CARRIED_GROUPS) });
export type PartialAggregate = z.infer<typeof PartialAggregate>;

/**
 * One table, or several that lie in the same Vaults. Each Vault of the task belongs to one side,
 * and a side may have several Vaults.
 */
export const SidePlan = SqlPlan.omit({ statements: true }).extend({
  carries: z.array(PartialAggregate).min(1).max(MAX_PARTIAL_AGGREGATES),
});
export type SidePlan = z.infer<typeof SidePlan>;

export const JoinerRelation = z.discriminatedUnion('op', [
  /**
   * The carried groups of all Vaults of the side, as by UNION ALL, with the aggregate's columns.
   * `vault` names a further column with the Vault's name. `clipped` names one that is true where
   * the Vault left out groups of this identifier.
   */
  z.strictObject({
    op: z.literal('carried'),
    side: index,
    carry: index,
    vault: name.exactOptional(),
    clipped: name.exactOptional(),
  }),
  /** One row without columns, if any Vault carries any group. A full join begins with it. */
  z.strictObject({ op: z.literal('anybody') }),
  filter,
  project,
  aggregate,
  /**
   * Pairs each row of `left` with the rows of `right` for which `on` is true. The result has the
   * columns of both, whose names must differ, and the boolean `matched`, which is never NULL.
   *
   *   inner   every such pair
   *   left    every such pair, and NULLs for a row of `left` that has none
   *   first   as `left`, but only the first such row of `right`, as by LATERAL with LIMIT 1
   */
  z.strictObject({
    op: z.literal('pair'),
    kind: z.enum(['inner', 'left', 'first']),
    left: index,
    right: index,
    on: Expression,
    /** Columns of `right`. Among rows that tie, the order of the Vaults and groups decides. */
    order: z.array(z.strictObject({ column: name, descending: z.boolean(), nullsFirst: z.boolean() })).max(MAX_COLUMNS),
    matched: name,
  }),
  /** The rows of both inputs, as by UNION ALL. Each input has these columns, with the same types. */
  z.strictObject({ op: z.literal('union'), left: index, right: index, columns: z.array(name).max(MAX_COLUMNS) }),
]);
export type JoinerRelation = z.infer<typeof JoinerRelation>;

export const JoinPlan = z.strictObject({
  /** The canonical attribute by which people are matched, such as person.email. */
  identifier: z.string().min(1).max(100),
  /** No table belongs to two of them. */
  sides: z.array(SidePlan).min(1).max(MAX_JOINED_VAULTS),
  relations: z.array(JoinerRelation).min(1).max(MAX_RELATIONS),
  statements: z.array(Statement).min(1).max(MAX_STATEMENTS),
});
export type JoinPlan = z.infer<typeof JoinPlan>;

/** A join with all that slices and joiner need of the catalogue (rule S6). */
export const ResolvedJoin = JoinPlan.extend({
  sides: z
    .array(
      SidePlan.extend({
        sources: z.array(ColumnSource).max(2000),
        /** Each has its aggregate's columns: the keys, and then the aggregates. */
        carries: z
          .array(
            PartialAggregate.extend({ columns: z.array(z.strictObject({ name, type: z.enum(valueTypes) })).max(72) }),
          )
          .min(1)
          .max(MAX_PARTIAL_AGGREGATES),
      }),
    )
    .min(1)
    .max(MAX_JOINED_VAULTS),
  /**
   * Absent in a plan that protocol version 10 has resolved. Its integers saturate at 10^12 in a row and at 10^15 in
   * the joiner, and a Vault's name that it does not hold as a constant sorts after all other texts.
   */
  revised: z.literal(true).exactOptional(),
});
export type ResolvedJoin = z.infer<typeof ResolvedJoin>;

/** The plan as protocol version 10 resolves it. */
export const unrevised = ({ revised: _revised, ...plan }: ResolvedJoin): ResolvedJoin => plan;

/** A Vault of a join, and the domain of its side. */
export interface JoinMember {
  readonly vault: string;
  readonly domain: string;
}

export const isJoin = <Plan extends object>(plan: Plan): plan is Extract<Plan, { sides: unknown }> => 'sides' in plan;
