/**
 * The entry point of an enterprise's agent (rule N10). It runs the Vaults and slices in its own
 * namespace and acts only on certified records.
 */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { KubeConfig } from '@kubernetes/client-node';
import { pino } from 'pino';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import { decodeGenesisFile } from '@scs/protocol/log';
import { type Slice, type Vault } from '@scs/protocol/resources';
import { bandSubjects } from '@scs/protocol/rules';
import {
  authoritiesFor,
  clientCredentials,
  createMasters,
  enterpriseIdentity,
  grpcClient,
  ownEnterprise,
  PolicyCache,
  Worker,
  type TlsFiles,
} from '@scs/proto';
import { guestAnnotations, reachMaster, realClock } from '@scs/runtime';
import { createCluster, type Cluster } from '../kube/client.ts';
import { createEventRecorder, type EventRecorder } from '../kube/events.ts';
import { startHealth, type Health } from '../kube/health.ts';
import { startInformer, type Informer } from '../kube/informer.ts';
import { inheriting } from '../kube/inherited.ts';
import * as kinds from '../kube/kinds.ts';
import { informerMetrics, queueMetrics } from '../kube/metrics.ts';
import type { OwnerReference, Pod } from '../kube/objects.ts';
import { probe, type Check } from '../kube/probe.ts';
import { createWorkQueue, type Requeue, type WorkQueue } from '../kube/work-queue.ts';
import { markVaultsUnknown } from './vaults/agent-stopped.ts';
import { AdmissionGuard } from './admission-guard.ts';
import { checkAgentKey, readAgentKey, ENTERPRISE_KEY_WARNING, type AgentKey } from './agent-key.ts';
import { readConfig, type AgentConfig } from './config.ts';
import { deregisterDeletedVaults } from './vaults/deleted-vaults.ts';
import { waitForMembership } from './membership.ts';
import { configUnder, readReleases, type Releases } from './releases.ts';
import { recoveriesOf } from './slices/recoveries.ts';
import { crashReporter } from './slices/crash-reports.ts';
import { SliceIndex } from './slices/slice-index.ts';
import { SLICE_LABEL, WORKER_PORT } from './slices/slice-objects.ts';
import { reconcileTask, SliceReconciler } from './slices/slice-reconciler.ts';
import { CertifiedTasks } from './tasks.ts';
import { vaultClients, vaultHealth } from './vaults/vault-health.ts';
import { publishVaultConditions } from './vaults/vault-metrics.ts';
import { vaultAddress } from './vaults/vault-objects.ts';
import { reconcileVault, type RegistrationFailure } from './vaults/vault-reconciler.ts';
import { isWarm, vaultOf } from './slices/warm-objects.ts';
import { loadOf } from './slices/warm-places.ts';
import { WarmPods } from './slices/warm-pods.ts';
import type { WorkerPort } from './slices/warm-workers.ts';

const log = pino({ name: 'agent', level: process.env['SCS_LOG_LEVEL'] ?? 'info' });
const DEPLOYMENT = { group: 'apps', version: 'v1', plural: 'deployments', kind: 'Deployment', namespaced: true };
const STUCK_MS = 120_000;
/** The queue key for removing registered Vaults whose objects were deleted. */
const DELETED_VAULTS_KEY = 'gone:vaults';
/** The queue key for checking that the masters accept the agent's key. */
const CHECK_AGENT_KEY = 'key:agent';
/** The queue key for learning whether the policy allows this release's enclaves by now. */
const CHECK_POLICY_KEY = 'policy:';
const CHECK_POLICY_EVERY_MS = 15_000;

/** Returns the queue key for a Vault's warm pods or, without a Vault, the aggregators'. */
const warmKey = (vault: string | undefined): string => `warm:${vault ?? ''}`;

interface AgentIdentity extends AgentKey {
  readonly genesis: Genesis;
  readonly digest: string;
  /** The SHA-256 of the genesis file and the TLS certificate, which say whom a pod trusts. */
  readonly trustDigest: string;
  readonly tls: TlsFiles;
}

/** Throws an Error that says which file is wrong. */
const loadIdentity = async (config: AgentConfig): Promise<AgentIdentity> => {
  const file = await readFile(config.genesisFile);
  const genesis = decodeGenesisFile(file);
  if (genesis.enclave.kind !== 'simulated' && !config.runtimeClass)
    throw new Error(
      'SCS_RUNTIME_CLASS is required unless the genesis says simulated: slices need a Kata runtime class (A2).',
    );
  const [certificatePem, keyPem] = await Promise.all([
    readFile(join(config.tlsFolder, 'tls.crt'), 'utf8'),
    readFile(join(config.tlsFolder, 'tls.key'), 'utf8'),
  ]);
  const tls = { certificatePem, keyPem };
  const key = await readAgentKey(genesis, config, ownEnterprise(tls));
  return {
    genesis,
    digest: genesisDigest(genesis),
    trustDigest: createHash('sha256').update(file).update(certificatePem).digest('hex'),
    ...key,
    tls,
  };
};

/** Connects to this enterprise's warm pods by IP address, because they have no DNS names. */
const workerAt =
  ({ genesis, address, tls }: AgentIdentity) =>
  (podIp: string): WorkerPort =>
    grpcClient(
      Worker,
      `${podIp.includes(':') ? `[${podIp}]` : podIp}:${WORKER_PORT}`,
      clientCredentials(tls, authoritiesFor(genesis, tls), enterpriseIdentity(address)),
      { 'grpc.ssl_target_name_override': 'worker', 'grpc.default_authority': 'worker', 'grpc.enable_http_proxy': 0 },
    );

/** Reports each failure at most once per `ms`, because an unreachable master is retried often. */
const throttled = (ms: number, report: (master: number, code: string) => void) => {
  const lastReportedAt = new Map<string, number>();
  return (master: number, code: string): void => {
    const key = `${master}/${code}`;
    if (Date.now() - (lastReportedAt.get(key) ?? 0) < ms) return;
    lastReportedAt.set(key, Date.now());
    report(master, code);
  };
};

interface Agent {
  readonly config: AgentConfig;
  readonly identity: AgentIdentity;
  readonly cluster: Cluster;
  /** The agent's own Deployment. */
  readonly owner: OwnerReference;
  readonly masters: ReturnType<typeof createMasters>;
  readonly releases: Releases;
  readonly policies: PolicyCache;
}

interface Informers {
  readonly vaults: Informer<Vault & Pod>;
  readonly slices: Informer<Slice & Pod>;
  readonly pods: Informer<Pod>;
  readonly sliceIndex: SliceIndex;
}

/**
 * Reads the configuration and the keys, and makes the clients of the cluster and of the masters.
 */
const connectAgent = async (): Promise<Agent> => {
  const settings = readConfig(process.env);
  const { initdataFile, runtimeClass } = settings;
  const forKata = initdataFile && { guest: guestAnnotations(await readFile(initdataFile), runtimeClass) };
  const identity = await loadIdentity(settings);
  const config = { ...settings, ...forKata, recoveries: recoveriesOf(identity.genesis) };
  const kubeConfig = new KubeConfig();
  kubeConfig.loadFromDefault();
  const client = createCluster(kubeConfig, { fieldManager: 'scs-agent', userAgent: 'scs-agent' });
  const cluster = inheriting(client, config.inherited);
  const deployment = await cluster.get({ kind: DEPLOYMENT, namespace: config.namespace, name: config.deployment });
  if (!deployment)
    throw new Error(
      `There is no Deployment ${config.deployment} in ${config.namespace}: set SCS_DEPLOYMENT to the agent's own.`,
    );
  const owner: OwnerReference = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    name: config.deployment,
    uid: deployment.metadata.uid!,
  };
  const masters = createMasters({
    addresses: config.masters,
    tls: identity.tls,
    genesis: identity.genesis,
    genesisDigest: identity.digest,
    reading: { vaults: [`${config.namespace}/*`] },
    onFault: throttled(30_000, (master, code) => log.warn({ master, code }, 'a master did not answer well')),
  });
  const releases = await readReleases(cluster, config, owner.uid, identity.genesis);
  const policies = new PolicyCache(identity.genesis, masters);
  // Without the masters' answer the agent goes by the genesis, until `CHECK_POLICY_KEY` has one.
  if (releases.length > 1) await policies.learnInForce().catch(() => undefined);
  return { config, identity, cluster, owner, masters, releases, policies };
};

/** Watches the agent's namespace, and queues the work that each change calls for. */
const startInformers = (
  { cluster, config, identity }: Agent,
  queue: WorkQueue<string>,
  registry: Health['registry'],
  tasksOfWarmPod: (pod: string) => readonly string[],
  signal: AbortSignal,
): Informers => {
  const watched = (kind: kinds.ResourceKind) => {
    const observer = informerMetrics(registry, kind.kind);
    return { cluster, kind, namespace: config.namespace, signal, logger: log, observer };
  };
  const vaults = startInformer<Vault & Pod>({
    ...watched(kinds.scpKind('Vault')),
    onChange: ({ object }) => {
      queue.add(`vault:${object.metadata.name}`);
      queue.add(warmKey(object.metadata.name));
    },
  });
  publishVaultConditions(registry, () => vaults.list());
  const sliceIndex = new SliceIndex();
  const slices = startInformer<Slice & Pod>({
    ...watched(kinds.scpKind('Slice')),
    onChange: (change) => {
      sliceIndex.update(change);
      queue.add(`slice:${change.object.metadata.name}`);
    },
  });
  const clientOf = vaultClients(identity);
  const reportCrashes = crashReporter({
    report: (vault, crash) =>
      clientOf(vaultAddress(config.namespace, vault)).reportIncident(crash, { timeoutMs: 5_000 }),
    clock: realClock,
    log,
    signal,
  });
  const pods = startInformer<Pod>({
    ...watched(kinds.Pod),
    labelSelector: 'app.kubernetes.io/part-of=symphony',
    onChange: ({ object, type }) => {
      void reportCrashes(object, type === 'deleted');
      const slice = object.metadata.labels?.[SLICE_LABEL];
      if (slice) queue.add(`slice:${slice}`);
      const { 'app.kubernetes.io/name': program, 'app.kubernetes.io/instance': vault } = object.metadata.labels ?? {};
      if (program === 'scs-vault' && vault !== undefined) queue.add(`vault:${vault}`);
      if (!isWarm(object)) return;
      for (const task of tasksOfWarmPod(object.metadata.name)) queue.add(`task:${task}`);
      queue.add(warmKey(vaultOf(object)));
    },
  });
  return { vaults, slices, pods, sliceIndex };
};

/** Builds the reconcilers of Vaults, slices and warm pods, and routes queue keys to them. */
const createReconcilers = (
  { config, identity, cluster, owner, masters, releases, policies }: Agent,
  { vaults, slices, pods, sliceIndex }: Informers,
  queue: WorkQueue<string>,
  events: EventRecorder,
  tasks: CertifiedTasks,
  aggregates: boolean,
): { warm: WarmPods; reconcile: (key: string, stop: AbortSignal) => Promise<Requeue | void> } => {
  const simulated = identity.genesis.enclave.kind === 'simulated';
  const refusals = new Map<string, RegistrationFailure>();
  /**
   * The settings of the release that a policy version allows. Undefined means the newest policy.
   */
  const configAt = (version: number | undefined): AgentConfig =>
    configUnder(releases, (version === undefined ? undefined : policies.of(version)) ?? policies.newest.policy);
  const subjectsOfBand = (band: number): number => bandSubjects(policies.newest.policy, band);
  const baseContext = { enterprise: identity.address, simulated, owner, now: Date.now, pods: () => pods.list() };
  const guard = new AdmissionGuard({
    ...baseContext,
    cluster,
    onRefusal: (diagnosis) => {
      log.warn(diagnosis, 'an enclave is not admitted');
      for (const { metadata } of vaults.list()) queue.add(`vault:${metadata.name}`);
    },
  });
  const shared = { ...baseContext, cluster: { ...cluster, create: guard.create, apply: guard.apply } };
  const warm: WarmPods = new WarmPods({
    ...shared,
    get config() {
      return configAt(undefined);
    },
    aggregates,
    trustDigest: identity.trustDigest,
    vaults: () => vaults.list(),
    line: (vault) =>
      tasks.queueFor(
        vault === undefined ? { enterprise: identity.address } : { vault: `${config.namespace}/${vault}` },
      ),
    subjectsOf: (vault) => {
      const band = vault === undefined ? undefined : vaults.get(config.namespace, vault)?.spec.sizeBand;
      return band === undefined ? undefined : subjectsOfBand(band);
    },
    loadOf: (task, vault) =>
      loadOf(tasks.get(task)?.record, vault && `${config.namespace}/${vault}`, policies.newest.policy),
    get executionMs() {
      return policies.newest.policy.windows.executionMs;
    },
    get patienceMs() {
      const { windows } = policies.newest.policy;
      return Math.min(windows.executionMs, windows.aggregatorReplaceMs) / 2;
    },
    onNews: (task) => void queue.add(`task:${task}`),
    connect: workerAt(identity),
    onChange: (vault) => void queue.add(warmKey(vault)),
    log,
  });
  const sliceContext = { ...shared, warm, config, configAt, events, tasks, subjectsOfBand, slices: sliceIndex };
  const sliceReconciler = new SliceReconciler(sliceContext);
  const vaultContext = {
    guard,
    cluster,
    masters,
    get config() {
      return configAt(undefined);
    },
    events,
    enterprise: identity,
    founders: identity.genesis.actors,
    genesisDigest: identity.digest,
    trustDigest: identity.trustDigest,
    simulated,
    sizeBands: identity.genesis.policy.fees.query.perSizeBand.length,
    now: Date.now,
    healthOf: vaultHealth(identity, log),
  };

  let running: AgentConfig | undefined;
  /** Switches to the release that the policy allows, and polls until that is this release. */
  const checkPolicy = async (): Promise<Requeue> => {
    await policies.learnInForce();
    if (running !== configAt(undefined)) {
      running = configAt(undefined);
      const { sidecar } = running.images;
      if (running === config) log.info({ sidecar }, "this release's enclaves run");
      else log.warn({ sidecar }, "the policy does not allow this release's enclaves yet, so the earlier ones run");
      for (const { metadata } of vaults.list())
        for (const kind of ['vault', 'warm']) queue.add(`${kind}:${metadata.name}`);
      queue.add(warmKey(undefined));
    }
    return running === config ? {} : { requeueAfterMs: CHECK_POLICY_EVERY_MS };
  };

  const reconcile = async (key: string, stop: AbortSignal): Promise<Requeue | void> => {
    const kind = key.slice(0, key.indexOf(':'));
    const name = key.slice(key.indexOf(':') + 1);
    if (kind === 'vault') {
      const vault = vaults.get(config.namespace, name);
      if (!vault || vault.metadata.deletionTimestamp) queue.add(DELETED_VAULTS_KEY);
      return vault && reconcileVault(vaultContext, vault, refusals, stop);
    }
    if (kind === 'slice') {
      const slice = slices.get(config.namespace, name);
      const version = slice && tasks.get(slice.spec.taskUid)?.record.policyVersion;
      if (version !== undefined) await policies.learn(version);
      return slice && sliceReconciler.reconcile(slice, stop);
    }
    if (kind === 'warm') return warm.reconcile(name || undefined, stop);
    if (key === DELETED_VAULTS_KEY) return deregisterDeletedVaults(vaultContext, stop);
    if (key === CHECK_AGENT_KEY) return checkAgentKey(identity, masters, (message) => log.warn(message), stop);
    if (key === CHECK_POLICY_KEY) return checkPolicy();
    // The remaining keys are `task:<uid>`.
    const task = tasks.get(name);
    if (!task) return;
    await policies.learn(task.record.policyVersion);
    await reconcileTask(sliceContext, task.record, stop);
    for (const slice of sliceIndex.of(name)) queue.add(`slice:${slice}`);
  };
  return { warm, reconcile };
};

const run = async (signal: AbortSignal): Promise<void> => {
  const agent = await connectAgent();
  const { config, identity, cluster, masters } = agent;
  const health = await startHealth({ port: config.healthPort, logger: log });
  let synced = false;
  health.require({ name: 'informers', ready: () => synced });
  const terms = await waitForMembership(
    { ...identity, namespace: config.namespace, masters, clock: realClock, log },
    signal,
  );
  const events = createEventRecorder({
    cluster,
    controller: 'scp.symphony.foundation/agent',
    instance: hostname(),
    logger: log,
  });
  const tasks = new CertifiedTasks(masters, Date.now);

  const queue: WorkQueue<string> = createWorkQueue<string>({
    concurrency: 8,
    observer: queueMetrics(health.registry, 'agent'),
    logger: log,
    reconcile: (key, stop) => reconcile(key, stop),
  });
  const informers: Informers = startInformers(agent, queue, health.registry, (pod) => warm.tasksOf(pod), signal);
  const { vaults, slices, pods } = informers;
  const { warm, reconcile } = createReconcilers(agent, informers, queue, events, tasks, terms.contributesCompute);

  health.watchLoop({ name: 'queue', lastProgressAt: () => queue.lastProgressAt(), maxAgeMs: STUCK_MS });
  for (const [name, informer] of Object.entries({ vaults, slices, pods }))
    health.watchLoop({ name, lastProgressAt: () => informer.lastProgressAt(), maxAgeMs: 10 * 60_000 });
  await Promise.all([vaults.hasSynced(), slices.hasSynced(), pods.hasSynced()]);
  synced = true;
  queue.add(DELETED_VAULTS_KEY);
  queue.add(CHECK_AGENT_KEY);
  if (agent.releases.length > 1) queue.add(CHECK_POLICY_KEY);
  queue.add(warmKey(undefined));
  if (identity.spends) log.warn(ENTERPRISE_KEY_WARNING);
  log.info(
    {
      enterprise: identity.address,
      namespace: config.namespace,
      genesis: identity.digest,
      simulated: identity.genesis.enclave.kind === 'simulated',
    },
    'the agent runs',
  );
  try {
    await tasks.follow((uid) => void queue.add(`task:${uid}`), signal, log);
  } finally {
    await queue.stop();
    const unmarked = await markVaultsUnknown(cluster, vaults.list(), Date.now());
    if (unmarked.length > 0) log.warn({ vaults: unmarked }, 'their status could not be set to Unknown');
  }
  await events.stop();
  masters.close();
  await health.close();
};

const runProbe = ([mode, ...authorities]: readonly string[]): Promise<void> => {
  const { masters } = readConfig(process.env);
  const checks = authorities.map((ca, i): Check => [`master ${i}`, () => reachMaster(masters[i]!, ca)]);
  return probe(mode, checks);
};

const abort = new AbortController();
process.once('SIGTERM', () => abort.abort());
process.once('SIGINT', () => abort.abort());
try {
  await (process.argv[2] === 'probe' ? runProbe(process.argv.slice(3)) : run(abort.signal));
} catch (cause) {
  if (!abort.signal.aborted) {
    log.fatal({ cause: cause instanceof Error ? cause.message : String(cause) }, 'the agent stops');
    process.exitCode = 1;
  }
}
process.exit();
