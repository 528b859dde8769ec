/** Reads the agent's settings from the environment variables that the chart sets. */
import type { V1Affinity, V1TopologySpreadConstraint } from '@kubernetes/client-node';
import * as z from 'zod';
import { HOST_PORT } from '@scs/runtime';
import { InheritedText, JsonText, type Inherited } from '../kube/inherited.ts';
import type { Raw } from '../kube/objects.ts';
import type { PoolLimits } from './slices/decide-pool.ts';

const Placement = z.strictObject({
  imagePullSecrets: z.array(z.object({ name: z.string() })).exactOptional(),
  nodeSelector: z.record(z.string(), z.string()).exactOptional(),
  tolerations: z.array(z.looseObject({})).exactOptional(),
  priorityClassName: z.string().exactOptional(),
  // The API server checks these, and has accepted them for the agent's own pod.
  affinity: z.custom<Raw<V1Affinity>>().exactOptional(),
  topologySpreadConstraints: z.array(z.custom<Raw<V1TopologySpreadConstraint>>()).exactOptional(),
});
const Quantities = z.record(z.string(), z.coerce.string()).exactOptional();
const Resources = z.partialRecord(
  z.enum(['vault', 'executor', 'sidecar']),
  z.strictObject({ requests: Quantities, limits: Quantities }),
);

const Environment = z.object({
  SCS_NAMESPACE: z.string().min(1).max(63),
  SCS_GENESIS: z.string().min(1),
  SCS_KEYS: z.string().min(1),
  SCS_TLS: z.string().min(1),
  SCS_MASTERS: z
    .string()
    .transform((list) => list.split(','))
    .pipe(z.array(z.string().regex(HOST_PORT)).length(3)),
  SCS_IMAGE_VAULT: z.string().min(1),
  SCS_IMAGE_SIDECAR: z.string().min(1),
  SCS_IMAGE_EXECUTOR: z.string().min(1),
  SCS_IMAGE_READER: z.string().min(1).default('scs-reader:0.11.0'),
  SCS_IMAGE_PULL_POLICY: z.enum(['Always', 'IfNotPresent', 'Never']).default('IfNotPresent'),
  SCS_RUNTIME_CLASS: z
    .string()
    .optional()
    .transform((name) => name || undefined),
  SCS_INITDATA: z.string().min(1).optional(),
  SCS_PREVIOUS_INITDATA: z.string().min(1).optional(),
  SCS_RENEW_COLLATERAL: z.stringbool().default(false),
  SCS_COLLATERAL_MIRROR: z.url({ protocol: /^https?$/ }).optional(),
  SCS_MEASUREMENT: z.string().min(1).optional(),
  SCS_PLACEMENT: JsonText.pipe(Placement).default({}),
  SCS_RESOURCES: JsonText.pipe(Resources).default({}),
  SCS_METADATA: InheritedText,
  SCS_DEPLOYMENT: z.string().min(1).default('scs-agent'),
  SCS_HEALTH_PORT: z.coerce.number().int().min(0).max(65_535).default(8080),
  SCS_SLICE_MEMORY: z
    .string()
    .regex(/^\d+([KMGT]i?)?$/)
    .default('512Mi'),
  SCS_SUBJECTS_PER_POD: z.coerce
    .number()
    .int()
    .min(1)
    .default(2 ** 20),
  SCS_MOST_PODS: z.coerce.number().int().min(1).max(16).default(8),
  SCS_WARM_LEAST: z.coerce.number().int().min(0).max(100).default(0),
  SCS_WARM_MOST: z.coerce.number().int().min(1).max(100).default(4),
  SCS_WARM_TASKS: z.coerce.number().int().min(1).max(64).default(16),
  SCS_FRESH_PROCESSES: z.stringbool().default(false),
  SCS_WARM_IDLE_SECONDS: z.coerce.number().int().min(60).max(604_800).default(3_600),
  /** Origins, separated by commas. */
  SCS_JOIN_BUCKETS: z.string().max(4096).default(''),
  SCS_SUBJECT_RIGHTS: z.stringbool().default(false),
  SCS_ANY_NODE: z.stringbool().default(false),
  SCS_VAULT_REQUEST_PERCENT: z.coerce.number().int().min(1).max(100).default(75),
  SCS_RIGHTS_SERVICE: z.enum(['ClusterIP', 'NodePort', 'LoadBalancer']).default('ClusterIP'),
  SCS_SPONSOR: z.string().optional(),
  SCS_OPENSHIFT: z.literal('true').optional(),
  SCS_PROXY: z.url({ protocol: /^http$/ }).optional(),
  /** A Secret whose key `url` has the proxy's URL with its password. */
  SCS_PROXY_SECRET: z.string().optional(),
  /** The proxy's addresses, as NetworkPolicy peers in JSON. A chart that makes no policies gives none. */
  SCS_PROXY_PEERS: z
    .string()
    .pipe(JsonText)
    .pipe(z.array(z.looseObject({})).min(1))
    .optional(),
  SCS_NO_PROXY: z.string().default(''),
  /** A ConfigMap and its key, with a slash between them. */
  SCS_TRUSTED_CA: z
    .string()
    .regex(/^[\w.-]+\/[\w.-]+$/)
    .optional(),
  /** NetworkPolicy peers, as JSON. */
  SCS_DNS: z
    .string()
    .default(
      '[{"namespaceSelector":{"matchLabels":{"kubernetes.io/metadata.name":"kube-system"}},"podSelector":{"matchLabels":{"k8s-app":"kube-dns"}}}]',
    )
    .pipe(JsonText)
    .pipe(z.array(z.looseObject({})).min(1)),
});

export interface Images {
  readonly vault: string;
  readonly sidecar: string;
  readonly executor: string;
  readonly reader: string;
  readonly pullPolicy: 'Always' | 'IfNotPresent' | 'Never';
}
export interface AgentConfig {
  readonly namespace: string;
  readonly genesisFile: string;
  readonly keysFolder: string;
  readonly tlsFolder: string;
  readonly masters: readonly string[];
  readonly images: Images;
  /** The Kata runtime class. It is required unless enclaves are simulated (A2). */
  readonly runtimeClass: string | undefined;
  readonly initdataFile: string | undefined;
  readonly previousInitdataFile?: string | undefined;
  /** Set if the agent fetches collateral: from the mirror, or else from AMD and Intel. */
  readonly renewal?: { readonly mirror: string | undefined };
  /** The sidecar's measurement in simulation, if the chart knows it. */
  readonly measurement?: string | undefined;
  /** The newest release's measurement or host data. Its Vaults accept it, because the owner has installed it. */
  readonly installedImage?: string | undefined;
  /** Annotations for Kata, once the initdata has been read. */
  readonly guest?: Readonly<Record<string, string>>;
  /** How often the group's masters were recovered. Set once the genesis file has been read. */
  readonly recoveries?: number;
  /** Scheduling fields for every pod that the agent creates. */
  readonly placement?: z.infer<typeof Placement>;
  /** The requests and limits that the chart's values add to the agent's own. */
  readonly resources?: z.infer<typeof Resources>;
  /** The labels and annotations from the chart's values, for the objects that the agent creates. */
  readonly inherited?: Inherited;
  readonly deployment: string;
  readonly healthPort: number;
  readonly sliceMemory: string;
  /** A slice gets at least one pod per `subjectsPerPod` of its size band, up to `mostPods`. */
  readonly helpers: { readonly subjectsPerPod: number; readonly mostPods: number };
  /** Limits for the pools of warm pods, which start before there is a task. */
  readonly warm: PoolLimits;
  /** The most tasks that a warm pod gets at once. */
  readonly tasksPerWarmPod: number;
  /** Whether a warm pod starts new processes for every task, and not only for a module. */
  readonly freshProcesses: boolean;
  /** The origins of other Vaults' buckets from which a joiner may fetch rows (J3). */
  readonly joinBuckets?: string;
  /** Whether Vaults may serve their subjects over HTTPS if their manifest asks for it (C4). */
  readonly subjectRights: boolean;
  /** Whether simulated enclaves may run on nodes that are not labelled as confidential. */
  readonly anyNode: boolean;
  /** The part of its memory limit that a Vault requests. */
  readonly vaultRequestPercent: number;
  readonly rightsServiceType: 'ClusterIP' | 'NodePort' | 'LoadBalancer';
  /** The gas sponsor's host and port, if the chart runs one. */
  readonly sponsor?: string | undefined;
  /** The DNS servers, as NetworkPolicy peers. A Vault may reach DNS only on these. */
  readonly dns: readonly object[];
  /** OpenShift gives each namespace its own user ids, and its DNS pods listen on port 5353. */
  readonly isOpenShift?: true;
  /** The way out of the cluster, and the hosts that are reached without it. */
  readonly proxy?: {
    readonly url: string;
    readonly except: string;
    readonly secret?: string | undefined;
    readonly peers?: readonly object[] | undefined;
  };
  /** The ConfigMap and key with further authorities that Vaults trust. */
  readonly trustedCa?: string;
}

/** Throws an Error that names each wrong variable. */
export const readConfig = (environment: Readonly<Record<string, string | undefined>>): AgentConfig => {
  const parsed = Environment.safeParse(environment);
  if (!parsed.success) throw new Error(`the environment is not valid:\n${z.prettifyError(parsed.error)}`);
  const env = parsed.data;
  return {
    namespace: env.SCS_NAMESPACE,
    genesisFile: env.SCS_GENESIS,
    keysFolder: env.SCS_KEYS,
    tlsFolder: env.SCS_TLS,
    masters: env.SCS_MASTERS,
    images: {
      vault: env.SCS_IMAGE_VAULT,
      sidecar: env.SCS_IMAGE_SIDECAR,
      executor: env.SCS_IMAGE_EXECUTOR,
      reader: env.SCS_IMAGE_READER,
      pullPolicy: env.SCS_IMAGE_PULL_POLICY,
    },
    runtimeClass: env.SCS_RUNTIME_CLASS,
    initdataFile: env.SCS_INITDATA,
    previousInitdataFile: env.SCS_PREVIOUS_INITDATA,
    ...(env.SCS_RENEW_COLLATERAL && { renewal: { mirror: env.SCS_COLLATERAL_MIRROR } }),
    measurement: env.SCS_MEASUREMENT,
    placement: env.SCS_PLACEMENT,
    resources: env.SCS_RESOURCES,
    inherited: env.SCS_METADATA,
    deployment: env.SCS_DEPLOYMENT,
    healthPort: env.SCS_HEALTH_PORT,
    sliceMemory: env.SCS_SLICE_MEMORY,
    helpers: { subjectsPerPod: env.SCS_SUBJECTS_PER_POD, mostPods: env.SCS_MOST_PODS },
    warm: { least: env.SCS_WARM_LEAST, most: env.SCS_WARM_MOST, idleMs: env.SCS_WARM_IDLE_SECONDS * 1_000 },
    tasksPerWarmPod: env.SCS_WARM_TASKS,
    freshProcesses: env.SCS_FRESH_PROCESSES,
    ...(env.SCS_JOIN_BUCKETS && { joinBuckets: env.SCS_JOIN_BUCKETS }),
    subjectRights: env.SCS_SUBJECT_RIGHTS,
    anyNode: env.SCS_ANY_NODE,
    vaultRequestPercent: env.SCS_VAULT_REQUEST_PERCENT,
    rightsServiceType: env.SCS_RIGHTS_SERVICE,
    sponsor: env.SCS_SPONSOR,
    dns: env.SCS_DNS,
    ...(env.SCS_OPENSHIFT && { isOpenShift: true }),
    ...(env.SCS_PROXY && {
      proxy: { url: env.SCS_PROXY, except: env.SCS_NO_PROXY, secret: env.SCS_PROXY_SECRET, peers: env.SCS_PROXY_PEERS },
    }),
    ...(env.SCS_TRUSTED_CA && { trustedCa: env.SCS_TRUSTED_CA }),
  };
};
