/** The rules of a company's cluster, as Kubernetes' own quotas and admission policies. */
import { pauseImage } from '../../../tools/cluster/node-config.ts';

export const NAMESPACES = ['scs', 'alder', 'signer', 'analysts', 'others'];
export const MIRROR = 'mirror.local';
export const LABELS = { team: 'data' };

export const quota = (namespace: string, lower: Readonly<Record<string, string>> = {}) => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name: 'house', namespace },
  spec: {
    hard: { 'limits.cpu': '20', 'limits.memory': '20Gi', pods: '12', secrets: '40', configmaps: '40', ...lower },
  },
});

const limitRange = (namespace: string) => ({
  apiVersion: 'v1',
  kind: 'LimitRange',
  metadata: { name: 'house', namespace },
  spec: { limits: [{ type: 'Container', default: { cpu: '1' }, max: { cpu: '2' } }] },
});

const matching = (namespaces: readonly string[], resources: readonly string[], operations: readonly string[]) => ({
  namespaceSelector: { matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator: 'In', values: namespaces }] },
  resourceRules: [{ apiGroups: ['*'], apiVersions: ['*'], resources, operations }],
});

const LABELLED = [
  'pods',
  'services',
  'configmaps',
  'secrets',
  'persistentvolumeclaims',
  'serviceaccounts',
  'statefulsets',
  'deployments',
  'networkpolicies',
  'roles',
  'rolebindings',
  'poddisruptionbudgets',
  'slices',
  'tasks',
];

export const requiredLabel = (label: string, namespaces = NAMESPACES): object[] => {
  const common = { apiVersion: 'admissionregistration.k8s.io/v1', metadata: { name: label } };
  const spec = {
    matchConstraints: matching(namespaces, LABELLED, ['CREATE', 'UPDATE']),
    matchConditions: [
      { name: 'not-built-in', expression: "!(object.metadata.name in ['default', 'kube-root-ca.crt'])" },
    ],
    validations: [
      { expression: `'${label}' in object.metadata.?labels.orValue({})`, message: `the label ${label} is required` },
    ],
  };
  return [
    { ...common, kind: 'ValidatingAdmissionPolicy', spec },
    { ...common, kind: 'ValidatingAdmissionPolicyBinding', spec: { policyName: label, validationActions: ['Deny'] } },
  ];
};

const podMutation = (name: string, condition: string, patches: readonly string[]): object[] => {
  const common = { apiVersion: 'admissionregistration.k8s.io/v1beta1', metadata: { name } };
  const spec = {
    reinvocationPolicy: 'Never',
    matchConstraints: matching(NAMESPACES, ['pods'], ['CREATE']),
    matchConditions: [{ name: 'chosen', expression: condition }],
    mutations: patches.map((expression) => ({ patchType: 'JSONPatch', jsonPatch: { expression } })),
  };
  return [
    { ...common, kind: 'MutatingAdmissionPolicy', spec },
    { ...common, kind: 'MutatingAdmissionPolicyBinding', spec: { policyName: name } },
  ];
};

/** The values of a map in CEL must have one type. */
const cel = (value: unknown): string => {
  if (Array.isArray(value)) return `[${value.map(cel).join()}]`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  return `{${Object.entries(value)
    .map(([key, inner]) => `"${key}": dyn(${cel(inner)})`)
    .join()}}`;
};
const adding = (path: string, value: unknown): string =>
  `[JSONPatch{op: 'add', path: '${path}', value: ${cel(value)}}]`;

/** Adds a label and a short init container. The annotation NAME=never exempts a pod. */
export const injector = (name: string, volume?: string): object[] => {
  const container = {
    name,
    image: pauseImage,
    args: ['0'],
    resources: { requests: { cpu: '10m' }, limits: { cpu: '1', memory: '32Mi' } },
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    ...(volume && { volumeMounts: [{ name: volume, mountPath: '/shared' }] }),
  };
  const hasVolume = volume ? `object.spec.volumes.exists(one, one.name == '${volume}')` : 'true';
  return podMutation(name, `${hasVolume} && object.metadata.?annotations[?'${name}'].orValue('') != 'never'`, [
    `has(object.spec.initContainers) ? ${adding('/spec/initContainers/0', container)} : ${adding('/spec/initContainers', [container])}`,
    adding(`/metadata/labels/${name}`, 'injected'),
  ]);
};

/** Renames SCS's images. No registry exists, so the node must have them under their new names. */
export const mirror = (host = MIRROR): object[] => {
  const setting = (list: string, field: string, value: string): string =>
    `object.spec.?${list}.orValue([]).transformList(i, one, JSONPatch{op: 'add', path: '/spec/${list}/' + string(i) + '/${field}', value: ${value}})`;
  const patches = ['initContainers', 'containers'].flatMap((list) => [
    setting(list, 'image', `one.image.replace('scs.local/scs-', '${host}/scs-')`),
    setting(list, 'imagePullPolicy', "'Never'"),
  ]);
  return podMutation('mirror', 'true', patches);
};

export const houseRules = (namespaces = NAMESPACES): object[] => [
  ...namespaces.flatMap((namespace) => [quota(namespace), limitRange(namespace)]),
  ...requiredLabel('team'),
  ...injector('scanner'),
  ...mirror(),
];
