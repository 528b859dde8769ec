/**
 * Creates claims for a Vault's journal and backups if the manifest names no location (rule B8, ADR
 * 0055). They are separate claims because a StatefulSet's claim templates are immutable.
 */
import { VaultSpec, type Vault } from '@scs/protocol/resources';
import type { Cluster } from '../../kube/client.ts';
import { ignoring, isApiError } from '../../kube/errors.ts';
import * as kinds from '../../kube/kinds.ts';
import type { PersistentVolumeClaim } from '../../kube/objects.ts';
import type { Diagnosis } from '../pod-diagnosis.ts';
import { unownedMetadata, vaultObjectName, type OwnClaims } from './vault-objects.ts';

type ClaimPurpose = keyof OwnClaims;

/** The Vault's file holds the journal too, so a claim of the same size never fills first. */
const defaultSize = ({ storage, backup }: VaultSpec, purpose: ClaimPurpose): string =>
  purpose === 'backup' && backup
    ? storage.size.replace(/[0-9.]+/, (number) => String(Math.ceil(Number(number) * (backup.keep + 1))))
    : storage.size;

const claimName = ({ metadata }: Vault, purpose: ClaimPurpose): string =>
  `${purpose}-${vaultObjectName(metadata.name)}-0`;

export const ownClaim = (vault: Vault, purpose: ClaimPurpose): PersistentVolumeClaim => {
  const spec = VaultSpec.parse(vault.spec);
  const storageClassName = spec[purpose]?.storageClassName ?? spec.storage.storageClassName;
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: unownedMetadata(vault, claimName(vault, purpose)),
    spec: {
      accessModes: ['ReadWriteOnce'],
      ...(storageClassName && { storageClassName }),
      resources: { requests: { storage: spec[purpose]?.size ?? defaultSize(spec, purpose) } },
    },
  };
};

const namesLocation = (place: VaultSpec[ClaimPurpose]): boolean =>
  (place?.volumeClaim ?? place?.s3 ?? place?.azure) !== undefined;

export interface EnsuredClaims {
  readonly own: OwnClaims;
  /** The reason why the journal's default claim could not be created. */
  readonly refused?: Diagnosis;
}

/** Creates the missing claims, and never changes or deletes one. Throws ApiError. */
export const ensureClaims = async (
  cluster: Pick<Cluster, 'get' | 'create'>,
  vault: Vault,
  journalByDefault: boolean,
  signal: AbortSignal,
): Promise<EnsuredClaims> => {
  const ensure = async (purpose: ClaimPurpose, wanted: boolean): Promise<string | undefined> => {
    const name = claimName(vault, purpose);
    const found = await cluster.get(
      { kind: kinds.PersistentVolumeClaim, namespace: vault.metadata.namespace!, name },
      { signal },
    );
    // A journal's claim stays mounted until it is deleted, so that the Vault can move its entries.
    if (!wanted) return found && !found.metadata.deletionTimestamp ? name : undefined;
    if (!found) await cluster.create(ownClaim(vault, purpose), { signal }).catch(ignoring('AlreadyExists'));
    return name;
  };
  const { journal, backup } = vault.spec;
  const own = { backup: backup && !namesLocation(backup) ? await ensure('backup', true) : undefined };
  try {
    return { own: { ...own, journal: await ensure('journal', journal ? !namesLocation(journal) : journalByDefault) } };
  } catch (thrown) {
    // A quota must not stop a Vault whose manifest never asked for this claim.
    if (journal || !isApiError(thrown, 'Forbidden')) throw thrown;
    return {
      own,
      refused: {
        reason: 'ClaimRefused',
        message: `The journal has no copy, because Kubernetes refuses its claim: ${thrown.message}`,
      },
    };
  }
};
