/**
 * Verifies tokens of the manifest's OpenID Connect issuer with its published keys, and maps them to
 * subjects.
 */
import { parseJsonAs } from '@scs/protocol/core';
import { readAtMost } from '@scs/runtime';
import { createLocalJWKSet, createRemoteJWKSet, customFetch, errors, jwtVerify, type JWTVerifyGetKey } from 'jose';
import * as z from 'zod';
import type { RightsSpec } from '@scs/protocol/resources';
import { MAX_SUBJECT_LENGTH } from '../../store/subjects/subjects.ts';

type Oidc = NonNullable<RightsSpec['oidc']>;
/**
 * Only asymmetric algorithms are allowed, because a shared secret would let a verifier forge
 * tokens.
 */
const ALGORITHMS = ['RS256', 'PS256', 'ES256', 'ES384', 'EdDSA', 'Ed25519'];
const MAX_TOKEN = 8_192;
const MAX_ANSWER_BYTES = 65_536;
export const FETCH_MS = 5_000;

/** The issuer's keys can't be fetched now. */
export class IssuerUnavailable extends Error {
  readonly code = 'IssuerUnavailable';
}
export type TokenReader = (token: string) => Promise<string | undefined>;

const JwkSet = z.object({
  keys: z
    .array(z.looseObject({ kty: z.string() }))
    .min(1)
    .max(64),
});
export const isKeySet = (text: string): boolean => parseJsonAs(JwkSet, text) !== undefined;
/** Throws if the text is not a JWK set. */
const localKeys = (text: string): JWTVerifyGetKey => createLocalJWKSet(JwkSet.parse(JSON.parse(text)));

export const boundedFetch = async (url: string, options: RequestInit): Promise<Response> => {
  const response = await fetch(url, options);
  const body = await readAtMost(response.body ?? [], MAX_ANSWER_BYTES);
  return new Response(body, { status: response.status, headers: response.headers });
};
const remoteKeys = (url: string): JWTVerifyGetKey =>
  createRemoteJWKSet(new URL(url), {
    timeoutDuration: FETCH_MS,
    cooldownDuration: 30_000,
    cacheMaxAge: 600_000,
    [customFetch]: boundedFetch,
  });

/**
 * Invalid, foreign, unsigned and expired tokens are treated alike. Any other error means that the
 * issuer is unreachable.
 */
const isRefusal = (error: unknown): boolean =>
  error instanceof errors.JOSEError &&
  !(error instanceof errors.JWKSTimeout) &&
  !(error instanceof errors.JWKSInvalid) &&
  error.code !== 'ERR_JOSE_GENERIC';

/**
 * Returns a function that resolves a token to its subject, or to undefined if it is invalid. That
 * function rejects with IssuerUnavailable. Throws if the manifest has no usable keys.
 */
export const tokenReader = (oidc: Oidc, now: () => number): TokenReader => {
  const keys = oidc.jwks === undefined ? remoteKeys(oidc.jwksUrl ?? '') : localKeys(oidc.jwks);
  return async (token) => {
    if (token.length > MAX_TOKEN) return undefined;
    try {
      const { payload } = await jwtVerify(token, keys, {
        issuer: oidc.issuer,
        audience: oidc.audience,
        algorithms: ALGORITHMS,
        requiredClaims: ['exp', 'iat', oidc.subjectClaim],
        clockTolerance: 5,
        maxTokenAge: '1d',
        currentDate: new Date(now()),
      });
      // Anybody can type another's address into an account.
      if (oidc.subjectClaim === 'email' && String(payload['email_verified']) === 'false') return undefined;
      const claim = payload[oidc.subjectClaim];
      const subject = typeof claim === 'string' && claim !== '' ? oidc.subjectPrefix + claim : '';
      return subject !== '' && subject.length <= MAX_SUBJECT_LENGTH ? subject : undefined;
    } catch (error) {
      if (isRefusal(error)) return undefined;
      throw new IssuerUnavailable("the issuer's keys could not be fetched", { cause: error });
    }
  };
};
