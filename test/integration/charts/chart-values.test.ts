import { createHash } from 'node:crypto';
import { encodeGenesis } from '@scs/protocol/governance';
import { readConfig } from '@scs/operator/internal/master/startup/config.ts';
import { S3Location } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aChainlessGenesis, aPilot } from '@scs/protocol/testing/pilot.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Chart, type ChartOptions, type Helm, openHelm, theOne } from './helm.ts';
import { configOf, podsOf } from './pods.ts';

/**
 * Tests which values the charts reject, with which messages, and which they pass on. It needs only
 * Helm.
 */
let helm: Helm;
beforeAll(async () => {
  helm = await openHelm();
});
afterAll(() => helm.close());

const sha256 = (bytes: Uint8Array | string): string => createHash('sha256').update(bytes).digest('hex');
const hardware = aGenesis({ enclave: { kind: 'hardware', roots: ['a root'] } });
const scs = ['simulation=true', 'devnet.enabled=true', 'submitterNamespaces={retail}'];
const gateway = ['gateways[0].name=edge', 'gateways[0].namespace=gateways'];
const base = ['submitterNamespaces={retail,media}'];
const real = [...base, 'chain.url=https://fullnode.example/v1'];
const sponsored = [
  'simulation=true',
  'subjectRights.enabled=true',
  'sponsor.enabled=true',
  'sponsor.chainUrl=https://node.example/v1',
];

test.each<[string, Chart, ChartOptions, string]>([
  ['no genesis', 'scs', { genesis: null, set: scs }, 'genesis is required: --set-file genesis=genesis.bin'],
  ['a file that is none', 'scs', { genesis: 'hello', set: scs }, 'genesis is not a genesis file'],
  ['a Gateway without names', 'scs', { set: [...scs, ...gateway] }, 'gateways needs publicDomain'],
  [
    'a Gateway that may admit anybody',
    'scs',
    { set: [...scs, ...gateway, 'publicDomain=study.example'] },
    'set gatewayAdmits=members',
  ],
  [
    'load balancers that admit anybody',
    'scs',
    { set: [...scs, 'masters.loadBalancers.enabled=true'] },
    'masters.loadBalancers.sourceRanges is required',
  ],
  ['a password without a proxy', 'scs', { set: [...scs, 'proxy.urlSecret=proxy'] }, 'needs proxy.url too'],
  [
    'a password without a proxy',
    'scs-enterprise',
    { set: ['simulation=true', 'proxy.urlSecret=proxy'] },
    'needs proxy.url too',
  ],
  [
    'hardware on an older Kubernetes',
    'scs-enterprise',
    { genesis: hardware, set: ['runtimeClassName=kata'], kubeVersion: '1.33.0' },
    'enclaves on hardware need Kubernetes 1.34',
  ],
  ['a sponsor without a page', 'scs-enterprise', { set: sponsored.toSpliced(1, 1) }, 'needs subjectRights.enabled'],
  ['a sponsor without a node', 'scs-enterprise', { set: sponsored.slice(0, 3) }, 'sponsor.chainUrl is required'],
  [
    'a sponsor without a chain',
    'scs-enterprise',
    { genesis: aChainlessGenesis(), set: sponsored },
    'a group with a chain',
  ],
  ['JSON that is none', 'scs', { genesis: '{}', set: scs }, 'genesis is not a genesis file'],
  [
    'A4: a simulated genesis',
    'scs',
    { set: ['devnet.enabled=true'] },
    'Set simulation=true to accept that, for development only',
  ],
  [
    'no namespace to serve',
    'scs',
    { set: ['simulation=true', 'devnet.enabled=true'] },
    'submitterNamespaces is required',
  ],
  [
    'no chain',
    'scs',
    { set: ['simulation=true'] },
    'chain.urls is required (Aptos fullnodes for masters 0, 1 and 2, ending in /v1), or devnet.enabled=true',
  ],
  ['a chain by a wrong path', 'scs', { set: [...scs, 'chain.url=https://fullnode.example'] }, '/chain/url'],
  [
    "N10: an enterprise's namespace among the submitters'",
    'scs',
    { set: [...scs, 'submitterNamespaces={retail,alder}'] },
    "submitterNamespaces lists alder, which the genesis gives to enterprise alder: masters get no right in an enterprise's namespace",
  ],
  [
    "the masters' own namespace among them",
    'scs',
    { set: [...scs, 'submitterNamespaces={scs}'] },
    "submitterNamespaces lists scs, where the masters' keys are",
  ],
  ['a namespace twice', 'scs', { set: [...scs, 'submitterNamespaces={a,a}'] }, '/submitterNamespaces'],
  [
    'N8: chain nodes for two masters',
    'scs',
    { set: [...scs, 'chain.urls={https://a.example/v1,https://b.example/v1}'] },
    'chain.urls has 2 entries: give three',
  ],
  [
    'a devnet beside a real chain',
    'scs',
    { genesis: hardware, set: [...real, 'devnet.enabled=true'] },
    'devnet.enabled=true stands beside chain.url, and the masters would settle on the devnet. Leave out one of the two',
  ],
  [
    'a devnet beside three nodes of a real chain',
    'scs',
    { set: [...scs, 'chain.urls={https://a.example/v1,https://b.example/v1,https://c.example/v1}'] },
    'devnet.enabled=true stands beside chain.urls',
  ],
  [
    'a devnet outside simulation',
    'scs',
    { genesis: hardware, set: [...base, 'devnet.enabled=true'] },
    'devnet.enabled=true without simulation=true',
  ],
  [
    'a way to agree, of which there is one',
    'scs',
    { set: [...scs, 'consensus=lease'] },
    "additional properties 'consensus' not allowed",
  ],
  ['a value misspelt', 'scs', { set: [...scs, 'masters.lease=5'] }, "additional properties 'lease' not allowed"],
  ['X1: too few blocks that stay live', 'scs', { set: [...scs, 'masters.liveBlocks=100'] }, '/masters/liveBlocks'],
  [
    'T9: a bucket without TLS',
    'scs',
    { set: [...scs, 'masters.archive.endpoint=http://example.com'] },
    '/masters/archive/endpoint',
  ],
  ['a log level there is none of', 'scs', { set: [...scs, 'masters.logLevel=loud'] }, '/masters/logLevel'],
  ['no genesis', 'scs-enterprise', { genesis: null }, 'genesis is required: --set-file genesis=genesis.bin'],
  ['JSON that is none', 'scs-enterprise', { genesis: '{}' }, 'genesis is not a genesis file'],
  [
    'A4: a simulated genesis',
    'scs-enterprise',
    { set: [] },
    'Set simulation=true to accept that, for development only',
  ],
  [
    'A2: hardware without a runtime class',
    'scs-enterprise',
    { genesis: hardware, set: [] },
    'runtimeClassName is required: slices run in SEV-SNP or TDX guests (kata-qemu-snp, kata-qemu-tdx)',
  ],
  ['two masters', 'scs-enterprise', { set: ['simulation=true', 'masters={a:1,b:2}'] }, '/masters'],
  [
    'a Service type there is none of',
    'scs-enterprise',
    { set: ['simulation=true', 'subjectRights.serviceType=Public'] },
    '/subjectRights',
  ],
  ['a master without a port', 'scs-enterprise', { set: ['simulation=true', 'masters={a,b:2,c:3}'] }, '/masters/0'],
])('refused: %s (%s)', async (_, chart, options, sentence) => {
  expect(await helm.refusal(chart, options)).toContain(sentence);
});

test.each<[Chart, string[]]>([
  ['scs', real],
  ['scs-enterprise', []],
])('A4: the chart %s takes a pilot without simulation=true', async (chart, set) => {
  const objects = await helm.template(chart, { genesis: aPilot(), set });
  expect(objects.map(({ metadata }) => metadata.name)).toContain('scs-genesis');
});

test.each([
  [[], undefined, 443],
  [['masters.archive.endpoint=http://s3.store.svc:8333'], 'http://s3.store.svc:8333', 8333],
])('T9: a master reads the bucket of its archive from %j, and may reach it', async (more, endpoint, port) => {
  const objects = await helm.template('scs', {
    set: [...scs, 'networkPolicy.apiServerPorts={6443}', 'masters.archive.bucket=log', ...more],
  });
  const value = /"SCS_ARCHIVE","value":("(?:[^"\\]|\\.)*")/.exec(
    JSON.stringify(theOne(objects, 'StatefulSet', 'scs-master-1')),
  )![1]!;
  expect(S3Location.parse(JSON.parse(JSON.parse(value) as string))).toEqual({
    bucket: 'log',
    prefix: '',
    region: 'us-east-1',
    endpoint,
  });
  expect(JSON.stringify(theOne(objects, 'NetworkPolicy', 'scs-masters'))).toContain(`"port":${port},`);
});

test('a URL with a key comes from a Secret, and its node may be reached', async () => {
  const set = ['submitterNamespaces={retail}', 'networkPolicy.apiServerPorts={6443}', 'chain.urlsSecret=nodes'];
  const objects = await helm.template('scs', { genesis: hardware, set });
  expect(JSON.stringify(theOne(objects, 'StatefulSet', 'scs-master-1'))).toContain(
    '{"name":"SCS_CHAIN_URL","valueFrom":{"secretKeyRef":{"name":"nodes","key":"url-1"}}}',
  );
  expect(JSON.stringify(theOne(objects, 'NetworkPolicy', 'scs-masters'))).toContain('"port":443,');
});

test.each<[Chart, ChartOptions]>([
  ['scs', { set: scs }],
  ['scs', { genesis: hardware, set: real }],
  ['scs', { set: [...scs, 'alerts.enabled=true'] }],
  ['scs-enterprise', {}],
  ['scs-enterprise', { genesis: hardware, set: ['runtimeClassName=kata-qemu-snp'] }],
])('helm lint finds nothing in %s', async (chart, options) => {
  expect(await helm.lint(chart, options)).toContain('0 chart(s) failed');
});

test.each(['scs', 'scs-enterprise', 'scs-signer'] as const)(
  'helm lint passes %s with its default values',
  async (chart) => {
    expect(await helm.lint(chart, { genesis: null, set: [] })).toContain('0 chart(s) failed');
  },
);

describe.each<[Chart, ChartOptions]>([
  ['scs', { set: scs }],
  ['scs-enterprise', {}],
])('%s', (chart, options) => {
  test('G7: the genesis arrives byte for byte', async () => {
    const genesis = aGenesis({ name: 'Größe <1> & "2" \\ {{ 3 }}' });
    const objects = await helm.template(chart, { ...options, genesis });
    const text = theOne(objects, 'ConfigMap', 'scs-genesis').data?.['genesis.bin'] ?? '';
    expect(sha256(text)).toBe(sha256(encodeGenesis(genesis)));
  });

  test('P5, N9: a file with a succession is taken like the genesis that it begins with, and arrives whole', async () => {
    const text = `${new TextDecoder().decode(encodeGenesis(aGenesis()))}\n[]`;
    const objects = await helm.template(chart, { ...options, genesis: text });
    expect(theOne(objects, 'ConfigMap', 'scs-genesis').data?.['genesis.bin']).toBe(text);
    const names = (all: typeof objects): string[] => all.map(({ kind, metadata }) => `${kind}/${metadata.name}`);
    expect(names(objects)).toEqual(names(await helm.template(chart, options)));
  });

  test('no private key is in it, and no Secret', async () => {
    const objects = await helm.template(chart, options);
    expect(objects.filter((object) => object.kind === 'Secret')).toEqual([]);
  });
});

test.each([
  ['1.36.0', 'auto', 'v1'],
  ['1.35.0', 'auto', 'none'],
  ['1.35.0', 'v1beta1', 'v1beta1'],
  ['1.36.0', 'none', 'none'],
  ['1.36.0', 'null', 'v1'], // as after an upgrade with --reuse-values, which brings no new values
])(
  'N5: rendered for Kubernetes %s with admission.stamp=%s, the policy that writes who submits is %s',
  async (kubeVersion, stamp, version) => {
    const objects = await helm.template('scs', { kubeVersion, set: [...scs, `admission.stamp=${stamp}`] });
    const mutating = objects.filter(({ kind }) => kind.startsWith('MutatingAdmission'));
    expect(mutating.map(({ apiVersion }) => apiVersion)).toEqual(
      version === 'none' ? [] : Array(2).fill(`admissionregistration.k8s.io/${version}`),
    );
    expect(theOne(objects, 'ValidatingAdmissionPolicy', 'scs-check-stamp').spec).toMatchObject({
      failurePolicy: 'Fail',
    });
  },
);

test('by default nothing is simulated and no devnet runs', async () => {
  const objects = await helm.template('scs', { genesis: hardware, set: real });
  expect(objects.filter((object) => object.metadata.name === 'scs-devnet')).toEqual([]);
  const master = JSON.stringify(theOne(objects, 'StatefulSet', 'scs-master-0').spec);
  expect(master).toContain('https://fullnode.example/v1');
});

test('load balancers expose the public port of each master, and no other', async () => {
  const set = [...scs, 'masters.loadBalancers.enabled=true', 'masters.loadBalancers.sourceRanges={192.0.2.0/24}'];
  const exposed = (await helm.template('scs', { set })).filter(({ metadata }) => metadata.name.endsWith('-public'));
  expect(exposed.filter(({ kind }) => kind === 'Service')).toMatchObject(
    [0, 1, 2].map((i) => ({
      spec: {
        type: 'LoadBalancer',
        loadBalancerSourceRanges: ['192.0.2.0/24'],
        selector: { 'app.kubernetes.io/instance': `scs-master-${i}` },
        ports: [{ port: 7444 }],
      },
    })),
  );
});

test("a Gateway gets a route for each name, in its Service's namespace", async () => {
  const set = [...scs, ...gateway, 'publicDomain=study.example', 'gatewayAdmits=members'];
  const objects = await helm.template('scs', { set });
  const route = (namespace: string, name: string, port: number, ...hostnames: string[]) => ({
    metadata: { namespace },
    spec: {
      parentRefs: [{ name: 'edge', namespace: 'gateways' }],
      hostnames,
      rules: [{ backendRefs: [{ name, port }] }],
    },
  });
  expect(objects.filter(({ kind }) => kind === 'TLSRoute')).toMatchObject([
    route('default', 'kubernetes', 443, 'api.study.example', 'kubernetes.default.svc'),
    ...[0, 1, 2].map((i) => route('scs', `scs-master-${i}`, 7444, `master-${i}.study.example`)),
  ]);
});

test('every pod that takes the proxy reads its password from the Secret', async () => {
  const proxy = ['proxy.url=http://192.0.2.3:3128', 'proxy.urlSecret=proxy'];
  const pods = podsOf([
    ...(await helm.template('scs', { set: [...scs, ...proxy] })),
    ...(await helm.template('scs-enterprise', { namespace: 'alder', set: ['simulation=true', ...proxy] })),
  ]);
  expect(pods.length).toBeGreaterThan(9);
  for (const { metadata, spec } of pods.filter((pod) => !/^scs-(devnet|rollout)/.test(pod.metadata.name)))
    expect((spec!.initContainers?.[0] ?? spec!.containers[0]!).env, metadata.name).toContainEqual({
      name: 'https_proxy',
      valueFrom: { secretKeyRef: { name: 'proxy', key: 'url' } },
    });
});

test('each master is told what its process reads, and of its own keys only', async () => {
  const objects = await helm.template('scs', {
    genesis: hardware,
    set: [...real, 'chain.apiKeySecret=node-key'],
  });
  for (const index of [0, 1, 2]) {
    const { template } = theOne(objects, 'StatefulSet', `scs-master-${index}`).spec as { template: { spec: PodSpec } };
    const [container] = template.spec.containers;
    const plain = container?.env.filter(({ value }) => value !== undefined) ?? [];
    const config = readConfig(Object.fromEntries(plain.map(({ name, value }) => [name, value])));
    expect(config).toMatchObject({
      SCS_MASTER_INDEX: index,
      SCS_NAMESPACES: ['retail', 'media'],
      SCS_NAMESPACE: 'scs',
    });
    expect(container?.env).toContainEqual({
      name: 'SCS_CHAIN_API_KEY',
      valueFrom: { secretKeyRef: { name: 'node-key', key: 'apiKey' } },
    });
    const secrets = template.spec.volumes.flatMap(({ secret }) => secret?.secretName ?? []);
    expect(secrets).toEqual([`scs-master-${index}-keys`]);
  }
});
test('N8: each master has the chain node that the values give it, and one of its own only if they do', async () => {
  const environments = async (...set: string[]) => {
    const objects = await helm.template('scs', { genesis: hardware, set: [...base, ...set] });
    return [0, 1, 2].map((index) => {
      const { template } = theOne(objects, 'StatefulSet', `scs-master-${index}`).spec as {
        template: { spec: PodSpec };
      };
      return readConfig(
        Object.fromEntries(template.spec.containers[0]?.env.map(({ name, value }) => [name, value]) ?? []),
      );
    });
  };
  const [a, b, c, d] = ['a', 'b', 'c', 'd'].map((name) => `https://${name}.example/v1`) as [
    string,
    string,
    string,
    string,
  ];
  const own = await environments(`chain.urls[0]=${a}`, `chain.urls[1]=${b}\\,${c}`, `chain.urls[2]=${d}`);
  expect(own.map(({ SCS_CHAIN_URL }) => SCS_CHAIN_URL)).toEqual([[a], [b, c], [d]]);
  const shared = await environments(`chain.url=${a}`);
  expect(shared.map(({ SCS_CHAIN_URL }) => SCS_CHAIN_URL)).toEqual([[a], [a], [a]]);
});
test('on mainnet, no two masters of a cluster share their node', async () => {
  const genesis = { ...hardware, chain: { ...hardware.chain!, chainId: 1 } };
  const urls = (...hosts: string[]): string => `chain.urls={${hosts.map((host) => `https://${host}/v1`).join()}}`;
  for (const set of [real, [...base, urls('a', 'b', 'a')]])
    expect(await helm.refusal('scs', { genesis, set })).toContain('masters share a chain node');
  const oneSeat = ['masters.seats={1}', 'masters.addresses={a:443,b:443,c:443}'];
  for (const set of [
    [...base, urls('a', 'b', 'c')],
    [...real, ...oneSeat],
  ])
    await expect(helm.template('scs', { genesis, set })).resolves.not.toEqual([]);
});
test('N1: no StatefulSet restarts its master by itself, as that would take two at once; one at a time may be evicted', async () => {
  const objects = await helm.template('scs', { genesis: hardware, set: real });
  for (const name of [0, 1, 2].map((i) => `scs-master-${i}`))
    expect(theOne(objects, 'StatefulSet', name).spec).toMatchObject({
      replicas: 1,
      updateStrategy: { type: 'OnDelete' },
    });
  expect(theOne(objects, 'PodDisruptionBudget', 'scs-masters').spec).toEqual({
    // Three of four: the rollout's pod stands for the links.
    minAvailable: 3,
    unhealthyPodEvictionPolicy: 'AlwaysAllow',
    selector: {
      matchExpressions: [{ key: 'app.kubernetes.io/name', operator: 'In', values: ['scs-master', 'scs-rollout'] }],
    },
  });
});
test("N7: with the alerts on, Prometheus is told where the masters' figures are", async () => {
  const labels = { release: 'prometheus' };
  const objects = await helm.template('scs', {
    set: [...scs, 'alerts.enabled=true', 'alerts.labels.release=prometheus'],
  });
  const { metadata, spec } = theOne(objects, 'PodMonitor', 'scs-masters');
  const { selector, podMetricsEndpoints } = spec as MonitorSpec;
  const found = podsOf([...objects, ...(await helm.template('scs-enterprise'))]).filter((pod) =>
    Object.entries(selector.matchLabels).every(([label, value]) => pod.metadata.labels?.[label] === value),
  );
  expect(found.map((pod) => pod.metadata.name)).toEqual(['scs-master-0', 'scs-master-1', 'scs-master-2']);
  const [endpoint] = podMetricsEndpoints;
  for (const { spec: pod } of found)
    expect(pod?.containers[0]?.ports).toContainEqual({ name: endpoint?.port, containerPort: 8080 });
  expect(metadata.labels).toMatchObject(labels);
  expect(theOne(objects, 'PrometheusRule', 'scs-masters').metadata.labels).toMatchObject(labels);
});
test.each([
  [[], { least: 1, most: 4, idleMs: 3_600_000 }, true],
  [['slices.warm.least=0'], { least: 0, most: 4, idleMs: 3_600_000 }, false],
  [
    ['slices.warm.least=2', 'slices.warm.most=9', 'slices.warm.idleSeconds=60'],
    { least: 2, most: 9, idleMs: 60_000 },
    true,
  ],
  // These are the values after an upgrade with --reuse-values.
  [['slices.warm=null'], { least: 0, most: 4, idleMs: 3_600_000 }, false],
])(
  'A2: with %j the agent keeps warm pods as told, and may reach them only if there are any',
  async (set, warm, reached) => {
    const objects = await helm.template('scs-enterprise', { set: ['simulation=true', ...set] });
    expect(configOf(objects).warm).toEqual(warm);
    expect(JSON.stringify(objects.filter(({ kind }) => kind === 'NetworkPolicy')).includes('7446')).toBe(reached);
  },
);
test('A2: an enterprise can ask for fresh processes, and for fewer tasks in a pod', async () => {
  const set = ['simulation=true', 'slices.warm.freshProcesses=true', 'slices.warm.tasks=3'];
  const config = configOf(await helm.template('scs-enterprise', { set }));
  expect(config).toMatchObject({ freshProcesses: true, tasksPerWarmPod: 3 });
});
test.each<[Chart, string[]]>([
  ['scs', scs],
  ['scs-enterprise', ['simulation=true']],
])('the labels of %s are valid under a version that Flux gives it', async (chart, set) => {
  const rendered = await helm.template(chart, { set, version: '0.1.0+6cc4b1f0a3d2' });
  const labels = rendered.flatMap(({ metadata }) => Object.values(metadata.labels ?? {}));
  expect(labels).toContain(`${chart}-0.1.0_6cc4b1f0a3d2`);
  expect(JSON.stringify(rendered)).not.toContain('0.1.0+');
});
test('no pod is killed because its node is busy: liveness probes wait for 30 s, and for 3 minutes in all', async () => {
  const pods = podsOf([...(await helm.template('scs', { set: scs })), ...(await helm.template('scs-enterprise'))]);
  const waits = pods.flatMap(({ metadata, spec }) =>
    [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
      .filter(({ livenessProbe }) => livenessProbe)
      .map(({ livenessProbe }) => [
        metadata.name,
        [livenessProbe?.timeoutSeconds, livenessProbe?.periodSeconds, livenessProbe?.failureThreshold],
      ]),
  );
  const names = ['scs-master-0', 'scs-devnet', 'scs-agent', 'vault-shoppers', 'slice', 'aggregator'];
  expect(Object.fromEntries(waits)).toMatchObject(Object.fromEntries(names.map((name) => [name, [30, 30, 6]])));
});
type MonitorSpec = {
  readonly selector: { readonly matchLabels: Readonly<Record<string, string>> };
  readonly podMetricsEndpoints: readonly { readonly port: string }[];
};
type PodSpec = {
  readonly containers: readonly { readonly env: readonly { readonly name: string; readonly value?: string }[] }[];
  readonly volumes: readonly { readonly secret?: { readonly secretName: string } }[];
};

test.each([[[]], [['readers[0].kind=Group', 'readers[0].name=analysts']]])(
  'no group is open to all users, with %j',
  async (readers) => {
    const objects = await helm.template('scs', {
      genesis: aGenesis({ protocolVersion: 5 }),
      set: [...scs, ...readers],
    });
    expect(JSON.stringify(objects)).not.toContain('system:authenticated');
    const binding = JSON.stringify(theOne(objects, 'ClusterRoleBinding', 'scs-public-reader'));
    expect(binding.includes('analysts')).toBe(readers.length > 0);
  },
);

test.each<[string, Chart, string]>([
  ['examples/clouds/aks/scs.yaml', 'scs', 'managed-csi-premium'],
  ['examples/clouds/eks/scs.yaml', 'scs', 'internet-facing'],
  ['examples/clouds/gke/scs.yaml', 'scs', 'node-local-dns'],
  ['examples/clouds/aks/scs-enterprise.yaml', 'scs-enterprise', '169.254.10.11/32'],
  ['examples/clouds/eks/scs-enterprise.yaml', 'scs-enterprise', '172.20.0.10/32'],
  ['examples/clouds/gke/scs-enterprise.yaml', 'scs-enterprise', 'SCS_ANY_NODE'],
])('%s reaches the objects of %s', async (values, chart, word) => {
  const balancers = ['masters.loadBalancers.enabled=true', 'masters.loadBalancers.sourceRanges={0.0.0.0/0}'];
  const set = chart === 'scs' ? [...scs, ...balancers] : ['simulation=true'];
  expect(JSON.stringify(await helm.template(chart, { values, set }))).toContain(word);
});

test("a pilot's slices need no confidential nodes", async () => {
  const objects = await helm.template('scs-enterprise', { genesis: aPilot(), set: [] });
  expect(JSON.stringify(objects)).toContain('SCS_ANY_NODE');
});

test('A4: without a chain, no pod, alert or panel needs one, and the devnet is refused', async () => {
  const genesis = aChainlessGenesis();
  const set = ['submitterNamespaces={roastery}', 'alerts.enabled=true', 'dashboard.enabled=true'];
  const objects = await helm.template('scs', { genesis, set });
  const shown = JSON.stringify(
    objects.filter(
      ({ kind, metadata }) => !/^(ClusterRole|CustomResourceDefinition)$/.test(kind) && metadata.name !== 'scs-genesis',
    ),
  );
  expect(shown.match(/chain|devnet|gas|settlement/gi)).toBeNull();
  expect(shown).toContain('RegisterUnfit');
  const tasks = JSON.stringify(theOne(objects, 'CustomResourceDefinition', 'tasks.scp.symphony.foundation'));
  expect(tasks.match(/"name":"(Fee|Settlement|Vaults)"/g)).toEqual(['"name":"Vaults"']);
  expect(await helm.refusal('scs', { genesis, set: [...set, 'devnet.enabled=true'] })).toContain('names no chain');
});

test('each master gets the ceiling of the gas price', async () => {
  const rendered = await helm.template('scs', { set: [...scs, 'chain.maxGasPrice=3000'] });
  expect(JSON.stringify(rendered).match(/"SCS_MAX_GAS_PRICE","value":"3000"/g)).toHaveLength(3);
});

test('the only TLS key of the sponsor is its own', async () => {
  const rendered = await helm.template('scs-enterprise', { set: sponsored });
  const { volumes } = podsOf(rendered).find(({ spec }) => spec!.containers[0]!.name === 'sponsor')!.spec!;
  expect(volumes!.flatMap(({ secret }) => (secret ? [[secret.secretName, secret.items]] : []))).toEqual([
    ['scs-sponsor-keys', undefined],
    ['scs-sponsor-tls', undefined],
    ['scs-tls', [{ key: 'tls.crt', path: 'tls.crt' }]],
  ]);
  const set = [...sponsored, 'sponsor.ownCertificate=false'];
  expect(await helm.refusal('scs-enterprise', { set })).toContain('ownCertificate');
});

test('the sponsor gets its limits, and the agent its address', async () => {
  const rendered = await helm.template('scs-enterprise', {
    namespace: 'alder',
    set: [...sponsored, 'sponsor.aptPerDay=2', 'sponsor.maxGasPrice=3000000'],
  });
  expect(configOf(rendered).sponsor).toBe('scs-sponsor.alder.svc:7447');
  const { env } = podsOf(rendered)
    .flatMap(({ spec }) => spec!.containers)
    .find(({ name }) => name === 'sponsor')!;
  expect(Object.fromEntries(env!.map(({ name, value }) => [name, value]))).toMatchObject({
    SCS_MINIMUM_SYM: '0.00001000',
    SCS_APT_PER_DAY: '2.00000000',
    SCS_MAX_GAS_PRICE: '3000000',
    SCS_TRANSACTIONS_PER_YEAR: '12',
  });
  expect(theOne(rendered, 'NetworkPolicy', 'scs-sponsor').spec).toMatchObject({
    egress: [{ ports: [{ port: 443 }] }, {}],
  });
});

test.each([
  ['', 443],
  ['http://mirror.example', 80],
  ['https://mirror.example:8443/vendors', 8443],
])('renewing collateral from "%s" opens port %i, and lets the agent update one ConfigMap', async (mirror, port) => {
  const set = ['runtimeClassName=kata', 'networkPolicy.apiServerPorts={6443}', `hardware.collateral.mirror=${mirror}`];
  const off = await helm.template('scs-enterprise', { genesis: hardware, set });
  const on = await helm.template('scs-enterprise', {
    genesis: hardware,
    set: [...set, 'hardware.collateral.renew=true'],
  });
  expect([configOf(off).renewal, configOf(on).renewal]).toEqual([undefined, { mirror: mirror || undefined }]);
  const egress = { ports: [{ port, protocol: 'TCP' }] };
  const update = { apiGroups: [''], resources: ['configmaps'], resourceNames: ['scs-collateral'], verbs: ['update'] };
  const grants = (objects: typeof on) => [
    JSON.stringify(theOne(objects, 'NetworkPolicy', 'scs-agent')).includes(JSON.stringify(egress)),
    JSON.stringify(theOne(objects, 'Role', 'scs-agent')).includes(JSON.stringify(update.resourceNames)),
  ];
  expect(theOne(on, 'Role', 'scs-agent')).toMatchObject({ rules: expect.arrayContaining([update]) });
  expect([grants(off), grants(on)]).toEqual([
    [false, false],
    [true, true],
  ]);
});

test("an agent that renews collateral trusts the company's authority, for a mirror or a proxy", async () => {
  const set = ['runtimeClassName=kata', 'hardware.collateral.renew=true', 'trustedCa.configMap=company'];
  const agent = theOne(await helm.template('scs-enterprise', { genesis: hardware, set }), 'Deployment', 'scs-agent');
  for (const part of ['"value":"/etc/scs/ca/ca.crt"', '"mountPath":"/etc/scs/ca"', '"configMap":{"name":"company"}'])
    expect(JSON.stringify(agent)).toContain(part);
});

test('X1: the masters need a bucket for their backup, unless their operator opts out', async () => {
  const pilot = (...more: string[]) => ({
    genesis: aChainlessGenesis(),
    set: ['submitterNamespaces={retail}', 'masters.requireBackup=true', ...more],
  });
  expect(await helm.refusal('scs', pilot())).toContain('masters.requireBackup=false');
  await helm.template('scs', pilot('masters.requireBackup=false'));
  expect(await helm.refusal('scs', pilot('masters.requireBackup=false', 'masters.restore=true'))).toContain('needs');
  const restoring = await helm.template('scs', pilot('masters.archive.bucket=log', 'masters.restore=true'));
  expect(JSON.stringify(restoring)).toContain('SCS_RESTORE');
});
