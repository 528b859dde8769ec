/** Checks what the API server can tell of a cluster in which nothing is installed yet. */
import { CoordinationV1Api, StorageV1Api, VersionApi, type V1Lease } from '@kubernetes/client-node';
import { apiCaller, kubeConfig, type Kubeconfig } from '@scs/client/cluster';
import type { HealthStatus } from '@scs/console/api';
import type { Invocation } from '../shell/command.ts';
import { attempt } from './attempt.ts';
import { loadBalancerSupport } from './load-balancers.ts';
import type { RenderedChart } from './rendered-chart.ts';

/** `doctor` prints the mood 'good' as ok, 'waiting' as a note, and 'bad' as wrong. */
type Verdict = Omit<HealthStatus, 'name'>;

/**
 * Returns the oldest Kubernetes 1.x that the chart runs on. Both charts need field selectors on
 * custom resources (1.31). Pods in confidential VMs also need pod-level resources (1.34).
 */
const oldestMinorVersion = (chart: RenderedChart | undefined): number => {
  const isEnterpriseChart = chart?.workloads[0]?.kind === 'Deployment';
  const runsConfidentialGuests = isEnterpriseChart && chart?.genesis.enclave.kind === 'hardware';
  return runsConfidentialGuests ? 34 : 31;
};

const IS_DEFAULT_CLASS = 'storageclass.kubernetes.io/is-default-class';
/** The API server notes times in whole seconds, and a request takes some time to reach it. */
const CLOCK_RESOLUTION_MS = 2_000;

/**
 * Returns how far a node's clock is from the API server's, or NaN if that is unknown. A kubelet
 * writes its own time into its Lease, and the API server notes when that arrived.
 */
const clockOffsetMs = ({ metadata, spec }: V1Lease): number => {
  const arrived = metadata?.managedFields?.find(({ manager }) => manager === 'kubelet')?.time;
  return Math.abs(new Date(spec?.renewTime ?? NaN).getTime() - new Date(arrived ?? NaN).getTime());
};

interface ApiServer {
  readonly config: Kubeconfig;
  readonly callApi: ReturnType<typeof apiCaller>;
}

const versionVerdict = async ({ config, callApi }: ApiServer, chart?: RenderedChart): Promise<Verdict> => {
  const { gitVersion } = await callApi('its version', () => config.makeApiClient(VersionApi).getCode());
  const oldest = oldestMinorVersion(chart);
  const minorVersion = Number(gitVersion.split('.')[1]);
  return minorVersion >= oldest
    ? { mood: 'good', message: `Kubernetes is at ${gitVersion}.` }
    : { mood: 'bad', message: `Kubernetes is at ${gitVersion}. Upgrade it to 1.${oldest} or later.` };
};

const storageVerdict = async ({ config, callApi }: ApiServer, chart?: RenderedChart): Promise<Verdict> => {
  const { items } = await callApi('the storage classes', () => config.makeApiClient(StorageV1Api).listStorageClass());
  // Only the masters' chart claims a volume. A Vault can still name its own class later.
  const claim = chart?.workloads[0]?.spec?.volumeClaimTemplates?.[0];
  const wanted = claim?.spec?.storageClassName;
  const storageClass = items.find(({ metadata }) =>
    wanted ? metadata?.name === wanted : metadata?.annotations?.[IS_DEFAULT_CLASS] === 'true',
  );
  if (storageClass) return { mood: 'good', message: `The storage class ${storageClass.metadata?.name} exists.` };
  const lack = wanted ? `There is no storage class ${wanted}.` : 'There is no default storage class.';
  const field = claim ? 'masters.storageClassName' : "each Vault's spec.storage.storageClassName";
  const names = items.map(({ metadata }) => metadata?.name).join(', ') || 'none';
  return { mood: claim ? 'bad' : 'waiting', message: `${lack} Name one in ${field}. The cluster has: ${names}.` };
};

const clocksVerdict = async ({ config, callApi }: ApiServer, chart?: RenderedChart): Promise<Verdict> => {
  const list = () => config.makeApiClient(CoordinationV1Api).listNamespacedLease({ namespace: 'kube-node-lease' });
  const { items } = await callApi("the nodes' leases", list);
  const leases = items.filter((lease) => !Number.isNaN(clockOffsetMs(lease)));
  if (leases.length === 0) return { mood: 'waiting', message: 'No node has told its time.' };
  const limitMs = CLOCK_RESOLUTION_MS + (chart?.genesis.policy.windows.clockBoundMs ?? 0);
  const skewed = leases
    .filter((lease) => clockOffsetMs(lease) > limitMs)
    .map((lease) => `${lease.metadata?.name} by ${Math.round(clockOffsetMs(lease) / 1000)} s`);
  const agreement = `The nodes are within ${limitMs / 1000} s of the API server. Smaller errors don't show here.`;
  return skewed.length === 0
    ? { mood: 'good', message: agreement }
    : { mood: 'bad', message: `Nodes differ from the API server: ${skewed.join(', ')}. Run NTP on them.` };
};

export const clusterFindings = async (invocation: Invocation, chart?: RenderedChart): Promise<HealthStatus[]> => {
  const config = kubeConfig(invocation);
  const server = { config, callApi: apiCaller(invocation.signal, config) };
  const tryCheck = (name: string, verdictOf: typeof versionVerdict): Promise<readonly HealthStatus[]> =>
    attempt(name, async () => [{ name, ...(await verdictOf(server, chart)) }], 'waiting');

  // The version check is outside `attempt`, so an unreachable cluster ends the command there, with
  // one message.
  const version = { name: 'version', ...(await versionVerdict(server, chart)) };
  const storage = await tryCheck('storage', storageVerdict);
  const clocks = await tryCheck('clocks', clocksVerdict);
  const loadBalancers = chart?.hasLoadBalancers ? await loadBalancerSupport(invocation) : [];
  return [version, ...storage, ...clocks, ...loadBalancers];
};
