/**
 * By itself, client-node opens a TLS connection for every request, because its private method
 * `createDispatcher` builds a new connection pool (an undici dispatcher) each time. This file
 * replaces that method.
 */
import tls from 'node:tls';
import type { Cluster, KubeConfig } from '@kubernetes/client-node';
import { serverNameOptions } from '@scs/runtime';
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

/** A company's own authority is in the system's store. */
const systemAuthorities = (): readonly string[] =>
  (cachedAuthorities ??= [...tls.getCACertificates('default'), ...tls.getCACertificates('system')]);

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

type DispatcherOptions = Readonly<Record<'connect' | 'requestTls', object | undefined>> & { readonly type: string };

/** client-node would send an address as the server's name: that of `tls-server-name`, or the server's behind SOCKS. */
const allowAddressAsName = (config: KubeConfig): void => {
  const optionsOf = (Reflect.get(config, 'createDispatcherOptions') as (...all: unknown[]) => DispatcherOptions).bind(
    config,
  );
  Reflect.set(config, 'createDispatcherOptions', (cluster: Cluster, tlsOptions: object) => {
    const options = optionsOf(cluster, tlsOptions);
    const host = new URL(cluster.server).hostname.replaceAll(/[[\]]/g, '');
    const name = cluster.tlsServerName ?? (options.type === 'socks' ? host : undefined);
    const field = options.requestTls ? 'requestTls' : 'connect';
    return name ? { ...options, [field]: { ...options[field], ...serverNameOptions(name) } } : options;
  });
};

/** Makes a loaded `config` keep one dispatcher, as long as its TLS options stay the same. */
export const reuseConnections = (config: KubeConfig, user: UserEntry | undefined): void => {
  allowAddressAsName(config);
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
