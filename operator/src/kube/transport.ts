import http from 'node:http';
import https from 'node:https';
import { isDeepStrictEqual } from 'node:util';
import type { KubeConfig } from '@kubernetes/client-node';
import { readAtMost, WOKEN, type Clock } from '@scs/runtime';
import { ApiError, errorFromReply, networkError } from './errors.ts';

export interface HttpRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly accept?: string;
  readonly contentType?: string;
  readonly body?: string;
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number | undefined;
}

/** HTTP to the API server. Both methods throw an `ApiError` unless the status is 2xx. */
export interface Transport {
  /** Returns the reply's parsed JSON. */
  send(request: HttpRequest): Promise<unknown>;
  /** Streams the reply's body. The timeout covers only the wait for the headers. */
  open(request: HttpRequest): Promise<AsyncIterable<Buffer>>;
}

export interface TransportOptions {
  readonly userAgent: string;
  readonly requestTimeoutMs: number;
  readonly clock: Clock;
}

const MAX_BODY_BYTES = 64 * 1024 * 1024;
const MAX_CONNECTIONS = 32;

type Tls = Pick<https.AgentOptions, 'ca' | 'cert' | 'key' | 'rejectUnauthorized' | 'servername'>;

const tlsOf = (options: https.RequestOptions): Tls => ({
  ...(options.ca === undefined ? {} : { ca: options.ca }),
  ...(options.cert === undefined ? {} : { cert: options.cert }),
  ...(options.key === undefined ? {} : { key: options.key }),
  ...(options.rejectUnauthorized === undefined ? {} : { rejectUnauthorized: options.rejectUnauthorized }),
  ...(options.servername === undefined ? {} : { servername: options.servername }),
});

const credentials = (headers: https.RequestOptions['headers']): http.OutgoingHttpHeaders =>
  headers === undefined || Array.isArray(headers) ? {} : { ...(headers as http.OutgoingHttpHeaders) };

/** Pools connections until the certificate changes. Watches and requests have separate pools. */
function agentPool(secure: boolean, maxSockets: number): (tls: Tls) => http.Agent {
  let agent: http.Agent | undefined;
  let madeFor: Tls | undefined;
  return (tls) => {
    if (agent === undefined || !isDeepStrictEqual(tls, madeFor)) {
      const options = { keepAlive: true, keepAliveMsecs: 30_000, maxSockets, maxFreeSockets: MAX_CONNECTIONS };
      agent = secure ? new https.Agent({ ...options, ...tls }) : new http.Agent(options);
      madeFor = tls;
    }
    return agent;
  };
}

/**
 * Uses client-node's KubeConfig for the server and the credentials, but sends requests itself. It
 * rejects a server without TLS unless the kubeconfig says `insecure-skip-tls-verify`.
 */
export function createTransport(kubeConfig: KubeConfig, options: TransportOptions): Transport {
  const target = kubeConfig.getCurrentCluster();
  if (target === null) throw new TypeError('the kubeconfig has no current cluster');
  const base = new URL(target.server);
  const secure = base.protocol === 'https:';
  if (!secure && target.skipTLSVerify !== true) throw new TypeError('the kubeconfig names a server without TLS');
  const agentForRequests = agentPool(secure, MAX_CONNECTIONS);
  const agentForStreams = agentPool(secure, Number.POSITIVE_INFINITY);

  const start = async (
    request: HttpRequest,
    pool: (tls: Tls) => http.Agent,
    signal: AbortSignal,
  ): Promise<http.IncomingMessage> => {
    const requestOptions: https.RequestOptions = {};
    await kubeConfig.applyToHTTPSOptions(requestOptions).catch((cause: unknown) => {
      throw new ApiError('Unauthorized', 0, `the kubeconfig's credentials can't be read or renewed`, { cause });
    });
    const url = new URL(base);
    url.pathname = `${base.pathname.replace(/\/$/, '')}${request.path}`;
    url.search = new URLSearchParams(request.query).toString();
    const body = request.body === undefined ? undefined : Buffer.from(request.body);
    const proxied = target.proxyUrl === undefined || target.proxyUrl === '' ? undefined : requestOptions.agent;
    return new Promise((resolve, reject) => {
      const outgoing = (secure ? https : http).request(url, {
        method: request.method,
        signal,
        agent: proxied ?? pool(tlsOf(requestOptions)),
        ...(requestOptions.auth === undefined || requestOptions.auth === null ? {} : { auth: requestOptions.auth }),
        headers: {
          ...credentials(requestOptions.headers),
          accept: request.accept ?? 'application/json',
          'user-agent': options.userAgent,
          ...(body === undefined
            ? {}
            : { 'content-type': request.contentType ?? 'application/json', 'content-length': body.length }),
        },
      });
      outgoing.on('response', resolve);
      outgoing.on('error', reject); // This also catches an abort after the response.
      outgoing.end(body);
    });
  };

  /**
   * Runs `use` with the request's timeout and signal. A stream passes its own `stop`, which
   * outlives the wait for the headers.
   */
  const bounded = async <T>(
    request: HttpRequest,
    use: (signal: AbortSignal) => Promise<T>,
    stop = new AbortController(),
  ): Promise<T> => {
    const done = new AbortController();
    const unlink = link(request.signal, stop);
    let timedOut = false;
    const expiry = options.clock.sleep(request.timeoutMs ?? options.requestTimeoutMs, done.signal).then(() => {
      if (done.signal.aborted) return;
      timedOut = true;
      stop.abort();
    });
    try {
      return await use(stop.signal);
    } catch (thrown) {
      throw failure(thrown, request, timedOut);
    } finally {
      unlink();
      done.abort(WOKEN);
      await expiry;
    }
  };

  const accepted = async (response: http.IncomingMessage): Promise<http.IncomingMessage> => {
    const status = response.statusCode ?? 0;
    if (status >= 200 && status < 300) return response;
    const body = await readAll(response, 1024 * 1024);
    throw errorFromReply(status, body, response.headers['retry-after']);
  };

  return {
    send: (request) =>
      bounded(request, async (signal) => {
        const response = await accepted(await start(request, agentForRequests, signal));
        return parseJson(await readAll(response, MAX_BODY_BYTES));
      }),
    open: async (request) => {
      const stop = new AbortController();
      const response = await bounded(
        request,
        async (signal) => accepted(await start(request, agentForStreams, signal)),
        stop,
      );
      return chunks(response, request, stop);
    },
  };
}

/** Converts a request's failure to an ApiError. */
function failure(thrown: unknown, request: HttpRequest, timedOut: boolean): ApiError {
  if (thrown instanceof ApiError) return thrown;
  if (request.signal?.aborted === true) return new ApiError('Aborted', 0, 'the request was given up by its caller');
  if (timedOut) return new ApiError('Timeout', 0, `no answer to ${request.method} ${request.path} in time`);
  return networkError(thrown);
}

/** Aborts `stop` with `signal`. The returned function removes the listener to avoid a leak. */
function link(signal: AbortSignal | undefined, stop: AbortController): () => void {
  const abort = (): void => stop.abort();
  if (signal?.aborted === true) abort();
  signal?.addEventListener('abort', abort, { once: true });
  return () => signal?.removeEventListener('abort', abort);
}

async function* chunks(
  response: http.IncomingMessage,
  request: HttpRequest,
  stop: AbortController,
): AsyncGenerator<Buffer> {
  const unlink = link(request.signal, stop);
  try {
    yield* response as AsyncIterable<Buffer>;
  } catch (thrown) {
    throw failure(thrown, request, false);
  } finally {
    unlink();
    response.destroy();
  }
}

async function readAll(response: http.IncomingMessage, maxBytes: number): Promise<string> {
  const tooLarge = (): ApiError =>
    new ApiError('TooLarge', response.statusCode ?? 0, `the API server's answer is longer than ${maxBytes} bytes`);
  return (await readAtMost(response, maxBytes, tooLarge)).toString('utf8');
}

function parseJson(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch (cause) {
    throw new ApiError('Malformed', 200, "the API server's answer is not JSON", { cause });
  }
}
