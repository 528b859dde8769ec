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
/** Matches the Signature header, and captures the Base64 of its 64 bytes. */
const SIGNATURE = /^sig=:([A-Za-z0-9+/]{86}==):$/;

export const digestOf = (body: Uint8Array): string => `sha-256=:${createHash('sha256').update(body).digest('base64')}:`;

/** Builds the signature base (RFC 9421, section 2.5). */
export const signatureBase = (
  request: Pick<RequestToVerify, 'method' | 'target' | 'contentDigest'>,
  parameters: string,
): string => {
  const at = request.target.indexOf('?');
  const path = at < 0 ? request.target : request.target.slice(0, at);
  const query = at < 0 ? '?' : request.target.slice(at);
  return [
    `"@method": ${request.method}`,
    `"@path": ${path}`,
    `"@query": ${query}`,
    `"content-digest": ${request.contentDigest}`,
    `"@signature-params": ${parameters}`,
  ].join('\n');
};

interface SignatureInput {
  /** The header without its label, as the signature covers it. */
  readonly parameters: string;
  readonly signer: SignedBy;
  readonly vaultKey: string;
}

const parseSignatureInput = (header: string): SignatureInput | undefined => {
  const match = INPUT.exec(header);
  if (!match) return undefined;
  const [, parameters, created, expires, nonce, publicKey, vaultKey] = match;
  const signer = { created: Number(created), expires: Number(expires), nonce: nonce!, publicKey: publicKey! };
  return { parameters: parameters!, signer, vaultKey: vaultKey! };
};

const isValidAt = ({ created, expires }: SignedBy, nowSeconds: number): boolean => {
  const lifeSeconds = expires - created;
  if (lifeSeconds < 0 || lifeSeconds > MAX_LIFE_SECONDS) return false;
  return created <= nowSeconds + CLOCK_AHEAD_SECONDS && expires > nowSeconds;
};

/**
 * Returns the signer if the form, digest, Vault, time and signature are all valid. The caller must
 * check the nonce.
 */
export const signerOf = (request: RequestToVerify, vaultKey: string, nowMs: number): SignedBy | undefined => {
  const input = parseSignatureInput(request.signatureInput);
  const signature = SIGNATURE.exec(request.signature)?.[1];
  if (!input || signature === undefined || input.vaultKey !== vaultKey) return undefined;
  if (request.body !== 'unread' && request.contentDigest !== digestOf(request.body)) return undefined;
  const { signer, parameters } = input;
  if (!isValidAt(signer, nowMs / 1000)) return undefined;
  const message = utf8(signatureBase(request, parameters));
  const signatureHex = Buffer.from(signature, 'base64').toString('hex');
  return verifySignature(signer.publicKey, message, signatureHex) ? signer : undefined;
};
