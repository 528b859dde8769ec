import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import type { AppliedTask } from './applied-task.ts';
import { anAppliedTask } from './testing/test-signer.ts';
import { waitingMetrics } from './waiting-metrics.ts';

const shown = (type: string, reason: string, more: object = {}): object => ({
  observedGeneration: 2,
  reason,
  conditions: [{ type, status: 'True' }],
  ...more,
});
const aTask = (status: object | undefined, spec: object = {}): AppliedTask =>
  ({ ...anAppliedTask(spec), metadata: { name: 'buyers', generation: 2 }, status }) as AppliedTask;

const scraper = (tasks: readonly AppliedTask[]) => {
  const registry = new Registry();
  waitingMetrics(registry, () => tasks);
  return async (): Promise<string[]> => (await registry.metrics()).match(/^scs_.*/gm) ?? [];
};

test.each<[string, object | undefined, string | undefined]>([
  ['has no status', undefined, 'turn'],
  ['is being planned', shown('Reconciling', 'Planning'), 'turn'],
  ['is edited after its answer', shown('Ready', 'Answered', { observedGeneration: 1 }), 'turn'],
  ['is not admitted', shown('Reconciling', 'Submitted'), 'turn'],
  ['is tried again', shown('Reconciling', 'Retrying'), 'turn'],
  ['waits for read-only masters', shown('Reconciling', 'MastersReadOnly', { state: 'dispatched' }), 'turn'],
  ['has an undelivered result', shown('Reconciling', 'Submitted', { state: 'awaiting_settlement' }), 'turn'],
  ['is stalled', shown('Stalled', 'PlanChanged'), 'person'],
  ["waits for the day's limit", shown('Reconciling', 'DailyLimitReached'), 'budget'],
  ['waits for held budget', shown('Reconciling', 'BudgetHeldBack'), 'budget'],
  ['runs', shown('Reconciling', 'WaitingForVaults', { state: 'resolving' }), 'run'],
  ['waits for its earlier run', shown('Reconciling', 'WaitingForEarlierRun'), 'run'],
  ['waits for owners', shown('Reconciling', 'WaitingForOwners', { state: 'accepted' }), undefined],
  ['is under review', shown('Reconciling', 'UnderReview', { state: 'challenged' }), undefined],
  ['trains', shown('Reconciling', 'RoundRunning', { state: 'dispatched', training: {} }), undefined],
  ['has its answer', shown('Ready', 'Answered', { state: 'awaiting_settlement' }), undefined],
])('the wait of a Task that %s', async (_, status, awaits) => {
  const lines = awaits ? [`scs_signer_task_waiting{task="buyers",awaits="${awaits}"} 1`] : [];
  expect(await scraper([aTask(status)])()).toEqual(lines);
  expect(await scraper([aTask(status, { schedule: '@daily' })])()).toEqual([]);
});

test('a Task that gets its answer loses its figure', async () => {
  const tasks = [aTask(undefined)];
  const scrape = scraper(tasks);
  await scrape();
  tasks[0] = aTask(shown('Ready', 'Answered'));
  expect(await scrape()).toEqual([]);
});
