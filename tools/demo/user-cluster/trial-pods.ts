/** Runs pods that only start and end, to learn whether the nodes can pull and a volume can be had. */
import type { Kubectl } from '../../cluster/kubectl.ts';
import { localRef, type UnpackedImage } from '../../images/oci/build-image.ts';
import { SYSTEM, until } from '../system.ts';
import type { SiteValues } from './site-values.ts';

export const TRIAL = 'scs-trial';
/** It has only the layer under all images, which the nodes need anyway. */
export const TRIAL_IMAGE: UnpackedImage = {
  ref: localRef(TRIAL),
  config: { entrypoint: ['/usr/local/bin/node', '--version'] },
  layers: [],
  packages: [],
};

/** A cluster may have to add a node first. */
const TIMEOUT_MS = 5 * 60_000;
const NAME_LABEL = { 'app.kubernetes.io/name': TRIAL };
const TRIAL_PODS = ['pods', '-n', SYSTEM, '-l', `app.kubernetes.io/name=${TRIAL}`];

export interface Trial {
  readonly image: string;
  readonly values: SiteValues;
}

const podOf = ({ image, values }: Trial, name: string, claim?: string): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: SYSTEM, labels: { ...values.commonLabels, ...values.podLabels, ...NAME_LABEL } },
  spec: {
    nodeSelector: values.nodeSelector,
    tolerations: values.tolerations,
    imagePullSecrets: values.imagePullSecrets,
    restartPolicy: 'Never',
    automountServiceAccountToken: false,
    topologySpreadConstraints: [
      {
        maxSkew: 1,
        topologyKey: 'kubernetes.io/hostname',
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector: { matchLabels: NAME_LABEL },
      },
    ],
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [
      {
        name: 'trial',
        image,
        resources: { requests: { cpu: '10m', memory: '32Mi' }, limits: { memory: '128Mi' } },
        securityContext: {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ['ALL'] },
        },
        volumeMounts: claim && [{ name: 'data', mountPath: '/data' }],
      },
    ],
    volumes: claim && [{ name: 'data', persistentVolumeClaim: { claimName: claim } }],
  },
});

interface TrialPod {
  readonly spec: { readonly nodeName?: string };
  readonly status: {
    readonly phase: string;
    readonly containerStatuses?: readonly {
      readonly state: { readonly waiting?: { reason: string; message?: string } };
    }[];
  };
}

const pullError = ({ spec, status }: TrialPod): string | undefined => {
  const { reason = '', message } = status.containerStatuses?.[0]?.state.waiting ?? {};
  return reason.includes('Image') ? `${spec.nodeName}: ${message}` : undefined;
};

const eventsText = async (kubectl: Kubectl): Promise<string> =>
  `. Kubernetes says:\n${await kubectl('events', '-n', SYSTEM, '--no-headers')}`.trimEnd();

/** Runs the pods to their end, and deletes them. Returns the first node's error if one can't pull. */
const runPods = async (kubectl: Kubectl, what: string, pods: readonly object[]): Promise<string | undefined> => {
  await kubectl.apply(...pods);
  const outcome = async (): Promise<{ error?: string } | undefined> => {
    const { items } = JSON.parse(await kubectl('get', ...TRIAL_PODS, '-o=json')) as { items: TrialPod[] };
    const error = items.map(pullError).find(Boolean);
    if (error !== undefined) return { error };
    if (items.some(({ status }) => status.phase === 'Failed'))
      throw new Error(`A trial pod failed${await eventsText(kubectl)}`);
    return items.every(({ status }) => status.phase === 'Succeeded') ? {} : undefined;
  };
  const { error } = await until(what, TIMEOUT_MS, outcome, () => eventsText(kubectl), 1_000);
  await kubectl('delete', ...TRIAL_PODS, '--now');
  return error;
};

/** Spreads `count` pods over the nodes. Returns a node's error if it can't pull. */
export const tryPulling = async (kubectl: Kubectl, trial: Trial, count: number): Promise<string | undefined> => {
  // The API server refuses pods until the new namespace has this account.
  await kubectl('wait', '-n', SYSTEM, 'serviceaccount/default', '--for=create', '--timeout=120s');
  const pods = Array.from({ length: count }, (_, i) => podOf(trial, `${TRIAL}-${i}`));
  return runPods(kubectl, 'a pod to pull its image and run', pods);
};

/** A default StorageClass may lack its driver. The claim stays, so that the removal finds its volume. */
export const tryVolume = async (kubectl: Kubectl, trial: Trial): Promise<string | undefined> => {
  await kubectl.apply({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: TRIAL, namespace: SYSTEM, labels: trial.values.commonLabels },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  });
  return runPods(kubectl, 'a pod to get a volume of the default StorageClass', [podOf(trial, TRIAL, TRIAL)]);
};
