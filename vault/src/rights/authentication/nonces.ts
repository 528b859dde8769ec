/**
 * Accepts each nonce of a signed request once. Nonces are kept in memory until they expire, so
 * requests signed before this process started are rejected.
 */
import { CLOCK_AHEAD_SECONDS, type SignedBy } from './signed-request.ts';

export type NonceStatus = 'fresh' | 'replayed' | 'full';
const MAX_NONCES = 50_000;

export class Nonces {
  readonly #expiry = new Map<string, number>();
  readonly #beganMs: number;
  readonly #max: number;
  /** The latest expiry among the evicted nonces. */
  #evictedUntilMs = 0;
  constructor(beganMs: number, max = MAX_NONCES) {
    this.#beganMs = beganMs;
    this.#max = max;
  }

  /** Call this only after verifying the signature, or strangers could fill the cache. */
  take({ publicKey, nonce, created, expires }: SignedBy, nowMs: number): NonceStatus {
    // An earlier process may have answered the request, if the signer's clock is ahead by the
    // allowed maximum.
    if (created * 1000 <= this.#beganMs + CLOCK_AHEAD_SECONDS * 1000) return 'replayed';
    // A request can expire, and lose its nonce, while it waits for the lookup of its key.
    if (expires * 1000 <= this.#evictedUntilMs) return 'replayed';
    const name = `${publicKey} ${nonce}`;
    if (this.#expiry.has(name)) return 'replayed';
    if (this.#expiry.size >= this.#max) this.#evictExpired(nowMs);
    if (this.#expiry.size >= this.#max) return 'full';
    this.#expiry.set(name, expires * 1000);
    return 'fresh';
  }
  #evictExpired(nowMs: number): void {
    for (const [name, expiresMs] of this.#expiry) {
      if (expiresMs > nowMs) continue;
      this.#expiry.delete(name);
      this.#evictedUntilMs = Math.max(this.#evictedUntilMs, expiresMs);
    }
  }
}
