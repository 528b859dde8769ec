/** The demo on a cluster that has other things in it. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { run, tryRun, type RunResult } from '../../tools/scripts/host/run.ts';
import { startControlPlane, type ControlPlane } from '../../tools/cluster/cluster.ts';
import { kubectlOf, type Kubectl } from '../../tools/cluster/kubectl.ts';
import { REGISTRY_LOGIN, startRegistry, type Registry } from '../../tools/cluster/registry.ts';
import { ensureCrane } from '../../tools/cluster/tools/tools.ts';
import { repository } from '../../tools/demo/folders.ts';
import {
  assertNamesFree,
  assertOnlyDemo,
  assertOnlyDemoUsesScs,
  assertOnlyDemoVaults,
  BY_DEMO,
  MADE_BY_DEMO,
} from '../../tools/demo/ownership.ts';
import { namespaceObject, NAMESPACES } from '../../tools/demo/system.ts';
import { impersonating } from '../../tools/demo/user-cluster/access.ts';
import { registryProblem } from '../../tools/demo/user-cluster/registry.ts';
import { removeDemo } from '../../tools/demo/user-cluster/removal.ts';
import { valuesWith } from '../../tools/demo/user-cluster/site-values.ts';
import { identify, missingRights, survey } from '../../tools/demo/user-cluster/survey.ts';

const CONTEXT = 'mine';
let plane: ControlPlane;
let kubectl: Kubectl;
let registry: Registry;
const state = mkdtempSync(join(tmpdir(), 'scs-demo-'));
/** Hides the logins of whoever runs this test. */
const OWN_LOGINS = { DOCKER_CONFIG: join(state, 'docker'), XDG_RUNTIME_DIR: state, REGISTRY_AUTH_FILE: '' };

beforeAll(async () => {
  plane = await startControlPlane({ name: CONTEXT, controllerManager: true });
  kubectl = await kubectlOf(plane.kubeconfig);
  registry = await startRegistry();
});
afterAll(async () => {
  await registry?.stop();
  await plane?.stop();
  rmSync(state, { recursive: true, force: true });
});

const env = () => ({ ...process.env, ...OWN_LOGINS, KUBECONFIG: plane.kubeconfig, XDG_STATE_HOME: state });
const demoArguments = (): string[] => [
  join(repository, 'tools/demo/main.ts'),
  `--context=${CONTEXT}`,
  `--registry=${registry.address}`,
];
const demo = (...args: readonly string[]): Promise<RunResult> =>
  tryRun(process.execPath, [...demoArguments(), ...args], { env: env() });
const namespaces = (): Promise<string> => kubectl('get', 'namespaces', '-o', 'jsonpath={.items[*].metadata}');

test('the demo names all that a cluster lacks, and asks once its advice is followed', async () => {
  await kubectl.apply({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'gp2' },
    provisioner: 'none',
  });
  const before = await namespaces();
  const { code, stderr } = await demo('--yes');
  expect(code).toBe(1);
  expect(stderr).toMatch(
    /Nothing was changed.\n- No StorageClass is the default.*\n.*\n- No ready node.*\n- .* wants a login/,
  );

  await kubectl(.../kubectl (--context .*)/.exec(stderr)![1]!.replace('NAME', 'gp2').split(' '));
  const login = /crane (auth login .*)/.exec(stderr)![1]!.replace('USER', REGISTRY_LOGIN.user).split(' ');
  await run(await ensureCrane(), login, { env: env(), input: REGISTRY_LOGIN.password });
  const inScript = await demo('--autoscaling');
  expect(inScript.stdout).toContain(`The cluster ${CONTEXT} is at ${plane.server}`);
  expect(inScript.stderr).toContain('Add YES=1');
  const command = [process.execPath, ...demoArguments(), '--autoscaling'].join(' ');
  const onTerminal = await tryRun('script', ['-qec', command, '/dev/null'], { env: env(), input: '\n' });
  expect(onTerminal.stdout).toMatch(/Install the demo in mine\? \[y\/N\] .*Nothing was changed/s);
  expect(onTerminal.code).toBe(1);

  expect(await namespaces()).toBe(before);
  expect(registry.requests()).not.toMatch(/"(PUT|POST|PATCH) /);
  expect(readdirSync(join(state, 'symphony-scs'))).toEqual([]);
});

test('a registry that is misspelt or away is refused', async ({ onTestFinished }) => {
  for (const [name, value] of Object.entries(OWN_LOGINS)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(await registryProblem('team')).toContain('Give a host and a path');
  await registry.stop();
  expect(await registryProblem(registry.address)).toMatch(/can't reach .*connection refused/);
});

test("the demo's users are impersonated, and their missing rights are named", async () => {
  const asUser = await kubectlOf(impersonating(plane.kubeconfig, 'roastery', state));
  expect(await asUser('auth', 'whoami', '-o=jsonpath={.status.userInfo.username}')).toBe('roastery');
  await kubectl('create', 'clusterrolebinding', 'roastery', '--clusterrole=admin', '--user=roastery');
  const missing = await missingRights(asUser);
  expect(missing).toContain('create namespaces');
  expect(missing).not.toContain('create pods/exec');
  expect(await missingRights(kubectl)).toEqual([]);
});

test('room counts only nodes that take the pods, less what their pods request', async ({ onTestFinished }) => {
  // Controllers would mark nodes without a kubelet as not ready.
  const bare = await startControlPlane({ name: 'nodes' });
  onTestFinished(() => bare.stop());
  const there = await kubectlOf(bare.kubeconfig);
  const node = (name: string, spec: object, { arch = 'amd64', ready = 'True' } = {}): object => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, labels: { 'kubernetes.io/os': 'linux', 'kubernetes.io/arch': arch } },
    spec,
    status: { allocatable: { cpu: '4', memory: '8Gi' }, conditions: [{ type: 'Ready', status: ready }] },
  });
  const container = (name: string, more = {}) => ({
    name,
    image: name,
    resources: { requests: { cpu: '500m', memory: '1Gi' } },
    ...more,
  });
  await there.apply(
    node('busy', { taints: [{ key: 'spot', effect: 'PreferNoSchedule' }] }),
    node('gpu', { taints: [{ key: 'gpu', effect: 'NoSchedule' }] }),
    node('cordoned', { unschedulable: true }),
    node('arm', {}, { arch: 'arm64' }),
    node('away', {}, { ready: 'False' }),
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'other', namespace: 'default' },
      spec: {
        nodeName: 'busy',
        initContainers: [container('init'), container('sidecar', { restartPolicy: 'Always' })],
        containers: [container('main'), container('modest', { resources: {} })],
      },
    },
  );
  await there('taint', 'nodes', '--all', 'node.kubernetes.io/not-ready-');
  const [identity, values] = [await identify(there), valuesWith(undefined)];
  expect((await survey(there, identity, values)).nodes).toEqual([{ cores: 3, bytes: 6 * 1024 ** 3 }]);
  expect((await survey(there, identity, { ...values, tolerations: [{ key: 'gpu' }] })).nodes).toHaveLength(2);
});

test("the removal takes the demo's namespaces and volumes, and not another's of the same name", async () => {
  await kubectl('create', 'namespace', 'club');
  await expect(assertNamesFree(kubectl, NAMESPACES)).rejects.toThrow('The demo needs the names namespace/club, which');
  const size = { storage: '1Gi' };
  const volume = (name: string, annotations: object): object => ({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, annotations },
    spec: {
      capacity: size,
      accessModes: ['ReadWriteOnce'],
      csi: { driver: 'none', volumeHandle: name },
      claimRef: { namespace: 'alder', name },
    },
  });
  const claim = (name: string): object => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace: 'alder', labels: MADE_BY_DEMO },
    spec: { volumeName: name, accessModes: ['ReadWriteOnce'], resources: { requests: size } },
  });
  const provisioned = { 'pv.kubernetes.io/provisioned-by': 'none' };
  await kubectl.apply(
    namespaceObject('alder'),
    volume('made', provisioned),
    volume('older', provisioned),
    volume('static', {}),
  );
  await kubectl.apply(claim('made'), claim('static'));

  expect(await removeDemo(kubectl)).toEqual([expect.stringContaining('keep its files: static.')]);
  expect(await kubectl('get', 'namespaces', 'alder', 'club', '--ignore-not-found', '-o', 'name')).toBe(
    'namespace/club\n',
  );
  const policies = '-o=jsonpath={.items[*].spec.persistentVolumeReclaimPolicy}';
  expect(await kubectl('get', 'persistentvolumes', 'made', 'older', 'static', policies)).toBe('Delete Retain Retain');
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
  expect((await demo('--yes')).stderr).toContain('only one group fits into a cluster. Nothing was changed.');
  await kubectl('label', 'crds', '--all', BY_DEMO);
  await expect(assertNamesFree(kubectl, NAMESPACES)).resolves.toBeUndefined();
});

test("a group that the user installed in the demo's namespace is neither removed nor replaced", async () => {
  const genesisOf = (name: string, labels = {}): object => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'scs-genesis', namespace: 'scs', labels },
    data: { 'genesis.bin': `${JSON.stringify({ name })}\n{"later":"generation"}` },
  });
  await kubectl.apply(namespaceObject('scs'), genesisOf('partners'));
  await expect(assertOnlyDemoUsesScs(kubectl, NAMESPACES)).rejects.toThrow('namespace scs has the group partners');
  // The demo of release 9 labelled only its namespaces and resource definitions.
  for (const own of [genesisOf('demo'), genesisOf('story', MADE_BY_DEMO)]) {
    await kubectl.apply(own);
    await expect(assertOnlyDemoUsesScs(kubectl, NAMESPACES)).resolves.toBeUndefined();
  }
});

test("SCS in a namespace of the user's keeps the demo's resource definitions from being removed", async () => {
  await kubectl('create', 'deployment', 'scs-agent', '--image=none', '--replicas=0');
  await expect(assertOnlyDemoUsesScs(kubectl, NAMESPACES)).resolves.toBeUndefined();
  await kubectl('label', 'deployment', 'scs-agent', 'app.kubernetes.io/part-of=symphony');
  await expect(assertOnlyDemoUsesScs(kubectl, NAMESPACES)).rejects.toThrow('in the namespaces default, which');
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
