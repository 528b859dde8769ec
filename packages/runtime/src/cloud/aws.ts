/**
 * Credentials, timeouts and retries for services that speak AWS's protocols. Credentials come from
 * a mounted Secret, or from the SDK's default chain (IRSA, pod identity, instance profile).
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { StandardRetryStrategy, type StandardRetryStrategyOptions } from '@smithy/core/retry';
import { errorCode } from '../logger.ts';
import { agentProxy } from '../proxy.ts';
import { BUSY, CloudError } from './cloud-error.ts';

export interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
  /** A client keeps credentials until shortly before they expire. */
  readonly expiration?: Date;
}
export interface CloudAccess {
  /** Without credentials, the client uses the pod's role. */
  readonly credentials?: () => Promise<Credentials>;
  /** Called each time a service throttles a request. */
  readonly onWait?: (service: string) => void;
  /** For tests: the backoff between attempts. */
  readonly backoff?: StandardRetryStrategyOptions['backoff'];
}

/**
 * Reads the files `access-key-id`, `secret-access-key` and the optional `session-token`. They are
 * read for each request, so they can be rotated. `secret` names their source in an error.
 */
export const mountedCredentials =
  (folder: string, secret = 'spec.cloudSecret') =>
  async (): Promise<Credentials> => {
    const read = (name: string): Promise<string> => readFile(join(folder, name), 'utf8').then((text) => text.trim());
    try {
      const [accessKeyId, secretAccessKey] = await Promise.all([read('access-key-id'), read('secret-access-key')]);
      const sessionToken = await read('session-token').catch(() => '');
      return { accessKeyId, secretAccessKey, expiration: new Date(), ...(sessionToken !== '' && { sessionToken }) };
    } catch (error) {
      const code = errorCode(error);
      const why = code === 'ENOENT' ? 'has no access-key-id and secret-access-key' : `can't be read (${code})`;
      throw new CloudError('CloudRefused', `${secret} ${why}`, error);
    }
  };

export const TRIES = 4;
/** With exponential backoff, this takes about half a minute on average. */
export const TRIES_WHEN_THROTTLED = 8;

type Token = Awaited<ReturnType<StandardRetryStrategy['acquireInitialRetryToken']>>;
type Failure = Parameters<StandardRetryStrategy['refreshRetryTokenForRetry']>[1];
/** A throttled request had no effect, so it is retried for longer, even if it is not idempotent. */
class ThrottleAwareRetryStrategy extends StandardRetryStrategy {
  readonly #tries: number;
  readonly #onWait: () => void;
  constructor(tries: number, onWait: () => void, backoff: CloudAccess['backoff']) {
    super({ maxAttempts: TRIES_WHEN_THROTTLED, ...(backoff && { backoff }) });
    this.#tries = tries;
    this.#onWait = onWait;
  }
  override async refreshRetryTokenForRetry(token: Token, failure: Failure): Promise<Token> {
    const errorType = failure.error?.$metadata?.httpStatusCode === BUSY ? 'THROTTLING' : failure.errorType;
    if (errorType === 'THROTTLING') this.#onWait();
    else if (token.getRetryCount() + 1 >= this.#tries) throw new Error('not asked again');
    return super.refreshRetryTokenForRetry(token, { ...failure, errorType });
  }
}

interface AwsServiceOptions {
  readonly service: 's3' | 'kms';
  readonly region: string;
  /** The endpoint of a service other than AWS. */
  readonly endpoint?: string | undefined;
  /** Disables retries of requests that may have succeeded without a response. */
  readonly once?: boolean;
}
/** Builds the settings of an SDK client. */
export const clientSettings = (
  { credentials, onWait, backoff }: CloudAccess,
  { service, region, endpoint, once = false }: AwsServiceOptions,
) => ({
  region,
  ...(endpoint !== undefined && { endpoint }),
  ...(credentials && { credentials }),
  retryStrategy: new ThrottleAwareRetryStrategy(once ? 1 : TRIES, () => onWait?.(service), backoff),
  requestHandler: {
    connectionTimeout: 10_000,
    requestTimeout: 60_000,
    socketTimeout: 60_000,
    throwOnRequestTimeout: true,
    httpsAgent: agentProxy(),
  },
});
