/** Builds the Kubernetes objects of one Vault from its resource (rule C5). */
import {
  AGENT_KEY_FILE,
  bucketPlaceOf,
  GROUP,
  restartDigest,
  RESTORE_BACKUP,
  RESTORE_REQUEST,
  VaultSpec,
  type Vault,
} from '@scs/protocol/resources';
import { parseHostPort } from '@scs/runtime';
import { activationParts } from './activation-objects.ts';
import { commonMetadata } from '../../kube/inherited.ts';
import { scpKind } from '../../kube/kinds.ts';
import type { ConfigMap, KubeObject, Secret, Service, StatefulSet } from '../../kube/objects.ts';
import { ownerReference } from '../../kube/owner.ts';
import type { AgentConfig } from '../config.ts';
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
  type Volume,
} from '../pod-parts.ts';
import { rightsObjectName, rightsParts, rightsServiceSpec } from './rights-objects.ts';
import { databaseEgress, sourceSecretName } from './source-objects.ts';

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

/** Removes the Vault owner reference that older agents set. Returns undefined if there is none. */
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

const READ_ONLY = { readOnly: true };
type VolumeSource = Omit<Volume, 'name'> | false;
type ExtraVolume = [name: string, variable: string, path: string, source: VolumeSource, access?: typeof READ_ONLY];

/** The names of the claims that the agent has made for a Vault. */
export interface OwnClaims {
  readonly journal?: string | undefined;
  readonly backup?: string | undefined;
}

/** Returns the environment, mounts and volumes for the manifest's extra claims and Secrets. */
const extraVolumesOf = ({ journal, backup, cloudSecret, importVolumeClaim, receipts }: VaultSpec, own: OwnClaims) => {
  const journalClaim = bucketPlaceOf(journal) ? undefined : (journal?.volumeClaim ?? own.journal);
  const formerClaim = own.journal === journalClaim ? undefined : own.journal;
  const claim = (claimName: string | undefined, more?: typeof READ_ONLY) =>
    claimName !== undefined && { persistentVolumeClaim: { claimName, ...more } };
  const secret = (secretName: string | undefined, more?: { optional: true }) =>
    secretName !== undefined && { secret: { secretName, defaultMode: 0o440, ...more } };
  const candidates: readonly ExtraVolume[] = [
    // This path is outside the data mount, so that a backup of the data never includes it (B8).
    ['journal', 'SCS_JOURNAL', '/var/lib/scs-journal', claim(journalClaim)],
    ['former-journal', 'SCS_FORMER_JOURNAL', '/var/lib/scs-former-journal', claim(formerClaim)],
    ['backup', 'SCS_BACKUP', '/var/lib/scs-backup', claim(backup?.volumeClaim ?? own.backup)],
    ['import', 'SCS_IMPORT', '/import', claim(importVolumeClaim, READ_ONLY), READ_ONLY],
    ['cloud', 'SCS_CLOUD', '/etc/scs/cloud', secret(cloudSecret), READ_ONLY],
    ['receipts', 'SCS_RECEIPTS', '/etc/scs/receipts', secret(receipts?.digestSecret, { optional: true }), READ_ONLY],
  ];
  const used = candidates.flatMap(([name, variable, path, source, access]) =>
    source ? [{ name, variable, path, source, access }] : [],
  );
  return {
    env: used.map(({ variable, path }) => ({ name: variable, value: path })),
    mounts: used.map(({ name, path, access }) => ({ name, mountPath: path, ...access })),
    volumes: used.map(({ name, source }) => ({ name, ...source })),
  };
};

export type ClaimTemplate = NonNullable<NonNullable<StatefulSet['spec']>['volumeClaimTemplates']>[number];

type PodSetting =
  | 'masters'
  | 'images'
  | 'placement'
  | 'resources'
  | 'inherited'
  | 'isOpenShift'
  | 'proxy'
  | 'trustedCa'
  | 'sponsor'
  | 'vaultRequestPercent';

/**
 * Builds the Vault's StatefulSet. `installed` is the claim template that it has already, which
 * can't change. A change of `trustDigest` restarts the Vault, which reads the list of masters and
 * its certificate only at startup (P5).
 */
export const vaultStatefulSet = (
  vault: Vault,
  config: Pick<AgentConfig, PodSetting> & { readonly trustDigest: string },
  own: OwnClaims = {},
  installed?: ClaimTemplate,
): StatefulSet => {
  const labels = labelsOf(vault);
  const spec = VaultSpec.parse(vault.spec);
  const { storage, resources } = spec;
  const requestMiB = Math.ceil((resources.memoryMiB * config.vaultRequestPercent) / 100);
  const extraVolumes = extraVolumesOf(spec, own);
  const restoreRequest = vault.metadata.annotations?.[RESTORE_REQUEST];
  const rights = rightsParts(spec, config.sponsor);
  const activation = activationParts(spec);
  const authorities = trustedCaParts(config);
  const name = vaultObjectName(vault.metadata.name);
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: metadataOf(vault),
    spec: {
      serviceName: name,
      replicas: 1,
      selector: { matchLabels: labels },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
      template: {
        metadata: {
          labels: { ...labels, ...(usesAzureIdentity(spec) && { 'azure.workload.identity/use': 'true' }) },
          annotations: {
            [RESTART_DIGEST]: restartDigest(spec),
            'scp.symphony.foundation/genesis-digest': config.trustDigest,
            ...(restoreRequest !== undefined && { [RESTORE_REQUEST]: restoreRequest }),
          },
        },
        spec: {
          ...(spec.serviceAccountName !== undefined && { serviceAccountName: spec.serviceAccountName }),
          ...placementOf(config, 'scs-vault'),
          automountServiceAccountToken: false,
          enableServiceLinks: false,
          securityContext: podSecurity(config.isOpenShift)!,
          terminationGracePeriodSeconds: 30,
          containers: [
            {
              name: 'vault',
              image: config.images.vault,
              imagePullPolicy: config.images.pullPolicy,
              env: [
                ...commonEnv(config.masters),
                { name: 'SCS_VAULT', value: `${vault.metadata.namespace}/${vault.metadata.name}` },
                { name: 'SCS_VAULT_SPEC', value: '/etc/scs/vault/spec.json' },
                { name: 'SCS_DATA', value: '/var/lib/scs' },
                { name: 'SCS_DATA_KEY', value: '/etc/scs/data-key/key' },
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
                { name: 'data', mountPath: '/var/lib/scs' },
                { name: 'tmp', mountPath: '/tmp' },
                ...extraVolumes.mounts,
                ...rights.mounts,
                ...activation.mounts,
                ...authorities.mounts,
              ],
            },
          ],
          volumes: [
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
            memoryVolume('tmp', `${resources.scratchMiB}Mi`),
            ...extraVolumes.volumes,
            ...rights.volumes,
            ...activation.volumes,
            ...authorities.volumes,
          ],
        },
      },
      volumeClaimTemplates: [
        {
          metadata: installed?.metadata ?? commonMetadata({ name: 'data' }, config.inherited),
          spec: {
            accessModes: ['ReadWriteOnce'],
            ...(storage.storageClassName && { storageClassName: storage.storageClassName }),
            resources: { requests: { storage: installed?.spec?.resources?.requests?.['storage'] ?? storage.size } },
          },
        },
      ],
    },
  };
};

/**
 * Allows egress to the masters' ports, which may differ if they are in another cluster. A master
 * behind the proxy needs no rule, which would open its port at any address.
 */
const mastersEgress = (masters: readonly string[], proxy: AgentConfig['proxy']): object[] => {
  const direct = masters
    .map((address) => parseHostPort(address))
    .filter(({ host }) => !proxy || proxy.except.split(',').some((ending) => host.endsWith(ending)));
  const ports = [...new Set(direct.map(({ port }) => port))];
  return ports.length === 0 ? [] : [{ ports: ports.map(tcp) }];
};

/**
 * The credential endpoints of EKS Pod Identity and instance metadata. IRSA uses STS on port 443.
 */
const ROLE_ADDRESSES = ['169.254.170.23/32', 'fd00:ec2::23/128', '169.254.169.254/32', 'fd00:ec2::254/128'];
const roleEgress = [
  { ports: [tcp(443)] },
  { to: ROLE_ADDRESSES.map((cidr) => ({ ipBlock: { cidr } })), ports: [tcp(80)] },
];

const cloudPlaces = ({ encryption, journal, backup, segments, sources = [], receipts }: Partial<VaultSpec>) => {
  const buckets = [journal, backup, segments, ...sources, ...(receipts?.folders ?? [])].map(bucketPlaceOf);
  return [encryption?.kms, ...buckets].filter((place) => place !== undefined);
};
/** Azure's webhook gives a labelled pod a token, which the pod trades at Entra ID on port 443. */
const usesAzureIdentity = (spec: Partial<VaultSpec>): boolean =>
  spec.serviceAccountName !== undefined && cloudPlaces(spec).some((place) => 'container' in place);

/** Allows egress to the manifest's buckets and KMS by port, as NetworkPolicy has no host names. */
const cloudEgress = (spec: Partial<VaultSpec>): readonly { readonly ports: readonly object[] }[] => {
  const places = cloudPlaces(spec);
  const portOf = (endpoint = 'https://'): number =>
    Number(/:(\d+)(\/|$)/.exec(endpoint)?.[1] ?? (endpoint.startsWith('https:') ? 443 : 80));
  const named = places.map(({ endpoint }) => portOf(endpoint));
  const ports = [...new Set(usesAzureIdentity(spec) ? [...named, 443] : named)].toSorted((a, b) => a - b);
  const usesAwsRole = spec.cloudSecret === undefined && places.some((place) => 'region' in place);
  return ports.length === 0 ? [] : [{ ports: ports.map(tcp) }, ...(usesAwsRole ? roleEgress : [])];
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
        ...(proxy ? [{ ports: [tcp(Number(new URL(proxy.url).port || 80))] }] : []),
        ...rights.egress,
        ...cloudEgress(vault.spec),
        ...databaseEgress(vault.spec),
        ...activationParts(vault.spec).egress,
      ],
    },
  };
};
