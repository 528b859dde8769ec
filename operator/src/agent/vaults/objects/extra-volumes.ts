/** Mounts a Vault's optional claims and Secrets. A variable tells the process each one's path. */
import { backupsOf, bucketPlaceOf, type VaultSpec } from '@scs/protocol/resources';
import type { Container, Volume } from '../../pod-parts.ts';

/** The names of the claims that the agent has made for a Vault. */
export interface OwnClaims {
  readonly journal?: string | undefined;
  readonly backup?: string | undefined;
  /** The journal's claim of `spec.predecessor`. */
  readonly predecessor?: string | undefined;
}

type VolumeSource = Omit<Volume, 'name'>;
interface ExtraVolume {
  readonly name: string;
  readonly variable: string;
  readonly path: string;
  /** Undefined if the Vault does not have this volume. */
  readonly source: VolumeSource | undefined;
  readonly mountOptions?: typeof READ_ONLY;
}
interface VolumeParts {
  readonly env: NonNullable<Container['env']>;
  readonly mounts: NonNullable<Container['volumeMounts']>;
  readonly volumes: Volume[];
}

const READ_ONLY = { readOnly: true };

const fromClaim = (claimName: string | undefined, options?: typeof READ_ONLY): VolumeSource | undefined =>
  claimName === undefined ? undefined : { persistentVolumeClaim: { claimName, ...options } };

const fromSecret = (secretName: string | undefined, options?: { optional: true }): VolumeSource | undefined =>
  secretName === undefined ? undefined : { secret: { secretName, defaultMode: 0o440, ...options } };

const possibleVolumes = (spec: VaultSpec, own: OwnClaims): ExtraVolume[] => {
  const { journal, cloudSecret, importVolumeClaim, receipts } = spec;
  const journalClaim = bucketPlaceOf(journal) ? undefined : (journal?.volumeClaim ?? own.journal);
  // If the journal has moved elsewhere, the Vault takes the entries over from the agent's claim.
  const formerClaim = own.journal === journalClaim ? undefined : own.journal;
  const backupClaim = backupsOf(spec)?.volumeClaim ?? own.backup;
  const { predecessor } = spec;
  return [
    // This path is outside the data mount, so that a backup of the data never includes it (B8).
    { name: 'journal', variable: 'SCS_JOURNAL', path: '/var/lib/scs-journal', source: fromClaim(journalClaim) },
    {
      name: 'former-journal',
      variable: 'SCS_FORMER_JOURNAL',
      path: '/var/lib/scs-former-journal',
      source: fromClaim(formerClaim),
    },
    {
      name: 'predecessor-journal',
      variable: 'SCS_PREDECESSOR_JOURNAL',
      path: '/var/lib/scs-predecessor-journal',
      source: fromClaim(own.predecessor),
    },
    {
      name: 'predecessor-key',
      variable: 'SCS_PREDECESSOR_KEY',
      path: '/etc/scs/predecessor-key',
      source: fromSecret(predecessor && `vault-${predecessor}-data-key`, { optional: true }),
      mountOptions: READ_ONLY,
    },
    { name: 'backup', variable: 'SCS_BACKUP', path: '/var/lib/scs-backup', source: fromClaim(backupClaim) },
    {
      name: 'import',
      variable: 'SCS_IMPORT',
      path: '/import',
      source: fromClaim(importVolumeClaim, READ_ONLY),
      mountOptions: READ_ONLY,
    },
    {
      name: 'cloud',
      variable: 'SCS_CLOUD',
      path: '/etc/scs/cloud',
      source: fromSecret(cloudSecret),
      mountOptions: READ_ONLY,
    },
    {
      name: 'receipts',
      variable: 'SCS_RECEIPTS',
      path: '/etc/scs/receipts',
      source: fromSecret(receipts?.digestSecret, { optional: true }),
      mountOptions: READ_ONLY,
    },
  ];
};

export const extraVolumeParts = (spec: VaultSpec, own: OwnClaims): VolumeParts => {
  const used = possibleVolumes(spec, own).filter(({ source }) => source !== undefined);
  return {
    env: used.map(({ variable, path }) => ({ name: variable, value: path })),
    mounts: used.map(({ name, path, mountOptions }) => ({ name, mountPath: path, ...mountOptions })),
    volumes: used.map(({ name, source }) => ({ name, ...source })),
  };
};
