/**
 * Lists and labels the earlier Tasks that may help with a question. The label is a digest of the
 * Task's table and conditions (row-labels.ts), so that a question need not list all Tasks.
 */
import type { Task } from '@scs/protocol/resources';
import { decodeReportPlan, PlanError, type ReportPlan } from '@scs/protocol/sql';
import type { Report } from '@scs/planner';
import { TARGET_ERROR } from '@scs/statistics/tuning';
import {
  LABELLED_AT_ONCE,
  OF_NO_USE,
  ROWS_LABEL,
  rowsSelectors,
  setRowsLabels,
  tasksInAny,
  type TaskAccess,
} from '../../../task/rows-label.ts';
import { shapesIn } from './earlier-results.ts';
import { readOnce } from './reuse.ts';
import { labelOf, labelsFor } from './row-labels.ts';

export const hasFailed = ({ status }: Task): boolean => status?.state === 'rejected' || status?.state === 'timed_out';
const admittedAt = ({ status }: Task): number => status?.history?.[0]?.height ?? Number.MAX_SAFE_INTEGER;

/** Returns undefined unless the Task has a report's plan that this release can read. */
export const reportPlanOf: (task: Task) => ReportPlan | undefined = readOnce(({ spec }: Task) => {
  try {
    return spec.sqlPlan === undefined ? undefined : decodeReportPlan(spec.sqlPlan);
  } catch (error) {
    if (error instanceof PlanError) return undefined;
    throw error;
  }
});

/** Returns the newest first. Without a report, it returns all queries of the submitter. */
export const listTasks = async (kube: TaskAccess, submitter: string, report?: Report): Promise<Task[]> => {
  const fieldSelector = `spec.submitter=${submitter},spec.class=query`;
  const values = report && labelsFor(report);
  const selections = (values ? rowsSelectors(values) : ['']).map((labelSelector) => ({ fieldSelector, labelSelector }));
  return (await tasksInAny(kube, selections)).toSorted((a, b) => admittedAt(b) - admittedAt(a));
};

/**
 * Yields each Task whose label must change, with its new label. Only a question's newest results
 * are read for other periods, so older ones are labelled for their own period. Tasks ask
 * the same question if they have the same shape, which is their plan with relative dates.
 */
function* dueLabels(newestFirst: readonly Task[], isUsable: (task: Task) => boolean): Generator<[Task, string]> {
  const newerByShape = new Map<string, number>();
  const wantedLabel = (task: Task, present: string | undefined): string | undefined => {
    if (hasFailed(task) || task.spec.sqlPlan === undefined) return OF_NO_USE;
    const plan = task.status?.result && reportPlanOf(task);
    if (!plan) return undefined;
    if (isUsable(task)) {
      const shape = [...plan.statements.map(({ kind }) => kind), ...shapesIn(plan)].join();
      const newer = newerByShape.get(shape) ?? 0;
      if (newer >= TARGET_ERROR.resultsToRefuse) return labelOf(plan, 'ownPeriod');
      newerByShape.set(shape, newer + 1);
    }
    return present ?? labelOf(plan, 'anyPeriod');
  };
  for (const task of newestFirst) {
    const present = task.metadata.labels?.[ROWS_LABEL];
    const wanted = wantedLabel(task, present);
    if (wanted !== undefined && wanted !== present) yield [task, wanted];
  }
}

/** Labels some of the listed Tasks. `isUsable` says which have the terms of the question. */
export const labelTasks = async (
  kube: TaskAccess,
  newestFirst: readonly Task[],
  isUsable: (task: Task) => boolean,
): Promise<void> => {
  if (newestFirst.length >= LABELLED_AT_ONCE.least) await setRowsLabels(kube, dueLabels(newestFirst, isUsable));
};
