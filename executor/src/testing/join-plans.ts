import type { Plan } from '@scs/protocol/plan';
import type { ResolvedJoin, ResolvedSql } from '@scs/protocol/sql';
import { membersOf } from '@scs/protocol/testing/sql/sql-join.ts';

/** For tests: the plan that a slice gives its executor for a report. */
export const aReportPlan = (sql: ResolvedSql | ResolvedJoin, domain = 'retail.purchase'): Plan => ({
  domain,
  usage: 'marketing',
  count: 'subjects',
  where: [],
  group: { cells: [{ label: 'all' }] },
  cellsPerSubject: 1,
  epsilon: 500_000n,
  microRho: 125_000n,
  minimumResultCardinality: 20,
  overlapBound: 1,
  sql,
});

/** The same for a slice of that domain in a join. */
export const aJoinPlan = (sql: ResolvedJoin, domain: string): Plan => ({
  ...aReportPlan(sql, domain),
  join: { identifier: sql.identifier, vaults: membersOf(sql, sql.sides.length > 1 ? 1 : 2) },
});
