/**
 * The steps that the demo narrates and the e2e tests assert. `setUp` installs a whole group on a
 * cluster: three masters, a devnet, and three enterprises with a Vault each. The functions from
 * `example` on submit tasks to that group and follow them.
 */
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import * as kinds from '@scs/operator/internal/kube/kinds.ts';
import type { Pod } from '@scs/operator/internal/kube/objects.ts';
import type { Task, TaskState, TaskStatus } from '@scs/protocol/resources';
import { defaultName } from '../scripts/testing/cluster-folders.ts';
import { isRunning, kubeconfigPath } from '../cluster/cluster.ts';
import { kubectlOf, type Kubectl } from '../cluster/kubectl.ts';
import type { UnpackedImage } from '../images/oci/build-image.ts';
import type { RunResult } from '../scripts/host/run.ts';
import { step } from '../scripts/host/progress.ts';
import { buildImages, embeddedCluster, IMAGES, type BuiltImages, type ClusterUnderTest } from './cluster-under-test.ts';
import { enterprises, prepareData, type DemoData, type Enterprise } from './data.ts';
import { repository } from './folders.ts';
import { compileContracts, demoFiles, installPlugin, makeGroup, type DemoGroup, type GroupFiles } from './group.ts';
import { objectReaderFor } from './object-reader.ts';
import { assertOnlyDemo, assertOnlyDemoVaults } from './ownership.ts';
import { installSigner } from './signer.ts';
import { bondStakes, stakesRead } from './stakes.ts';
import {
  applySecrets,
  diagnose,
  installEnterprise,
  installMasters,
  loadRecords,
  openSystem,
  submitterNamespaces,
  SYSTEM,
  until,
  vaultManifest,
  waitForPod,
  waitForVault,
  type Images,
  type DemoSystem,
} from './system.ts';

/**
 * The settings that differ between scenarios: the group's files, its Vault manifests and their
 * records.
 */
export interface ScenarioScript<Data> {
  /** A description that is shown while the records are prepared. */
  readonly records: string;
  readonly prepare: () => Promise<Data>;
  readonly files: GroupFiles;
  /** Additional Helm arguments for each enterprise. */
  readonly enterpriseValues: readonly string[];
  /** Additional Helm arguments for the masters. */
  readonly masterValues?: readonly string[];
  /** Called when the cluster is ready for the charts. */
  readonly beforeInstall?: () => void;
  /** Images that no pod of the scenario runs. They are neither built nor loaded. */
  readonly unusedImages?: readonly string[];
  /** Leaves `installPlugin` to the caller, because that build takes long. */
  readonly withoutPlugin?: boolean;
  /** Gives the roastery a signer, which answers its unsigned Tasks. */
  readonly withSigner?: boolean;
  /** The embedded cluster's name, if it is not the demo's. */
  readonly clusterName?: string;
  /** Returns the YAML of the Vault and of the objects that it needs to start. */
  readonly manifest: (group: DemoGroup, enterprise: Enterprise) => string;
  readonly load: (kubectl: DemoSystem['kubectl'], enterprise: Enterprise, data: Data) => Promise<void>;
}
export const demoScript: ScenarioScript<DemoData> = {
  records: 'records: The Complete Journey, 1,469,307 grocery transactions, split over three Vaults',
  prepare: prepareData,
  files: demoFiles,
  enterpriseValues: [],
  manifest: vaultManifest,
  load: loadRecords,
};

/** Helm arguments with which each task gets pods of its own, named after it. */
export const COLD = ['--set', 'slices.warm.least=0'];

export interface DemoScenario<Data = DemoData> extends DemoSystem {
  readonly cluster: ClusterUnderTest;
  readonly data: Data;
  readonly images: Images;
  /** The kubeconfig of each submitter. */
  readonly as: Readonly<Record<'roastery' | 'stranger', string>>;
}
export const ESCROW = '200';

/** The work that runs beside the installation. Each step awaits only the parts that it needs. */
interface Preparations<Data> {
  readonly group: Promise<DemoGroup>;
  readonly data: Promise<Data>;
}

/** A cluster that is ready for Helm: it has the namespaces, Secrets and the masters' images. */
interface PreparedCluster {
  readonly cluster: ClusterUnderTest;
  readonly group: DemoGroup;
  readonly otherImagesLoaded: Promise<void>;
}

/**
 * Sets everything up until a submitter can submit. Without a `userCluster`, it starts the embedded
 * one. That replaces the demo that ran there before, and throws first if it would remove something else.
 */
export const setUp = async <Data>(
  name: string,
  userCluster: ClusterUnderTest | undefined,
  script: ScenarioScript<Data>,
): Promise<DemoScenario<Data>> => {
  if (!userCluster && script.clusterName === undefined) await assertReplaceable();

  // Each step starts as soon as it can, to keep all cores busy.
  const startingCluster = userCluster ?? embeddedCluster(true, script.clusterName);
  const buildingImages = step('building the images, without Docker', () =>
    buildImages(script.unusedImages, script.withSigner),
  );
  const preparations = startPreparations(name, script, buildingImages);
  const installWhenReady = async (): Promise<DemoScenario<Data>> => {
    const [cluster, { images }] = await Promise.all([startingCluster, buildingImages]);
    const prepared = await prepareCluster(cluster, images, preparations.group);
    script.beforeInstall?.();
    const [installed] = await Promise.all([install(prepared, script, preparations), prepared.otherImagesLoaded]);
    return installed;
  };
  const installing = installWhenReady();
  const buildingPlugin = script.withoutPlugin ? undefined : step('the plugin', () => installPlugin(name));

  // The work beside the installation is awaited too, so that its failure ends the set-up at once.
  const [scenario] = await Promise.all([installing, preparations.data, buildingPlugin]);
  return scenario;
};

const startPreparations = <Data>(
  name: string,
  script: ScenarioScript<Data>,
  buildingImages: Promise<BuiltImages>,
): Preparations<Data> => {
  // The genesis must allow the measurement of the sidecar's image.
  const group = buildingImages.then(({ measurement }) =>
    step('kubectl symphony group new: keys, genesis, Secrets and values', () =>
      makeGroup(name, measurement, true, script.files),
    ),
  );
  return { group, data: step(script.records, script.prepare) };
};

const isForMasters = ({ ref }: UnpackedImage): boolean => ref === IMAGES.master || ref === IMAGES.devnet;

const prepareCluster = async (
  cluster: ClusterUnderTest,
  images: readonly UnpackedImage[],
  makingGroup: Promise<DemoGroup>,
): Promise<PreparedCluster> => {
  await Promise.all([
    step("the masters' images into the cluster", () => cluster.load(images.filter(isForMasters))),
    makingGroup.then((group) => openNamespaces(cluster, group)),
  ]);
  const otherImages = images.filter((image) => !isForMasters(image));
  const otherImagesLoaded = step('the other images into the cluster', () => cluster.load(otherImages));
  return { cluster, group: await makingGroup, otherImagesLoaded };
};

const assertReplaceable = async (): Promise<void> => {
  if (!isRunning(defaultName)) return;
  const kubectl = await kubectlOf(kubeconfigPath());
  await assertOnlyDemo(kubectl);
  await assertOnlyDemoVaults(kubectl);
};

const openNamespaces = (cluster: ClusterUnderTest, group: DemoGroup): Promise<void> =>
  step('namespaces and Secrets', async () => {
    await applySecrets(await kubectlOf(cluster.kubeconfig), group, SYSTEM, ...enterprises);
    await cluster.admitPods([SYSTEM, ...enterprises, 'roastery']);
  });

/** Installs the masters' chart, and then all else side by side. */
const install = async <Data>(
  prepared: PreparedCluster,
  script: ScenarioScript<Data>,
  { data }: Preparations<Data>,
): Promise<DemoScenario<Data>> => {
  const { cluster, group } = prepared;
  const { kubeconfig } = cluster;
  const kubectl = await kubectlOf(kubeconfig);
  await installMastersChart(prepared, script.masterValues);
  const opening = waitForPod(kubectl, SYSTEM, 'scs-devnet-0').then(() => openSystem(kubeconfig, group));
  try {
    const [system] = await Promise.all([
      publishContractsAndFund(group, opening),
      step('masters agree, and refuse a forged submitter', () => opening.then(mastersReady)),
      openEnterprises(kubectl, prepared, script, data),
      script.withSigner ? openSigner(kubectl, prepared) : undefined,
    ]);
    await step('Vaults register with the masters', () => vaultsReady(system));
    await step('the masters read the stakes', () => stakesRead(system));
    return { ...system, cluster, data: await data, images: cluster.images, as: await submittersOf(cluster) };
  } catch (cause) {
    process.stderr.write(`${await diagnose(kubeconfig)}\n`);
    opening.then(({ stop }) => stop()).catch(() => undefined);
    throw cause;
  }
};

const installMastersChart = ({ cluster, group }: PreparedCluster, values: readonly string[] = []): Promise<void> =>
  step('helm install scs: three masters, admission policies, the embedded devnet (not Aptos)', () =>
    installMasters(cluster.kubeconfig, group, cluster.images, [
      ...cluster.values,
      ...(cluster.masterValues ?? []),
      ...values,
    ]),
  );

const publishContractsAndFund = (group: DemoGroup, opening: Promise<DemoSystem>): Promise<DemoSystem> =>
  step('publishing the contracts, then stakes and deposits', async () => {
    const [system] = await Promise.all([opening, compileContracts(group)]);
    await group.symphony('group', 'publish', '--release', group.folder, '--chain-url', `${system.chainUrl}/v1`);
    await Promise.all([bondStakes(system), fundAll(system)]);
    return system;
  });

const openEnterprises = <Data>(
  kubectl: Kubectl,
  { cluster, group, otherImagesLoaded }: PreparedCluster,
  script: ScenarioScript<Data>,
  data: Promise<Data>,
): Promise<void> => {
  const openEnterprise = async (enterprise: Enterprise): Promise<void> => {
    const values = [...cluster.enterpriseValues, ...script.enterpriseValues];
    await installEnterprise(kubectl.kubeconfig, group, cluster.images, enterprise, values);
    await kubectl.applyText(script.manifest(group, enterprise));
    await waitForVault(kubectl, enterprise);
    await script.load(kubectl, enterprise, await data);
  };
  return step('opening three Vaults: helm install scs-enterprise, records and consents', async () => {
    await otherImagesLoaded;
    await Promise.all(enterprises.map(openEnterprise));
  });
};

const openSigner = (kubectl: Kubectl, prepared: PreparedCluster): Promise<void> =>
  step("helm install scs-signer: the roastery's key, limits and admission policy", async () => {
    await prepared.otherImagesLoaded;
    await installSigner(kubectl, prepared.group, prepared.cluster);
  });

export const submittersOf = async (cluster: ClusterUnderTest): Promise<DemoScenario['as']> => ({
  roastery: await cluster.userKubeconfig('roastery'),
  stranger: await cluster.userKubeconfig('stranger'),
});

export const fundAll = async ({ group, chainUrl }: DemoSystem): Promise<void> => {
  for (const submitter of submitterNamespaces) {
    const keys = group.keys(`submitter-${submitter}`);
    await group.symphony('account', 'deposit', ESCROW, '--keys', keys, '--chain-url', `${chainUrl}/v1`);
  }
};

const MASTER_SELECTOR = 'app.kubernetes.io/name=scs-master';
export const mastersReady = ({ kubectl }: Pick<DemoSystem, 'kubectl'>): Promise<unknown> =>
  kubectl('wait', '-n', SYSTEM, 'pod', '-l', MASTER_SELECTOR, '--for=condition=Ready', '--timeout=300s');

const vaultsReady = ({ kubectl }: DemoSystem): Promise<unknown> =>
  Promise.all(
    enterprises.map((name) =>
      kubectl('wait', '-n', name, 'vaults.scp.symphony.foundation/shoppers', '--for=condition=Ready', '--timeout=300s'),
    ),
  );

const readTask = (path: string): TaskManifest => parse(readFileSync(join(repository, path), 'utf8')) as TaskManifest;

export const example = (file: string): TaskManifest => readTask(join('examples', file));

/**
 * Loads the campaign's count as a `spec.query`, with optional changes. The plugin would refuse a
 * faulty Task of SQL before the masters see it.
 */
export const campaign = (change?: (spec: TaskManifest['spec']) => void): TaskManifest => {
  const manifest = readTask('cli/src/testing/query-task.yaml');
  if (!change) return manifest;
  // Tests that change the Task also stop Vaults, and continue without them.
  manifest.spec.coordination = { quorum: 2 };
  change(manifest.spec);
  return manifest;
};

export interface TaskManifest {
  readonly metadata: { name: string; namespace: string };
  readonly spec: {
    submitter?: string;
    usage: string;
    maxFee: string;
    query: {
      domain: string;
      where: { attribute: string; in?: string[]; from?: string; until?: string }[];
      groupBy?: string;
      measures?: { kind: 'sum' | 'mean' | 'quantile'; attribute: string; clipAt?: number; rank?: string }[];
    };
    privacy: { epsilon: string; minimumResultCardinality: number };
    coordination?: { quorum: number | 'all' };
    deadlineSeconds?: number;
  };
}

type Submitter = 'roastery' | 'stranger';
type SubmitterAccess = Pick<DemoScenario, 'group' | 'as'>;

/** Writes the manifest of task `name` and returns its path. */
export const manifestFile = async (
  scenario: Pick<DemoScenario, 'group'>,
  name: string,
  manifest: TaskManifest,
): Promise<string> => {
  const file = join(scenario.group.folder, `task-${name}.yaml`);
  await writeFile(file, stringify({ ...manifest, metadata: { ...manifest.metadata, name } }));
  return file;
};

/** Signs and creates a Task. Resolves with the plugin's exit code and both streams. */
export const submit = async (
  scenario: SubmitterAccess,
  name: string,
  manifest: TaskManifest,
  submitter: Submitter = 'roastery',
): Promise<RunResult> => {
  const file = await manifestFile(scenario, name, manifest);
  const keys = scenario.group.keys(`submitter-${submitter}`);
  return scenario.group.symphonyAs(scenario.as[submitter], 'submit', '-f', file, '--keys', keys);
};

/** Returns the signed manifest, as text for kubectl apply. */
export const signedManifest = async (
  scenario: SubmitterAccess,
  name: string,
  manifest: TaskManifest,
  submitter: Submitter = 'roastery',
): Promise<string> => {
  const file = await manifestFile(scenario, name, manifest);
  return scenario.group.symphony('sign', '-f', file, '--keys', scenario.group.keys(`submitter-${submitter}`));
};

const FINAL_STATES = new Set<string | undefined>(['completed', 'rejected', 'timed_out']);
const hasEnded = (task: Task | undefined): boolean => FINAL_STATES.has(task?.status?.state);

/** Waits until a task has reached `state` or has ended. */
export const followTo = (
  scenario: Pick<DemoSystem, 'tasks'>,
  name: string,
  state: TaskState,
  timeoutMs: number,
): Promise<Task> =>
  until(`task ${name} to be ${state}`, timeoutMs, async () => {
    const task = scenario.tasks.get('roastery', name);
    if (hasEnded(task)) return task;
    const hasReached = task?.status?.history?.some((entry) => entry.state === state);
    return hasReached ? task : undefined;
  });

/** Follows a task to its end, and calls `onChange` once per transition. */
export const followToEnd = async (
  scenario: DemoSystem,
  name: string,
  timeoutMs: number,
  onChange: (entry: NonNullable<TaskStatus['history']>[number]) => void = () => undefined,
  namespace = 'roastery',
): Promise<Task> => {
  let seen = 0;
  return until(`task ${name} to end`, timeoutMs, async () => {
    const task = scenario.tasks.get(namespace, name);
    for (const entry of task?.status?.history?.slice(seen) ?? []) {
      seen += 1;
      onChange(entry);
    }
    return hasEnded(task) ? task : undefined;
  });
};

export interface ObservedPod {
  readonly namespace: string;
  readonly name: string;
  readonly role: string;
  readonly containers: readonly string[];
}
/** Lists the current pods of slices. A reader of receipts is left out: it stays with its Vault. */
export const slicePods = async ({ kubectl }: DemoSystem): Promise<ObservedPod[]> => {
  const { items } = await objectReaderFor(kubectl).list<Pod>(kinds.Pod, {
    labelSelector: 'app.kubernetes.io/name=scs-slice,app.kubernetes.io/component!=reader',
  });
  return items.map(({ metadata, spec }) => ({
    namespace: metadata.namespace ?? '',
    name: metadata.name,
    role: metadata.labels?.['app.kubernetes.io/component'] ?? '',
    containers: [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].map((c) => c.name),
  }));
};
