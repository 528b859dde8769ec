/**
 * `make demo CONTEXT=… REGISTRY=…` as an SRE runs it. She has only a kubeconfig and a registry login, so the demo
 * can't know that the cluster is an embedded one.
 */
import { copyFileSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { up } from '../../tools/cluster/cluster.ts';
import { nodeAddress } from '../../tools/cluster/components.ts';
import { kubectlOf, type Kubectl } from '../../tools/cluster/kubectl.ts';
import { REGISTRY_LOGIN, startRegistry, type Registry } from '../../tools/cluster/registry.ts';
import { ensureCrane } from '../../tools/cluster/tools/tools.ts';
import { repository } from '../../tools/demo/folders.ts';
import { NAMESPACES } from '../../tools/demo/system.ts';
import { NEEDED } from '../../tools/demo/user-cluster/checks.ts';
import { podRequests, totalOf } from '../../tools/demo/user-cluster/survey.ts';
import { run, tryRun, type RunResult } from '../../tools/scripts/host/run.ts';
import { CLUSTER } from './names.ts';
import { useOwnCluster } from './own-cluster.ts';

const TIMEOUT_MS = 30 * 60_000;
/** EKS names its contexts like this. */
const CONTEXT = 'arn:aws:eks:eu-west-1:000000000000:cluster/mine';

const home = mkdtempSync(join(tmpdir(), 'scs-sre-'));
const env = {
  ...process.env,
  KUBECONFIG: join(home, 'kubeconfig'),
  DOCKER_CONFIG: join(home, 'docker'),
  XDG_STATE_HOME: join(home, 'state'),
  MAKEFLAGS: '',
};
const shell = (script: string): Promise<RunResult> =>
  tryRun('bash', ['-e', '-o', 'pipefail', '-c', script], { cwd: repository, env, timeoutMs: TIMEOUT_MS });
const crane = async (...args: readonly string[]): Promise<string> => run(await ensureCrane(), args, { env });
const logIn = ({ address }: Registry): Promise<string> =>
  crane('auth', 'login', address, '-u', REGISTRY_LOGIN.user, '-p', REGISTRY_LOGIN.password);

let kubectl: Kubectl;
let registry: Registry;
let before: string[];

/** Events expire by themselves. The cluster replaces each volume that was used by a new one. */
const CHANGING_KINDS = /^(events|events\.events\.k8s\.io|persistentvolumes|componentstatuses)$/;
const linesOf = (text: string): string[] => text.split('\n').filter(Boolean);

/** Lists every object of every kind, and what the demo could have changed on a node. */
const objects = async (): Promise<string[]> => {
  const kinds = linesOf(await kubectl('api-resources', '--verbs=list', '-o=name')).filter(
    (kind) => !CHANGING_KINDS.test(kind),
  );
  const identities = '{.kind} {.metadata.namespace}/{.metadata.name} {.metadata.uid} {.metadata.labels}';
  const all = await kubectl('get', kinds.join(), '-A', `-o=jsonpath={range .items[*]}${identities}{"\\n"}{end}`);
  const nodes = await kubectl('get', 'nodes', '-o=jsonpath={.items[*].metadata.annotations} {.items[*].spec}');
  const claimedVolumes = await kubectl('get', 'persistentvolumes', '-o=jsonpath={.items[*].spec.claimRef.name}');
  return [...linesOf(all), nodes, claimedVolumes].toSorted();
};
/** The cluster's own controllers clear away a Service's address and a released volume a moment later. */
const expectObjectsAsBefore = (): Promise<void> =>
  expect.poll(objects, { timeout: 120_000, interval: 3_000 }).toEqual(before);

useOwnCluster(
  async () => {
    copyFileSync((await up({ name: CLUSTER })).kubeconfig, env.KUBECONFIG);
    kubectl = await kubectlOf(env.KUBECONFIG);
    await kubectl('config', 'rename-context', `scs-${CLUSTER}`, CONTEXT);
    await kubectl('create', 'clusterrole', 'scs-of-another-team', '--verb=get', '--resource=pods');
    registry = await startRegistry();
    await logIn(registry);
    // The kubelet makes its lease some seconds after the node is ready.
    await kubectl('wait', '-n', 'kube-node-lease', 'lease/scs-node', '--for=create', '--timeout=120s');
    before = await objects();
  },
  async () => {
    if (existsSync(join(env.XDG_STATE_HOME, 'symphony-scs'))) await shell('node tools/demo/clean.ts');
    await registry?.stop();
    rmSync(home, { recursive: true, force: true });
  },
);

test(
  "after a yes, a registry that the nodes can't pull from is named, and nothing stays",
  { timeout: TIMEOUT_MS },
  async () => {
    const withoutTls = await startRegistry({ host: nodeAddress, deletes: false });
    onTestFinished(withoutTls.stop);
    await logIn(withoutTls);
    // script gives the demo a terminal to ask on.
    const { code, stdout } = await shell(
      `echo y | script -qec 'make demo CONTEXT=${CONTEXT} REGISTRY=${withoutTls.address}' /dev/null`,
    );
    expect(stdout).toContain(`A node can't pull from ${withoutTls.address}/scs-demo.`);
    expect(stdout).toMatch(/scs-node: .*HTTP response to HTTPS client/);
    expect(stdout).toMatch(/Tags that end in -\w{8} may be left in/);
    expect(stdout).not.toContain('$ helm');
    expect(code).not.toBe(0);
    await expectObjectsAsBefore();
  },
);

const expectAllPulled = async (images: string): Promise<void> => {
  const fields = '{.items[*].spec.containers[*].image} {.items[*].spec.initContainers[*].image}';
  const running = await kubectl(
    'get',
    'pods',
    '-A',
    '--field-selector=metadata.namespace!=kube-system',
    `-o=jsonpath=${fields}`,
  );
  const tags = new Set(running.split(' ').map((image) => image.replace(`${images}:`, '')));
  const names = [...tags].map((tag) => tag.replace(/^scs-(.*)-\w{8}$/, '$1')).toSorted();
  expect(names).toEqual(['agent', 'devnet', 'enclave-sidecar', 'executor', 'master', 'signer', 'vault']);
  for (const tag of tags) expect(registry.requests()).toMatch(new RegExp(`/manifests/${tag} .*" 200 .*"containerd/`));
};

const expectRoomAsAnnounced = async (): Promise<void> => {
  const requested = totalOf((await podRequests(kubectl)).filter(({ namespace }) => NAMESPACES.includes(namespace)));
  expect(requested.cores).toBeLessThan(NEEDED.cores);
  expect(requested.bytes).toBeLessThan(NEEDED.bytes);
};

test(
  'the demo answers, its printed commands work in one shell, and the last removes all',
  { timeout: TIMEOUT_MS },
  async () => {
    const images = `${registry.address}/team/scs-demo`;
    writeFileSync(join(home, 'values.yaml'), 'podLabels: { team: data }');
    const variables = `CONTEXT=${CONTEXT} REGISTRY=${registry.address}/team VALUES=${home}/values.yaml YES=1`;
    const { code, stdout, stderr } = await shell(`make demo ${variables}`);
    process.stdout.write(stdout + stderr);
    expect(code).toBe(0);
    // The truth is 455, and this range is more than six standard deviations of the noise.
    expect(stdout).toMatch(/^unknown +National +(4\d\d|50\d) .* 455\b/m);
    const charts = [...stdout.matchAll(/^\$ helm .*\/charts\/([\w-]+) /gm)].map(([, chart]) => chart!);
    expect(charts.toSorted()).toEqual(['scs', 'scs-enterprise', 'scs-enterprise', 'scs-enterprise', 'scs-signer']);
    await expectAllPulled(images);
    await expectRoomAsAnnounced();
    expect(await kubectl('get', 'networkpolicies', '-n', 'scs', '-o=yaml')).toContain(`cidr: ${nodeAddress}/32`);
    expect(await kubectl('get', 'pods', '-n', 'alder', '-l', 'team!=data', '-o=name')).toBe('');

    // The tour takes as long as all the rest. test/release runs it as printed.
    const commands = stdout.slice(stdout.indexOf('Paste this')).match(/^(source|kubectl|make -C \S+ clean-demo) .*/gm)!;
    const pasted = await shell(commands.join('\n'));
    process.stdout.write(pasted.stdout + pasted.stderr);
    expect(pasted.code).toBe(0);
    expect(pasted.stdout).toMatch(/^under_45,\d+,/m);
    await expectObjectsAsBefore();
    expect(await crane('ls', images)).toBe('');
    expect(readdirSync(join(env.XDG_STATE_HOME, 'symphony-scs'))).toEqual([]);
  },
);
