/**
 * The documented way of a submitter, with the documented rights and no more: role `scs-submitter`
 * in a submitters' namespace (docs/operate/install.md). Once on an API server that stamps who
 * submits, once on one that can't (N5).
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { generateSealKey } from '@scs/proto';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { submitterFolder } from '@scs/client/testing/settled-task.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { symphony, type CliRun } from '../../../cli/src/testing/cli.ts';
import { until } from '../../../tools/cluster/api.ts';
import { type Kubectl, kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { untilStamped } from '../crds/stamped.ts';
import { clusterOf, scp, scsValues, SUBMITTERS } from './installed.ts';
import { genesis, installed } from './rig.ts';

const STAMP = `${scp}/submitted-by`;
const example = join(import.meta.dirname, '../../../cli/src/testing/query-task.yaml');
/**
 * The example with the submitters' namespace, as docs/operate/install.md says. No master shows
 * Vaults to count.
 */
const manifest = readFileSync(example, 'utf8')
  .replace('quorum: all', 'quorum: 2')
  .replace(/namespace: .*/, `namespace: ${SUBMITTERS}`);
let folder: string;
let kubeconfig: string;
let kubectl: Kubectl;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'scs-submitter-'));
  kubeconfig = installed.plane.user('roastery', ['submitters']);
  kubectl = await kubectlOf(kubeconfig);
  const { publicKey, privateKey } = await generateSealKey();
  await submitterFolder(join(folder, 'roastery'), 'roastery', { publicKey, seed: privateKey });
});
afterAll(() => rmSync(folder, { recursive: true }));

/** No genesis file at hand: the cluster's is read. */
const scs = (...args: string[]): Promise<CliRun> =>
  symphony([...args, '-n', SUBMITTERS, '--kubeconfig', kubeconfig], {
    environment: { SCS_KEYS: join(folder, 'roastery') },
    input: manifest,
  });

const stampOf = async (name: string): Promise<string | undefined> =>
  (await installed.cluster.get({ kind: scpKind('Task'), namespace: SUBMITTERS, name }))?.metadata.annotations?.[STAMP];
/** As `kubectl symphony sign` prints it, for kubectl apply and what else brings manifests. */
const signed = async (name: string): Promise<string> => (await scs('sign', '-f', '-', '--name', name)).out;
const annotated = (task: string): string =>
  task.replace('metadata:\n', `metadata:\n  annotations: { ${STAMP}: roastery }\n`);

if (LONG_RUN)
  test.each([
    [
      'submitterNamespaces={retail,nowhere}',
      'submitterNamespaces lists nowhere, which the cluster lacks: kubectl create namespace nowhere',
    ],
  ])('%s is refused before anything is made', async (value, sentence) => {
    const set = [...scsValues.set, value];
    await expect(
      installed.helm.install('scs', 'scs', installed.plane.kubeconfig, { ...scsValues, set }),
    ).rejects.toThrow(sentence);
  });

test('the events of a task, alone and under kubectl describe', async () => {
  expect(await scs('submit', '-f', '-', '--name', 'told')).toMatchObject({ code: 0, err: '' });
  const task = await installed.cluster.get({ kind: scpKind('Task'), namespace: SUBMITTERS, name: 'told' });
  await installed.cluster.create({
    apiVersion: 'events.k8s.io/v1',
    kind: 'Event',
    metadata: { namespace: SUBMITTERS, name: 'told.1' },
    eventTime: '2030-01-01T00:00:00.000000Z',
    action: 'Decide',
    type: 'Normal',
    reason: 'Accepted',
    note: 'The masters took it.',
    reportingController: scp,
    reportingInstance: 'master-0',
    regarding: {
      apiVersion: `${scp}/v1alpha1`,
      kind: 'Task',
      namespace: SUBMITTERS,
      name: 'told',
      uid: task?.metadata.uid,
    },
  } as KubeObject);
  for (const shown of [
    ['events', '--for', 'task/told'],
    ['describe', 'task/told'],
  ])
    expect(await kubectl(...shown, '-n', SUBMITTERS)).toContain('The masters took it.');
});

describe.each<readonly [string, string]>([
  ['an API server that writes who submits', 'auto'],
  ...(LONG_RUN ? [['one that does not', 'none'] as const] : []),
])('on %s', (_, stamp) => {
  const written = stamp === 'auto';
  const upgrade = (...more: string[]) =>
    installed.helm.install('scs', 'scs', installed.plane.kubeconfig, {
      ...scsValues,
      genesis,
      set: [...scsValues.set, ...more],
    });
  afterAll(async () => {
    if (written) return;
    await upgrade();
    await untilStamped(clusterOf(kubeconfig), SUBMITTERS);
  });
  beforeAll(async () => {
    if (!written) await upgrade(`admission.stamp=${stamp}`);
    const probe = await signed('probe');
    const inForce = async (): Promise<true | undefined> => {
      const { code } = await kubectl.attemptText(probe);
      if (code === 0) await kubectl('delete', 'task/probe', '-n', SUBMITTERS);
      return (code === 0) === written ? true : undefined;
    };
    await until('the policies in force', inForce, { timeoutMs: 120_000 });
  });

  test('resolve, submit and status work', async () => {
    const name = `submitted-${stamp}`;
    expect(await scs('resolve', '-f', '-')).toMatchObject({ code: 0, err: '' });
    expect(await scs('submit', '-f', '-', '--name', name)).toMatchObject({ code: 0, err: '' });
    expect(await scs('status', `task/${name}`)).toMatchObject({ code: 0, err: '' });
    expect(await stampOf(name)).toBe('roastery');
  });

  test('N5: a signed manifest is applied, at the latest when it says who applies it', async () => {
    const task = await signed(`applied-${stamp}`);
    const { code, stderr } = await kubectl.attemptText(task);
    if (!written) {
      expect(stderr).toContain(
        `annotation ${STAMP} must name who submits the Task: write roastery, or use kubectl symphony submit`,
      );
      await kubectl.applyText(annotated(task));
    } else expect([code, stderr]).toEqual([0, '']);
    expect(await stampOf(`applied-${stamp}`)).toBe('roastery');
  });

  test("N5: nobody applies it under another's name", async () => {
    const stranger = await kubectlOf(installed.plane.user('stranger', ['submitters']));
    const { stderr } = await stranger.attemptText(annotated(await signed(`forged-${stamp}`)));
    // Two policies reject it, and the API server reports only one of them.
    expect(stderr).toMatch(
      /must name who submits the Task: write stranger|user stranger may not present tasks of actor/,
    );
  });
});
