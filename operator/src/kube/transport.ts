import http from 'node:http';
import https from 'node:https';
import { isDeepStrictEqual } from 'node:util';
import type { KubeConfig } from '@kubernetes/client-node';
import { readAtMost, serverNameOptions, WOKEN, type Clock } from '@scs/runtime';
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
const MAX_ERROR_BODY_BYTES = 1024 * 1024;
const MAX_CONNECTIONS = 32;

type Tls = Pick<https.AgentOptions, 'ca' | 'cert' | 'key' | 'rejectUnauthorized' | 'servername'>;

const tlsOf = (options: https.RequestOptions): Tls => ({
  ...(options.ca === undefined ? {} : { ca: options.ca }),
  ...(options.cert === undefined ? {} : { cert: options.cert }),
  ...(options.key === undefined ? {} : { key: options.key }),
  ...(options.rejectUnauthorized === undefined ? {} : { rejectUnauthorized: options.rejectUnauthorized }),
  ...(options.servername === undefined ? {} : { servername: options.servername }),
});

const credentialHeaders = (headers: https.RequestOptions['headers']): http.OutgoingHttpHeaders =>
  headers === undefined || Array.isArray(headers) ? {} : { ...(headers as http.OutgoingHttpHeaders) };

type AgentPool = (tls: Tls) => http.Agent;

/** Pools connections until the certificate changes. Watches and requests have separate pools. */
function agentPool(secure: boolean, maxSockets: number): AgentPool {
  let agent: http.Agent | undefined;
  let madeFor: Tls | undefined;
  return (tls) => {
    if (agent === undefined || !isDeepStrictEqual(tls, madeFor)) {
      const options = { keepAlive: true, keepAliveMsecs: 30_000, maxSockets, maxFreeSockets: MAX_CONNECTIONS };
      const named = tls.servername === undefined ? {} : serverNameOptions(tls.servername);
      agent = secure ? new https.Agent({ ...options, ...tls, ...named }) : new http.Agent(options);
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
  return new HttpTransport(kubeConfig, options);
}

class HttpTransport implements Transport {
  readonly #kubeConfig: KubeConfig;
  readonly #options: TransportOptions;
  readonly #server: URL;
  readonly #isSecure: boolean;
  readonly #hasProxy: boolean;
  readonly #requestPool: AgentPool;
  readonly #streamPool: AgentPool;

  constructor(kubeConfig: KubeConfig, options: TransportOptions) {
    const target = kubeConfig.getCurrentCluster();
    if (target === null) throw new TypeError('the kubeconfig has no current cluster');
    this.#kubeConfig = kubeConfig;
    this.#options = options;
    this.#server = new URL(target.server);
    this.#isSecure = this.#server.protocol === 'https:';
    if (!this.#isSecure && target.skipTLSVerify !== true)
      throw new TypeError('the kubeconfig names a server without TLS');
    this.#hasProxy = target.proxyUrl !== undefined && target.proxyUrl !== '';
    this.#requestPool = agentPool(this.#isSecure, MAX_CONNECTIONS);
    this.#streamPool = agentPool(this.#isSecure, Number.POSITIVE_INFINITY);
  }

  send(request: HttpRequest): Promise<unknown> {
    return this.#withTimeout(request, new AbortController(), async (signal) => {
      const response = await requireSuccess(await this.#start(request, this.#requestPool, signal));
      return parseJson(await readAll(response, MAX_BODY_BYTES));
    });
  }

  async open(request: HttpRequest): Promise<AsyncIterable<Buffer>> {
    // A stream's `stop` outlives the wait for the headers.
    const stop = new AbortController();
    const response = await this.#withTimeout(request, stop, async (signal) =>
      requireSuccess(await this.#start(request, this.#streamPool, signal)),
    );
    return chunks(response, request, stop);
  }

  /** Runs `work`, and aborts `stop` if the request times out or its caller gives up meanwhile. */
  async #withTimeout<T>(
    request: HttpRequest,
    stop: AbortController,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const { clock, requestTimeoutMs } = this.#options;
    const done = new AbortController();
    const stopForwarding = forwardAbort(request.signal, stop);
    let timedOut = false;
    const expiry = clock.sleep(request.timeoutMs ?? requestTimeoutMs, done.signal).then(() => {
      if (done.signal.aborted) return;
      timedOut = true;
      stop.abort();
    });
    try {
      return await work(stop.signal);
    } catch (thrown) {
      throw asApiError(thrown, request, timedOut);
    } finally {
      stopForwarding();
      done.abort(WOKEN);
      await expiry;
    }
  }

  /** Sends the request, and resolves when the reply's headers have come. */
  async #start(request: HttpRequest, pool: AgentPool, signal: AbortSignal): Promise<http.IncomingMessage> {
    const configured: https.RequestOptions = {};
    await this.#kubeConfig.applyToHTTPSOptions(configured).catch((cause: unknown) => {
      throw new ApiError('Unauthorized', 0, `the kubeconfig's credentials can't be read or renewed`, { cause });
    });
    const url = this.#urlOf(request);
    const body = request.body === undefined ? undefined : Buffer.from(request.body);
    const proxyAgent = this.#hasProxy ? configured.agent : undefined;
    const requestOptions: http.RequestOptions = {
      method: request.method,
      signal,
      agent: proxyAgent ?? pool(tlsOf(configured)),
      headers: { ...credentialHeaders(configured.headers), ...this.#headersOf(request, body) },
    };
    if (configured.auth !== undefined && configured.auth !== null) requestOptions.auth = configured.auth;
    return new Promise((resolve, reject) => {
      const outgoing = (this.#isSecure ? https : http).request(url, requestOptions);
      outgoing.on('response', resolve);
      outgoing.on('error', reject); // This also catches an abort after the response.
      outgoing.end(body);
    });
  }

  #urlOf({ path, query }: HttpRequest): URL {
    const url = new URL(this.#server);
    url.pathname = `${this.#server.pathname.replace(/\/$/, '')}${path}`;
    url.search = new URLSearchParams(query).toString();
    return url;
  }

  #headersOf(request: HttpRequest, body: Buffer | undefined): http.OutgoingHttpHeaders {
    const headers = { accept: request.accept ?? 'application/json', 'user-agent': this.#options.userAgent };
    if (body === undefined) return headers;
    return { ...headers, 'content-type': request.contentType ?? 'application/json', 'content-length': body.length };
  }
}

async function requireSuccess(response: http.IncomingMessage): Promise<http.IncomingMessage> {
  const status = response.statusCode ?? 0;
  if (status >= 200 && status < 300) return response;
  const body = await readAll(response, MAX_ERROR_BODY_BYTES);
  throw errorFromReply(status, body, response.headers['retry-after']);
}

function asApiError(thrown: unknown, request: HttpRequest, timedOut: boolean): ApiError {
  if (thrown instanceof ApiError) return thrown;
  if (request.signal?.aborted === true) return new ApiError('Aborted', 0, 'the request was given up by its caller');
  if (timedOut) return new ApiError('Timeout', 0, `no answer to ${request.method} ${request.path} in time`);
  return networkError(thrown);
}

/** Aborts `stop` with `signal`. The returned function removes the listener to avoid a leak. */
function forwardAbort(signal: AbortSignal | undefined, stop: AbortController): () => void {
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
  const stopForwarding = forwardAbort(request.signal, stop);
  try {
    yield* response as AsyncIterable<Buffer>;
  } catch (thrown) {
    throw asApiError(thrown, request, false);
  } finally {
    stopForwarding();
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
