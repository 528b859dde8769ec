/** Refuses the TLS certificates that their enterprises have revoked (rule N10). */
import { X509Certificate } from 'node:crypto';
import { status, type ServerWritableStream } from '@grpc/grpc-js';
import type { State } from '@scs/protocol/log';
import { revokedTlsKeys } from '@scs/protocol/rules';
import { enterpriseIdentity, tlsKeyDigest } from '@scs/proto';
import { BoundedMap } from '@scs/runtime';

type Call = Pick<ServerWritableStream<unknown, unknown>, 'getAuthContext'>;
type Stream = Call & NodeJS.EventEmitter;

export const REVOKED = 'the enterprise has revoked this certificate';

export class Revocations {
  readonly #state: () => State;
  readonly #identityOfStream = new Map<Stream, string>();
  /** Caches the keys' digests. Every call is checked, and parsing a certificate is slow. */
  readonly #keyOfFingerprint = new BoundedMap<string, string>(4096);

  constructor(state: () => State) {
    this.#state = state;
  }

  isRevoked(call: Call, identity: string): boolean {
    const revoked = revokedTlsKeys(this.#state(), identity.replace(enterpriseIdentity(''), ''));
    if (revoked.length === 0) return false;
    const certificate = call.getAuthContext().sslPeerCertificate;
    if (!certificate) return true;
    const { fingerprint256, raw } = certificate;
    const key = this.#keyOfFingerprint.get(fingerprint256) ?? tlsKeyDigest(new X509Certificate(raw));
    this.#keyOfFingerprint.set(fingerprint256, key);
    return revoked.includes(key);
  }

  /**
   * Registers a stream for `endRevokedStreams`. A watch can stay open for months after its check.
   */
  track(stream: Stream, identity: string): void {
    this.#identityOfStream.set(stream, identity);
    stream.once('close', () => this.#identityOfStream.delete(stream));
  }

  endRevokedStreams(): void {
    for (const [stream, identity] of this.#identityOfStream) {
      if (!this.isRevoked(stream, identity)) continue;
      this.#identityOfStream.delete(stream);
      stream.emit('error', { code: status.PERMISSION_DENIED, details: REVOKED });
    }
  }
}
