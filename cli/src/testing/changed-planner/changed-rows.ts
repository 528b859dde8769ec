/** Replaces the planner of fits and audiences. Adding 0 to each integer changes the normal form. */
import { integer } from '@scs/planner/internal/algebra/value.ts';
import { planRows as planRowsAsToday, type PlannedRows } from '@scs/planner/internal/plan-rows.ts';
import type { Expression } from '@scs/protocol/sql';

export * from '@scs/planner/internal/plan-rows.ts';

const plusZero = (value: Expression): Expression => ({ op: 'add', args: [value, integer(0)] });

export const planRows = (...args: Parameters<typeof planRowsAsToday>): PlannedRows => {
  const rows = planRowsAsToday(...args);
  return { ...rows, plan: (integers) => rows.plan(integers.map(plusZero)) };
};
