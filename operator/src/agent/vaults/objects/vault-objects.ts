/** Builds the Kubernetes objects of one Vault from its resource (rule C5). */
import {
  AGENT_KEY_FILE,
  GROUP,
  restartDigest,
  RESTORE_BACKUP,
  RESTORE_REQUEST,
  VaultSpec,
  type Vault,
} from '@scs/protocol/resources';
import { activationParts } from './activation-objects.ts';
import { scpKind } from '../../../kube/kinds.ts';
import type { ConfigMap, KubeObject, Secret, Service, StatefulSet } from '../../../kube/objects.ts';
import { ownerReference } from '../../../kube/owner.ts';
import type { AgentConfig } from '../../config.ts';
import {
  commonEnv,
  containerSecurity,
  GENESIS_MOUNT,
  genesisVolume,
  HEALTH_PORT,
  httpProbe,
  memoryVolume,
  placementOf,
  podSecurity,
  proxyEnv,
  tcp,
  TLS_MOUNT,
  tlsVolume,
  trustedCaParts,
  withResources,
  type Container,
  type PodSpec,
  type Volume,
} from '../../pod-parts.ts';
import { extraVolumeParts, type OwnClaims } from './extra-volumes.ts';
import { rightsObjectName, rightsParts, rightsServiceSpec } from './rights-objects.ts';
import { databaseEgress, sourceSecretName } from './source-objects.ts';
import { cloudEgress, mastersEgress, proxyEgress, usesAzureIdentity } from './vault-egress.ts';

export const VAULT_PORT = 7445;
export const vaultObjectName = (vault: string): string => `vault-${vault}`;
export const vaultAddress = (namespace: string, vault: string): string =>
  `${vaultObjectName(vault)}.${namespace}.svc:${VAULT_PORT}`;

const labelsOf = (vault: Vault) => ({
  'app.kubernetes.io/name': 'scs-vault',
  'app.kubernetes.io/instance': vault.metadata.name,
  'app.kubernetes.io/managed-by': 'scs-agent',
  'app.kubernetes.io/part-of': 'symphony',
});
/** Objects that hold data have no owner, because Kubernetes deletes an object with its owner. */
export const unownedMetadata = (vault: Vault, name: string) => ({
  name,
  namespace: vault.metadata.namespace!,
  labels: labelsOf(vault),
});
/** Objects that can be rebuilt from the manifest are owned by the Vault and deleted with it. */
export const metadataOf = (vault: Vault, name = vaultObjectName(vault.metadata.name)) => ({
  ...unownedMetadata(vault, name),
  ownerReferences: [ownerReference(vault, scpKind('Vault'))],
});

/** Returns the canonical spec, with defaults, that the Vault process reads. */
export const vaultSpecJson = (vault: Vault): string => JSON.stringify(VaultSpec.parse(vault.spec));

/** A new value of this annotation replaces the pod. */
export const RESTART_DIGEST = `${GROUP}/spec-digest`;

export const vaultConfigMap = (vault: Vault, agentKey: string): ConfigMap => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: metadataOf(vault),
  data: { 'spec.json': vaultSpecJson(vault), [AGENT_KEY_FILE]: agentKey, ...restoreFile(vault) },
});
const restoreFile = ({ metadata: { annotations } }: Vault): Record<string, string> => {
  const request = annotations?.[RESTORE_REQUEST];
  const backup = annotations?.[RESTORE_BACKUP];
  return request === undefined || backup === undefined ? {} : { 'restore.json': JSON.stringify({ request, backup }) };
};

/**
 * Builds the Secret with the key that wraps the data key when no KMS does. The agent creates it
 * once. To rotate it, the owner moves the old key to `previous`. Like the volume, it outlives the
 * Vault: the records are unreadable without it, and a Vault recreated under the same name opens
 * them with it.
 */
export const vaultDataKey = (vault: Vault, keyHex: string): Secret => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: unownedMetadata(vault, `${vaultObjectName(vault.metadata.name)}-data-key`),
  type: 'Opaque',
  data: { key: Buffer.from(keyHex).toString('base64') },
});

/**
 * A key's Secret from an older release names its Vault as an owner, so deleting the Vault would delete the key. Returns
 * the Secret without that owner, or undefined if it has none.
 */
export const withoutVaultOwner = (found: Secret): Secret | undefined => {
  const owners = found.metadata.ownerReferences ?? [];
  const others = owners.filter(({ apiVersion, kind }) => kind !== 'Vault' || !apiVersion.startsWith(`${GROUP}/`));
  if (others.length === owners.length) return undefined;
  return { ...found, apiVersion: 'v1', kind: 'Secret', metadata: { ...found.metadata, ownerReferences: others } };
};

export const vaultService = (vault: Vault): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: metadataOf(vault),
  spec: {
    selector: labelsOf(vault),
    // Istio would take a port named grpc for plain HTTP/2.
    ports: [{ name: 'grpc', port: VAULT_PORT, targetPort: 'grpc', protocol: 'TCP', appProtocol: 'tls' }],
    // The agent asks for progress while the Vault is still importing.
    publishNotReadyAddresses: true,
  },
});

/** Builds the separate Service through which subjects reach the Vault (C4). */
export const rightsService = (
  vault: Vault,
  { rightsServiceType }: Pick<AgentConfig, 'rightsServiceType'>,
): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: metadataOf(vault, rightsObjectName(vault.metadata.name)),
  spec: rightsServiceSpec(labelsOf(vault), rightsServiceType),
});

export type ClaimTemplate = NonNullable<NonNullable<StatefulSet['spec']>['volumeClaimTemplates']>[number];

type PodSetting =
  | 'masters'
  | 'images'
  | 'helpers'
  | 'placement'
  | 'resources'
  | 'isOpenShift'
  | 'proxy'
  | 'trustedCa'
  | 'sponsor'
  | 'installedImage'
  | 'vaultRequestPercent';
type PodConfig = Pick<AgentConfig, PodSetting>;

const vaultPodSpec = (
  vault: Vault,
  spec: VaultSpec,
  config: PodConfig,
  own: OwnClaims,
  dataVolume: string,
): PodSpec => {
  const parts: OptionalParts = {
    extraVolumes: extraVolumeParts(spec, own),
    rights: rightsParts(spec, config.sponsor),
    activation: activationParts(spec),
    authorities: trustedCaParts(config),
  };
  return {
    ...(spec.serviceAccountName !== undefined && { serviceAccountName: spec.serviceAccountName }),
    ...placementOf(config, 'scs-vault'),
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    securityContext: podSecurity(config.isOpenShift)!,
    terminationGracePeriodSeconds: 30,
    containers: [vaultContainer(vault, spec, config, parts, dataVolume)],
    volumes: vaultVolumes(vault, spec, parts),
  };
};

/** The variables, mounts and volumes that each optional feature adds to the pod. */
interface OptionalParts {
  readonly extraVolumes: ReturnType<typeof extraVolumeParts>;
  readonly rights: ReturnType<typeof rightsParts>;
  readonly activation: ReturnType<typeof activationParts>;
  readonly authorities: ReturnType<typeof trustedCaParts>;
}

const vaultContainer = (
  vault: Vault,
  { resources }: VaultSpec,
  config: PodConfig,
  parts: OptionalParts,
  dataVolume: string,
): Container => {
  const { extraVolumes, rights, activation, authorities } = parts;
  const requestMiB = Math.ceil((resources.memoryMiB * config.vaultRequestPercent) / 100);
  return {
    name: 'vault',
    image: config.images.vault,
    imagePullPolicy: config.images.pullPolicy,
    env: [
      ...commonEnv(config.masters),
      { name: 'SCS_VAULT', value: `${vault.metadata.namespace}/${vault.metadata.name}` },
      { name: 'SCS_VAULT_SPEC', value: '/etc/scs/vault/spec.json' },
      { name: 'SCS_DATA', value: '/var/lib/scs' },
      { name: 'SCS_DATA_KEY', value: '/etc/scs/data-key/key' },
      { name: 'SCS_MOST_PODS', value: String(config.helpers.mostPods) },
      ...(config.installedImage ? [{ name: 'SCS_INSTALLED_IMAGE', value: config.installedImage }] : []),
      // A statement takes a thread, so with Node's four, reads could stall the writer.
      { name: 'UV_THREADPOOL_SIZE', value: '16' },
      ...extraVolumes.env,
      ...rights.env,
      ...activation.env,
      ...proxyEnv(config),
      ...authorities.env,
    ],
    ports: [{ name: 'grpc', containerPort: VAULT_PORT }, HEALTH_PORT, ...rights.ports],
    securityContext: containerSecurity()!,
    resources: withResources(
      { requests: { cpu: '50m', memory: `${requestMiB}Mi` }, limits: { memory: `${resources.memoryMiB}Mi` } },
      config.resources?.vault,
    ),
    startupProbe: httpProbe('/livez', { periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 300 }),
    livenessProbe: httpProbe('/livez', { periodSeconds: 30, timeoutSeconds: 30, failureThreshold: 6 }),
    readinessProbe: httpProbe('/readyz', { periodSeconds: 3, timeoutSeconds: 5 }),
    volumeMounts: [
      GENESIS_MOUNT,
      TLS_MOUNT,
      { name: 'spec', mountPath: '/etc/scs/vault', readOnly: true },
      { name: 'data-key', mountPath: '/etc/scs/data-key', readOnly: true },
      { name: 'sources', mountPath: '/etc/scs/sources', readOnly: true },
      { name: dataVolume, mountPath: '/var/lib/scs' },
      { name: 'tmp', mountPath: '/tmp' },
      ...extraVolumes.mounts,
      ...rights.mounts,
      ...activation.mounts,
      ...authorities.mounts,
    ],
  };
};

const vaultVolumes = (vault: Vault, spec: VaultSpec, parts: OptionalParts): Volume[] => {
  const { extraVolumes, rights, activation, authorities } = parts;
  const name = vaultObjectName(vault.metadata.name);
  return [
    genesisVolume(),
    tlsVolume(),
    { name: 'spec', configMap: { name } },
    {
      name: 'data-key',
      secret: {
        secretName: `${name}-data-key`,
        defaultMode: 0o440,
        ...(spec.encryption?.kms && { optional: true }),
      },
    },
    { name: 'sources', secret: { secretName: sourceSecretName(name), defaultMode: 0o440, optional: true } },
    memoryVolume('tmp', `${spec.resources.scratchMiB}Mi`),
    ...extraVolumes.volumes,
    ...rights.volumes,
    ...activation.volumes,
    ...authorities.volumes,
  ];
};

/**
 * Builds the Vault's StatefulSet. It keeps the metadata and size of `template`, which
 * can't change. A change of `trustDigest` restarts the Vault, which reads the list of masters and
 * its certificate only at startup (P5).
 */
export const vaultStatefulSet = (
  vault: Vault,
  config: PodConfig & { readonly trustDigest: string },
  own: OwnClaims = {},
  template: ClaimTemplate = { metadata: { name: 'data' } },
): StatefulSet => {
  const labels = labelsOf(vault);
  const spec = VaultSpec.parse(vault.spec);
  const { storage } = spec;
  const restoreRequest = vault.metadata.annotations?.[RESTORE_REQUEST];
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: metadataOf(vault),
    spec: {
      serviceName: vaultObjectName(vault.metadata.name),
      replicas: 1,
      selector: { matchLabels: labels },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
      template: {
        metadata: {
          labels: { ...labels, ...(usesAzureIdentity(spec) && { 'azure.workload.identity/use': 'true' }) },
          annotations: {
            [RESTART_DIGEST]: restartDigest(spec),
            'backup.velero.io/backup-volumes-excludes': 'journal,former-journal,predecessor-journal',
            'scp.symphony.foundation/genesis-digest': config.trustDigest,
            ...(restoreRequest !== undefined && { [RESTORE_REQUEST]: restoreRequest }),
          },
        },
        spec: vaultPodSpec(vault, spec, config, own, template.metadata!.name!),
      },
      volumeClaimTemplates: [
        {
          metadata: template.metadata!,
          spec: {
            accessModes: ['ReadWriteOnce'],
            ...(storage.storageClassName && { storageClassName: storage.storageClassName }),
            resources: { requests: { storage: template.spec?.resources?.requests?.['storage'] ?? storage.size } },
          },
        },
      ],
    },
  };
};

/**
 * Allows ingress only from this namespace's slices and agent, and egress only to the masters, DNS
 * and the endpoints in the manifest. With `rights`, anybody may reach the subjects' port, and the
 * Vault may fetch the issuer's keys. The CNI must enforce the policy.
 *
 * The type is written by hand, because client-node spells `from` as `_from`.
 */
export const vaultNetworkPolicy = (
  vault: Vault,
  {
    masters,
    dns,
    isOpenShift,
    proxy,
    sponsor,
  }: Pick<AgentConfig, 'sponsor' | 'masters' | 'dns' | 'isOpenShift' | 'proxy'>,
): KubeObject & { readonly spec: object } => {
  const rights = rightsParts(vault.spec, sponsor);
  const dnsPort = isOpenShift ? 5353 : 53;
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: metadataOf(vault),
    spec: {
      podSelector: { matchLabels: labelsOf(vault) },
      policyTypes: ['Ingress', 'Egress'],
      ingress: [
        {
          from: [
            { podSelector: { matchLabels: { 'app.kubernetes.io/name': 'scs-slice' } } },
            { podSelector: { matchLabels: { 'app.kubernetes.io/name': 'scs-agent' } } },
          ],
          ports: [tcp(VAULT_PORT)],
        },
        ...rights.ingress,
      ],
      egress: [
        ...mastersEgress(masters, proxy),
        { to: dns, ports: [{ port: dnsPort, protocol: 'UDP' }, tcp(dnsPort)] },
        ...proxyEgress(proxy),
        ...rights.egress,
        ...cloudEgress(vault.spec),
        ...databaseEgress(vault.spec),
        ...activationParts(vault.spec).egress,
      ],
    },
  };
};
