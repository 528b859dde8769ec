import { generateKeyPairSync } from 'node:crypto';
import https from 'node:https';
import Provider from 'oidc-provider';
import { close, listen } from '@scs/runtime';
import type { Certificate } from '../../../tools/cluster/pki/certificates.ts';

export const PUBLIC_CLIENT = 'vault-page';
/** Like Google's and Entra's clients for the web, this one gets no token without its secret. */
export const SECRET_CLIENT = { id: 'vault-server', secret: 'a+b~c/d:e' };

/**
 * A certified OpenID provider, oidc-provider. It signs everybody in as ann without asking. As with
 * Entra, `sub` means nothing to a Vault for the second client, and `oid` needs the scope `profile`.
 */
export interface LoginServer {
  readonly origin: string;
  readonly jwks: string;
  /** Registers both clients for the page at `address`. */
  register(address: string): void;
  close(): Promise<void>;
}
export const openIssuer = async (certificate: Certificate): Promise<LoginServer> => {
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const server = https.createServer({ cert: certificate.certificate, key: certificate.key });
  const origin = `https://localhost:${await listen(server, { host: 'localhost', port: 0 })}`;
  const register = (address: string): void => {
    const provider = new Provider(origin, {
      clients: [
        { client_id: PUBLIC_CLIENT, token_endpoint_auth_method: 'none', redirect_uris: [address] },
        { client_id: SECRET_CLIENT.id, client_secret: SECRET_CLIENT.secret, redirect_uris: [address] },
      ],
      jwks: { keys: [{ ...privateKey.export({ format: 'jwk' }), kid: 'one' }] },
      claims: { profile: ['oid'] },
      conformIdTokenClaims: false,
      clientBasedCORS: (_context, _origin, client) => client.clientId === PUBLIC_CLIENT,
      features: { devInteractions: { enabled: false } },
      findAccount: (_, accountId) => ({ accountId, claims: () => ({ sub: accountId, oid: 'ann' }) }),
      ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    });
    provider.use(async (context, next) => {
      if (!context.path.startsWith('/interaction/')) return next();
      const { params } = await provider.interactionDetails(context.req, context.res);
      const clientId = String(params['client_id']);
      const accountId = clientId === PUBLIC_CLIENT ? 'ann' : 'a7f3';
      const grant = new provider.Grant({ accountId, clientId });
      grant.addOIDCScope(String(params['scope']));
      const result = { login: { accountId }, consent: { grantId: await grant.save() } };
      context.redirect(await provider.interactionResult(context.req, context.res, result));
    });
    const answer = provider.callback();
    server.removeAllListeners('request').on('request', (request, response) => void answer(request, response));
  };
  const jwks = JSON.stringify({ keys: [{ ...publicKey.export({ format: 'jwk' }), kid: 'one' }] });
  return { origin, jwks, register, close: () => close(server) };
};
