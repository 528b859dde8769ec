/**
 * The policy that the plugin prepares admits the agent's pods. No registry has genpolicy, so `generated` writes the
 * part of its output that the plugin reads ("Kata's agent policy" in docs/design/attestation.md has the real run).
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { readInitdata } from '@scs/cli/internal/hardware/initdata.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { TDX_ROOT } from '@scs/protocol/testing/enclaves/tdx.ts';
import { guestAnnotations } from '@scs/runtime';
import { enclavePods } from './enclave-pods.ts';
import { asPeerPod } from './peer-pod.ts';

type Spec = (typeof enclavePods)['slice'];
const folder = mkdtempSync(join(tmpdir(), 'scs-kata-'));
afterAll(() => rmSync(folder, { recursive: true }));
const at = (name: string): string => join(folder, name);
const put = (name: string, text: string): string => (writeFileSync(at(name), text), at(name));

const RULES = 'package agent_policy\n# A "comment (\nallow if {\n  p_mount.source != ""\n  policy_data.common\n}\n';
const IMAGES = ['enclave-sidecar', 'executor', 'reader'].flatMap((name) => [
  '--image',
  `registry.example/scs-${name}@sha256:${'ab'.repeat(32)}`,
]);
const prepare = (rules: string) => {
  put('rules.rego', rules);
  put('genpolicy-settings.json', '{}');
  return symphony([
    'group',
    'attest',
    'prepare',
    ...IMAGES,
    '--oci-version',
    '1.3.0',
    '--kata',
    folder,
    '--out',
    at('out'),
  ]);
};

let pod: { readonly metadata: { readonly name: string; readonly annotations: object }; readonly spec: Spec };
let patterns: string[];
beforeAll(async () => {
  await prepare(RULES);
  pod = parse(readFileSync(at('out/pod.yaml'), 'utf8')) as typeof pod;
  const patch = parse(readFileSync(at('out/genpolicy-settings.d/50-symphony.json'), 'utf8')) as {
    path: string;
    value: string;
  }[];
  patterns = patch.filter(({ path }) => path.includes('allow_env_regex')).map(({ value }) => value);
});
const pairsOf = ({ env = [] }: Spec['containers'][number]): string[] =>
  env.map(({ name, value }) => `${name}=${value}`);
const kindsOf = ({ volumes = [] }: Spec) =>
  volumes.map((volume) => [Object.keys(volume), volume.name, volume.emptyDir?.medium]);

test.each(Object.entries(enclavePods))("A2: the pod for genpolicy covers the agent's %s", (_, spec) => {
  expect([spec.securityContext, kindsOf(spec)]).toEqual([pod.spec.securityContext, kindsOf(pod.spec)]);
  for (const container of [...(spec.initContainers ?? []), ...spec.containers]) {
    const model = pod.spec.containers.find(({ name }) => name === container.name)!;
    const { securityContext, volumeMounts, command, args } = container;
    expect({ securityContext, volumeMounts, command, args }).toEqual({
      securityContext: model.securityContext,
      volumeMounts: model.volumeMounts,
    });
    const isAllowed = (pair: string) =>
      pairsOf(model).includes(pair) || patterns.some((one) => new RegExp(one).test(pair));
    expect(
      pairsOf(container).filter((pair) => !isAllowed(pair)),
      'add it to cli/src/hardware/guest-pod.ts',
    ).toEqual([]);
  }
});

const generated = (): string => {
  const containers = pod.spec.containers.map((container) => ({
    OCI: {
      Annotations: {
        ...pod.metadata.annotations,
        'io.kubernetes.cri.container-name': container.name,
        'io.kubernetes.cri.sandbox-name': `^${pod.metadata.name}$`,
        'io.kubernetes.cri.sandbox-namespace': '',
      },
      Process: { Env: pairsOf(container), User: { UID: 65_532, GID: 65_532 } },
      Mounts: container.volumeMounts!.map(({ mountPath }) => ({ destination: mountPath })),
    },
    exec_commands: [],
  }));
  const defaults = {
    CreateContainerRequest: { allow_env_regex: patterns },
    ExecProcessRequest: { allowed_commands: [], regex: [] },
    GetDiagnosticDataRequest: true,
  };
  return `${RULES}\npolicy_data := ${JSON.stringify({ containers, request_defaults: defaults })}`;
};
const initdata = (policy: string, ...more: string[]) =>
  symphony([
    'group',
    'attest',
    'initdata',
    '--policy',
    put('policy.rego', policy),
    ...IMAGES,
    '--out',
    at('initdata.toml'),
    ...more,
  ]);

test("A2: the check's pod carries the initdata, and has the size and so the measurement of every enclave", async () => {
  const registry = ['--registry-ca', put('ca.pem', TDX_ROOT), '--registry-proxy', 'http://proxy.example:3128'];
  const made = await initdata(generated(), ...registry);
  expect(made).toMatchObject({ code: 0, err: '' });
  expect(made.out).toContain((await readInitdata(at('initdata.toml'))).hostData);
  const { out } = await symphony([
    'group',
    'attest',
    'pod',
    '--initdata',
    at('initdata.toml'),
    '--runtime-class',
    'kata-qemu-snp',
  ]);
  const check = parse(out) as typeof pod;
  expect(Object.keys(check.metadata.annotations)).toContain('io.katacontainers.config.hypervisor.cc_init_data');
  for (const { resources } of Object.values(enclavePods)) expect(resources).toEqual(check.spec.resources);
  expect(check.spec.resources?.limits).toEqual({ cpu: '2', memory: '3Gi' });
});

test('A2: a peer pod has aa.toml and no kernel_params', async () => {
  await initdata(generated());
  const { out } = await symphony([
    'group',
    'attest',
    'pod',
    '--initdata',
    at('initdata.toml'),
    '--runtime-class',
    'kata-remote',
  ]);
  const hypervisor = (name: string): string => `io.katacontainers.config.hypervisor.${name}`;
  const annotations = Object.keys((parse(out) as typeof pod).metadata.annotations);
  expect(annotations.filter((key) => key.startsWith(hypervisor('')))).toEqual([hypervisor('cc_init_data')]);

  const [before, after] = readFileSync(at('initdata.toml'), 'utf8').split(`"aa.toml" = '''\n'''\n`);
  expect(after).toBe('');
  // Release 4 wrote the rest alone.
  expect((await readInitdata(put('earlier.toml', before!))).images).toHaveLength(3);
});

test.each(Object.entries(enclavePods))("A2: after the webhook of peer pods, Kata admits the agent's %s", (_, spec) => {
  const peer = asPeerPod(guestAnnotations(Buffer.from('initdata'), 'kata-remote'), spec);
  expect(peer.refusedByRuntime).toEqual([]);
  expect(peer.seenByPolicy).toHaveLength(2);
  expect(Object.keys(pod.metadata.annotations)).toEqual(expect.arrayContaining(peer.seenByPolicy));
  // The manual names a size of VM by this.
  expect(peer.vm.processors).toBeOneOf([3, 4]);
  expect(peer.vm.mebibytes).toBeLessThanOrEqual(16 * 1024);
});

test.each([
  ['aa.toml', (text: string) => text.replace(`"aa.toml" = '''\n'''\n`, '')],
  ['default_vcpus', (text: string) => text.replaceAll('default_vcpus', 'other')],
])('A2: initdata without %s makes a pod for bare metal, and no peer pod', async (lacking, edit) => {
  await initdata(generated());
  const file = put('earlier.toml', edit(readFileSync(at('initdata.toml'), 'utf8')));
  const podFor = (runtime: string) =>
    symphony(['group', 'attest', 'pod', '--initdata', file, '--runtime-class', runtime]);
  expect(await podFor('kata-qemu-snp')).toMatchObject({ code: 0 });
  expect(await podFor('kata-remote')).toMatchObject({ code: 1, err: expect.stringContaining(`${lacking}, which`) });
});

test.each<[string | RegExp, string, string]>([
  ['kernel_params', 'other', 'it lacks the annotation io.katacontainers.config.hypervisor.kernel_params'],
  ['^.*$', '^shoppers-warm-7$', "it fixes the pod's name"],
  ['namespace":""', 'namespace":"alder"', "it fixes the pod's namespace"],
  ['"SCS_PARSE=true"', '"A=b"', 'enclave-sidecar may not have SCS_PARSE=true'],
  ['|SCS_JOIN_BUCKETS', '', 'may not have SCS_JOIN_BUCKETS'],
  ['name":"reader"', 'name":"other"', 'it has no container reader'],
  ['/etc/scs/collateral', '/etc/scs/chip', 'may not mount /etc/scs/collateral'],
  ['"UID":65532', '"UID":0', 'does not run as 65532'],
  ['"regex":[]', '"regex":[".*"]', 'it allows exec'],
  ['"allow_env_regex":[', '"allow_env_regex":["^[A-Z_]+=.*$",', 'the host may set NODE_OPTIONS'],
  ['p_mount.source != ""', 'true', 'before Kata 4.1.0'],
  [/$/, `\n${RULES}`, 'several policies'],
  [/$/, RULES, 'several policies'],
  [/^/, 'Pulling images\n', 'line 1 comes before its package'],
  [/}$/, '', 'the bracket in line 8 is never closed'],
  [/\npolicy_data :=.*/, '', 'does not end with the policy_data'],
])('A2: a policy with %s changed to %j is refused', async (from, to, words) => {
  const { code, err } = await initdata(generated().replace(from, () => to));
  expect([code, err]).toEqual([1, expect.stringMatching(words)]);
});

test("a policy under which an enclave can't say why it failed gets a warning", async () => {
  const made = await initdata(generated().replace('DataRequest":true', 'DataRequest":false'));
  expect(made).toMatchObject({ code: 0, err: expect.stringContaining("can't say why") });
});

test.each([
  ['"GetDiag', '"ReadStreamRequest":true,"GetDiag', "ReadStreamRequest, which shows the host the enclaves' logs"],
  ['"GetDiag', '"LaterRequest":true,"GetDiag', 'LaterRequest, which no enclave needs'],
  ['allow if', 'ReadStreamRequest if {\n  true\n}\nallow if', 'ReadStreamRequest, which'],
])('A2: a policy with %s changed to %j is refused for %s, unless that is meant', async (from, to, words) => {
  const policy = generated().replace(from, to);
  const { code, err } = await initdata(policy);
  expect([code, err]).toEqual([1, expect.stringContaining(words)]);
  const advice = /--open-request \w+/.exec(err)![0].split(' ');
  expect(await initdata(policy, ...advice)).toMatchObject({ code: 0, err: '' });
});

test("A2: a policy may allow a request that Kata's own rules allow", async () => {
  const policy = generated().replace('allow if', 'default WaitProcessRequest := true\nallow if');
  expect(await initdata(policy)).toMatchObject({ code: 0, err: '' });
});

test('the rules of an earlier Kata are refused before genpolicy runs', async () => {
  expect((await prepare('package agent_policy\n')).err).toContain('before Kata 4.1.0');
});
