/**
 * By itself, client-node opens a TLS connection for every request, because its private method
 * `createDispatcher` builds a new connection pool (an undici dispatcher) each time. This file
 * replaces that method.
 */
import tls from 'node:tls';
import type { Cluster, KubeConfig } from '@kubernetes/client-node';
import { Agent, ProxyAgent, type Dispatcher } from 'undici';
import { serverNameOptions } from '@scs/runtime';
import type { UserEntry } from './kubeconfig-file.ts';

type Interceptor = Dispatcher.DispatcherComposeInterceptor;
type CreateDispatcher = (cluster: Cluster, tlsOptions: object) => Dispatcher;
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
const withImpersonation = (user: UserEntry | undefined): Interceptor => {
  const headers = { 'impersonate-group': user?.['as-groups'] ?? [], 'impersonate-uid': user?.['as-uid'] };
  return (dispatch) => (request, handler) =>
    dispatch({ ...request, headers: { ...(request.headers as object), ...headers } }, handler);
};

const hostOf = (url: string): string => new URL(url).hostname.replaceAll(/[[\]]/g, '');

interface PoolOptions {
  readonly type: string;
  readonly uri: string;
  readonly connect?: object;
  readonly requestTls?: object;
}

/**
 * Like `createDispatcher`, which would send an IP address as a server's name: that of `tls-server-name`, of an HTTPS
 * proxy, or of the server behind SOCKS.
 */
const poolFactory = (config: KubeConfig): CreateDispatcher => {
  const create = (Reflect.get(config, 'createDispatcher') as CreateDispatcher).bind(config);
  const optionsOf = (Reflect.get(config, 'createDispatcherOptions') as (...all: unknown[]) => PoolOptions).bind(config);
  return (cluster, tlsOptions) => {
    const { type, uri, connect = {}, requestTls } = optionsOf(cluster, tlsOptions);
    const name = cluster.tlsServerName ?? (type === 'socks' ? hostOf(cluster.server) : undefined);
    const named = name ? serverNameOptions(name) : {};
    if (type === 'agent') return new Agent({ connect: { ...connect, ...named } });
    const options = { uri, connect, requestTls: { ...requestTls, ...named } };
    if (type === 'proxy') return new ProxyAgent({ ...options, proxyTls: serverNameOptions(hostOf(uri)) });
    // Only client-node can reach SOCKS. It takes the name from each request, and the other options from this method.
    Reflect.set(config, 'createDispatcherOptions', () => ({ type, ...options }));
    const withName: Interceptor = (dispatch) => (request, handler) => dispatch({ ...request, ...named }, handler);
    return create(cluster, tlsOptions).compose(withName);
  };
};

/** Makes a loaded `config` keep one dispatcher, as long as its TLS options stay the same. */
export const reuseConnections = (config: KubeConfig, user: UserEntry | undefined): void => {
  const create = poolFactory(config);
  const verifiesServer = config.getCurrentCluster()?.skipTLSVerify === false;
  let cached: { readonly key: string; readonly dispatcher: unknown } | undefined;
  Reflect.set(config, 'createDispatcher', (cluster: Cluster, options: TlsOptions) => {
    // A renewed client certificate gets connections of its own.
    const key = JSON.stringify(options);
    if (cached?.key !== key) {
      const pool = create(cluster, withTlsDefaults(options, verifiesServer));
      cached = { key, dispatcher: pool.compose(withImpersonation(user)) };
    }
    return cached.dispatcher;
  });
};
