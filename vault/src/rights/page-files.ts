/**
 * The page's static files, and the security headers of every response. The content security policy
 * lets the page run only its own scripts, and reach only its Vault and the token endpoint.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RightsSpec } from '@scs/protocol/resources';

export interface StaticFile {
  readonly type: string;
  readonly bytes: Buffer;
}
const types = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  svg: 'image/svg+xml',
} as const;

/** Returns the files by URL path. Throws if one cannot be read. */
export const pageFiles = (folder: string): ReadonlyMap<string, StaticFile> =>
  new Map(
    readdirSync(folder).map((name) => {
      const type = types[name.slice(name.lastIndexOf('.') + 1) as keyof typeof types];
      return [name === 'index.html' ? '/' : `/${name}`, { type, bytes: readFileSync(join(folder, name)) }];
    }),
  );

export const securityHeaders = ({ oidc }: RightsSpec): Readonly<Record<string, string>> => {
  // The page calls the token endpoint only without a client secret. Otherwise the Vault calls it.
  const issuer = oidc?.login && !oidc.login.clientSecret ? ` ${new URL(oidc.login.tokenEndpoint).origin}` : '';
  return {
    'content-security-policy':
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; " +
      `connect-src 'self'${issuer}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'`,
    'strict-transport-security': 'max-age=31536000',
    'x-content-type-options': 'nosniff',
    'referrer-policy': 'no-referrer',
    'cross-origin-opener-policy': 'same-origin',
    'cross-origin-resource-policy': 'same-origin',
    'permissions-policy': 'camera=(), geolocation=(), microphone=()',
    'cache-control': 'no-store',
  };
};
