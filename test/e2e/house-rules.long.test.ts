/** All charts run under house rules. Then each rule is broken, and repaired as SCS advises. */
import { afterEach, expect, test } from 'vitest';
import { parse } from 'yaml';
import type { Pod } from '@scs/operator/internal/kube/objects.ts';
import { GROUP, type Vault } from '@scs/protocol/resources';
import { buildImages, embeddedCluster, IMAGES } from '../../tools/demo/cluster-under-test.ts';
import { installPlugin, makeGroup } from '../../tools/demo/group.ts';
import { buildSigner } from '../../tools/demo/signer.ts';
import { deletePods, diagnose, installMasters } from '../../tools/demo/system.ts';
import { say, step } from '../../tools/scripts/host/progress.ts';
import { assertAlerts } from './house/alerts.ts';
import {
  admitAlder,
  AS_FLUX,
  exportRecords,
  GROUP_FILES,
  PATIENTS,
  prepareHouse,
  setValues,
  sync,
  type House,
} from './house/installation.ts';
import { houseRules, injector, mirror, MIRROR, quota, requiredLabel } from './house/rules.ts';
import { CLUSTER } from './names.ts';
import { useOwnCluster } from './own-cluster.ts';

const PATIENTLY = { timeout: 300_000, interval: 3_000 };
/** This is more than six standard deviations of the noise. */
const MAX_ERROR = 300;
const ENCLAVES = '--selector=app.kubernetes.io/name=scs-slice';

let house: House;

const helmMasters = (...more: string[]): Promise<void> =>
  installMasters(house.kubectl.kubeconfig, house.group, IMAGES, [
    '--set=commonLabels.team=data',
    // Helm keeps its release in a Secret.
    '--labels=team=data',
    '--wait',
    '--timeout=6m',
    ...more,
  ]);

useOwnCluster(async () => {
  const [cluster, { images, measurement }, signer] = await Promise.all([
    embeddedCluster(true, CLUSTER),
    buildImages(['scs-reader', 'scs-devnet']),
    buildSigner(),
  ]);
  house = await prepareHouse(cluster.kubeconfig, await makeGroup(CLUSTER, measurement, true, GROUP_FILES));
  await Promise.all([exportRecords(house), installPlugin(CLUSTER)]);
  const mirrored = [...images, signer].map((image) => ({ ...image, ref: image.ref.replace('scs.local', MIRROR) }));
  await step('the images', () => cluster.load(mirrored));
});

afterEach(async ({ task }) => {
  const errors = task.result?.errors?.map(({ message }) => message);
  say(`${task.name}: ${errors?.join('\n') ?? 'passed'}`);
  if (errors) say(await diagnose(house.kubectl.kubeconfig));
  await house.kubectl.apply(...houseRules(['alder']));
});

const get = async <T>(...args: string[]): Promise<T> => JSON.parse(await house.kubectl('get', ...args, '-o=json'));
const doctor = (namespace: string) => house.group.symphonyAs(house.kubectl.kubeconfig, 'doctor', '-n', namespace);
const deleteEnclaves = () => deletePods(house.kubectl, 'alder', ENCLAVES);

const ask = (name: string): Promise<string> =>
  house.shell(
    `sed 's/name: sexes/name: ${name}, labels: { team: data }/' scs/resources/task.yaml | kubectl apply ${AS_FLUX} -f -`,
  );

const expectAnswer = async (name: string): Promise<void> => {
  const csv = await house.shell(`
    kubectl -n analysts wait task/${name} --for=condition=Ready --timeout=5m
    kubectl -n analysts get secret ${name}-result -o jsonpath='{.data.result\\.csv}' | base64 -d`);
  for (const [sex, truth] of Object.entries(PATIENTS))
    expect(Math.abs(Number(new RegExp(`^${sex},(\\d+)`, 'm').exec(csv)?.[1]) - truth), csv).toBeLessThan(MAX_ERROR);
};

const troubles = async (): Promise<string> => {
  const { status } = await get<Vault>('vault/hospital', '-n', 'alder');
  return status!
    .conditions!.filter(
      (one) => ['Ready', 'ManifestApplied', 'EnclavesStart'].includes(one.type) && one.status !== 'True',
    )
    .map(({ type, reason, message }) => `${type} ${reason}: ${message}`)
    .join('\n');
};

/** A condition, doctor and an alert name the cause. A failure here still lets the repair run. */
const expectNamed = async (condition: string, reason: string, words: string): Promise<void> => {
  const check = async (): Promise<void> => {
    await expect.poll(troubles, PATIENTLY).toMatch(new RegExp(`^${condition} ${reason}: .*${words}`, 'm'));
    const { code, stdout } = await doctor('alder');
    say(stdout);
    expect([code, stdout.replace(/\s+/g, ' ')]).toEqual([1, expect.stringContaining(words)]);
    await assertAlerts(house, 'alder', `alertname="VaultBlocked",reason="${reason}"`, 1);
  };
  expect.soft(await check().catch(String)).toBeUndefined();
};

const expectRepaired = async (task: string): Promise<void> => {
  await expect.poll(troubles, PATIENTLY).toBe('');
  await ask(task);
  await expectAnswer(task);
};

const changeValues = async (values: object): Promise<void> => {
  await setValues(house, 'enterprise', values);
  await sync(house);
};

/** An API server takes a moment to load a policy, and a quota's controller to count. */
const enforce = async (rules: readonly object[], sign: string): Promise<void> => {
  await house.kubectl.apply(...rules);
  const overrides = JSON.stringify({ spec: { volumes: [{ name: 'scratch', emptyDir: {} }], ...RESTRICTED } });
  const dryRun = `kubectl -n alder run sample --image=unused --labels=team=data --overrides='${overrides}' --dry-run=server -o yaml 2>&1 || true`;
  await expect.poll(() => house.shell(dryRun), PATIENTLY).toContain(sign);
};
const RESTRICTED = {
  securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
  containers: [
    {
      name: 'sample',
      image: IMAGES.agent,
      resources: { limits: { memory: '8Mi' } },
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    },
  ],
};

test('Helm waits for the masters', async () => {
  await enforce([quota('alder')], MIRROR);
  await helmMasters();
  expect(await house.shell('kubectl -n scs get statefulsets -o jsonpath={..readyReplicas}')).toBe('1 1 1');
});

test("the synced folder's Task is answered, in pods that the cluster has changed", async () => {
  await admitAlder(house);
  await sync(house);
  await expectAnswer('sexes');
  const { items } = await get<{ items: Pod[] }>('pods', '-A', '--selector=app.kubernetes.io/part-of=symphony');
  const changes = items.map(
    ({ spec }) => `${spec?.initContainers?.[0]?.name} ${spec?.containers[0]?.image?.split('/')[0]}`,
  );
  expect(new Set(changes)).toEqual(new Set([`scanner ${MIRROR}`]));
  for (const namespace of ['scs', 'alder']) expect(await doctor(namespace)).toMatchObject({ code: 0 });
  await assertAlerts(house, 'alder', '', 0);
});

test('a second server-side apply finds no drift, and changes nothing', async () => {
  const { path } = parse(await house.shell('cat scs/argocd.yaml')).spec.source;
  const stored = async () => {
    const { items }: { items: Pod[] } = JSON.parse(await house.shell(`kubectl get -k ${path} -o json`));
    // A status is written meanwhile.
    return items.map(({ status, ...one }) =>
      status ? { ...one, metadata: { ...one.metadata, resourceVersion: '' } } : one,
    );
  };
  const before = await stored();
  await sync(house);
  expect(await stored()).toEqual(before);
  expect(await house.shell(`kubectl diff ${AS_FLUX} -k ${path} 2>&1 || true`)).toBe('');
});

test("view, edit and admin read Vaults, and only the owner's role changes one", async () => {
  const may = (user: string) =>
    house.shell(`for verb in list patch; do kubectl auth can-i $verb vaults -n alder ${user} || true; done`);
  for (const role of ['view', 'edit', 'admin']) {
    await house.kubectl('create', 'clusterrolebinding', role, `--clusterrole=${role}`, `--user=${role}`);
    await expect.poll(() => may(`--as=${role}`), PATIENTLY).toBe('yes\nno\n');
  }
  expect(await may('--as=ann --as-group=data-owners')).toBe('yes\nyes\n');
});

test("B4: the LimitRange's CPU limit reaches the executor", async () => {
  await changeValues({ 'slices.executor.resources.limits': {} });
  await expectNamed('Ready', 'CpuLimitTooLow', 'slices.executor.resources.limits.cpu=2');
  await changeValues({ 'slices.executor.resources.limits.cpu': 2 });
  await expectRepaired('after-limit');
});

test("the quota on limits has no room for the Vault's pod", async () => {
  await expect
    .poll(() => house.shell(`kubectl -n alder get pods ${ENCLAVES} -o name`), PATIENTLY)
    .toMatch(/aggregator-warm[^]*hospital-warm/);
  await enforce([quota('alder', { 'limits.cpu': '1' })], 'exceeded quota');
  await deletePods(house.kubectl, 'alder', 'vault-hospital-0');
  await expectNamed('Ready', 'ObjectRefused', 'limited: limits.cpu=1');
  await house.kubectl.apply(quota('alder'));
  await expectRepaired('after-cpu-quota');
});

test('the quota on objects has no room for enclaves, and a waiting Task outlasts it', async () => {
  await enforce([quota('alder', { pods: '2' })], 'exceeded quota');
  await deleteEnclaves();
  await expectNamed('Ready', 'ObjectRefused', 'limited: pods=2');
  await ask('waiting');
  await expect
    .poll(() => house.shell('kubectl -n alder get slices -o jsonpath={..message}'), PATIENTLY)
    .toContain('limited: pods=2');
  await house.kubectl.apply(quota('alder'));
  await expectAnswer('waiting');
});

test('the mirror lacks the images', async () => {
  await enforce(mirror('empty.local'), 'empty.local');
  await deleteEnclaves();
  await expectNamed('Ready', 'ImageUnavailable', 'empty.local/scs-');
  await enforce(mirror(), MIRROR);
  await deleteEnclaves();
  await expectRepaired('after-mirror');
});

test("an injector mounts the enclaves' scratch volume", async () => {
  await enforce(injector('shipper', 'scratch'), 'shipper');
  await deleteEnclaves();
  await expectNamed('Ready', 'PodMutated', 'adds container shipper, which shares volume scratch');
  expect.soft(await house.shell('kubectl -n alder get events')).not.toMatch(/Created container:? shipper/);
  await changeValues({ 'podAnnotations.shipper': 'never' });
  await expectRepaired('after-injector');
});

test('another label becomes required', async () => {
  await house.kubectl.apply(...requiredLabel('site', ['alder']));
  await expectNamed('ManifestApplied', 'ObjectRefused', 'the label site is required');
  await changeValues({ 'commonLabels.site': 'north' });
  await expectRepaired('after-label');
  const unlabelled = "kubectl -n alder get pods,pvc,secrets -l 'app.kubernetes.io/managed-by=scs-agent,!site' -o name";
  await expect.poll(() => house.shell(unlabelled), PATIENTLY).toBe('');
});

test("another submitter's quota is full, and then its namespace is deleted", async () => {
  await house.kubectl.apply(quota('others', { [`count/tasks.${GROUP}`]: '0' }));
  await expectRepaired('beside-full');
  await house.kubectl('delete', 'namespace', 'others', '--timeout=5m');
  await expect.poll(async () => (await doctor('scs')).stdout, PATIENTLY).toContain('namespace/others');
  await expect
    .poll(() => assertAlerts(house, 'scs', 'alertname="NamespaceNotServed",submitter_namespace="others"', 1), PATIENTLY)
    .toBeUndefined();
  await expectRepaired('beside-deleted');
  // The new label must not reach the claim templates, which can't change.
  await helmMasters('--set=submitterNamespaces={analysts},commonLabels.site=north');
  await expect.poll(() => doctor('scs'), PATIENTLY).toMatchObject({ code: 0 });
  await expectRepaired('after-upgrade');
});
