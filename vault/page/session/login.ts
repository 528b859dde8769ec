/** Sign-in at the Vault's OpenID Connect issuer: authorization code with PKCE (RFC 7636). */
import type { Reply, Service } from '../api.ts';
import { signIn } from '../texts.ts';
import { randomBytes } from './key.ts';
import { base64Of, sha256Of } from './signing.ts';

type Login = NonNullable<Service['login']>;

const encode = (bytes: Uint8Array): string =>
  base64Of(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
const random = (): string => encode(randomBytes(32));
const STORED = 'sign-in';
const here = () => `${location.origin}/`;

/** Leaves the page for the issuer's. */
export const beginLogin = async ({ clientId, authorizationEndpoint, scopes = [] }: Login): Promise<void> => {
  const verifier = random();
  const state = random();
  sessionStorage.setItem(STORED, JSON.stringify({ verifier, state }));
  const challenge = encode(await sha256Of(verifier));
  const url = new URL(authorizationEndpoint);
  const asked = {
    response_type: 'code',
    client_id: clientId,
    redirect_uri: here(),
    scope: [...new Set(['openid', ...scopes])].join(' '),
    state,
    code_challenge: challenge,
    code_challenge_method: 'S256',
  };
  for (const [name, value] of Object.entries(asked)) url.searchParams.set(name, value);
  location.assign(url);
};

const fromIssuer = async (code: string, verifier: string, { clientId, tokenEndpoint }: Login) => {
  const body = new URLSearchParams({
    grant_type: 'authorization_code',
    code,
    redirect_uri: here(),
    client_id: clientId,
    code_verifier: verifier,
  });
  const response = await fetch(tokenEndpoint, { method: 'POST', body, credentials: 'omit' });
  const token = response.ok ? ((await response.json()) as { id_token?: string; access_token?: string }) : {};
  // Some issuers give access tokens that only they can read. The identity token is always a JWT.
  return token.id_token ?? token.access_token;
};

/** The Vault adds the client's secret. */
const fromVault = async (code: string, verifier: string) => {
  const response = await fetch('/v1/sign-in', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ code, verifier, redirectUri: here() }),
    credentials: 'omit',
  });
  return response.ok ? ((await response.json()) as Reply<'signIn'>).token : undefined;
};

/** Returns the token if the issuer has just sent the person back. Throws if the sign-in failed. */
export const endLogin = async (login: Login): Promise<string | undefined> => {
  const returned = new URLSearchParams(location.search);
  if (!returned.has('code') && !returned.has('error')) return undefined;
  const { verifier, state } = JSON.parse(sessionStorage.getItem(STORED) ?? '{}') as {
    verifier?: string;
    state?: string;
  };
  sessionStorage.removeItem(STORED);
  history.replaceState(null, '', '/');
  if (!verifier || returned.get('state') !== state || returned.has('error')) throw new Error(signIn.failed);
  const jwt = await (login.throughVault ? fromVault : fromIssuer)(returned.get('code')!, verifier, login);
  if (typeof jwt !== 'string') throw new Error(signIn.failed);
  return jwt;
};
