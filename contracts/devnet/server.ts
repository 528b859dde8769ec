/** The devnet's HTTP server. It routes requests to the handlers in `api/`, and answers in JSON. */
import { once } from 'node:events';
import http from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import * as z from 'zod';
import { accountRoutes } from './api/accounts.ts';
import { faucetRoutes } from './api/faucet.ts';
import { ledgerInfo, ledgerRoutes } from './api/ledger.ts';
import { jsonBody, type ApiResponse, type Route } from './api/request.ts';
import { tableRoutes } from './api/tables.ts';
import { transactionRoutes } from './api/transactions.ts';
import { viewRoutes } from './api/view.ts';
import type { DevnetChain } from './chain.ts';
import { DevnetApiError, invalidInput } from './api-error.ts';
import { maxTransactionBytes } from './transaction.ts';

export type ServerOptions = {
  readonly host?: string;
  /** Port 0 picks a free one. */
  readonly port?: number;
  readonly faucet?: boolean;
  /** Also serves the routes that need the internal indexer on Aptos. */
  readonly indexer?: boolean;
  /** Serves POST /v1/devnet/advance_time { seconds }, for tests only. */
  readonly timeTravel?: boolean;
};
export type DevnetServer = { readonly url: string; readonly port: number; readonly close: () => Promise<void> };

/** This leaves room for a JSON body that is equivalent to the largest transaction. */
const maxBodyBytes = 4 * maxTransactionBytes;
const maxConnections = 512;
const requestTimeoutMs = 15_000;
const maxUrlLength = 4096;

const AdvanceTime = z.object({
  seconds: z
    .number()
    .int()
    .min(1)
    .max(10 * 365 * 24 * 3600),
});
const timeTravelRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/devnet/advance_time',
    handle: (chain, request) => {
      const parsed = AdvanceTime.safeParse(jsonBody(request));
      if (!parsed.success) throw invalidInput('The body is { seconds }');
      chain.advanceTime(parsed.data.seconds);
      return { json: { ledger_timestamp: String(chain.nowUs()) } };
    },
  },
];

type CompiledRoute = { readonly route: Route; readonly pattern: RegExp; readonly names: readonly string[] };
/** Turns each path, such as `/accounts/:address`, into a pattern that captures its parameters. */
const compile = (prefix: string, routes: readonly Route[]): CompiledRoute[] =>
  routes.map((route) => {
    const names = [...route.path.matchAll(/:(\w+)/g)].map((m) => m[1] ?? '');
    const path = route.path === '/' ? '/?' : route.path.replace(/:\w+/g, '([^/]+)');
    return { route, names, pattern: new RegExp(`^${prefix}${path}$`) };
  });

const readBody = async (request: IncomingMessage): Promise<Uint8Array> => {
  const tooLarge = (): DevnetApiError =>
    new DevnetApiError(413, 'web_framework_error', `A body has at most ${maxBodyBytes} bytes`);
  if (Number(request.headers['content-length'] ?? 0) > maxBodyBytes) throw tooLarge();
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of request) {
    if (!(chunk instanceof Buffer)) throw new TypeError('A request gives buffers');
    length += chunk.length;
    if (length > maxBodyBytes) throw tooLarge();
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
};

const stateHeaders = (chain: DevnetChain): Record<string, string> => {
  const info = ledgerInfo(chain);
  return {
    'x-aptos-chain-id': String(info.chain_id),
    'x-aptos-ledger-version': info.ledger_version,
    'x-aptos-ledger-timestampusec': info.ledger_timestamp,
    'x-aptos-epoch': info.epoch,
    'x-aptos-block-height': info.block_height,
    'x-aptos-ledger-oldest-version': '0',
    'x-aptos-oldest-block-height': '0',
  };
};

const send = (chain: DevnetChain, response: ServerResponse, answer: ApiResponse): void => {
  if (response.destroyed) return;
  response.writeHead(answer.status ?? 200, {
    'content-type': 'application/json',
    ...stateHeaders(chain),
    ...answer.headers,
  });
  response.end(JSON.stringify(answer.json));
};

/** Internal errors are logged but not returned, because they may contain paths. */
const errorAnswer = (error: unknown): ApiResponse => {
  if (error instanceof DevnetApiError) {
    const close = error.status === 413 ? { connection: 'close' } : {};
    return {
      status: error.status,
      json: { message: error.message, error_code: error.code, vm_error_code: error.vmCode ?? null },
      headers: close,
    };
  }
  console.error('devnet: internal error', error);
  return {
    status: 500,
    json: { message: 'Internal error of the devnet', error_code: 'internal_error', vm_error_code: null },
  };
};

const decodeParam = (text: string): string => {
  try {
    return decodeURIComponent(text);
  } catch {
    throw invalidInput('The path is not well encoded');
  }
};

/** Fails with the message of a default fullnode. */
const withoutIndexer = (): ApiResponse => {
  throw new DevnetApiError(500, 'internal_error', 'Indexer reader is None');
};

const dispatch = async (
  chain: DevnetChain,
  routes: readonly CompiledRoute[],
  request: IncomingMessage,
): Promise<ApiResponse> => {
  const raw = request.url ?? '/';
  if (raw.length > maxUrlLength) throw new DevnetApiError(414, 'web_framework_error', 'The path is too long');
  const [path = '/', query = ''] = raw.split('?', 2);
  const matching = routes.filter((r) => r.pattern.test(path));
  const match = matching.find((r) => r.route.method === request.method);
  if (match === undefined)
    throw new DevnetApiError(matching.length > 0 ? 405 : 404, 'web_framework_error', 'The devnet does not serve that');
  const values = match.pattern.exec(path)?.slice(1) ?? [];
  const params = Object.fromEntries(match.names.map((name, i) => [name, decodeParam(values[i] ?? '')]));
  const body = await readBody(request);
  return match.route.handle(chain, {
    params,
    query: new URLSearchParams(query),
    contentType: request.headers['content-type'] ?? '',
    body,
  });
};

const routesOf = ({ timeTravel, indexer, faucet = true }: ServerOptions): CompiledRoute[] => {
  const api = [...ledgerRoutes, ...accountRoutes, ...transactionRoutes, ...viewRoutes, ...tableRoutes];
  if (timeTravel) api.push(...timeTravelRoutes);
  const served = api.map((route) => (route.indexed && !indexer ? { ...route, handle: withoutIndexer } : route));
  const routes = compile('/v1', served);
  if (faucet) routes.push(...compile('', faucetRoutes));
  return routes;
};

/** Serves the chain as an Aptos fullnode would, under /v1. Resolves when it listens. */
export const serve = async (chain: DevnetChain, options: ServerOptions = {}): Promise<DevnetServer> => {
  const routes = routesOf(options);
  const server = http.createServer(
    { requestTimeout: requestTimeoutMs, headersTimeout: requestTimeoutMs, keepAliveTimeout: 30_000 },
    (request, response) => {
      dispatch(chain, routes, request)
        .catch(errorAnswer)
        .then((result) => send(chain, response, result))
        .catch((error: unknown) => {
          console.error('devnet: a response failed', error);
          response.destroy();
        });
    },
  );
  server.maxConnections = maxConnections;
  const host = options.host ?? '127.0.0.1';
  await once(server.listen(options.port ?? 0, host), 'listening');
  const { port } = server.address() as AddressInfo;
  const isIpv6 = host.includes(':');
  const urlHost = isIpv6 ? `[${host}]` : host;
  return {
    port,
    url: `http://${urlHost}:${port}`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
};
