/** The demo on a cluster that has other things in it. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { tryRun, type RunResult } from '../../tools/scripts/host/run.ts';
import { startControlPlane, type ControlPlane } from '../../tools/cluster/cluster.ts';
import { kubectlOf, type Kubectl } from '../../tools/cluster/kubectl.ts';
import { repository } from '../../tools/demo/folders.ts';
import { kindCluster } from '../../tools/demo/kind-cluster.ts';
import {
  assertNamesFree,
  assertOnlyDemo,
  assertOnlyDemoVaults,
  labelDefinitions,
  removeDemo,
} from '../../tools/demo/ownership.ts';
import { namespaceObject, NAMESPACES } from '../../tools/demo/system.ts';

const CONTEXT = 'kind-mine';
let plane: ControlPlane;
let kubectl: Kubectl;
let state: string;

beforeAll(async () => {
  state = mkdtempSync(join(tmpdir(), 'scs-demo-'));
  plane = await startControlPlane({ name: CONTEXT, controllerManager: true });
  kubectl = await kubectlOf(plane.kubeconfig);
});
afterAll(async () => {
  await plane?.stop();
  rmSync(state, { recursive: true, force: true });
});

const demo = (context: string): Promise<RunResult> =>
  tryRun(process.execPath, [join(repository, 'tools/demo/main.ts'), '--context', context], {
    env: { ...process.env, KUBECONFIG: plane.kubeconfig, XDG_STATE_HOME: state },
  });
const namespaces = (): Promise<string> => kubectl('get', 'namespaces', '-o', 'jsonpath={.items[*].metadata}');

test('the demo refuses a cluster in which one of its namespaces is taken, and changes nothing', async () => {
  await kubectl('create', 'namespace', 'club');
  await kubectl.apply(namespaceObject('alder'));
  const before = await namespaces();
  const { code, stdout, stderr } = await demo(CONTEXT);
  expect(code).toBe(1);
  expect(stdout).toContain('The demo takes any cluster of kind');
  expect(stderr).toMatch(/^The demo needs the names namespace\/club, which .*\n.*kind create cluster/m);
  expect(await namespaces()).toBe(before);
  expect(readdirSync(join(state, 'symphony-scs', `group-demo-${CONTEXT}`))).toEqual(['kubeconfig']);
});

test("on kind, the cluster certifies the demo's users", async ({ onTestFinished }) => {
  vi.stubEnv('KUBECONFIG', plane.kubeconfig);
  onTestFinished(() => void vi.unstubAllEnvs());
  const cluster = await kindCluster(CONTEXT, state);
  const asUser = await kubectlOf(await cluster.userKubeconfig('roastery'));
  expect(await asUser('auth', 'whoami', '-o=jsonpath={.status.userInfo.username}')).toBe('roastery');
});

test("removing an earlier demo deletes its namespaces, and not another's of the same name", async () => {
  await removeDemo(kubectl, NAMESPACES);
  expect(await kubectl('get', 'namespaces', 'alder', 'club', '--ignore-not-found', '-o', 'name')).toBe(
    'namespace/club\n',
  );
});

test("the embedded cluster is replaced only if all its namespaces are the demo's", async () => {
  await kubectl.apply(namespaceObject('alder'));
  await expect(assertOnlyDemo(kubectl)).rejects.toThrow(/has namespace\/club without.*\n.*make clean-cluster/);
  await kubectl('delete', 'namespace', 'club');
  await expect(assertOnlyDemo(kubectl)).resolves.toBeUndefined();
  await expect(assertNamesFree(kubectl, NAMESPACES)).resolves.toBeUndefined();
});

test('the demo refuses a cluster with another installation, and takes one with its own', async () => {
  await kubectl('create', '-f', join(repository, 'crds/vaults.yaml'));
  await expect(assertNamesFree(kubectl, NAMESPACES)).rejects.toThrow('resource definitions of SCS');
  await labelDefinitions(kubectl);
  await expect(assertNamesFree(kubectl, NAMESPACES)).resolves.toBeUndefined();
});

test("a Vault that a reader opened in the demo's namespace is not replaced", async () => {
  const vault = (name: string): object => ({
    apiVersion: 'scp.symphony.foundation/v1alpha1',
    kind: 'Vault',
    metadata: { name, namespace: 'alder' },
    spec: {
      enterprise: 'alder',
      domains: [{ name: 'study.patient', usages: ['analytics'], classes: ['query'] }],
      actors: ['roastery'],
      sizeBand: 1,
    },
  });
  await kubectl('wait', 'crd/vaults.scp.symphony.foundation', '--for=condition=Established');
  await kubectl.apply(vault('shoppers'));
  await expect(assertOnlyDemoVaults(kubectl)).resolves.toBeUndefined();
  await kubectl.apply(vault('patients'));
  await expect(assertOnlyDemoVaults(kubectl)).rejects.toThrow('the Vaults alder/patients, which');
});
