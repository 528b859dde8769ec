import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { symphony } from '@scs/cli/testing/cli.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject, Pod } from '@scs/operator/internal/kube/objects.ts';
import { LONG_RUN, soak } from '@scs/protocol/testing/long-run.ts';
import { beforeAll, describe, expect, test } from 'vitest';
import { type Api, until } from '../../../tools/cluster/api.ts';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { aVault } from '../crds/objects.ts';
import { allVerbs, allowed, allowedOf, attemptsOf, serviceAccount } from './access.ts';
import { theOne, type Rendered } from './helm.ts';
import { enterprises, namespace, scp, scsValues, SUBMITTERS } from './installed.ts';
import { podsOf } from './pods.ts';
import { installed, useCharts } from './rig.ts';

/**
 * Both charts on a real API server: accepted, installed by Helm, bound to least privilege, and
 * removed. All other tests that need an API server and no masters share it, and keep their order.
 */
useCharts();
let api: Api;
let rendered: readonly Rendered[];
beforeAll(() => {
  ({ api, rendered } = installed);
});

describe('objects', () => {
  test('each is accepted under strict validation, by server-side apply', async () => {
    for (const object of rendered) {
      const answer = await strictApply(object);
      expect(answer, `${object.kind} ${object.metadata.name}: ${answer.body.slice(0, 300)}`).toMatchObject({
        status: 200,
      });
    }
  });

  test('Argo CD and Flux find no drift: the API server stores each as it is rendered', async () => {
    type Stored = Rendered & { readonly spec?: Record<string, unknown> };
    /** These have no key by which to merge them, so one default inside makes them differ. */
    const wholes = ({ spec = {} }: Stored) => [
      ...['matchConstraints', 'matchResources', 'ingress', 'egress'].map((field) => spec[field]),
      (spec['volumeClaimTemplates'] as object[] | undefined)?.map((claim) => ({ ...claim, status: undefined })),
    ];
    for (const object of rendered as readonly Stored[]) {
      const stored = (await api.get(await pathOf(object))) as Stored;
      const name = `${object.kind} ${object.metadata.name}`;
      expect(stored, name).toMatchObject(object);
      expect(wholes(stored), name).toEqual(wholes(object));
    }
  });

  test('the policies compile, and the API server has no warning about them', async () => {
    const policies = await until(
      'type-checked policies',
      async () => {
        const list = (await api.get(`/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies`)) as {
          items: Policy[];
        };
        return list.items.every((item) => item.status?.typeChecking !== undefined) ? list.items : undefined;
      },
      { timeoutMs: 120_000 },
    );
    expect(policies.map((policy) => policy.metadata.name)).toEqual([
      'scs-bound-masters-results',
      'scs-bound-masters-tasks',
      'scs-check-amendment',
      'scs-check-presenter',
      'scs-check-sources',
      'scs-check-stamp',
      'scs-keep-owing-namespaces',
      'scs-keep-owing-vaults',
    ]);
    expect(policies.flatMap((policy) => policy.status?.typeChecking?.expressionWarnings ?? [])).toEqual([]);
  });

  test('C4, C5: apply refuses a single file of consents, and takes a last day without a usage', async () => {
    const kubectl = await kubectlOf(installed.plane.user('owner', ['system:masters']));
    const file = join(installed.plane.folder, 'tried.json');
    const tried = (source: object, limits: object[] = [{ until: '2027-12-31' }]) => {
      const consents = { subject: 'who', usages: [{ usage: 'marketing' }], defaultState: 'revoked' };
      const sources = [{ format: 'csv', path: 'changes.csv', consents, ...source }];
      const vault = aVault('tried', { importVolumeClaim: 'exports', sources, limits });
      writeFileSync(file, JSON.stringify({ ...vault, metadata: { name: 'tried', namespace: 'default' } }));
      return kubectl.attempt('apply', '--dry-run=server', '-f', file);
    };
    await until('the refusal', async () => (await tried({})).stderr.includes('whole: true') || undefined, {
      timeoutMs: 60_000,
    });
    expect((await tried({})).code).toBe(1);
    for (const remedy of [{ whole: true }, { path: 'changes/' }])
      expect(await tried(remedy)).toMatchObject({ code: 0, stderr: '' });
    expect((await tried({ whole: true }, [{ microRho: '5' }])).stderr).toContain('name a usage');
  });

  test('C4: apply refuses sources that differ in their grants, but lets a basis end', async () => {
    const kubectl = await kubectlOf(installed.plane.user('owner', ['system:masters']));
    const file = join(installed.plane.folder, 'bases.json');
    const applied = (...grants: readonly (readonly string[])[]) => {
      const sources = grants.map((grant, i) => ({
        domain: 'retail.purchase',
        format: 'csv',
        path: `${i}/`,
        ...(grant.length > 0 && { grant, basis: `contract ${i}` }),
      }));
      const vault = aVault('bases', { importVolumeClaim: 'exports', sources });
      writeFileSync(file, JSON.stringify({ ...vault, metadata: { name: 'bases', namespace: 'default' } }));
      return kubectl.attempt('apply', '-f', file);
    };
    const refused = { code: 1, stderr: expect.stringContaining('the same grant') };
    expect(await applied(['analytics'], [])).toMatchObject(refused);
    expect(await applied(['analytics', 'training'], ['training', 'analytics'])).toMatchObject({ code: 0 });
    expect(await applied(['analytics', 'training'], [])).toMatchObject({ code: 0 });
    expect(await applied(['analytics', 'training'], ['training'])).toMatchObject(refused);
    expect(await applied(['analytics'], [], [])).toMatchObject(refused);
    await kubectl.attempt('delete', '--wait=false', '-f', file);
  });

  test('A2: pods of masters, devnet, agents, Vaults and slices meet Pod Security "restricted"', async () => {
    const pods = podsOf(rendered);
    expect(pods.map((pod) => pod.metadata.name)).toEqual(
      expect.arrayContaining([
        'scs-master-0',
        'scs-devnet',
        'scs-agent',
        'vault-shoppers',
        'slice',
        'aggregator',
        'shoppers-warm-1',
        'aggregator-warm-1',
      ]),
    );
    for (const pod of pods)
      await installed.cluster.create(
        { ...pod, metadata: { ...pod.metadata, namespace: 'elsewhere' } },
        { dryRun: true },
      );
    const bare = { ...pods[0]!, spec: { ...pods[0]!.spec!, securityContext: {} } };
    await expect(
      installed.cluster.create({ ...bare, metadata: { name: 'bare', namespace: 'elsewhere' } }, { dryRun: true }),
    ).rejects.toMatchObject({
      code: 'Forbidden',
    });
  });
});

type Policy = KubeObject & { status?: { typeChecking?: { expressionWarnings?: unknown[] } } };

/** Where the API server keeps an object. */
const pathOf = async ({ apiVersion, kind, metadata }: Rendered): Promise<string> => {
  const group = apiVersion.includes('/') ? `apis/${apiVersion}` : `api/${apiVersion}`;
  const { resources } = (await api.get(`/${group}`)) as { resources: { name: string; kind: string }[] };
  const found = resources.find((resource) => resource.kind === kind && !resource.name.includes('/'));
  if (!found) throw new Error(`${group} has no ${kind}`);
  return `/${group}/${metadata.namespace ? `namespaces/${metadata.namespace}/` : ''}${found.name}/${metadata.name}`;
};
const strictApply = async (object: Rendered) => {
  const query = 'fieldManager=strict&force=true&fieldValidation=Strict&dryRun=All';
  return api.send('PATCH', `${await pathOf(object)}?${query}`, object, 'application/apply-patch+yaml');
};

const own = ['tasks', 'challenges', 'vaults', 'slices'].flatMap((plural) => [
  `${plural}.${scp}`,
  `${plural}.${scp}/status`,
]);
const builtIn = [
  'pods',
  'pods/exec',
  'pods/log',
  'secrets',
  'configmaps',
  'services',
  'serviceaccounts',
  'serviceaccounts/token',
  'persistentvolumeclaims',
  'events',
  'events.events.k8s.io',
  'statefulsets.apps',
  'deployments.apps',
  'leases.coordination.k8s.io',
  'networkpolicies.networking.k8s.io',
  'roles.rbac.authorization.k8s.io',
  'rolebindings.rbac.authorization.k8s.io',
];
const projections = [
  'proposals',
  'policyversions',
  'epochs',
  'settlements',
  'actors',
  'domains',
  'canonicalattributes',
  'queryattributes',
];
const everything = [...own, ...builtIn];

test.each([
  ['scs', 'scs', scsValues.set, /^wrong +pvc\/data-scs-master-0-0 +It has no volume/m],
  ['scs-enterprise', 'birch', ['simulation=true'], /^wrong +pod\/scs-agent-\S+ +It is not ready/m],
] as const)(
  "helm test of %s: the pod's command says what is wrong, with the pod's rights",
  async (chart, at, set, finding) => {
    const objects = await installed.helm.template(chart, { namespace: at, set, withTests: true });
    const hooks = objects.filter(({ metadata }) => metadata.name === 'scs-doctor');
    const pod = theOne(hooks, 'Pod', 'scs-doctor') as Pod;
    for (const object of hooks.filter(({ kind }) => kind !== 'Pod'))
      await api.send('PATCH', `${await pathOf(object)}?fieldManager=helm`, object, 'application/apply-patch+yaml');
    await installed.cluster.create(pod, { dryRun: true });
    const kubeconfig = installed.plane.user(`system:serviceaccount:${at}:scs-doctor`, []);
    const args = [...pod.spec!.containers[0]!.args!, '--kubeconfig', kubeconfig];
    await expect.poll(async () => (await symphony(args)).out, { timeout: 120_000 }).toMatch(finding);
    const { code, out } = await symphony(args);
    expect([code, out]).toEqual([1, expect.not.stringContaining('not allowed')]);
    const path = `/api/v1/namespaces/${at}/pods/scs-master-0-0:8080/proxy/metrics`;
    const asDoctor = await kubectlOf(kubeconfig);
    await expect(asDoctor('get', '--raw', path)).rejects.toThrow(
      chart === 'scs' ? /BadRequest|ServiceUnavailable/ : /Forbidden/,
    );
  },
);

describe('N10: rights', () => {
  const master = serviceAccount('scs', 'scs-master-1');
  const agent = serviceAccount('alder', 'scs-agent');

  test.each(soak({ short: ['alder'], long: [...enterprises, 'elsewhere', 'kube-system'] }))(
    'masters reach nothing in namespace %s',
    async (where) => {
      expect(await allowedOf(api, master, attemptsOf(allVerbs, everything, [where]))).toEqual([]);
    },
  );

  test('masters reach what they need in a submitter namespace, and no more', async () => {
    expect(await allowedOf(api, master, attemptsOf(allVerbs, everything, [SUBMITTERS]))).toEqual(
      [
        ['get', 'list', 'watch', 'create', 'delete'].map((verb) => `${verb} tasks.${scp}`),
        ['get', 'update', 'patch'].map((verb) => `${verb} tasks.${scp}/status`),
        ['get', 'list', 'watch', 'create'].map((verb) => `${verb} challenges.${scp}`),
        ['get', 'update', 'patch'].map((verb) => `${verb} challenges.${scp}/status`),
        ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete'].map((verb) => `${verb} configmaps`),
        ['create', 'update', 'patch'].map((verb) => `${verb} events.events.k8s.io`),
      ]
        .flat()
        .map((right) => `${right} ${SUBMITTERS}`),
    );
  });

  test("in their own namespace, masters write events: they read nothing, not even each other's keys", async () => {
    expect(await allowedOf(api, master, attemptsOf(allVerbs, everything, ['scs']))).toEqual(
      ['create', 'update', 'patch'].map((verb) => `${verb} events.events.k8s.io scs`),
    );
  });

  test('N4: masters read Registrations, and neither make nor remove one', async () => {
    const passed = await allowedOf(api, master, attemptsOf(allVerbs, [`registrations.${scp}`], [undefined]));
    expect(passed).toEqual(['get', 'list', 'watch'].map((verb) => `${verb} registrations.${scp}`));
  });

  test('cluster-wide, masters write projections and nothing else', async () => {
    const plurals = projections.flatMap((plural) => [`${plural}.${scp}`, `${plural}.${scp}/status`]);
    const rest = [
      'namespaces',
      'nodes',
      'clusterroles.rbac.authorization.k8s.io',
      'customresourcedefinitions.apiextensions.k8s.io',
    ];
    const passed = await allowedOf(
      api,
      master,
      attemptsOf(allVerbs, [...plurals, ...everything, ...rest], [undefined]),
    );
    expect(passed.filter((right) => !projections.some((plural) => right.includes(` ${plural}.${scp}`)))).toEqual([]);
    expect(passed).toEqual(
      expect.arrayContaining([`create actors.${scp}`, `patch epochs.${scp}/status`, `delete domains.${scp}`]),
    );
    expect(await allowed(api, master, { verb: 'impersonate', resource: 'users' })).toBe(false);
  });

  test.each(soak({ short: ['birch', 'scs'], long: ['birch', SUBMITTERS, 'scs', 'kube-system', undefined] }))(
    'an agent reaches nothing in namespace %s',
    async (where) => {
      expect(await allowedOf(api, agent, attemptsOf(allVerbs, everything, [where]))).toEqual([]);
    },
  );

  test('an agent writes no Vault, no role, no Task, and changes no Secret', async () => {
    const passed = await allowedOf(api, agent, attemptsOf(allVerbs, everything, ['alder']));
    const wrong = [
      'create vaults',
      'update vaults',
      'patch vaults',
      'delete vaults',
      'tasks',
      'roles',
      'serviceaccounts',
      'exec',
      'leases',
      'delete persistentvolumeclaims',
    ];
    expect(passed.filter((right) => wrong.some((part) => right.includes(part) && !right.includes('/status')))).toEqual(
      [],
    );
    expect(passed.filter((right) => right.includes(' secrets'))).toEqual([
      'get secrets alder',
      'create secrets alder',
      'update secrets alder',
    ]);
  });

  test('submitters, their pods, applicants and proposers read the group, and no other user does', async () => {
    const reads = [
      ...projections.map((plural) => ({ verb: 'list', resource: `${plural}.${scp}` })),
      { verb: 'get', resource: 'configmaps', namespace: 'scs', name: 'scs-genesis' },
    ];
    const signedIn = (user: string) => ({ user, groups: ['system:authenticated'] });
    const roles = ['scs-applicant', 'scs-proposer'];
    for (const role of roles)
      await installed.kubectl('create', 'clusterrolebinding', role, `--clusterrole=${role}`, `--user=${role}`);
    for (const reader of [serviceAccount(SUBMITTERS, 'report'), ...['roastery', ...roles].map(signedIn)])
      await expect.poll(() => allowedOf(api, reader, reads), { timeout: 30_000 }).toHaveLength(reads.length);
    expect(await allowedOf(api, signedIn('anybody'), reads)).toEqual([]);
  });

  test.each([
    ['get', `vaults.${scp}`],
    ['watch', `slices.${scp}`],
    ['create', `slices.${scp}`],
    ['patch', `slices.${scp}`],
    ['delete', `slices.${scp}`],
    ['patch', `vaults.${scp}/status`],
    ['patch', `slices.${scp}/status`],
    ['update', `vaults.${scp}/finalizers`],
    ['get', 'persistentvolumeclaims'],
    ['list', 'persistentvolumeclaims'],
    ['create', 'persistentvolumeclaims'],
    ['patch', 'persistentvolumeclaims'],
    ['create', 'pods'],
    ['delete', 'pods'],
    ['watch', 'pods'],
    ['patch', 'configmaps'],
    ['patch', 'services'],
    ['delete', 'services'],
    ['create', 'secrets'],
    ['patch', 'statefulsets.apps'],
    ['delete', 'statefulsets.apps'],
    ['list', 'replicasets.apps'],
    ['create', 'networkpolicies.networking.k8s.io'],
    ['create', 'events.events.k8s.io'],
  ])('an agent may %s %s at home', async (verb, resource) => {
    expect(await allowed(api, agent, { verb, resource, namespace: 'alder' })).toBe(true);
  });

  test('N6: a submitter presents Tasks and reads results, but writes no status and no projection', async () => {
    const submitter = { user: 'roastery', groups: ['submitters', 'system:authenticated'] };
    const passed = await allowedOf(api, submitter, attemptsOf(allVerbs, everything, [SUBMITTERS]));
    expect(passed).toEqual(
      [
        ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete'].map(
          (verb) => `${verb} tasks.${scp} ${SUBMITTERS}`,
        ),
        ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete'].map(
          (verb) => `${verb} challenges.${scp} ${SUBMITTERS}`,
        ),
        ['get', 'list', 'watch'].map((verb) => `${verb} configmaps ${SUBMITTERS}`),
        ['get', 'list', 'watch'].map((verb) => `${verb} events ${SUBMITTERS}`),
      ].flat(),
    );
    const writes = ['create', 'update', 'patch', 'delete', 'deletecollection'];
    const shown = projections.flatMap((plural) => [`${plural}.${scp}`, `${plural}.${scp}/status`]);
    expect(await allowedOf(api, submitter, attemptsOf(writes, shown, [undefined]))).toEqual([]);
    expect(await allowedOf(api, submitter, attemptsOf(allVerbs, everything, [...enterprises, 'scs']))).toEqual([]);
    const genesis = allVerbs.map((verb) => ({ verb, resource: 'configmaps', namespace: 'scs', name: 'scs-genesis' }));
    expect(await allowedOf(api, submitter, genesis)).toEqual(['get configmaps scs']);
  });
});

// A part declares its tests and hooks when it is imported.
describe.each([
  ['the CRDs through kubectl', () => import('../crds/kubectl-tests.ts')],
  ['doctor, before installing', () => import('./doctor-tests.ts')],
  ["N5: a submitter's way", () => import('./submitter-tests.ts')],
  ['N5: admission', () => import('./admission-tests.ts')],
  ['B4: resolve --budget', () => import('./budget-tests.ts')],
  ["T7, G7: the CRDs' schemas", () => import('../crds/schema-tests.ts')],
  ['awkward text', () => import('../crds/awkward-text-tests.ts')],
  ['unsigned Tasks', () => import('../crds/unsigned-tests.ts')],
  ["the operator's client", () => import('./kube-client-tests.ts')],
  ["a Vault's objects", () => import('./vault-object-tests.ts')],
  ['K6: a Vault that owes people', () => import('./owing-vault-tests.ts')],
  ["the signer's chart", () => import('./signer-tests.ts')],
])('%s', async (_, declare) => {
  await declare();
});

if (LONG_RUN)
  test('an upgrade refuses a devnet beside a chain', async () => {
    const set = [...scsValues.set, 'chain.url=https://fullnode.example/v1'];
    const upgrade = installed.helm.install('scs', 'scs', installed.plane.kubeconfig, { ...scsValues, set });
    await expect(upgrade).rejects.toThrow('devnet.enabled=true stands beside chain.url');
  });

if (LONG_RUN)
  test("Helm stops before it replaces an agent that has only its enterprise's key", async () => {
    const { api, helm, plane } = installed;
    const secrets = '/api/v1/namespaces/alder/secrets';
    await api.send('POST', secrets, { metadata: { name: 'scs-agent-keys' }, stringData: { 'actor.key': 'money' } });
    const upgrade = helm.install('agent', 'scs-enterprise', plane.kubeconfig, { namespace: 'alder' });
    const outcome = await upgrade.catch(String);
    await api.send('DELETE', `${secrets}/scs-agent-keys`);
    expect(outcome).toContain('no agent.key');
  });

describe('removal', () => {
  test('helm uninstall leaves the definitions with their objects, and nothing else of ours', async () => {
    await installed.cluster.create({
      apiVersion: `${scp}/v1alpha1`,
      kind: 'Vault',
      metadata: { namespace: 'alder', name: 'shoppers' },
      spec: {
        enterprise: actorKey('alder').address,
        domains: [{ name: 'retail.purchase', usages: ['marketing'], classes: ['query'] }],
        sizeBand: 1,
      },
    } as KubeObject);
    for (const name of enterprises) await installed.helm.uninstall('agent', name, installed.plane.kubeconfig);
    await installed.helm.uninstall('scs', 'scs', installed.plane.kubeconfig);

    const left: string[] = [];
    for (const object of rendered) {
      const { status } = await api.send('GET', await pathOf(object));
      if (status !== 404) left.push(`${object.kind} ${object.metadata.name}`);
    }
    const definitions = rendered.filter((object) => object.kind === 'CustomResourceDefinition');
    expect(definitions).toHaveLength(13);
    expect(left.toSorted()).toEqual(
      definitions.map((object) => `CustomResourceDefinition ${object.metadata.name}`).toSorted(),
    );
    expect(await installed.cluster.get({ kind: scpKind('Vault'), namespace: 'alder', name: 'shoppers' })).toBeDefined();
  });

  if (LONG_RUN)
    test('no finalizer holds anything back: the namespaces go', async () => {
      expect(await installed.kubectl('delete', 'namespace', SUBMITTERS, 'alder', '--timeout=300s')).toContain(
        'deleted',
      );
    });

  if (LONG_RUN)
    test('installed again, it takes over the definitions that it left', async () => {
      await installed.cluster.apply(namespace(SUBMITTERS));
      expect(await installed.helm.install('scs', 'scs', installed.plane.kubeconfig, scsValues)).toContain(
        'STATUS: deployed',
      );
    });
});
