/**
 * The interface of buckets, and the services that speak AWS's protocols, for the Vault and the
 * masters.
 */
export {
  clientSettings,
  mountedCredentials,
  TRIES,
  TRIES_WHEN_THROTTLED,
  type CloudAccess,
  type Credentials,
} from './aws.ts';
export {
  PART_BYTES,
  readWholeBody,
  type Bucket,
  type Chunks,
  type ListedObject,
  type ObjectVersion,
} from './bucket.ts';
export { CloudError, cloudError } from './cloud-error.ts';
export { S3Bucket, type BucketLocation } from './s3.ts';
