/** Runs the Task manifests of examples/ at once, so that they also queue for pods. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import type { TaskState } from '@scs/protocol/resources';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import type { DemoData, Enterprise } from '../../../tools/demo/data.ts';
import { repository } from '../../../tools/demo/folders.ts';
import { example, followTo, type TaskManifest } from '../../../tools/demo/scenario.ts';
import { readAnswer, signedNameOf, untilAnswered } from '../../../tools/demo/signer.ts';
import type { Examples, ExampleRun } from '../examples/example.ts';
import { purchaseExamples } from '../examples/purchases.ts';
import { receiptExamples } from '../examples/receipts.ts';
import { activatedFor } from '../installation/coupons.ts';
import { exact } from '../installation/exact.ts';
import { scenario } from '../installation/scenario.ts';
import { asOperator, PATIENCE_MS, system } from '../installation/system.ts';

const all: Examples<DemoData> = { ...purchaseExamples, ...receiptExamples };

const copyOf = (file = ''): string => join(system.group.folder, 'examples', file);
const nameOf = (file: string): string =>
  (parse(readFileSync(join(repository, 'examples', file), 'utf8')) as { metadata: { name: string } }).metadata.name;

const runOf = (file: string): ExampleRun<DemoData> => ({
  scenario: system,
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

/** Declares a test for each of the files. `change` rewrites the copy of its manifest. */
const testEach = (files: readonly string[], change?: (manifest: TaskManifest) => TaskManifest): void => {
  beforeAll(() => {
    cpSync(join(repository, 'examples'), copyOf(), { recursive: true });
    if (change) for (const file of files) writeFileSync(copyOf(file), stringify(change(example(file))));
  });

  // The examples that wait for another begin first, and submit that one too.
  for (const file of files.toSorted((a, b) => Number(!all[a]!.after) - Number(!all[b]!.after)))
    test(file, { concurrent: true }, async () => {
      await submitted(file);
      const task = await reach(file, 'completed');
      const run = runOf(file);
      const name = `task/${task.metadata.name}`;
      expect(await run.symphony('verify', name, '--chain-url', `${system.chainUrl}/v1`)).not.toMatch(/FAIL/);
      await all[file]!.check({
        ...run,
        task,
        result: async <T>() => JSON.parse(await run.symphony('result', name, '-o', 'json')) as T,
        activate: (enterprise) => activate(task.metadata.uid!, enterprise),
      });
    });
};

export const computeAndTrain = scenario(
  'T1: a computation and a training complete, verify and are near the truth',
  () => testEach(['recommendations/train.yaml', 'compute/own-program.yaml', 'compute/lapsed-regulars.yaml'], exact),
);

export const appliedExamples = scenario('an applied example gets an answer near the truth, in a Secret', () => {
  for (const file of ['sql/fit.yaml', 'recommendations/train.yaml', 'compute/lapsed-regulars.yaml'])
    test(file, { concurrent: true }, async () => {
      const kubectl = await kubectlOf(system.as.roastery);
      const name = nameOf(file);
      await kubectl('apply', '-f', join(repository, 'examples', file));
      await untilAnswered(system, name);
      const task = await followTo(system, await signedNameOf(kubectl, name), 'completed', PATIENCE_MS);
      await all[file]!.check({
        ...runOf(file),
        task,
        result: async <T>() => JSON.parse(await readAnswer(kubectl, name, 'result.json')) as T,
        activate: (enterprise) => activate(task.metadata.uid!, enterprise),
      });
    });
});

export const examples = scenario('T1: each example completes, verifies and is near the truth', () => {
  testEach(Object.keys(all));

  test('the Vault lists the audience of a model', async () => {
    const uid = system.tasks.get('roastery', 'likely-coffee-buyers')?.metadata.uid;
    expect(await asOperator('alder', 'audiences')).toContain(uid);
  });
});
