/** The fake of Kata, as kubectl sees it. The expectations are from Kata's sources and its own tests. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { V1Pod } from '@kubernetes/client-node';
import { afterAll, beforeAll, describe, test } from 'vitest';
import { down, loadImages, up } from '../../../tools/cluster/cluster.ts';
import { generatePolicy, writeKataTools } from '../../../tools/cluster/kata/genpolicy.ts';
import { installKata } from '../../../tools/cluster/kata/install.ts';
import { HYPERVISOR, INITDATA } from '../../../tools/cluster/kata/oci.ts';
import { aGenoa, snpProcessor } from '../../../tools/cluster/kata/processors.ts';
import { kubectlOf, type Kubectl } from '../../../tools/cluster/kubectl.ts';
import { NODE_IMAGE } from '../../../tools/cluster/system-images.ts';

const name = 'fake-kata-test';
const POLL = { timeout: 120_000, interval: 1_000 };
const stack = new AsyncDisposableStack();
let kubectl: Kubectl;
let initdata = '';

/** It serves the guest's evidence, and its volume's files with whether each can be read. */
const SERVER = `console.log('a secret');
const files = () => fs.readdirSync(process.env.DATA).map((name) => [name, fs.existsSync(path.join(process.env.DATA, name))]);
const evidence = async () => (await fetch('http://127.0.0.1:8006/aa/evidence?runtime_data=x')).text();
http.createServer(async ({ url }, response) => response.end(url === '/files' ? JSON.stringify(files()) : await evidence()))
  .listen(8080)`;

const aPod = (podName: string, container: object = {}, annotations: object = {}): V1Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    name: podName,
    labels: { app: podName },
    annotations: {
      [`${HYPERVISOR}kernel_params`]: 'agent.guest_components_rest_api=attestation',
      [INITDATA]: gzipSync(initdata).toString('base64'),
      ...annotations,
    },
  },
  spec: {
    runtimeClassName: 'kata-qemu-snp',
    restartPolicy: 'Never',
    automountServiceAccountToken: false,
    containers: [
      {
        name: 'main',
        image: NODE_IMAGE.ref,
        args: ['-e', SERVER],
        env: [{ name: 'DATA', value: '/data' }],
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
        readinessProbe: { tcpSocket: { port: 8080 } },
        ...container,
      },
    ],
    volumes: [{ name: 'data', configMap: { name: 'files' } }],
  },
});
const files = (data: object) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'files' }, data });
const get = (path: string) => kubectl('get', '--raw', `/api/v1/namespaces/default/pods/guest:8080/proxy/${path}`);

beforeAll(async () => {
  await down({ name, purge: true });
  stack.defer(() => down({ name, purge: true }));
  const cluster = await up({ name, pods: 'processes' });
  kubectl = await kubectlOf(cluster.kubeconfig);
  await loadImages([NODE_IMAGE, { ...NODE_IMAGE, ref: 'unlisted' }], name);
  stack.use(await installKata(cluster, snpProcessor(aGenoa()), { ociVersion: '1.1.0', bootMs: 500, reportMs: 0 }));
  const tools = join(cluster.folder, 'kata');
  writeKataTools(tools);
  const docker = { [NODE_IMAGE.ref]: [{ type: 'insecureAcceptAnything' }] };
  const images = JSON.stringify({ default: [{ type: 'reject' }], transports: { docker } });
  initdata = `version = "0.1.0"
algorithm = "sha256"
[data]
"cdh.toml" = ${JSON.stringify(`[image]\nimage_security_policy = '${images}'`)}
"policy.rego" = ${JSON.stringify(generatePolicy(aPod('.*'), tools))}`;
  await kubectl.apply(files({ old: 'x' }), aPod('guest'), {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'closed' },
    spec: { podSelector: { matchLabels: { app: 'closed' } }, policyTypes: ['Egress'] },
  });
  await kubectl('wait', 'pod/guest', '--for=condition=Ready', '--timeout=120s');
});
afterAll(() => stack.disposeAsync());

describe.concurrent('a guest', () => {
  test("attests its initdata's digest", async ({ expect }) => {
    const hostData = [...hash('sha256', initdata, 'buffer')];
    expect(JSON.parse(await get('evidence'))).toMatchObject({ attestation_report: { host_data: hostData } });
  });

  test('gains files, and keeps a dead link for each that is removed', async ({ expect }) => {
    await kubectl('patch', 'configmap', 'files', '--type=merge', '-p', '{"data":{"new":"x","old":null}}');
    await expect.poll(() => get('files'), POLL).toBe('[["new",true],["old",false]]');
  });

  test('shows no log, and runs no further process', async ({ expect }) => {
    expect(await kubectl('logs', 'guest')).toBe('');
    await expect(kubectl('exec', 'guest', '--', 'node', '-v')).rejects.toThrow(
      'ExecProcessRequest is blocked by policy',
    );
  });

  test.for<[string, object, object, RegExp]>([
    ['variable', { env: [{ name: 'NODE_OPTIONS', value: '-v' }] }, {}, /StartError[^]*blocked by policy: NODE_OPTIONS/],
    ['image', { image: 'unlisted' }, {}, /StartError[^]*\[CDH\].*Denied by policy/],
    ['closed', {}, {}, /StartError[^]*\[CDH\].*Failed to pull image manifest/],
    ['annotation', {}, { [`${HYPERVISOR}image`]: 'x' }, /FailedCreatePodSandBox.*hypervisor.image is not enabled/],
  ])('refuses the pod "%s"', async ([podName, container, annotations, shown], { expect }) => {
    await kubectl.apply(aPod(podName, container, annotations));
    await expect.poll(() => kubectl('describe', 'pod', podName), POLL).toMatch(shown);
  });
});
