/** Brings the Kubernetes objects of one Vault in line with its manifest. */
import { publicKeyOf } from '@scs/protocol/core';
import type { Vault } from '@scs/protocol/resources';
import type { Cluster } from '../../../kube/client.ts';
import { isApiError, REFUSALS, type ApiError } from '../../../kube/errors.ts';
import type { EventRecorder } from '../../../kube/events.ts';
import * as kinds from '../../../kube/kinds.ts';
import type { KubeObject, Pod, Secret, Service, StatefulSet } from '../../../kube/objects.ts';
import type { AdmissionGuard } from '../../admission-guard.ts';
import type { AgentConfig } from '../../config.ts';
import type { Diagnosis } from '../../pod-diagnosis.ts';
import { ensureDataKey } from './data-key.ts';
import { readerStatefulSet } from './reader-objects.ts';
import { relabel } from './relabel.ts';
import { withAllowedRights } from './rights-objects.ts';
import { ensureSourceSecret, sourceSecretName } from './source-objects.ts';
import { isStale } from './stale-pod.ts';
import { diagnoseStatefulPod } from './stateful-pod.ts';
import { ensureClaims, ensureTemplate } from './vault-claims.ts';
import {
  metadataOf,
  rightsService,
  vaultConfigMap,
  vaultNetworkPolicy,
  vaultObjectName,
  vaultService,
  vaultStatefulSet,
} from './vault-objects.ts';

export interface ObjectsContext {
  readonly cluster: Pick<Cluster, 'get' | 'list' | 'apply' | 'applyStatus' | 'create' | 'replace' | 'delete'>;
  readonly config: AgentConfig;
  /** Without it, the status says nothing of refused or changed pods. */
  readonly guard?: AdmissionGuard;
  readonly events: Pick<EventRecorder, 'record'>;
  readonly enterprise: { readonly address: string; readonly seed: string };
  /** The SHA-256 of the whole genesis file and the TLS certificate, in hex. */
  readonly trustDigest: string;
  /** Whether the genesis names simulated enclaves. */
  readonly simulated?: boolean;
}

/** Applies the Vault's objects. Returns the reason if part of the manifest has no effect. */
export const ensureObjects = async (
  context: ObjectsContext,
  asked: Vault,
  pod: Pod | undefined,
  signal: AbortSignal,
): Promise<Diagnosis | undefined> => {
  const { cluster, config, trustDigest, guard } = context;
  const vault = withAllowedRights(asked, config);
  try {
    const keyProblem = await ensureDataKey(context, vault, pod, signal);
    // The running pod may hold the last copy of the key, so nothing may replace it.
    if (keyProblem) return keyProblem;
    await relabel(cluster, vault, config.inherited, signal);
    const secret = metadataOf(vault, sourceSecretName(vaultObjectName(vault.metadata.name)));
    const passwordProblem = await ensureSourceSecret(cluster, vault, secret, signal);
    await cluster.apply(vaultConfigMap(vault, publicKeyOf(context.enterprise.seed)), { signal });
    await cluster.apply(vaultService(vault), { signal });
    await ensureRightsService(context, vault, signal);
    await cluster.apply(vaultNetworkPolicy(vault, config), { signal });
    const own = await ensureClaims(cluster, vault, signal);

    const template = await ensureTemplate(cluster, vault, config.inherited, signal);
    const wanted = vaultStatefulSet(vault, { ...config, trustDigest }, own, template);
    const stored = await cluster.apply(wanted, { signal });
    if (isStale(stored, pod)) {
      // The pod is deleted only if it is unchanged, so one that has just become ready stays.
      const { uid, resourceVersion } = pod.metadata;
      await cluster.delete(kinds.refOf(pod, kinds.Pod), { uid, resourceVersion, signal });
    }
    const readersProblem = await ensureReaders(context, vault, signal);

    const podProblem = guard && (await diagnoseStatefulPod(cluster, guard, { wanted, stored }, signal));
    const cloudSecretProblem = await missingSecret(cluster, vault, pod, signal);
    return cloudSecretProblem ?? podProblem ?? passwordProblem ?? readersProblem;
  } catch (thrown) {
    if (!isApiError(thrown, ...REFUSALS)) throw thrown;
    return explainRefusal(thrown);
  }
};

const refusalAdvice = ({ code, message }: ApiError): string => {
  if (message.includes('"backup-vault-'))
    return 'Make room for that claim, set size, keep or a bucket in spec.backup, or opt out with spec.backup.enabled: false';
  return ['Forbidden', 'Internal'].includes(code)
    ? "Meet that rule with the chart's values, or ask the cluster's administrator"
    : "Correct the manifest or the chart's values, such as commonLabels, or ask the cluster's administrator";
};

const explainRefusal = (error: ApiError): Diagnosis => {
  const withoutFullStop = error.message.replace(/[.]$/, '');
  return {
    reason: 'ObjectRefused',
    message: `Kubernetes refuses an object of this Vault: ${withoutFullStop}. ${refusalAdvice(error)}.`,
  };
};

const isOwnedBy = (object: KubeObject | undefined, vault: Vault): boolean =>
  object?.metadata.ownerReferences?.some(({ uid }) => uid === vault.metadata.uid) === true;

/** Applies the readers' StatefulSet. An unneeded one is scaled to zero. */
const ensureReaders = async (
  context: ObjectsContext,
  vault: Vault,
  signal: AbortSignal,
): Promise<Diagnosis | undefined> => {
  const { cluster, guard } = context;
  const wanted = readerStatefulSet(vault, context);
  if (!vault.spec.receipts) {
    const found = await cluster.get<StatefulSet>(kinds.refOf(wanted), { signal });
    if (!isOwnedBy(found, vault)) return undefined;
  }
  const stored = await cluster.apply(wanted, { signal });
  return guard && diagnoseStatefulPod(cluster, guard, { wanted, stored }, signal);
};

/** Checks for the cloud Secret, because a pod's status does not say that a Secret is missing. */
const missingSecret = async (
  cluster: ObjectsContext['cluster'],
  { metadata: { namespace }, spec: { cloudSecret } }: Vault,
  pod: Pod | undefined,
  signal: AbortSignal,
): Promise<Diagnosis | undefined> => {
  if (cloudSecret === undefined || pod?.status?.phase !== 'Pending') return undefined;
  if (await cluster.get<Secret>({ kind: kinds.Secret, namespace: namespace!, name: cloudSecret }, { signal }))
    return undefined;
  return {
    reason: 'SecretMissing',
    message: `spec.cloudSecret names Secret ${cloudSecret}, which isn't in namespace ${namespace}. Make it, with access-key-id and secret-access-key, or azure-account-key; the Vault starts by itself then.`,
  };
};

/** Without `rights`, deletes the Service, but only if this Vault owns it. */
const ensureRightsService = async (context: ObjectsContext, vault: Vault, signal: AbortSignal): Promise<void> => {
  const { cluster, config } = context;
  const wanted = rightsService(vault, config);
  if (vault.spec.rights) {
    await cluster.apply(wanted, { signal });
    return;
  }
  const ref = kinds.refOf(wanted);
  const found = await cluster.get<Service>(ref, { signal });
  const uid = found?.metadata?.uid;
  if (uid !== undefined && isOwnedBy(found, vault)) await cluster.delete(ref, { uid, signal });
};
