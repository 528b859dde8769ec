/** The servers by which the API server reaches the node and its pods. Both are Unix sockets. */
import { once } from 'node:events';
import { createServer as createHttpServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { connect } from 'node:net';
import { basename, join } from 'node:path';
import { pipeline, type Duplex } from 'node:stream';
import type { Certificate } from '../pki/certificates.ts';
import { messageOf, type Container } from './container.ts';
import { KUBELET_PORT, NODE_ADDRESS, type NodeLayout } from './layout.ts';
import { serveLog } from './logs.ts';
import type { Pod } from './pod.ts';
import { serveExec, servePortForward } from './streaming.ts';

/** A kubelet's limit. The command of `kubectl exec` is in the URL, and Node's 16 KiB would refuse a long one. */
const MAX_HEADER_BYTES = 2 ** 20;

type FindPod = (namespace: string, name: string) => Pod | undefined;

interface Target {
  readonly verb: string;
  readonly query: URLSearchParams;
  readonly pod: Pod;
  readonly container: () => Container;
}

const refuse = (message: string): never => {
  throw new Error(message);
};

/** A path reads `/VERB/NAMESPACE/POD/CONTAINER`. */
const targetOf = ({ url = '' }: IncomingMessage, verbs: readonly string[], findPod: FindPod): Target => {
  const { pathname, searchParams: query } = new URL(url, 'https://node');
  const [, verb = '', namespace = '', name = '', container = ''] = pathname.split('/');
  if (!verbs.includes(verb)) refuse('This node serves only logs, exec and port-forward.');
  const pod = findPod(namespace, name) ?? refuse(`The pod ${name} has not started.`);
  return {
    verb,
    query,
    pod,
    container: () => pod.container(container) ?? refuse(`There is no container ${container}.`),
  };
};

const answer = async (request: IncomingMessage, response: ServerResponse, findPod: FindPod): Promise<void> => {
  try {
    const { container, query } = targetOf(request, ['containerLogs'], findPod);
    await serveLog(response, container(), query);
  } catch (error) {
    if (response.headersSent) response.destroy();
    else response.writeHead(400).end(messageOf(error));
  }
};

const upgrade = (request: IncomingMessage, socket: Duplex, findPod: FindPod): void => {
  socket.on('error', (error) => console.error(error.message));
  try {
    const { verb, pod, container, query } = targetOf(request, ['exec', 'portForward'], findPod);
    if (request.headers.upgrade !== 'SPDY/3.1') refuse('This node speaks only SPDY.');
    if (verb === 'exec') serveExec(socket, container(), query);
    else servePortForward(socket, pod.sandbox);
  } catch (error) {
    const message = messageOf(error);
    socket.end(`HTTP/1.1 400 Bad Request\r\nContent-Length: ${Buffer.byteLength(message)}\r\n\r\n${message}`);
  }
};

export const serveKubeletApi = async (
  { network }: NodeLayout,
  own: Certificate,
  authority: string,
  findPod: FindPod,
): Promise<void> => {
  const tls = { cert: own.certificate, key: own.key, ca: authority, requestCert: true };
  const server = createHttpsServer({ ...tls, maxHeaderSize: MAX_HEADER_BYTES });
  server.on('request', (request, response) => void answer(request, response, findPod));
  server.on('upgrade', (request, socket) => upgrade(request, socket, findPod));
  await once(server.listen(join(network, `${NODE_ADDRESS}:${KUBELET_PORT}`)), 'listening');
};

/** The API server sends `CONNECT ADDRESS:PORT` for the node and for pods, so neither needs TCP. */
export const serveTunnel = async ({ network, tunnel }: NodeLayout): Promise<void> => {
  const server = createHttpServer().on('connect', ({ url = '' }, socket) => {
    const inner = connect(join(network, basename(url)), () => socket.write('HTTP/1.1 200 OK\r\n\r\n'));
    // Either side's error closes both, which is all that the other needs to know.
    pipeline(socket, inner, socket, () => undefined);
  });
  await once(server.listen(tunnel), 'listening');
};
