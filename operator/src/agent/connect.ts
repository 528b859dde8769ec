/** Loads the agent's identity, and connects it to the cluster, the masters and its warm pods. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { KubeConfig } from '@kubernetes/client-node';
import { pino } from 'pino';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import { decodeGenesisFile } from '@scs/protocol/log';
import {
  authoritiesFor,
  clientCredentials,
  createMasters,
  enterpriseIdentity,
  grpcClient,
  ownEnterprise,
  PolicyCache,
  Worker,
  type GrpcClient,
  type TlsFiles,
} from '@scs/proto';
import { guestAnnotations } from '@scs/runtime';
import { createCluster, type Cluster } from '../kube/client.ts';
import { inheriting } from '../kube/inherited.ts';
import type { OwnerReference } from '../kube/objects.ts';
import { readAgentKey, type AgentKey } from './agent-key.ts';
import { readConfig, type AgentConfig } from './config.ts';
import { readReleases, type Releases } from './releases.ts';
import { recoveriesOf } from './slices/recoveries.ts';
import { WORKER_PORT } from './slices/slice-objects.ts';

export const log = pino({ name: 'agent', level: process.env['SCS_LOG_LEVEL'] ?? 'info' });
const DEPLOYMENT = { group: 'apps', version: 'v1', plural: 'deployments', kind: 'Deployment', namespaced: true };

interface AgentIdentity extends AgentKey {
  readonly genesis: Genesis;
  readonly digest: string;
  /** The SHA-256 of the genesis file and the TLS certificate, which say whom a pod trusts. */
  readonly trustDigest: string;
  readonly tls: TlsFiles;
}

export const isSimulated = ({ genesis }: AgentIdentity): boolean => genesis.enclave.kind === 'simulated';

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
export const workerAt =
  ({ genesis, address, tls }: AgentIdentity) =>
  (podIp: string): GrpcClient<typeof Worker> => {
    const host = podIp.includes(':') ? `[${podIp}]` : podIp;
    const credentials = clientCredentials(tls, authoritiesFor(genesis, tls), enterpriseIdentity(address));
    return grpcClient(Worker, `${host}:${WORKER_PORT}`, credentials, {
      'grpc.ssl_target_name_override': 'worker',
      'grpc.default_authority': 'worker',
      'grpc.enable_http_proxy': 0,
    });
  };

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

export interface Agent {
  readonly config: AgentConfig;
  readonly identity: AgentIdentity;
  readonly cluster: Cluster;
  /** The agent's own Deployment. */
  readonly owner: OwnerReference;
  readonly masters: ReturnType<typeof createMasters>;
  /** The enclave settings of this release, followed by those of earlier releases that can run. */
  readonly releases: Releases;
  readonly policies: PolicyCache;
}

/** Throws an Error that says what to change. */
const ownDeployment = async (
  cluster: Cluster,
  { namespace, deployment: name }: AgentConfig,
): Promise<OwnerReference> => {
  const deployment = await cluster.get({ kind: DEPLOYMENT, namespace, name });
  if (!deployment)
    throw new Error(`There is no Deployment ${name} in ${namespace}: set SCS_DEPLOYMENT to the agent's own.`);
  return { apiVersion: 'apps/v1', kind: 'Deployment', name, uid: deployment.metadata.uid! };
};

/**
 * Reads the configuration and the keys, and makes the clients of the cluster and of the masters.
 */
export const connectAgent = async (): Promise<Agent> => {
  const settings = readConfig(process.env);
  const { initdataFile, runtimeClass } = settings;
  const forKata = initdataFile && { guest: guestAnnotations(await readFile(initdataFile), runtimeClass) };
  const identity = await loadIdentity(settings);
  const config = { ...settings, ...forKata, recoveries: recoveriesOf(identity.genesis) };
  const kubeConfig = new KubeConfig();
  kubeConfig.loadFromDefault();
  const client = createCluster(kubeConfig, { fieldManager: 'scs-agent', userAgent: 'scs-agent' });
  const cluster = inheriting(client, config.inherited);
  const owner = await ownDeployment(cluster, config);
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
  // The policy decides which release's enclaves run. If no master answers, the agent uses the
  // genesis policy until its periodic check (`CHECK_POLICY_KEY` in reconcilers.ts) succeeds.
  if (releases.length > 1) await policies.learnInForce().catch(() => undefined);
  return { config, identity, cluster, owner, masters, releases, policies };
};
