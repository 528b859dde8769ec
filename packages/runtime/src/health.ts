/**
 * Serves /livez, /readyz and /metrics without authentication. They show only public information.
 */
import type http from 'node:http';
import { errorCode, type Logger } from './logger.ts';
import { close, listen } from './server.ts';

export interface HealthPages {
  /** Lists the liveness problems. The kubelet restarts the program if there are any. */
  readonly stuck: () => readonly string[];
  /** Lists the readiness problems. */
  readonly unready: () => readonly string[];
  /** Returns the metrics in Prometheus' text format. */
  readonly metrics: () => string | Promise<string>;
}
export interface HealthOptions {
  readonly host?: string;
  /** Port 0 picks a free one. */
  readonly port: number;
  readonly logger?: Logger;
}
export interface HealthServer {
  readonly port: number;
  close(): Promise<void>;
}

const TEXT = 'text/plain; charset=utf-8';
const METRICS = 'text/plain; version=0.0.4; charset=utf-8';
type Reply = readonly [status: number, body: string, type?: string];

const probeReply = (problems: readonly string[]): Reply =>
  problems.length === 0 ? [200, 'ok\n'] : [503, `${problems.join('\n')}\n`];

/** Rejects if the address is in use. */
export const serveHealth = async (pages: HealthPages, { logger, ...address }: HealthOptions): Promise<HealthServer> => {
  const answer = async ({ method, url = '/' }: http.IncomingMessage): Promise<Reply> => {
    if (method !== 'GET') return [405, 'only GET\n'];
    const path = url.split('?')[0];
    if (path === '/livez') return probeReply(pages.stuck());
    if (path === '/readyz') return probeReply(pages.unready());
    return path === '/metrics' ? [200, await pages.metrics(), METRICS] : [404, 'not found\n'];
  };
  // An import would evaluate every export, and one of them loads a whole HTTP client.
  const { createServer } = process.getBuiltinModule('node:http');
  const server = createServer(
    { headersTimeout: 5_000, requestTimeout: 10_000, maxHeaderSize: 8_192 },
    (request, response) => {
      void answer(request)
        .catch((error: unknown): Reply => {
          logger?.error({ path: request.url, code: errorCode(error) }, 'a health page failed');
          return [500, 'error\n'];
        })
        .then(([status, body, type = TEXT]) =>
          response.writeHead(status, { 'content-type': type, connection: 'close' }).end(body),
        );
    },
  );
  server.maxConnections = 64;
  return { port: await listen(server, address), close: () => close(server) };
};
