/**
 * Creates claims for a Vault's journal and backups if the manifest names no location (rule B8;
 * docs/design/storage.md, "Safe restores"). They are separate claims because a StatefulSet's claim templates are
 * immutable. For the same reason, a larger size goes to the claims themselves.
 *
 * The journal records a Vault's budgets, consents and erasures. Its claim holds a second copy.
 */
import { backupsOf, DATA_VOLUME, DATA_VOLUMES, GROUP, VaultSpec, type Vault } from '@scs/protocol/resources';
import type { Cluster } from '../../../kube/client.ts';
import { ignoring, isApiError, REFUSALS } from '../../../kube/errors.ts';
import { commonMetadata, type Inherited } from '../../../kube/inherited.ts';
import * as kinds from '../../../kube/kinds.ts';
import type { ObjectMeta, PersistentVolumeClaim, StatefulSet } from '../../../kube/objects.ts';
import { bytesOf } from '../../../kube/quantity.ts';
import type { Diagnosis } from '../../pod-diagnosis.ts';
import type { OwnClaims } from './extra-volumes.ts';
import { unownedMetadata, vaultObjectName, type ClaimTemplate } from './vault-objects.ts';

type ClaimPurpose = 'journal' | 'backup';
const VOLUMES = [...DATA_VOLUMES, 'journal', 'backup'] as const;
type VolumePurpose = (typeof VOLUMES)[number];

/**
 * The default size of a claim. Backups get room for `keep` + 1 copies of the data volume. The
 * journal gets that volume's size: the Vault's file holds the journal too, so the copy never fills
 * first.
 */
const defaultSize = (spec: VaultSpec, purpose: ClaimPurpose): string => {
  const backups = purpose === 'backup' && backupsOf(spec);
  return backups ? multiplyQuantity(spec.storage.size, backups.keep + 1) : spec.storage.size;
};

/** Keeps the unit and rounds up: 1.5Gi times 3 is 5Gi. */
const multiplyQuantity = (quantity: string, factor: number): string =>
  quantity.replace(/[0-9.]+/, (number) => String(Math.ceil(Number(number) * factor)));

const sizeOf = (spec: VaultSpec, purpose: VolumePurpose): string =>
  purpose === 'journal' || purpose === 'backup'
    ? (spec[purpose]?.size ?? defaultSize(spec, purpose))
    : spec.storage.size;

export const claimName = ({ metadata }: Vault, purpose: VolumePurpose): string =>
  `${purpose}-${vaultObjectName(metadata.name)}-0`;

export const claimNames = (vault: Vault): string[] => VOLUMES.map((purpose) => claimName(vault, purpose));

const getClaim = (
  cluster: Pick<Cluster, 'get'>,
  vault: Vault,
  purpose: VolumePurpose,
  signal: AbortSignal,
): Promise<PersistentVolumeClaim | undefined> =>
  cluster.get<PersistentVolumeClaim>(
    { kind: kinds.PersistentVolumeClaim, namespace: vault.metadata.namespace!, name: claimName(vault, purpose) },
    { signal },
  );

/** Returns the name of any existing claim of this Vault, or of a deleted Vault of the same name. */
export const existingClaim = async (
  cluster: Pick<Cluster, 'get'>,
  vault: Vault,
  signal: AbortSignal,
): Promise<string | undefined> => {
  for (const purpose of VOLUMES) if (await getClaim(cluster, vault, purpose, signal)) return claimName(vault, purpose);
  return undefined;
};

/** A tool that restored the journal's copy together with the volume would undo revocations. */
const LEFT_OUT_OF_BACKUPS = { 'velero.io/exclude-from-backup': 'true' };

/** Outlasts the successor's manifest, so that its predecessor can't start again unnoticed. */
export const PREDECESSOR_LABEL = `${GROUP}/predecessor`;

export const claimMetadata = (vault: Vault, name: string): ObjectMeta => {
  const metadata = unownedMetadata(vault, name);
  const { predecessor } = vault.spec;
  const labels = {
    ...metadata.labels,
    ...(name === claimName(vault, 'journal') && LEFT_OUT_OF_BACKUPS),
    ...(predecessor && { [PREDECESSOR_LABEL]: predecessor }),
  };
  return { ...metadata, labels };
};

export const ownClaim = (vault: Vault, purpose: ClaimPurpose): PersistentVolumeClaim => {
  const spec = VaultSpec.parse(vault.spec);
  const storageClassName = spec[purpose]?.storageClassName ?? spec.storage.storageClassName;
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: claimMetadata(vault, claimName(vault, purpose)),
    spec: {
      accessModes: ['ReadWriteOnce'],
      ...(storageClassName && { storageClassName }),
      resources: { requests: { storage: sizeOf(spec, purpose) } },
    },
  };
};

const namesLocation = (place: VaultSpec[ClaimPurpose]): boolean =>
  (place?.volumeClaim ?? place?.s3 ?? place?.azure) !== undefined;

const needsBackupClaim = (spec: VaultSpec): boolean => backupsOf(spec) !== undefined && !namesLocation(spec.backup);

/** Creates the claim if it is missing, and returns its name. */
const ensureClaim = async (
  cluster: Pick<Cluster, 'get' | 'create'>,
  vault: Vault,
  purpose: ClaimPurpose,
  signal: AbortSignal,
): Promise<string> => {
  const found = await getClaim(cluster, vault, purpose, signal);
  if (!found) await cluster.create(ownClaim(vault, purpose), { signal }).catch(ignoring('AlreadyExists'));
  return claimName(vault, purpose);
};

/** A journal's claim stays mounted until it is deleted, so that the Vault can move its entries. */
const leftoverJournalClaim = async (
  cluster: Pick<Cluster, 'get'>,
  vault: Vault,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const found = await getClaim(cluster, vault, 'journal', signal);
  return found && !found.metadata.deletionTimestamp ? claimName(vault, 'journal') : undefined;
};

const predecessorClaim = async (
  cluster: Pick<Cluster, 'get'>,
  vault: Vault,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const name = vault.spec.predecessor;
  return name && leftoverJournalClaim(cluster, { ...vault, metadata: { ...vault.metadata, name } }, signal);
};

/** Creates the missing claims, and never deletes one. Throws ApiError. */
export const ensureClaims = async (
  cluster: Pick<Cluster, 'get' | 'create'>,
  vault: Vault,
  signal: AbortSignal,
): Promise<OwnClaims> => ({
  journal: namesLocation(vault.spec.journal)
    ? await leftoverJournalClaim(cluster, vault, signal)
    : await ensureClaim(cluster, vault, 'journal', signal),
  backup: needsBackupClaim(vault.spec) ? await ensureClaim(cluster, vault, 'backup', signal) : undefined,
  predecessor: await predecessorClaim(cluster, vault, signal),
});

/** Finds the volume of a deleted Vault of this name. A new Vault takes the first. */
const existingDataVolume = async (
  cluster: Pick<Cluster, 'get'>,
  vault: Vault,
  signal: AbortSignal,
): Promise<string> => {
  for (const volume of DATA_VOLUMES) if (await getClaim(cluster, vault, volume, signal)) return volume;
  return DATA_VOLUMES[0];
};

/**
 * Returns the claim template for the Vault's StatefulSet. A template can't change, so a restore onto
 * a new volume deletes the StatefulSet. Its claim stays.
 */
export const ensureTemplate = async (
  cluster: Pick<Cluster, 'get' | 'delete'>,
  vault: Vault,
  inherited: Inherited | undefined,
  signal: AbortSignal,
): Promise<ClaimTemplate> => {
  const { namespace, name, annotations } = vault.metadata;
  const ref = { kind: kinds.StatefulSet, namespace: namespace!, name: vaultObjectName(name) };
  const set = await cluster.get<StatefulSet>(ref, { signal });
  const installed = set?.spec?.volumeClaimTemplates?.[0];
  const asked = DATA_VOLUMES.find((volume) => volume === annotations?.[DATA_VOLUME]);
  if (installed && (asked === undefined || asked === installed.metadata?.name)) return installed;
  if (set) await cluster.delete(ref, { uid: set.metadata.uid, signal });
  return { metadata: commonMetadata({ name: asked ?? (await existingDataVolume(cluster, vault, signal)) }, inherited) };
};

const growClaim = async (
  cluster: Pick<Cluster, 'apply'>,
  { metadata: { name, namespace }, spec, status }: PersistentVolumeClaim,
  size: string,
  signal: AbortSignal,
): Promise<Diagnosis | undefined> => {
  // A claim has no capacity until it is bound, and can't grow before.
  const capacity = status?.capacity?.['storage'];
  const isSmaller = (quantity: string | undefined): boolean =>
    quantity !== undefined && bytesOf(quantity) < bytesOf(size);
  if (!isSmaller(capacity)) return undefined;
  const gap = `Claim ${name} has ${capacity}, and the manifest asks for ${size}.`;
  const larger: PersistentVolumeClaim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace: namespace! },
    spec: { resources: { requests: { storage: size } } },
  };
  try {
    if (isSmaller(spec?.resources?.requests?.['storage'])) await cluster.apply(larger, { signal });
  } catch (thrown) {
    if (!isApiError(thrown, ...REFUSALS)) throw thrown;
    return { reason: 'ResizeRefused', message: `${gap} Kubernetes refuses to enlarge it: ${thrown.message}` };
  }
  const conditionMessages = status?.conditions?.flatMap(({ message }) => message ?? []).join(' ');
  const progress =
    conditionMessages || `It is being enlarged. If it stays so: kubectl -n ${namespace} describe pvc ${name}`;
  return { reason: 'ResizePending', message: `${gap} ${progress}` };
};

/** Enlarges the agent's claims, and never shrinks one. Returns why one is still too small. */
export const growClaims = async (
  cluster: Pick<Cluster, 'get' | 'apply'>,
  vault: Vault,
  signal: AbortSignal,
): Promise<Diagnosis | undefined> => {
  const spec = VaultSpec.parse(vault.spec);
  const isUsed = {
    data: true,
    data2: true,
    journal: !namesLocation(spec.journal),
    backup: needsBackupClaim(spec),
  };
  const gaps: Diagnosis[] = [];
  for (const purpose of VOLUMES.filter((volume) => isUsed[volume])) {
    const claim = await getClaim(cluster, vault, purpose, signal);
    const gap = claim && (await growClaim(cluster, claim, sizeOf(spec, purpose), signal));
    if (gap) gaps.push(gap);
  }
  return gaps.find(({ reason }) => reason === 'ResizeRefused') ?? gaps[0];
};
