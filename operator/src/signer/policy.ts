/**
 * Finds since when all Tasks were created by the users listed in the signer's chart. An admission
 * policy keeps all others from creating unsigned Tasks. A Task's fields prove nothing, because its
 * creator chose all of them except the creation time. So the signer checks that the policy was in
 * force at that time.
 */
import { ScsError } from '@scs/client/core';
import { API_VERSION } from '@scs/protocol/resources';
import type { Cluster } from '../kube/client.ts';
import { isApiError } from '../kube/errors.ts';
import * as kinds from '../kube/kinds.ts';
import type { KubeObject } from '../kube/objects.ts';
import type { SignerConfig } from './config.ts';

export interface Installation {
  readonly cluster: Cluster;
  readonly config: SignerConfig;
}

const ADMISSION = { group: 'admissionregistration.k8s.io', version: 'v1', namespaced: false };
const POLICY_KINDS: readonly kinds.ResourceKind[] = [
  { ...ADMISSION, plural: 'validatingadmissionpolicies', kind: 'ValidatingAdmissionPolicy' },
  { ...ADMISSION, plural: 'validatingadmissionpolicybindings', kind: 'ValidatingAdmissionPolicyBinding' },
];

/** An API server loads changed policies once a second. */
const PROPAGATION_MS = 5_000;

const PROBE_SPEC = {
  class: 'query',
  usage: 'analytics',
  sql: 'SELECT 1',
  privacy: { epsilon: '1', minimumResultCardinality: 1 },
  maxFee: '0',
};

export const createdAtMs = ({ metadata }: KubeObject): number => Date.parse(metadata.creationTimestamp!);

const notInForce = (problem: string): ScsError =>
  new ScsError('SignerPolicyMissing', `The signer signs nothing, because ${problem}`);

/** The signer is no listed user, so the policy must deny its dry run. Throws ScsError otherwise. */
export const probePolicy = async ({ cluster, config }: Installation): Promise<void> => {
  const metadata = { name: 'scs-signer-probe', namespace: config.taskNamespace };
  try {
    await cluster.create({ apiVersion: API_VERSION, kind: 'Task', metadata, spec: PROBE_SPEC }, { dryRun: true });
  } catch (error) {
    if (!isApiError(error, 'Forbidden', 'Invalid', 'AlreadyExists')) throw error;
    if (error.message.includes(`'${config.policy}' with binding '${config.policy}' denied`)) return;
    throw notInForce(`it can't test its admission policy: ${error.message}`);
  }
  throw notInForce(
    `the admission policy ${config.policy} does not keep others from creating unsigned Tasks. Install the signer's chart again, with users and groups that don't include the signer itself.`,
  );
};

/**
 * Returns since when the policy or its binding is unchanged. Kubernetes keeps no reliable time of
 * an object's last edit. So the signer creates an empty Secret when it first sees a generation, and
 * takes that Secret's time.
 */
const unchangedSinceMs = async ({ cluster, config }: Installation, kind: kinds.ResourceKind): Promise<number> => {
  const object = await cluster.get({ kind, name: config.policy });
  if (!object) throw notInForce(`the ${kind.kind} ${config.policy} is missing. Install the signer's chart again.`);
  const { uid, generation } = object.metadata;
  if (generation === 1) return createdAtMs(object);
  const metadata = { name: `scs-policy-${uid}-${generation}`, namespace: config.namespace };
  const seen = await cluster.get({ kind: kinds.Secret, ...metadata });
  return createdAtMs(seen ?? (await cluster.create({ apiVersion: 'v1', kind: 'Secret', metadata })));
};

/** The time since which the present policy has judged every Task. Throws ScsError without one. */
export const inForceSinceMs = async (installation: Installation): Promise<number> => {
  const times = await Promise.all(POLICY_KINDS.map((kind) => unchangedSinceMs(installation, kind)));
  return Math.max(...times) + PROPAGATION_MS;
};
