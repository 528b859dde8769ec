/** Stands in for the planner's version and its last phase. Sums get a filter that always holds. */
import { assemble as assembleAsToday } from '@scs/planner/internal/assemble/assemble.ts';
import { PLANNER_VERSION as TODAY } from '@scs/planner/internal/version.ts';
import type { Expression, ReportPlan, Sum } from '@scs/protocol/sql';

export * from '@scs/planner/internal/assemble/assemble.ts';
export * from '@scs/planner/internal/version.ts';
export const PLANNER_VERSION = TODAY + 1;

const ALWAYS: Expression = { op: 'constant', type: 'boolean', value: true };
const filtered = (sum: Sum): Sum => (sum.of.fn === 'people' ? sum : { ...sum, of: { filter: ALWAYS, ...sum.of } });

export const assemble = (...args: Parameters<typeof assembleAsToday>): ReportPlan => {
  const plan = assembleAsToday(...args);
  const statements = plan.statements.map((statement) =>
    statement.kind === 'sums' ? { ...statement, sums: statement.sums.map(filtered) } : statement,
  );
  return { ...plan, statements };
};
