/** Builds the ports for the external storage and key sources that the manifest names. */
import { backupsOf, bucketPlaceOf, type BucketPlace } from '@scs/protocol/resources';
import type { Logger } from '@scs/runtime';
import { mountedCredentials, type Bucket, type CloudAccess, S3Bucket } from '@scs/runtime/cloud';
import { AzureBucket } from './azure/bucket.ts';
import { BucketBackupStorage, FolderBackupStorage, type BackupStorage } from './backup/storage.ts';
import { ConfigError, type VaultConfig } from './config.ts';
import { EntrySeal, type JournalCopy, type SpareKeyFile } from './journal/copy.ts';
import { FolderCopy } from './journal/folder-copy.ts';
import { BucketCopy } from './journal/bucket-copy.ts';
import { KmsSource } from './keys/kms-source.ts';
import type { KeyRing } from './keys/key-file.ts';
import { SecretSource } from './keys/secret-source.ts';
import type { VaultKeys } from './store/keys.ts';
import type { VaultStore } from './store/vault-store.ts';
import { SegmentBucket } from './tasks/ranges/segment-bucket.ts';

/** `onWait` is called when a service throttles requests. */
type Config = Pick<VaultConfig, 'environment' | 'manifest'> & Pick<CloudAccess, 'onWait'>;

const accessOf = ({ environment: { SCS_CLOUD: folder }, manifest, onWait }: Config): CloudAccess => {
  if (folder === undefined && manifest.serviceAccountName === undefined)
    throw new ConfigError('SCS_CLOUD: azure, s3 and kms need spec.cloudSecret, or a role of spec.serviceAccountName');
  return { ...(folder !== undefined && { credentials: mountedCredentials(folder) }), ...(onWait && { onWait }) };
};
export const bucketOf = (config: Config, place: BucketPlace): Bucket =>
  'container' in place
    ? new AzureBucket(place, { ...accessOf(config), secretFolder: config.environment.SCS_CLOUD })
    : new S3Bucket(place, accessOf(config));

/**
 * Prefers the KMS if there is one. The Secret's key then only unwraps keys that it wrapped earlier.
 * Throws ConfigError.
 */
export const keyRingOf = (config: Config): KeyRing => {
  const { environment: env, manifest } = config;
  const secret = new SecretSource(env.SCS_DATA_KEY, env.SCS_VAULT);
  const legacy = (): Promise<string> => secret.key();
  const kms = manifest.encryption?.kms;
  if (!kms) return { preferred: secret, others: [], legacy };
  return { preferred: new KmsSource({ ...kms, ...accessOf(config), vault: env.SCS_VAULT }), others: [secret], legacy };
};

type JournalKey = Pick<VaultKeys, 'journalKey'>;
const sealOf = ({ environment }: Config, { journalKey }: JournalKey): EntrySeal =>
  new EntrySeal(journalKey, environment.SCS_VAULT);

/**
 * Returns a factory for the journal's copy (B8), or undefined if no location is configured. Throws
 * ConfigError.
 */
export const journalCopyOf = (config: Config): ((keys: JournalKey) => JournalCopy & SpareKeyFile) | undefined => {
  const { environment: env, manifest } = config;
  const place = bucketPlaceOf(manifest.journal);
  if (place) {
    const bucket = bucketOf(config, { ...place, prefix: `${place.prefix}${env.SCS_VAULT}/` });
    return (keys) => new BucketCopy(bucket, sealOf(config, keys));
  }
  const folder = env.SCS_JOURNAL;
  if (folder !== undefined) return (keys) => new FolderCopy(folder, sealOf(config, keys));
  if (manifest.journal) throw new ConfigError('SCS_JOURNAL: spec.journal needs the folder of its volume');
  return undefined;
};
/**
 * Returns a factory for the copy on the agent's volume claim, after the manifest has moved it
 * elsewhere.
 */
export const formerJournalCopyOf = (config: Config): ((keys: JournalKey) => FolderCopy) | undefined => {
  const folder = config.environment.SCS_FORMER_JOURNAL;
  return folder === undefined ? undefined : (keys) => new FolderCopy(folder, sealOf(config, keys));
};

/**
 * An empty key, for reading a copy's head and spare keys, which the journal's key does not seal.
 */
export const NO_JOURNAL_KEY: JournalKey = { journalKey: '' };

/** Returns undefined if the owner has opted out, or if no agent has mounted the default claim. Throws ConfigError. */
export const backupStorageOf = (config: Config): BackupStorage | undefined => {
  const { environment: env, manifest } = config;
  const backups = backupsOf(manifest);
  if (!backups) return undefined;
  const place = bucketPlaceOf(backups);
  if (place) return new BucketBackupStorage(bucketOf(config, place), `${env.SCS_VAULT}/backup/`);
  if (env.SCS_BACKUP !== undefined) return new FolderBackupStorage(`${env.SCS_BACKUP}/${env.SCS_VAULT}`);
  if (manifest.backup) throw new ConfigError('SCS_BACKUP: spec.backup needs the folder of its volume');
  return undefined;
};

/** Returns undefined if slices read only from the Vault. Throws ConfigError. */
export const segmentBucketOf = (config: Config, store: VaultStore, log: Logger): SegmentBucket | undefined => {
  const place = bucketPlaceOf(config.manifest.segments);
  if (!place) return undefined;
  const prefix = `${place.prefix}${config.environment.SCS_VAULT}/segments/`;
  return new SegmentBucket(store, bucketOf(config, { ...place, prefix }), log);
};
