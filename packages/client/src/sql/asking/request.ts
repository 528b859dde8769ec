/** Makes the request for one Task from a plan and its budget. */
import { epsilonFor, rhoOfEpsilon, type Rho } from '@scs/protocol/core';
import { checkBudget, PlanError, type ReportPlan } from '@scs/protocol/sql';
import type { Report } from '@scs/planner';
import { ScsError } from '../../errors.ts';
import { checkPresentation } from '../../task/annotation.ts';
import { presentationOf } from './present.ts';
import type { TaskRequest } from './runner.ts';
import { releasesBefore, type Payments } from './stored/payments.ts';

interface Asked {
  readonly report: Report;
  readonly reused?: ReadonlyMap<string, unknown>;
  readonly payments?: Payments;
}

/** The text leaves out the statements whose answers are `reused`. Throws ScsError. */
export const requestOf = (
  purpose: TaskRequest['purpose'],
  { report, reused = new Map(), payments = new Map() }: Asked,
  plan: ReportPlan,
  rho: Rho,
): TaskRequest => {
  const epsilon = epsilonFor(rho);
  try {
    checkBudget(plan, rhoOfEpsilon(epsilon));
  } catch (error) {
    if (!(error instanceof PlanError)) throw error;
    throw new ScsError(
      'BudgetTooSmall',
      'The budget is too small to be split among all sums. Raise it, or ask fewer statements.',
    );
  }
  // A part keeps the statements of the other parts, so that each owner approves the whole text once.
  const asked = report.statements.filter(({ aggregates }) =>
    aggregates.length === 0 ? report.isPart : aggregates.some(({ key }) => !reused.has(key)),
  );
  const text =
    asked.length === report.statements.length
      ? report.source.text
      : asked.map((statement) => statement.text).join(';\n');
  const presentation = presentationOf(asked, plan);
  checkPresentation(presentation);
  const addsTo = releasesBefore(purpose, payments).map(({ task }) => task);
  return {
    purpose,
    text,
    plan,
    presentation,
    planner: report.planner,
    epsilon,
    ...(addsTo.length > 0 && { addsTo }),
    ...(report.only && { only: report.only }),
  };
};
