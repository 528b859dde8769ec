/**
 * Lists and labels the earlier Tasks that may help with a question (docs/design/clients.md, "Finding stored answers").
 * A lookup selects the answers to that very question. A scan finds all Tasks over its table and conditions.
 */
import type { Task } from '@scs/protocol/resources';
import type { ReportPlan } from '@scs/protocol/sql';
import type { Report } from '@scs/planner';
import { TARGET_ERROR } from '@scs/statistics/tuning';
import { answerLabelsFor, answerLabelsOf, decodedReportPlan } from '../../../task/answer-labels.ts';
import {
  ignoreLabelFailure,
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
const byAdmission = (tasks: readonly Task[]): Task[] => tasks.toSorted((a, b) => admittedAt(b) - admittedAt(a));
const queriesOf = (submitter: string): string =>
  `spec.submitter=${submitter},spec.class=query,status.state!=rejected,status.state!=timed_out`;

export const reportPlanOf = readOnce<Task, ReportPlan | undefined>(decodedReportPlan);

/** Returns the newest first. It may miss an answer, so nobody may pay on its word. */
export const lookUpTasks = async (kube: TaskAccess, submitter: string, report: Report): Promise<Task[]> => {
  const cached = { fieldSelector: queriesOf(submitter), resourceVersion: '0' } as const;
  const selections = answerLabelsFor(report).map((labelSelector) => ({ ...cached, labelSelector }));
  return byAdmission(await tasksInAny(kube, selections));
};

/** Returns the newest first, and misses none. Without a report, it returns all queries of the submitter. */
export const listTasks = async (kube: TaskAccess, submitter: string, report?: Report): Promise<Task[]> => {
  const fieldSelector = queriesOf(submitter);
  const values = report && labelsFor(report);
  const selections = (values ? rowsSelectors(values) : ['']).map((labelSelector) => ({ fieldSelector, labelSelector }));
  return byAdmission(await tasksInAny(kube, selections));
};

const ANSWER_LABELS_AT_ONCE = 20;

/**
 * Labels the answers of older releases to this report, so that the next lookup finds them. It goes from the newest on,
 * and stops at a failure, because an older answer with the label would hide a newer one without it.
 */
export const labelAnswers = async (kube: TaskAccess, newestFirst: readonly Task[], report: Report): Promise<void> => {
  const wanted = answerLabelsFor(report);
  const due = newestFirst.values().flatMap((task) => {
    const { labels = {} } = task.metadata;
    const plan = reportPlanOf(task);
    const missing = plan ? answerLabelsOf(plan).filter((label) => wanted.includes(label) && !(label in labels)) : [];
    return missing.map((label) => [task, label] as const);
  });
  try {
    for (const [task, label] of due.take(ANSWER_LABELS_AT_ONCE)) await kube.labelTask?.(task, label, '');
  } catch (error) {
    ignoreLabelFailure(error);
  }
};

/**
 * Yields each Task whose label must change, with its new label. Only a question's newest results
 * are read for other periods, so older ones are labelled for their own period. Tasks ask
 * the same question if they have the same shape, which is their plan with relative dates.
 */
function* dueLabels(newestFirst: readonly Task[], isUsable: (task: Task) => boolean): Generator<[Task, string]> {
  const newerByShape = new Map<string, number>();
  const wantedLabel = (task: Task, present: string | undefined): string | undefined => {
    if (task.spec.sqlPlan === undefined) return OF_NO_USE;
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
