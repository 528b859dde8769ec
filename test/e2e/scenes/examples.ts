/** Runs the Task manifests of examples/ at once, so that they also queue for pods. */
import { cpSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import type { TaskState } from '@scs/protocol/resources';
import type { Enterprise } from '../../demo/data.ts';
import { repository } from '../../demo/folders.ts';
import { followTo } from '../../demo/scenario.ts';
import type { Examples, ExampleRun } from '../examples/example.ts';
import { purchaseExamples } from '../examples/purchases.ts';
import { receiptExamples } from '../examples/receipts.ts';
import { activatedFor } from '../installation/coupons.ts';
import { scene } from '../installation/scene.ts';
import type { Records } from '../installation/script.ts';
import { asOperator, PATIENCE_MS, system } from '../installation/system.ts';

const all: Examples<Records> = { ...purchaseExamples, ...receiptExamples };

const copyOf = (file = ''): string => join(system.group.folder, 'examples', file);
const nameOf = (file: string): string =>
  (parse(readFileSync(join(repository, 'examples', file), 'utf8')) as { metadata: { name: string } }).metadata.name;

const runOf = (file: string): ExampleRun<Records> => ({
  scene: system,
  folder: dirname(copyOf(file)),
  symphony: async (...args) => {
    const identity = ['--keys', system.group.keys('submitter-roastery'), '-n', 'roastery'];
    const { code, stdout, stderr } = await system.group.symphonyAs(system.as.roastery, ...args, ...identity);
    expect(code, stdout + stderr).toBe(0);
    return stdout;
  },
});

const reach = async (file: string, state: TaskState) => {
  // A training stands in line once for each round.
  const task = await followTo(system, nameOf(file), state, 2 * PATIENCE_MS);
  expect(task.status?.history, `${file}: ${task.status?.message}`).toContainEqual(expect.objectContaining({ state }));
  return task;
};

const submissions = new Map<string, Promise<void>>();
const submit = async (file: string): Promise<void> => {
  const { after, prepare } = all[file]!;
  if (after !== undefined) await submitted(after).then(() => reach(after, 'awaiting_settlement'));
  const run = runOf(file);
  await prepare?.(run);
  await run.symphony('submit', '-f', copyOf(file));
};
const submitted = (file: string): Promise<void> => {
  if (!submissions.has(file)) submissions.set(file, submit(file));
  return submissions.get(file)!;
};

const activate = async (uid: string, enterprise: Enterprise): Promise<readonly string[]> => {
  const before = (await activatedFor(system.kubectl, uid)).length;
  await asOperator(enterprise, 'activate', '--task', uid, '--message', 'A coupon');
  return (await activatedFor(system.kubectl, uid)).slice(before).toSorted();
};

export const examples = scene('T1: each example completes, verifies and is near the truth', () => {
  beforeAll(() => cpSync(join(repository, 'examples'), copyOf(), { recursive: true }));

  // The examples that wait for another begin first, and submit that one too.
  const waitingFirst = Object.entries(all).toSorted(([, a], [, b]) => Number(!a.after) - Number(!b.after));
  for (const [file, { check }] of waitingFirst)
    test(file, { concurrent: true }, async () => {
      await submitted(file);
      const task = await reach(file, 'completed');
      const run = runOf(file);
      const name = `task/${task.metadata.name}`;
      expect(await run.symphony('verify', name, '--chain-url', `${system.chainUrl}/v1`)).not.toMatch(/FAIL/);
      await check({
        ...run,
        task,
        result: async <T>() => JSON.parse(await run.symphony('result', name, '-o', 'json')) as T,
        activate: (enterprise) => activate(task.metadata.uid!, enterprise),
      });
    });

  test('the Vault lists the audience of a model', async () => {
    const uid = system.tasks.get('roastery', 'likely-redeemers')?.metadata.uid;
    expect(await asOperator('alder', 'audiences')).toContain(uid);
  });
});
