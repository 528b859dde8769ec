/**
 * Fakes warm pods, which are enclaves that stay running to serve many tasks. A real agent creates
 * the Pod objects. This process gives each a loopback address, runs the sidecar's real server
 * there, and marks the Pod as ready.
 */
import { once } from 'node:events';
import { startInformer } from '@scs/operator/internal/kube/informer.ts';
import * as kinds from '@scs/operator/internal/kube/kinds.ts';
import type { Pod } from '@scs/operator/internal/kube/objects.ts';
import { WORKER_PORT } from '@scs/operator/internal/agent/slices/slice-objects.ts';
import { API_VERSION } from '@scs/protocol/resources';
import { authoritiesOf, enterpriseIdentity } from '@scs/proto';
import { SharedPlaces } from '../../../enclave-sidecar/src/warm/places.ts';
import { serveWorker } from '../../../enclave-sidecar/src/warm/worker-server.ts';
import { until } from '../../cluster/api.ts';
import type { Cluster } from '@scs/operator/internal/kube/client.ts';
import type { BenchEnterprise } from './enterprise.ts';
import type { BenchGroup } from './group.ts';

export const WARM_LABEL = 'scp.symphony.foundation/warm';
/** The number of warm pods for each Vault. Each enterprise has as many again for aggregators. */
export const WARM_PODS = 2;

let addresses = 0;
const nextAddress = (): string => `127.77.${Math.floor(++addresses / 200)}.${(addresses % 200) + 1}`;

/**
 * A Vault object, so that the agent keeps pods warm for the registered Vault. The object names no
 * real enterprise, so the agent starts no Vault pod.
 */
export const vaultObject = (namespace: string) => ({
  apiVersion: API_VERSION,
  kind: 'Vault',
  metadata: { name: 'shoppers', namespace },
  spec: {
    enterprise: `0x${'0'.repeat(64)}`,
    domains: [{ name: 'retail.purchase', usages: ['marketing'], classes: ['query'] }],
    actors: [`0x${'0'.repeat(64)}`],
    sizeBand: 1,
    storage: { size: '1Gi' },
  },
});

/** Resolves when all warm pods of the enterprise are ready. The wait ends early if `failed` gives a reason. */
export const playWarmPods = async (
  cluster: Cluster,
  group: BenchGroup,
  enterprise: BenchEnterprise,
  signal: AbortSignal,
  failed: () => string | undefined,
): Promise<void> => {
  const access = { tls: group.tls(enterpriseIdentity(enterprise.address)), authorities: authoritiesOf(group.genesis) };
  const started = new Map<string, Promise<void>>();
  const start = async ({ metadata: { name, labels } }: Pod): Promise<void> => {
    const role = labels?.['app.kubernetes.io/component'] === 'slice' ? 'slice' : 'aggregator';
    const podIP = nextAddress();
    const server = await serveWorker(
      // This runs for each task that the agent assigns. `left` aborts when the agent ends the task.
      new SharedPlaces((task, left) => {
        enterprise.podRuns(task, role);
        return once(left, 'abort');
      }),
      { ...access, listen: `${podIP}:${WORKER_PORT}` },
    );
    signal.addEventListener('abort', () => server.close());
    const status = { phase: 'Running', podIP, conditions: [{ type: 'Ready', status: 'True' }] };
    await cluster.applyStatus<Pod>({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name, namespace: enterprise.name },
      status,
    });
  };
  startInformer<Pod>({
    logger: console,
    cluster,
    kind: kinds.Pod,
    namespace: enterprise.name,
    labelSelector: WARM_LABEL,
    signal,
    onChange: ({ object }) => {
      if (object.spec?.nodeName && !started.has(object.metadata.name)) started.set(object.metadata.name, start(object));
    },
  });
  await until(`the warm pods of ${enterprise.name}`, async () => started.size >= 2 * WARM_PODS || undefined, {
    timeoutMs: 300_000,
    failed,
  });
  await Promise.all(started.values());
};
