/**
 * The system as processes of this machine: three masters and three agents as shipped, the devnet,
 * and this process for Vaults and sidecars.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createMasters, enterpriseIdentity, type MastersPort } from '@scs/proto';
import { startInformer, type Informer } from '@scs/operator/internal/kube/informer.ts';
import * as kinds from '@scs/operator/internal/kube/kinds.ts';
import type { Pod } from '@scs/operator/internal/kube/objects.ts';
import { enterprises } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { until } from '../../cluster/api.ts';
import {
  isAlive,
  logTail,
  recordedProcesses,
  startDaemon,
  stopProcess,
  type ProcessRecord,
} from '../../cluster/daemon.ts';
import { cachedProgram } from '../../demo/bundles.ts';
import { freePorts } from '../../cluster/ports.ts';
import { step } from '../../scripts/host/progress.ts';
import { repository } from '../../demo/folders.ts';
import { startBenchCluster, SYSTEM, type BenchCluster } from './cluster.ts';
import { settleBenchChain } from './chain.ts';
import { BenchEnterprise } from './enterprise.ts';
import { makeBenchGroup, shopsOf, SUBMITTER, type BenchGroup, type GroupShape } from './group.ts';
import { playWarmPods, vaultObject, WARM_PODS } from './warm-pods.ts';
import { slowLinkTo } from './slow-link.ts';

const TASK_LABEL = 'scp.symphony.foundation/task-uid';
const ROLE_LABEL = 'app.kubernetes.io/component';
const READY_MS = 120_000;

export interface BenchSystem extends BenchCluster {
  readonly group: BenchGroup;
  readonly chainUrl: string;
  readonly enterprises: readonly BenchEnterprise[];
  /** Everything that works for the system, by name; `harness` is this process. */
  readonly processes: () => readonly { readonly name: string; readonly pid: number }[];
  /** Throws with the end of its log if a master, an agent or the devnet has exited. */
  readonly mustLive: () => void;
}

interface Ports {
  readonly chain: number;
  readonly peers: readonly number[];
  readonly public: readonly number[];
  readonly health: readonly number[];
}
const choosePorts = async (): Promise<Ports> => {
  const ports = await freePorts(10);
  return {
    chain: ports[0]!,
    peers: ports.slice(1, 4),
    public: ports.slice(4, 7),
    health: ports.slice(7, 10),
  };
};
const local = (ports: readonly number[]): string => ports.map((port) => `127.0.0.1:${port}`).join(',');

/** The program of an image, in one file. */
const bundled = async (folder: string, image: string): Promise<string> => {
  const file = join(folder, `${image}.mjs`);
  writeFileSync(file, await cachedProgram(image));
  return file;
};
const baseEnv = (): NodeJS.ProcessEnv => ({
  PATH: process.env['PATH'],
  HOME: process.env['HOME'],
  NODE_ENV: 'production',
});

/** The state that the steps of the start share. */
interface Setup {
  readonly base: BenchCluster;
  readonly group: BenchGroup;
  readonly ports: Ports;
  /** The clusters of the masters that don't run in `base`, by master. */
  readonly otherClusters: Map<number, BenchCluster>;
  /** The ports at which the masters reach each other. */
  readonly peerPorts: number[];
  /** Each step adds the processes that it starts, so that a failed start can stop them. */
  readonly daemons: ProcessRecord[];
  /** Aborts when the system stops. */
  readonly signal: AbortSignal;
}

const startMaster = (
  { base, group, ports, otherClusters, peerPorts }: Setup,
  program: string,
  index: number,
): Promise<ProcessRecord> =>
  startDaemon(
    base.plane.folder,
    {
      name: `master-${index}`,
      command: process.execPath,
      args: [program],
      env: {
        ...baseEnv(),
        // To look inside: SCS_BENCH_NODE_OPTIONS='--cpu-prof --cpu-prof-dir=...' writes a profile
        // of each master and agent.
        NODE_OPTIONS: process.env['SCS_BENCH_NODE_OPTIONS'] ?? '',
        KUBECONFIG: (otherClusters.get(index) ?? base).asServiceAccount(SYSTEM, `scs-master-${index}`),
        SCS_MASTER_INDEX: String(index),
        SCS_GENESIS: group.genesisFile,
        SCS_KEYS: group.masterKeys(index),
        SCS_TLS: group.masterKeys(index),
        SCS_DATA: join(base.plane.folder, `data-${index}`),
        SCS_PEERS: local(peerPorts),
        SCS_CHAIN_URL: `http://127.0.0.1:${ports.chain}/v1`,
        SCS_NAMESPACES: otherClusters.has(index) ? '' : SUBMITTER,
        SCS_NAMESPACE: SYSTEM,
        SCS_PEERS_LISTEN: `127.0.0.1:${ports.peers[index]}`,
        SCS_LISTEN: `127.0.0.1:${ports.public[index]}`,
        SCS_HEALTH_LISTEN: `127.0.0.1:${ports.health[index]}`,
        SCS_LOG_LEVEL: process.env['SCS_LOG_LEVEL'] ?? 'warn',
      },
    },
    true,
  );

const startAgent = ({ base, group, ports }: Setup, program: string, name: string): Promise<ProcessRecord> =>
  startDaemon(
    base.plane.folder,
    {
      name: `agent-${name}`,
      command: process.execPath,
      args: [program],
      env: {
        ...baseEnv(),
        NODE_OPTIONS: process.env['SCS_BENCH_NODE_OPTIONS'] ?? '',
        KUBECONFIG: base.asServiceAccount(name, 'scs-agent'),
        SCS_NAMESPACE: name,
        SCS_GENESIS: group.genesisFile,
        SCS_KEYS: group.enterpriseKeys(name),
        SCS_TLS: group.enterpriseKeys(name),
        SCS_MASTERS: local(ports.public),
        SCS_IMAGE_VAULT: 'scs.local/none',
        SCS_IMAGE_SIDECAR: 'scs.local/none',
        SCS_IMAGE_EXECUTOR: 'scs.local/none',
        SCS_HEALTH_PORT: '0',
        SCS_WARM_LEAST: String(WARM_PODS),
        SCS_WARM_MOST: String(WARM_PODS),
        SCS_LOG_LEVEL: process.env['SCS_LOG_LEVEL'] ?? 'warn',
      },
    },
    true,
  );

const mastersOf = (group: BenchGroup, ports: Ports, name: string): MastersPort =>
  createMasters({
    addresses: local(ports.public).split(','),
    tls: group.tls(enterpriseIdentity(actorKey(name).address)),
    genesis: group.genesis,
    genesisDigest: group.genesisDigest,
    // A client changes masters this often, so that a silent master cannot hide updates. All are
    // honest here, and each change would list all tasks again.
    rotateMs: 3_600_000,
    reading: { vaults: [`${name}/*`], attestations: true, set: true },
  });

const followPods = (base: BenchCluster, enterprise: BenchEnterprise, signal: AbortSignal): Informer<Pod> =>
  startInformer<Pod>({
    logger: console,
    cluster: base.cluster,
    kind: kinds.Pod,
    namespace: enterprise.name,
    labelSelector: 'app.kubernetes.io/name=scs-slice',
    signal,
    onChange: ({ type, object: { metadata, status } }) => {
      const uid = metadata.labels?.[TASK_LABEL];
      const role = metadata.labels?.[ROLE_LABEL];
      if (type === 'deleted' || status?.phase !== 'Running' || uid === undefined) return;
      if (role === 'slice' || role === 'aggregator') enterprise.podRuns(uid, role);
    },
  });

/** Names the first process that has exited, with the end of its log. */
const exitOf = ({ base, daemons }: Setup): string | undefined => {
  const ended = daemons.find((record) => !isAlive(record));
  return ended && `${ended.name} ended:\n${logTail(base.plane.folder, ended.name)}`;
};

const assertAlive = (setup: Setup): void => {
  const exit = exitOf(setup);
  if (exit) throw new Error(exit);
};

const startDevnet = async ({ base, group, ports, daemons }: Setup, escrow: string): Promise<void> => {
  const { folder } = base.plane;
  const program = join(repository, 'contracts/devnet/main.ts');
  const args = [program, '--listen', `127.0.0.1:${ports.chain}`, '--data', join(folder, 'devnet'), '--chain-id', '4'];
  daemons.push(await startDaemon(folder, { name: 'devnet', command: process.execPath, args, env: baseEnv() }, true));
  await settleBenchChain(`http://127.0.0.1:${ports.chain}`, group, escrow);
};

const moveApart = async (
  { group, ports, otherClusters, peerPorts, signal }: Setup,
  delayMs: () => number,
): Promise<void> => {
  await Promise.all([1, 2].map(async (master) => otherClusters.set(master, await startBenchCluster(group, false))));
  for (const [master, port] of ports.peers.entries()) peerPorts[master] = await slowLinkTo(port, delayMs, signal);
};

const startMasters = async (setup: Setup): Promise<void> => {
  const { base, ports, daemons } = setup;
  const program = await bundled(base.plane.folder, 'scs-master');
  for (const i of [0, 1, 2]) daemons.push(await startMaster(setup, program, i));
  const ready = async (port: number): Promise<true | undefined> =>
    (await fetch(`http://127.0.0.1:${port}/readyz`)).ok ? true : undefined;
  const polling = { timeoutMs: READY_MS, everyMs: 200, failed: () => exitOf(setup) };
  for (const port of ports.health) await until('a master to be ready', () => ready(port), polling);
};

/** Registers each enterprise's Vault, and gives the enterprise a real agent and warm pods. */
const joinWithAgents = async (setup: Setup, members: readonly BenchEnterprise[]): Promise<void> => {
  const { base, group, daemons, signal } = setup;
  await step('three agents; Vaults register', async () => {
    const program = await bundled(base.plane.folder, 'scs-agent');
    for (const enterprise of members) {
      await enterprise.register();
      await base.cluster.create(vaultObject(enterprise.name));
      daemons.push(await startAgent(setup, program, enterprise.name));
      void enterprise.follow();
      await followPods(base, enterprise, signal).hasSynced();
    }
  });
  await step('warm pods', () =>
    Promise.all(
      members.map((enterprise) => playWarmPods(base.cluster, group, enterprise, signal, () => exitOf(setup))),
    ),
  );
};

/** Registers each enterprise's Vault. The enterprises wait for no pods, and act at once. */
const joinWithoutAgents = async (members: readonly BenchEnterprise[]): Promise<void> => {
  await Promise.all(members.map((enterprise) => enterprise.register()));
  for (const enterprise of members) void enterprise.follow(['slice', 'aggregator']);
};

/** Starts a new group, cluster and devnet. `escrow` is the submitter's deposit in SYM. */
export const startBenchSystem = async (escrow: string, shape: GroupShape = {}): Promise<BenchSystem> => {
  const ports = await choosePorts();
  const hasAgents = shape.vaults === undefined;
  const keys = mkdtempSync(join(tmpdir(), 'scs-bench-'));
  const removeKeys = (): void => rmSync(keys, { recursive: true, force: true });
  process.once('exit', removeKeys);
  const group = await step('group: keys, TLS certificates, genesis', () => makeBenchGroup(keys, shape));
  const base = await step(
    `etcd, API server${hasAgents ? ', controllers, scheduler, kwok' : ''}; CRDs, rights and admission policies of the charts`,
    () => startBenchCluster(group, hasAgents),
  );
  const { folder } = base.plane;
  const stopping = new AbortController();
  const clients: MastersPort[] = [];
  const daemons: ProcessRecord[] = [];
  const otherClusters = new Map<number, BenchCluster>();
  const stop = async (): Promise<void> => {
    stopping.abort();
    for (const client of clients) client.close();
    for (const record of daemons.toReversed()) await stopProcess(folder, record, 3_000);
    for (const cluster of [base, ...otherClusters.values()]) await cluster.stop();
    removeKeys();
    process.off('exit', removeKeys);
  };
  const setup: Setup = {
    base,
    group,
    ports,
    otherClusters,
    peerPorts: [...ports.peers],
    daemons,
    signal: stopping.signal,
  };
  try {
    const { apartMs } = shape;
    if (apartMs) await step('two more clusters', () => moveApart(setup, apartMs));
    await step('devnet: contracts, escrow', () => startDevnet(setup, escrow));
    await step('three masters', () => startMasters(setup));
    const allEnterprises = [...enterprises, ...shopsOf(shape)].map((name) => {
      const client = mastersOf(group, ports, name);
      clients.push(client);
      return new BenchEnterprise(name, client, group.genesis);
    });
    if (hasAgents) await joinWithAgents(setup, allEnterprises);
    else await joinWithoutAgents(allEnterprises);
    stopping.signal.addEventListener('abort', () => allEnterprises.forEach((enterprise) => enterprise.stop()));
    return {
      ...base,
      group,
      chainUrl: `http://127.0.0.1:${ports.chain}/v1`,
      enterprises: allEnterprises,
      mustLive: () => assertAlive(setup),
      processes: () => [{ name: 'harness', pid: process.pid }, ...recordedProcesses(folder)],
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
};
