/**
 * The fields of a pod that the process node knows. A field is either honoured, or listed in
 * `IGNORED_FIELDS`. A pod with any other field does not start.
 */
import * as z from 'zod';

/** These have no effect on a process. The scheduler still counts the requests in `resources`. */
export const IGNORED_FIELDS = {
  pod: ['securityContext', 'resources', 'subdomain', 'enableServiceLinks', 'imagePullSecrets', 'ephemeralContainers'],
  container: ['securityContext', 'resources', 'imagePullPolicy'],
  volumeMount: ['readOnly'],
  emptyDir: ['sizeLimit'],
  persistentVolumeClaim: ['readOnly'],
} as const;

/** The scheduler and the API server honour these before the node sees the pod. */
const CONTROL_PLANE_FIELDS = [
  'affinity',
  'automountServiceAccountToken',
  'nodeName',
  'nodeSelector',
  'overhead',
  'preemptionPolicy',
  'priority',
  'priorityClassName',
  'schedulerName',
  'serviceAccount',
  'tolerations',
  'topologySpreadConstraints',
];

const unread = (fields: readonly string[]): Record<never, never> =>
  Object.fromEntries(fields.map((field) => [field, z.unknown().optional()]));

/** Node's timers end at 24 days. */
const Seconds = z.number().max(2_000_000);
const Port = z.union([z.number(), z.string()]);

const Probe = z.strictObject({
  httpGet: z.strictObject({ path: z.string().regex(/^\/[!-~]*$/), port: Port, scheme: z.literal('HTTP') }).optional(),
  tcpSocket: z.strictObject({ port: Port }).optional(),
  initialDelaySeconds: Seconds.default(0),
  periodSeconds: Seconds,
  timeoutSeconds: Seconds,
  failureThreshold: z.number(),
  successThreshold: z.literal(1),
});
export type Probe = z.infer<typeof Probe>;

/** A kubelet would replace `$(NAME)` by that variable's value, and `$$` by `$`. */
const LiteralText = z.string().refine((text) => !/\$\([\w.-]+\)|\$\$/.test(text));
const optional = z.boolean().default(false);

const Variable = z.strictObject({
  name: z.string(),
  value: LiteralText.default(''),
  valueFrom: z
    .strictObject({ secretKeyRef: z.strictObject({ name: z.string(), key: z.string(), optional }).optional() })
    .optional(),
});

const ContainerSpec = z.strictObject({
  ...unread(IGNORED_FIELDS.container),
  name: z.string(),
  image: z.string(),
  command: z.array(LiteralText).optional(),
  args: z.array(LiteralText).optional(),
  env: z.array(Variable).default([]),
  ports: z
    .array(z.strictObject({ name: z.string().optional(), containerPort: z.number(), protocol: z.literal('TCP') }))
    .default([]),
  volumeMounts: z
    .array(z.strictObject({ ...unread(IGNORED_FIELDS.volumeMount), name: z.string(), mountPath: z.string() }))
    .default([]),
  startupProbe: Probe.optional(),
  readinessProbe: Probe.optional(),
  livenessProbe: Probe.optional(),
  restartPolicy: z.literal('Always').optional(),
  terminationMessagePath: z.literal('/dev/termination-log'),
  terminationMessagePolicy: z.enum(['File', 'FallbackToLogsOnError']),
});
export type ContainerSpec = z.infer<typeof ContainerSpec>;

/** The API server adds such a volume to a pod that may use its service account. */
export const isAccountVolume = ({ name }: { readonly name: string }): boolean => name.startsWith('kube-api-access-');

const Items = z.array(z.strictObject({ key: z.string(), path: z.string() }));
const Volume = z
  .strictObject({
    name: z.string(),
    secret: z
      .strictObject({ secretName: z.string(), defaultMode: z.number(), optional, items: Items.optional() })
      .optional(),
    configMap: z.strictObject({ name: z.string(), defaultMode: z.number(), optional }).optional(),
    emptyDir: z.strictObject({ ...unread(IGNORED_FIELDS.emptyDir), medium: z.literal('Memory').optional() }).optional(),
    persistentVolumeClaim: z
      .strictObject({ ...unread(IGNORED_FIELDS.persistentVolumeClaim), claimName: z.string() })
      .optional(),
    projected: z.unknown().optional(),
  })
  .refine((volume) => volume.projected === undefined || isAccountVolume(volume), { path: ['projected'] });
export type Volume = z.infer<typeof Volume>;

const PodSpec = z.strictObject({
  ...unread([...IGNORED_FIELDS.pod, ...CONTROL_PLANE_FIELDS]),
  initContainers: z.array(ContainerSpec).default([]),
  containers: z.array(ContainerSpec),
  volumes: z.array(Volume).default([]),
  restartPolicy: z.enum(['Always', 'OnFailure', 'Never']),
  terminationGracePeriodSeconds: Seconds,
  activeDeadlineSeconds: Seconds.optional(),
  serviceAccountName: z.string(),
  hostname: z.string().optional(),
  runtimeClassName: z.string().optional(),
  dnsPolicy: z.literal('ClusterFirst'),
});
export type PodSpec = z.infer<typeof PodSpec>;

const fieldsOf = (issue: z.core.$ZodIssue): string[] => {
  const path = z.core.toDotPath(['spec', ...issue.path]);
  return issue.code === 'unrecognized_keys' ? issue.keys.map((key) => `${path}.${key}`) : [path];
};

/** Reads a spec to which the API server has added its defaults, or says why the pod can't run. */
export const readPodSpec = (given: unknown): { spec: PodSpec } | { refusal: string } => {
  const parsed = PodSpec.safeParse(given);
  if (parsed.success) return { spec: parsed.data };
  const fields = parsed.error.issues.flatMap(fieldsOf).join(', ');
  return {
    refusal: `This node runs pods as processes, and can't honour ${fields}. Leave that out, or use a cluster with containers.`,
  };
};
