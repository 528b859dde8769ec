/**
 * Tokens that stand for a key, so that a page stays signed in without storing the key (rule C4).
 * The key's holder is looked up at each request, so removing a key ends its sessions.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { BoundedMap } from '@scs/runtime';

const SESSION_MS = 12 * 3_600_000;
const TOKEN = /^(key\.([0-9a-f]{64})\.(\d{1,16})\.[0-9a-f]{16})\.([0-9a-f]{64})$/;
const MAX_ENDED = 100_000;

export class Sessions {
  /** The tokens' MAC key. It is never stored, so a restart of the Vault ends all sessions. */
  readonly #secret = randomBytes(32);
  /** The tokens of those who have signed out, also the issuer's. */
  readonly #ended = new BoundedMap<string, true>(MAX_ENDED);

  open(publicKey: string, nowMs: number): string {
    const claims = `key.${publicKey}.${Math.floor(nowMs) + SESSION_MS}.${randomBytes(8).toString('hex')}`;
    return `${claims}.${this.#mac(claims).toString('hex')}`;
  }

  /** Returns undefined for a token that is foreign, altered or expired. */
  publicKeyOf(token: string, nowMs: number): string | undefined {
    const [, claims, publicKey, expires, mac] = TOKEN.exec(token) ?? [];
    if (claims === undefined || !timingSafeEqual(this.#mac(claims), Buffer.from(mac!, 'hex'))) return undefined;
    return nowMs < Number(expires) ? publicKey : undefined;
  }

  end(token: string): void {
    this.#ended.set(this.#nameOf(token), true);
  }

  hasEnded(token: string): boolean {
    return this.#ended.has(this.#nameOf(token));
  }

  /** Leaves out the signature, which has several valid spellings. */
  #nameOf(token: string): string {
    return this.#mac(`ended ${token.slice(0, token.lastIndexOf('.'))}`).toString('base64');
  }

  #mac(claims: string): Buffer {
    return createHmac('sha256', this.#secret).update(claims).digest();
  }
}
