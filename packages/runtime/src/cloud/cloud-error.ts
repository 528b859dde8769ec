/** Classifies the errors of S3 and KMS as either transient or needing a change by the operator. */
import { ServiceException } from '@smithy/core/client';
import { isServerError, isThrottlingError, isTransientError } from '@smithy/core/retry';
import { CodedError } from '../coded-error.ts';

/**
 * CloudUnavailable is transient. CloudMissing means that the object does not exist, and
 * CloudConflict that it already does. CloudRefused means wrong credentials or permissions.
 */
export class CloudError extends CodedError<'CloudUnavailable' | 'CloudRefused' | 'CloudMissing' | 'CloudConflict'> {}

/** A request in the terms of an IAM policy, such as `s3:PutObject` on `bucket alder-backups`. */
export interface CloudRequest {
  readonly permission: string;
  readonly on: string;
}

/**
 * S3's status while another request for the object is running. That request may fail, so the object
 * may not exist.
 */
export const BUSY = 409;

const WRONG_CREDENTIALS: ReadonlySet<string> = new Set([
  'ExpiredToken',
  'ExpiredTokenException',
  'IncompleteSignature',
  'InvalidAccessKeyId',
  'InvalidClientTokenId',
  'InvalidIdentityToken',
  'InvalidSignatureException',
  'InvalidToken',
  'SignatureDoesNotMatch',
  'UnrecognizedClientException',
]);
const DENIED: ReadonlySet<string> = new Set(['AccessDenied', 'AccessDeniedException']);
const WRONG_REGION: ReadonlySet<string> = new Set([
  'AuthorizationHeaderMalformed',
  'IllegalLocationConstraintException',
  'PermanentRedirect',
]);
/**
 * AWS names the missing permission, which may differ from the request's: for example, to use the
 * bucket's key or to assume a role.
 */
const MISSING_PERMISSION = /not authorized to perform:? ([a-z0-9-]+:[A-Za-z]+)/i;

const refusalMessage = (error: Error, status: number | undefined, { permission, on }: CloudRequest): string => {
  if (WRONG_CREDENTIALS.has(error.name)) return `${on}: the credentials are wrong or have expired (${error.name})`;
  if (WRONG_REGION.has(error.name) || status === 301) return `${on} is in another region than the manifest says`;
  if (error.name === 'RequestTimeTooSkewed') return `${on}: the clock of this machine is wrong`;
  const lacking = MISSING_PERMISSION.exec(error.message)?.[1];
  if (lacking !== undefined || DENIED.has(error.name) || status === 401 || status === 403)
    return `the credentials lack the permission ${lacking ?? permission} on ${on}`;
  return `${on} refuses ${permission} (${error.name})`;
};

type SdkError = Parameters<typeof isThrottlingError>[0];
const isError = (error: unknown): error is SdkError => error instanceof Error;

/** Converts an SDK error. The message contains no URLs and no response bodies. */
export const cloudError = (error: unknown, asked: CloudRequest): CloudError => {
  if (error instanceof CloudError) return error;
  if (!isError(error)) return new CloudError('CloudUnavailable', `${asked.on} does not answer`, error);
  if (error.name === 'CredentialsProviderError')
    return new CloudError(
      'CloudRefused',
      `there are no credentials for ${asked.on}: give access keys in spec.cloudSecret, or a role to the service account in spec.serviceAccountName`,
      error,
    );
  if (isThrottlingError(error))
    return new CloudError('CloudUnavailable', `${asked.on} is asked too often and wants us to wait`, error);
  const status = error instanceof ServiceException ? error.$metadata.httpStatusCode : undefined;
  if (status === undefined || isTransientError(error) || isServerError(error))
    return new CloudError('CloudUnavailable', `${asked.on} does not answer`, error);
  if (status === 404) return new CloudError('CloudMissing', `${asked.on} has no such object, or does not exist`, error);
  if (status === BUSY)
    return new CloudError('CloudUnavailable', `${asked.on} is busy with another request for this object`, error);
  if (status === 412) return new CloudError('CloudConflict', `${asked.on} has such an object already`, error);
  return new CloudError('CloudRefused', refusalMessage(error, status, asked), error);
};
