/**
 * By itself, client-node opens a TLS connection for every request, because its private method
 * `createDispatcher` builds a new connection pool (an undici dispatcher) each time. This file
 * replaces that method.
 */
import tls from 'node:tls';
import type { KubeConfig } from '@kubernetes/client-node';
import type { UserEntry } from './kubeconfig-file.ts';

type Dispatch = (request: { readonly headers: object }, handler: unknown) => boolean;
interface Dispatcher {
  compose(interceptor: (dispatch: Dispatch) => Dispatch): unknown;
}
type CreateDispatcher = (cluster: unknown, tlsOptions: object) => Dispatcher;
interface TlsOptions {
  readonly ca?: unknown;
}

let cachedAuthorities: readonly string[] | undefined;

/** A company's own authority is in the system's store, which Node reads from version 22.15 on. */
const systemAuthorities = (): readonly string[] | undefined => {
  if (Object.hasOwn(tls, 'getCACertificates'))
    cachedAuthorities ??= [...tls.getCACertificates('default'), ...tls.getCACertificates('system')];
  return cachedAuthorities;
};

const withTlsDefaults = (options: TlsOptions, verifiesServer: boolean): object => {
  const ca = options.ca ?? (verifiesServer ? systemAuthorities() : undefined);
  const defined = Object.entries({ ...options, ca }).filter(([, value]) => value !== undefined);
  return { rejectUnauthorized: true, ...Object.fromEntries(defined) };
};

/** Each impersonated group needs a header of its own, and client-node can't repeat a header. */
const withImpersonation = (dispatch: Dispatch, user: UserEntry | undefined): Dispatch => {
  const headers = { 'impersonate-group': user?.['as-groups'] ?? [], 'impersonate-uid': user?.['as-uid'] };
  return (request, handler) => dispatch({ ...request, headers: { ...request.headers, ...headers } }, handler);
};

/** Makes a loaded `config` keep one dispatcher, as long as its TLS options stay the same. */
export const reuseConnections = (config: KubeConfig, user: UserEntry | undefined): void => {
  const create = (Reflect.get(config, 'createDispatcher') as CreateDispatcher).bind(config);
  const verifiesServer = config.getCurrentCluster()?.skipTLSVerify === false;
  let cached: { readonly key: string; readonly dispatcher: unknown } | undefined;
  Reflect.set(config, 'createDispatcher', (cluster: unknown, options: TlsOptions) => {
    // A renewed client certificate gets connections of its own.
    const key = JSON.stringify(options);
    if (cached?.key !== key) {
      const pool = create(cluster, withTlsDefaults(options, verifiesServer));
      cached = { key, dispatcher: pool.compose((dispatch) => withImpersonation(dispatch, user)) };
    }
    return cached.dispatcher;
  });
};
