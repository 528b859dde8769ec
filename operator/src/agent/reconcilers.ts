/** Builds the reconcilers of Vaults, slices and warm pods, and routes queue keys to them. */
import type { Slice, Vault } from '@scs/protocol/resources';
import { bandSubjects } from '@scs/protocol/rules';
import type { EventRecorder } from '../kube/events.ts';
import type { Informer } from '../kube/informer.ts';
import type { Pod } from '../kube/objects.ts';
import type { Requeue, WorkQueue } from '../kube/work-queue.ts';
import { AdmissionGuard } from './admission-guard.ts';
import { checkAgentKey } from './agent-key.ts';
import type { CollateralKeeper } from './collateral.ts';
import type { AgentConfig } from './config.ts';
import { deregisterDeletedVaults } from './vaults/deleted-vaults.ts';
import { configUnder } from './releases.ts';
import type { SliceIndex } from './slices/slice-index.ts';
import { PodCounts } from './slices/pod-counts.ts';
import { reconcileTask, SliceReconciler, type SliceContext } from './slices/slice-reconciler.ts';
import type { StartChecks } from './slices/start-checks.ts';
import { createStartChecks } from './start-check-ports.ts';
import type { CertifiedTasks } from './tasks.ts';
import { vaultAddress } from './vaults/objects/vault-objects.ts';
import { vaultClients, vaultHealth } from './vaults/vault-health.ts';
import { reconcileVault, type RegistrationFailure, type VaultContext } from './vaults/vault-reconciler.ts';
import { loadOf } from './slices/warm-places.ts';
import { WarmPods } from './slices/warm-pods.ts';
import { isSimulated, log, workerAt, type Agent } from './connect.ts';

/** The queue key for removing registered Vaults whose objects were deleted. */
export const DELETED_VAULTS_KEY = 'gone:vaults';
/** The queue key for checking that the masters accept the agent's key. */
export const CHECK_AGENT_KEY = 'key:agent';
/** The queue key for learning whether the policy allows this release's enclaves by now. */
export const CHECK_POLICY_KEY = 'policy:';
const CHECK_POLICY_EVERY_MS = 15_000;

/** Returns the queue key for a Vault's warm pods or, without a Vault, the aggregators'. */
export const warmKey = (vault: string | undefined): string => `warm:${vault ?? ''}`;

export interface Informers {
  readonly vaults: Informer<Vault & Pod>;
  readonly slices: Informer<Slice & Pod>;
  readonly pods: Informer<Pod>;
  readonly sliceIndex: SliceIndex;
}

/** The parts of the running agent that its reconcilers share. */
interface RunningAgent extends Agent, Informers {
  readonly queue: WorkQueue<string>;
  readonly events: EventRecorder;
  readonly tasks: CertifiedTasks;
  readonly collateral: CollateralKeeper;
  /** Whether the enterprise contributes compute. */
  readonly aggregates: boolean;
}

/** The settings of the release that a policy version allows, or else the newest policy. */
const configAt = ({ releases, policies }: Agent, version?: number): AgentConfig => {
  const policy = version === undefined ? undefined : policies.of(version);
  return configUnder(releases, policy ?? policies.newest.policy);
};

const createGuard = ({ cluster, identity, pods, vaults, queue }: RunningAgent): AdmissionGuard =>
  new AdmissionGuard({
    cluster,
    simulated: isSimulated(identity),
    now: Date.now,
    pods: () => pods.list(),
    onRefusal: (diagnosis) => {
      log.warn(diagnosis, 'an enclave is not admitted');
      for (const { metadata } of vaults.list()) queue.add(`vault:${metadata.name}`);
    },
  });

type EnclaveContext = Pick<SliceContext, 'enterprise' | 'simulated' | 'owner' | 'now' | 'pods' | 'cluster'>;

/** Slices and warm pods share this context, whose cluster creates objects through the guard. */
const enclaveContextOf = ({ identity, owner, pods, cluster }: RunningAgent, guard: AdmissionGuard): EnclaveContext => ({
  enterprise: identity.address,
  simulated: isSimulated(identity),
  owner,
  now: Date.now,
  pods: () => pods.list(),
  cluster: { ...cluster, create: guard.create, apply: guard.apply },
});

const createWarmPods = (agent: RunningAgent, guard: AdmissionGuard, startChecks?: StartChecks): WarmPods => {
  const { identity, policies, vaults, tasks, queue } = agent;
  const { namespace } = agent.config;
  return new WarmPods({
    ...enclaveContextOf(agent, guard),
    get config() {
      return configAt(agent);
    },
    aggregates: agent.aggregates,
    trustDigest: identity.trustDigest,
    vaults: () => vaults.list(),
    line: (vault) =>
      tasks.queueFor(vault === undefined ? { enterprise: identity.address } : { vault: `${namespace}/${vault}` }),
    subjectsOf: (vault) => {
      const band = vault === undefined ? undefined : vaults.get(namespace, vault)?.spec.sizeBand;
      return band === undefined ? undefined : bandSubjects(policies.newest.policy, band);
    },
    loadOf: (task, vault) => loadOf(tasks.get(task)?.record, vault && `${namespace}/${vault}`, policies.newest.policy),
    get executionMs() {
      return policies.newest.policy.windows.executionMs;
    },
    get patienceMs() {
      const { windows } = policies.newest.policy;
      return Math.min(windows.executionMs, windows.aggregatorReplaceMs) / 2;
    },
    onNews: (task) => void queue.add(`task:${task}`),
    connect: workerAt(identity),
    startChecks,
    onChange: (vault) => void queue.add(warmKey(vault)),
    log,
  });
};

const createPodCounts = ({ identity, config, queue }: RunningAgent): PodCounts => {
  const clientOf = vaultClients(identity);
  return new PodCounts({
    ask: (vault, task) => clientOf(vaultAddress(config.namespace, vault)).sizeSlice({ task }, { timeoutMs: 30_000 }),
    onHelpers: ({ metadata }) => void queue.add(`slice:${metadata.name}`),
    log,
  });
};

const sliceContextOf = (
  agent: RunningAgent,
  guard: AdmissionGuard,
  warm: WarmPods,
  podCounts: PodCounts,
): SliceContext => ({
  ...enclaveContextOf(agent, guard),
  warm,
  podCounts,
  config: agent.config,
  configAt: (version) => configAt(agent, version),
  events: agent.events,
  tasks: agent.tasks,
  subjectsOfBand: (band) => bandSubjects(agent.policies.newest.policy, band),
  slices: agent.sliceIndex,
});

const vaultContextOf = (agent: RunningAgent, guard: AdmissionGuard, startChecks?: StartChecks): VaultContext => {
  const { cluster, masters, events, identity } = agent;
  return {
    guard,
    startChecks,
    cluster,
    masters,
    get config() {
      return { ...configAt(agent), installedImage: agent.releases[0].identity };
    },
    events,
    enterprise: identity,
    founders: identity.genesis.actors,
    genesisDigest: identity.digest,
    trustDigest: identity.trustDigest,
    simulated: isSimulated(identity),
    sizeBands: identity.genesis.policy.fees.query.perSizeBand.length,
    get actorShareBasisPoints() {
      return agent.policies.newest.policy.privacy.actorShareBasisPoints;
    },
    now: Date.now,
    healthOf: vaultHealth(identity, log),
  };
};

export class Reconcilers {
  readonly warm: WarmPods;
  readonly #agent: RunningAgent;
  readonly #podCounts: PodCounts;
  readonly #startChecks: StartChecks | undefined;
  readonly #sliceContext: SliceContext;
  readonly #sliceReconciler: SliceReconciler;
  readonly #vaultContext: VaultContext;
  readonly #refusals = new Map<string, RegistrationFailure>();
  /** The settings of the release that the policy allowed at the last check. */
  #allowedConfig: AgentConfig | undefined;

  constructor(agent: RunningAgent) {
    const guard = createGuard(agent);
    this.#agent = agent;
    this.#startChecks = isSimulated(agent.identity)
      ? undefined
      : createStartChecks(agent, agent.collateral, (vault) => void agent.queue.add(`vault:${vault}`));
    this.warm = createWarmPods(agent, guard, this.#startChecks);
    this.#podCounts = createPodCounts(agent);
    this.#sliceContext = sliceContextOf(agent, guard, this.warm, this.#podCounts);
    this.#sliceReconciler = new SliceReconciler(this.#sliceContext);
    this.#vaultContext = vaultContextOf(agent, guard, this.#startChecks);
  }

  /** Does the work of a queue key, which has the form `<kind>:<name>`. */
  async reconcile(key: string, stop: AbortSignal): Promise<Requeue | void> {
    const { identity, masters } = this.#agent;
    const kind = key.slice(0, key.indexOf(':'));
    const name = key.slice(key.indexOf(':') + 1);
    if (kind === 'vault') return this.#reconcileVault(name, stop);
    if (kind === 'slice') return this.#reconcileSlice(name, stop);
    if (kind === 'warm') return this.warm.reconcile(name || undefined, stop);
    if (key === DELETED_VAULTS_KEY) return deregisterDeletedVaults(this.#vaultContext, stop);
    if (key === CHECK_AGENT_KEY) return checkAgentKey(identity, masters, (message) => log.warn(message), stop);
    if (key === CHECK_POLICY_KEY) return this.#checkPolicy();
    // The remaining keys are `task:<uid>`.
    return this.#reconcileTask(name, stop);
  }

  async #reconcileVault(name: string, stop: AbortSignal): Promise<Requeue | void> {
    const { vaults, config, queue } = this.#agent;
    const vault = vaults.get(config.namespace, name);
    if (!vault || vault.metadata.deletionTimestamp) queue.add(DELETED_VAULTS_KEY);
    if (!vault) this.#startChecks?.forget(name);
    return vault && reconcileVault(this.#vaultContext, vault, this.#refusals, stop);
  }

  async #reconcileSlice(name: string, stop: AbortSignal): Promise<Requeue | undefined> {
    const { slices, config, tasks, policies } = this.#agent;
    const slice = slices.get(config.namespace, name);
    if (!slice) {
      this.#podCounts.forget(name);
      return undefined;
    }
    const version = tasks.get(slice.spec.taskUid)?.record.policyVersion;
    if (version !== undefined) await policies.learn(version);
    return this.#sliceReconciler.reconcile(slice, stop);
  }

  async #reconcileTask(uid: string, stop: AbortSignal): Promise<void> {
    const { tasks, policies, sliceIndex, queue } = this.#agent;
    const task = tasks.get(uid);
    if (!task) return;
    await policies.learn(task.record.policyVersion);
    await reconcileTask(this.#sliceContext, task.record, stop);
    for (const slice of sliceIndex.of(uid)) queue.add(`slice:${slice}`);
  }

  /** Switches to the release that the policy allows, and polls until that is this release. */
  async #checkPolicy(): Promise<Requeue> {
    const { policies, config, vaults, queue } = this.#agent;
    await policies.learnInForce();
    const allowed = configAt(this.#agent);
    if (allowed !== this.#allowedConfig) {
      this.#allowedConfig = allowed;
      const { sidecar } = allowed.images;
      if (allowed === config) log.info({ sidecar }, "this release's enclaves run");
      else log.warn({ sidecar }, "the policy does not allow this release's enclaves yet, so the earlier ones run");
      for (const { metadata } of vaults.list()) {
        queue.add(`vault:${metadata.name}`);
        queue.add(warmKey(metadata.name));
      }
      queue.add(warmKey(undefined));
    }
    return allowed === config ? {} : { requeueAfterMs: CHECK_POLICY_EVERY_MS };
  }
}
