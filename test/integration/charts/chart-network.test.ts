import { vaultNetworkPolicy } from '@scs/operator/internal/agent/vaults/objects/vault-objects.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type ChartOptions, type Helm, openHelm, type Rendered } from './helm.ts';
import { mayConnect, networkPolicy, type NetworkPolicy, outside, networkPeerOf } from './network-model.ts';
import { aVault, configOf, podsOf } from './pods.ts';

/**
 * Tests the NetworkPolicies of both charts and of the agent (A2) with a small model.
 * `make release-test` tries them where kube-router enforces them.
 */
let helm: Helm;
let policies: NetworkPolicy[];

const inNamespace = (vault: typeof aVault, namespace: string) => ({
  ...vault,
  metadata: { ...vault.metadata, namespace },
});
const policiesOf = async (
  scs: ChartOptions,
  set: readonly string[],
): Promise<{ policies: NetworkPolicy[]; rendered: Rendered[] }> => {
  const foundation = await helm.template('scs', { namespace: 'scs', ...scs });
  const enterprises = await Promise.all(
    ['alder', 'birch'].map((namespace) => helm.template('scs-enterprise', { namespace, set })),
  );
  const vaults = enterprises.map((rendered, i) =>
    vaultNetworkPolicy(inNamespace(aVault, i === 0 ? 'alder' : 'birch'), configOf(rendered)),
  );
  const rendered = [...foundation, ...enterprises.flat()];
  return {
    policies: [...rendered.filter((object) => object.kind === 'NetworkPolicy'), ...vaults].map(networkPolicy),
    rendered,
  };
};

beforeAll(async () => {
  helm = await openHelm();
  ({ policies } = await policiesOf(
    { set: ['simulation=true', 'devnet.enabled=true', 'submitterNamespaces={retail}'] },
    ['simulation=true'],
  ));
});
afterAll(() => helm.close());

const parties = {
  outside,
  master: networkPeerOf('scs', 'scs-master'),
  devnet: networkPeerOf('scs', 'scs-devnet'),
  prometheus: networkPeerOf('monitoring', 'prometheus'),
  submitter: networkPeerOf('retail', 'anything'),
  agent: networkPeerOf('alder', 'scs-agent'),
  vault: networkPeerOf('alder', 'scs-vault', {
    'app.kubernetes.io/instance': 'shoppers',
    'app.kubernetes.io/managed-by': 'scs-agent',
    'app.kubernetes.io/part-of': 'symphony',
  }),
  slice: networkPeerOf('alder', 'scs-slice'),
  'warm slice': networkPeerOf('alder', 'scs-slice', { 'scp.symphony.foundation/warm': 'true' }),
  neighbour: networkPeerOf('alder', 'anything'),
  'other agent': networkPeerOf('birch', 'scs-agent'),
  'other vault': networkPeerOf('birch', 'scs-vault', {
    'app.kubernetes.io/instance': 'shoppers',
    'app.kubernetes.io/managed-by': 'scs-agent',
    'app.kubernetes.io/part-of': 'symphony',
  }),
  'other slice': networkPeerOf('birch', 'scs-slice'),
  dns: { namespace: 'kube-system', labels: { 'k8s-app': 'kube-dns' } },
  konnectivity: { namespace: 'kube-system', labels: { 'k8s-app': 'konnectivity-agent' } },
  resolver: networkPeerOf('resolvers', 'resolver'),
} as const;
type Name = keyof typeof parties;

describe('what must pass', () => {
  test.each<[Name, Name, number, ('TCP' | 'UDP')?]>([
    ['master', 'master', 7443],
    ['master', 'devnet', 8080],
    ['master', 'outside', 6443],
    ['master', 'outside', 443],
    ['outside', 'master', 7444],
    ['konnectivity', 'master', 8080],
    ['submitter', 'master', 7444],
    ['agent', 'master', 7444],
    ['agent', 'outside', 443],
    ['agent', 'vault', 7445],
    ['agent', 'warm slice', 7446],
    ['warm slice', 'vault', 7445],
    ['vault', 'master', 7444],
    ['slice', 'master', 7444],
    ['slice', 'vault', 7445],
    ['submitter', 'devnet', 8080],
    ...(['master', 'agent', 'vault', 'slice'] as const).map((name): [Name, Name, number, 'UDP'] => [
      name,
      'dns',
      53,
      'UDP',
    ]),
    ...(['master', 'agent', 'vault', 'slice'] as const).map((name): [Name, Name, number] => [name, 'dns', 53]),
  ])('%s -> %s:%i', (from, to, port, protocol) =>
    expect(mayConnect(policies, parties[from], parties[to], port, protocol)).toBe(true),
  );
});

describe('what must not', () => {
  test.each<[string, Name, Name, number]>([
    ['A2: a slice tells nobody but Vault and masters', 'slice', 'outside', 443],
    ['A2: a slice tells nobody but Vault and masters', 'slice', 'outside', 80],
    ['A2: a slice tells nobody but Vault and masters', 'slice', 'outside', 7444],
    ['A2: a slice tells nobody but Vault and masters', 'slice', 'neighbour', 7444],
    ['A2: a slice tells nobody but Vault and masters', 'slice', 'neighbour', 8080],
    ['A2: slices do not meet', 'slice', 'slice', 7445],
    ['A2: a slice reads its own enterprise only', 'slice', 'other vault', 7445],
    ['A2: nothing enters a slice', 'agent', 'slice', 8080],
    ['A2: nothing enters a slice', 'agent', 'slice', 7446],
    ['A2: nothing enters a slice', 'vault', 'slice', 7445],
    ['A2: tasks alone enter a warm slice, from its agent', 'agent', 'warm slice', 8080],
    ['A2: tasks alone enter a warm slice, from its agent', 'slice', 'warm slice', 7446],
    ['A2: tasks alone enter a warm slice, from its agent', 'neighbour', 'warm slice', 7446],
    ['A2: tasks alone enter a warm slice, from its agent', 'other agent', 'warm slice', 7446],
    ['N10: masters reach no Vault', 'master', 'vault', 7445],
    ['N10: masters reach no agent', 'master', 'agent', 8080],
    ['C5: a Vault talks to slices and the agent of its enterprise', 'neighbour', 'vault', 7445],
    ['C5: a Vault talks to slices and the agent of its enterprise', 'other slice', 'vault', 7445],
    ['C5: a Vault talks to slices and the agent of its enterprise', 'other agent', 'vault', 7445],
    ['C5: a Vault talks to slices and the agent of its enterprise', 'outside', 'vault', 7445],
    ['C5: records leave a Vault by slices only', 'vault', 'outside', 443],
    ['C5: records leave a Vault by slices only', 'vault', 'other vault', 7445],
    ['peers are masters', 'submitter', 'master', 7443],
    ['peers are masters', 'outside', 'master', 7443],
    ['metrics are for the namespace', 'prometheus', 'master', 8080],
    ['the devnet calls nobody', 'devnet', 'master', 7443],
    ['the devnet calls nobody', 'devnet', 'outside', 443],
    ['an agent talks to its own Vaults', 'agent', 'other vault', 7445],
    ['an agent is no server', 'neighbour', 'agent', 8080],
    ['masters use the devnet, not any chain', 'master', 'outside', 8080],
    ...(['master', 'agent', 'vault', 'slice'] as const).flatMap((name) =>
      (['outside', 'resolver', 'neighbour'] as const).map((to): [string, Name, Name, number] => [
        "port 53 is the cluster's DNS, not a way out",
        name,
        to,
        53,
      ]),
    ),
  ])('%s: %s -> %s:%i', (_, from, to, port) =>
    expect(mayConnect(policies, parties[from], parties[to], port)).toBe(false),
  );
});

const home = (name: string): string => (/^scs-(master|devnet|rollout)/.test(name) ? 'scs' : 'alder');
test('each pod of ours is bound in both directions', async () => {
  const { rendered } = await policiesOf(
    { set: ['simulation=true', 'devnet.enabled=true', 'submitterNamespaces={retail}'] },
    ['simulation=true'],
  );
  for (const { metadata } of podsOf(rendered)) {
    const party = { namespace: home(metadata.name), labels: metadata.labels ?? {} };
    expect(mayConnect(policies, party, outside, 9999), `${metadata.name} out`).toBe(false);
    expect(mayConnect(policies, outside, party, 9999), `${metadata.name} in`).toBe(false);
  }
});

test('A2: only on hardware, the agent reaches a warm pod even if none waits for tasks', async () => {
  const hardware = aGenesis({ enclave: { kind: 'hardware', roots: ['a root'] } });
  const warm = { ...parties.slice, labels: { ...parties.slice.labels, 'scp.symphony.foundation/warm': 'true' } };
  const isReached = async (options: ChartOptions, value: string): Promise<boolean> => {
    const set = [value, 'slices.warm.least=0'];
    const rendered = await helm.template('scs-enterprise', { namespace: 'alder', ...options, set });
    const own = rendered.filter(({ kind }) => kind === 'NetworkPolicy').map(networkPolicy);
    return mayConnect(own, parties.agent, warm, 7446);
  };
  expect(await isReached({ genesis: hardware }, 'runtimeClassName=kata-qemu-snp')).toBe(true);
  expect(await isReached({}, 'simulation=true')).toBe(false);
});

const AT_MASTERS = { ...outside, cidr: '192.0.2.1/32' };
const AT_PROXY = { ...outside, cidr: '192.0.2.3/32' };

test('a real chain, another API server port, masters in another cluster, and who may scrape, follow the values', async () => {
  const hardware = aGenesis({ enclave: { kind: 'hardware', roots: ['a root'] } });
  const set = [
    'chain.url=http://fullnode.example:8091/v1',
    'submitterNamespaces={retail}',
    'networkPolicy.apiServerPorts={9443}',
    'networkPolicy.metricsFrom[0].namespaceSelector.matchLabels.kubernetes\\.io/metadata\\.name=monitoring',
  ];
  const { policies: real } = await policiesOf({ genesis: hardware, set }, [
    'simulation=true',
    'masters={a.example:443,b.example:443,c.example:8444}',
    'networkPolicy.masters[0].ipBlock.cidr=192.0.2.1/32',
  ]);
  const { master, prometheus, neighbour, slice, vault, agent } = parties;
  for (const port of [8091, 9443]) expect(mayConnect(real, master, outside, port)).toBe(true);
  for (const port of [443, 6443, 8080]) expect(mayConnect(real, master, outside, port)).toBe(false);
  expect(mayConnect(real, prometheus, master, 8080)).toBe(true);
  expect(mayConnect(real, neighbour, master, 8080)).toBe(false);
  for (const port of [443, 8444])
    for (const from of [slice, vault, agent]) expect(mayConnect(real, from, AT_MASTERS, port)).toBe(true);
  for (const from of [slice, vault]) expect(mayConnect(real, from, outside, 7444)).toBe(false);
});

test.each([
  [['masters={192.0.2.1:7444,192.0.2.2:7444,[2001:db8::7]:7444}'], ['192.0.2.1/32', '2001:db8::7/128']],
  [
    ['masters={a.example:7444,b.example:7444,c.example:7444}', 'networkPolicy.masters[0].ipBlock.cidr=192.0.2.1/32'],
    ['192.0.2.1/32'],
  ],
])("A2: slices reach no address but the masters' by %j", async (set, reached) => {
  const rendered = await helm.template('scs-enterprise', { namespace: 'alder', set: ['simulation=true', ...set] });
  const own = rendered.filter(({ kind }) => kind === 'NetworkPolicy').map(networkPolicy);
  const hosts = ['192.0.2.1/32', '192.0.2.9/32', '2001:db8::7/128'];
  expect(hosts.filter((cidr) => mayConnect(own, parties.slice, { ...outside, cidr }, 7444))).toEqual(reached);
});

test.each([[[]], [['proxy.url=http://192.0.2.3:3128', 'proxy.except={.example}']]])(
  'A2: masters by name need their addresses, with %j',
  async (proxy) => {
    const set = ['simulation=true', 'masters={a.example:443,b.example:443,c.example:443}', ...proxy];
    await expect(helm.template('scs-enterprise', { namespace: 'alder', set })).rejects.toThrow(
      'networkPolicy.masters is required',
    );
  },
);

test('another DNS server follows the values, for Vaults too', async () => {
  const dns = 'networkPolicy.dns[0].namespaceSelector.matchLabels.kubernetes\\.io/metadata\\.name=resolvers';
  const { policies: other } = await policiesOf(
    { set: ['simulation=true', 'devnet.enabled=true', 'submitterNamespaces={retail}', dns] },
    ['simulation=true', dns],
  );
  const { master, agent, vault, slice, resolver } = parties;
  for (const from of [master, agent, vault, slice])
    expect([resolver, parties.dns].map((to) => mayConnect(other, from, to, 53, 'UDP'))).toEqual([true, false]);
});

test("J3: joiners reach other enterprises' buckets where the values say so, and slices don't", async () => {
  const { policies: opened, rendered } = await policiesOf(
    { set: ['simulation=true', 'devnet.enabled=true', 'submitterNamespaces={retail}'] },
    [
      'simulation=true',
      'joins.buckets={https://a.example,http://b.example:9000}',
      'networkPolicy.joins[0].ports[0].port=9000',
      'networkPolicy.joins[0].ports[0].protocol=TCP',
    ],
  );
  const joiner = networkPeerOf('alder', 'scs-slice', { 'app.kubernetes.io/component': 'aggregator' });
  expect([joiner, parties.slice].map((from) => mayConnect(opened, from, outside, 9000))).toEqual([true, false]);
  expect(mayConnect(policies, joiner, outside, 9000)).toBe(false);
  const ofAlder = rendered.filter(({ metadata }) => metadata.namespace === 'alder');
  expect(configOf(ofAlder).joinBuckets).toBe('https://a.example,http://b.example:9000');
});

test("slices reach the registry and the segments' buckets where the values say so", async () => {
  const ports = { registry: 5000, segments: 9000 };
  const { policies: opened } = await policiesOf(
    { set: ['simulation=true', 'devnet.enabled=true', 'submitterNamespaces={retail}'] },
    [
      'simulation=true',
      ...Object.entries(ports).flatMap(([name, port]) => [
        `networkPolicy.${name}[0].ports[0].port=${port}`,
        `networkPolicy.${name}[0].ports[0].protocol=TCP`,
      ]),
    ],
  );
  for (const port of Object.values(ports))
    expect([opened, policies].map((all) => mayConnect(all, parties.slice, outside, port))).toEqual([true, false]);
});

test("OpenShift's DNS, a proxy and the control plane follow the values, for Vaults too", async () => {
  const set = ['simulation=true', 'openshift=true', 'proxy.url=http://192.0.2.3:3128'];
  const from =
    'networkPolicy.apiServerFrom[0].namespaceSelector.matchLabels.kubernetes\\.io/metadata\\.name=monitoring';
  const { policies: other } = await policiesOf(
    { set: [...set, from, 'devnet.enabled=true', 'submitterNamespaces={retail}'] },
    set,
  );
  const { master, agent, vault, slice, prometheus } = parties;
  const dns = networkPeerOf('openshift-dns', 'dns');
  for (const pod of [master, agent, vault, slice]) {
    expect([5353, 53].map((port) => mayConnect(other, pod, dns, port, 'UDP'))).toEqual([true, false]);
    expect([other, policies].map((all) => mayConnect(all, pod, AT_PROXY, 3128))).toEqual([true, false]);
  }
  expect(mayConnect(other, prometheus, master, 8080)).toBe(true);
});

test.each([
  [['proxy.url=http://192.0.2.3:3128']],
  [['proxy.url=http://proxy.example:3128', 'networkPolicy.proxy[0].ipBlock.cidr=192.0.2.3/32']],
])("A2: an enterprise's pods reach the proxy's port only at the proxy, by %j", async (set) => {
  const { policies: other } = await policiesOf(
    { set: ['simulation=true', 'devnet.enabled=true', 'submitterNamespaces={retail}'] },
    ['simulation=true', ...set],
  );
  for (const pod of [parties.slice, parties.vault, parties.agent])
    expect([AT_PROXY, AT_MASTERS].map((to) => mayConnect(other, pod, to, 3128))).toEqual([true, false]);
});

test('A2: a proxy by name needs its addresses, unless the chart makes no policies', async () => {
  const set = ['simulation=true', 'proxy.url=http://proxy.example:3128'];
  expect(await helm.refusal('scs-enterprise', { set })).toContain('networkPolicy.proxy is required');
  const rendered = await helm.template('scs-enterprise', { set: [...set, 'networkPolicy.enabled=false'] });
  expect(configOf(rendered).proxy?.url).toBe('http://proxy.example:3128');
});

test.each([
  ['.corp', false],
  ['.example', true],
])('A2: with a proxy for all but %s, slices and Vaults reach port 443 without it: %s', async (ending, isOpen) => {
  const { policies: other } = await policiesOf(
    { set: ['simulation=true', 'devnet.enabled=true', 'submitterNamespaces={retail}'] },
    [
      'simulation=true',
      'masters={a.example:443,b.example:443,c.example:443}',
      'networkPolicy.masters[0].ipBlock.cidr=192.0.2.1/32',
      'proxy.url=http://192.0.2.3:3128',
      `proxy.except={${ending}}`,
    ],
  );
  for (const pod of [parties.vault, parties.slice]) expect(mayConnect(other, pod, AT_MASTERS, 443)).toBe(isOpen);
});

test.each([
  [[], 443],
  [['chain.urlsSecretPorts={8443}'], 8443],
])("masters reach a Secret's nodes by %j on port %i", async (ports, port) => {
  const set = ['simulation=true', 'submitterNamespaces={retail}', 'networkPolicy.apiServerPorts={6443}'];
  const rendered = await helm.template('scs', { namespace: 'scs', set: [...set, 'chain.urlsSecret=nodes', ...ports] });
  const own = rendered.filter(({ kind }) => kind === 'NetworkPolicy').map(networkPolicy);
  expect([443, 8443].filter((one) => mayConnect(own, parties.master, outside, one))).toEqual([port]);
});

test('https without a port means 443', async () => {
  const { policies: real } = await policiesOf(
    {
      set: [
        'simulation=true',
        'chain.url=https://fullnode.example/v1',
        'submitterNamespaces={retail}',
        'networkPolicy.apiServerPorts={6443}',
      ],
    },
    ['simulation=true'],
  );
  expect([443, 80].map((port) => mayConnect(real, parties.master, outside, port))).toEqual([true, false]);
});
