/**
 * Verifies requests signed by a subject's or auditor's key (rule C4), using one fixed form of HTTP
 * Message Signatures (RFC 9421). A signature covers the method, path, query and body
 * (Content-Digest, RFC 9530). It is valid once, for one Vault, for a few minutes. The functions are
 * pure.
 */
import { createHash } from 'node:crypto';
import { utf8, verifySignature } from '@scs/protocol/core';

export interface RequestToVerify {
  readonly method: string;
  /** The path and query as they were sent. */
  readonly target: string;
  readonly body: Uint8Array | 'unread';
  readonly signatureInput: string;
  readonly signature: string;
  readonly contentDigest: string;
}
export interface SignedBy {
  /** An Ed25519 public key in hex. */
  readonly publicKey: string;
  readonly nonce: string;
  /** Unix times in seconds. */
  readonly created: number;
  readonly expires: number;
}
/** The longest time from `created` to `expires`. */
export const MAX_LIFE_SECONDS = 300;
/** The allowed clock skew of a signer. */
export const CLOCK_AHEAD_SECONDS = 5;
/**
 * Matches the Signature-Input header. Its groups are (1) all parameters, (2) created, (3) expires,
 * (4) the nonce, (5) the signer's key and (6) the Vault's key.
 */
const INPUT =
  /^sig=(\("@method" "@path" "@query" "content-digest"\);created=(\d{1,12});expires=(\d{1,12});nonce="([A-Za-z0-9_-]{16,64})";keyid="([0-9a-f]{64})";alg="ed25519";tag="scs-vault:([0-9a-f]{64})")$/;
const SIGNATURE = /^sig=:([A-Za-z0-9+/]{86}==):$/;

export const digestOf = (body: Uint8Array): string => `sha-256=:${createHash('sha256').update(body).digest('base64')}:`;

/** Builds the signature base (RFC 9421, section 2.5). */
export const signatureBase = (
  request: Pick<RequestToVerify, 'method' | 'target' | 'contentDigest'>,
  parameters: string,
): string => {
  const at = request.target.indexOf('?');
  const [path, query] = at < 0 ? [request.target, '?'] : [request.target.slice(0, at), request.target.slice(at)];
  return [
    `"@method": ${request.method}`,
    `"@path": ${path}`,
    `"@query": ${query}`,
    `"content-digest": ${request.contentDigest}`,
    `"@signature-params": ${parameters}`,
  ].join('\n');
};

/**
 * Returns the signer if the form, digest, Vault, time and signature are all valid. The caller must
 * check the nonce.
 */
export const signerOf = (request: RequestToVerify, vaultKey: string, nowMs: number): SignedBy | undefined => {
  const input = INPUT.exec(request.signatureInput);
  const signature = SIGNATURE.exec(request.signature)?.[1];
  if (!input || signature === undefined || input[6] !== vaultKey) return undefined;
  if (request.body !== 'unread' && request.contentDigest !== digestOf(request.body)) return undefined;
  const signer: SignedBy = {
    created: Number(input[2]),
    expires: Number(input[3]),
    nonce: input[4]!,
    publicKey: input[5]!,
  };
  const now = nowMs / 1000;
  const inTime =
    signer.created <= now + CLOCK_AHEAD_SECONDS &&
    signer.expires > now &&
    signer.expires - signer.created <= MAX_LIFE_SECONDS;
  if (!inTime || signer.expires < signer.created) return undefined;
  const message = utf8(signatureBase(request, input[1]!));
  return verifySignature(signer.publicKey, message, Buffer.from(signature, 'base64').toString('hex'))
    ? signer
    : undefined;
};
