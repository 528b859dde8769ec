/** The figure behind the chart's alerts on Tasks without a schedule. Prometheus measures how long each wait lasts. */
import { Gauge, type Registry } from 'prom-client';
import { isShownReady, isShownStalled, timingOf, type AppliedTask } from './applied-task.ts';

/**
 * - person: the Task is stalled.
 * - turn: the signer or the masters have not taken it up, or its answer is not delivered.
 * - budget: it waits for the day's limit, or for budget that is held back.
 * - run: the masters run it.
 */
type Awaited = 'person' | 'turn' | 'budget' | 'run';

const BUDGET_REASONS: ReadonlySet<string | undefined> = new Set(['DailyLimitReached', 'BudgetHeldBack']);
const RUNNING_STATES: ReadonlySet<string | undefined> = new Set(['accepted', 'resolving', 'dispatched', 'verifying']);

/** Returns undefined if the Task has its answer, or may rightly wait for days. */
const awaitedBy = (task: AppliedTask): Awaited | undefined => {
  const { observedGeneration, reason, state, training } = task.status ?? {};
  if (observedGeneration !== task.metadata.generation || reason === 'MastersReadOnly') return 'turn';
  if (isShownReady(task)) return undefined;
  if (isShownStalled(task)) return 'person';
  if (BUDGET_REASONS.has(reason)) return 'budget';
  if (reason === 'WaitingForOwners' || state === 'challenged') return undefined;
  if (reason === 'WaitingForEarlierRun') return 'run';
  if (!RUNNING_STATES.has(state)) return 'turn';
  return training ? undefined : 'run';
};

/** Schedules are left out, because `ReportLate` would fire for the same cause. */
export const waitingMetrics = (registry: Registry, tasks: () => readonly AppliedTask[]): void => {
  const gauge: Gauge<'task' | 'awaits'> = new Gauge({
    name: 'scs_signer_task_waiting',
    help: 'Is 1 while a Task without a schedule waits for a person, its turn, budget or its run.',
    labelNames: ['task', 'awaits'],
    registers: [registry],
    collect: () => {
      gauge.reset();
      for (const task of tasks()) {
        const awaits = timingOf(task).schedule === undefined && awaitedBy(task);
        if (awaits) gauge.set({ task: task.metadata.name, awaits }, 1);
      }
    },
  });
};
