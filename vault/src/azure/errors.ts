/**
 * Classifies the errors of Microsoft's SDK. The messages contain no URLs and no response bodies.
 */
import type { RestError } from '@azure/storage-blob';
import { errorCode } from '@scs/runtime';
import { CloudError } from '@scs/runtime/cloud';

const REFUSALS: Readonly<Record<string, string>> = {
  AuthenticationFailed: 'the credentials are wrong, or the clock of this machine is',
  AuthorizationFailure: "check the credentials, and the account's network rules",
  AuthorizationPermissionMismatch:
    'give the identity the role Storage Blob Data Contributor, and for spec.segments also Storage Blob Delegator on the account',
  BlobImmutableDueToPolicy: 'its retention policy keeps the object',
  KeyBasedAuthenticationNotPermitted: 'the account takes no keys, so use workload identity',
};

/** Entra ID's codes for a token that matches no federated credential. */
const UNFEDERATED = /^AADSTS70021[123]?$/;

const fieldsOf = (error: unknown): Partial<RestError> => (error instanceof Error ? error : {});
/** The answer to HEAD has no body, so the code is taken from its header. */
const codeOf = (error: unknown): string | undefined => fieldsOf(error).response?.headers.get('x-ms-error-code');

export const isThrottled = (error: unknown): boolean => codeOf(error) === 'ServerBusy';

/** `on` names the container. */
export const azureError = (error: unknown, on: string): CloudError => {
  if (error instanceof CloudError) return error;
  const { statusCode, message = '' } = fieldsOf(error);
  const code = codeOf(error) ?? (statusCode === undefined ? errorCode(error) : `status ${statusCode}`);
  const entraCode = /AADSTS\d+/.exec(message)?.[0];
  if (entraCode) {
    const advice = UNFEDERATED.test(entraCode)
      ? "; its federated credential must name this cluster's issuer and the Vault's service account"
      : '';
    return new CloudError('CloudRefused', `Entra ID refuses the identity (${entraCode})${advice}`, error);
  }
  if (statusCode === undefined || statusCode >= 500 || statusCode === 408 || statusCode === 429)
    return new CloudError('CloudUnavailable', `${on} or Entra ID does not answer (${code})`, error);
  if (statusCode === 404) return new CloudError('CloudMissing', `${on} has no such object, or does not exist`, error);
  if (code === 'BlobAlreadyExists' || code === 'ConditionNotMet')
    return new CloudError('CloudConflict', `${on} has such an object already`, error);
  return new CloudError('CloudRefused', `${on} refuses (${code}): ${REFUSALS[code] ?? 'check its settings'}`, error);
};
