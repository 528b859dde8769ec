/**
 * Decides which enterprise aggregates (rule M4; docs/design/lifecycle.md, "Waiting for pods"). Turns follow the
 * envelope's list and skip enterprises that are down. An enterprise whose turn passes while it waits for a pod stays on
 * standby, and the first attested enclave takes the task. Otherwise slow pods would send a task from the end of one
 * queue to the end of the next.
 *
 * `task.aggregators` is that list, and `task.aggregator` is the index of the current turn. A turn's
 * time runs only once `task.survivors`, the list of the Vaults to add up, is set.
 */
import { aggregatorOf, isIn, type DispatchedTask } from '../../task/task-stages.ts';
import type { TaskRecord } from '../../task/task-record.ts';
import { fault, policyOf, type Fault, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { slotTime } from '../common/due-index.ts';
import { withRetiredEnclave } from '../common/enclave-record.ts';
import { saveTask } from '../common/lifecycle.ts';
import { isClosed, withNewSet } from './mask-set.ts';
import { enterprisesDown, recordMissingPod } from '../challenges/outages.ts';
import { bandSubjects } from '../resolution/compute-load.ts';

/**
 * A join's aggregator reads a row for each subject. If a Vault's size band allows more subjects
 * than this, the turn lasts at least as long as a slice's execution window.
 */
const MANY_ROWS = 100_000;

/** The end of a turn that begins in this block. */
export const turnEnd = (task: TaskRecord, ctx: RuleContext): number => {
  const policy = policyOf(ctx, task.policyVersion);
  const { aggregatorReplaceMs, executionMs } = policy.windows;
  const isLargeJoin =
    task.plan?.kind === 'join' && task.parts.some(({ sizeBand }) => bandSubjects(policy, sizeBand) > MANY_ROWS);
  const turnMs = isLargeJoin ? Math.max(aggregatorReplaceMs, executionMs) : aggregatorReplaceMs;
  return Math.min(slotTime(ctx.time + turnMs), task.finalDeadline);
};

/**
 * Picks the first enterprise in `order` that is up, or the very first if all are down. Returns its
 * index in `aggregators`.
 */
export const firstAggregator = (
  task: TaskRecord,
  aggregators: readonly string[],
  ctx: RuleContext,
  order = aggregators,
): number => {
  const down = enterprisesDown(task, order, ctx);
  return aggregators.indexOf(order.find((enterprise) => !down.includes(enterprise)) ?? order[0]!);
};

/** Passes the turn on, to the first again after the last. The task must have another aggregator. */
const passTurn = (task: DispatchedTask, ctx: RuleContext): DispatchedTask => {
  const { aggregatorEnclave, aggregatorRestarts: _, ...rest } = task;
  const { aggregators, aggregator: index, standbyAggregators = [] } = task;
  const following = [...aggregators.slice(index + 1), ...aggregators.slice(0, index)];
  const aggregator = firstAggregator(task, aggregators, ctx, following);
  const formerAggregatorEnclaves = withRetiredEnclave(task.formerAggregatorEnclaves ?? [], aggregatorEnclave);
  const passed = { ...rest, aggregator, formerAggregatorEnclaves };

  if (aggregatorEnclave) return passed;
  const waitingForPods = [...standbyAggregators, aggregatorOf(task)];
  const successor = aggregators[aggregator];
  return { ...passed, standbyAggregators: waitingForPods.filter((enterprise) => enterprise !== successor) };
};

/** Passes the turn on early if the aggregator has no enclave and is down, while another is up. */
export const passTurnIfDown = (task: DispatchedTask, ctx: RuleContext): DispatchedTask => {
  if (task.aggregatorEnclave) return task;
  const down = enterprisesDown(task, task.aggregators, ctx);
  return down.includes(aggregatorOf(task)) && down.length < task.aggregators.length ? passTurn(task, ctx) : task;
};

/**
 * Handles an aggregator's timeout by passing the turn on. A sole aggregator keeps its enclave and
 * gets more time. If its mask set is closed, it was waiting for the slices' keys to unmask the sum,
 * so the slices start over with a new set (`mask-set.ts`).
 */
export const nextAggregator = (draft: Draft, task: DispatchedTask, ctx: RuleContext): void => {
  if (!task.aggregatorEnclave) recordMissingPod(draft, task, 'aggregator', aggregatorOf(task), ctx);
  const deadline = turnEnd(task, ctx);
  if (task.aggregators.length !== 1) saveTask(draft, { ...passTurn(task, ctx), deadline });
  else if (isClosed(task)) saveTask(draft, { ...withNewSet(task, ctx), deadline });
  else saveTask(draft, { ...task, deadline });
};

/** Gives the turn to the enterprise whose enclave came first. Its time counts from this moment. */
export const takeTurn = (task: DispatchedTask, enterprise: string, ctx: RuleContext): DispatchedTask => {
  if (task.aggregatorEnclave) return task;
  const { standbyAggregators: _, ...rest } = task;
  return {
    ...rest,
    aggregator: task.aggregators.indexOf(enterprise),
    ...(task.survivors && { deadline: turnEnd(task, ctx) }),
  };
};

/** Applies `aggregator.replace`. A tick does the same when the aggregator's turn has timed out. */
export const replaceAggregator = (draft: Draft, uid: string, failed: string, ctx: RuleContext): Fault | undefined => {
  const task = draft.get('task', uid);
  if (!task) return fault('TaskUnknown', `there is no task ${uid}`);
  if (!isIn(task, 'dispatched')) return fault('TaskNotInState', `task ${uid} is ${task.state}`);
  if (aggregatorOf(task) !== failed) return fault('AlreadyDecided', `${failed} does not aggregate task ${uid}`);
  if (!task.survivors || ctx.time < task.deadline || task.deadline >= task.finalDeadline)
    return fault('NotDue', `the aggregator of task ${uid} has until ${task.deadline}`);
  nextAggregator(draft, task, ctx);
  return undefined;
};
