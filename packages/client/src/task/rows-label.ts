/**
 * Finds earlier Tasks by a label. A Task without it is always listed, whichever release made it,
 * until a question labels it (docs/design/clients.md).
 */
import { GROUP, type Task } from '@scs/protocol/resources';
import { ScsError } from '../errors.ts';
import type { KubeAccess, TaskSelection } from '../kube/client.ts';

/** Names the rows that a Task's plan reads, so that a question lists only useful Tasks. */
export const ROWS_LABEL = `${GROUP}/rows`;
/** No question looks for this value. */
export const OF_NO_USE = 'none';
/**
 * A question sets labels only if at least `least` are due, because listing a few needless Tasks is
 * cheaper than labelling them. It sets at most `most`, so that it is not held up for long.
 */
export const LABELLED_AT_ONCE = { least: 20, most: 100, parallel: 10 } as const;

export type TaskAccess = Pick<KubeAccess, 'namespace' | 'tasks' | 'labelTask'>;

/**
 * Selects the unlabelled Tasks, and then those with one of the values. In this order, a Task that
 * another process labels meanwhile is in at least one of the lists.
 */
export const rowsSelectors = (values: readonly string[]): string[] => [
  `!${ROWS_LABEL}`,
  `${ROWS_LABEL} in (${values.join()})`,
];

/** Lists the selections in turn, and returns each Task once. */
export const tasksInAny = async (kube: TaskAccess, selections: readonly TaskSelection[]): Promise<Task[]> => {
  const byName = new Map<string, Task>();
  // An answer that a shortened list left out would be paid for again.
  for (const selection of selections)
    for (const task of await kube.tasks(kube.namespace, Infinity, selection)) byName.set(task.metadata.name, task);
  return [...byName.values()];
};

/** Labels only save time, and the user may lack the right to set them. */
export const ignoreLabelFailure = (error: unknown): void => {
  if (!(error instanceof ScsError) || error.code === 'Interrupted') throw error;
};

/** Sets some of the labels, if enough are due. */
export const setRowsLabels = async (
  kube: TaskAccess,
  labels: IteratorObject<readonly [Task, string]>,
): Promise<void> => {
  const { least, most, parallel } = LABELLED_AT_ONCE;
  const due = labels.take(most).toArray();
  if (due.length < least) return;
  try {
    while (due.length > 0)
      await Promise.all(
        due.splice(0, parallel).map(async ([task, value]) => kube.labelTask?.(task, ROWS_LABEL, value)),
      );
  } catch (error) {
    ignoreLabelFailure(error);
  }
};
