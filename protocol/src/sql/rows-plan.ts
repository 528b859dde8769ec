/**
 * A plan that gives each person one row of integers at most (docs/design/models.md, "One row for each person"). It
 * releases nothing by itself. The task's program takes the rows, and sums them for a model or selects an audience.
 */
import * as z from 'zod';
import { Expression } from './plan-expressions.ts';
import { MAX_RELATIONS, SqlPlan } from './plan.ts';
import { ResolvedSql } from './sources.ts';

export const MAX_ROW_COLUMNS = 40;

export const RowsPlan = SqlPlan.omit({ statements: true }).extend({
  rows: z.strictObject({
    /** The index of a relation that is grouped by the subject alone. */
    input: z.int().min(0).max(MAX_RELATIONS),
    columns: z.array(Expression).min(1).max(MAX_ROW_COLUMNS),
  }),
});
export type RowsPlan = z.infer<typeof RowsPlan>;

export const ResolvedRows = RowsPlan.extend({ sources: ResolvedSql.shape.sources });
export type ResolvedRows = z.infer<typeof ResolvedRows>;

export const givesRows = <Plan extends object>(plan: Plan): plan is Extract<Plan, { rows: unknown }> => 'rows' in plan;
