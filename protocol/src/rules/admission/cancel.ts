/**
 * Applies `task.cancel`, which follows the deletion of a Task (rule T4). It stops all further
 * releases. With fewer releases than its quorum, a task is rejected, and pays for each Vault whose
 * budget it spent (rule K10). Otherwise it continues with what was released.
 */
import { fault, type Fault, type RuleContext } from '../common/context.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { isIn, isParent, isReleased, type ParentTask } from '../../task/task-stages.ts';
import type { Draft } from '../common/draft.ts';
import { endTask } from '../execution/ending.ts';
import { isTerminal, saveTask } from '../common/lifecycle.ts';
import { fixSurvivors } from '../execution/release.ts';
import { endUnlessRunning, runningRound } from '../execution/training.ts';

const mustEnd = (task: TaskRecord): boolean => {
  if (task.state === 'accepted' || task.state === 'resolving') return true;
  return (
    task.state === 'dispatched' &&
    !task.survivors &&
    task.parts.filter(isReleased).length < task.spec.coordination.quorum
  );
};

/** Cancels the running round like any other task, and prevents further rounds. */
const cancelParent = (draft: Draft, parent: ParentTask, ctx: RuleContext): void => {
  saveTask(draft, parent);
  const round = runningRound(parent);
  if (round === undefined) endUnlessRunning(draft, parent, ctx);
  else cancelTask(draft, round, ctx);
};

export const cancelTask = (draft: Draft, uid: string, ctx: RuleContext): Fault | undefined => {
  const task = draft.get('task', uid);
  if (!task) return fault('TaskUnknown', `there is no task ${uid}`);
  if (isTerminal(task.state) || task.cancelRequested) return fault('AlreadyDecided', `task ${uid} is ${task.state}`);
  const cancelled: TaskRecord = { ...task, cancelRequested: true };
  if (isParent(cancelled)) cancelParent(draft, cancelled, ctx);
  else if (mustEnd(task)) endTask(draft, cancelled, 'rejected', { code: 'Cancelled' }, ctx);
  else if (isIn(cancelled, 'dispatched') && !task.survivors) saveTask(draft, fixSurvivors(draft, cancelled, ctx));
  else saveTask(draft, cancelled);
  return undefined;
};
