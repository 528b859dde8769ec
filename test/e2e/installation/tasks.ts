/**
 * Submits the roastery's tasks and follows them. Each task needs a name that no scenario has used.
 */
import { expect } from 'vitest';
import type { Task } from '@scs/protocol/resources';
import { campaign, example, followTo, submit, type TaskManifest } from '../../../tools/demo/scenario.ts';
import { until } from '../../../tools/demo/system.ts';
import { PATIENCE_MS, system } from './system.ts';

/** A cheap count of purchases. */
export const small = (): TaskManifest =>
  campaign((spec) => {
    spec.privacy.epsilon = '0.02';
    spec.usage = 'analytics';
  });
/** Counts the people who have a receipt for coffee in Singapore, by age. */
export const coffees = (usage: string, epsilon: string): TaskManifest =>
  campaign((spec) => {
    spec.usage = usage;
    spec.privacy = { epsilon, minimumResultCardinality: 50 };
    spec.query.domain = 'retail.receipt';
    spec.query.where = [
      { attribute: 'city', in: ['singapore'] },
      { attribute: 'item_kind', in: ['coffee'] },
      { attribute: 'receipt_day', from: '2026-10-01', until: '2026-10-31' },
    ];
  });

export const ask = async (name: string, manifest: TaskManifest): Promise<void> =>
  expect((await submit(system, name, manifest)).stderr).toBe('');

/**
 * The tasks that got a result. The last scenario sees them settle, so no other has to wait for it.
 */
export const answeredTasks: string[] = [];

/** Waits until the task's charge is fixed and its result exists. */
export const resultOf = async (name: string): Promise<Task> => {
  const task = await followTo(system, name, 'awaiting_settlement', PATIENCE_MS);
  expect(task.status?.state, task.status?.message).toMatch(/^(awaiting_settlement|completed)$/);
  answeredTasks.push(name);
  return task;
};
/** Like `resultOf`, and no Vault may be missing from the result. */
export const wholeResultOf = async (name: string): Promise<Task> => {
  const task = await resultOf(name);
  expect(task.status?.message).toBeUndefined();
  return task;
};
export const answered = async (name: string, manifest: TaskManifest): Promise<Task> => {
  await ask(name, manifest);
  return wholeResultOf(name);
};

/** Has the Vaults keep the example's audience, and returns its uid. The plugin may print notes on its SQL. */
export const luckinAudience = async (name: string): Promise<string> => {
  const { code, stderr } = await submit(system, name, example('retail/luckin-coupon.yaml'));
  expect(code, stderr).toBe(0);
  return (await wholeResultOf(name)).metadata.uid!;
};

/** Waits until the task's Slice in that namespace has such a reason, and returns its message. */
export const sliceSays = (task: string, namespace: string, reason: RegExp): Promise<string> =>
  until(`a slice of ${task} in ${namespace} to say ${reason}`, PATIENCE_MS, async () => {
    const { items } = JSON.parse(await system.kubectl('get', 'slices', '-n', namespace, '-o', 'json')) as {
      items: { spec: { taskName: string }; status?: { reason?: string; message?: string } }[];
    };
    const slice = items.find(({ spec, status }) => spec.taskName === task && reason.test(status?.reason ?? ''));
    return slice?.status?.message;
  });
