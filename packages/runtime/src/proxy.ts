/** Chooses a proxy by the rules of kubectl, which are Go's and take ranges of addresses too. */
import { BlockList, isIP } from 'node:net';

type Environment = Readonly<Record<string, string | undefined>>;
const readVariable = (environment: Environment, name: string): string =>
  environment[name] || environment[name.toLowerCase()] || '';
const hostOf = ({ hostname }: URL): string => hostname.replace(/^\[|\]$/g, '');
const familyOf = (address: string) => (isIP(address) === 6 ? 'ipv6' : 'ipv4');

const isInRange = (address: string, range: string): boolean => {
  const [start = '', bits = ''] = range.split('/');
  const addressBits = isIP(start) === 6 ? 128 : 32;
  if (!isIP(start) || !/^\d*$/.test(bits) || Number(bits) > addressBits) return false;
  const list = new BlockList();
  list.addSubnet(start, bits ? Number(bits) : addressBits, familyOf(start));
  return list.check(address, familyOf(address));
};

/**
 * Whether an entry of NO_PROXY matches. `example.com` covers that host and those below it;
 * `.example.com` only those below it.
 */
const covers = (entry: string, host: string, port: string): boolean => {
  // Split off a port, from [IPV6]:PORT or HOST:PORT.
  const [, name = entry, entryPort = port] = /^\[(.+)\](?::(\d+))?$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry) ?? [];
  if (entryPort !== port || name === '') return false;
  if (name === '*') return true;
  if (isIP(host)) return isInRange(host, name);
  return host === name || host.endsWith(`.${name.replace(/^\*?\./, '')}`);
};

/** Returns the proxy's URL, or undefined for a direct connection. Loopback is always direct. */
export const proxyFor = (url: URL, environment: Environment): string | undefined => {
  const isTls = url.protocol === 'https:';
  const proxy = readVariable(environment, isTls ? 'HTTPS_PROXY' : 'HTTP_PROXY');
  const host = hostOf(url);
  const port = url.port || (isTls ? '443' : '80');
  const direct = ['localhost', '127.0.0.0/8', '::1', ...readVariable(environment, 'NO_PROXY').toLowerCase().split(',')];
  if (!proxy || direct.some((entry) => covers(entry.trim(), host, port))) return undefined;
  return proxy.includes('://') ? proxy : `http://${proxy}`;
};

/** Gives an agent of our own the proxy that Node's default agents have, if the chart set one. */
export const agentProxy = (): { readonly proxyEnv?: NodeJS.ProcessEnv } =>
  process.env['NODE_USE_ENV_PROXY'] === '1' ? { proxyEnv: process.env } : {};

/**
 * gRPC ignores HTTPS_PROXY in capitals, and sends even loopback through a proxy. Returns the
 * variables with which it reaches these addresses as kubectl would. The user's own come first.
 */
export const grpcProxyVariables = (addresses: readonly string[], environment: Environment): Environment => {
  if (!readVariable(environment, 'HTTPS_PROXY') || environment['grpc_proxy'] || environment['no_grpc_proxy']) return {};
  const urls = addresses.map((address) => new URL(`https://${address}`));
  const proxy = urls.map((url) => proxyFor(url, environment)).find(Boolean);
  const direct = urls.filter((url) => !proxyFor(url, environment)).map(hostOf);
  return { ...(proxy && { grpc_proxy: proxy }), no_grpc_proxy: ['localhost', ...direct].join(',') };
};

/**
 * Reads the variables that gRPC reads, and decides by `proxyFor`. Throws RangeError for a proxy
 * that gRPC can't use, where it would connect directly.
 */
export const grpcProxyFor = (address: string, environment: Environment): string | undefined => {
  if (address.startsWith('unix:') || !URL.canParse(`https://${address}`)) return undefined;
  const proxy = proxyFor(new URL(`https://${address}`), {
    HTTPS_PROXY: environment['grpc_proxy'] || environment['https_proxy'] || environment['http_proxy'],
    NO_PROXY: environment['no_grpc_proxy'] || environment['no_proxy'],
  });
  const scheme = proxy?.split('://')[0]!.toLowerCase() ?? 'http';
  if (scheme === 'http') return proxy;
  throw new RangeError(
    `gRPC can't reach ${address} through a proxy with ${scheme}://. Give one with http://, or list the host in NO_PROXY (in a chart, proxy.except).`,
  );
};
