/**
 * Redeems an authorization code for the page, where the issuer demands a client secret (rule C4;
 * RFC 6749, 4.1.3). Only the identity token goes back, and the Vault keeps nothing.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import type { RightsSpec } from '@scs/protocol/resources';
import { CodedError } from '@scs/runtime';
import type { AuthorizationCode, IdentityToken, Service } from '../../rights-api/api.ts';
import { RequestRefused } from '../../rights-api/problem.ts';
import { boundedFetch, FETCH_MS } from './tokens.ts';

type Login = NonNullable<NonNullable<RightsSpec['oidc']>['login']>;

/** The page learns that there is a secret, and not the Secret's name. */
export const publicLogin = ({ clientSecret, ...login }: Login): z.infer<typeof Service>['login'] => ({
  ...login,
  ...(clientSecret !== undefined && { throughVault: true }),
});

class SignInFailed extends CodedError<'ClientSecretMissing' | 'ClientRefused' | 'IssuerUnavailable'> {}

const Answer = z.object({ id_token: z.string(), error: z.string() }).partial();

/**
 * `folder` is read each time, so that a new secret needs no restart. Throws RequestRefused for a
 * wrong code, and otherwise SignInFailed, whose code tells the operator what to fix.
 */
export const redeemCode = async (
  login: Login | undefined,
  folder: string | undefined,
  { code, verifier, redirectUri }: z.infer<typeof AuthorizationCode>,
): Promise<z.infer<typeof IdentityToken>> => {
  if (login?.clientSecret === undefined || folder === undefined) throw new RequestRefused('NotFound');
  const secret = await readFile(join(folder, 'clientSecret'), 'utf8').catch(() => {
    throw new SignInFailed('ClientSecretMissing', 'The Secret has no key clientSecret.');
  });
  const client = [login.clientId, secret.trim()].map(encodeURIComponent).join(':');
  const answer = await boundedFetch(login.tokenEndpoint, {
    method: 'POST',
    headers: { authorization: `Basic ${btoa(client)}`, accept: 'application/json' },
    body: new URLSearchParams({
      grant_type: 'authorization_code',
      code,
      code_verifier: verifier,
      redirect_uri: redirectUri,
    }),
    redirect: 'error',
    signal: AbortSignal.timeout(FETCH_MS),
  })
    .then(async (response) => Answer.parse(await response.json()))
    .catch(() => {
      throw new SignInFailed('IssuerUnavailable', 'The token endpoint gave no answer in JSON.');
    });
  if (answer.id_token !== undefined) return { token: answer.id_token };
  if (answer.error === 'invalid_grant')
    throw new RequestRefused('Unauthenticated', 'The issuer refused the code. Sign in again.');
  throw new SignInFailed('ClientRefused', 'The issuer gave this client no identity token.');
};
