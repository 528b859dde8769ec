import { somePlanTerms } from '@scs/protocol/testing/plans.ts';
import type { PlanOf } from '@scs/protocol/plan';
import type { ResolvedJoin, ResolvedSql } from '@scs/protocol/sql';
import { membersOf } from '@scs/protocol/testing/sql/sql-join.ts';

/** For tests: the plan that a slice gives its executor for a report. */
export const aReportPlan = (sql: ResolvedSql, domain = 'retail.purchase'): PlanOf<'report'> => ({
  ...somePlanTerms({ domain }),
  kind: 'report',
  sql,
});

/** The same for a slice of that domain in a join. */
export const aJoinPlan = (sql: ResolvedJoin, domain: string): PlanOf<'join'> => ({
  ...somePlanTerms({ domain }),
  kind: 'join',
  sql,
  join: { identifier: sql.identifier, vaults: membersOf(sql, sql.sides.length > 1 ? 1 : 2) },
});
