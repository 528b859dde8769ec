/**
 * The console's HTTP server on 127.0.0.1. An authorized caller can spend money and open results.
 * "The console" in docs/design/clients.md describes the safeguards.
 */
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import { createServer, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { extname } from 'node:path';
import { json } from 'node:stream/consumers';
import { close, listen } from '@scs/runtime';
import { ScsError } from '@scs/client/core';
import { describeCause } from '@scs/client/cluster';
import type { ApiReply } from './api.ts';

export interface ConsoleServerOptions {
  readonly port: number;
  /** The page's files by name, gzipped and in base64. They contain no secret. */
  readonly files: ReadonlyMap<string, string>;
  readonly routes: ReadonlyMap<string, (input: unknown) => Promise<ApiReply<unknown>>>;
  readonly onDefect: (cause: unknown) => void;
}
interface Answer {
  readonly status: number;
  readonly headers: OutgoingHttpHeaders;
  readonly body: string | Buffer;
}

const MAX_BYTES = 256 * 1024;
const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.json': 'application/json',
  '.svg': 'image/svg+xml',
};
const HEADERS = {
  'content-security-policy': [
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'",
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'",
  ].join('; '),
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'same-origin',
  'cache-control': 'no-store',
};

const replied = (status: number, reply: ApiReply<unknown>): Answer => ({
  status,
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify(reply),
});
const refused = (status: number, code: string, message: string): Answer =>
  replied(status, { problem: { code, message } });
const sha256 = (text: string): Buffer => createHash('sha256').update(text).digest();

/** Serves the page's files to anybody on this host. A route also needs the origin and the token. */
const answer = async (
  { files, routes }: ConsoleServerOptions,
  token: string,
  request: IncomingMessage,
): Promise<Answer> => {
  const { headers, method, url = '' } = request;
  const host = `127.0.0.1:${request.socket.localPort}`;
  if (headers.host !== host) return refused(403, 'HostRefused', `The console answers as ${host} alone.`);
  const name = url.slice(1) || 'index.html';
  const file = method === 'GET' && files.get(name);
  if (file)
    return {
      status: 200,
      headers: { 'content-type': TYPES[extname(name)], 'content-encoding': 'gzip' },
      body: Buffer.from(file, 'base64'),
    };
  if (headers.origin !== `http://${host}`)
    return refused(403, 'OriginRefused', 'The console answers its own page alone.');
  if (!timingSafeEqual(sha256(headers.authorization ?? ''), sha256(`Bearer ${token}`)))
    return refused(
      401,
      'TokenRefused',
      'Open the link that kubectl symphony console printed. Each start has a new one.',
    );
  const route = method === 'POST' && routes.get(url);
  if (!route) return refused(404, 'RouteUnknown', 'The console has no such route.');
  if (!(Number(headers['content-length']) <= MAX_BYTES))
    return refused(413, 'RequestInvalid', `A request states its length, of ${MAX_BYTES} bytes at most.`);
  const input = await json(request).catch(() => undefined);
  return input === undefined
    ? refused(400, 'RequestInvalid', 'The request is not JSON.')
    : replied(200, await route(input));
};

/**
 * Starts the server. The link has the token in its fragment, which browsers never send. Throws
 * ScsError if the port is taken.
 */
export const serve = async (
  options: ConsoleServerOptions,
): Promise<{ readonly link: string; readonly close: () => Promise<void> }> => {
  const token = randomBytes(24).toString('hex');
  const server = createServer((request, response) => {
    void answer(options, token, request)
      .catch((cause: unknown) => {
        options.onDefect(cause);
        return refused(500, 'Defect', 'The plugin failed. Its terminal has the details.');
      })
      .then(({ status, headers, body }) => response.writeHead(status, { ...HEADERS, ...headers }).end(body));
  });
  const port = await listen(server, { host: '127.0.0.1', port: options.port }).catch((cause: unknown) => {
    throw new ScsError('PortTaken', `The console can't listen: ${describeCause(cause)}. Give another --port, or none.`);
  });
  return { link: `http://127.0.0.1:${port}/#token=${token}`, close: () => close(server) };
};
