/** Classifies the errors of S3 and KMS as either transient or needing a change by the operator. */
import { ServiceException } from '@smithy/core/client';
import { isServerError, isThrottlingError, isTransientError } from '@smithy/core/retry';
import { CodedError } from '../coded-error.ts';
import { errorCode } from '../logger.ts';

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

/** The answer to HEAD has no body, and so no code. The SDK then makes up a name. */
const hasCode = ({ name }: Error): boolean => /^[A-Z][A-Za-z.]{1,60}$/.test(name) && !name.startsWith('Unknown');
const codeOf = (error: Error, status: number | undefined): string => {
  if (status === undefined) return errorCode(error);
  return hasCode(error) ? error.name : `status ${status}`;
};

const refusalMessage = (error: Error, status: number, { permission, on }: CloudRequest): string => {
  const code = codeOf(error, status);
  if (WRONG_CREDENTIALS.has(code)) return `${on}: the credentials are wrong or have expired (${code})`;
  if (WRONG_REGION.has(code) || status === 301) return `${on} is in another region than the manifest says (${code})`;
  if (code === 'RequestTimeTooSkewed') return `${on}: the clock of this machine is wrong`;
  if (code === 'InvalidObjectState') return `${on} has archived the object (${code}); restore it there first`;
  const lacking = MISSING_PERMISSION.exec(error.message)?.[1];
  if (lacking !== undefined || DENIED.has(code))
    return `the credentials lack the permission ${lacking ?? permission} on ${on}`;
  const isBareDenial = !hasCode(error) && (status === 401 || status === 403);
  return `${on} refuses ${permission} (${code})${isBareDenial ? '; check the credentials and their permissions' : ''}`;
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
  const code = codeOf(error, status);
  if (status === undefined) return new CloudError('CloudUnavailable', `${asked.on} does not answer (${code})`, error);
  if (isTransientError(error) || isServerError(error))
    return new CloudError('CloudUnavailable', `${asked.on} fails (${code})`, error);
  if (status === 404) return new CloudError('CloudMissing', `${asked.on} has no such object, or does not exist`, error);
  if (status === BUSY)
    return new CloudError(
      'CloudUnavailable',
      `${asked.on} is busy with another request for this object (${code})`,
      error,
    );
  if (status === 412) return new CloudError('CloudConflict', `${asked.on} has such an object already`, error);
  return new CloudError('CloudRefused', refusalMessage(error, status, asked), error);
};
