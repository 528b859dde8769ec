/**
 * Lists the earlier Tasks that may help with a question. A Task without a label is always listed,
 * whichever release made it, until a question labels it (docs/design/clients.md).
 */
import type { Task } from '@scs/protocol/resources';
import { decodeReportPlan, PlanError, type ReportPlan } from '@scs/protocol/sql';
import type { Report } from '@scs/planner';
import { ScsError } from '../../../errors.ts';
import type { KubeAccess } from '../../../kube/client.ts';
import { ROWS_LABEL } from '../../../task/rows-label.ts';
import { shapesIn } from './earlier-results.ts';
import { readOnce } from './reuse.ts';
import { labelOf, labelsFor } from './row-labels.ts';

type TaskAccess = Pick<KubeAccess, 'namespace' | 'tasks' | 'labelTask'>;

/** A few needless Tasks cost less than their labels, and many labels would hold up the question. */
const LABELLED_AT_ONCE = { least: 20, most: 100, parallel: 10 } as const;
/** No question looks for this label. */
const OF_NO_USE = 'none';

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
  // In this order, a Task that another process labels meanwhile is in at least one of the lists.
  const selectors = values ? [`!${ROWS_LABEL}`, `${ROWS_LABEL} in (${values.join()})`] : [''];
  const byName = new Map<string, Task>();
  for (const labelSelector of selectors) {
    // An answer that a shortened list left out would be paid for again.
    const tasks = await kube.tasks(kube.namespace, Infinity, { fieldSelector, labelSelector });
    for (const task of tasks) byName.set(task.metadata.name, task);
  }
  return [...byName.values()].toSorted((a, b) => admittedAt(b) - admittedAt(a));
};

/** Only a question's newest result tells anything about other periods. */
function* dueLabels(newestFirst: readonly Task[], isUsable: (task: Task) => boolean): Generator<[Task, string]> {
  const shapes = new Set<string>();
  const wantedLabel = (task: Task, present: string | undefined): string | undefined => {
    if (hasFailed(task) || task.spec.sqlPlan === undefined) return OF_NO_USE;
    const plan = task.status?.result && reportPlanOf(task);
    if (!plan) return undefined;
    if (isUsable(task)) {
      const shape = [...plan.statements.map(({ kind }) => kind), ...shapesIn(plan)].join();
      if (shapes.has(shape)) return labelOf(plan, 'ownPeriod');
      shapes.add(shape);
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
  const { least, most, parallel } = LABELLED_AT_ONCE;
  const due = newestFirst.length < least ? [] : dueLabels(newestFirst, isUsable).take(most).toArray();
  if (due.length < least) return;
  try {
    while (due.length > 0)
      await Promise.all(
        due.splice(0, parallel).map(async ([task, value]) => kube.labelTask?.(task, ROWS_LABEL, value)),
      );
  } catch (error) {
    // Labels only save time, and the user may lack the right to set them.
    if (!(error instanceof ScsError) || error.code === 'Interrupted') throw error;
  }
};
