/**
 * Credentials of the pod's role that last. A signed URL ends with its credentials, and so does a read that keeps them.
 * The SDK's own session has an hour, and is used until minutes before its end.
 */
import { defaultProvider } from '@aws-sdk/credential-provider-node';
import { ServiceException } from '@smithy/core/client';
import type { Credentials } from './aws.ts';

/** STS refuses a session beyond the role's maximum, which is 1 to 12 hours, and does not name that maximum. */
const SESSION_SECONDS = [12 * 3600, 6 * 3600, 2 * 3600, undefined];
/** A session this young is as good as a new one. */
const FRESH_MS = 60_000;
/** While STS fails, a session with this much time left still serves. */
const USABLE_MS = 300_000;

const remainingMs = ({ expiration }: Credentials): number => (expiration?.getTime() ?? Infinity) - Date.now();

export class RoleSessions {
  readonly #clientConfig: object;
  #held: { readonly credentials: Credentials; readonly openedAt: number } | undefined;
  #opening: Promise<Credentials> | undefined;
  /** The index of the longest session that the role has given. */
  #longest = 0;

  /** Requests to STS take the region and the proxy from `clientConfig`. */
  constructor(clientConfig: object) {
    this.#clientConfig = clientConfig;
  }

  /** Returns credentials that last `seconds`, or else as long as the role allows. Throws the SDK's errors. */
  async lasting(seconds: number): Promise<Credentials> {
    const held = this.#held;
    if (held && (remainingMs(held.credentials) >= seconds * 1000 || Date.now() - held.openedAt < FRESH_MS))
      return held.credentials;
    try {
      return await (this.#opening ??= this.#open().finally(() => (this.#opening = undefined)));
    } catch (error) {
      if (held && remainingMs(held.credentials) > USABLE_MS) return held.credentials;
      throw error;
    }
  }

  async #open(): Promise<Credentials> {
    for (let index = this.#longest; ; index++) {
      const durationSeconds = SESSION_SECONDS[index];
      const settings = { parentClientConfig: { ...this.#clientConfig }, ...(durationSeconds && { durationSeconds }) };
      try {
        const credentials = await defaultProvider(settings)();
        this.#longest = index;
        this.#held = { credentials, openedAt: Date.now() };
        return credentials;
      } catch (error) {
        const isRefused = error instanceof ServiceException && error.$fault === 'client';
        if (!isRefused || durationSeconds === undefined) throw error;
      }
    }
  }
}
