/**
 * The entry point of an enterprise's agent (rule N10). It runs the Vaults and slices in its own
 * namespace and acts only on certified records.
 */
import { hostname } from 'node:os';
import type { Slice, Vault } from '@scs/protocol/resources';
import { CollateralFetcher, machinesNamedIn } from '@scs/proto';
import { reachMaster, realClock } from '@scs/runtime';
import { expiryWarning, publishCertificateExpiry } from '../kube/certificate-expiry.ts';
import { createEventRecorder, type EventRecorder } from '../kube/events.ts';
import { startHealth, type Health } from '../kube/health.ts';
import { startInformer } from '../kube/informer.ts';
import * as kinds from '../kube/kinds.ts';
import { informerMetrics, queueMetrics } from '../kube/metrics.ts';
import type { Pod } from '../kube/objects.ts';
import { probe, type Check } from '../kube/probe.ts';
import { createWorkQueue, type WorkQueue } from '../kube/work-queue.ts';
import { markVaultsUnknown } from './vaults/unknown-status.ts';
import { CollateralKeeper } from './collateral.ts';
import { readConfig } from './config.ts';
import { waitForMembership } from './membership.ts';
import { crashReporter } from './slices/crash-reports.ts';
import { SliceIndex } from './slices/slice-index.ts';
import { SLICE_LABEL } from './slices/slice-objects.ts';
import { CertifiedTasks } from './tasks.ts';
import { vaultClients } from './vaults/vault-health.ts';
import { publishVaultConditions } from './vaults/vault-metrics.ts';
import { vaultAddress } from './vaults/objects/vault-objects.ts';
import { isWarm, vaultOf } from './slices/warm-objects.ts';
import { connectAgent, isSimulated, log, type Agent } from './connect.ts';
import {
  CHECK_AGENT_KEY,
  CHECK_POLICY_KEY,
  DELETED_VAULTS_KEY,
  Reconcilers,
  warmKey,
  type Informers,
} from './reconcilers.ts';

const STUCK_MS = 120_000;
/** Kubernetes keeps an event for an hour. */
const WARN_AGAIN_MS = 20 * 60_000;

/** `doctor` reads no Secret, so it learns of the certificate's expiry from this event. */
const watchCertificate = ({ config, identity }: Agent, events: EventRecorder): void => {
  const regarding = { apiVersion: 'v1', kind: 'Pod', metadata: { name: hostname(), namespace: config.namespace } };
  const check = (): void => {
    const note = expiryWarning(identity.tls, Date.now());
    if (note) events.record({ regarding, type: 'Warning', reason: 'CertificateExpiring', action: 'Check', note });
  };
  check();
  setInterval(check, WARN_AGAIN_MS).unref();
};

/** Watches the agent's namespace, and queues the work that each change calls for. */
const startInformers = (
  { cluster, config, identity, collateral }: Agent & { readonly collateral: CollateralKeeper },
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
      collateral.learn(machinesNamedIn(change.object.status?.message ?? ''));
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

const keeperOf = ({ cluster, config, identity, policies }: Agent, registry: Health['registry']): CollateralKeeper => {
  const fetcher = config.renewal && new CollateralFetcher(config.renewal);
  const { enclave } = identity.genesis;
  const roots = enclave.kind === 'hardware' ? enclave.roots : [];
  return new CollateralKeeper({
    cluster,
    namespace: config.namespace,
    roots,
    fetcher,
    minimumEvaluation: async () => {
      // The files must be renewed while the masters are away, too.
      await policies.learnInForce().catch(() => undefined);
      return policies.newest.policy.enclave.tdx?.minimumEvaluation;
    },
    registry,
    clock: realClock,
    log,
  });
};

const run = async (signal: AbortSignal): Promise<void> => {
  const agent = await connectAgent();
  const { config, identity, cluster, masters } = agent;
  const health = await startHealth({ port: config.healthPort, logger: log });
  publishCertificateExpiry(health.registry, identity.tls, Date.now);
  let synced = false;
  health.require({ name: 'informers', ready: () => synced });
  const collateral = keeperOf(agent, health.registry);
  if (!isSimulated(identity)) void collateral.run(signal);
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
  watchCertificate(agent, events);
  const tasks = new CertifiedTasks(masters, Date.now);

  const queue: WorkQueue<string> = createWorkQueue<string>({
    concurrency: 8,
    observer: queueMetrics(health.registry, 'agent'),
    logger: log,
    reconcile: (key, stop) => reconcilers.reconcile(key, stop),
  });
  const tasksOfWarmPod = (pod: string): readonly string[] => reconcilers.warm.tasksOf(pod);
  const informers = startInformers({ ...agent, collateral }, queue, health.registry, tasksOfWarmPod, signal);
  const { vaults, slices, pods } = informers;
  const aggregates = terms.contributesCompute;
  const reconcilers: Reconcilers = new Reconcilers({
    ...agent,
    ...informers,
    queue,
    events,
    tasks,
    aggregates,
    collateral,
  });

  health.watchLoop({ name: 'queue', lastProgressAt: () => queue.lastProgressAt(), maxAgeMs: STUCK_MS });
  for (const [name, informer] of Object.entries({ vaults, slices, pods }))
    health.watchLoop({ name, lastProgressAt: () => informer.lastProgressAt(), maxAgeMs: 10 * 60_000 });
  await Promise.all([vaults.hasSynced(), slices.hasSynced(), pods.hasSynced()]);
  synced = true;
  queue.add(DELETED_VAULTS_KEY);
  queue.add(CHECK_AGENT_KEY);
  if (agent.releases.length > 1) queue.add(CHECK_POLICY_KEY);
  queue.add(warmKey(undefined));
  log.info(
    {
      enterprise: identity.address,
      namespace: config.namespace,
      genesis: identity.digest,
      simulated: isSimulated(identity),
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
