/**
 * Each process of a pod loads this file first. It moves Node's TCP onto Unix sockets in one private
 * folder, so pods can all use the same ports, and other users of the machine reach none of them:
 *
 *     10.244.0.7:7443                           a pod's port
 *     10.96.3.4:443 -> 10.244.0.7:7443          a Service's port
 *     scs-master-0.scs.svc -> 10.96.3.4         a Service's name
 *
 * The node runs a copy of this file, which can therefore import only Node's own modules.
 */
import dns from 'node:dns';
import { existsSync, openSync, readFileSync, readlinkSync, rmSync } from 'node:fs';
import { flushCompileCache, syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import { basename, dirname, join } from 'node:path';
import tls from 'node:tls';

const { POD_NETWORK = '', POD_ADDRESS = '', POD_NAMESPACE = '' } = process.env;
const { KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT } = process.env;

interface Endpoint {
  readonly host?: string;
  readonly port?: number | string;
  readonly path?: string | null;
  readonly socket?: unknown;
}

/** Searches as a pod's resolv.conf does. */
const addressOf = (host: string): string | undefined => {
  if (['localhost', '127.0.0.1', '0.0.0.0'].includes(host)) return POD_ADDRESS;
  if (net.isIP(host)) return host;
  const name = host.replace(/\.cluster\.local\.?$/, '');
  for (const candidate of [name, `${name}.svc`, `${name}.${POD_NAMESPACE}.svc`]) {
    try {
      return readlinkSync(join(POD_NETWORK, candidate));
    } catch {
      continue; // no such Service
    }
  }
  return undefined;
};

/** gRPC looks up a name and its TXT record before it connects. */
Object.assign(dns.promises, {
  lookup: async (host: string, options?: { all?: boolean }): Promise<dns.LookupAddress | dns.LookupAddress[]> => {
    const address = addressOf(host);
    if (address === undefined) throw Object.assign(new Error(`getaddrinfo ENOTFOUND ${host}`), { code: 'ENOTFOUND' });
    return options?.all ? [{ address, family: 4 }] : { address, family: 4 };
  },
  resolveTxt: async (): Promise<string[][]> => [],
});

const MAX_SOCKET_PATH_BYTES = 107;
const openFolders = new Map<string, number>();

/** A program's own socket may lie in a volume whose path on this machine is too long for one. */
const shortened = (path: string): string => {
  if (Buffer.byteLength(path) <= MAX_SOCKET_PATH_BYTES) return path;
  const folder = dirname(path);
  if (!openFolders.has(folder)) openFolders.set(folder, openSync(folder, 'r'));
  return `/proc/self/fd/${openFolders.get(folder)}/${basename(path)}`;
};

/** Reads the arguments of `listen` or `connect`: options, a path, or a port with a host. */
const endpointOf = ([first, ...rest]: readonly unknown[]): Endpoint => {
  if (typeof first === 'object') return first ?? {};
  const options = rest.find((one) => typeof one === 'object');
  if (typeof first === 'string' && Number.isNaN(Number(first))) return { ...options, path: first };
  return { ...options, port: Number(first) || 0, host: rest.find((one) => typeof one === 'string') ?? 'localhost' };
};
const callbacksOf = (args: readonly unknown[]): unknown[] => args.filter((one) => typeof one === 'function');

const EPHEMERAL_PORTS = { first: 32_768, count: 28_000 };
// Each of a pod's processes counts from its own start.
let portsUsed = process.pid * 100;
const ephemeralPort = (): number => EPHEMERAL_PORTS.first + (portsUsed++ % EPHEMERAL_PORTS.count);

/** Servers tell their connections apart by the caller's port. All callers share one address. */
const nameCaller = (socket: net.Socket): void => {
  const caller = { address: '127.0.0.1', family: 'IPv4', port: ephemeralPort() };
  Object.assign(Reflect.get(socket, '_handle') as object, {
    getpeername: (result: object): void => void Object.assign(result, caller),
  });
};

/** A killed container leaves its socket's file, which the kernel no longer lists. */
const isAbandoned = (path: string): boolean =>
  existsSync(path) && !readFileSync('/proc/net/unix', 'utf8').includes(` ${path}\n`);

/** DuckDB reads a Vault's imports from such a server. Its sockets are not Node's, and would find nothing on TCP. */
const isForNativeCode = ({ host, port }: Endpoint): boolean => host === '127.0.0.1' && !Number(port);

type Method<This> = (this: This, ...args: unknown[]) => This;

const listen = Reflect.get(net.Server.prototype, 'listen') as Method<net.Server>;
net.Server.prototype.listen = function (this: net.Server, ...args: unknown[]): net.Server {
  // A program has loaded by now. Node would write its compiled code only at the exit.
  flushCompileCache();
  const endpoint = endpointOf(args);
  if (endpoint.path) return listen.call(this, { ...endpoint, path: shortened(endpoint.path) }, ...callbacksOf(args));
  if (isForNativeCode(endpoint)) return listen.apply(this, args);
  const port = Number(endpoint.port) || ephemeralPort();
  const path = join(POD_NETWORK, `${POD_ADDRESS}:${port}`);
  if (isAbandoned(path)) rmSync(path, { force: true });
  this.address = (): net.AddressInfo => ({ address: POD_ADDRESS, family: 'IPv4', port });
  this.prependListener('connection', nameCaller);
  return listen.call(this, path, ...callbacksOf(args));
};

/** Only a connection to the API server stays on TCP. One to an unknown host finds no socket. */
const redirected = (endpoint: Endpoint): Endpoint => {
  const { port, path, socket } = endpoint;
  const host = endpoint.host ?? 'localhost';
  if (path) return { ...endpoint, path: shortened(path) };
  if (socket || (host === KUBERNETES_SERVICE_HOST && String(port) === KUBERNETES_SERVICE_PORT)) return endpoint;
  return { ...endpoint, path: join(POD_NETWORK, `${addressOf(host) ?? host}:${port}`) };
};

const connect = Reflect.get(net.Socket.prototype, 'connect') as Method<net.Socket>;
net.Socket.prototype.connect = function (this: net.Socket, ...given: unknown[]): net.Socket {
  // `net.connect` passes its arguments as one array.
  const args = given.flat();
  return connect.call(this, redirected(endpointOf(args)), ...callbacksOf(args));
};

// A TLS socket chooses between TCP and a Unix socket before it connects.
const connectTls = tls.connect as (...args: unknown[]) => tls.TLSSocket;
tls.connect = (...args: unknown[]): tls.TLSSocket => connectTls(redirected(endpointOf(args)), ...callbacksOf(args));

syncBuiltinESMExports();
