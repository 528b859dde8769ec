/** Lists the earlier fits that may answer a new one. Those have the very same plan. */
import { hash } from 'node:crypto';
import { PARENT_LABEL, type Task } from '@scs/protocol/resources';
import {
  OF_NO_USE,
  ROWS_LABEL,
  rowsSelectors,
  setRowsLabels,
  tasksInAny,
  type TaskAccess,
} from '../task/rows-label.ts';

const labelOf = (sqlPlan: string | undefined): string =>
  sqlPlan === undefined ? OF_NO_USE : hash('sha256', sqlPlan).slice(0, 8);

/** Leaves out their rounds, and labels the trainings that it had to read. */
export const listFits = async (kube: TaskAccess, submitter: string, sqlPlan: string): Promise<Task[]> => {
  const selections = rowsSelectors([labelOf(sqlPlan)]).map((rows) => ({
    fieldSelector: `spec.submitter=${submitter},spec.class=train`,
    labelSelector: `${rows},!${PARENT_LABEL}`,
  }));
  const tasks = await tasksInAny(kube, selections);
  const unlabelled = tasks.values().filter(({ metadata }) => metadata.labels?.[ROWS_LABEL] === undefined);
  await setRowsLabels(
    kube,
    unlabelled.map((task) => [task, labelOf(task.spec.sqlPlan)] as const),
  );
  return tasks.filter(({ spec }) => spec.submitter === submitter && spec.sqlPlan === sqlPlan);
};
