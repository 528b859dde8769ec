/** The values that meet a company's rules, in all three charts and in the agent's pods. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { vaultNetworkPolicy } from '@scs/operator/internal/agent/vaults/objects/vault-objects.ts';
import type { Pod, StatefulSet } from '@scs/operator/internal/kube/objects.ts';
import { openHelm, theOne, type Helm, type Rendered } from './helm.ts';
import { mayConnect, networkPeerOf, networkPolicy, outside } from './network-model.ts';
import { aVault, configOf, podsOf } from './pods.ts';

const NAME = 'app.kubernetes.io/name';
const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
const TERM = `affinity.nodeAffinity.${REQUIRED}.nodeSelectorTerms[0].matchExpressions[0]`;
const HOUSE = [
  'commonLabels.team=data,commonAnnotations.contact=ann,podLabels.tier=gold,podAnnotations.scan=never',
  String.raw`podLabels.app\.kubernetes\.io/name=other`,
  `${TERM}.key=pool,${TERM}.operator=Exists,affinity.podAntiAffinity.${REQUIRED}[0].topologyKey=rack`,
  ...['maxSkew=1', 'topologyKey=zone', 'whenUnsatisfiable=DoNotSchedule'].map(
    (one) => `topologySpreadConstraints[0].${one}`,
  ),
];
const OPTIONAL =
  'simulation=true,alerts.enabled=true,dashboard.enabled=true,networkPolicy.metricsFrom[0].ipBlock.cidr=10.0.0.1/32';
const limits = (...parts: string[]): string[] => parts.map((part) => `${part}.resources.limits.cpu=2`);

let helm: Helm;
let objects: Rendered[];
let pods: Pod[];
beforeAll(async () => {
  helm = await openHelm();
  const options = (namespace: string, ...set: string[]) => ({
    namespace,
    set: [...HOUSE, ...set],
    withTests: true as const,
  });
  const charts = await Promise.all([
    helm.template(
      'scs',
      options(
        'scs',
        OPTIONAL,
        'devnet.enabled=true,submitterNamespaces={retail},masters.loadBalancers.enabled=true',
        'masters.loadBalancers.sourceRanges={192.0.2.0/24}',
        ...limits('masters', 'devnet', 'rollout', 'doctor'),
      ),
    ),
    helm.template(
      'scs-enterprise',
      options(
        'alder',
        OPTIONAL,
        'masters={192.0.2.1:1,192.0.2.2:1,192.0.2.3:1},owners[0].kind=User,owners[0].name=ann,vaults.resources.limits.cpu=40m',
        'subjectRights.enabled=true,sponsor.enabled=true,sponsor.chainUrl=https://node.example/v1',
        ...limits('agent', 'sponsor', 'doctor', 'slices.executor', 'slices.sidecar'),
      ),
    ),
    helm.template(
      'scs-signer',
      options('signer', 'users={ann},taskNamespace=questions,group.kubeconfigSecret=group,resources.limits.cpu=2'),
    ),
  ]);
  objects = charts.flat();
  pods = [...podsOf(objects), ...(objects.filter(({ kind }) => kind === 'Pod') as Pod[])];
});
afterAll(() => helm.close());

const specOf = (name: string) => pods.find(({ metadata }) => metadata.name.startsWith(name))!.spec!;

test("labels and annotations reach every object, claim and pod, and replace none of SCS's", () => {
  for (const { kind, metadata, spec } of objects as StatefulSet[]) {
    const ofPod = kind === 'Pod' ? metadata : spec?.template?.metadata;
    for (const each of [metadata, ofPod, spec?.volumeClaimTemplates?.[0]?.metadata].filter(Boolean))
      expect(each, `${kind}/${metadata.name}`).toMatchObject({
        labels: { team: 'data' },
        annotations: { contact: 'ann' },
      });
    if (ofPod)
      expect(ofPod).toMatchObject({
        labels: { tier: 'gold', [NAME]: expect.stringMatching(/^scs-/) },
        annotations: { scan: 'never' },
      });
    else expect(metadata.labels).not.toHaveProperty('tier');
  }
  expect(configOf(objects).inherited).toMatchObject({
    commonLabels: { team: 'data' },
    podAnnotations: { scan: 'never' },
  });
});

test('every container can have a CPU limit, and its request fits below', () => {
  const containers = pods.flatMap(({ spec }) => [...(spec!.initContainers ?? []), ...spec!.containers]);
  expect(containers.filter(({ resources }) => !resources?.limits?.['cpu'] || !resources.limits['memory'])).toEqual([]);
  expect(specOf('vault').containers[0]?.resources).toMatchObject({ requests: { cpu: '40m' }, limits: { cpu: '40m' } });
});

test.each(['1', '1.5', '1999m'])('B4: a CPU limit of %s for the executor is refused with the reason', async (cpu) => {
  const set = ['simulation=true', `slices.executor.resources.limits.cpu=${cpu}`];
  expect(await helm.refusal('scs-enterprise', { set })).toMatch(/must be at least 2.*timing padding/);
});

test('A2: every pod keeps to the chosen nodes, and a slice to the confidential ones among them', () => {
  for (const { metadata, spec } of pods) {
    const keys = spec?.affinity?.nodeAffinity?.[REQUIRED]?.nodeSelectorTerms.map((term) =>
      term.matchExpressions?.map(({ key }) => key),
    );
    const confidential = ['snp', 'tdx'].map((kind) => ['pool', expect.stringContaining(kind)]);
    expect(keys, metadata.name).toEqual(metadata.labels?.[NAME] === 'scs-slice' ? confidential : [['pool']]);
  }
});

test.each([
  ['scs-master', 'scs-master'],
  ['scs-agent', 'scs-agent'],
  ['scs-signer', 'scs-signer'],
  ['vault', 'scs-vault'],
  ['slice', 'scs-slice'],
])('%s is spread among the pods of %s', (name, program) => {
  const { affinity, topologySpreadConstraints } = specOf(name);
  expect(affinity?.podAntiAffinity).toEqual({ [REQUIRED]: [{ topologyKey: 'rack' }] });
  expect(topologySpreadConstraints).toMatchObject([
    { maxSkew: 1, labelSelector: { matchLabels: { [NAME]: program } } },
  ]);
});

test('a rule that keeps the masters apart leaves their rollout a node', () => {
  expect(specOf('scs-rollout').affinity).not.toHaveProperty('podAntiAffinity');
});

test("each cluster gets a role that lets view read, also without the masters' chart", () => {
  for (const name of ['scs-viewer', 'scs-viewer-alder'])
    expect(theOne(objects, 'ClusterRole', name)).toMatchObject({
      metadata: { labels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } },
      rules: [{ verbs: ['get', 'list', 'watch'] }],
    });
});

test('edit reads Tasks, and view reads none', () => {
  const readingTasks = (role: string): string[] =>
    objects
      .filter(({ metadata }) => metadata.labels?.[`rbac.authorization.k8s.io/aggregate-to-${role}`])
      .filter((clusterRole) => /"(tasks|challenges)"/.test(JSON.stringify(clusterRole)))
      .map(({ metadata }) => metadata.name);
  expect(readingTasks('view')).toEqual([]);
  expect(readingTasks('edit').toSorted()).toEqual(['scs-submitter', 'scs-task-viewer']);
  expect(theOne(objects, 'ClusterRole', 'scs-task-reader')).toMatchObject({
    rules: [{ resources: ['tasks', 'challenges'], verbs: ['get', 'list', 'watch'] }],
  });
});

test.each([
  ['scs', 'simulation=true,devnet.enabled=true,submitterNamespaces={retail}', 3],
  ['scs-enterprise', 'simulation=true,masters={192.0.2.1:1,192.0.2.2:1,192.0.2.3:1}', 1],
  ['scs-signer', 'users={ann},taskNamespace=questions,group.kubeconfigSecret=group', 1],
] as const)('one switch ends all that %s adds to the built-in roles', async (chart, values, count) => {
  const aggregated = async (...set: string[]): Promise<Rendered[]> =>
    (await helm.template(chart, { namespace: 'any', set: [values, ...set] })).filter(({ metadata }) =>
      Object.keys(metadata.labels ?? {}).some((label) => label.includes('aggregate-to')),
    );
  expect(await aggregated()).toHaveLength(count);
  expect(await aggregated('aggregateClusterRoles=false')).toEqual([]);
});

test("K6: an enterprise outside the masters' cluster guards its own namespace's Vaults", async () => {
  const guarded = async (...set: string[]): Promise<unknown[]> =>
    (await helm.template('scs-enterprise', { namespace: 'any', set: ['simulation=true', ...set] }))
      .filter(({ kind }) => kind === 'ValidatingAdmissionPolicy')
      .map(({ spec }) => spec);
  const own = { matchConstraints: { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'any' } } } };
  const outside = 'masters={192.0.2.1:1,192.0.2.2:1,192.0.2.3:1}';
  expect(await guarded(outside)).toMatchObject([own, own]);
  expect([await guarded(), await guarded(outside, 'deletionGuard=false')]).toEqual([[], []]);
});

test('a default deny changes nothing, because each pod has a policy for both directions', () => {
  const policies = [
    ...objects.filter(({ kind }) => kind === 'NetworkPolicy'),
    vaultNetworkPolicy(aVault, configOf(objects)),
  ].map(networkPolicy);
  const covered = policies
    .filter(({ spec }) => spec.policyTypes.length === 2)
    .map(({ spec }) => spec.podSelector.matchLabels?.[NAME]);
  expect(new Set(covered)).toEqual(new Set(pods.map(({ metadata }) => metadata.labels?.[NAME])));
  for (const client of [
    networkPeerOf('signer', 'scs-signer'),
    networkPeerOf('scs', 'scs-doctor'),
    networkPeerOf('alder', 'scs-doctor'),
  ])
    expect([80, 443, 6443].filter((port) => mayConnect(policies, client, outside, port))).toEqual([443, 6443]);
});

test.each([
  [
    'scs',
    'simulation=true,devnet.enabled=true,submitterNamespaces={retail}',
    'rollout=null,doctor=null,devnet.resources=null',
  ],
  ['scs-enterprise', 'simulation=true', 'doctor=null,sponsor=null'],
] as const)('the pods of %s keep their resources after --reuse-values', async (chart, values, lacking) => {
  const resourcesWith = async (...set: string[]) =>
    (await helm.template(chart, { set, withTests: true })).flatMap((object) => {
      const pod = object.kind === 'Pod' ? (object as Pod) : (object as StatefulSet).spec?.template;
      return pod?.spec?.containers.map(({ resources }) => resources) ?? [];
    });
  expect(await resourcesWith(values, lacking)).toEqual(await resourcesWith(values));
});
