/**
 * Applies `task.cancel`, which follows the deletion of a Task (rule T4). From then on, no Vault may
 * release its output. The effect depends on the quorum, the number of Vaults that must deliver:
 *
 * - With fewer releases, the task is rejected, and pays for each Vault whose budget it spent (K10).
 * - Otherwise it continues with the outputs released so far.
 *
 * `survivors` lists the Vaults whose outputs enter the result. It is absent while the task still
 * takes releases. `fixSurvivors` sets it to the Vaults that have released, and drops the others.
 */
import { fault, type Fault, type RuleContext } from '../common/context.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { isIn, isParent, isReleased, type ParentTask } from '../../task/task-stages.ts';
import type { Draft } from '../common/draft.ts';
import { endTask } from '../execution/ending.ts';
import { isTerminal, saveTask } from '../common/lifecycle.ts';
import { fixSurvivors } from '../execution/release.ts';
import { endUnlessRunning, runningRound } from '../execution/training.ts';

/** Whether the task has not yet collected its quorum of outputs, and so can have no result. */
const mustEnd = (task: TaskRecord): boolean => {
  if (task.state === 'accepted' || task.state === 'resolving') return true;
  return (
    task.state === 'dispatched' &&
    !task.survivors &&
    task.parts.filter(isReleased).length < task.spec.coordination.quorum
  );
};

/**
 * Cancels a training, whose parent task runs each round as a task of its own. The running round is
 * cancelled like any other task, and no further round begins.
 */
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
  // The two records differ only in this flag. Either serves for a test, but `cancelled` is stored.
  const cancelled: TaskRecord = { ...task, cancelRequested: true };
  if (isParent(cancelled)) cancelParent(draft, cancelled, ctx);
  else if (mustEnd(task)) endTask(draft, cancelled, 'rejected', { code: 'Cancelled' }, ctx);
  else if (isIn(cancelled, 'dispatched') && !task.survivors) saveTask(draft, fixSurvivors(draft, cancelled, ctx));
  else saveTask(draft, cancelled);
  return undefined;
};
