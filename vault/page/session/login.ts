/** Sign-in at the Vault's OpenID Connect issuer: authorization code with PKCE (RFC 7636). */
import type { Reply, Service } from '../api.ts';
import { signIn } from '../texts.ts';
import { randomBytes } from './key.ts';
import { base64Of, sha256Of } from './signing.ts';

type Login = NonNullable<Service['login']>;

const base64Url = (bytes: Uint8Array): string =>
  base64Of(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
const random = (): string => base64Url(randomBytes(32));
const STORAGE_KEY = 'sign-in';
const redirectUrl = () => `${location.origin}/`;

/** Leaves the page for the issuer's. */
export const beginLogin = async ({ clientId, authorizationEndpoint, scopes = [] }: Login): Promise<void> => {
  const verifier = random();
  const state = random();
  sessionStorage.setItem(STORAGE_KEY, JSON.stringify({ verifier, state }));
  const challenge = base64Url(await sha256Of(verifier));
  const url = new URL(authorizationEndpoint);
  const parameters = {
    response_type: 'code',
    client_id: clientId,
    redirect_uri: redirectUrl(),
    scope: [...new Set(['openid', ...scopes])].join(' '),
    state,
    // Without it, an issuer could repeat the token of a session that she has just ended.
    nonce: random(),
    code_challenge: challenge,
    code_challenge_method: 'S256',
  };
  for (const [name, value] of Object.entries(parameters)) url.searchParams.set(name, value);
  location.assign(url);
};

const fromIssuer = async (code: string, verifier: string, { clientId, tokenEndpoint }: Login) => {
  const body = new URLSearchParams({
    grant_type: 'authorization_code',
    code,
    redirect_uri: redirectUrl(),
    client_id: clientId,
    code_verifier: verifier,
  });
  const response = await fetch(tokenEndpoint, { method: 'POST', body, credentials: 'omit' });
  const token = response.ok ? ((await response.json()) as { id_token?: string; access_token?: string }) : {};
  // Some issuers give access tokens that only they can read. The identity token is always a JWT.
  return token.id_token ?? token.access_token;
};

/** Exchanges the code for a token through the Vault, which adds the client's secret. */
const fromVault = async (code: string, verifier: string) => {
  const response = await fetch('/v1/sign-in', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ code, verifier, redirectUri: redirectUrl() }),
    credentials: 'omit',
  });
  return response.ok ? ((await response.json()) as Reply<'signIn'>).token : undefined;
};

/** Returns the token if the issuer has just sent the person back. Throws if the sign-in failed. */
export const endLogin = async (login: Login): Promise<string | undefined> => {
  const returned = new URLSearchParams(location.search);
  if (!returned.has('code') && !returned.has('error')) return undefined;
  const { verifier, state } = JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? '{}') as {
    verifier?: string;
    state?: string;
  };
  sessionStorage.removeItem(STORAGE_KEY);
  history.replaceState(null, '', '/');
  if (!verifier || returned.get('state') !== state || returned.has('error')) throw new Error(signIn.failed);
  const jwt = await (login.throughVault ? fromVault : fromIssuer)(returned.get('code')!, verifier, login);
  if (typeof jwt !== 'string') throw new Error(signIn.failed);
  return jwt;
};
